"""Follow a rollout from its write to its verdict: one watcher per workload, and one message for all.

It only reads. status.py and diagnosis.py judge what it sees, and `progress_message` describes it.
"""

import asyncio
from dataclasses import dataclass
from typing import Final

from bot.core.clock import Clock, sleep_or_wake, within
from bot.core.cluster import Reader
from bot.core.rollouts.follower import OnEnding, Remember, Tell
from bot.core.rollouts.messages import progress_message
from bot.core.rollouts.progress import Ending, Phase, Update
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.rollouts.watcher import ChangedBy, Limits, RolloutWatcher

_BETWEEN_TELLS: Final = 1.0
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
    limits: Limits
    remember: Remember
    changed_by: ChangedBy
    done: str

    async def follow(self, writes: tuple[TrackedWrite, ...], tell: Tell, on_ending: OnEnding) -> tuple[Ending, ...]:
        """Watch each write until its verdict. Return one Ending each, in the same order.

        `tell` gets the combined message: at once when its `Phase` changes, otherwise at most once a second. Cluster
        failures end as UNKNOWN.
        """
        changed = asyncio.Event()
        alone = len(writes) == 1
        chases = [
            RolloutWatcher(
                self.reader,
                pin,
                clock=self.clock,
                remember=self.remember,
                on_ending=on_ending,
                changed_by=self.changed_by,
                limits=self.limits,
                done=self.done if alone else "",
                alone=alone,
                changed=changed,
            )
            for pin in writes
        ]
        tasks = [asyncio.create_task(chase.run(), name=f"chase {chase.standing.pin.followed.ref}") for chase in chases]
        try:
            if chases:
                await _announce(chases, tasks, tell, self.clock, changed, self.done)
        finally:
            for task in tasks:
                task.cancel()
            await asyncio.gather(*tasks, return_exceptions=True)
        return tuple(chase.standing.ending for chase in chases if chase.standing.ending is not None)


async def _announce(
    chases: list[RolloutWatcher],
    tasks: list[asyncio.Task[None]],
    tell: Tell,
    clock: Clock,
    changed: asyncio.Event,
    done: str,
) -> None:
    began = clock.now()
    told: Update | None = None
    essence: Update | None = None
    told_at = began
    while True:
        for task in tasks:
            if task.done():
                task.result()  # a bug in a watcher must not look like an endless rollout
        standings = tuple(chase.standing for chase in chases)
        now = clock.now()
        update = progress_message(standings, now, done)
        # Render with the time frozen, to see whether anything else has changed.
        still = progress_message(standings, began, done)
        since_told = (now - told_at).total_seconds()
        refresh = within(_REFRESH, (now - began).total_seconds() / 10)
        due = 0.0 if told is None or update.phase is not told.phase else _BETWEEN_TELLS if still != essence else refresh
        if any(standing.sight or standing.trouble or standing.ending for standing in standings) and since_told >= due:
            await tell(update)
            told, essence, told_at = update, still, now
            if update.phase is Phase.ENDED:
                return
            continue
        await sleep_or_wake(clock, max(due - since_told, _LEAST_WAIT) if told else refresh, changed)
