"""Ingresses, load balancers and certificates."""

import json
from datetime import timedelta

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    SECOND,
    assert_problem_begins,
    copy_objects,
    find_problems,
    format_time,
    make_condition,
)
from rigs.clusters.virtual_cluster import NAMESPACE, VirtualCluster
from rigs.samples.traffic import make_ingress, make_served_cluster

from bot.core.health.problem import Rule, Severity
from bot.demo.objects import Json

DAY = timedelta(days=1)


@pytest.fixture
def lab() -> VirtualCluster:
    return make_served_cluster()


@pytest.mark.parametrize(
    ("backend", "missing"),
    [
        (make_ingress("shop"), "service shop"),
        (make_ingress(port={"number": 8080}), "port 8080 of service web"),
        (make_ingress(port={"name": "https"}), "port https of service web"),
    ],
)
def test_an_ingress_to_what_does_not_exist_names_the_path_and_what_is_missing(
    lab: VirtualCluster, backend: Json, missing: str
) -> None:
    objects = copy_objects(lab.store)
    objects["ingresses"] = [backend]

    problem = find_problems(objects, lab.now)[Rule.INGRESS_BROKEN]

    assert problem.sentence == f"Ingress shop sends shop.example.com/cart to {missing}, which does not exist."
    backend["metadata"]["creationTimestamp"] = format_time(lab.now)
    assert_problem_begins(objects, Rule.INGRESS_BROKEN, lab.now + 2 * MINUTE)


@pytest.mark.parametrize("port", [{"name": "http"}, {"number": 80}])
def test_an_ingress_may_name_a_port_or_its_number(lab: VirtualCluster, port: Json) -> None:
    objects = copy_objects(lab.store)
    objects["ingresses"] = [make_ingress(port=port)]

    assert not find_problems(objects, lab.now)


def test_an_ingress_that_cuts_off_a_running_workload_is_its_critical_problem(lab: VirtualCluster) -> None:
    wrong_port, no_service, leftover = (copy_objects(lab.store) for _ in range(3))
    wrong_port["ingresses"] = [make_ingress(port={"number": 81})]
    no_service |= {"ingresses": [make_ingress()], "services": []}
    leftover["ingresses"] = [make_ingress("gone")]

    problems = [find_problems(objects, lab.now)[Rule.INGRESS_BROKEN] for objects in (wrong_port, no_service, leftover)]

    assert [(problem.subject.label, problem.severity) for problem in problems] == [
        ("deploy/web", Severity.CRITICAL),
        ("deploy/web", Severity.CRITICAL),
        ("ingress/shop", Severity.WARNING),
    ]


def make_forward_action(service: str, weight: int = 100) -> str:
    groups = [{"serviceName": service, "servicePort": 80, "weight": weight}, {"targetGroupARN": "arn:aws:x"}]
    return json.dumps({"type": "forward", "forwardConfig": {"targetGroups": groups}})


@pytest.mark.parametrize(
    ("action", "missing"),
    [
        ('{"type": "redirect"}', ""),
        ("{not json", ""),
        (make_forward_action("web"), ""),
        (make_forward_action("canary", weight=0), ""),
        (make_forward_action("canary"), "service canary"),
        ("", "the ALB action act"),
    ],
)
def test_an_alb_action_is_judged_by_the_services_that_it_forwards_to(
    lab: VirtualCluster, action: str, missing: str
) -> None:
    objects = copy_objects(lab.store)
    objects["ingresses"] = [make_ingress("act", {"name": "use-annotation"})]
    objects["ingresses"][0]["metadata"]["annotations"] = {"alb.ingress.kubernetes.io/actions.act": action}

    values = [problem.values for problem in find_problems(objects, lab.now).values()]

    assert values == ([(("shop.example.com/cart", missing),)] if missing else [])


@pytest.mark.parametrize(
    "metadata",
    [
        {"annotations": {"nginx.ingress.kubernetes.io/permanent-redirect": "https://example.com"}},
        {"annotations": {"steersman.dev/ignore": "ingress-broken"}},
        {"deletionTimestamp": "2026-01-02T00:00:00Z"},
    ],
)
def test_an_ingress_that_redirects_is_ignored_or_is_deleted_needs_no_service(
    lab: VirtualCluster, metadata: Json
) -> None:
    objects = copy_objects(lab.store) | {"ingresses": [make_ingress()], "services": []}
    objects["ingresses"][0]["metadata"] |= metadata

    assert find_problems(objects, lab.now).keys() <= {Rule.FINALIZER_STUCK}


def test_a_load_balancer_without_an_address_counts_after_ten_minutes(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    objects["services"][0]["metadata"]["creationTimestamp"] = format_time(lab.now)
    objects["services"][0]["spec"]["type"] = "LoadBalancer"

    assert assert_problem_begins(objects, Rule.NO_ADDRESS, lab.now + 10 * MINUTE).subject.label == "service/web"


def test_an_ingress_without_an_address_counts_only_if_others_of_its_class_have_one(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    objects["ingresses"] = [make_ingress()]
    assert not find_problems(objects, lab.now)

    other = make_ingress()
    other["metadata"]["name"] = "other"
    other["status"] = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}
    objects["ingresses"].append(other)

    assert find_problems(objects, lab.now)[Rule.NO_ADDRESS].subject.label == "ingress/shop"


# -- certificates ------------------------------------------------------------------------------------------------------


def make_certificate(expires: str, renews: str | None = None, *conditions: Json) -> Json:
    status = {"notAfter": expires, "renewalTime": renews, "conditions": list(conditions)}
    meta = {"name": "shop-tls", "namespace": NAMESPACE, "creationTimestamp": "2026-01-01T00:00:00Z"}
    return {"metadata": meta, "spec": {"dnsNames": ["shop.example.com"]}, "status": status}


@pytest.mark.parametrize(
    ("left", "severity", "title"),
    [
        (30 * DAY - SECOND, Severity.INFO, "certificate expires in 29 d"),
        (14 * DAY - SECOND, Severity.WARNING, "certificate expires in 13 d"),
        (3 * DAY - SECOND, Severity.CRITICAL, "certificate expires in 2 d"),
        (-SECOND, Severity.CRITICAL, "certificate has expired"),
    ],
)
def test_a_certificate_is_the_more_urgent_the_sooner_it_expires(
    lab: VirtualCluster, left: timedelta, severity: Severity, title: str
) -> None:
    objects = copy_objects(lab.store)
    objects["certificates"] = [make_certificate(format_time(lab.now + left))]

    problem = find_problems(objects, lab.now)[Rule.CERTIFICATE_EXPIRES]

    assert (problem.severity, problem.title) == (severity, title)
    assert not find_problems(objects, lab.now + left - 30 * DAY)


def test_a_certificate_that_lasts_for_days_counts_only_when_its_renewal_is_late(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    objects["certificates"] = [make_certificate(format_time(lab.now + 2 * DAY), format_time(lab.now))]

    assert assert_problem_begins(objects, Rule.CERTIFICATE_EXPIRES, lab.now + HOUR).severity is Severity.CRITICAL


def test_a_certificate_that_is_not_issued_counts_after_an_hour(lab: VirtualCluster) -> None:
    objects = copy_objects(lab.store)
    waits = make_condition(
        "Ready", "False", format_time(lab.now), "DoesNotExist", "Issuing certificate as Secret does not exist"
    )
    objects["certificates"] = [make_certificate("", None, waits)]

    problem = assert_problem_begins(objects, Rule.CERTIFICATE_NOT_ISSUED, lab.now + HOUR)

    assert problem.sentence == "Certificate shop-tls is not ready: Issuing certificate as Secret does not exist."
