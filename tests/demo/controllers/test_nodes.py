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

LOST = "lab-worker-1"
UNREACHABLE, UNSCHEDULABLE = "node.kubernetes.io/unreachable", "node.kubernetes.io/unschedulable"


@pytest.fixture
def lab() -> VirtualCluster:
    lab = VirtualCluster()
    lab.create("namespaces", {"metadata": {"name": "kube-system"}}, namespace="")
    return lab


def node(lab: VirtualCluster, name: str = LOST) -> Json:
    return lab.store.get("nodes", "", name)


def taints(lab: VirtualCluster) -> set[tuple[str, str]]:
    return {(taint["key"], taint["effect"]) for taint in node(lab)["spec"].get("taints") or ()}


def cordon(lab: VirtualCluster, *, on: bool = True) -> None:
    changed = deep_copy(node(lab))
    changed["spec"]["unschedulable"] = on
    lab.store.update("nodes", changed)
    lab.wait()


def places(lab: VirtualCluster) -> dict[str, list[str]]:
    """Return the pods' states by node: ready, unready or terminating."""
    found: dict[str, list[str]] = {}
    for pod in lab.pods():
        ready = next(one["status"] for one in pod["status"]["conditions"] if one["type"] == "Ready")
        state = "terminating" if pod["metadata"].get("deletionTimestamp") else "ready" if ready == "True" else "unready"
        found.setdefault(pod["spec"]["nodeName"], []).append(state)
    return found


def states(lab: VirtualCluster) -> list[str]:
    return [state for listed in places(lab).values() for state in listed]


def test_a_cordoned_node_keeps_its_pods_and_gets_no_new_ones(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=2)
    cordon(lab)
    lab.change(DEPLOYMENTS, "web", replicas=5)
    lab.wait()

    assert taints(lab) == {(UNSCHEDULABLE, "NoSchedule")}
    assert places(lab) == {LOST: ["ready"], "lab-worker-2": ["ready"] * 4}

    cordon(lab, on=False)

    assert taints(lab) == set()


def test_a_lost_node_is_given_up_and_its_pods_are_replaced_elsewhere(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=4)

    set_faults(lab.store, nodes=[LOST])
    lab.wait(5)
    early = places(lab)
    lab.wait(10)
    given_up = places(lab)
    ready = next(one for one in node(lab)["status"]["conditions"] if one["type"] == "Ready")
    lab.wait(60)

    assert early == {LOST: ["ready"] * 2, "lab-worker-2": ["ready"] * 2}
    assert given_up == {LOST: ["unready"] * 2, "lab-worker-2": ["ready"] * 2}
    assert (ready["status"], ready["reason"]) == ("Unknown", "NodeStatusUnknown")
    assert taints(lab) == {(UNREACHABLE, "NoSchedule"), (UNREACHABLE, "NoExecute")}
    # Nothing on the node can end the old pods, so they stay.
    assert places(lab) == {LOST: ["terminating"] * 2, "lab-worker-2": ["ready"] * 4}
    assert {"NodeNotReady"} <= {event["reason"] for event in lab.store.list("events", NAMESPACE)}


def test_returning_node_ends_its_replaced_pods(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=4)
    set_faults(lab.store, nodes=[LOST])
    lab.wait(120)

    set_faults(lab.store)
    lab.wait()

    assert taints(lab) == set()
    assert places(lab) == {"lab-worker-2": ["ready"] * 4}
    conditions = {one["type"]: one["status"] for one in node(lab)["status"]["conditions"]}
    assert conditions == {"MemoryPressure": "False", "DiskPressure": "False", "PIDPressure": "False", "Ready": "True"}


def test_a_node_that_is_back_soon_keeps_its_pods(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=4)
    before = {get_name(pod) for pod in lab.pods()}
    set_faults(lab.store, nodes=[LOST])
    lab.wait(20)

    set_faults(lab.store)
    lab.wait()

    assert {get_name(pod) for pod in lab.pods()} == before
    assert places(lab) == {LOST: ["ready"] * 2, "lab-worker-2": ["ready"] * 2}


def test_custom_taint_evicts_pods_without_a_toleration(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=2)
    tolerant = {"key": "upkeep", "operator": "Exists"}
    body = {"metadata": {"name": "stays"}, "spec": {"containers": [make_container()], "tolerations": [tolerant]}}
    lab.create("pods", {**body, "spec": {**body["spec"], "nodeName": LOST}})
    lab.wait()

    changed = deep_copy(node(lab))
    changed["spec"]["taints"] = [{"key": "upkeep", "effect": "NoExecute"}]
    lab.store.update("nodes", changed)
    lab.wait()

    assert [get_name(pod) for pod in lab.pods() if pod["spec"]["nodeName"] == LOST] == ["stays"]
    assert len(lab.pods()) == 3


def test_the_pods_of_a_deleted_node_are_collected(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=2)

    lab.store.delete("nodes", "", LOST)
    lab.wait(60)

    assert places(lab) == {"lab-worker-2": ["ready"] * 2}


@pytest.mark.parametrize("named", ["cart", "shop/cart", "registry.example.com", "registry.example.com/shop/cart:v1"])
def test_an_image_that_cannot_be_pulled_any_more_stops_new_pods_only(lab: VirtualCluster, named: str) -> None:
    image = "registry.example.com/shop/cart:v1"
    deploy_web(lab, replicas=2, template=make_template(image))

    set_faults(lab.store, images=[named])
    lab.wait()
    running = states(lab)
    lab.delete("pods", get_name(lab.pods()[0]))
    lab.wait()
    reasons = {
        one["state"].get("waiting", {}).get("reason")
        for pod in lab.pods()
        for one in pod["status"]["containerStatuses"]
    }
    set_faults(lab.store)
    lab.wait(200)

    assert sorted(running) == ["ready", "ready"]
    assert reasons == {None, "ImagePullBackOff"}
    assert sorted(states(lab)) == ["ready", "ready"]


def test_other_images_are_pulled_as_before(lab: VirtualCluster) -> None:
    set_faults(lab.store, images=["art", "shop"])
    deploy_web(lab, replicas=1, template=make_template("registry.example.com/shop/cart:v1"))

    assert places(lab) == {LOST: ["ready"]}
