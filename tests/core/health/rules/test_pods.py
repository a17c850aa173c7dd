"""Pods in trouble are found with their cause, once for each workload, and only after it has lasted."""

import re
from datetime import datetime

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    SECOND,
    Objects,
    assert_problem_begins,
    copy_objects,
    find_problems,
    format_time,
    make_condition,
    make_event,
)
from rigs.clusters.virtual_cluster import DEPLOYMENTS, VirtualCluster, deploy_web, make_container, make_workload

from bot.core.health.problem import Rule, Severity
from bot.demo.controllers.delays import Delays
from bot.demo.objects import Json

REAL = Delays(pull=5, ready=5, crash=1, back_off=10, back_off_cap=300, retry=15, probe=10)


@pytest.fixture
def lab() -> VirtualCluster:
    lab = VirtualCluster(REAL)
    deploy_web(lab, "myapp:v1", replicas=3)
    lab.wait(600)
    return lab


def copy_with_restarts(
    lab: VirtualCluster, restarts: int, reason: str, began: float, ended: float, runs: float
) -> Objects:
    """Return objects whose containers run again after an end; the times are seconds from now."""
    objects = copy_objects(lab.store)
    end = {
        "exitCode": 137,
        "reason": reason,
        "startedAt": format_time(lab.now, began),
        "finishedAt": format_time(lab.now, ended),
    }
    for pod in objects["pods"]:
        pod["status"]["containerStatuses"][0] |= {
            "restartCount": restarts,
            "lastState": {"terminated": end},
            "state": {"running": {"startedAt": format_time(lab.now, runs)}},
        }
    return objects


def mark_unready(pod: Json, since: datetime, **status: object) -> None:
    pod["status"] |= {
        "conditions": [
            make_condition("Ready", "False", format_time(since)),
            make_condition("PodScheduled", "True", format_time(since)),
        ],
        **status,
    }
    pod["status"]["containerStatuses"][0]["ready"] = False


def test_an_image_that_cannot_be_pulled_counts_after_two_minutes(lab: VirtualCluster) -> None:
    began = lab.now
    lab.image(DEPLOYMENTS, "web", "myapp:v-bad")
    lab.wait(60)

    problem = assert_problem_begins(copy_objects(lab.store), Rule.IMAGE_PULL, began + 2 * MINUTE)

    assert (problem.severity, problem.subject.label) == (Severity.WARNING, "deploy/web")
    assert problem.title == "image cannot be pulled"
    assert problem.sentence == "The registry has no image `myapp:v-bad`."
    assert re.fullmatch(r"undo deploy/web --exactly deploy/web:\w+ --cluster lab -n shop", problem.line)
    assert dict(problem.values) == {
        "ready": "3 of 3",
        "container": "main",
        "restarts": "0",
        "reason": "ImagePullBackOff",
    }


def test_a_workload_without_a_single_pod_is_critical_and_has_nothing_to_go_back_to() -> None:
    lab = VirtualCluster(REAL)
    lab.create(DEPLOYMENTS, make_workload("myapp:v-bad", replicas=2))
    lab.wait(150)

    problem = find_problems(copy_objects(lab.store), lab.now)[Rule.IMAGE_PULL]

    assert problem.severity is Severity.CRITICAL
    assert problem.line == "status deploy/web --cluster lab -n shop"
    assert len(problem.pods) == 2


def test_missing_configuration_counts_after_two_minutes_for_a_new_pod_and_after_one_for_an_old_one(
    lab: VirtualCluster,
) -> None:
    began = lab.now
    lab.image(DEPLOYMENTS, "web", "myapp:v-noconfig")
    lab.wait(30)
    objects = copy_objects(lab.store)

    problem = assert_problem_begins(objects, Rule.CANNOT_START, began + 2 * MINUTE)

    assert problem.sentence == 'Container `main` cannot start: configmap "main-settings" not found.'
    assert problem.shared_cause is not None
    assert problem.shared_cause.label == "configmap/main-settings"
    for pod in objects["pods"]:
        pod["metadata"]["creationTimestamp"] = "2026-11-01T00:00:00Z"
    assert_problem_begins(objects, Rule.CANNOT_START, began + MINUTE)


@pytest.mark.parametrize(
    ("reason", "rule"),
    [
        ("ErrImagePull", Rule.IMAGE_PULL),
        ("InvalidImageName", Rule.IMAGE_PULL),
        ("ErrImageNeverPull", Rule.IMAGE_PULL),
        ("CreateContainerConfigError", Rule.CANNOT_START),
        ("PostStartHookError", Rule.CANNOT_START),
        ("AnErrorOfTomorrow", Rule.CANNOT_START),
    ],
)
def test_every_reason_to_wait_falls_under_a_rule(lab: VirtualCluster, reason: str, rule: Rule) -> None:
    objects = copy_objects(lab.store)
    for pod in objects["pods"]:
        mark_unready(pod, lab.now)
        pod["status"]["containerStatuses"][0]["state"] = {"waiting": {"reason": reason, "message": "no"}}

    assert rule in find_problems(objects, lab.now + 2 * MINUTE)


def test_a_crash_loop_counts_after_two_minutes_and_also_between_two_crashes(lab: VirtualCluster) -> None:
    began = lab.now
    lab.image(DEPLOYMENTS, "web", "myapp:v-crash")
    counts = []
    for _ in range(240):
        lab.wait(5)
        counts.append(Rule.CRASH_LOOP in find_problems(copy_objects(lab.store), lab.now))

    first = counts.index(True)
    assert 2 * MINUTE <= first * 5 * SECOND <= 3 * MINUTE
    assert all(counts[first:])
    problem = find_problems(copy_objects(lab.store), lab.now)[Rule.CRASH_LOOP]
    assert problem.since is not None
    assert abs(problem.since - began) < MINUTE
    assert problem.command == "logs deploy/web"


def test_a_container_that_runs_longer_than_before_its_last_crash_has_recovered(lab: VirtualCluster) -> None:
    objects = copy_with_restarts(lab, 5, "Error", began=-200, ended=-140, runs=-100)

    assert Rule.CRASH_LOOP in find_problems(objects, lab.now - 11 * SECOND)
    assert not find_problems(objects, lab.now)


def test_restarts_of_long_ago_are_no_crash_loop(lab: VirtualCluster) -> None:
    assert not find_problems(copy_with_restarts(lab, 40, "Error", began=-9000, ended=-30, runs=-20), lab.now)


def test_a_kill_for_memory_is_a_warning_for_a_quarter_of_an_hour_and_then_a_remark(lab: VirtualCluster) -> None:
    objects = copy_with_restarts(lab, 1, "OOMKilled", began=-9000, ended=0, runs=1)

    problem = find_problems(objects, lab.now + 15 * MINUTE - SECOND)[Rule.OUT_OF_MEMORY]

    assert (problem.title, problem.severity) == ("out of memory", Severity.WARNING)
    assert find_problems(objects, lab.now + HOUR - SECOND)[Rule.OUT_OF_MEMORY].severity is Severity.INFO
    assert not find_problems(objects, lab.now + HOUR)


def test_an_exit_code_alone_does_not_prove_a_lack_of_memory(lab: VirtualCluster) -> None:
    assert not find_problems(copy_with_restarts(lab, 1, "Error", began=-9000, ended=0, runs=1), lab.now)


def test_a_pod_without_a_node_counts_after_five_minutes_and_after_ten_while_a_node_is_added(
    lab: VirtualCluster,
) -> None:
    began = lab.now
    huge = make_workload("myapp:v1", replicas=1)
    huge["metadata"] = {"name": "huge"}
    huge["spec"]["template"]["spec"]["containers"] = [make_container(resources={"requests": {"cpu": "64"}})]
    lab.create(DEPLOYMENTS, huge)
    lab.wait(30)
    objects = copy_objects(lab.store)

    problem = assert_problem_begins(objects, Rule.UNSCHEDULABLE, began + 5 * MINUTE)

    assert problem.severity is Severity.CRITICAL
    assert problem.sentence.startswith(f"Pod {problem.pods[0]} waits for a node: 0/2 nodes are available: 2 Insuff")
    (waiting,) = (pod for pod in objects["pods"] if pod["metadata"]["name"] in problem.pods)
    objects["events"] += [
        make_event(waiting, "TriggeredScaleUp", "pod triggered scale-up: [{a 1->2}]", format_time(began, 30))
    ]
    assert_problem_begins(objects, Rule.UNSCHEDULABLE, began + 10 * MINUTE)


def test_a_pod_whose_volume_does_not_come_counts_after_ten_minutes(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    for pod in objects["pods"]:
        mark_unready(pod, lab.now, phase="Pending")
        pod["status"]["containerStatuses"][0]["state"] = {"waiting": {"reason": "ContainerCreating"}}
        objects["events"] += [
            make_event(pod, "FailedAttachVolume", "Multi-Attach error for volume pvc-1", format_time(lab.now))
        ]

    problem = assert_problem_begins(objects, Rule.STUCK_STARTING, lab.now + 10 * MINUTE)

    assert problem.title == "volume cannot be mounted"
    assert "Multi-Attach error for volume pvc-1" in problem.sentence
    assert len(problem.pods) == 3


def test_a_running_pod_that_is_not_ready_counts_after_fifteen_minutes_and_sooner_if_most_are_down(
    lab: VirtualCluster,
) -> None:
    objects = copy_objects(lab.store)
    mark_unready(objects["pods"][0], lab.now)

    assert_problem_begins(objects, Rule.NOT_READY, lab.now + 15 * MINUTE)

    objects["deployments"][0]["status"] |= {"readyReplicas": 1, "availableReplicas": 1}
    assert_problem_begins(objects, Rule.NOT_READY, lab.now + 5 * MINUTE)


def test_a_pod_that_waits_for_its_readiness_gate_says_so(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    gate = 'corresponding condition of pod readiness gate "example.com/lb" does not exist.'
    ready = make_condition("Ready", "False", format_time(lab.now), "ReadinessGatesNotReady", gate)
    objects["pods"][0]["status"]["conditions"] = [ready]

    problem = find_problems(objects, lab.now + HOUR)[Rule.NOT_READY]

    assert problem.title == "a readiness gate is not met"
    assert "example.com/lb" in problem.sentence


@pytest.mark.parametrize(
    "status",
    [
        {"phase": "Succeeded"},
        {"phase": "Failed"},
        {"conditions": [make_condition("DisruptionTarget", "True", "2026-11-23T09:00:00Z", "EvictionByEvictionAPI")]},
        {"conditions": [make_condition("PodScheduled", "False", "2026-11-23T09:00:00Z", "SchedulingGated")]},
    ],
)
def test_a_pod_that_ends_or_is_held_back_on_purpose_is_no_problem(status: Json) -> None:
    lab = VirtualCluster(REAL)
    lab.create("pods", {"metadata": {"name": "solo"}, "spec": {"containers": [make_container("myapp:v-bad")]}})
    lab.wait(150)
    objects = copy_objects(lab.store)
    assert set(find_problems(objects, lab.now)) == {Rule.IMAGE_PULL}

    objects["pods"][0]["status"] |= status
    if status.get("conditions", [{}])[0].get("reason") == "SchedulingGated":
        del objects["pods"][0]["spec"]["nodeName"], objects["pods"][0]["status"]["containerStatuses"]
        objects["pods"][0]["spec"]["schedulingGates"] = [{"name": "example.com/queue"}]

    assert not find_problems(objects, lab.now + HOUR)


def test_a_deleted_pod_that_stays_is_a_remark_and_after_half_an_hour_a_warning(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    gone_by = lab.now + 30 * SECOND
    objects["pods"][0]["metadata"]["deletionTimestamp"] = format_time(gone_by)

    problem = assert_problem_begins(objects, Rule.STUCK_DELETING, gone_by + 5 * MINUTE)

    assert problem.severity is Severity.INFO
    assert problem.sentence == f"Pod {problem.pods[0]} was deleted and should have ended 5 min ago."
    assert find_problems(objects, gone_by + 30 * MINUTE)[Rule.STUCK_DELETING].severity is Severity.WARNING


def test_evicted_pods_are_reported_for_their_node_for_half_an_hour(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    for pod in objects["pods"]:
        mark_unready(pod, lab.now, phase="Failed", reason="Evicted")
        pod["spec"]["nodeName"] = "lab-worker-1"

    problem = find_problems(objects, lab.now)[Rule.EVICTED]

    assert (problem.subject.label, problem.severity) == ("node/lab-worker-1", Severity.INFO)
    assert problem.sentence == "Node lab-worker-1 ran short of memory or disk and evicted 3 pods."
    assert Rule.EVICTED not in find_problems(objects, lab.now + 30 * MINUTE)
