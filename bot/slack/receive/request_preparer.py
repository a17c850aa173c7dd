"""Do what may take longer than Slack waits for an acknowledgement: check the channel, and download the file.

It runs between the inbox and the pipeline, so a request that was acknowledged survives a crash, and a file's text is
never stored in the inbox.
"""

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final

from bot.core.actions.replies import build_error_reply
from bot.core.errors import NotFound, Refused, SteersmanError, StoreUnavailable
from bot.core.inbox import Conversation, Request
from bot.core.manifests.reader import read_manifests
from bot.core.outbox import Message
from bot.core.reply import Button
from bot.core.requests.form_answers import check_form_answer
from bot.core.requests.inbox_worker import RequestHandler
from bot.slack.receive.receiver import ImmediateReplies
from bot.slack.receive.workspace_check import WorkspaceCheck
from bot.slack.render.escape import escape_text
from bot.slack.route import Route, Source

_MAX_REPLY_LENGTH: Final = 1_000  # characters


@dataclass(frozen=True, slots=True)
class RequestPreparer:
    """A `RequestHandler` in front of the pipeline. `get_button` returns a stored button, or raises NotFound."""

    pipeline: RequestHandler
    get_button: Callable[[str], Awaitable[Button]]
    workspace_check: WorkspaceCheck
    immediate_replies: ImmediateReplies

    async def handle(self, request: Request, conversation: Conversation) -> bool:
        route = _parse_route(request)
        try:
            await self.workspace_check.refuse_shared_channel(request.channel)
            prepared = await self._add_file(request, route.file) if route.file else request
        except StoreUnavailable:
            return False
        except SteersmanError as error:
            await self._refuse_request(request, route, error, conversation)
            return True
        return await self.pipeline.handle(prepared, conversation)

    async def run_maintenance(self, conversation: Conversation) -> None:
        await self.pipeline.run_maintenance(conversation)

    async def _add_file(self, request: Request, address: str) -> Request:
        """Return the request with the text of its file: as the answer to its form, or else as its attachment."""
        text = await self.immediate_replies.read_file(address)
        if not text.strip():
            raise Refused("This file is empty.", hint="Nothing was changed. Send it again with its text.")
        if not request.button:
            await asyncio.to_thread(read_manifests, text)
            return replace(request, attachment=text)
        with suppress(NotFound):  # the pipeline answers an unknown button
            await asyncio.to_thread(check_form_answer, await self.get_button(request.button), text)
        return replace(request, text=text)

    async def _refuse_request(
        self, request: Request, route: Route, error: SteersmanError, conversation: Conversation
    ) -> None:
        """Tell only the requester, also after a mention. If Slack does not take that now, the outbox keeps trying."""
        try:
            text = escape_text(f"{error.message} {error.hint}".strip(), _MAX_REPLY_LENGTH)
            await self.immediate_replies.post_ephemeral(route, text)
        except SteersmanError:
            reply = build_error_reply(error)
            await conversation.post(Message(request.id, request.channel, request.actor_id, reply, private=True))


def _parse_route(request: Request) -> Route:
    try:
        return Route.from_json(request.route)
    except ValueError:  # stored by another version
        return Route(Source.COMMAND, request.actor_id, request.channel)
