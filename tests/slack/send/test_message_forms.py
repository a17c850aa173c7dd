"""Refused blocks at Slack's real rate limits, in simulated time: simpler forms, what is remembered, and deadlines."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from datetime import timedelta

import pytest
from rigs.fakes.clock import START, SimulatedClock
from rigs.slack.block_kit import find_block_errors
from rigs.slack.faults import Rate, RateBuckets
from rigs.slack.posting import ignore_home

from bot.core.errors import SteersmanError, TimedOut, TooManyRequests, Unavailable
from bot.core.outbox import Message, OutgoingMessage
from bot.core.reply import Button, Buttons, Reply, Table
from bot.core.requests.outbox_worker import Undeliverable
from bot.slack.api_client import SlackInternalError, SlackRefusal
from bot.slack.render.level import Level
from bot.slack.send.counters import SendCounters
from bot.slack.send.message_forms import FormLimits, MessageForms
from bot.slack.send.poster import StoreLookups, build_slack_poster

PODS = Table(("Pod", "State", "Restarts"), (("web-1", "Running", "0"),))
UNDO = Buttons((Button("Undo", "undo web", id="b1"),))
UNKNOWN_BLOCK = SlackRefusal("chat.update", "invalid_blocks", explanation="[ERROR] unsupported type: data_table")
INTERNAL_ERROR = SlackInternalError("Slack had an error in chat.postMessage: internal_error.")


@dataclass
class SimulatedSlack:
    """A poster, and a Slack that answers it at once: a post a second in a channel, and 50 edits a minute."""

    limits: FormLimits = field(default_factory=FormLimits)
    refused: tuple[str, ...] = ()
    refusal: SteersmanError = UNKNOWN_BLOCK
    find_outage: Callable[[str], Exception | None] = lambda _method: None
    refusals: int = 0
    shown: list[set[str]] = field(default_factory=list)  # the block types of each accepted call
    log: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.clock, self.rates, counters = SimulatedClock(), RateBuckets(), SendCounters()
        self.rates.posts, self.rates.edits = Rate(1.0), Rate(50 / 60)

        async def find_nothing(_key: str) -> str:
            return ""

        self.poster = build_slack_poster(
            self,
            StoreLookups(find_nothing, find_nothing),
            self.clock,
            counters,
            lambda _key, _error: None,
            lease=timedelta(seconds=15),
            name="@steersman",
            publish_home=ignore_home,
            forms=MessageForms(self.clock, counters, self.limits, self.log.append),
        )

    @property
    def seconds(self) -> float:
        return (self.clock.now() - START).total_seconds()

    async def call(self, method: str, channel: str = "", blocks=(), **_arguments):
        if outage := self.find_outage(method):
            raise outage
        if wait := self.rates.wait(method, channel, self.seconds):
            raise TooManyRequests("Slack's rate limit is reached.", retry_after=wait)
        if find_block_errors(list(blocks), refused=self.refused):
            self.refusals += 1
            raise self.refusal
        if method.startswith("chat."):
            self.shown.append({block["type"] for block in blocks})
        return {"ts": f"{len(self.shown)}.0"}

    call_once = call

    async def deliver(self, outgoing: OutgoingMessage, retry_in: float = 2.0) -> str:
        """Try until the message is out, as the outbox does."""
        while True:
            try:
                return await self.poster.post(outgoing)
            except Undeliverable:
                raise
            except TooManyRequests as error:
                await self.clock.sleep(error.retry_after)
            except (SteersmanError, RuntimeError):
                await self.clock.sleep(retry_in)

    async def send(self, key: str, *parts, private: bool = False, retry_in: float = 2.0) -> str:
        return await self.clock.run(self.deliver(make_message(key, *parts, private=private), retry_in))


def make_message(key: str, *parts, private: bool = False) -> OutgoingMessage:
    return OutgoingMessage(Message(key, "C01SHOP", "U01ALICE", Reply("Pods.", parts=parts), private), 1)


@pytest.mark.parametrize(("refusal", "most_refusals"), [(UNKNOWN_BLOCK, 8), (INTERNAL_ERROR, 16)])
async def test_four_refused_edits_all_arrive_within_the_rate_limit(refusal: SteersmanError, most_refusals: int) -> None:
    slack = SimulatedSlack(refused=("data_table", "table"), refusal=refusal)
    handles = {key: await slack.send(key) for key in "abcd"}

    async def edit_all(version: int) -> None:
        edits = [replace(make_message(key, PODS), version=version, handle=handle) for key, handle in handles.items()]
        await asyncio.gather(*map(slack.deliver, edits))

    await slack.clock.run(edit_all(2))
    first_refusals, first_seconds = slack.refusals, slack.seconds
    await slack.clock.run(edit_all(3))

    assert slack.shown[4:] == [{"rich_text"}] * 8
    assert slack.refusals == first_refusals <= most_refusals
    assert first_seconds <= 4 + 1.2 * (most_refusals + 4)
    assert slack.rates.refused == 0


async def test_reason_for_a_refusal_is_logged_once() -> None:
    slack = SimulatedSlack(refused=("data_table",))

    await slack.send("a", PODS)
    slack.clock.at += timedelta(hours=2)
    await slack.send("b", PODS)

    assert slack.refusals == 2
    assert slack.log == ["native form in messages: invalid_blocks [ERROR] unsupported type: data_table"]


async def test_richer_form_is_tried_again_after_an_hour() -> None:
    slack = SimulatedSlack(refused=("data_table",))
    await slack.send("a", PODS)
    slack.refused = ()

    await slack.send("b", PODS)
    slack.clock.at += timedelta(hours=1)
    await slack.send("c", PODS)

    assert ["data_table" in types for types in slack.shown] == [False, False, True]


async def test_message_that_is_too_long_changes_no_other() -> None:
    slack = SimulatedSlack(refused=("data_table",), refusal=SlackRefusal("chat.postMessage", "msg_blocks_too_long"))
    await slack.send("a", PODS)
    slack.refused = ()

    await slack.send("b", PODS)

    assert ["data_table" in types for types in slack.shown] == [False, True]


async def test_message_that_needs_plain_text_leaves_the_next_its_buttons() -> None:
    slack = SimulatedSlack(refused=("actions",), refusal=INTERNAL_ERROR)
    await slack.send("a", UNDO)
    slack.refused = ()

    await slack.send("b", UNDO)

    assert slack.shown == [set(), {"rich_text", "actions"}]


async def test_message_keeps_its_form_after_an_outage() -> None:
    slack = SimulatedSlack()
    slack.find_outage = lambda _method: INTERNAL_ERROR if slack.seconds < 60 else None

    await slack.send("a", PODS, UNDO)

    assert slack.shown == [{"rich_text", "data_table", "actions"}]


@pytest.mark.parametrize(
    ("limits", "public", "private"),
    [
        (FormLimits(), {"rich_text", "data_table"}, {"rich_text", "table"}),
        (FormLimits(ephemeral=Level.NATIVE), {"rich_text", "data_table"}, {"rich_text", "data_table"}),
        (FormLimits(message=Level.MONOSPACED), {"rich_text"}, {"rich_text"}),
        (FormLimits(message=Level.TEXT), set(), set()),
    ],
)
async def test_limits_cap_the_form(limits: FormLimits, public: set[str], private: set[str]) -> None:
    slack = SimulatedSlack(limits)

    await slack.send("a", PODS)
    await slack.send("b", PODS, private=True)

    assert slack.shown == [public, private]


@pytest.mark.parametrize("error", [INTERNAL_ERROR, TimedOut("Status 502."), Unavailable("No."), RuntimeError("a bug")])
async def test_message_that_always_fails_is_given_up_after_ten_minutes(error: Exception) -> None:
    slack = SimulatedSlack(find_outage=lambda method: error if method == "chat.postMessage" else None)

    with pytest.raises(Undeliverable):
        await slack.send("a", PODS)

    assert 600 < slack.seconds < 610


async def test_message_outlasts_an_outage_of_hours() -> None:
    slack = SimulatedSlack()
    slack.find_outage = lambda _method: TimedOut("Status 503.") if slack.seconds < 3 * 3600 else None

    await slack.send("a", retry_in=120)

    assert slack.shown == [{"rich_text"}]


async def test_message_is_given_up_after_an_outage_of_a_day() -> None:
    slack = SimulatedSlack(find_outage=lambda _method: Unavailable("Slack cannot be reached."))

    with pytest.raises(Undeliverable):
        await slack.send("a", retry_in=3600)

    assert slack.seconds == 25 * 3600
