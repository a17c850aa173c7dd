"""ReplicaSets: keeping the count, whom they give up first, and what they say when the server refuses."""

from datetime import UTC, datetime

import pytest
from rigs.clusters.virtual_cluster import (
    DEPLOYMENTS,
    NAMESPACE,
    SETS,
    VirtualCluster,
    deploy_web,
    make_template,
    make_workload,
)

from bot.demo.controllers.podstate import sort_for_deletion
from bot.demo.objects import Json, get_name


@pytest.fixture
def lab() -> VirtualCluster:
    return VirtualCluster()


def create_quota(lab: VirtualCluster, pods: str) -> None:
    lab.create("resourcequotas", {"metadata": {"name": "small"}, "spec": {"hard": {"pods": pods}}})


def test_full_quota_is_reported_as_an_event_and_on_the_deployment(lab: VirtualCluster) -> None:
    create_quota(lab, "2")
    lab.create(DEPLOYMENTS, make_workload(replicas=3))
    lab.wait()
    (replica_set,) = lab.store.list(SETS, NAMESPACE)
    assert len(lab.pods()) == 2
    failures = [message for reason, message in lab.events(get_name(replica_set)) if reason == "FailedCreate"]
    assert failures
    assert "exceeded quota: small, requested: pods=1, used: pods=2, limited: pods=2" in failures[0]
    condition = lab.condition(SETS, get_name(replica_set), "ReplicaFailure")
    assert condition is not None
    assert condition[:2] == ("True", "FailedCreate")
    assert lab.condition(DEPLOYMENTS, "web", "ReplicaFailure") == condition


def test_when_the_quota_grows_the_rest_is_made_and_the_failure_is_gone(lab: VirtualCluster) -> None:
    create_quota(lab, "2")
    lab.create(DEPLOYMENTS, make_workload(replicas=3))
    lab.wait()
    lab.store.delete("resourcequotas", NAMESPACE, "small")
    lab.wait()
    assert len(lab.pods()) == 3
    assert lab.condition(DEPLOYMENTS, "web", "ReplicaFailure") is None


def test_a_matching_pod_without_an_owner_is_counted_instead_of_a_new_one(lab: VirtualCluster) -> None:
    lab.create("pods", {"metadata": {"name": "stray", "labels": {"app": "web"}}, "spec": make_template()["spec"]})
    lab.create(SETS, make_workload(replicas=1))
    lab.wait()
    assert [get_name(pod) for pod in lab.pods()] == ["stray"]
    assert lab.pod()["metadata"]["ownerReferences"][0]["kind"] == "ReplicaSet"


def test_scaling_down_gives_up_the_pods_that_are_not_ready(lab: VirtualCluster) -> None:
    deploy_web(lab, "myapp:v1", replicas=2)
    lab.change(DEPLOYMENTS, "web", replicas=4)
    lab.wait(0.3)
    lab.change(DEPLOYMENTS, "web", replicas=2)
    lab.wait()
    assert len(lab.pods()) == 2
    assert all(pod["metadata"]["creationTimestamp"] == "2026-11-23T09:00:00Z" for pod in lab.pods())


def make_pod(
    name: str, *, ready: bool = True, node: str = "a", since: int = 0, restarts: int = 0, cost: int = 0
) -> Json:
    at = datetime(2026, 1, 1, 0, since, tzinfo=UTC).isoformat()
    return {
        "metadata": {
            "name": name,
            "creationTimestamp": "2026-01-01T00:00:00Z",
            "annotations": {"controller.kubernetes.io/pod-deletion-cost": str(cost)},
        },
        "spec": {"nodeName": node},
        "status": {
            "phase": "Running" if node else "Pending",
            "conditions": [{"type": "Ready", "status": "True" if ready else "False", "lastTransitionTime": at}],
            "containerStatuses": [{"restartCount": restarts}],
        },
    }


@pytest.mark.parametrize(
    ("first", "second"),
    [
        (make_pod("unplaced", node=""), make_pod("placed")),
        (make_pod("unready", ready=False), make_pod("ready")),
        (make_pod("cheap", cost=-5), make_pod("dear", cost=5)),
        (make_pod("doubled", node="full"), make_pod("lonely", node="a")),
        (make_pod("younger", since=9), make_pod("older", since=1)),
        (make_pod("restarted", restarts=3), make_pod("steady")),
    ],
    ids=lambda replica_set: get_name(replica_set),
)
def test_scale_down_ranks_pods_for_deletion(first: Json, second: Json) -> None:
    neighbours = {"full": 3, "a": 1}
    assert sort_for_deletion([second, first], neighbours) == [first, second]
    assert sort_for_deletion([first, second], neighbours) == [first, second]
