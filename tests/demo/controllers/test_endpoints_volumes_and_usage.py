"""The objects around workloads: endpoints, load balancers, volumes and usage metrics."""

import pytest
from rigs.clusters.virtual_cluster import NAMESPACE, VirtualCluster, deploy_web, make_container, make_template

from bot.demo.controllers.usage import Measurements
from bot.demo.objects import Json, get_name
from bot.demo.status import Forbidden, Invalid

CLAIMS, CLASSES = "persistentvolumeclaims", "storageclasses.storage.k8s.io"


@pytest.fixture
def lab() -> VirtualCluster:
    return VirtualCluster()


# -- services ----------------------------------------------------------------------------------------------------------


def create_service(lab: VirtualCluster, **spec: object) -> None:
    ports = [{"port": 80, "targetPort": "http", "name": "web"}]
    lab.create("services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": ports, **spec}})
    lab.wait()


def test_endpoints_are_the_ready_pods_with_their_ports(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=2, template=make_template(ports=[{"name": "http", "containerPort": 8080}]))
    create_service(lab)
    (subset,) = lab.get("endpoints", "web")["subsets"]
    assert {entry["ip"] for entry in subset["addresses"]} == {pod["status"]["podIP"] for pod in lab.pods()}
    assert subset["ports"] == [{"name": "web", "port": 8080, "protocol": "TCP"}]
    (piece,) = lab.store.list("endpointslices.discovery.k8s.io", NAMESPACE)
    assert [entry["conditions"]["ready"] for entry in piece["endpoints"]] == [True, True]


def test_a_pod_that_is_not_ready_gets_no_traffic(lab: VirtualCluster) -> None:
    deploy_web(lab, "myapp:v-noready", replicas=1)
    create_service(lab)
    (subset,) = lab.get("endpoints", "web")["subsets"]
    assert "addresses" not in subset
    assert len(subset["notReadyAddresses"]) == 1


def test_endpoints_go_with_their_service(lab: VirtualCluster) -> None:
    create_service(lab)
    lab.delete("services", "web")
    lab.wait()
    assert lab.store.find("endpoints", NAMESPACE, "web") is None


def test_a_load_balancer_gets_an_address(lab: VirtualCluster) -> None:
    create_service(lab, type="LoadBalancer")
    (ingress,) = lab.status("services", "web")["loadBalancer"]["ingress"]
    assert ingress["hostname"].endswith(".elb.example.com")


# -- volumes -----------------------------------------------------------------------------------------------------------


def create_storage_class(lab: VirtualCluster, **more: object) -> None:
    lab.create(CLASSES, {"metadata": {"name": "fast"}, "provisioner": "ebs", **more}, namespace="")


def create_claim(lab: VirtualCluster, *, of: str = "fast") -> None:
    spec = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, "storageClassName": of}
    lab.create(CLAIMS, {"metadata": {"name": "data"}, "spec": spec})
    lab.wait()


def create_pod_with_claim(lab: VirtualCluster) -> None:
    volume = {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}
    lab.create("pods", {"metadata": {"name": "user"}, "spec": {"containers": [make_container()], "volumes": [volume]}})
    lab.wait()


def test_a_claim_is_bound_to_a_volume_made_for_it(lab: VirtualCluster) -> None:
    create_storage_class(lab)
    create_claim(lab)
    assert lab.status(CLAIMS, "data")["phase"] == "Bound"
    volume = lab.store.get("persistentvolumes", "", lab.get(CLAIMS, "data")["spec"]["volumeName"])
    assert (volume["status"]["phase"], volume["spec"]["claimRef"]["name"]) == ("Bound", "data")


def test_a_claim_of_a_class_that_is_not_there_says_so_and_is_bound_when_it_comes(lab: VirtualCluster) -> None:
    create_claim(lab)
    assert lab.status(CLAIMS, "data")["phase"] == "Pending"
    assert ("ProvisioningFailed", 'storageclass.storage.k8s.io "fast" not found') in lab.events("data")
    create_storage_class(lab)
    lab.wait()
    assert lab.status(CLAIMS, "data")["phase"] == "Bound"


def test_a_class_that_waits_binds_only_when_a_pod_comes(lab: VirtualCluster) -> None:
    create_storage_class(lab, volumeBindingMode="WaitForFirstConsumer")
    create_claim(lab)
    assert lab.status(CLAIMS, "data")["phase"] == "Pending"
    create_pod_with_claim(lab)
    assert lab.status(CLAIMS, "data")["phase"] == "Bound"
    assert lab.get("pods", "user")["status"]["phase"] == "Running"


def resize_claim(lab: VirtualCluster, size: str = "5Gi") -> None:
    lab.change(CLAIMS, "data", resources={"requests": {"storage": size}})
    lab.wait()


def test_a_claim_grows_at_once_when_a_pod_uses_it(lab: VirtualCluster) -> None:
    create_storage_class(lab, allowVolumeExpansion=True)
    create_claim(lab)
    create_pod_with_claim(lab)

    resize_claim(lab)

    status = lab.status(CLAIMS, "data")
    volume = lab.store.get("persistentvolumes", "", lab.get(CLAIMS, "data")["spec"]["volumeName"])
    assert status["capacity"] == volume["spec"]["capacity"] == {"storage": "5Gi"}
    assert "conditions" not in status
    assert "allocatedResourceStatuses" not in status
    expected_reasons = {"ExternalExpanding", "Resizing", "FileSystemResizeRequired", "FileSystemResizeSuccessful"}
    assert lab.reasons("data") >= expected_reasons
    assert "FileSystemResizeSuccessful" in lab.reasons("user")


def test_a_claim_that_grows_waits_for_a_pod_and_says_so(lab: VirtualCluster) -> None:
    create_storage_class(lab, allowVolumeExpansion=True)
    create_claim(lab)

    resize_claim(lab)

    status = lab.status(CLAIMS, "data")
    assert status["capacity"] == {"storage": "1Gi"}
    assert [condition["type"] for condition in status["conditions"]] == ["Resizing", "FileSystemResizePending"]
    assert status["conditions"][1]["message"].startswith("Waiting for user to (re-)start a pod")
    create_pod_with_claim(lab)
    assert lab.status(CLAIMS, "data")["capacity"] == {"storage": "5Gi"}


def test_second_claim_expansion_follows_the_first(lab: VirtualCluster) -> None:
    create_storage_class(lab, allowVolumeExpansion=True)
    create_claim(lab)
    resize_claim(lab, "5Gi")
    resize_claim(lab, "8Gi")

    create_pod_with_claim(lab)

    assert lab.status(CLAIMS, "data")["capacity"] == {"storage": "8Gi"}


def test_a_claim_cannot_grow_where_its_class_does_not_allow_it(lab: VirtualCluster) -> None:
    create_storage_class(lab)
    create_claim(lab)

    with pytest.raises(Forbidden, match="the storageclass that provisions the pvc must support resize"):
        resize_claim(lab)


def test_a_claim_without_a_volume_cannot_grow_and_none_shrinks(lab: VirtualCluster) -> None:
    create_claim(lab)
    with pytest.raises(Invalid, match="spec is immutable after creation"):
        resize_claim(lab)
    create_storage_class(lab, allowVolumeExpansion=True)
    lab.wait()

    with pytest.raises(Invalid, match="can not be less than"):
        resize_claim(lab, "512Mi")


def test_a_claim_that_is_deleted_stays_while_a_pod_uses_it(lab: VirtualCluster) -> None:
    create_storage_class(lab)
    create_claim(lab)
    create_pod_with_claim(lab)

    lab.delete(CLAIMS, "data")
    lab.wait()
    held = lab.store.find(CLAIMS, NAMESPACE, "data")
    lab.delete("pods", "user")
    lab.wait()

    assert held is not None
    assert lab.store.find(CLAIMS, NAMESPACE, "data") is None


@pytest.mark.parametrize(("policy", "left"), [("Delete", []), ("Retain", ["Released"])])
def test_volume_follows_its_reclaim_policy_when_its_claim_is_deleted(
    lab: VirtualCluster, policy: str, left: list[str]
) -> None:
    create_storage_class(lab, reclaimPolicy=policy)
    create_claim(lab)
    lab.delete(CLAIMS, "data")
    lab.wait()
    assert [volume["status"]["phase"] for volume in lab.store.list("persistentvolumes")] == left


# -- figures of use ----------------------------------------------------------------------------------------------------


def make_measurements(lab: VirtualCluster) -> Measurements:
    return Measurements(lambda: lab.now, lab.pods)


def deploy_with_requests(lab: VirtualCluster, replicas: int) -> None:
    deploy_web(lab, replicas=replicas, template=make_template(resources={"requests": {"cpu": "100m"}}))


def test_usage_is_deterministic_and_varies_within_the_requests(lab: VirtualCluster) -> None:
    deploy_with_requests(lab, 1)
    cpu_values = set()
    for _ in range(20):
        lab.wait(60)
        (used,) = make_measurements(lab).measure_pod(lab.pod()).values()
        assert make_measurements(lab).measure_pod(lab.pod()) == {"main": used}
        assert 25 <= used.cpu <= 60
        cpu_values.add(used.cpu)
    assert len(cpu_values) > 5


def test_a_pod_that_does_not_run_uses_nothing(lab: VirtualCluster) -> None:
    deploy_web(lab, "myapp:v-bad")
    assert make_measurements(lab).measure_pod(lab.pod()) == {}


def test_a_node_uses_what_its_pods_use_and_a_little_more(lab: VirtualCluster) -> None:
    deploy_with_requests(lab, 4)
    measured = make_measurements(lab)
    nodes: list[Json] = lab.store.list("nodes")
    for node in nodes:
        pods = [pod for pod in lab.pods() if pod["spec"]["nodeName"] == get_name(node)]
        assert measured.measure_node(node).cpu == 150 + sum(measured.measure_pod(pod)["main"].cpu for pod in pods)
