"""The way of a payload from the local Slack to the app, and of its acknowledgement back: deadline and redelivery."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Awaitable, Callable, Coroutine
from contextlib import suppress
from dataclasses import dataclass, replace
from typing import Final
from uuid import uuid4

from rigs.slack.envelopes import Ack, Delivery, DeliveryRoute, Envelope, EnvelopeKind, Retry
from rigs.slack.record import SlackRecord
from rigs.slack.tickets import Clock
from rigs.slack.workspace import Json

ACK_WITHIN: Final = 3.0
RETRIES: Final = (0.0, 60.0, 300.0)
"""When an event comes again that was not acknowledged, in seconds after the time before (Events API)."""

EVENTS: Final = frozenset(
    {
        *("app_home_opened", "app_mention", "message.im", "member_joined_channel", "subteam_updated"),
        *("subteam_members_changed", "user_change", "channel_shared", "channel_unshared"),
    }
)


@dataclass(frozen=True, slots=True, eq=False)
class _Expected:
    """A payload that a test waits for. `intercepted`: it is theirs, and does not go to the app."""

    matches: Callable[[EnvelopeKind, Json], bool]
    copies: int
    intercepted: bool
    future: asyncio.Future[Delivery]


class Deliveries:
    """All of them. `complete` makes a local Slack payload one of Slack's; `answer` gives it the acknowledgement."""

    def __init__(
        self,
        record: SlackRecord,
        clock: Clock,
        complete: Callable[[EnvelopeKind, Json], Json],
        answer: Callable[[str, Json], Awaitable[None]],
    ) -> None:
        self.route: DeliveryRoute | None = None
        self.ack_within = ACK_WITHIN
        self.retries: tuple[float, ...] = RETRIES
        self.events = EVENTS
        """What the app subscribed to."""
        self.log: list[Delivery] = []
        self.errors: list[BaseException] = []
        self._record, self._clock, self._complete, self._answer = record, clock, complete, answer
        self._expected: list[_Expected] = []
        self._tasks: set[asyncio.Task[None]] = set()

    def expect(
        self, matches: Callable[[EnvelopeKind, Json], bool], *, copies: int = 1, intercepted: bool = False
    ) -> asyncio.Future[Delivery]:
        """What comes of the next payload for which this holds."""
        future: asyncio.Future[Delivery] = asyncio.get_running_loop().create_future()
        self._expected.append(_Expected(matches, copies, intercepted, future))
        return future

    async def receive_frame(self, frame: Json) -> None:
        """An envelope of the local Slack."""
        kind = EnvelopeKind(frame["type"])
        if kind is EnvelopeKind.EVENT:  # it waits for the acknowledgement of one event before it tells of the next
            await self._answer(frame["envelope_id"], {})
            if not self._is_subscribed(frame["payload"]["event"]):
                return
        payload = self._complete(kind, frame["payload"])
        envelope = Envelope(frame["envelope_id"], kind, payload)
        expected = next(
            (expected for expected in self._expected if not expected.future.done() and expected.matches(kind, payload)),
            None,
        )
        if expected is not None:
            self._expected.remove(expected)
            if expected.intercepted:
                expected.future.set_result(Delivery(envelope, 0, 0, 0.0, {}))
                return
        self._spawn(self._deliver(envelope, expected))

    async def send(self, envelope: Envelope, copies: int = 1) -> Delivery:
        """Deliver it so many times at once, and wait for the acknowledgements until Slack's deadline."""
        began = self._clock.now()
        first: list[float] = []
        answers = await asyncio.gather(*(self._attempt(envelope, began, first) for _ in range(copies)))
        acks = [answer for answer in answers if answer is not None]
        payload = next((ack.payload for ack in acks if ack.payload), {})
        delivery = Delivery(envelope, len(acks), copies, first[0] if first else float("inf"), payload)
        if payload:
            self._record.other_payloads.append(json.dumps(payload, ensure_ascii=False))
        self.log.append(delivery)
        self._record.changed()
        return delivery

    async def resend(self, delivery: Delivery, retry: Retry | None = None, *, same_envelope: bool = False) -> Delivery:
        """Deliver the same payload once more, in a new envelope or in the same."""
        envelope = delivery.envelope if same_envelope else replace(delivery.envelope, id=str(uuid4()))
        return await self.send(replace(envelope, retry=retry))

    async def close(self) -> None:
        for task in tuple(self._tasks):
            task.cancel()
        await asyncio.gather(*self._tasks, return_exceptions=True)
        if self.errors:
            raise self.errors[0]

    async def _deliver(self, envelope: Envelope, expected: _Expected | None) -> None:
        delivery = await self.send(envelope, expected.copies if expected else 1)
        if expected is not None and not expected.future.done():
            expected.future.set_result(delivery)
        if envelope.kind is EnvelopeKind.EVENT:
            await self._redeliver(delivery)
        elif delivery.acked:
            await self._answer(envelope.id, _make_ephemeral(envelope.kind, delivery.payload))

    async def _redeliver(self, delivery: Delivery) -> None:
        for attempt, pause in enumerate(self.retries, 1):
            if delivery.acked or self.route is None:
                return
            await asyncio.sleep(pause)
            await self.route.ready()
            delivery = await self.resend(delivery, Retry(attempt))

    async def _attempt(self, envelope: Envelope, began: float, first: list[float]) -> Ack | None:
        if self.route is None:
            return None
        with suppress(TimeoutError):
            async with asyncio.timeout(self.ack_within):
                ack = await self.route.deliver(envelope)
                if ack is not None:
                    first.append((self._clock.now() - began) * 1000)
                return ack
        return None

    def _is_subscribed(self, event: Json) -> bool:
        name = event["type"]
        if name == "message":
            name = "message.im" if event.get("channel_type") == "im" else "message.channels"
        return name in self.events

    def _spawn(self, coroutine: Coroutine[object, object, None]) -> None:
        task = asyncio.get_running_loop().create_task(coroutine)
        self._tasks.add(task)
        task.add_done_callback(self._on_task_done)

    def _on_task_done(self, task: asyncio.Task[None]) -> None:
        self._tasks.discard(task)
        if not task.cancelled() and (error := task.exception()) is not None:
            self.errors.append(error)


def _make_ephemeral(kind: EnvelopeKind, payload: Json) -> Json:
    """What a command is answered in its acknowledgement is for the person alone; the local Slack shows it to all."""
    if kind is EnvelopeKind.COMMAND and payload:
        return {"response_type": "ephemeral", **payload}
    return payload
