"""Which revision `undo` returns to, by what became of each; and which one `rollout undo` takes."""

from datetime import timedelta

import pytest
from rigs.fakes.planning import NOW, make_revision, make_workload

from bot.core.ledger import RevisionOutcome, RevisionRecord
from bot.core.objects.revisions import extract_template, find_current_revision, has_same_template, name_revision
from bot.core.undo.target_revision import (
    NoUndoTarget,
    UndoTarget,
    describe_revision_outcome,
    describe_undo_target,
    find_last_good,
    find_previous_revision,
)
from bot.core.workload import Revision, Workload, WorkloadKind


def make_workload_with_revisions(
    version: str, *numbered: str, kind: WorkloadKind = WorkloadKind.DEPLOYMENT
) -> tuple[Workload, list[Revision]]:
    """A workload that runs a version, with revisions 1, 2, 3 … of the images given."""
    now = make_workload(images={"myapp": f"myapp:{version}"}, kind=kind)
    return now, [
        make_revision(now, number, f"myapp:{tag}", days=10 - number) for number, tag in enumerate(numbered, start=1)
    ]


def make_revision_record(number: int, revision_outcome: RevisionOutcome, *, days: float = 1) -> RevisionRecord:
    return RevisionRecord("uid", f"myapp-{number}", revision_outcome, NOW - timedelta(days=days))


def require_target(answer: UndoTarget | NoUndoTarget) -> UndoTarget:
    assert isinstance(answer, UndoTarget)
    return answer


def test_failed_and_stuck_revisions_are_skipped_on_the_way_back_to_the_one_that_rolled_out() -> None:
    now, revisions = make_workload_with_revisions("v-worse", "v1", "v-bad", "v-crash", "v-worse")
    revision_records = [
        make_revision_record(1, RevisionOutcome.ROLLED_OUT, days=7),
        make_revision_record(2, RevisionOutcome.FAILED),
        make_revision_record(3, RevisionOutcome.STUCK),
        make_revision_record(4, RevisionOutcome.STUCK),
    ]

    answer = require_target(find_last_good(now, revisions, revision_records))

    assert answer.revision.number == 1
    assert answer.known_good
    assert [(item.revision.number, item.outcome) for item in answer.skipped] == [
        (3, RevisionOutcome.STUCK),
        (2, RevisionOutcome.FAILED),
    ]
    assert (
        describe_undo_target(answer, now.containers, NOW)
        == "Back to v1, rolled out 7 d ago; skipping 2 (v-bad), which failed, and 3 (v-crash), which got stuck"
    )


def test_revisions_with_the_same_outcome_are_listed_together() -> None:
    now, revisions = make_workload_with_revisions("v-worse", "v1", "v-bad", "v-crash", "v-worse")
    revision_records = [
        make_revision_record(1, RevisionOutcome.ROLLED_OUT, days=7),
        make_revision_record(2, RevisionOutcome.FAILED),
        make_revision_record(3, RevisionOutcome.FAILED),
    ]

    sentence = describe_undo_target(
        require_target(find_last_good(now, revisions, revision_records)), now.containers, NOW
    )

    assert sentence.endswith("; skipping 2 (v-bad) and 3 (v-crash), which failed")


def test_healthy_time_runs_from_the_rollout_to_the_next_change() -> None:
    now, revisions = make_workload_with_revisions("v2", "v1", "v2")
    revision_records = [
        make_revision_record(1, RevisionOutcome.ROLLED_OUT, days=8),
        make_revision_record(1, RevisionOutcome.HEALTHY_BEFORE, days=2),
    ]

    answer = require_target(find_last_good(now, revisions, revision_records))

    assert describe_undo_target(answer, now.containers, NOW) == "Back to v1, healthy 6 d"


def test_revision_that_ran_well_is_good_whichever_tool_deployed_it() -> None:
    now, revisions = make_workload_with_revisions("v3", "v1", "v2", "v3")
    revision_records = [
        make_revision_record(1, RevisionOutcome.ROLLED_OUT, days=8),
        make_revision_record(2, RevisionOutcome.HEALTHY_BEFORE, days=2),
    ]

    answer = require_target(find_last_good(now, revisions, revision_records))

    assert (answer.revision.number, answer.known_good) == (2, True)


def test_revision_that_passed_its_deadline_and_ran_well_later_is_good() -> None:
    now, revisions = make_workload_with_revisions("v3", "v1", "v2", "v3")
    revision_records = [
        make_revision_record(1, RevisionOutcome.ROLLED_OUT, days=8),
        make_revision_record(2, RevisionOutcome.FAILED, days=5),
        make_revision_record(2, RevisionOutcome.HEALTHY_BEFORE, days=2),
    ]

    answer = require_target(find_last_good(now, revisions, revision_records))

    assert describe_undo_target(answer, now.containers, NOW) == "Back to v2, healthy 3 d"


def test_choice_mentions_an_unobserved_newer_revision() -> None:
    now, revisions = make_workload_with_revisions("v4", "v1", "v2", "v3", "v4")

    answer = require_target(
        find_last_good(
            now,
            revisions,
            [make_revision_record(1, RevisionOutcome.ROLLED_OUT), make_revision_record(3, RevisionOutcome.FAILED)],
        )
    )

    assert (answer.revision.number, answer.unobserved) == (1, revisions[1])


def test_revisions_that_differ_only_by_a_restart_are_one() -> None:
    restart_annotation = {"kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z"}
    now = make_workload(images={"myapp": "myapp:v2"}, template_annotations=restart_annotation)
    first, restarted = (
        make_revision(now, 1, "myapp:v1"),
        make_revision(now, 2, "myapp:v1", template_annotations=restart_annotation),
    )
    second, again = (
        make_revision(now, 3, "myapp:v2"),
        make_revision(now, 4, "myapp:v2", template_annotations=restart_annotation),
    )

    answer = require_target(
        find_last_good(now, [first, restarted, second, again], [make_revision_record(1, RevisionOutcome.ROLLED_OUT)])
    )

    assert (answer.revision, answer.known_good) == (restarted, True)


def test_revision_just_left_by_an_undo_is_no_candidate() -> None:
    now = make_workload(images={"myapp": "myapp:v2"})
    revisions = [
        make_revision(now, 1, "myapp:v1"),
        make_revision(now, 3, "myapp:v3"),
        make_revision(now, 4, "myapp:v2"),
    ]
    revision_records = [make_revision_record(number, RevisionOutcome.ROLLED_OUT) for number in (1, 3, 4)]

    assert require_target(find_last_good(now, revisions, revision_records)).revision.number == 3
    assert require_target(find_last_good(now, revisions, revision_records, {"myapp-3"})).revision.number == 1


def test_newest_earlier_revision_is_taken_with_a_note_if_there_is_no_record() -> None:
    now, revisions = make_workload_with_revisions("v3", "v1", "v2", "v3")

    answer = require_target(find_last_good(now, revisions, []))

    assert (answer.revision.number, answer.known_good) == (2, False)
    assert describe_undo_target(answer, now.containers, NOW) == "Back to v2, of which nothing is recorded"


def test_a_revision_that_failed_and_rolled_out_later_is_good_and_the_other_way_round_bad() -> None:
    now, revisions = make_workload_with_revisions("v3", "v1", "v2", "v3")
    healed = [
        make_revision_record(2, RevisionOutcome.STUCK, days=3),
        make_revision_record(2, RevisionOutcome.ROLLED_OUT, days=2),
    ]
    broke = [
        make_revision_record(2, RevisionOutcome.ROLLED_OUT, days=3),
        make_revision_record(2, RevisionOutcome.STUCK, days=2),
    ]

    assert require_target(find_last_good(now, revisions, healed)).revision.number == 2
    assert require_target(find_last_good(now, revisions, broke)).revision.number == 1


def test_when_all_earlier_ones_are_bad_there_is_no_return_and_they_are_named() -> None:
    now, revisions = make_workload_with_revisions("v3", "v1", "v2", "v3")

    answer = find_last_good(
        now,
        revisions,
        [make_revision_record(1, RevisionOutcome.FAILED), make_revision_record(2, RevisionOutcome.STUCK)],
    )

    assert isinstance(answer, NoUndoTarget)
    assert [item.revision.number for item in answer.bad] == [2, 1]


def test_a_first_revision_has_nothing_before_it() -> None:
    now, revisions = make_workload_with_revisions("v1", "v1")

    assert find_last_good(now, revisions, []) == NoUndoTarget(())
    assert find_previous_revision(revisions) is None


def test_after_an_undo_renumbered_the_old_revision_the_next_undo_still_skips_the_bad_one() -> None:
    now = make_workload(images={"myapp": "myapp:v2"})
    revisions = [
        make_revision(now, 1, "myapp:v1"),
        make_revision(now, 3, "myapp:v-bad"),
        make_revision(now, 4, "myapp:v2"),
    ]

    answer = require_target(
        find_last_good(
            now,
            revisions,
            [make_revision_record(3, RevisionOutcome.FAILED), make_revision_record(1, RevisionOutcome.ROLLED_OUT)],
        )
    )

    assert answer.revision.number == 1


def test_kubectl_takes_the_second_highest_number_whatever_became_of_it() -> None:
    _, revisions = make_workload_with_revisions("v3", "v1", "v2", "v3")

    assert find_previous_revision(list(reversed(revisions))) == revisions[1]


@pytest.mark.parametrize("kind", list(WorkloadKind))
def test_the_present_revision_is_the_one_with_the_same_template_for_all_kinds(kind: WorkloadKind) -> None:
    now, revisions = make_workload_with_revisions("v2", "v1", "v2", "v3", kind=kind)

    assert find_current_revision(now, revisions) == revisions[1]
    assert [has_same_template(now, revision) for revision in revisions] == [False, True, False]
    assert extract_template(kind, revisions[1]) == now.manifest["spec"]["template"]


def test_current_revision_is_the_oldest_equal_replica_set_or_the_newest_controller_revision() -> None:
    deployment, replica_sets = make_workload_with_revisions("v1", "v1", "v1")
    stateful, controlled = make_workload_with_revisions("v1", "v1", "v1", kind=WorkloadKind.STATEFUL_SET)

    assert find_current_revision(deployment, replica_sets) == replica_sets[0]
    assert find_current_revision(stateful, controlled) == controlled[1]


def test_absent_and_empty_fields_make_no_difference_between_templates() -> None:
    now = make_workload()
    same_revision = make_revision(now, 1, "myapp:v1")
    padded = Revision(
        same_revision.number,
        same_revision.name,
        same_revision.uid,
        same_revision.created,
        same_revision.containers,
        "",
        {},
        {**same_revision.payload, "metadata": {"labels": {"app": "x"}, "creationTimestamp": None, "annotations": {}}},
    )

    assert find_current_revision(now, [padded]) == padded


def test_workload_has_no_current_revision_until_it_is_created() -> None:
    now, revisions = make_workload_with_revisions("v9", "v1", "v2")

    assert find_current_revision(now, revisions) is None


def test_a_revision_is_called_by_what_differs_from_the_running_containers() -> None:
    now = make_workload(images={"web": "shop:v2", "proxy": "envoy:3"})

    assert name_revision(make_revision(now, 1, {"web": "shop:v1", "proxy": "envoy:3"}), now.containers) == "v1"
    assert (
        name_revision(make_revision(now, 1, {"web": "shop:v1", "proxy": "envoy:2"}), now.containers)
        == "web v1, proxy 2"
    )
    assert name_revision(make_revision(now, 7, {"web": "shop:v2", "proxy": "envoy:3"}), now.containers) == "revision 7"
    assert name_revision(make_revision(now, 1, {"web": "nginx:v2", "proxy": "envoy:3"}), now.containers) == "nginx:v2"


def test_version_names_its_container_unless_it_is_the_apps_own() -> None:
    now = make_workload(images={"mysql": "mysql:9", "xtrabackup": "xtrabackup:2.0"})
    mysql = now.containers[0]

    assert (
        name_revision(
            make_revision(now, 1, {"mysql": "mysql:8", "xtrabackup": "xtrabackup:2.0"}), now.containers, mysql
        )
        == "8"
    )
    assert (
        name_revision(
            make_revision(now, 1, {"mysql": "mysql:9", "xtrabackup": "xtrabackup:1.0"}), now.containers, mysql
        )
        == "xtrabackup 1.0"
    )


def test_briefly_healthy_revision_is_described_by_its_rollout_time() -> None:
    now, revisions = make_workload_with_revisions("v2", "v1", "v2")
    revision_records = [
        make_revision_record(1, RevisionOutcome.ROLLED_OUT, days=0.01),
        make_revision_record(1, RevisionOutcome.HEALTHY_BEFORE, days=0.0099),
    ]

    assert (
        describe_undo_target(require_target(find_last_good(now, revisions, revision_records)), now.containers, NOW)
        == "Back to v1, rolled out 14 min ago"
    )


def test_revision_outcome_is_shown_with_its_time() -> None:
    descriptions = [
        describe_revision_outcome(make_revision_record(1, became, days=2), NOW) for became in RevisionOutcome
    ]

    assert descriptions == ["was healthy 2 d ago", "rolled out 2 d ago", "got stuck 2 d ago", "failed 2 d ago"]
