"""For any sequence of cluster states, each followed write ends once, and succeeds only if kubectl would agree."""

import asyncio
import os
from datetime import timedelta

from hypothesis import given, settings
from hypothesis import strategies as st
from rigs.fakes.rollouts import (
    FollowRecord,
    Frame,
    make_container,
    make_pod,
    make_revision,
    make_tracked_write,
    make_workload,
    play_frames,
)

from bot.core.cluster import Gone
from bot.core.errors import Forbidden, NotFound, RefusedBy, SteersmanError, Unavailable
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.ledger import RevisionOutcome
from bot.core.pod import Pod
from bot.core.reply import Tone
from bot.core.rollouts.status import RolloutOutcome, compute_rollout_status
from bot.core.workload import Condition, Strategy, Workload, WorkloadKind, WorkloadStatus

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
LIMITS = FollowLimits(stall=timedelta(minutes=2), total=timedelta(minutes=10))
COUNTS = st.integers(0, 4)
CONDITIONS = st.sampled_from(
    [
        Condition("Progressing", "True", "ReplicaSetUpdated"),
        Condition("Progressing", "False", "ProgressDeadlineExceeded"),
        Condition("ReplicaFailure", "True", "FailedCreate", 'pods "myapp-2-x" is forbidden: exceeded quota: q'),
    ]
)
CONTAINERS = st.builds(
    make_container,
    ready=st.booleans(),
    restarts=st.integers(0, 3),
    waiting=st.sampled_from([None, ("ErrImagePull", "not found"), ("CrashLoopBackOff", ""), ("Odd", "words")]),
)
ERRORS = st.sampled_from(
    [
        Unavailable("dev does not answer."),
        Forbidden("not yours.", refused_by=RefusedBy.CLUSTER),
        NotFound("no such thing."),
    ]
)


@st.composite
def draw_pods(draw: st.DrawFn) -> tuple[Pod, ...]:
    owners = draw(st.lists(st.sampled_from(["myapp-1", "myapp-2", "myapp", "other"]), max_size=4))
    return tuple(
        make_pod(
            f"{owner}-{at}",
            draw(CONTAINERS),
            owner=owner,
            ready=draw(st.booleans()),
            labels={"controller-revision-hash": draw(st.sampled_from(["1", "myapp-2", ""]))},
        )
        for at, owner in enumerate(owners)
    )


@st.composite
def draw_workload(draw: st.DrawFn, kind: WorkloadKind) -> Workload:
    generation = draw(st.integers(1, 4))
    return make_workload(
        draw(st.sampled_from(["myapp:v1", "myapp:v2", "myapp:v2", "myapp:v2"])),
        kind=kind,
        uid=draw(st.sampled_from(["u1"] * 9 + ["u2"])),
        generation=generation,
        observed=draw(st.integers(0, generation)),
        replicas=draw(COUNTS),
        status=draw(st.builds(WorkloadStatus, replicas=COUNTS, updated=COUNTS, ready=COUNTS, available=COUNTS)),
        conditions=draw(st.lists(CONDITIONS, max_size=2)),
        paused=kind is WorkloadKind.DEPLOYMENT and draw(st.booleans()),
        strategy=draw(st.sampled_from([Strategy(), Strategy(partition=2), Strategy("OnDelete", rolling=False)])),
    )


@st.composite
def draw_history(draw: st.DrawFn) -> tuple[WorkloadKind, dict[float, Frame]]:
    """Frames at growing times; some readings fail; the last state may stay for ever."""
    kind = draw(st.sampled_from(list(WorkloadKind)))
    known = tuple(make_revision(number, f"myapp:v{number}", kind=kind) for number in (1, 2))
    at, frames = 0.0, {}
    for _ in range(draw(st.integers(1, 6))):
        observed: Workload | Gone | SteersmanError = draw(
            st.one_of(draw_workload(kind), draw_workload(kind), draw_workload(kind), st.builds(Gone), ERRORS)
        )
        failing = draw(st.one_of(st.none(), st.none(), ERRORS))
        frames[at] = Frame(
            observed, known[: draw(st.integers(0, 2))], failing or draw(draw_pods()), get=draw(st.none() | ERRORS)
        )
        if not isinstance(observed, Workload):
            break
        at += draw(st.floats(0.1, 90))
    return kind, frames


def get_last_workload(story: FollowRecord) -> Workload:
    assert isinstance(story.play.last_yielded, Workload)
    return story.play.last_yielded


@settings(max_examples=1_000 if SOAK else 70, deadline=None)
@given(draw_history())
def test_every_history_ends_once_and_rolled_out_means_what_kubectl_means(
    history: tuple[WorkloadKind, dict[float, Frame]],
) -> None:
    kind, frames = history
    tracked_write = make_tracked_write(make_workload(kind=kind))

    story = asyncio.run(play_frames(frames, tracked_write, limits=LIMITS))

    assert len(story.results) == 1
    assert story.phases[-1] == "ended"
    assert [update.phase.value for update in story.updates].count("ended") == 1
    assert story.times[-1] <= LIMITS.total.total_seconds() + 10
    if story.only.outcome is RolloutOutcome.ROLLED_OUT:
        observed = get_last_workload(story)
        # kubectl does not judge a rollout by deletion: it is over once every pod has the new template.
        by_deletion = observed.strategy.type == "OnDelete" and observed.status.updated >= observed.replicas
        assert by_deletion or compute_rollout_status(observed).rolled_out
    if story.only.outcome is RolloutOutcome.FAILED:
        observed = get_last_workload(story)
        assert (
            not compute_rollout_status(observed).rolled_out or observed.generation < tracked_write.generation
        )  # a state of before the write counts not
        assert story.last.tone is Tone.BAD
    for update in story.updates:
        assert update.headline
        assert update.headline == update.headline.strip()


@settings(max_examples=500 if SOAK else 40, deadline=None)
@given(draw_history(), st.sampled_from(list(WorkloadKind)))
def test_complete_state_ends_rolled_out_after_any_history(
    history: tuple[WorkloadKind, dict[float, Frame]], kind: WorkloadKind
) -> None:
    """Only changing states come before: nothing that ends by itself."""
    _, frames = history
    moving = make_workload(kind=kind, status=WorkloadStatus(replicas=4, updated=1, ready=2, available=2))
    known = tuple(make_revision(number, f"myapp:v{number}", kind=kind) for number in (1, 2))
    before = {at: Frame(moving, known, frame.pods, get=frame.get) for at, frame in frames.items()}
    complete = Frame(make_workload(kind=kind), known, ())

    story = asyncio.run(
        play_frames({**before, max(before) + 1: complete}, make_tracked_write(make_workload(kind=kind)))
    )

    lost_rights = any(isinstance(f.pods, Forbidden) and isinstance(f.get, Forbidden) for f in before.values())
    assert story.only.outcome is RolloutOutcome.ROLLED_OUT or (
        lost_rights and story.only.outcome is RolloutOutcome.UNKNOWN
    )
    if story.only.outcome is RolloutOutcome.ROLLED_OUT and story.only.revision:
        assert story.outcomes[-1] == ("myapp-2", RevisionOutcome.ROLLED_OUT)
