"""Follow a rollout from its write to its verdict: one watcher per workload, and one message for all.

It only reads. status.py and stuck_rollout.py judge what it sees, and `build_progress_message` describes it.
"""

import asyncio
from dataclasses import dataclass
from typing import Final

from bot.core.clock import Clock, clamp_pause, sleep_or_wake
from bot.core.cluster import Reader
from bot.core.following.follower import OnResult, OnUpdate, RecordOutcome
from bot.core.following.messages import build_progress_message
from bot.core.following.progress import FollowResult, Phase, ProgressUpdate
from bot.core.following.rollout_watcher import ChangedBy, FollowLimits, RolloutWatcher
from bot.core.rollouts.tracked_write import TrackedWrite

_UPDATE_INTERVAL: Final = 1.0
_REFRESH: Final = (5.0, 15.0)  # how often to update a message if only its elapsed time changed
_LEAST_WAIT: Final = 0.05  # a remainder of nanoseconds is not worth waking for


@dataclass(frozen=True, slots=True)
class RolloutFollower:
    """The `Follower` for workloads.

    `remember` gets a revision that is stuck or has failed, before that is reported. `changed_by` returns who superseded
    a write. `done` is the plan's success text.
    """

    reader: Reader
    clock: Clock
    limits: FollowLimits
    remember: RecordOutcome
    changed_by: ChangedBy
    done: str

    async def follow(
        self, writes: tuple[TrackedWrite, ...], on_update: OnUpdate, on_result: OnResult
    ) -> tuple[FollowResult, ...]:
        """Watch each write until its verdict. Return one Ending each, in the same order.

        `on_update` gets the combined message: at once when its `Phase` changes, otherwise at most once a second.
        Cluster failures end as UNKNOWN.
        """
        changed = asyncio.Event()
        single = len(writes) == 1
        watchers = [
            RolloutWatcher(
                self.reader,
                tracked_write,
                clock=self.clock,
                record_outcome=self.remember,
                on_result=on_result,
                changed_by=self.changed_by,
                limits=self.limits,
                done=self.done if single else "",
                single=single,
                changed=changed,
            )
            for tracked_write in writes
        ]
        tasks = [
            asyncio.create_task(watcher.run(), name=f"chase {watcher.progress.tracked_write.target.ref}")
            for watcher in watchers
        ]
        try:
            if watchers:
                await _publish_updates(watchers, tasks, on_update, self.clock, changed, self.done)
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        return tuple(watcher.progress.result for watcher in watchers if watcher.progress.result is not None)


async def _publish_updates(
    watchers: list[RolloutWatcher],
    tasks: list[asyncio.Task[None]],
    on_update: OnUpdate,
    clock: Clock,
    changed: asyncio.Event,
    done: str,
) -> None:
    began = clock.now()
    last_update: ProgressUpdate | None = None
    last_frozen: ProgressUpdate | None = None
    updated_at = began
    while True:
        for task in tasks:
            if task.done():
                task.result()  # a bug in a watcher must not look like an endless rollout
        progresses = tuple(watcher.progress for watcher in watchers)
        now = clock.now()
        update = build_progress_message(progresses, now, done)
        # Render with the time frozen, to see whether anything else has changed.
        frozen = build_progress_message(progresses, began, done)
        since_update = (now - updated_at).total_seconds()
        refresh = clamp_pause(_REFRESH, (now - began).total_seconds() / 10)
        due = (
            0.0
            if last_update is None or update.phase is not last_update.phase
            else _UPDATE_INTERVAL
            if frozen != last_frozen
            else refresh
        )
        if (
            any(progress.snapshot or progress.read_error or progress.result for progress in progresses)
            and since_update >= due
        ):
            await on_update(update)
            last_update, last_frozen, updated_at = update, frozen, now
            if update.phase is Phase.ENDED:
                return
            continue
        await sleep_or_wake(clock, max(due - since_update, _LEAST_WAIT) if last_update else refresh, changed)
