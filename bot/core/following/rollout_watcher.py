"""Watch one workload from a write to its verdict: what to read, how often, and when to stop.

It only reads and posts nothing: messages.py describes its `progress`.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final, TypeAlias

from bot.core.clock import Clock, clamp_pause, sleep_or_wake
from bot.core.cluster import Gone, Reader
from bot.core.diagnosis.rollout_snapshot import RolloutSnapshot, take_snapshot
from bot.core.diagnosis.stuck_rollout import Cause
from bot.core.errors import Forbidden, RefusedBy, SteersmanError
from bot.core.following.follower import OnResult, RecordOutcome
from bot.core.following.messages import describe_outcome
from bot.core.following.progress import FollowResult, Phase, RolloutProgress
from bot.core.ledger import RevisionOutcome
from bot.core.rollouts.status import (
    RolloutOutcome,
    RolloutVerdict,
    compute_rollout_status,
    decide_verdict,
    has_deadline,
    hash_template,
    is_spec_observed,
)
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.text.durations import format_rounded_duration
from bot.core.workload import Workload, WorkloadKind

ChangedBy: TypeAlias = Callable[[Workload], Awaitable[str]]
"""How one of our actions changed the workload after the pinned write ("rolled back to v1 by @bob"); "" for none."""

_POLL_INTERVAL: Final = (0.5, 5.0)  # pods can fail without a workload event; poll less often over time
_EVENT_READ_INTERVAL: Final = timedelta(seconds=2)
_NO_RESPONSE_AFTER: Final = timedelta(seconds=5)
_FINAL_POLL_ATTEMPTS: Final = 5
# An API server that has just started refuses all requests until it has read its roles: only a lasting refusal counts.
_FORBIDDEN_GRACE: Final = timedelta(seconds=10)


@dataclass(frozen=True, slots=True)
class FollowLimits:
    """When a follow gives up.

    `stall`: without progress, where the API has no deadline of its own (StatefulSet, DaemonSet, a Deployment without
    one); `total`: altogether. `recovery_period`: how long a cause must be away to be over.
    """

    stall: timedelta = timedelta(minutes=10)
    total: timedelta = timedelta(hours=2)
    recovery_period: timedelta = timedelta(seconds=5)


class RolloutWatcher:
    """One workload, from its write to its verdict. `progress` is its present state."""

    def __init__(
        self,
        reader: Reader,
        tracked_write: TrackedWrite,
        *,
        clock: Clock,
        record_outcome: RecordOutcome,
        on_result: OnResult,
        changed_by: ChangedBy,
        limits: FollowLimits,
        done: str,
        single: bool,
        changed: asyncio.Event,
    ) -> None:
        """`done` is the plan's success text. Unless `single` is set, the ending names the workload."""
        self.progress = RolloutProgress(tracked_write)
        self._reader = reader
        self._clock = clock
        self._record_outcome = record_outcome
        self._on_ending = on_result
        self._changed_by = changed_by
        self._limits = limits
        self._done = done
        self._single = single
        self._changed = changed
        self._watch_event = asyncio.Event()
        self._latest: Workload | Gone | None = None
        self._watch_error: SteersmanError | None = None
        self._read_error = ""  # why pods may not be read at all
        self._failed_polls = 0  # looks that failed in a row
        self._forbidden_since: datetime | None = None  # since when looks are refused
        self._polled_at = clock.now()
        self._recovering_since: datetime | None = None
        self._best: tuple[int, int] = (0, 0)
        self._progressed_at = self._events_read_at = clock.now()
        self._recorded_outcome: RevisionOutcome | None = None

    async def run(self) -> None:
        watcher = asyncio.create_task(self._watch_workload(), name=f"watch {self.progress.tracked_write.target.ref}")
        try:
            while self.progress.result is None:
                await self._advance(watcher)
                self._changed.set()
                if self.progress.result is None:
                    await self._wait_for_poll()
        finally:
            watcher.cancel()
            await asyncio.gather(watcher, return_exceptions=True)

    async def _watch_workload(self) -> None:
        try:
            async for state in self._reader.workloads.watch(self.progress.tracked_write.target.ref):
                self._latest = state
                self._watch_event.set()
        except SteersmanError as error:
            self._watch_error = error
        self._watch_event.set()

    async def _advance(self, watcher: asyncio.Task[None]) -> None:
        now = self._clock.now()
        elapsed = now - self.progress.tracked_write.since
        if isinstance(self._latest, Gone):
            await self._finish(RolloutVerdict(RolloutOutcome.GONE, "it was deleted"))
        elif self._watch_error is not None:
            await self._finish(RolloutVerdict(RolloutOutcome.UNKNOWN, self._watch_error.message.rstrip(".")))
        elif watcher.done():
            watcher.result()
            await self._finish(RolloutVerdict(RolloutOutcome.UNKNOWN, "its watch ended"))
        elif self._latest is not None:
            await self._evaluate_workload(self._latest, now)
        elif now - self._polled_at >= _NO_RESPONSE_AFTER:
            read_error = f"{self._reader.cluster} does not answer yet; still trying."
            self.progress = replace(self.progress, read_error=read_error)
        if self.progress.result is None and elapsed >= self._limits.total:
            await self._finish(
                RolloutVerdict(
                    RolloutOutcome.UNKNOWN,
                    f"it has not ended after {format_rounded_duration(elapsed)}, and I stopped watching",
                )
            )

    async def _evaluate_workload(self, workload: Workload, now: datetime) -> None:
        self._complete_tracked_write(workload)
        tracked_write = self.progress.tracked_write
        snapshot = await self._poll_snapshot(workload, now)
        if self.progress.result is not None:
            return
        verdict = decide_verdict(
            workload,
            snapshot.revisions,
            snapshot.revision,
            uid=tracked_write.uid,
            generation=tracked_write.generation,
            template=tracked_write.template,
        )
        if verdict is not None and verdict.outcome is RolloutOutcome.HELD and snapshot.is_past_partition:
            verdict = None
        verdict = verdict or self._check_stall(workload, snapshot, now)
        if verdict is not None and verdict.outcome is RolloutOutcome.SUPERSEDED:
            stuck = self.progress.phase is Phase.STUCK
            outcome = RolloutOutcome.REPLACED if stuck else RolloutOutcome.SUPERSEDED
            verdict = RolloutVerdict(outcome, await self._changed_by(workload) or verdict.reason)
        if verdict is None:
            await self._update_phase(snapshot, now)
        # The name of the revision is worth a few more looks, for an undo relies on what is remembered about it.
        elif not self._failed_polls or self._read_error or self._failed_polls >= _FINAL_POLL_ATTEMPTS:
            # Once a rollout is replaced, a snapshot describes its successor.
            cause = (
                self.progress.cause
                if verdict.outcome is RolloutOutcome.REPLACED
                else snapshot.cause or self.progress.cause
            )
            self.progress = replace(self.progress, snapshot=snapshot)
            await self._finish(
                verdict, cause if verdict.outcome in (RolloutOutcome.FAILED, RolloutOutcome.REPLACED) else None
            )

    def _complete_tracked_write(self, workload: Workload) -> None:
        """Take from the first snapshot what the write's response lacked."""
        tracked_write = self.progress.tracked_write
        template = hash_template(workload.manifest) if workload.generation >= tracked_write.generation else ""
        completed = replace(
            tracked_write,
            uid=tracked_write.uid or workload.uid,
            generation=tracked_write.generation or workload.generation,
            template=tracked_write.template or template,
        )
        self.progress = replace(self.progress, tracked_write=completed)

    async def _poll_snapshot(self, workload: Workload, now: datetime) -> RolloutSnapshot:
        """Take a new snapshot. If the cluster cannot be read, keep the previous one and note the problem."""
        before = self.progress.snapshot
        tracked_write = self.progress.tracked_write
        self._polled_at = now
        old = replace(before, workload=workload) if before else RolloutSnapshot(workload)
        if self._read_error:
            return old
        quick = not self._needs_events(workload, now)
        try:
            snapshot = await take_snapshot(
                self._reader,
                workload,
                now=now,
                since=tracked_write.since,
                changes=tracked_write.changes,
                before=before,
                quick=quick,
            )
        except Forbidden as error:
            self._failed_polls += 1
            self._forbidden_since = self._forbidden_since or now
            self.progress = replace(
                self.progress, read_error=f"If it gets stuck, I cannot find the cause: {error.message}"
            )
            if error.refused_by is RefusedBy.POLICY or now - self._forbidden_since >= _FORBIDDEN_GRACE:
                await self._check_rights(error)
            return old
        except SteersmanError as error:
            self._failed_polls += 1
            if self._failed_polls > 1:  # a single failure is not reported
                self.progress = replace(self.progress, read_error=f"{error.message} Still trying.")
            return old
        self._failed_polls, self._forbidden_since = 0, None
        self._events_read_at = self._events_read_at if quick else now
        self.progress = replace(self.progress, read_error="")
        return snapshot

    def _needs_events(self, workload: Workload, now: datetime) -> bool:
        """Events cost the cluster most, so they are read only when the rollout is in trouble or stands still."""
        if (
            self.progress.cause
            or compute_rollout_status(workload).failed
            or now - self._progressed_at >= self._limits.stall
        ):
            return True
        return now - max(self._progressed_at, self._events_read_at) >= _EVENT_READ_INTERVAL

    async def _check_rights(self, error: Forbidden) -> None:
        """Without access to pods, follow only the workload. Without access to that either, give up."""
        ref = self.progress.tracked_write.target.ref
        try:
            await self._reader.workloads.get(WorkloadKind.from_api_kind(ref.kind), ref.namespace, ref.name)
        except Forbidden as final:
            await self._finish(RolloutVerdict(RolloutOutcome.UNKNOWN, final.message.rstrip(".")))
            return
        except SteersmanError:
            return  # asked again at the next poll
        self._read_error = error.message

    async def _update_phase(self, snapshot: RolloutSnapshot, now: datetime) -> None:
        """Decide whether it is stuck or moving. A recovery must last, because a crash loop has healthy moments."""
        if snapshot.cause is not None and snapshot.cause.certain:
            self._recovering_since = None
            if not snapshot.cause.inherited:
                await self._save_outcome(RevisionOutcome.STUCK, snapshot)
            self.progress = replace(self.progress, phase=Phase.STUCK, snapshot=snapshot)
            return
        if self.progress.phase is Phase.STUCK:
            self._recovering_since = self._recovering_since or now
            if now - self._recovering_since < self._limits.recovery_period:
                self.progress = replace(self.progress, snapshot=replace(snapshot, cause=self.progress.cause))
                return
        self.progress = replace(self.progress, phase=Phase.MOVING, snapshot=snapshot)

    def _check_stall(self, workload: Workload, snapshot: RolloutSnapshot, now: datetime) -> RolloutVerdict | None:
        """Apply our own progress deadline. Only a new high counts as progress, so crash loops do not reset it."""
        score = workload.status.updated + snapshot.ready - len(snapshot.old)
        if workload.generation != self._best[0] or score > self._best[1]:
            self._best, self._progressed_at = (workload.generation, score), now
        if has_deadline(workload) or self._failed_polls or now - self._progressed_at < self._limits.stall:
            return None
        return RolloutVerdict(RolloutOutcome.FAILED, f"nothing moved for {format_rounded_duration(self._limits.stall)}")

    async def _save_outcome(self, outcome: RevisionOutcome, snapshot: RolloutSnapshot | None) -> None:
        """Remember that the revision is stuck or has failed; a scaling says nothing about it."""
        revision = snapshot.revision if snapshot else None
        if revision is None or self.progress.tracked_write.scales_only or outcome is self._recorded_outcome:
            return
        self._recorded_outcome = outcome
        await self._record_outcome(self.progress.tracked_write, revision.name, outcome, revision.number)

    async def _finish(self, verdict: RolloutVerdict, cause: Cause | None = None) -> None:
        tracked_write, snapshot = self.progress.tracked_write, self.progress.snapshot
        if verdict.outcome is RolloutOutcome.FAILED and not (cause and cause.inherited):
            await self._save_outcome(RevisionOutcome.FAILED, snapshot)
        elapsed = self._clock.now() - tracked_write.since
        text = describe_outcome(tracked_write, verdict, snapshot, cause, elapsed, self._done, single=self._single)
        revision = snapshot.revision.name if snapshot and snapshot.revision else ""
        healthy_revision = None
        if (
            verdict.outcome is RolloutOutcome.ROLLED_OUT
            and snapshot
            and snapshot.workload.replicas
            and not tracked_write.scales_only
        ):
            healthy_revision = snapshot.revision
        result = FollowResult(tracked_write, verdict.outcome, text, cause, revision, healthy_revision)
        await self._on_ending(result)
        self.progress = replace(self.progress, phase=Phase.ENDED, result=result, read_error="")

    async def _wait_for_poll(self) -> None:
        """Wait for the next check: at once after a decisive change, otherwise for the polling interval."""
        now = self._clock.now()
        elapsed = (now - self.progress.tracked_write.since).total_seconds()
        next_poll = now + timedelta(seconds=clamp_pause(_POLL_INTERVAL, elapsed / 20))
        while (remaining := (next_poll - self._clock.now()).total_seconds()) > 0:
            await sleep_or_wake(self._clock, remaining, self._watch_event)
            if self._has_decisive_change():
                return

    def _has_decisive_change(self) -> bool:
        latest, snapshot = self._latest, self.progress.snapshot
        if not isinstance(latest, Workload) or snapshot is None:
            return latest is not None or self._watch_error is not None
        rollout = compute_rollout_status(latest)
        return rollout.done or rollout.failed or is_spec_observed(latest) != is_spec_observed(snapshot.workload)
