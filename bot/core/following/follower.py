"""Follow the writes of an action through a sequence of phases, and record the revisions that pass all of them."""

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Protocol, TypeAlias

from bot.core.following.progress import FollowResult, ProgressUpdate
from bot.core.ledger import RevisionOutcome
from bot.core.plan import ObjectRef
from bot.core.rollouts.status import RolloutOutcome
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.workload import Revision

OnUpdate: TypeAlias = Callable[[ProgressUpdate], Awaitable[None]]
"""Shows the message; the next one replaces it."""
OnResult: TypeAlias = Callable[[FollowResult], Awaitable[None]]
"""Takes the result of one write as soon as it is known, while other writes may still be followed."""
RecordOutcome: TypeAlias = Callable[[TrackedWrite, str, RevisionOutcome, int], Awaitable[None]]
"""Records the outcome of a revision (its stable name) in one run (its number)."""


class Follower(Protocol):
    """One phase of following: a rollout, a Job, a deletion or a drain."""

    async def follow(
        self, writes: tuple[TrackedWrite, ...], on_update: OnUpdate, on_result: OnResult
    ) -> tuple[FollowResult, ...]:
        """Follow the writes, and return their results. A write passes the phase with the outcome ROLLED_OUT.

        Each result goes to `on_result` before it is shown. Exceptions from the callbacks propagate.
        """
        ...


async def run_phases(
    phases: Sequence[Follower], writes: tuple[TrackedWrite, ...], on_update: OnUpdate, record_outcome: RecordOutcome
) -> tuple[FollowResult, ...]:
    """Run the phases in order, each only if all writes passed the one before. Return the results of the last that ran.

    A revision is recorded as good as soon as its own write has passed the last phase: another workload may be stuck for
    hours. The phase is not stored, so after a crash the next process starts with the first one again.
    """
    revisions: dict[ObjectRef, Revision] = {}

    async def record_if_good(follow_result: FollowResult, *, is_last_phase: bool) -> None:
        ref = follow_result.tracked_write.target.ref
        if follow_result.healthy_revision:
            revisions[ref] = follow_result.healthy_revision
        if is_last_phase and follow_result.outcome is RolloutOutcome.ROLLED_OUT and (revision := revisions.get(ref)):
            await record_outcome(
                follow_result.tracked_write, revision.name, RevisionOutcome.ROLLED_OUT, revision.number
            )

    *earlier_phases, last_phase = phases
    for phase in earlier_phases:
        results = await phase.follow(writes, on_update, partial(record_if_good, is_last_phase=False))
        if any(follow_result.outcome is not RolloutOutcome.ROLLED_OUT for follow_result in results):
            return results
        writes = tuple(follow_result.tracked_write for follow_result in results)
    return await last_phase.follow(writes, on_update, partial(record_if_good, is_last_phase=True))
