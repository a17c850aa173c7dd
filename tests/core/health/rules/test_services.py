"""Services that reach no pod: which are problems, whose, and why."""

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    assert_problem_begins,
    build_snapshot,
    copy_objects,
    create_app,
    find_problems,
    format_time,
    make_condition,
)
from rigs.clusters.virtual_cluster import DEPLOYMENTS, VirtualCluster
from rigs.samples.traffic import make_ingress, make_served_cluster

from bot.core.health.assess import assess_cluster
from bot.core.health.grouping import group_problems
from bot.core.health.problem import Problem, Rule, Severity
from bot.demo.objects import Json

OPERATOR = [{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "name": "pg", "controller": True}]


@pytest.fixture
def lab() -> VirtualCluster:
    return make_served_cluster()


def add_service(lab: VirtualCluster, name: str, **spec: object) -> None:
    lab.create("services", {"metadata": {"name": name}, "spec": {"ports": [{"name": "http", "port": 80}], **spec}})
    lab.wait(1)


def change_service(lab: VirtualCluster, name: str = "web", **spec: object) -> None:
    lab.change("services", name, **spec)
    lab.wait(1)


def find_outage(lab: VirtualCluster, *ingresses: Json, hours: int = 1) -> Problem | None:
    objects = copy_objects(lab.store) | {"ingresses": list(ingresses)}
    return find_problems(objects, lab.now + hours * HOUR).get(Rule.NO_ENDPOINTS)


def test_a_service_whose_pods_cease_to_be_ready_is_one_incident_with_its_workload(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    for pod in objects["pods"]:
        pod["status"]["conditions"] = [make_condition("Ready", "False", format_time(lab.now))]
    objects["endpointslices"][0]["endpoints"] = []
    objects["deployments"][0]["status"] |= {"readyReplicas": 0, "availableReplicas": 0}

    problem = assert_problem_begins(objects, Rule.NO_ENDPOINTS, lab.now + 3 * MINUTE)
    groups = group_problems(assess_cluster(build_snapshot(objects), lab.now + HOUR))

    assert problem.sentence == "Service web does not answer: none of its pods is ready."
    assert [group.subject.label for group in groups] == ["deploy/web"]


def test_a_service_of_a_new_app_has_ten_minutes_for_its_first_ready_pod(lab: VirtualCluster) -> None:
    create_app(lab, "cart", "myapp:v-bad")
    add_service(lab, "cart", selector={"app": "cart"})
    lab.wait(5)

    assert Rule.NO_ENDPOINTS not in find_problems(copy_objects(lab.store), lab.now + 9 * MINUTE)
    assert Rule.NO_ENDPOINTS in find_problems(copy_objects(lab.store), lab.now + 11 * MINUTE)


def test_a_typo_in_a_selector_is_named_with_the_labels_of_the_pods(lab: VirtualCluster) -> None:
    change_service(lab, selector={"app": "wbe"})

    problem = find_outage(lab)

    assert (problem.severity, problem.subject.label) == (Severity.WARNING, "deploy/web")
    assert problem.sentence == (
        "Service web does not answer: no pod has the labels `app=wbe` that it selects. "
        "The pods of deploy/web have `app=web`."
    )
    assert find_outage(lab, make_ingress()).severity is Severity.CRITICAL
    assert find_outage(lab, hours=100).severity is Severity.WARNING


@pytest.mark.parametrize("selector", [{"app": "serach"}, {"app.kubernetes.io/name": "search"}, {"app": "search-v2"}])
def test_a_selector_that_nearly_matches_finds_its_workload_under_any_name(lab: VirtualCluster, selector: Json) -> None:
    create_app(lab, "search", "myapp:v1")
    add_service(lab, "finder", selector=selector)
    lab.wait(60)

    assert find_outage(lab).subject.label == "deploy/search"


def test_a_service_that_lost_its_workload_is_a_warning_and_after_a_day_a_remark(lab: VirtualCluster) -> None:
    for resource in (DEPLOYMENTS, "replicasets.apps", "pods"):
        for item in lab.store.list(resource):
            lab.delete(resource, item["metadata"]["name"])
    lab.wait(60)

    assert (find_outage(lab).severity, find_outage(lab).subject.label) == (Severity.WARNING, "service/web")
    assert find_outage(lab, hours=25).severity is Severity.INFO


def test_a_target_port_that_no_container_has_is_named(lab: VirtualCluster) -> None:
    change_service(lab, ports=[{"name": "http", "port": 80, "targetPort": "htpp"}])

    problem = find_outage(lab)

    assert (problem.severity, problem.subject.label) == (Severity.WARNING, "deploy/web")
    assert (
        problem.sentence == "Service web does not answer on port 80: no container of its pods has a port named `htpp`."
    )


def test_a_further_port_without_a_target_is_a_remark_unless_an_ingress_uses_it(lab: VirtualCluster) -> None:
    change_service(lab, ports=[{"name": "http", "port": 80}, {"name": "admin", "port": 90, "targetPort": "admin"}])

    assert find_outage(lab, make_ingress()).severity is Severity.INFO
    assert find_outage(lab, make_ingress(port={"number": 90})).severity is Severity.CRITICAL


def test_a_service_whose_workload_is_scaled_to_zero_is_no_problem(lab: VirtualCluster) -> None:
    lab.change(DEPLOYMENTS, "web", replicas=0)
    lab.wait(60)

    assert find_outage(lab, make_ingress()) is None


@pytest.mark.parametrize(
    "spec",
    [
        {"type": "ExternalName", "externalName": "db.example.com", "selector": {"app": "wbe"}},
        {},
        {"selector": {"app": "web", "role": "replica"}},
        {"selector": {"app": "web-2"}},
        {"selector": {"app": "not-installed"}},
        {"selector": {"component": "kube-scheduler"}, "clusterIP": "None"},
        {"selector": {"app": "web"}, "clusterIP": "None", "ports": [{"port": 80, "targetPort": "peer"}]},
    ],
)
def test_a_service_that_is_meant_to_reach_nothing_is_quiet(lab: VirtualCluster, spec: Json) -> None:
    add_service(lab, "other", **spec)

    assert find_outage(lab) is None


@pytest.mark.parametrize(("role", "titles"), [("replica", []), ("primary", ["no pod is the primary"])])
def test_an_operators_service_may_be_empty_unless_it_is_the_primarys(
    lab: VirtualCluster, role: str, titles: list[str]
) -> None:
    change_service(lab, selector={"app": "web", "role": role})
    objects = copy_objects(lab.store)
    objects["services"][0]["metadata"]["ownerReferences"] = OPERATOR

    assert [problem.title for problem in find_problems(objects, lab.now + HOUR).values()] == titles


def test_an_annotation_of_the_service_switches_the_rule_off(lab: VirtualCluster) -> None:
    change_service(lab, selector={"app": "wbe"})
    objects = copy_objects(lab.store)
    objects["services"][0]["metadata"]["annotations"] = {"steersman.dev/ignore": "no-endpoints"}

    assert not find_problems(objects, lab.now + HOUR)


@pytest.mark.parametrize(
    ("replicas", "selector"),
    [(0, {"app": "web", "active": "true"}), (2, {"statefulset.kubernetes.io/pod-name": "web-2"})],
)
def test_a_service_for_a_pod_that_was_scaled_away_is_quiet(lab: VirtualCluster, replicas: int, selector: Json) -> None:
    lab.change(DEPLOYMENTS, "web", replicas=replicas)
    change_service(lab, selector=selector)
    lab.wait(60)

    assert find_outage(lab, make_ingress()) is None
