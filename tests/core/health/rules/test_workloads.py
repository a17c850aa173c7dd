"""Stuck rollouts, missing replicas and refused pods count after their time, and nothing that is on its way does."""

import re

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    SECOND,
    assert_problem_begins,
    copy_objects,
    find_problems,
    format_time,
    make_condition,
    make_event,
)
from rigs.clusters.virtual_cluster import DAEMONS, DEPLOYMENTS, STATEFUL, VirtualCluster, deploy_web, make_workload

from bot.core.health.problem import Rule, Severity
from bot.demo.controllers.delays import Delays

REAL = Delays(pull=20, ready=30, crash=1, back_off=10, back_off_cap=300, stop=20, init=10, retry=15, probe=10)


@pytest.fixture
def lab() -> VirtualCluster:
    return VirtualCluster(REAL, nodes=3)


def test_a_rollout_past_its_deadline_is_stuck_at_once(lab: VirtualCluster) -> None:
    deploy_web(lab, "myapp:v1", replicas=3)
    lab.wait(300)
    lab.image(DEPLOYMENTS, "web", "myapp:v-noready")
    lab.wait(660)

    problem = find_problems(copy_objects(lab.store), lab.now)[Rule.ROLLOUT_STUCK]

    assert (problem.severity, problem.pending_for) == (Severity.WARNING, 0 * SECOND)
    assert problem.sentence == "The rollout has passed its progress deadline; 3 of 3 pods are ready."
    assert re.fullmatch(r"undo deploy/web --exactly deploy/web:\w+ --cluster lab -n shop", problem.line)


@pytest.mark.parametrize("resource", [STATEFUL, DAEMONS])
def test_a_rollout_without_a_deadline_is_stuck_when_no_pod_has_changed_for_a_quarter_of_an_hour(
    lab: VirtualCluster, resource: str
) -> None:
    lab.create(resource, make_workload("myapp:v1", **({"replicas": 3} if resource == STATEFUL else {})))
    lab.wait(300)
    lab.image(resource, "web", "myapp:v-noready")
    lab.wait(100)
    objects = copy_objects(lab.store)
    newest = max(pod["metadata"]["creationTimestamp"] for pod in objects["pods"])

    at = next(
        lab.now + n * SECOND for n in range(2000) if Rule.ROLLOUT_STUCK in find_problems(objects, lab.now + n * SECOND)
    )

    assert 15 * MINUTE <= at - type(at).fromisoformat(newest) <= 16 * MINUTE
    assert find_problems(objects, at)[Rule.ROLLOUT_STUCK].command.startswith("undo ")


def test_a_missing_replica_counts_after_ten_minutes_and_a_workload_that_is_down_after_two(lab: VirtualCluster) -> None:
    deploy_web(lab, "myapp:v1", replicas=3)
    lab.wait(3600)
    objects = copy_objects(lab.store)
    status = objects["deployments"][0]["status"]

    status |= {"readyReplicas": 2, "availableReplicas": 2}
    objects["pods"][0]["status"]["conditions"] = [make_condition("Ready", "False", format_time(lab.now))]
    problem = assert_problem_begins(objects, Rule.UNAVAILABLE, lab.now + 10 * MINUTE)

    assert (problem.severity, problem.title) == (Severity.WARNING, "pods are missing")
    assert problem.sentence == "2 of 3 pods are ready."

    status |= {"readyReplicas": 0, "availableReplicas": 0}
    problem = assert_problem_begins(objects, Rule.UNAVAILABLE, lab.now + 2 * MINUTE)
    assert (problem.severity, problem.title) == (Severity.CRITICAL, "no pod is ready")


def test_a_missing_pod_of_a_statefulset_counts_after_fifteen_minutes(lab: VirtualCluster) -> None:
    lab.create(STATEFUL, make_workload("myapp:v1", replicas=3))
    lab.wait(3600)
    objects = copy_objects(lab.store)
    objects["statefulsets"][0]["status"] |= {"readyReplicas": 2, "availableReplicas": 2}
    objects["pods"][2]["status"]["conditions"] = [make_condition("Ready", "False", format_time(lab.now))]

    assert_problem_begins(objects, Rule.UNAVAILABLE, lab.now + 15 * MINUTE)


def test_pods_that_a_quota_refuses_count_after_two_minutes_and_name_the_quota(lab: VirtualCluster) -> None:
    lab.create("resourcequotas", {"metadata": {"name": "compute"}, "spec": {"hard": {"pods": "2"}}})
    deploy_web(lab, "myapp:v1", replicas=4)
    lab.wait(60)
    objects = copy_objects(lab.store)
    refused = next(
        condition
        for condition in objects["deployments"][0]["status"]["conditions"]
        if condition["type"] == "ReplicaFailure"
    )
    since = lab.now.fromisoformat(refused["lastTransitionTime"])

    problem = assert_problem_begins(objects, Rule.PODS_REFUSED, since + 2 * MINUTE)

    assert problem.title == "quota is full"
    assert "exceeded quota: compute" in problem.sentence
    assert problem.shared_cause is not None
    assert problem.shared_cause.label == "resourcequota/compute"
    assert problem.command == "events deploy/web"


def test_refused_pods_of_a_statefulset_are_known_from_events(lab: VirtualCluster) -> None:
    lab.create(STATEFUL, make_workload("myapp:v1", replicas=2))
    lab.wait(600)
    objects = copy_objects(lab.store)
    del objects["pods"][1]
    objects["events"] = [
        make_event(objects["statefulsets"][0], "FailedCreate", "pods is forbidden: no", format_time(lab.now))
    ]

    assert assert_problem_begins(objects, Rule.PODS_REFUSED, lab.now + 2 * MINUTE).subject.label == "sts/web"


@pytest.mark.parametrize("resource", [DEPLOYMENTS, STATEFUL, DAEMONS])
def test_creating_updating_and_scaling_a_healthy_workload_is_never_a_problem(
    lab: VirtualCluster, resource: str
) -> None:
    def live(minutes: int) -> None:
        for _ in range(minutes * 4):
            lab.wait(15)
            assert not find_problems(copy_objects(lab.store), lab.now)

    scaled = resource != DAEMONS
    lab.create("services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}})
    lab.create(resource, make_workload("myapp:v1", **({"replicas": 3} if scaled else {})))
    live(6)
    lab.image(resource, "web", "myapp:v2")
    live(8)
    for replicas in (6, 0, 2) if scaled else ():
        lab.change(resource, "web", replicas=replicas)
        live(4)


@pytest.mark.parametrize("resource", [DEPLOYMENTS, STATEFUL])
def test_draining_a_node_is_never_a_problem(lab: VirtualCluster, resource: str) -> None:
    lab.create(resource, make_workload("myapp:v1", replicas=6))
    lab.wait(900)
    node = lab.store.get("nodes", "", "lab-worker-1")
    lab.store.update("nodes", {**node, "spec": {**node["spec"], "unschedulable": True}})

    for pod in lab.pods():
        if pod["spec"]["nodeName"] == "lab-worker-1":
            lab.delete("pods", pod["metadata"]["name"])
            for _ in range(8):
                lab.wait(15)
                assert not find_problems(copy_objects(lab.store), lab.now).keys() - {Rule.NODE_CORDONED}


def test_a_paused_rollout_and_a_workload_at_zero_are_no_problem(lab: VirtualCluster) -> None:
    deploy_web(lab, "myapp:v1", replicas=3)
    lab.wait(300)
    lab.change(DEPLOYMENTS, "web", paused=True)
    lab.image(DEPLOYMENTS, "web", "myapp:v2")
    other = {**make_workload("myapp:v-bad", replicas=0), "metadata": {"name": "other"}}
    lab.create(DEPLOYMENTS, other)
    lab.wait(60)

    assert not find_problems(copy_objects(lab.store), lab.now + HOUR)


def test_a_daemon_set_without_a_status_is_refused_by_its_events(lab: VirtualCluster) -> None:
    lab.create(DAEMONS, make_workload("myapp:v1"))
    objects = copy_objects(lab.store)
    daemon_set = objects["daemonsets"][0]
    daemon_set["status"], objects["pods"] = {"desiredNumberScheduled": 0}, []
    objects["events"] = [make_event(daemon_set, "FailedCreate", "pods is forbidden: no", format_time(lab.now))]

    assert assert_problem_begins(objects, Rule.PODS_REFUSED, lab.now + 2 * MINUTE).subject.label == "ds/web"
    daemon_set["status"]["observedGeneration"] = 1
    assert not find_problems(objects, lab.now + HOUR)
