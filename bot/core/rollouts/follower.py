"""Follow the writes of an action through a sequence of phases, and record the revisions that pass all of them."""

from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Protocol, TypeAlias

from bot.core.ledger import Fate
from bot.core.plan import ObjectRef
from bot.core.rollouts.progress import Ending, Update
from bot.core.rollouts.status import Verdict
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.workload import Revision

Tell: TypeAlias = Callable[[Update], Awaitable[None]]
"""Shows the message; the next one replaces it."""
OnEnding: TypeAlias = Callable[[Ending], Awaitable[None]]
"""Takes the ending of one write as soon as it is known, while other writes may still be followed."""
Remember: TypeAlias = Callable[[TrackedWrite, str, Fate, int], Awaitable[None]]
"""Keeps what became of a revision (its stable name) in one run (its number)."""


class Follower(Protocol):
    """One phase of following: a rollout, a Job, a deletion or a drain."""

    async def follow(self, writes: tuple[TrackedWrite, ...], tell: Tell, on_ending: OnEnding) -> tuple[Ending, ...]:
        """Follow the writes, and return their endings. A write passes the phase with the verdict ROLLED_OUT.

        Each ending goes to `on_ending` before it is shown. Exceptions from the callbacks propagate.
        """
        ...


async def run_phases(
    phases: Sequence[Follower], writes: tuple[TrackedWrite, ...], tell: Tell, remember: Remember
) -> tuple[Ending, ...]:
    """Run the phases in order, each only if all writes passed the one before. Return the endings of the last that ran.

    A revision is recorded as good as soon as its own write has passed the last phase: another workload may be stuck for
    hours. The phase is not stored, so after a crash the next process starts with the first one again.
    """
    revisions: dict[ObjectRef, Revision] = {}

    async def record_if_good(ending: Ending, *, is_last_phase: bool) -> None:
        ref = ending.pin.followed.ref
        if ending.healthy_revision:
            revisions[ref] = ending.healthy_revision
        if is_last_phase and ending.verdict is Verdict.ROLLED_OUT and (revision := revisions.get(ref)):
            await remember(ending.pin, revision.name, Fate.ROLLED_OUT, revision.number)

    *earlier_phases, last_phase = phases
    for phase in earlier_phases:
        endings = await phase.follow(writes, tell, partial(record_if_good, is_last_phase=False))
        if any(ending.verdict is not Verdict.ROLLED_OUT for ending in endings):
            return endings
        writes = tuple(ending.pin for ending in endings)
    return await last_phase.follow(writes, tell, partial(record_if_good, is_last_phase=True))
