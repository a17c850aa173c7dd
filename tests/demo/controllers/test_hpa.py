"""HorizontalPodAutoscalers: what they do to their target, and how they say why."""

import pytest
from rigs.clusters.virtual_cluster import DEPLOYMENTS, NAMESPACE, VirtualCluster, deploy_web, make_template

from bot.demo.objects import Json
from bot.demo.printers import get_printer

HPAS = "horizontalpodautoscalers.autoscaling"
CPU = {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}}}
ASKED = {"requests": {"cpu": "100m", "memory": "128Mi"}}


@pytest.fixture
def lab() -> VirtualCluster:
    return VirtualCluster(nodes=4)


def deploy_with_resources(lab: VirtualCluster, replicas: int, image: str = "web:v1", resources: Json = ASKED) -> None:
    deploy_web(lab, replicas=replicas, template=make_template(image, resources=resources))


def create_autoscaler(
    lab: VirtualCluster, least: int, most: int, *, name: str = "web", target: str = "web", **more: object
) -> None:
    ref = {"apiVersion": "apps/v1", "kind": "Deployment", "name": target}
    spec = {"scaleTargetRef": ref, "minReplicas": least, "maxReplicas": most, **more}
    lab.create(HPAS, {"metadata": {"name": name}, "spec": spec})


def get_replicas(lab: VirtualCluster) -> int:
    replicas: int = lab.get(DEPLOYMENTS, "web")["spec"]["replicas"]
    return replicas


def track_replicas(lab: VirtualCluster, seconds: int) -> list[int]:
    """Let time pass and return the sizes that the deployment had, each once."""
    replica_counts = [get_replicas(lab)]
    for _ in range(seconds // 5):
        lab.wait(5)
        if get_replicas(lab) != replica_counts[-1]:
            replica_counts.append(get_replicas(lab))
    return replica_counts


def read_condition(lab: VirtualCluster, kind: str) -> tuple[str, str]:
    """Return the status and the reason of a condition."""
    condition = lab.condition(HPAS, "web", kind)
    assert condition is not None
    return condition[:2]


# -- bounds ------------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize(("wished", "kept"), [(1, 3), (3, 3), (5, 5), (9, 6)])
def test_hpa_brings_replicas_back_into_its_bounds(lab: VirtualCluster, wished: int, kept: int) -> None:
    deploy_with_resources(lab, 4)
    create_autoscaler(lab, 3, 6)
    lab.wait(30)

    lab.change(DEPLOYMENTS, "web", replicas=wished)
    lab.wait(60)

    assert get_replicas(lab) == len(lab.pods()) == kept
    if wished != kept:
        bound = "below Spec.MinReplicas" if wished < kept else "above Spec.MaxReplicas"
        reason = f"New size: {kept}; reason: Current number of replicas {bound}"
        assert ("SuccessfulRescale", reason) in lab.events("web")


def test_zero_replicas_disable_the_hpa(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 3)
    create_autoscaler(lab, 2, 6)

    lab.change(DEPLOYMENTS, "web", replicas=0)
    lab.wait(40)

    assert lab.pods() == []
    assert read_condition(lab, "ScalingActive") == ("False", "ScalingDisabled")


# -- metrics -----------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("percent", [30, 55, 80, 150])
def test_default_traffic_matches_any_hpa_target(lab: VirtualCluster, percent: int) -> None:
    deploy_with_resources(lab, 3)
    target = {"type": "Utilization", "averageUtilization": percent}
    create_autoscaler(lab, 2, 6, metrics=[{"type": "Resource", "resource": {"name": "cpu", "target": target}}])

    assert track_replicas(lab, 900) == [3]

    status = lab.status(HPAS, "web")
    (metric,) = status["currentMetrics"]
    assert (status["currentReplicas"], status["desiredReplicas"]) == (3, 3)
    assert abs(metric["resource"]["current"]["averageUtilization"] - percent) <= percent / 10
    assert read_condition(lab, "ScalingActive") == ("True", "ValidMetricFound")
    assert read_condition(lab, "AbleToScale") == ("True", "ReadyForNewScale")
    assert read_condition(lab, "ScalingLimited") == ("False", "DesiredWithinRange")


def test_a_busy_version_gets_more_pods_until_there_are_enough_or_too_many(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 3)
    create_autoscaler(lab, 2, 10)
    lab.wait(60)

    lab.image(DEPLOYMENTS, "web", "web:v2-busy")

    assert track_replicas(lab, 120) == [3, 6, 10]
    above = "cpu resource utilization (percentage of request) above target"
    assert ("SuccessfulRescale", f"New size: 6; reason: {above}") in lab.events("web")
    assert read_condition(lab, "ScalingLimited") == ("True", "TooManyReplicas")
    assert lab.get(HPAS, "web")["status"]["lastScaleTime"]


def test_an_idle_version_loses_pods_after_five_minutes(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 6)
    create_autoscaler(lab, 2, 10)
    lab.wait(60)

    lab.image(DEPLOYMENTS, "web", "web:v2-idle")

    assert track_replicas(lab, 240) == [6]
    assert read_condition(lab, "AbleToScale") == ("True", "ScaleDownStabilized")
    assert track_replicas(lab, 240) == [6, 2]
    assert ("SuccessfulRescale", "New size: 2; reason: All metrics below target") in lab.events("web")


def test_highest_metric_decides_the_replicas(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 3, "web:v1-busy")
    memory = {"name": "memory", "target": {"type": "AverageValue", "averageValue": "100Mi"}}
    inner = {"name": "cpu", "container": "main", "target": {"type": "Utilization", "averageUtilization": 50}}
    metrics = [{"type": "Resource", "resource": memory}, {"type": "ContainerResource", "containerResource": inner}]
    create_autoscaler(lab, 3, 5, metrics=metrics)

    assert track_replicas(lab, 60) == [3, 5]

    lab.wait(60)
    kinds = [metric["type"] for metric in lab.status(HPAS, "web")["currentMetrics"]]
    assert kinds == ["Resource", "ContainerResource"]
    reason = "New size: 5; reason: cpu container resource utilization (percentage of request) above target"
    assert ("SuccessfulRescale", reason) in lab.events("web")


# -- what keeps it back ------------------------------------------------------------------------------------------------


def make_scaling_rules(**more: object) -> Json:
    return {"policies": [{"type": "Pods", "value": 1, "periodSeconds": 60}], **more}


def test_scaling_policy_adds_one_pod_a_minute(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 2, "web:v1-busy")
    create_autoscaler(lab, 2, 8, behavior={"scaleUp": make_scaling_rules()})

    assert track_replicas(lab, 45) == [2, 3]
    assert read_condition(lab, "ScalingLimited") == ("True", "ScaleUpLimit")
    assert track_replicas(lab, 60) == [3, 4]


def test_scale_down_has_its_own_policy_and_window(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 6, "web:v1-idle")
    create_autoscaler(lab, 2, 8, behavior={"scaleDown": make_scaling_rules(stabilizationWindowSeconds=0)})

    assert track_replicas(lab, 45) == [6, 5]
    assert read_condition(lab, "ScalingLimited") == ("True", "ScaleDownLimit")


def test_one_direction_can_be_switched_off(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 6, "web:v1-idle")
    create_autoscaler(lab, 2, 8, behavior={"scaleDown": {"selectPolicy": "Disabled", "stabilizationWindowSeconds": 0}})

    assert track_replicas(lab, 600) == [6]


def test_the_smallest_change_can_be_chosen(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 4, "web:v1-busy")
    policies = [
        {"type": "Percent", "value": 25, "periodSeconds": 600},
        {"type": "Pods", "value": 3, "periodSeconds": 600},
    ]
    create_autoscaler(lab, 2, 9, behavior={"scaleUp": {"selectPolicy": "Min", "policies": policies}})

    assert track_replicas(lab, 300) == [4, 5]


def test_growth_waits_for_its_window_too(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 2)
    create_autoscaler(lab, 2, 8, behavior={"scaleUp": {"stabilizationWindowSeconds": 120}})
    lab.wait(60)

    lab.image(DEPLOYMENTS, "web", "web:v2-busy")

    assert track_replicas(lab, 90) == [2]
    assert read_condition(lab, "AbleToScale") == ("True", "ScaleUpStabilized")
    assert track_replicas(lab, 90)[:2] == [2, 4]


# -- what goes wrong ---------------------------------------------------------------------------------------------------


def test_hpa_reports_a_missing_target(lab: VirtualCluster) -> None:
    create_autoscaler(lab, 2, 6, target="gone")
    lab.wait(20)

    able = lab.condition(HPAS, "web", "AbleToScale")
    assert able is not None
    assert able[:2] == ("False", "FailedGetScale")
    assert 'deployments.apps "gone" not found' in able[2]


def test_without_requests_there_is_no_percentage(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 3, resources={})
    create_autoscaler(lab, 2, 6)
    lab.wait(60)

    active = lab.condition(HPAS, "web", "ScalingActive")
    assert active is not None
    assert active[:2] == ("False", "FailedGetResourceMetric")
    assert "missing request for cpu in container main of Pod web-" in active[2]
    assert "FailedComputeMetricsReplicas" in lab.reasons("web")


def test_unavailable_metric_does_not_block_scale_up(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 3, "web:v1-busy")
    wanted = {"metric": {"name": "requests"}, "target": {"type": "AverageValue", "averageValue": "10"}}
    create_autoscaler(lab, 2, 5, metrics=[{"type": "Pods", "pods": wanted}, CPU])

    assert track_replicas(lab, 60) == [3, 5]
    assert "FailedGetPodsMetric" in lab.reasons("web")


TEN = {"type": "AverageValue", "averageValue": "10"}
QUEUE = {"kind": "Service", "apiVersion": "v1", "name": "queue"}


@pytest.mark.parametrize(
    ("metric", "column", "why"),
    [
        ({"type": "Pods", "pods": {"metric": {"name": "rate"}, "target": TEN}}, "/10", "unable to get metric rate: "),
        (
            {"type": "Object", "object": {"describedObject": QUEUE, "metric": {"name": "length"}, "target": TEN}},
            "/10 (avg)",
            f"unable to get metric length: Service on {NAMESPACE} queue/",
        ),
        (
            {"type": "External", "external": {"metric": {"name": "calls"}, "target": {"type": "Value", "value": "10"}}},
            "/10",
            f"unable to get external metric {NAMESPACE}/calls/nil: ",
        ),
    ],
)
def test_unavailable_metric_is_named(lab: VirtualCluster, metric: Json, column: str, why: str) -> None:
    deploy_with_resources(lab, 3)
    create_autoscaler(lab, 2, 5, metrics=[metric])
    lab.wait(20)

    active = lab.condition(HPAS, "web", "ScalingActive")
    assert active is not None
    assert active[:2] == ("False", f"FailedGet{metric['type']}Metric")
    assert f"the HPA was unable to compute the replica count: {why}" in active[2]
    row = get_printer(HPAS).build_cells(lab.get(HPAS, "web"), lab.store.now)
    assert row[2] == f"<unknown>{column}"


@pytest.mark.parametrize(
    ("version", "kind", "why"),
    [
        ("apps/v1", "DaemonSet", "the server could not find the requested resource"),
        ("example.org/v1", "Thing", 'no matches for kind "Thing" in group "example.org"'),
    ],
)
def test_kind_without_scale_is_no_valid_target(lab: VirtualCluster, version: str, kind: str, why: str) -> None:
    ref = {"apiVersion": version, "kind": kind, "name": "web"}
    create_autoscaler(lab, 2, 5, scaleTargetRef=ref)
    lab.wait(20)

    assert ("FailedGetScale", why) in lab.events("web")


def test_two_hpas_for_the_same_pods_do_nothing(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 3, "web:v1-busy")
    create_autoscaler(lab, 2, 6)
    create_autoscaler(lab, 2, 9, name="other")
    lab.wait(60)

    assert get_replicas(lab) == 3
    active = lab.condition(HPAS, "web", "ScalingActive")
    assert active is not None
    assert active[:2] == ("False", "AmbiguousSelector")
    assert active[2].startswith("pods by selector app=web are controlled by multiple HPAs: [")


def test_hpa_owns_the_replicas_after_scaling(lab: VirtualCluster) -> None:
    deploy_with_resources(lab, 1)
    create_autoscaler(lab, 2, 6)
    lab.wait(40)

    (entry,) = lab.get(DEPLOYMENTS, "web")["metadata"]["managedFields"]
    assert (entry["manager"], entry["subresource"]) == ("kube-controller-manager", "scale")
    assert entry["fieldsV1"] == {"f:spec": {"f:replicas": {}}}
    assert lab.store.find(HPAS, NAMESPACE, "web") is not None
