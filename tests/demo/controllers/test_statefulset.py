"""StatefulSets: names, order, claims, partitions and revisions."""

import pytest
from rigs.clusters.virtual_cluster import NAMESPACE, REVISIONS, STATEFUL, VirtualCluster, make_workload

from bot.demo.changes import StoreSubscription
from bot.demo.objects import get_labels, get_name


@pytest.fixture
def lab() -> VirtualCluster:
    return VirtualCluster()


def start_stateful_set(lab: VirtualCluster, **spec: object) -> None:
    lab.create(STATEFUL, make_workload(serviceName="web", **spec))
    lab.wait()


def read_pod_images(lab: VirtualCluster) -> dict[str, str]:
    return {get_name(pod): pod["spec"]["containers"][0]["image"] for pod in lab.pods()}


def read_revision_numbers(lab: VirtualCluster) -> dict[str, int]:
    return {get_name(revision): revision["revision"] for revision in lab.store.list(REVISIONS, NAMESPACE)}


def list_pods_in_event_order(changes: StoreSubscription, kind: str) -> list[str]:
    return [
        get_name(store_event.object)
        for store_event in changes.drain()
        if store_event.resource == "pods" and store_event.type == kind
    ]


def test_pods_come_one_after_the_other_each_when_the_one_before_is_ready(lab: VirtualCluster) -> None:
    lab.create(STATEFUL, make_workload(serviceName="web", replicas=3))
    lab.wait(0.2)
    assert list(read_pod_images(lab)) == ["web-0"]
    lab.wait(2)
    assert list(read_pod_images(lab)) == ["web-0", "web-1"]
    lab.wait()
    assert list(read_pod_images(lab)) == ["web-0", "web-1", "web-2"]
    status = lab.status(STATEFUL, "web")
    assert status["currentRevision"] == status["updateRevision"]
    assert (status["readyReplicas"], status["currentReplicas"], status["availableReplicas"]) == (3, 3, 3)


def test_parallel_pods_come_all_at_once(lab: VirtualCluster) -> None:
    lab.create(STATEFUL, make_workload(serviceName="web", replicas=3, podManagementPolicy="Parallel"))
    lab.wait(0.2)
    assert len(read_pod_images(lab)) == 3


def test_a_pod_knows_its_number_its_revision_and_its_service(lab: VirtualCluster) -> None:
    start_stateful_set(lab, replicas=1)
    pod = lab.pod()
    assert (pod["spec"]["hostname"], pod["spec"]["subdomain"]) == ("web-0", "web")
    assert get_labels(pod) == {
        "app": "web",
        "statefulset.kubernetes.io/pod-name": "web-0",
        "apps.kubernetes.io/pod-index": "0",
        "controller-revision-hash": lab.status(STATEFUL, "web")["currentRevision"],
    }


def test_scaling_down_takes_the_highest_first(lab: VirtualCluster) -> None:
    start_stateful_set(lab, replicas=4)
    changes = lab.store.subscribe()
    lab.change(STATEFUL, "web", replicas=1)
    lab.wait()
    assert list_pods_in_event_order(changes, "DELETED") == ["web-3", "web-2", "web-1"]


def test_an_update_goes_from_the_highest_to_the_lowest(lab: VirtualCluster) -> None:
    start_stateful_set(lab, replicas=3)
    changes = lab.store.subscribe()
    lab.image(STATEFUL, "web", "myapp:v2")
    lab.wait()
    assert list_pods_in_event_order(changes, "DELETED") == ["web-2", "web-1", "web-0"]
    assert set(read_pod_images(lab).values()) == {"myapp:v2"}
    status = lab.status(STATEFUL, "web")
    assert status["currentRevision"] == status["updateRevision"]
    assert status["updatedReplicas"] == 3


def test_partition_keeps_lower_pods_unchanged_even_when_recreated(lab: VirtualCluster) -> None:
    strategy = {"type": "RollingUpdate", "rollingUpdate": {"partition": 2}}
    start_stateful_set(lab, replicas=3, updateStrategy=strategy)
    lab.image(STATEFUL, "web", "myapp:v2")
    lab.wait()
    assert read_pod_images(lab) == {"web-0": "myapp:v1", "web-1": "myapp:v1", "web-2": "myapp:v2"}
    status = lab.status(STATEFUL, "web")
    assert (status["currentReplicas"], status["updatedReplicas"]) == (2, 1)
    assert status["currentRevision"] != status["updateRevision"]
    lab.delete("pods", "web-1")
    lab.wait()
    assert read_pod_images(lab)["web-1"] == "myapp:v1"


def test_on_delete_waits_until_the_pod_is_deleted(lab: VirtualCluster) -> None:
    start_stateful_set(lab, replicas=2, updateStrategy={"type": "OnDelete"})
    lab.image(STATEFUL, "web", "myapp:v2")
    lab.wait()
    assert set(read_pod_images(lab).values()) == {"myapp:v1"}
    lab.delete("pods", "web-0")
    lab.wait()
    assert read_pod_images(lab) == {"web-0": "myapp:v2", "web-1": "myapp:v1"}


def test_a_broken_update_stops_at_the_first_pod_and_an_undo_alone_does_not_heal_it(lab: VirtualCluster) -> None:
    start_stateful_set(lab, replicas=3)
    lab.image(STATEFUL, "web", "myapp:v-bad")
    lab.wait()
    assert read_pod_images(lab) == {"web-0": "myapp:v1", "web-1": "myapp:v1", "web-2": "myapp:v-bad"}
    lab.image(STATEFUL, "web", "myapp:v1")
    lab.wait()
    assert read_pod_images(lab)["web-2"] == "myapp:v-bad"  # the known limitation of OrderedReady
    lab.delete("pods", "web-2")
    lab.wait()
    assert set(read_pod_images(lab).values()) == {"myapp:v1"}


def test_a_template_that_was_there_before_gets_the_highest_number_again(lab: VirtualCluster) -> None:
    start_stateful_set(lab, replicas=1)
    (first,) = read_revision_numbers(lab)
    lab.image(STATEFUL, "web", "myapp:v2")
    lab.wait()
    lab.image(STATEFUL, "web", "myapp:v1")
    lab.wait()
    assert sorted(read_revision_numbers(lab).values()) == [2, 3]
    assert read_revision_numbers(lab)[first] == 3
    assert lab.status(STATEFUL, "web")["updateRevision"] == first


def test_a_revision_holds_the_template_as_a_patch_that_replaces(lab: VirtualCluster) -> None:
    start_stateful_set(lab, replicas=1)
    (controller_revision,) = lab.store.list(REVISIONS, NAMESPACE)
    held = controller_revision["data"]["spec"]["template"]
    assert held["$patch"] == "replace"
    assert held["spec"]["containers"][0]["image"] == "myapp:v1"
    assert controller_revision["metadata"]["ownerReferences"][0]["controller"] is True


def test_old_revisions_beyond_the_limit_go(lab: VirtualCluster) -> None:
    start_stateful_set(lab, replicas=1, revisionHistoryLimit=1)
    for number in range(2, 6):
        lab.image(STATEFUL, "web", f"myapp:v{number}")
        lab.wait()
    assert sorted(read_revision_numbers(lab).values()) == [4, 5]


def test_each_pod_has_a_claim_of_its_own_that_outlives_it(lab: VirtualCluster) -> None:
    lab.create("storageclasses.storage.k8s.io", {"metadata": {"name": "fast"}, "provisioner": "x"}, namespace="")
    claim = {
        "metadata": {"name": "data"},
        "spec": {
            "accessModes": ["ReadWriteOnce"],
            "storageClassName": "fast",
            "resources": {"requests": {"storage": "1Gi"}},
        },
    }
    start_stateful_set(lab, replicas=2, volumeClaimTemplates=[claim])
    lab.change(STATEFUL, "web", replicas=1)
    lab.wait()
    claims = lab.store.list("persistentvolumeclaims", NAMESPACE)
    assert [(get_name(claim), claim["status"]["phase"]) for claim in claims] == [
        ("data-web-0", "Bound"),
        ("data-web-1", "Bound"),
    ]
    assert lab.pod()["spec"]["volumes"] == [{"name": "data", "persistentVolumeClaim": {"claimName": "data-web-0"}}]


def start_with_claim(lab: VirtualCluster, claim_spec: dict[str, object], **spec: object) -> None:
    default = {"name": "standard", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}}
    lab.create("storageclasses.storage.k8s.io", {"metadata": default, "provisioner": "x"}, namespace="")
    size = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    claim = {"metadata": {"name": "data", "annotations": {"backup": "daily"}}, "spec": size | claim_spec}
    start_stateful_set(lab, replicas=1, volumeClaimTemplates=[claim], **spec)


@pytest.mark.parametrize(
    ("claim_spec", "storage_class", "phase"),
    [({}, "standard", "Bound"), ({"storageClassName": ""}, "", "Pending"), ({"storageClassName": "x"}, "x", "Pending")],
)
def test_claim_gets_the_default_class_only_if_it_names_none(
    lab: VirtualCluster, claim_spec, storage_class, phase
) -> None:
    start_with_claim(lab, claim_spec)

    claim = lab.get("persistentvolumeclaims", "data-web-0")
    assert (claim["spec"]["storageClassName"], claim["status"]["phase"]) == (storage_class, phase)
    assert claim["metadata"]["annotations"]["backup"] == "daily"


def test_claim_stays_while_its_pod_uses_it(lab: VirtualCluster) -> None:
    start_with_claim(lab, {})

    lab.delete("persistentvolumeclaims", "data-web-0")
    lab.wait()

    assert lab.get("persistentvolumeclaims", "data-web-0")["metadata"]["deletionTimestamp"]


@pytest.mark.parametrize(("policy", "owners"), [("Delete", ["web"]), ("Retain", [])])
def test_claim_belongs_to_the_set_if_its_policy_says_so(lab: VirtualCluster, policy: str, owners: list[str]) -> None:
    start_with_claim(lab, {}, persistentVolumeClaimRetentionPolicy={"whenDeleted": policy})

    meta = lab.get("persistentvolumeclaims", "data-web-0")["metadata"]
    assert [owner["name"] for owner in meta.get("ownerReferences", ())] == owners
