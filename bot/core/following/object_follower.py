"""Follow a volume claim, a Job or a deletion until it is done or cannot continue by itself."""

import asyncio
from collections.abc import Awaitable, Callable, Mapping
from contextlib import suppress
from dataclasses import dataclass, replace
from datetime import timedelta
from typing import Final, TypeAlias

from bot.core.clock import Clock, clamp_pause, sleep_or_wake
from bot.core.cluster import Reader
from bot.core.errors import Forbidden, NotFound, SteersmanError
from bot.core.following.claim_expansion import assess_claim
from bot.core.following.deletion import assess_deletion
from bot.core.following.follower import OnResult, OnUpdate
from bot.core.following.job_run import assess_deleted_job, assess_job
from bot.core.following.progress import FollowResult, ObjectState, Phase, ProgressUpdate
from bot.core.json_values import Json, get_path
from bot.core.objects.claims import CLAIMS
from bot.core.objects.jobs import JOBS
from bot.core.plan import ObjectRef
from bot.core.reply import Tone
from bot.core.rollouts.status import RolloutOutcome
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.text.durations import format_rounded_duration

AssessObject: TypeAlias = Callable[[Reader, Json, timedelta], Awaitable[ObjectState]]
"""Returns how an object stands so long after the write."""

_ASSESSORS: Final[Mapping[str, AssessObject]] = {CLAIMS.kind: assess_claim, JOBS.kind: assess_job}
_POLL_INTERVAL: Final = (0.5, 10.0)
_LAST_EVENT: Final = 1.0  # seconds
_TONES: Final = {RolloutOutcome.ROLLED_OUT: Tone.GOOD, RolloutOutcome.FAILED: Tone.BAD}


def is_followed_object(tracked_write: TrackedWrite) -> bool:
    """Tell whether a followed write changed an object that is followed here."""
    return tracked_write.target.ref.kind in _ASSESSORS


@dataclass(frozen=True, slots=True)
class ObjectFollower:
    """The `Follower` for a claim that grows or a Job that runs. It gives up after `total`."""

    reader: Reader
    clock: Clock
    total: timedelta

    async def follow(
        self, writes: tuple[TrackedWrite, ...], on_update: OnUpdate, on_result: OnResult
    ) -> tuple[FollowResult, ...]:
        """Follow the first write to its ending; `on_update` gets each new state."""
        reader, tracked_write = self.reader, writes[0]
        ref = tracked_write.target.ref
        last_seen: Json = {}
        changed = asyncio.Event()

        async def record_states() -> None:
            """Keep the last state of a Job: it may be deleted the moment that it ends, between two looks."""
            nonlocal last_seen
            if ref.kind == JOBS.kind:
                with suppress(SteersmanError):  # without the right to watch, its events tell
                    async for manifest in reader.objects.watch(ref):
                        if get_path(manifest, "metadata.uid") == tracked_write.uid:
                            last_seen = manifest
                            changed.set()

        async def poll(elapsed: timedelta) -> ObjectState:
            if manifest := await _read_by_uid(reader, ref, tracked_write.uid):
                return await _ASSESSORS[ref.kind](reader, manifest, elapsed)
            if ref.kind != JOBS.kind:
                return ObjectState(f"{ref.name} was deleted", RolloutOutcome.GONE)
            await asyncio.wait([recording], timeout=_LAST_EVENT)
            state = await assess_deleted_job(reader, ref, last_seen, elapsed)
            if state.outcome is RolloutOutcome.GONE:  # events are written a moment after what they tell
                await self.clock.sleep(_LAST_EVENT)
                return await assess_deleted_job(reader, ref, last_seen, elapsed)
            return state

        recording = asyncio.create_task(record_states())
        try:
            return await _follow_states(poll, tracked_write, on_update, on_result, self.clock, self.total, changed)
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

    async def follow(
        self, writes: tuple[TrackedWrite, ...], on_update: OnUpdate, on_result: OnResult
    ) -> tuple[FollowResult, ...]:
        """Wait until the object of the first write is gone, as `kubectl delete` does."""
        tracked_write = replace(writes[0], uid=self.uid)
        ref = tracked_write.target.ref

        async def poll(elapsed: timedelta) -> ObjectState:
            if manifest := await _read_by_uid(self.reader, ref, tracked_write.uid):
                return await assess_deletion(self.reader, ref, manifest, elapsed)
            return ObjectState(f"{ref} is deleted", RolloutOutcome.ROLLED_OUT)

        return await _follow_states(poll, tracked_write, on_update, on_result, self.clock, self.total, asyncio.Event())


async def _follow_states(
    poll: Callable[[timedelta], Awaitable[ObjectState]],
    tracked_write: TrackedWrite,
    on_update: OnUpdate,
    on_result: OnResult,
    clock: Clock,
    time_limit: timedelta,
    changed: asyncio.Event,
) -> tuple[FollowResult, ...]:
    last_state = None
    while True:
        elapsed = clock.now() - tracked_write.since
        try:
            state = await poll(elapsed)
        except SteersmanError as error:
            state = ObjectState(
                error.message.rstrip("."), RolloutOutcome.UNKNOWN if isinstance(error, Forbidden) else None
            )
        if state.outcome is None and elapsed >= time_limit:
            state = ObjectState(
                f"{state.text}; I stopped watching after {format_rounded_duration(elapsed)}",
                RolloutOutcome.UNKNOWN,
                state.parts,
            )
        if state.outcome is not None:
            follow_result = FollowResult(tracked_write, state.outcome, state.text, None, "")
            await on_result(follow_result)
            await on_update(
                ProgressUpdate(Phase.ENDED, f"{state.text}.", _TONES.get(state.outcome, Tone.WARN), state.parts)
            )
            return (follow_result,)
        if state != last_state:
            phase, tone = (Phase.STUCK, Tone.WARN) if state.stuck else (Phase.MOVING, Tone.WAIT)
            await on_update(ProgressUpdate(phase, f"{state.text}{'.' if state.stuck else ' …'}", tone, state.parts))
            last_state = state
        await sleep_or_wake(clock, clamp_pause(_POLL_INTERVAL, elapsed.total_seconds() / 20), changed)


async def _read_by_uid(reader: Reader, ref: ObjectRef, uid: str) -> Json | None:
    """Return the object with this uid; None if it is gone, even if another has its name now."""
    try:
        manifest = await reader.objects.get(ref)
    except NotFound:
        return None
    return manifest if get_path(manifest, "metadata.uid") == uid else None
