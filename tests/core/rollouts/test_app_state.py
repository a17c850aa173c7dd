"""An app's health, and who changed it last."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.fakes.planning import ALICE, DEV, NOW, make_workload
from rigs.fakes.reading import make_app_workload

from bot.core.ledger import ActionRecord, ActionState
from bot.core.rollouts.app_state import (
    WorkloadHealth,
    assess_app,
    assess_workload,
    find_last_change,
    format_app_version,
    format_ready_count,
)
from bot.core.workload import App, Condition, Edit, WorkloadKind, WorkloadStatus

DONE = Condition("Progressing", "True", "NewReplicaSetAvailable")
LATE = Condition("Progressing", "False", "ProgressDeadlineExceeded")


@pytest.mark.parametrize(
    ("kind", "status", "word"),
    [
        (WorkloadKind.DEPLOYMENT, WorkloadStatus(4, 3, 3, 3, 3), WorkloadHealth.UP),
        (WorkloadKind.DEPLOYMENT, WorkloadStatus(4, 4, 1, 3, 3), WorkloadHealth.ROLLING),
        (
            WorkloadKind.DEPLOYMENT,
            WorkloadStatus(3, 3, 3, 3, 3),
            WorkloadHealth.ROLLING,
        ),  # the controller has not looked yet
        (WorkloadKind.DEPLOYMENT, WorkloadStatus(4, 3, 3, 2, 2, conditions=(DONE,)), WorkloadHealth.DEGRADED),
        (WorkloadKind.DEPLOYMENT, WorkloadStatus(4, 3, 3, 0, 0, conditions=(DONE,)), WorkloadHealth.DOWN),
        (WorkloadKind.DEPLOYMENT, WorkloadStatus(4, 4, 1, 3, 3, conditions=(LATE,)), WorkloadHealth.STUCK),
        (WorkloadKind.STATEFUL_SET, WorkloadStatus(4, 3, 3, 2, 2, "r1", "r1"), WorkloadHealth.DEGRADED),
        (WorkloadKind.STATEFUL_SET, WorkloadStatus(4, 3, 1, 2, 2, "r1", "r2"), WorkloadHealth.ROLLING),
        (WorkloadKind.DAEMON_SET, WorkloadStatus(4, 3, 3, 0, 0), WorkloadHealth.DOWN),
        (WorkloadKind.DAEMON_SET, WorkloadStatus(4, 3, 1, 3, 3), WorkloadHealth.ROLLING),
    ],
)
def test_missing_pods_are_progress_during_a_rollout_and_a_fault_after_it(
    kind: WorkloadKind, status: WorkloadStatus, word: WorkloadHealth
) -> None:
    assert assess_workload(replace(make_workload(kind=kind), status=status)) is word


def test_workload_scaled_to_zero_is_neither_up_nor_down() -> None:
    assert assess_workload(replace(make_workload(replicas=0), status=WorkloadStatus(4))) is WorkloadHealth.STOPPED


def test_paused_workload_with_all_its_pods_is_paused() -> None:
    assert assess_workload(make_workload(paused=True)) is WorkloadHealth.PAUSED


def test_app_has_the_state_of_its_worst_workload() -> None:
    down = replace(make_workload("worker"), status=WorkloadStatus(4, 3, 3, 0, 0, conditions=(DONE,)))
    app = App("cart", DEV, (make_workload("web"), down))

    assert assess_app(app) is WorkloadHealth.DOWN
    assert format_ready_count(app) == "3/6"


def test_a_certain_cause_makes_a_rollout_stuck_before_its_deadline() -> None:
    rolling = replace(make_workload(), status=WorkloadStatus(4, 4, 1, 3, 3))

    assert assess_app(App("myapp", DEV, (rolling,)), [rolling.uid]) is WorkloadHealth.STUCK


def test_the_version_is_that_of_the_container_named_like_the_app() -> None:
    sidecar = make_workload(images={"proxy": "nginx:1.27", "myapp": "myapp:v7"})

    assert format_app_version(App("myapp", DEV, (sidecar,))) == "v7"


def test_the_last_change_is_a_persons_and_no_controllers() -> None:
    edits = (
        Edit("kubectl-client-side-apply", "Update", NOW - timedelta(days=3)),
        Edit("kube-controller-manager", "Update", NOW),
        Edit("someone", "Apply", None),
    )
    app = App("myapp", DEV, (replace(make_app_workload(), edits=edits),))

    change = find_last_change(app, ())

    assert change is not None
    assert change.describe(NOW) == "3 d ago by kubectl apply"


def test_bot_write_is_attributed_to_its_requester() -> None:
    edits = (Edit("steersman", "Update", NOW - timedelta(seconds=58)),)
    app = App("myapp", DEV, (replace(make_app_workload(), edits=edits),))
    action = ActionRecord(
        "a1", "", "deploy", ALICE, DEV, ActionState.DONE, NOW - timedelta(seconds=60), "Deploy myapp v2"
    )

    change, forgotten = find_last_change(app, [action]), find_last_change(app, ())

    assert change is not None
    assert forgotten is not None
    assert change.describe(NOW) == "60 s ago by @alice: Deploy myapp v2"
    assert forgotten.author == "steersman"


def test_unknown_last_change_is_not_reported() -> None:
    assert find_last_change(App("myapp", DEV, (make_workload(),)), ()) is None
