"""Phases run in order, and a revision counts as good only when its write has passed the last one."""

from dataclasses import dataclass, field, replace

import pytest
from rigs.fakes.clock import SimulatedClock
from rigs.fakes.rollouts import Frame, PlaybackReader, make_revision, make_tracked_write, make_workload, play_frames

from bot.core.errors import StoreUnavailable
from bot.core.following.follower import run_phases
from bot.core.following.progress import FollowResult, Phase
from bot.core.following.rollout_follower import RolloutFollower
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.ledger import RevisionOutcome
from bot.core.rollouts.status import RolloutOutcome
from bot.core.workload import WorkloadStatus

REVISIONS = (make_revision(1, "myapp:v1"), make_revision(2, "myapp:v2"))
ROLLED_OUT = {0.0: Frame(make_workload(), REVISIONS)}
WRITE = make_tracked_write(make_workload())


@dataclass
class FixedPhase:
    """A phase that gives every write the same verdict at once, and changes the fields in `learns`."""

    outcome: RolloutOutcome
    learns: dict = field(default_factory=dict)
    ran: bool = False

    async def follow(self, writes, on_update, on_result):
        self.ran = True
        follow_results = tuple(
            FollowResult(replace(write, **self.learns), self.outcome, "fixed", None, "") for write in writes
        )
        for follow_result in follow_results:
            await on_result(follow_result)
        return follow_results


async def find_no_author(_workload) -> str:
    return ""


@pytest.mark.parametrize(
    ("verdict", "outcomes"),
    [(RolloutOutcome.ROLLED_OUT, [("myapp-2", RevisionOutcome.ROLLED_OUT)]), (RolloutOutcome.FAILED, [])],
)
async def test_last_phase_decides_whether_the_revision_is_good(verdict, outcomes) -> None:
    story = await play_frames(ROLLED_OUT, WRITE, after=[FixedPhase(verdict)])

    assert story.only.outcome is verdict
    assert story.outcomes == outcomes


async def test_failed_phase_skips_the_later_ones() -> None:
    last_phase = FixedPhase(RolloutOutcome.ROLLED_OUT)

    story = await play_frames(ROLLED_OUT, WRITE, before=[FixedPhase(RolloutOutcome.FAILED)], after=[last_phase])

    assert story.only.outcome is RolloutOutcome.FAILED
    assert (story.updates, story.outcomes, last_phase.ran) == ([], [], False)


async def test_next_phase_follows_the_write_as_the_earlier_one_left_it() -> None:
    first_phase = FixedPhase(RolloutOutcome.ROLLED_OUT, learns={"uid": WRITE.uid})

    story = await play_frames(ROLLED_OUT, replace(WRITE, uid="not known yet"), before=[first_phase])

    assert story.only.outcome is RolloutOutcome.ROLLED_OUT


async def test_good_revision_is_recorded_while_another_workload_still_rolls_out() -> None:
    clock, recorded_after = SimulatedClock(), []
    began = clock.now()
    slow = make_workload(name="worker", status=WorkloadStatus(replicas=4, updated=1, ready=3, available=3))
    worker = PlaybackReader(clock, {0.0: Frame(slow), 60.0: Frame(make_workload(name="worker"))})

    async def remember(write, *_outcome) -> None:
        recorded_after.append((write.target.ref.name, (clock.now() - began).total_seconds()))

    async def report_update(_update) -> None: ...

    reader = PlaybackReader(clock, ROLLED_OUT, {"worker": worker}).reader
    rollout = RolloutFollower(reader, clock, FollowLimits(), remember, find_no_author, "")
    await clock.run(run_phases([rollout], (WRITE, make_tracked_write(slow)), report_update, remember))

    assert recorded_after[0] == ("myapp", 0.0)
    assert (clock.now() - began).total_seconds() >= 60


async def test_success_is_not_reported_if_the_good_revision_cannot_be_recorded() -> None:
    clock, updates = SimulatedClock(), []

    async def remember(*_outcome) -> None:
        raise StoreUnavailable("The database does not answer.")

    async def report_update(update) -> None:
        updates.append(update)

    rollout = RolloutFollower(
        PlaybackReader(clock, ROLLED_OUT).reader, clock, FollowLimits(), remember, find_no_author, ""
    )
    with pytest.raises(StoreUnavailable):
        await clock.run(run_phases([rollout], (WRITE,), report_update, remember))

    assert Phase.ENDED not in [update.phase for update in updates]
