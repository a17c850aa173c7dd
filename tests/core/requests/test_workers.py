"""The inbox and outbox workers when a lease expires, the store is unavailable, or they are stopped."""

import asyncio
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta

import pytest
from rigs.clusters.apiserver import eventually
from rigs.fakes.clock import ShiftedClock

from bot.core.errors import SteersmanError, StoreUnavailable, TimedOut, TooManyRequests, Unavailable
from bot.core.inbox import Conversation, Request
from bot.core.outbox import Message, OutgoingMessage
from bot.core.reply import Reply
from bot.core.requests.inbox_worker import InboxWorker
from bot.core.requests.outbox_worker import OutboxWorker, PartlySent, Undeliverable

ASKED = Request("r1", "alice", "shop", "pods myapp")
OUTGOING_MESSAGE = OutgoingMessage(Message("r1", "shop", "alice", Reply("Two pods.")), 1)


@dataclass
class FakeMailbox:
    """An inbox and an outbox that give what they are told to, and remember what was done with it."""

    requests: list[tuple[Request, ...]] = field(default_factory=list)
    messages: list[tuple[OutgoingMessage, ...]] = field(default_factory=list)
    happened: list[str] = field(default_factory=list)
    on_due: Callable[[], None] = lambda: None
    outages: int = 0

    def record(self, what: str) -> None:
        if self.outages:
            self.outages -= 1
            raise StoreUnavailable("The database is gone.")
        self.happened.append(what)

    async def accept(self, requests: Sequence[Request]) -> tuple[Request, ...]:
        return tuple(requests)

    async def claim(self, limit: int) -> tuple[Request, ...]:
        return self.requests.pop(0) if self.requests else ()

    async def renew_leases(self, requests: Collection[str]) -> None:
        return None

    async def finish(self, request_id: str) -> None:
        self.record(f"finished {request_id}")

    async def get_route(self, request_id: str) -> str:
        return ""

    async def release(self, *request_ids: str) -> None:
        self.happened.append(f"gave back {', '.join(request_ids)}")

    async def post(self, message: Message) -> None:
        self.happened.append(f"said {message.reply.headline}")

    async def claim_due(self, limit: int) -> tuple[OutgoingMessage, ...]:
        self.on_due()
        return self.messages.pop(0) if self.messages else ()

    async def mark_posted(self, outgoing: OutgoingMessage, handle: str) -> None:
        self.record(f"posted as {handle}")

    async def get_handle(self, key: str) -> str:
        return ""

    async def find_key(self, channel: str, message_id: str) -> str:
        return ""

    async def mark_failed(self, outgoing: OutgoingMessage, retry_in: float) -> None:
        again = ", it may be out" if outgoing.may_have_arrived else ""
        self.happened.append(f"failed for {retry_in:g} s as {outgoing.handle or 'nothing'}{again}")


@dataclass
class SlowPipeline:
    """A pipeline that answers when the test says so."""

    released: asyncio.Event = field(default_factory=asyncio.Event)
    trouble: Exception | None = None
    begun: int = 0

    async def handle(self, request: Request, conversation: Conversation) -> bool:
        self.begun += 1
        await self.released.wait()
        if self.trouble:
            raise self.trouble
        return True

    async def run_maintenance(self, conversation: Conversation) -> None:
        return None


@dataclass
class SlowPoster:
    """A door whose answer may be slow."""

    released: asyncio.Event = field(default_factory=asyncio.Event)
    error: Exception | None = None
    posts: int = 0

    async def post(self, outgoing: OutgoingMessage) -> str:
        self.posts += 1
        await self.released.wait()
        if self.error:
            raise self.error
        return "ts"


LEASE = timedelta(seconds=9)


def fail_on_report(what: str, error: Exception) -> None:
    raise AssertionError(what) from error


def fail_on_post_error(error: SteersmanError) -> None:
    raise AssertionError("it could be posted") from error


def start_worker(box: FakeMailbox, pipeline: SlowPipeline) -> "asyncio.Task[None]":
    made = InboxWorker(
        box,
        box,
        pipeline,
        ShiftedClock(max_sleep=0.01),
        concurrency=4,
        maintenance_interval=1.0,
        wake_outbox=lambda: None,
        report=fail_on_report,
    )
    return asyncio.create_task(made.run())


async def stop_task(task: "asyncio.Task[None]") -> None:
    task.cancel()
    await asyncio.gather(task, return_exceptions=True)


async def test_a_request_that_comes_again_while_it_is_answered_is_answered_once() -> None:
    box, pipeline = FakeMailbox(requests=[(ASKED,), (ASKED,), (ASKED,)]), SlowPipeline()
    running = start_worker(box, pipeline)
    await eventually(lambda: not box.requests)

    pipeline.released.set()
    await eventually(lambda: bool(box.happened))
    await stop_task(running)

    assert (pipeline.begun, box.happened) == (1, ["finished r1"])


async def test_a_request_that_the_store_fails_is_left_to_its_lease() -> None:
    box, pipeline = FakeMailbox(requests=[(ASKED,)]), SlowPipeline(trouble=StoreUnavailable("The database is away."))
    pipeline.released.set()
    running = start_worker(box, pipeline)
    await eventually(lambda: pipeline.begun == 1)
    await stop_task(running)

    assert box.happened == []


async def test_stopped_worker_releases_unanswered_requests() -> None:
    box, pipeline = FakeMailbox(requests=[(ASKED,)]), SlowPipeline()
    running = start_worker(box, pipeline)
    await eventually(lambda: pipeline.begun == 1)
    await stop_task(running)

    assert box.happened == ["gave back r1"]


async def test_stopped_worker_records_the_post_in_progress() -> None:
    box, poster = FakeMailbox(messages=[(OUTGOING_MESSAGE,)]), SlowPoster()
    running = asyncio.create_task(
        OutboxWorker(
            box,
            poster,
            ShiftedClock(max_sleep=0.01),
            fail_on_report,
            on_temporary_error=fail_on_post_error,
            lease=LEASE,
        ).run()
    )
    await eventually(lambda: poster.posts == 1)

    running.cancel()
    await asyncio.sleep(0)
    poster.released.set()
    await asyncio.gather(running, return_exceptions=True)

    assert box.happened == ["posted as ts"]


async def test_worker_does_not_post_a_message_after_its_lease_expired() -> None:
    clock, poster = ShiftedClock(max_sleep=0.01), SlowPoster()
    poster.released.set()
    box = FakeMailbox(messages=[(OUTGOING_MESSAGE,)])

    def sleep_over() -> None:
        clock.by += timedelta(seconds=10) if box.messages else timedelta()

    box.on_due = sleep_over
    running = asyncio.create_task(
        OutboxWorker(box, poster, clock, fail_on_report, on_temporary_error=fail_on_post_error, lease=LEASE).run()
    )
    await eventually(lambda: not box.messages)
    box.messages.append(())  # it looks again, so it is through with the first
    await eventually(lambda: not box.messages)
    await stop_task(running)

    assert poster.posts == 0


async def post_messages(
    poster: SlowPoster, reported: list[str], post_errors: list[SteersmanError] | None = None
) -> list[str]:
    """What became of one message that this door was to post; of more, where `post_errors` are looked for."""
    poster.released.set()
    box = FakeMailbox(messages=[(OUTGOING_MESSAGE,)] * (1 if post_errors is None else 3))
    outbox_worker = OutboxWorker(
        box,
        poster,
        ShiftedClock(max_sleep=0.01),
        lambda what, error: reported.append(f"{what}: {error}"),
        on_temporary_error=(post_errors if post_errors is not None else []).append,
        lease=timedelta(9),
    )
    running = asyncio.create_task(outbox_worker.run())
    await eventually(lambda: len(box.happened) == (1 if post_errors is None else 3))
    await stop_task(running)
    return box.happened


@pytest.mark.parametrize(
    ("trouble", "became"),
    [
        (TooManyRequests("Wait.", retry_after=7), "failed for 7 s as nothing"),
        (Unavailable("Slack is away."), "failed for 2 s as nothing"),
        (TimedOut("No answer."), "failed for 2 s as nothing, it may be out"),
        (PartlySent("More.", handle="half", retry_in=0), "failed for 0 s as half"),
    ],
)
async def test_failed_post_waits_for_a_retry_with_its_state(trouble: SteersmanError, became: str) -> None:
    reported: list[str] = []

    assert await post_messages(SlowPoster(error=trouble), reported) == [became]
    assert reported == []


async def test_posting_outage_is_reported_once_and_not_per_message() -> None:
    post_errors: list[SteersmanError] = []

    await post_messages(SlowPoster(error=Unavailable("Slack is away.")), [], post_errors)

    assert [error.message for error in post_errors] == ["Slack is away."]


async def test_unpostable_message_is_reported_and_blocks_nothing() -> None:
    reported: list[str] = []

    assert await post_messages(SlowPoster(error=Undeliverable("Nobody reads this.")), reported) == ["posted as "]
    assert reported == ["r1: Nobody reads this."]


async def test_bug_in_one_message_is_reported_and_the_message_is_retried() -> None:
    reported: list[str] = []

    assert await post_messages(SlowPoster(error=KeyError("ts")), reported) == ["failed for 2 s as nothing"]
    assert reported == ["r1: 'ts'"]


async def test_slow_post_blocks_no_other_message() -> None:
    box, poster = FakeMailbox(messages=[(OUTGOING_MESSAGE,), (OUTGOING_MESSAGE,), (OUTGOING_MESSAGE,)]), SlowPoster()
    running = asyncio.create_task(
        OutboxWorker(
            box,
            poster,
            ShiftedClock(max_sleep=0.01),
            fail_on_report,
            on_temporary_error=fail_on_post_error,
            lease=LEASE,
        ).run()
    )

    await eventually(lambda: poster.posts == 3)

    poster.released.set()
    await stop_task(running)
    assert box.happened == ["posted as ts"] * 3


async def test_a_worker_that_drains_gives_back_its_queue_at_once_and_finishes_the_rest() -> None:
    box, pipeline = (
        FakeMailbox(requests=[tuple(replace(ASKED, id=f"r{number}") for number in (1, 2, 3))]),
        SlowPipeline(),
    )
    made = InboxWorker(
        box,
        box,
        pipeline,
        ShiftedClock(max_sleep=0.01),
        concurrency=4,
        maintenance_interval=1.0,
        wake_outbox=lambda: None,
        report=fail_on_report,
    )
    working = asyncio.create_task(made.run())
    await eventually(lambda: pipeline.begun == 1)

    draining = asyncio.create_task(made.drain(5.0))
    await eventually(lambda: box.happened)
    pipeline.released.set()
    await draining
    await stop_task(working)

    assert (box.happened, pipeline.begun) == (["gave back r2, r3", "finished r1"], 1)


async def test_a_request_is_not_answered_again_when_the_store_failed_after_its_answer() -> None:
    box, pipeline = FakeMailbox(requests=[(ASKED,)], outages=1), SlowPipeline()
    pipeline.released.set()
    working = start_worker(box, pipeline)
    await eventually(lambda: not box.outages)

    box.requests.append((ASKED,))
    await eventually(lambda: box.happened)
    await stop_task(working)

    assert (box.happened, pipeline.begun) == (["finished r1"], 1)


async def test_a_message_is_not_posted_again_when_the_store_failed_after_its_post() -> None:
    box, poster = FakeMailbox(messages=[(OUTGOING_MESSAGE,)], outages=1), SlowPoster()
    poster.released.set()
    sending = asyncio.create_task(
        OutboxWorker(
            box,
            poster,
            ShiftedClock(max_sleep=0.01),
            fail_on_report,
            on_temporary_error=fail_on_post_error,
            lease=LEASE,
        ).run()
    )
    await eventually(lambda: not box.outages)

    box.messages.append((replace(OUTGOING_MESSAGE, may_have_arrived=True),))
    await eventually(lambda: box.happened)
    await stop_task(sending)

    assert (box.happened, poster.posts) == (["posted as ts"], 1)
