"""VerticalPodAutoscalers, a custom resource: what they recommend for the containers of their target."""

import pytest
from rigs.clusters.apiserver import MERGE, STRATEGIC, ApiClient
from rigs.clusters.virtual_cluster import DEPLOYMENTS, VirtualCluster, deploy_web, make_template

from bot.demo.objects import Json
from bot.demo.quantity import parse_quantity

VPAS = "verticalpodautoscalers.autoscaling.k8s.io"
PATH = "/apis/autoscaling.k8s.io/v1/namespaces/shop/verticalpodautoscalers"
TARGET = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}


@pytest.fixture
def lab() -> VirtualCluster:
    return VirtualCluster()


def create_vpa_and_read_status(lab: VirtualCluster, **spec: object) -> Json:
    """Return the status after a minute."""
    lab.create(VPAS, {"metadata": {"name": "web"}, "spec": {"targetRef": TARGET, **spec}})
    lab.wait(61)
    return lab.status(VPAS, "web")


def test_vpa_recommends_from_the_last_days_usage(lab: VirtualCluster) -> None:
    deploy_web(lab, template=make_template(resources={"requests": {"cpu": "1", "memory": "2Gi"}}))

    status = create_vpa_and_read_status(lab)

    (recommendation,) = status["recommendation"]["containerRecommendations"]
    assert recommendation["containerName"] == "main"
    assert recommendation["target"] == recommendation["uncappedTarget"]
    for resource, least, most in (("cpu", "250m", "700m"), ("memory", "900Mi", "2Gi")):
        bounds = [parse_quantity(recommendation[name][resource]) for name in ("lowerBound", "target", "upperBound")]
        assert sorted(bounds) == bounds
        assert parse_quantity(least) < bounds[0]
        assert bounds[2] < parse_quantity(most)
    assert [(condition["type"], condition["status"]) for condition in status["conditions"]] == [
        ("RecommendationProvided", "True")
    ]


def test_vpa_stays_within_its_allowed_range(lab: VirtualCluster) -> None:
    deploy_web(lab, template=make_template(resources={"requests": {"cpu": "1", "memory": "2Gi"}}))
    policy = {"containerName": "*", "minAllowed": {"memory": "3Gi"}, "maxAllowed": {"cpu": "100m"}}

    status = create_vpa_and_read_status(lab, resourcePolicy={"containerPolicies": [policy]})

    (recommendation,) = status["recommendation"]["containerRecommendations"]
    assert recommendation["target"] == {"cpu": "100m", "memory": "3Gi"}
    assert recommendation["uncappedTarget"] != recommendation["target"]


def test_vpa_reports_missing_pods_until_some_exist(lab: VirtualCluster) -> None:
    status = create_vpa_and_read_status(lab)
    assert [condition["reason"] for condition in status["conditions"]] == ["NoPodsMatched"]

    deploy_web(lab)
    lab.wait(61)

    assert lab.status(VPAS, "web")["recommendation"]
    assert lab.get(DEPLOYMENTS, "web")["spec"]["template"]["spec"]["containers"][0]["resources"] == {}


async def test_vpa_is_a_custom_resource_and_takes_no_strategic_patch(api: ApiClient) -> None:
    made = await api.post(PATH, {"metadata": {"name": "web"}, "spec": {"targetRef": TARGET}})
    body = {"spec": {"updatePolicy": {"updateMode": "Off"}}}

    refused = await api.patch(f"{PATH}/web", body, STRATEGIC)
    merged = await api.patch(f"{PATH}/web", body, MERGE)

    assert made.code == 201
    assert refused.code == 415
    assert "strategic" not in refused.body["message"]
    assert merged.body["spec"]["updatePolicy"] == {"updateMode": "Off"}
