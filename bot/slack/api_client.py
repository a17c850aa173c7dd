"""The Slack Web API client: calls, response URLs and uploads over one session, with errors translated to ours.

There are two clients. Idempotent calls are retried once when a connection breaks. Posts never are, because the SDK's
retry handler then posts twice (measured).
"""

import json
import logging
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from datetime import timedelta
from typing import Final

import aiohttp
from slack_sdk.errors import SlackApiError, SlackClientError
from slack_sdk.http_retry.builtin_async_handlers import AsyncConnectionErrorRetryHandler, AsyncServerErrorRetryHandler
from slack_sdk.web.async_client import AsyncWebClient
from yarl import URL

from bot.core.errors import Refused, SteersmanError, TimedOut, TooManyRequests, Unavailable
from bot.core.json_values import Json, get_path
from bot.slack.hosts import SlackHosts

API_URL: Final = "https://slack.com/api/"

# docs.slack.dev/reference/methods/chat.postMessage: some of these may come although the message was posted.
_UNKNOWN_OUTCOME_CODES: Final = frozenset({"internal_error", "fatal_error", "service_unavailable", "request_timeout"})
_AUTH_ERROR_CODES: Final = frozenset(
    {
        *("account_inactive", "access_denied", "invalid_auth", "not_allowed_token_type", "not_authed"),
        *("org_login_required", "team_access_not_granted", "token_expired", "token_revoked"),
    }
)
_RATE_LIMIT_CODES: Final = frozenset({"ratelimited", "rate_limited", "message_limit_exceeded"})
_RETRY_AFTER: Final = 10.0  # seconds, where Slack does not say how long
_REDIRECT_STATUSES: Final = frozenset({301, 302, 303, 307, 308})
_MAX_REDIRECTS: Final = 5
_MAX_EXPLANATION: Final = 300  # characters
_SEND_AGAIN_HINT: Final = "Send it again in a moment."
_UPLOAD_HINT: Final = "Upload the file itself, and send the command with it."


class SlackRefusal(SteersmanError):
    """Slack refused a call; `code` is its reason ("not_in_channel"), `explanation` what it adds about bad blocks."""

    def __init__(self, method: str, code: str, detail: str = "", *, explanation: str = "") -> None:
        super().__init__(f"Slack refuses {method}: {code}{detail}", hint="Its documentation of the method says why.")
        self.code = code
        self.explanation = explanation


class SlackInternalError(TimedOut):
    """Slack had an internal error. The call may have taken effect, and a retry may fail the same way."""


class SlackApi:
    """The Web API. Methods raise SlackRefusal, TooManyRequests, TimedOut (outcome unknown) or Unavailable."""

    def __init__(
        self,
        retrying_client: AsyncWebClient,
        single_try_client: AsyncWebClient,
        session: aiohttp.ClientSession,
        hosts: SlackHosts,
    ) -> None:
        self._retrying_client = retrying_client
        self._single_try_client = single_try_client
        self._session = session
        self._hosts = hosts

    async def call(self, method: str, **arguments: object) -> Json:
        """Call an idempotent method, which is safe to retry."""
        return await _call_method(self._retrying_client, method, arguments)

    async def call_once(self, method: str, **arguments: object) -> Json:
        """Call a method that is not idempotent, without retries."""
        return await _call_method(self._single_try_client, method, arguments)

    async def post_to_response_url(self, url: str, content: Mapping[str, object]) -> None:
        """Post to a response URL; one that leads elsewhere than to Slack is refused, and nothing is sent there."""
        if url not in self._hosts:
            raise SlackRefusal("a response URL", "not Slack's own")
        try:
            async with self._session.post(url, json=content, allow_redirects=False) as response:
                await _check_response(response)
        except (aiohttp.ClientError, TimeoutError) as error:
            raise _translate_network_error("a response URL", error) from error

    async def upload(self, url: str, content: bytes) -> None:
        """Send the bytes of a file to the address that Slack gave for them."""
        try:
            async with self._session.post(url, data=content) as response:
                if response.status >= 500:
                    raise Unavailable(f"Slack did not take a file (status {response.status}).")
                if response.status != 200:
                    raise SlackRefusal("a file", str(response.status))
        except (aiohttp.ClientError, TimeoutError) as error:
            raise Unavailable("Slack did not take a file.") from error

    async def download(self, url: str, max_bytes: int) -> bytes:
        """Read a file of at most so many bytes that was shared with the bot; the token goes to Slack only."""
        auth_header = {"Authorization": f"Bearer {self._retrying_client.token}"}
        try:
            for _ in range(_MAX_REDIRECTS + 1):
                if url not in self._hosts:
                    raise Refused("This file is not stored at Slack, so I did not read it.", hint=_UPLOAD_HINT)
                async with self._session.get(url, headers=auth_header, allow_redirects=False) as response:
                    if response.status not in _REDIRECT_STATUSES or "Location" not in response.headers:
                        return await _read_file(response, max_bytes)
                    target = response.url.join(URL(response.headers["Location"]))
                if "redir" in target.query:  # the login page
                    raise _build_file_scope_error()
                url = str(target)
        except (aiohttp.ClientError, TimeoutError, ValueError) as error:
            raise Unavailable("Slack did not give me the file.", hint=_SEND_AGAIN_HINT) from error
        raise Unavailable("Slack did not give me the file: it redirects again and again.", hint=_SEND_AGAIN_HINT)


@asynccontextmanager
async def open_slack_api(token: str, *, time_limit: timedelta, base_url: str = API_URL) -> AsyncIterator[SlackApi]:
    """Open a client with this bot token. Each call ends within `time_limit`, or twice that if it is retried.

    A proxy of the environment is used, and NO_PROXY is honoured.
    """
    # If the logger has no level, the SDK logs every message and ticket.
    logger = logging.getLogger("steersman.slack")
    logger.setLevel(logging.WARNING)
    client_timeout = aiohttp.ClientTimeout(total=time_limit.total_seconds())
    async with aiohttp.ClientSession(
        timeout=client_timeout, trust_env=True, cookie_jar=aiohttp.DummyCookieJar()
    ) as session:

        def build_client(*, retries: bool) -> AsyncWebClient:
            handlers = [AsyncConnectionErrorRetryHandler(1), AsyncServerErrorRetryHandler(1)] if retries else []
            web_client = AsyncWebClient(token, base_url, session=session, logger=logger, retry_handlers=handlers)
            web_client.proxy = None  # the session handles proxies and NO_PROXY
            return web_client

        yield SlackApi(build_client(retries=True), build_client(retries=False), session, SlackHosts(base_url))


async def _call_method(client: AsyncWebClient, method: str, arguments: Mapping[str, object]) -> Json:
    try:
        # As a form: not every method takes JSON, and every one takes a form with JSON in it.
        response = await client.api_call(
            method, data={name: _encode_argument(value) for name, value in arguments.items()}
        )
    except SlackApiError as error:
        raise _translate_api_error(method, error) from error
    except (aiohttp.ClientError, TimeoutError, SlackClientError, ValueError, AttributeError) as error:
        raise _translate_network_error(method, error) from error  # the last two: no JSON, where the SDK expects some
    return response.data if isinstance(response.data, dict) else {}


def _encode_argument(value: object) -> str:
    return value if isinstance(value, str) else json.dumps(value, ensure_ascii=False)


def _translate_api_error(method: str, error: SlackApiError) -> SteersmanError:
    response = error.response
    status = int(getattr(response, "status_code", None) or getattr(response, "status", None) or 0)
    data = getattr(response, "data", None)
    body = data if isinstance(data, dict) else {}
    code = str(body.get("error", ""))
    if status == 429 or code in _RATE_LIMIT_CODES:
        return _build_rate_limit_error(getattr(response, "headers", {}))
    if code in _UNKNOWN_OUTCOME_CODES:
        return SlackInternalError(f"Slack had an error in {method}: {code}.")
    if status >= 500 or not code:
        return TimedOut(f"Slack did not say whether {method} was done (status {status}).")
    if code in _AUTH_ERROR_CODES:
        return Unavailable(f"Slack rejects my token: {code}.", hint="Look at the bot token and where it is installed.")
    if code == "missing_scope":
        hint = "Add it to the app (`steersman manifest` has all), then install the app again."
        return SlackRefusal(method, code, f" ({body.get('needed', '')}). {hint}")
    messages = get_path(body, "response_metadata.messages")
    explanation = " ".join(map(str, messages)) if isinstance(messages, list) else ""
    return SlackRefusal(method, code, explanation=explanation[:_MAX_EXPLANATION])


async def _read_file(response: aiohttp.ClientResponse, max_bytes: int) -> bytes:
    is_web_page = response.content_type == "text/html" and "Content-Disposition" not in response.headers
    if response.status in (401, 403) or (response.status == 200 and is_web_page):  # the login page
        raise _build_file_scope_error()
    if response.status in (404, 410):
        raise Refused("Slack no longer has this file.", hint=_UPLOAD_HINT)
    if response.status == 429:
        raise Unavailable("Slack did not give me the file: its rate limit is reached.", hint=_SEND_AGAIN_HINT)
    if response.status != 200:
        raise Unavailable(f"Slack did not give me the file (status {response.status}).", hint=_SEND_AGAIN_HINT)
    content = b""
    async for chunk in response.content.iter_any():
        content += chunk
        if len(content) > max_bytes:
            raise Refused("This file is too large.", hint=f"I read at most {max_bytes:,} bytes.")
    return content


def _build_file_scope_error() -> Refused:
    return Refused(
        "I may not read files here.",
        hint="Add the scope files:read to the app (`steersman manifest` has all) and install it again.",
    )


async def _check_response(response: aiohttp.ClientResponse) -> None:
    if response.status == 200:
        return
    if response.status == 429:
        raise _build_rate_limit_error(response.headers)
    if response.status == 500:  # also for blocks that it does not accept (bolt-js #1125)
        raise SlackInternalError("Slack had an error in a response URL: status 500.")
    if response.status > 500:
        raise TimedOut(f"Slack did not say whether it showed an answer (status {response.status}).")
    text = (await response.text(errors="replace")).strip()
    try:
        code = str(json.loads(text)["error"])
    except (ValueError, KeyError, TypeError):
        code = text[:100] or str(response.status)
    raise SlackRefusal("a response URL", code)


def _build_rate_limit_error(headers: Mapping[str, str]) -> TooManyRequests:
    try:
        seconds = float(headers.get("Retry-After", ""))
    except ValueError:
        seconds = _RETRY_AFTER
    return TooManyRequests("Slack's rate limit is reached.", retry_after=min(max(seconds, 0.1), 3600.0))


def _translate_network_error(method: str, error: Exception) -> SteersmanError:
    if isinstance(error, aiohttp.ClientConnectorError):
        return Unavailable(f"Slack cannot be reached for {method}.", hint="Check the network and the proxy.")
    return TimedOut(f"Slack did not say whether {method} was done.")
