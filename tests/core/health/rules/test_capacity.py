"""Full nodes, and requests and quotas beyond what the nodes have."""

import pytest
from rigs.clusters.health import Objects, copy_objects, create_app, find_problems
from rigs.clusters.virtual_cluster import VirtualCluster
from rigs.samples.jobs import NIGHT

from bot.core.health.problem import Rule, Severity
from bot.demo.objects import Json


@pytest.fixture
def objects() -> Objects:
    """Three nodes of 2 cores and 4 GiB, each with one pod."""
    lab = VirtualCluster(nodes=3)
    create_app(lab, "web", "myapp:v1")
    lab.wait(60)
    objects = copy_objects(lab.store)
    for node, pod in zip(objects["nodes"], objects["pods"], strict=True):
        node["status"]["allocatable"] = {"cpu": "2", "memory": "4Gi", "pods": "110"}
        pod["spec"]["nodeName"] = node["metadata"]["name"]
    return objects


def set_requests(objects: Objects, **requests: str) -> None:
    for pod in objects["pods"]:
        pod["spec"]["containers"][0]["resources"] = {"requests": requests}


def make_quota(namespace: str, name: str, hard: Json) -> Json:
    return {"metadata": {"name": name, "namespace": namespace}, "status": {"hard": hard}}


@pytest.mark.parametrize(("limit", "rules"), [("3", {Rule.NODE_FULL}), ("4", set()), ("1", set())])
def test_a_node_is_full_above_95_percent_unless_it_is_for_one_pod(
    objects: Objects, limit: str, rules: set[Rule]
) -> None:
    objects["nodes"][0]["status"]["allocatable"]["pods"] = limit
    for pod in objects["pods"]:
        pod["spec"]["nodeName"] = objects["nodes"][0]["metadata"]["name"]

    assert find_problems(objects, NIGHT).keys() == rules


@pytest.mark.parametrize(
    ("requests", "short"), [({"cpu": "1500m"}, "cpu"), ({"cpu": "1500m", "memory": "3Gi"}, "cpu and memory")]
)
def test_requests_that_do_not_fit_without_a_node_are_a_remark(objects: Objects, requests: Json, short: str) -> None:
    set_requests(objects, **requests)

    problem = find_problems(objects, NIGHT)[Rule.REQUESTS_OVERCOMMITTED]

    assert (problem.severity, problem.title) == (Severity.INFO, f"too little {short} to lose a node")


def test_requests_are_not_overcommitted_where_nodes_are_added(objects: Objects) -> None:
    set_requests(objects, cpu="1500m")
    objects["nodes"][0]["metadata"]["labels"]["karpenter.sh/nodepool"] = "default"

    assert not find_problems(objects, NIGHT)


def test_the_pods_of_a_daemon_set_need_no_room_on_another_node(objects: Objects) -> None:
    set_requests(objects, cpu="1500m")
    for pod in objects["pods"]:
        pod["metadata"]["ownerReferences"][0] |= {"kind": "DaemonSet", "name": "agent"}

    assert Rule.REQUESTS_OVERCOMMITTED not in find_problems(objects, NIGHT)


def test_quotas_are_overcommitted_by_the_tightest_one_of_each_namespace(objects: Objects) -> None:
    objects["resourcequotas"] = [
        make_quota("a", "wide", {"cpu": "50"}),
        make_quota("a", "tight", {"requests.cpu": "9"}),
    ]
    assert not find_problems(objects, NIGHT)

    objects["resourcequotas"].append(make_quota("b", "team", {"cpu": "1"}))

    problem = find_problems(objects, NIGHT)[Rule.QUOTAS_OVERCOMMITTED]
    assert problem.title == "quotas allow more cpu than the nodes have"
