"""Lost nodes and nodes under pressure count after their hold time; nodes removed on purpose do not."""

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    Objects,
    assert_problem_begins,
    build_snapshot,
    copy_objects,
    find_problems,
    format_time,
    make_condition,
    make_event,
)
from rigs.clusters.virtual_cluster import VirtualCluster, make_workload

from bot.core.health.assess import assess_cluster
from bot.core.health.problem import Rule, Severity
from bot.demo.objects import Json

UNKNOWN = ("NodeStatusUnknown", "Kubelet stopped posting node status.")


@pytest.fixture
def lab() -> VirtualCluster:
    lab = VirtualCluster(nodes=6)
    lab.wait(60)
    return lab


def copy_with_lost_nodes(lab: VirtualCluster, count: int = 1) -> Objects:
    objects = copy_objects(lab.store)
    for node in objects["nodes"][:count]:
        node["status"]["conditions"] = [make_condition("Ready", "Unknown", format_time(lab.now), *UNKNOWN)]
    return objects


def test_a_lost_node_counts_after_five_minutes(lab: VirtualCluster) -> None:
    problem = assert_problem_begins(copy_with_lost_nodes(lab), Rule.NODE_NOT_READY, lab.now + 5 * MINUTE)

    assert problem.severity is Severity.WARNING
    assert problem.sentence == "Node lab-worker-1 is not ready: Kubelet stopped posting node status."
    assert problem.line == "show node/lab-worker-1 --cluster lab"


def test_two_lost_nodes_are_critical_and_so_is_one_of_five(lab: VirtualCluster) -> None:
    two_lost, one_lost = copy_with_lost_nodes(lab, 2), copy_with_lost_nodes(lab)
    del one_lost["nodes"][5]

    for objects in (two_lost, one_lost):
        problems = assess_cluster(build_snapshot(objects), lab.now + HOUR).problems
        assert {problem.severity for problem in problems} == {Severity.CRITICAL}


@pytest.mark.parametrize(
    "spec",
    [
        {"unschedulable": True},
        {"taints": [{"key": "ToBeDeletedByClusterAutoscaler", "effect": "NoSchedule"}]},
        {"taints": [{"key": "aws-node-termination-handler/spot-itn", "effect": "NoSchedule"}]},
    ],
)
def test_a_node_that_is_taken_away_on_purpose_is_not_lost(lab: VirtualCluster, spec: Json) -> None:
    objects = copy_with_lost_nodes(lab)
    objects["nodes"][0]["spec"] |= spec

    assert not {Rule.NODE_NOT_READY, Rule.NODE_PRESSURE} & find_problems(objects, lab.now + HOUR).keys()


def test_a_node_without_memory_and_disk_space_counts_after_two_minutes(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    for condition in objects["nodes"][0]["status"]["conditions"]:
        if condition["type"] in ("MemoryPressure", "DiskPressure"):
            condition |= {"status": "True", "lastTransitionTime": format_time(lab.now)}

    problem = assert_problem_begins(objects, Rule.NODE_PRESSURE, lab.now + 2 * MINUTE)

    assert problem.title == "node is short of memory and disk space"


def test_a_forgotten_cordon_is_a_remark_after_half_an_hour(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    node = objects["nodes"][0]
    node["spec"]["unschedulable"] = True
    fields: Json = {"f:spec": {"f:unschedulable": {}}}
    writer = {"manager": "kubectl-cordon", "operation": "Update", "time": format_time(lab.now), "fieldsV1": fields}
    node["metadata"]["managedFields"] = [writer]

    assert assert_problem_begins(objects, Rule.NODE_CORDONED, lab.now + 30 * MINUTE).severity is Severity.INFO


@pytest.mark.parametrize(
    ("kind", "status", "title"),
    [
        ("KernelDeadlock", "True", "node reports KernelDeadlock"),
        ("ReadonlyFilesystem", "True", "node reports ReadonlyFilesystem"),
        ("FrequentContainerdRestart", "True", "node reports FrequentContainerdRestart"),
        ("StorageReady", "False", "node reports StorageReady=False"),
    ],
)
def test_a_fault_of_a_ready_node_counts_after_two_minutes(
    lab: VirtualCluster, kind: str, status: str, title: str
) -> None:
    objects = copy_objects(lab.store)
    objects["nodes"][0]["status"]["conditions"].append(make_condition(kind, status, format_time(lab.now)))

    assert assert_problem_begins(objects, Rule.NODE_FAULT, lab.now + 2 * MINUTE).title == title


@pytest.mark.parametrize(
    ("kind", "status"),
    [("KernelDeadlock", "False"), ("SysctlChanged", "True"), ("EtcdIsVoter", "True"), ("StorageReady", "True")],
)
def test_a_condition_that_is_no_fault_is_quiet(lab: VirtualCluster, kind: str, status: str) -> None:
    objects = copy_objects(lab.store)
    objects["nodes"][0]["status"]["conditions"].append(make_condition(kind, status, format_time(lab.now)))

    assert not find_problems(objects, lab.now + HOUR)


@pytest.mark.parametrize(
    ("count", "minutes", "rules"),
    [(3, 20, {Rule.NODE_FLAPPING}), (40, 240, {Rule.NODE_FLAPPING}), (2, 20, set()), (5, 600, set())],
)
def test_a_node_flaps_if_it_returns_three_times_in_half_an_hour(
    lab: VirtualCluster, count: int, minutes: int, rules: set[Rule]
) -> None:
    objects = copy_objects(lab.store)
    node = {"kind": "Node", "metadata": {"name": "lab-worker-1", "namespace": "default"}}
    repeats = {"count": count, "firstTimestamp": format_time(lab.now - minutes * MINUTE)}
    objects["events"] = [make_event(node, "NodeReady", "", format_time(lab.now)) | repeats]

    assert find_problems(objects, lab.now).keys() == rules
    assert not find_problems(objects, lab.now + HOUR)


def test_different_minor_versions_are_a_remark_an_hour_after_the_upgrade_began(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    for patch, node in enumerate(objects["nodes"]):
        node["status"]["nodeInfo"]["kubeletVersion"] = f"v1.9.{patch}-eks-1"
    assert not find_problems(objects, lab.now + 9 * HOUR)

    objects["nodes"][0]["status"]["nodeInfo"]["kubeletVersion"] = "v1.10.0"
    objects["nodes"][0]["metadata"]["creationTimestamp"] = format_time(lab.now)

    problem = assert_problem_begins(objects, Rule.VERSION_MISMATCH, lab.now + HOUR)
    assert problem.sentence == "The cluster has 5 nodes with 1.9 and 1 node with 1.10."


def test_a_misscheduled_pod_is_a_remark_unless_its_node_is_taken_away(lab: VirtualCluster) -> None:
    daemon_set = make_workload("myapp:v1")
    daemon_set["spec"].pop("replicas", None)
    lab.create("daemonsets.apps", daemon_set)
    lab.wait(60)
    objects = copy_objects(lab.store)
    objects["daemonsets"][0]["status"]["numberMisscheduled"] = 1

    problem = find_problems(objects, lab.now)[Rule.PODS_MISSCHEDULED]
    objects["nodes"][0]["spec"]["taints"] = [{"key": "ToBeDeletedByClusterAutoscaler", "effect": "NoSchedule"}]

    assert problem.sentence == "DaemonSet web runs on 1 node that it does not select or tolerate."
    assert not find_problems(objects, lab.now)
