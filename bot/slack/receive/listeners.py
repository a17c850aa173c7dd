"""Bolt listeners, one per kind of interaction. Each parses a payload, passes it to the receiver, then acknowledges.

Sockets and HTTP bring their payloads here. Bolt's own socket client and signature check are not used:
docs/slack-internals.md says why.
"""

import json
import logging
import re
from collections.abc import Awaitable, Callable
from typing import Final

from slack_bolt.app.async_app import AsyncApp
from slack_bolt.authorization import AuthorizeResult
from slack_bolt.error import BoltUnhandledRequestError
from slack_bolt.request.async_request import AsyncBoltRequest
from slack_bolt.response import BoltResponse
from slack_sdk.web.async_client import AsyncWebClient

from bot.core.json_values import Json
from bot.slack.receive import payloads
from bot.slack.receive.payloads import Incoming
from bot.slack.receive.receiver import Acknowledgement, SlackReceiver
from bot.slack.receive.workspace_check import Installation

_ANY: Final = re.compile("")  # what is too old, or forged, gets an answer too


class Listeners:
    """`report` is given a reference and a bug."""

    def __init__(
        self, receiver: SlackReceiver, installation: Installation, report: Callable[[str, Exception], None]
    ) -> None:
        self._receiver = receiver
        self._report = report
        self._app = _build_bolt_app(installation)
        self._app.error(self._on_error)
        self._app.command(_ANY)(self._build_listener(payloads.parse_command))
        self._app.block_action(_ANY)(self._build_listener(payloads.parse_press))
        self._app.view_submission(_ANY)(self._build_listener(payloads.parse_submission))
        self._app.block_suggestion(_ANY)(self._build_listener(payloads.parse_keystroke))
        self._app.shortcut(_ANY)(self._build_listener(payloads.parse_shortcut))
        self._app.event(_ANY)(self._build_listener(lambda payload: payloads.parse_event(payload, installation.bot)))

    async def receive(self, payload: Json) -> Acknowledgement:
        """Take in what Slack delivered; what comes back is to be acknowledged at once. Raises nothing."""
        try:
            response = await self._app.async_dispatch(AsyncBoltRequest(body=dict(payload), mode="socket_mode"))
            return json.loads(response.body) if response.body else None
        except Exception as bug:  # noqa: BLE001 - of a form that Bolt does not know
            self._report("slack", bug)
            return None

    def _build_listener(self, parse: Callable[[Json], Incoming | None]) -> Callable[..., Awaitable[BoltResponse]]:
        async def handle_payload(body: Json) -> BoltResponse:
            incoming = parse(body)
            acknowledgement = None if incoming is None else await self._receiver.receive(incoming)
            return BoltResponse(status=200, body=dict(acknowledgement or {}) or "")

        return handle_payload

    async def _on_error(self, error: Exception) -> BoltResponse:
        """Acknowledge a payload that failed, so that Slack does not deliver it again."""
        if not isinstance(error, BoltUnhandledRequestError):
            self._report("slack", error)
        return BoltResponse(status=200)


def _build_bolt_app(installation: Installation) -> AsyncApp:
    """Bolt, told everything that it would otherwise take from the environment or ask of Slack."""
    # If the logger has no level, Bolt logs every payload.
    logger = logging.getLogger("steersman.bolt")
    logger.setLevel(logging.ERROR)
    authorization = AuthorizeResult(enterprise_id=installation.enterprise or None, team_id=installation.workspace)

    async def authorize() -> AuthorizeResult:
        return authorization  # the workspace check does the authorising

    return AsyncApp(
        name="steersman",
        logger=logger,
        client=AsyncWebClient(logger=logger),
        authorize=authorize,
        signing_secret="",  # what comes by HTTP was verified before
        process_before_response=True,  # store a request before acknowledging it
        raise_error_for_unhandled_request=True,
        request_verification_enabled=False,
        ssl_check_enabled=False,
        ignoring_self_events_enabled=False,
        url_verification_enabled=True,
        attaching_function_token_enabled=False,
        attaching_conversation_kwargs_enabled=False,
    )
