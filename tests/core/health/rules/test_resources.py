"""Volume claims, autoscalers, quotas and disruption budgets."""

from dataclasses import replace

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
from rigs.clusters.virtual_cluster import DEPLOYMENTS, NAMESPACE, VirtualCluster, deploy_web

from bot.core.health.assess import assess_cluster
from bot.core.health.grouping import group_problems
from bot.core.health.problem import Rule, Severity
from bot.demo.objects import Json


@pytest.fixture
def lab() -> VirtualCluster:
    lab = VirtualCluster()
    deploy_web(lab, "myapp:v1", replicas=3)
    lab.wait(3600)
    return lab


def make_object(name: str, kind: str, created: str = "2026-01-01T00:00:00Z") -> Json:
    return {"kind": kind, "metadata": {"name": name, "namespace": NAMESPACE, "creationTimestamp": created}}


# -- volume claims -----------------------------------------------------------------------------------------------------


def copy_with_claim(lab: VirtualCluster, phase: str, *, used: bool = True, **status: object) -> Objects:
    objects = copy_objects(lab.store)
    wanted = {"storageClassName": "fast", "resources": {"requests": {"storage": "20Gi"}}}
    claim = {**make_object("data", "PersistentVolumeClaim", format_time(lab.now)), "spec": wanted}
    objects["persistentvolumeclaims"] = [{**claim, "status": {"phase": phase, **status}}]
    for pod in objects["pods"] if used else ():
        pod["spec"]["volumes"] = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    return objects


def test_a_claim_that_pods_wait_for_counts_after_five_minutes_and_belongs_to_their_workload(
    lab: VirtualCluster,
) -> None:
    objects = copy_with_claim(lab, "Pending")
    why = 'storageclass.storage.k8s.io "fast" not found'
    objects["events"] = [
        make_event(objects["persistentvolumeclaims"][0], "ProvisioningFailed", why, format_time(lab.now))
    ]

    problem = assert_problem_begins(objects, Rule.CLAIM_UNBOUND, lab.now + 5 * MINUTE)

    assert problem.subject.label == "deploy/web"
    assert problem.sentence == f"Volume claim data has no volume: {why}."


def test_a_claim_that_waits_for_its_first_pod_is_no_problem(lab: VirtualCluster) -> None:
    assert not find_problems(copy_with_claim(lab, "Pending", used=False), lab.now + HOUR)


def test_a_claim_is_not_blamed_while_its_pod_finds_no_node(lab: VirtualCluster) -> None:
    objects = copy_with_claim(lab, "Pending")
    full = make_condition(
        "PodScheduled", "False", format_time(lab.now), "Unschedulable", "0/2 nodes: 2 Insufficient cpu."
    )
    for pod in objects["pods"]:
        pod["status"] = {"phase": "Pending", "conditions": [full]}

    assert Rule.CLAIM_UNBOUND not in find_problems(objects, lab.now + HOUR)


def test_a_lost_volume_is_critical_at_once(lab: VirtualCluster) -> None:
    assert find_problems(copy_with_claim(lab, "Lost"), lab.now)[Rule.CLAIM_UNBOUND].severity is Severity.CRITICAL


@pytest.mark.parametrize(
    ("kind", "minutes", "end"),
    [
        ("ControllerResizeError", 5, "quota exceeded."),
        ("FileSystemResizePending", 15, "it grows when its pod restarts."),
    ],
)
def test_a_volume_that_does_not_grow_says_why(lab: VirtualCluster, kind: str, minutes: int, end: str) -> None:
    claim_conditions = [make_condition(kind, "True", format_time(lab.now), "", "quota exceeded")]
    objects = copy_with_claim(lab, "Bound", capacity={"storage": "10Gi"}, conditions=claim_conditions)

    problem = assert_problem_begins(objects, Rule.CLAIM_RESIZE, lab.now + minutes * MINUTE)

    assert problem.sentence == f"Volume claim data has 10Gi instead of 20Gi: {end}"


def copy_with_failed_resize(lab: VirtualCluster, size: str) -> Objects:
    objects = copy_with_claim(lab, "Bound", capacity={"storage": size})
    claim = objects["persistentvolumeclaims"][0]
    objects["events"] = [make_event(claim, "VolumeResizeFailed", "no room", format_time(lab.now))]
    return objects


def test_a_failed_resize_is_found_by_its_events_alone(lab: VirtualCluster) -> None:
    problem = assert_problem_begins(copy_with_failed_resize(lab, "10Gi"), Rule.CLAIM_RESIZE, lab.now + 5 * MINUTE)

    assert problem.sentence == "Volume claim data has 10Gi instead of 20Gi: no room."


@pytest.mark.parametrize("size", ["20Gi", "20480Mi", "1Ti", ""])
def test_a_failed_resize_is_over_unless_the_claim_is_too_small(lab: VirtualCluster, size: str) -> None:
    assert not find_problems(copy_with_failed_resize(lab, size), lab.now + HOUR)


def test_a_resize_without_an_error_gets_an_hour(lab: VirtualCluster) -> None:
    resizing = make_condition("Resizing", "True", format_time(lab.now))
    objects = copy_with_claim(lab, "Bound", capacity={"storage": "10Gi"}, conditions=[resizing])

    assert_problem_begins(objects, Rule.CLAIM_RESIZE, lab.now + HOUR)


# -- autoscalers -------------------------------------------------------------------------------------------------------


def copy_with_autoscaler(lab: VirtualCluster, *conditions: Json, minimum: int = 1) -> Objects:
    objects = copy_objects(lab.store)
    spec = {"scaleTargetRef": {"kind": "Deployment", "name": "web"}, "minReplicas": minimum, "maxReplicas": 3}
    scaler = {**make_object("web", "HorizontalPodAutoscaler"), "spec": spec}
    objects["horizontalpodautoscalers"] = [{**scaler, "status": {"currentReplicas": 3, "conditions": list(conditions)}}]
    return objects


def test_an_autoscaler_at_its_maximum_is_a_remark_and_after_an_hour_a_warning(lab: VirtualCluster) -> None:
    limited = make_condition("ScalingLimited", "True", format_time(lab.now), "TooManyReplicas")

    problem = assert_problem_begins(
        copy_with_autoscaler(lab, limited), Rule.AUTOSCALER_AT_MAXIMUM, lab.now + 15 * MINUTE
    )

    assert (problem.severity, problem.subject.label) == (Severity.INFO, "deploy/web")
    assert problem.sentence == "Autoscaler web wants more than 3 pods, which is its maximum."
    later = find_problems(copy_with_autoscaler(lab, limited), lab.now + HOUR)
    assert later[Rule.AUTOSCALER_AT_MAXIMUM].severity is Severity.WARNING
    assert not find_problems(copy_with_autoscaler(lab, limited, minimum=3), lab.now + HOUR)


def test_an_autoscaler_without_metrics_counts_after_ten_minutes(lab: VirtualCluster) -> None:
    why = "unable to fetch metrics: the server is currently unable to handle the request (get pods.metrics.k8s.io)"
    inactive = make_condition("ScalingActive", "False", format_time(lab.now), "FailedGetResourceMetric", why)

    problem = assert_problem_begins(copy_with_autoscaler(lab, inactive), Rule.AUTOSCALER_BROKEN, lab.now + 10 * MINUTE)

    assert problem.sentence == f"Autoscaler web cannot scale: {why}."
    assert problem.shared_cause is not None
    assert problem.shared_cause.name == "metrics.k8s.io"


def test_the_autoscaler_of_a_workload_at_zero_is_no_problem(lab: VirtualCluster) -> None:
    objects = copy_with_autoscaler(lab, make_condition("AbleToScale", "False", format_time(lab.now), "FailedGetScale"))
    assert find_problems(objects, lab.now + HOUR)

    lab.change(DEPLOYMENTS, "web", replicas=0)
    lab.wait(60)
    objects["deployments"] = copy_objects(lab.store)["deployments"]

    assert not find_problems(objects, lab.now + HOUR)


# -- quotas and disruption budgets -------------------------------------------------------------------------------------


def test_a_quota_is_a_remark_at_nine_tenths_and_a_warning_once_it_has_refused_something(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    hard, used = {"pods": "10", "requests.cpu": "2", "services": "0"}, {"pods": "3", "requests.cpu": "1900m"}
    objects["resourcequotas"] = [{**make_object("compute", "ResourceQuota"), "status": {"hard": hard, "used": used}}]

    problem = find_problems(objects, lab.now)[Rule.QUOTA_NEARLY_FULL]

    assert (problem.severity, problem.subject.label) == (Severity.INFO, "resourcequota/compute")
    assert problem.sentence == "Quota compute has 1900m of 2 requests.cpu in use."

    refusal = 'pods "web-1" is forbidden: exceeded quota: compute, requested: requests.cpu=500m'
    made_by = {"kind": "ReplicaSet", "metadata": {"name": "web-57c8845d69", "namespace": NAMESPACE}}
    objects["events"] = [make_event(made_by, "FailedCreate", refusal, format_time(lab.now))]
    problem = assert_problem_begins(objects, Rule.QUOTA_FULL, lab.now + 15 * MINUTE)
    assert (problem.severity, problem.subject.label) == (Severity.WARNING, "deploy/web")


def copy_with_budget(lab: VirtualCluster, *, healthy: int, wanted: int, allowed: int, expected: int = 3) -> Objects:
    objects = copy_objects(lab.store)
    insufficient = make_condition("DisruptionAllowed", "False" if not allowed else "True", format_time(lab.now))
    counts = {"expectedPods": expected, "currentHealthy": healthy, "desiredHealthy": wanted}
    status = {**counts, "disruptionsAllowed": allowed, "conditions": [insufficient]}
    selector = {"matchExpressions": [{"key": "app", "operator": "In", "values": ["web"]}]}
    budget = {**make_object("web", "PodDisruptionBudget"), "spec": {"selector": selector}, "status": status}
    objects["poddisruptionbudgets"] = [budget]
    return objects


def test_a_disruption_budget_that_is_not_met_counts_after_a_quarter_of_an_hour(lab: VirtualCluster) -> None:
    objects = copy_with_budget(lab, healthy=1, wanted=2, allowed=0)

    problem = assert_problem_begins(objects, Rule.BUDGET_UNHEALTHY, lab.now + 15 * MINUTE)

    assert problem.subject.label == "deploy/web"
    assert problem.sentence == "Disruption budget web wants 2 healthy pods and has 1."
    assert not find_problems(copy_with_budget(lab, healthy=0, wanted=2, allowed=0, expected=0), lab.now + HOUR)


def test_a_disruption_budget_that_never_allows_a_drain_is_a_remark(lab: VirtualCluster) -> None:
    problem = find_problems(copy_with_budget(lab, healthy=3, wanted=3, allowed=0), lab.now)[Rule.BUDGET_BLOCKS_DRAINS]

    assert problem.severity is Severity.INFO
    assert not find_problems(copy_with_budget(lab, healthy=3, wanted=2, allowed=1), lab.now + HOUR)


@pytest.mark.parametrize(("used", "hard"), [("120", "100"), ("1", "0")])
def test_a_quota_that_is_exceeded_is_a_warning(lab: VirtualCluster, used: str, hard: str) -> None:
    objects = copy_objects(lab.store)
    status = {"hard": {"pods": hard, "services": "0"}, "used": {"pods": used, "services": "0"}}
    objects["resourcequotas"] = [make_object("team", "ResourceQuota") | {"status": status}]

    (problem,) = find_problems(objects, lab.now).values()

    assert (problem.rule, problem.severity, problem.title) == (
        Rule.QUOTA_EXCEEDED,
        Severity.WARNING,
        "quota is exceeded",
    )
    assert problem.sentence == f"Quota team has {used} of {hard} pods in use and allows no more."


def test_a_failed_volume_counts_after_five_minutes_and_a_released_one_never(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    status = {"phase": "Failed", "message": "no deleter", "lastPhaseTransitionTime": format_time(lab.now)}
    objects["persistentvolumes"] = [{"metadata": {"name": "data"}, "status": status}]

    problem = assert_problem_begins(objects, Rule.VOLUME_FAILED, lab.now + 5 * MINUTE)
    status["phase"] = "Released"

    assert problem.sentence == "Volume data has failed: no deleter."
    assert not find_problems(objects, lab.now + HOUR)


def test_an_autoscaler_that_does_not_get_its_replicas_counts_after_a_quarter_of_an_hour(lab: VirtualCluster) -> None:
    objects = copy_with_autoscaler(lab)
    status = objects["horizontalpodautoscalers"][0]["status"]
    status |= {"currentReplicas": 2, "desiredReplicas": 3, "lastScaleTime": format_time(lab.now)}

    problem = assert_problem_begins(objects, Rule.AUTOSCALER_MISMATCH, lab.now + 15 * MINUTE)
    status["currentReplicas"] = 3

    assert problem.sentence == "Autoscaler web wants 3 pods and has 2."
    assert not find_problems(objects, lab.now + HOUR)


def test_an_autoscaler_whose_replicas_are_set_back_counts_although_it_has_just_scaled(lab: VirtualCluster) -> None:
    objects = copy_with_autoscaler(lab)
    (scaler,) = objects["horizontalpodautoscalers"]
    scaler["status"] |= {"currentReplicas": 2, "desiredReplicas": 3, "lastScaleTime": format_time(lab.now)}
    event = make_event(scaler, "SuccessfulRescale", "New size: 3; reason: cpu", format_time(lab.now))
    objects["events"] = [event | {"count": 60, "firstTimestamp": format_time(lab.now - HOUR)}]

    assert (
        "another tool may set the replicas back" in find_problems(objects, lab.now)[Rule.AUTOSCALER_MISMATCH].sentence
    )


def test_an_api_that_is_down_is_one_incident_with_the_autoscalers_that_need_it(lab: VirtualCluster) -> None:
    now, message = format_time(lab.now), "the server is currently unable to handle it (get pods.metrics.k8s.io)"
    objects = copy_with_autoscaler(
        lab, make_condition("ScalingActive", "False", now, "FailedGetResourceMetric", message)
    )
    down = make_condition("Available", "False", now, "MissingEndpoints", "no addresses")
    objects["apiservices"] = [{"metadata": {"name": "v1beta1.metrics.k8s.io"}, "status": {"conditions": [down]}}]

    problem = assert_problem_begins(objects, Rule.API_UNAVAILABLE, lab.now + 5 * MINUTE)
    (group,) = group_problems(assess_cluster(build_snapshot(objects), lab.now + HOUR))

    assert problem.sentence == "The API v1beta1.metrics.k8s.io is not available: no addresses."
    assert (group.subject, [caused.subject.label for caused in group.caused]) == (problem.subject, ["deploy/web"])


def test_volumes_and_apis_that_may_not_be_listed_are_unassessed_without_a_complaint(lab: VirtualCluster) -> None:
    snapshot = replace(build_snapshot(copy_objects(lab.store)), volumes=None, api_services=None, claims=None)

    assessment = assess_cluster(snapshot, lab.now)

    assert {Rule.VOLUME_FAILED, Rule.API_UNAVAILABLE} <= assessment.unassessed.keys()
    assert assessment.missing_lists == ("claims",)
