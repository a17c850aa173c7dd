"""`rule` ends a rollout only where it has ended, and tells apart who ended it."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.fakes.rollouts import BEGAN, make_revision, make_template, make_workload

from bot.core.json_values import Json
from bot.core.rollouts.status import RolloutOutcome, RolloutVerdict, decide_verdict, hash_template
from bot.core.workload import Condition, Edit, Revision, Strategy, Workload, WorkloadKind, WorkloadStatus

OLD, NEW = make_revision(1, "myapp:v1", replicas=2), make_revision(2, "myapp:v2", replicas=1)
HALF = WorkloadStatus(replicas=3, updated=1, ready=3, available=3)
EXCEEDED = Condition("Progressing", "False", "ProgressDeadlineExceeded")


def compute_verdict(
    observed_workload: Workload, revisions: tuple[Revision, ...] = (OLD, NEW), new: Revision | None = NEW
) -> RolloutVerdict | None:
    """The ruling for a write of `myapp:v2` that was answered with generation 2."""
    written_object: Json = {"spec": {"template": make_template("myapp:v2")}}
    return decide_verdict(
        observed_workload, revisions, new, uid="u1", generation=2, template=hash_template(written_object)
    )


def compute_outcome(
    observed_workload: Workload, revisions: tuple[Revision, ...] = (OLD, NEW), new: Revision | None = NEW
) -> RolloutOutcome | None:
    rollout_verdict = compute_verdict(observed_workload, revisions, new)
    return rollout_verdict.outcome if rollout_verdict else None


def test_a_rollout_under_way_has_no_verdict() -> None:
    assert compute_outcome(make_workload(status=HALF)) is None


def test_a_complete_rollout_has_rolled_out() -> None:
    assert compute_outcome(make_workload()) is RolloutOutcome.ROLLED_OUT


def test_an_exceeded_deadline_is_a_failure() -> None:
    assert compute_outcome(make_workload(status=HALF, conditions=[EXCEEDED])) is RolloutOutcome.FAILED


def test_a_state_from_before_the_write_says_nothing_even_if_it_looks_complete() -> None:
    assert compute_outcome(make_workload("myapp:v1", generation=1)) is None


def test_another_object_of_the_same_name_is_not_ours() -> None:
    assert compute_outcome(make_workload(uid="u2")) is RolloutOutcome.GONE


def test_another_template_supersedes_and_its_writer_is_named() -> None:
    edits = (
        Edit("steersman", "Update", BEGAN),
        Edit("kubectl-edit", "Update", BEGAN + timedelta(seconds=3)),
        Edit("kube-controller-manager", "Update", BEGAN + timedelta(seconds=9)),
        Edit("ancient", "Update", None),
    )

    rollout_verdict = compute_verdict(make_workload("myapp:v3", generation=3, edits=edits))

    assert rollout_verdict == RolloutVerdict(RolloutOutcome.SUPERSEDED, "changed again by kubectl-edit")


def test_concurrent_scaling_or_annotating_does_not_supersede() -> None:
    assert compute_outcome(make_workload(generation=7, replicas=5, status=HALF)) is None
    assert compute_outcome(make_workload(generation=7, replicas=5)) is RolloutOutcome.ROLLED_OUT


def test_own_write_is_never_taken_for_another_writers() -> None:
    """A server that was upgraded in between may show the very same generation with more defaults."""
    assert compute_outcome(make_workload("myapp:v2 ", generation=2, status=HALF)) is None


def test_a_paused_deployment_that_has_not_begun_is_held() -> None:
    assert compute_verdict(
        make_workload(paused=True, status=WorkloadStatus(replicas=3)), (OLD,), None
    ) == RolloutVerdict(RolloutOutcome.HELD, "its rollout is paused")


def test_a_deployment_paused_half_way_is_held() -> None:
    assert compute_outcome(make_workload(paused=True, status=HALF)) is RolloutOutcome.HELD


def test_a_pause_is_not_judged_before_the_controller_has_seen_the_change() -> None:
    assert compute_outcome(make_workload(paused=True, observed=1, status=HALF), (OLD,), None) is None


def test_scaling_a_paused_deployment_goes_on() -> None:
    only_revision = replace(NEW, replicas=5)

    assert (
        compute_outcome(
            make_workload(paused=True, replicas=5, status=HALF),
            (replace(OLD, replicas=0), only_revision),
            only_revision,
        )
        is None
    )


@pytest.mark.parametrize("kind", [WorkloadKind.STATEFUL_SET, WorkloadKind.DAEMON_SET])
def test_on_delete_is_held_once_observed(kind: WorkloadKind) -> None:
    strategy = Strategy("OnDelete", rolling=False)

    assert compute_outcome(make_workload(kind=kind, strategy=strategy, observed=1)) is None
    assert compute_verdict(make_workload(kind=kind, strategy=strategy, status=HALF)) == RolloutVerdict(
        RolloutOutcome.HELD, "a pod takes the new version only when it is deleted (OnDelete), 1/3 have it"
    )


def test_a_finished_partition_is_held_with_the_count_of_old_pods() -> None:
    part = make_workload(kind=WorkloadKind.STATEFUL_SET, strategy=Strategy(partition=2), status=HALF)

    assert compute_verdict(part) == RolloutVerdict(RolloutOutcome.HELD, "2 pods keep the version before (partition 2)")


def test_a_partition_with_nothing_left_behind_it_has_rolled_out() -> None:
    assert (
        compute_outcome(make_workload(kind=WorkloadKind.STATEFUL_SET, strategy=Strategy(partition=2)))
        is RolloutOutcome.ROLLED_OUT
    )


def test_a_scale_has_no_template_to_compare() -> None:
    assert hash_template({"spec": {"replicas": 3}}) == ""
