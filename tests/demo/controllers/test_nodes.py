"""Nodes that are cordoned, that go away and that come back, and what becomes of their pods."""

import pytest
from rigs.clusters.virtual_cluster import (
    DEPLOYMENTS,
    NAMESPACE,
    VirtualCluster,
    deploy_web,
    make_container,
    make_template,
)

from bot.demo.faults import set_faults
from bot.demo.objects import Json, deep_copy, get_name

LOST_NODE = "lab-worker-1"
UNREACHABLE, UNSCHEDULABLE = "node.kubernetes.io/unreachable", "node.kubernetes.io/unschedulable"


@pytest.fixture
def lab() -> VirtualCluster:
    lab = VirtualCluster()
    lab.create("namespaces", {"metadata": {"name": "kube-system"}}, namespace="")
    return lab


def get_node(lab: VirtualCluster, name: str = LOST_NODE) -> Json:
    return lab.store.get("nodes", "", name)


def read_taints(lab: VirtualCluster) -> set[tuple[str, str]]:
    return {(taint["key"], taint["effect"]) for taint in get_node(lab)["spec"].get("taints") or ()}


def cordon_node(lab: VirtualCluster, *, on: bool = True) -> None:
    changed = deep_copy(get_node(lab))
    changed["spec"]["unschedulable"] = on
    lab.store.update("nodes", changed)
    lab.wait()


def group_states_by_node(lab: VirtualCluster) -> dict[str, list[str]]:
    """Return the pods' states by node: ready, unready or terminating."""
    states_by_node: dict[str, list[str]] = {}
    for pod in lab.pods():
        ready = next(condition["status"] for condition in pod["status"]["conditions"] if condition["type"] == "Ready")
        state = "terminating" if pod["metadata"].get("deletionTimestamp") else "ready" if ready == "True" else "unready"
        states_by_node.setdefault(pod["spec"]["nodeName"], []).append(state)
    return states_by_node


def list_pod_states(lab: VirtualCluster) -> list[str]:
    return [state for node_states in group_states_by_node(lab).values() for state in node_states]


def test_a_cordoned_node_keeps_its_pods_and_gets_no_new_ones(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=2)
    cordon_node(lab)
    lab.change(DEPLOYMENTS, "web", replicas=5)
    lab.wait()

    assert read_taints(lab) == {(UNSCHEDULABLE, "NoSchedule")}
    assert group_states_by_node(lab) == {LOST_NODE: ["ready"], "lab-worker-2": ["ready"] * 4}

    cordon_node(lab, on=False)

    assert read_taints(lab) == set()


def test_a_lost_node_is_given_up_and_its_pods_are_replaced_elsewhere(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=4)

    set_faults(lab.store, nodes=[LOST_NODE])
    lab.wait(5)
    early = group_states_by_node(lab)
    lab.wait(10)
    given_up = group_states_by_node(lab)
    ready = next(condition for condition in get_node(lab)["status"]["conditions"] if condition["type"] == "Ready")
    lab.wait(60)

    assert early == {LOST_NODE: ["ready"] * 2, "lab-worker-2": ["ready"] * 2}
    assert given_up == {LOST_NODE: ["unready"] * 2, "lab-worker-2": ["ready"] * 2}
    assert (ready["status"], ready["reason"]) == ("Unknown", "NodeStatusUnknown")
    assert read_taints(lab) == {(UNREACHABLE, "NoSchedule"), (UNREACHABLE, "NoExecute")}
    # Nothing on the node can end the old pods, so they stay.
    assert group_states_by_node(lab) == {LOST_NODE: ["terminating"] * 2, "lab-worker-2": ["ready"] * 4}
    assert {"NodeNotReady"} <= {event["reason"] for event in lab.store.list("events", NAMESPACE)}


def test_returning_node_ends_its_replaced_pods(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=4)
    set_faults(lab.store, nodes=[LOST_NODE])
    lab.wait(120)

    set_faults(lab.store)
    lab.wait()

    assert read_taints(lab) == set()
    assert group_states_by_node(lab) == {"lab-worker-2": ["ready"] * 4}
    conditions = {condition["type"]: condition["status"] for condition in get_node(lab)["status"]["conditions"]}
    assert conditions == {"MemoryPressure": "False", "DiskPressure": "False", "PIDPressure": "False", "Ready": "True"}


def test_a_node_that_is_back_soon_keeps_its_pods(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=4)
    before = {get_name(pod) for pod in lab.pods()}
    set_faults(lab.store, nodes=[LOST_NODE])
    lab.wait(20)

    set_faults(lab.store)
    lab.wait()

    assert {get_name(pod) for pod in lab.pods()} == before
    assert group_states_by_node(lab) == {LOST_NODE: ["ready"] * 2, "lab-worker-2": ["ready"] * 2}


def test_custom_taint_evicts_pods_without_a_toleration(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=2)
    tolerant = {"key": "upkeep", "operator": "Exists"}
    body = {"metadata": {"name": "stays"}, "spec": {"containers": [make_container()], "tolerations": [tolerant]}}
    lab.create("pods", {**body, "spec": {**body["spec"], "nodeName": LOST_NODE}})
    lab.wait()

    changed = deep_copy(get_node(lab))
    changed["spec"]["taints"] = [{"key": "upkeep", "effect": "NoExecute"}]
    lab.store.update("nodes", changed)
    lab.wait()

    assert [get_name(pod) for pod in lab.pods() if pod["spec"]["nodeName"] == LOST_NODE] == ["stays"]
    assert len(lab.pods()) == 3


def test_the_pods_of_a_deleted_node_are_collected(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=2)

    lab.store.delete("nodes", "", LOST_NODE)
    lab.wait(60)

    assert group_states_by_node(lab) == {"lab-worker-2": ["ready"] * 2}


@pytest.mark.parametrize("named", ["cart", "shop/cart", "registry.example.com", "registry.example.com/shop/cart:v1"])
def test_an_image_that_cannot_be_pulled_any_more_stops_new_pods_only(lab: VirtualCluster, named: str) -> None:
    image = "registry.example.com/shop/cart:v1"
    deploy_web(lab, replicas=2, template=make_template(image))

    set_faults(lab.store, images=[named])
    lab.wait()
    running = list_pod_states(lab)
    lab.delete("pods", get_name(lab.pods()[0]))
    lab.wait()
    reasons = {
        container_status["state"].get("waiting", {}).get("reason")
        for pod in lab.pods()
        for container_status in pod["status"]["containerStatuses"]
    }
    set_faults(lab.store)
    lab.wait(200)

    assert sorted(running) == ["ready", "ready"]
    assert reasons == {None, "ImagePullBackOff"}
    assert sorted(list_pod_states(lab)) == ["ready", "ready"]


def test_other_images_are_pulled_as_before(lab: VirtualCluster) -> None:
    set_faults(lab.store, images=["art", "shop"])
    deploy_web(lab, replicas=1, template=make_template("registry.example.com/shop/cart:v1"))

    assert group_states_by_node(lab) == {LOST_NODE: ["ready"]}
