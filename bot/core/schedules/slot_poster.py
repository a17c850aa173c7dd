"""Posting what subscriptions are due: each slot is claimed, rendered and handed to the outbox."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Final, TypeAlias

from bot.core.clock import Clock
from bot.core.errors import SteersmanError, StoreUnavailable, Superseded
from bot.core.outbox import Message
from bot.core.reply import Reply, Text, Tone
from bot.core.schedules.due import list_due_slots
from bot.core.schedules.subscriptions import Pause, Slot, Subscriptions

_MAX_CONCURRENT_RENDERS: Final = 4  # slots that are rendered at the same time: at nine o'clock there are many
_RENDER_TIMEOUT_SECONDS: Final = 30.0  # seconds for rendering one slot; the claim on it lasts a little longer


class SlotOutcome(StrEnum):
    """What became of an attempt to post a slot."""

    POSTED = "posted"
    PAUSED = "paused"
    FAILED = "failed"


@dataclass(frozen=True, slots=True)
class RenderedSlot:
    """The messages of a slot; with a `pause` its subscription is paused, and they should say why.

    `told` becomes that of the subscription.
    """

    messages: Sequence[Message]
    pause: Pause | None = None
    failed: bool = False
    told: frozenset[str] = frozenset()

    @property
    def outcome(self) -> SlotOutcome:
        if self.pause:
            return SlotOutcome.PAUSED
        return SlotOutcome.FAILED if self.failed or not self.messages else SlotOutcome.POSTED


RenderSlot: TypeAlias = Callable[[Slot], Awaitable[RenderedSlot]]
"""Makes the messages of a slot, the main one under `Slot.key`.

May raise SteersmanError where they cannot be made now: the slot is tried again at the next call of `post_due`.
"""


class SlotPoster:
    """Posts slots that are due. `wake_outbox` is called when messages wait in the outbox; `report` gets errors.

    `on_outcome` is told the outcome of each attempt.
    """

    def __init__(
        self,
        subscriptions: Subscriptions,
        render: RenderSlot,
        clock: Clock,
        *,
        wake_outbox: Callable[[], None],
        report: Callable[[str, Exception], None],
        on_outcome: Callable[[Slot, SlotOutcome], None] = lambda _slot, _outcome: None,
    ) -> None:
        self._subscriptions = subscriptions
        self._render = render
        self._clock = clock
        self._wake_outbox = wake_outbox
        self._report = report
        self._on_outcome = on_outcome

    async def post_due(self) -> None:
        """Post every slot that is due now and that no other process is posting.

        While the store is unavailable, nothing is posted and the slots stay due.
        """
        semaphore = asyncio.Semaphore(_MAX_CONCURRENT_RENDERS)

        async def post_limited(slot: Slot) -> None:
            async with semaphore:
                await self._post_slot(slot)

        with suppress(StoreUnavailable):
            slots = list_due_slots(await self._subscriptions.list_active(), self._clock.now())
            async with asyncio.TaskGroup() as group:
                for slot in slots:
                    group.create_task(post_limited(slot), name=f"post {slot.key}")

    async def _post_slot(self, slot: Slot) -> None:
        with suppress(StoreUnavailable, Superseded):  # it stays due, here or in another process
            claimed = await self._subscriptions.claim(slot)
            if claimed is None:
                return
            rendered = None
            try:
                rendered = await self._render_slot(claimed)
            finally:
                if rendered is None:
                    await self._subscriptions.release(claimed)
            if rendered is not None:
                subscription = replace(claimed.subscription, told=tuple(sorted(rendered.told)))
                posted = replace(claimed, subscription=subscription)
                await self._subscriptions.finish(posted, rendered.messages, rendered.pause)
                self._wake_outbox()
            self._on_outcome(claimed, rendered.outcome if rendered else SlotOutcome.FAILED)

    async def _render_slot(self, slot: Slot) -> RenderedSlot | None:
        """Return None where the messages cannot be made now."""
        try:
            async with asyncio.timeout(_RENDER_TIMEOUT_SECONDS):
                return await self._render(slot)
        except (SteersmanError, TimeoutError) as error:
            self._report(slot.key, error)
            return None
        except Exception as bug:  # noqa: BLE001 - the channel is told of a bug, and the next slot may work again
            self._report(slot.key, bug)
            details = Text(f"This is an error in Steersman. Its log has the details under `{slot.key}`.")
            reply = Reply("I could not make the message that is due now.", Tone.BAD, (details,))
            return RenderedSlot(
                [Message(slot.key, slot.subscription.channel, slot.subscription.owner.id, reply)], failed=True
            )
