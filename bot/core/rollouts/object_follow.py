"""Follow a volume claim, a Job or a deletion until it is done or cannot continue by itself."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Final, TypeAlias

from bot.core.clock import Clock, sleep_or_wake, within
from bot.core.cluster import Reader
from bot.core.errors import Forbidden, NotFound, SteersmanError
from bot.core.json_values import Json, pick
from bot.core.objects.claims import CLAIMS
from bot.core.objects.jobs import JOBS
from bot.core.plan import ObjectRef
from bot.core.reply import Tone
from bot.core.rollouts.claim_growth import judge_claim
from bot.core.rollouts.deletion import judge_deletion
from bot.core.rollouts.follower import OnEnding, Tell
from bot.core.rollouts.job_run import judge_deleted_job, judge_job
from bot.core.rollouts.progress import Ending, ObjectState, Phase, Update
from bot.core.rollouts.status import Verdict
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.text.durations import span

Judge: TypeAlias = Callable[[Reader, Json, timedelta], Awaitable[ObjectState]]
"""Returns how an object stands so long after the write."""

_JUDGES: Final[Mapping[str, Judge]] = {CLAIMS.kind: judge_claim, JOBS.kind: judge_job}
_BETWEEN_LOOKS: Final = (0.5, 10.0)
_LAST_EVENT: Final = 1.0  # seconds
_TONES: Final = {Verdict.ROLLED_OUT: Tone.GOOD, Verdict.FAILED: Tone.BAD}


def is_object(pin: TrackedWrite) -> bool:
    """Tell whether a followed write changed an object that is followed here."""
    return pin.followed.ref.kind in _JUDGES


@dataclass(frozen=True, slots=True)
class ObjectFollower:
    """The `Follower` for a claim that grows or a Job that runs. It gives up after `total`."""

    reader: Reader
    clock: Clock
    total: timedelta

    async def follow(self, writes: tuple[TrackedWrite, ...], tell: Tell, on_ending: OnEnding) -> tuple[Ending, ...]:
        """Follow the first write to its ending; `tell` gets each new state."""
        reader, pin = self.reader, writes[0]
        ref = pin.followed.ref
        last_seen: Json = {}
        changed = asyncio.Event()

        async def record_states() -> None:
            """Keep the last state of a Job: it may be deleted the moment that it ends, between two looks."""
            nonlocal last_seen
            if ref.kind == JOBS.kind:
                with suppress(SteersmanError):  # without the right to watch, its events tell
                    async for manifest in reader.objects.watch(ref):
                        if pick(manifest, "metadata.uid") == pin.uid:
                            last_seen = manifest
                            changed.set()

        async def look(took: timedelta) -> ObjectState:
            if manifest := await _read_pinned(reader, ref, pin.uid):
                return await _JUDGES[ref.kind](reader, manifest, took)
            if ref.kind != JOBS.kind:
                return ObjectState(f"{ref.name} was deleted", Verdict.GONE)
            await asyncio.wait([recording], timeout=_LAST_EVENT)
            state = await judge_deleted_job(reader, ref, last_seen, took)
            if state.verdict is Verdict.GONE:  # events are written a moment after what they tell
                await self.clock.sleep(_LAST_EVENT)
                return await judge_deleted_job(reader, ref, last_seen, took)
            return state

        recording = asyncio.create_task(record_states())
        try:
            return await _follow_states(look, pin, tell, on_ending, self.clock, self.total, changed)
        finally:
            recording.cancel()
            await asyncio.gather(recording, return_exceptions=True)


@dataclass(frozen=True, slots=True)
class DeletionFollower:
    """The `Follower` for a deleted object. It gives up after `total`."""

    reader: Reader
    clock: Clock
    total: timedelta
    uid: str
    """From the plan, because the answer to a deletion need not have it."""

    async def follow(self, writes: tuple[TrackedWrite, ...], tell: Tell, on_ending: OnEnding) -> tuple[Ending, ...]:
        """Wait until the object of the first write is gone, as `kubectl delete` does."""
        pin = replace(writes[0], uid=self.uid)
        ref = pin.followed.ref

        async def look(took: timedelta) -> ObjectState:
            if manifest := await _read_pinned(self.reader, ref, pin.uid):
                return await judge_deletion(self.reader, ref, manifest, took)
            return ObjectState(f"{ref} is deleted", Verdict.ROLLED_OUT)

        return await _follow_states(look, pin, tell, on_ending, self.clock, self.total, asyncio.Event())


async def _follow_states(
    look: Callable[[timedelta], Awaitable[ObjectState]],
    pin: TrackedWrite,
    tell: Tell,
    on_ending: OnEnding,
    clock: Clock,
    total: timedelta,
    changed: asyncio.Event,
) -> tuple[Ending, ...]:
    shown = None
    while True:
        took = clock.now() - pin.since
        try:
            state = await look(took)
        except SteersmanError as error:
            state = ObjectState(error.message.rstrip("."), Verdict.UNKNOWN if isinstance(error, Forbidden) else None)
        if state.verdict is None and took >= total:
            state = ObjectState(f"{state.text}; I stopped watching after {span(took)}", Verdict.UNKNOWN, state.parts)
        if state.verdict is not None:
            ending = Ending(pin, state.verdict, state.text, None, "")
            await on_ending(ending)
            await tell(Update(Phase.ENDED, f"{state.text}.", _TONES.get(state.verdict, Tone.WARN), state.parts))
            return (ending,)
        if state != shown:
            phase, tone = (Phase.STUCK, Tone.WARN) if state.stuck else (Phase.MOVING, Tone.WAIT)
            await tell(Update(phase, f"{state.text}{'.' if state.stuck else ' …'}", tone, state.parts))
            shown = state
        await sleep_or_wake(clock, within(_BETWEEN_LOOKS, took.total_seconds() / 20), changed)


async def _read_pinned(reader: Reader, ref: ObjectRef, uid: str) -> Json | None:
    """Return the object with this uid; None if it is gone, even if another has its name now."""
    try:
        manifest = await reader.objects.get(ref)
    except NotFound:
        return None
    return manifest if pick(manifest, "metadata.uid") == uid else None
