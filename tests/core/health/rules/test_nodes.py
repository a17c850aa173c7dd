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
)
from rigs.clusters.virtual_cluster import VirtualCluster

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
