"""Phases run in order, and a revision counts as good only when its write has passed the last one."""

from dataclasses import dataclass, field, replace

import pytest
from rigs.rollouts import Frame, HeldClock, Playback, pin_to, played, revision, workload

from bot.core.errors import StoreUnavailable
from bot.core.ledger import Fate
from bot.core.rollouts.follow import RolloutFollower
from bot.core.rollouts.follower import run_phases
from bot.core.rollouts.progress import Ending, Phase
from bot.core.rollouts.status import Verdict
from bot.core.rollouts.watcher import Limits
from bot.core.workload import Status

REVISIONS = (revision(1, "myapp:v1"), revision(2, "myapp:v2"))
ROLLED_OUT = {0.0: Frame(workload(), REVISIONS)}
WRITE = pin_to(workload())


@dataclass
class FixedPhase:
    """A phase that gives every write the same verdict at once, and changes the fields in `learns`."""

    verdict: Verdict
    learns: dict = field(default_factory=dict)
    ran: bool = False

    async def follow(self, writes, tell, on_ending):
        self.ran = True
        endings = tuple(Ending(replace(write, **self.learns), self.verdict, "fixed", None, "") for write in writes)
        for ending in endings:
            await on_ending(ending)
        return endings


async def no_author(_workload) -> str:
    return ""


@pytest.mark.parametrize(
    ("verdict", "outcomes"), [(Verdict.ROLLED_OUT, [("myapp-2", Fate.ROLLED_OUT)]), (Verdict.FAILED, [])]
)
async def test_last_phase_decides_whether_the_revision_is_good(verdict, outcomes) -> None:
    story = await played(ROLLED_OUT, WRITE, after=[FixedPhase(verdict)])

    assert story.only.verdict is verdict
    assert story.fates == outcomes


async def test_failed_phase_skips_the_later_ones() -> None:
    last_phase = FixedPhase(Verdict.ROLLED_OUT)

    story = await played(ROLLED_OUT, WRITE, before=[FixedPhase(Verdict.FAILED)], after=[last_phase])

    assert story.only.verdict is Verdict.FAILED
    assert (story.updates, story.fates, last_phase.ran) == ([], [], False)


async def test_next_phase_follows_the_write_as_the_earlier_one_left_it() -> None:
    first_phase = FixedPhase(Verdict.ROLLED_OUT, learns={"uid": WRITE.uid})

    story = await played(ROLLED_OUT, replace(WRITE, uid="not known yet"), before=[first_phase])

    assert story.only.verdict is Verdict.ROLLED_OUT


async def test_good_revision_is_recorded_while_another_workload_still_rolls_out() -> None:
    clock, recorded_after = HeldClock(), []
    began = clock.now()
    slow = workload(name="worker", status=Status(replicas=4, updated=1, ready=3, available=3))
    worker = Playback(clock, {0.0: Frame(slow), 60.0: Frame(workload(name="worker"))})

    async def remember(write, *_outcome) -> None:
        recorded_after.append((write.followed.ref.name, (clock.now() - began).total_seconds()))

    async def tell(_update) -> None: ...

    reader = Playback(clock, ROLLED_OUT, {"worker": worker}).reader
    rollout = RolloutFollower(reader, clock, Limits(), remember, no_author, "")
    await clock.run(run_phases([rollout], (WRITE, pin_to(slow)), tell, remember))

    assert recorded_after[0] == ("myapp", 0.0)
    assert (clock.now() - began).total_seconds() >= 60


async def test_success_is_not_reported_if_the_good_revision_cannot_be_recorded() -> None:
    clock, updates = HeldClock(), []

    async def remember(*_outcome) -> None:
        raise StoreUnavailable("The database does not answer.")

    async def tell(update) -> None:
        updates.append(update)

    rollout = RolloutFollower(Playback(clock, ROLLED_OUT).reader, clock, Limits(), remember, no_author, "")
    with pytest.raises(StoreUnavailable):
        await clock.run(run_phases([rollout], (WRITE,), tell, remember))

    assert Phase.ENDED not in [update.phase for update in updates]
