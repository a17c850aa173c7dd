"""Single checks: each finds its fault, and leaves alone what only looks like it."""

from dataclasses import replace
from functools import cache

import pytest
from rigs.clusters.health import build_snapshot, copy_objects
from rigs.samples.digests import make_healthy_cluster

from bot.core.checks.inventory import ObjectLists, build_inventory
from bot.core.checks.score import get_check, run_checks
from bot.core.samples import DAY
from bot.core.workload import Condition, WorkloadStatus

WEB = {"matchLabels": {"app": "web"}}


@cache
def make_web_workload():
    return build_snapshot(copy_objects(make_healthy_cluster("web").store)).workloads[0].workload


def make_single_object(**fields):
    return [{"metadata": {"name": "it", "namespace": "shop"}, **fields}]


def make_bound_role(**rule):
    subjects = [{"kind": "ServiceAccount", "name": "default"}]
    return {
        "roles": make_single_object(rules=[rule]),
        "rolebindings": make_single_object(subjects=subjects, roleRef={"kind": "Role", "name": "it"}),
    }


def make_autoscaler(**condition):
    target = {"scaleTargetRef": {"kind": "Deployment", "name": "web"}}
    return {"horizontalpodautoscalers": make_single_object(spec=target, status={"conditions": [condition]})}


def make_recommendation(cpu):
    status = {"recommendation": {"containerRecommendations": [{"containerName": "web", "target": {"cpu": cpu}}]}}
    spec = {"targetRef": {"kind": "Deployment", "name": "web"}, "updatePolicy": {"updateMode": "Off"}}
    return {
        "container": {"resources": {"requests": {"cpu": "1"}}},
        "verticalpodautoscalers": make_single_object(spec=spec, status=status),
    }


def make_ingress(controller="", annotation="note"):
    spec = {"ingressClassName": "it", "defaultBackend": {"service": {"name": "it"}}}
    ingresses = make_single_object(metadata={"name": "it", "annotations": {annotation: "x"}}, spec=spec)
    return {"ingresses": ingresses, "ingressclasses": make_single_object(spec={"controller": controller})}


def is_failing(check, container=(), init=(), paused=None, **lists) -> bool:
    pod = {"containers": [{"name": "web", **dict(container)}], "initContainers": init}
    manifest = {"spec": {"template": {"metadata": {"labels": {"app": "web"}}, "spec": pod}}}
    workload, now = replace(make_web_workload(), manifest=manifest), make_web_workload().created
    if paused:
        status = WorkloadStatus(conditions=(Condition("Progressing", "Unknown", since=now - paused),))
        workload = replace(workload, paused=True, status=status)
    inventory = build_inventory(
        [workload], ObjectLists({"services": make_single_object(spec={"selector": {"app": "web"}}), **lists}), now
    )
    return bool(run_checks(inventory, [get_check(check)]).findings[0].failed)


CASES = {
    "all-rights": [make_bound_role(apiGroups=[group], resources=["*"], verbs=["*"]) for group in ("*", "example.com")],
    "sensitive-rights": [make_bound_role(verbs=["impersonate"], resourceNames=names) for names in ([], ["alice"])],
    "service-token": [{}, make_bound_role(verbs=["get"])],
    "privileged": [{"init": [{"name": "setup", "securityContext": {"privileged": flag}}]} for flag in (True, False)],
    "network-policy": [
        {"networkpolicies": make_single_object(spec={"policyTypes": [direction]})}
        for direction in ("Egress", "Ingress")
    ],
    "ingress-controller": [
        make_ingress("k8s.io/ingress-nginx"),
        make_ingress("other", "nginx.ingress.kubernetes.io/x"),
    ],
    "ingress-snippet": [make_ingress(annotation="nginx.ingress.kubernetes.io/server-snippet"), make_ingress()],
    "disruption-budget": [{"poddisruptionbudgets": make_single_object(spec=spec)} for spec in ({}, {"selector": {}})],
    "disruption-budget-blocks": [
        {"poddisruptionbudgets": make_single_object(spec={"selector": WEB, "minAvailable": n})} for n in (3, 2)
    ],
    "probe-port": [{"container": {"livenessProbe": {"httpGet": {"port": port}}}} for port in ("http", 8080)],
    "long-pause": [{"paused": 2 * DAY}, {"paused": DAY / 2}],
    "autoscaler-without-target": [
        make_autoscaler(type="AbleToScale", reason=why) for why in ("FailedGetScale", "Ready")
    ],
    "autoscaler-without-metrics": [
        make_autoscaler(type="ScalingActive", message=f"{why} from resource metrics API")
        for why in ("unable to fetch metrics", "no metrics returned")
    ],
    "request-size": [make_recommendation("100m"), make_recommendation("700m")],
    "metrics": [{kind: make_single_object(spec={"selector": WEB})} for kind in ("servicemonitors", "podmonitors")],
    "log-files": [{"container": {"volumeMounts": [{"mountPath": path}]}} for path in ("/var/log", "/var/login")],
    "tracing": [{}, {"container": {"env": [{"name": "OTEL_EXPORTER_OTLP_ENDPOINT"}]}}],
}


@pytest.mark.parametrize("check", CASES)
def test_a_check_tells_its_fault_from_what_is_fine(check) -> None:
    wrong, right = CASES[check]

    assert is_failing(check, **wrong)
    assert not is_failing(check, **right)


def make_cloud_ingress(ingress_class, annotations, **spec):
    paths = [{"backend": {"service": {"name": "it"}}}]
    rules = [{"host": "shop.example.com", "http": {"paths": paths}}]
    spec |= {"ingressClassName": ingress_class, "rules": rules}
    return make_single_object(metadata={"name": "it", "annotations": annotations}, spec=spec)


@pytest.mark.parametrize(
    ("annotations", "spec", "fails"),
    [
        ({"alb.ingress.kubernetes.io/certificate-arn": "arn:aws:acm:x"}, {}, False),
        ({"alb.ingress.kubernetes.io/listen-ports": '[{"HTTPS": 443}]'}, {}, False),
        ({"networking.gke.io/managed-certificates": "shop"}, {}, False),
        ({}, {"tls": [{"secretName": "default"}]}, False),  # pragma: allowlist secret
        ({"alb.ingress.kubernetes.io/listen-ports": '[{"HTTP": 80}]'}, {}, True),
        ({}, {"tls": [{"hosts": ["other.example.com"]}]}, True),
    ],
)
def test_tls_may_come_from_the_ingress_controller(annotations, spec, fails) -> None:
    assert is_failing("ingress-tls", ingresses=make_cloud_ingress("alb", annotations, **spec)) is fails


@pytest.mark.parametrize(
    ("ingress_class", "target", "kind", "fails"),
    [
        ("alb", "instance", "NodePort", False),
        ("alb", "", "NodePort", False),
        ("gce", "", "NodePort", False),
        ("alb", "ip", "NodePort", True),
        ("alb", "instance", "LoadBalancer", True),
        ("nginx", "", "NodePort", True),
    ],
)
def test_a_node_port_that_the_ingress_needs_is_no_second_way_in(ingress_class, target, kind, fails) -> None:
    ingresses = make_cloud_ingress(ingress_class, {"alb.ingress.kubernetes.io/target-type": target} if target else {})
    services = make_single_object(spec={"selector": {"app": "web"}, "type": kind})

    assert is_failing("two-ways-in", ingresses=ingresses, services=services) is fails


@pytest.mark.parametrize(
    ("rule", "fails"),
    [
        ({}, True),
        ({"from": [{"namespaceSelector": {}}]}, True),
        ({"from": [{"ipBlock": {"cidr": "0.0.0.0/0"}}]}, True),
        ({"from": [{"podSelector": {}}]}, False),
        ({"from": [{"namespaceSelector": {}, "podSelector": WEB}]}, False),
        ({"from": [{"ipBlock": {"cidr": "0.0.0.0/0", "except": ["10.0.0.0/8"]}}]}, False),
        ({"ports": [{"port": 443}]}, False),
    ],
)
def test_a_network_policy_that_allows_everything_undoes_the_others(rule, fails) -> None:
    policies = [*make_single_object(spec={"policyTypes": ["Ingress"]}), *make_single_object(spec={"ingress": [rule]})]

    assert is_failing("network-policy", networkpolicies=policies) is fails
