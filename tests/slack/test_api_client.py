"""The Slack API client: which calls are retried, where response URLs may lead, and its error messages."""

from collections.abc import AsyncIterator
from datetime import timedelta

import pytest
from aiohttp import web as server
from aiohttp.test_utils import TestServer
from rigs.slack.faults import Fault, make_lost_reply_fault, make_rate_limit_fault
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import BOT_TOKEN, SHOP

from bot.core.errors import Refused, SteersmanError, TimedOut, TooManyRequests, Unavailable
from bot.slack.api_client import SlackApi, SlackInternalError, SlackRefusal, open_slack_api

POST = {"channel": SHOP.id, "text": "hello"}
WITHIN = timedelta(seconds=1)


@pytest.fixture
async def slack_api(slack: SlackRig) -> AsyncIterator[SlackApi]:
    async with open_slack_api(BOT_TOKEN, time_limit=WITHIN, base_url=slack.api_url) as line:
        yield line


async def test_post_with_a_lost_response_is_not_retried(slack: SlackRig, slack_api: SlackApi) -> None:
    slack.fault("chat.postMessage", make_lost_reply_fault())

    with pytest.raises(TimedOut):
        await slack_api.call_once("chat.postMessage", **POST)

    assert len(slack.record.called("chat.postMessage")) == 1


async def test_read_with_a_lost_response_is_retried(slack: SlackRig, slack_api: SlackApi) -> None:
    slack.fault("conversations.members", make_lost_reply_fault())

    assert (await slack_api.call("conversations.members", channel=SHOP.id))["ok"] is True


@pytest.mark.parametrize(
    ("fault", "kind"),
    [
        (Fault(status=502), TimedOut),
        (Fault(status=500, after_effect=True), TimedOut),
        (Fault(delay=3.0), TimedOut),
        (Fault(error="fatal_error"), SlackInternalError),
        (Fault(error="token_revoked"), Unavailable),
        (Fault(error="restricted_action"), SlackRefusal),
    ],
)
async def test_slack_errors_are_classified(
    slack: SlackRig, slack_api: SlackApi, fault: Fault, kind: type[SteersmanError]
) -> None:
    slack.fault("chat.postMessage", fault)

    with pytest.raises(SteersmanError) as raised:
        await slack_api.call_once("chat.postMessage", **POST)

    assert type(raised.value) is kind
    assert BOT_TOKEN not in f"{raised.value} {raised.value.hint}"


@pytest.mark.parametrize(("said", "waits"), [(7, 7.0), (None, 10.0), (0, 0.1), (999_999, 3600.0)])
async def test_rate_limit_error_carries_retry_after(
    slack: SlackRig, slack_api: SlackApi, said: int | None, waits: float
) -> None:
    slack.fault("chat.postMessage", Fault(status=429, error="ratelimited", retry_after=said))

    with pytest.raises(TooManyRequests) as raised:
        await slack_api.call_once("chat.postMessage", **POST)

    assert raised.value.retry_after == waits


async def test_missing_scope_is_named_with_the_fix(slack: SlackRig, slack_api: SlackApi) -> None:
    slack.installation.scopes -= {"chat:write"}

    with pytest.raises(SlackRefusal, match=r"missing_scope \(chat:write\).*install the app again"):
        await slack_api.call_once("chat.postMessage", **POST)


async def test_unreachable_slack_means_that_the_call_had_no_effect() -> None:
    async with open_slack_api(BOT_TOKEN, time_limit=WITHIN, base_url="http://127.0.0.1:9/api/") as nowhere:
        with pytest.raises(Unavailable) as raised:
            await nowhere.call_once("chat.postMessage", **POST)

    assert type(raised.value) is Unavailable


@pytest.mark.parametrize(
    "url",
    [
        "",
        "/commands/1",
        "http://hooks.slack.com/commands/1",
        "https://hooks.slack.com:8443/commands/1",
        "https://hooks.slack.com@evil.example/commands/1",
        "https://hooks.slack.com.evil.example/commands/1",
        "https://evil.example/https://hooks.slack.com/",
        "https://[::1",
        "file:///etc/passwd",
    ],
)
async def test_response_url_outside_slack_is_never_called(slack_api: SlackApi, url: str) -> None:
    with pytest.raises(SlackRefusal, match="not Slack's own"):
        await slack_api.post_to_response_url(url, {"text": "hello"})


async def test_response_url_redirect_is_not_followed() -> None:
    arrived: list[str] = []

    async def redirect(request: server.Request) -> server.Response:
        arrived.append(request.path)
        raise server.HTTPTemporaryRedirect("/elsewhere")

    app = server.Application()
    app.router.add_post("/{path}", redirect)
    runner = server.AppRunner(app)
    await runner.setup()
    site = server.TCPSite(runner, "127.0.0.1", 0)
    await site.start()
    host, port = runner.addresses[0][:2]
    try:
        origin = f"http://{host}:{port}"
        async with open_slack_api(BOT_TOKEN, time_limit=WITHIN, base_url=f"{origin}/api/") as line:
            with pytest.raises(SlackRefusal):
                await line.post_to_response_url(f"{origin}/first", {"text": "hello"})
    finally:
        await runner.cleanup()

    assert arrived == ["/first"]


async def test_file_that_redirects_away_from_slack_is_not_fetched() -> None:
    arrived: list[str] = []

    async def redirect(request: server.Request) -> server.Response:
        arrived.append(request.path)
        raise server.HTTPFound(elsewhere.make_url("/elsewhere"))

    def make_server() -> TestServer:
        app = server.Application()
        app.router.add_get("/{path}", redirect)
        return TestServer(app)

    async with (
        make_server() as own,
        make_server() as elsewhere,
        open_slack_api(BOT_TOKEN, time_limit=timedelta(seconds=10), base_url=str(own.make_url("/api/"))) as api,
    ):
        with pytest.raises(Refused, match="not stored at Slack"):
            await api.download(str(own.make_url("/file")), 100)

    assert arrived == ["/file"]


async def test_used_up_response_url_is_reported(slack: SlackRig) -> None:
    origin = slack.page_url.rstrip("/")
    slack.fault("response_url", make_rate_limit_fault(1))
    async with open_slack_api(BOT_TOKEN, time_limit=WITHIN, base_url=slack.api_url) as line:
        with pytest.raises(SteersmanError):
            await line.post_to_response_url(f"{origin}/_hooks/response/unknown", {"text": "hello"})
        with pytest.raises(SlackRefusal, match="expired_url"):
            await line.post_to_response_url(f"{origin}/_hooks/response/unknown", {"text": "hello"})
