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
def web():
    return build_snapshot(copy_objects(make_healthy_cluster("web").store)).workloads[0].workload


def one(**fields):
    return [{"metadata": {"name": "it", "namespace": "shop"}, **fields}]


def bound(**rule):
    subjects = [{"kind": "ServiceAccount", "name": "default"}]
    return {"roles": one(rules=[rule]), "rolebindings": one(subjects=subjects, roleRef={"kind": "Role", "name": "it"})}


def scaler(**condition):
    target = {"scaleTargetRef": {"kind": "Deployment", "name": "web"}}
    return {"horizontalpodautoscalers": one(spec=target, status={"conditions": [condition]})}


def advised(cpu):
    status = {"recommendation": {"containerRecommendations": [{"containerName": "web", "target": {"cpu": cpu}}]}}
    spec = {"targetRef": {"kind": "Deployment", "name": "web"}, "updatePolicy": {"updateMode": "Off"}}
    return {
        "container": {"resources": {"requests": {"cpu": "1"}}},
        "verticalpodautoscalers": one(spec=spec, status=status),
    }


def ingress(controller="", annotation="note"):
    spec = {"ingressClassName": "it", "defaultBackend": {"service": {"name": "it"}}}
    found = one(metadata={"name": "it", "annotations": {annotation: "x"}}, spec=spec)
    return {"ingresses": found, "ingressclasses": one(spec={"controller": controller})}


def fails(check, container=(), init=(), paused=None, **lists) -> bool:
    pod = {"containers": [{"name": "web", **dict(container)}], "initContainers": init}
    manifest = {"spec": {"template": {"metadata": {"labels": {"app": "web"}}, "spec": pod}}}
    workload, now = replace(web(), manifest=manifest), web().created
    if paused:
        status = WorkloadStatus(conditions=(Condition("Progressing", "Unknown", since=now - paused),))
        workload = replace(workload, paused=True, status=status)
    inventory = build_inventory(
        [workload], ObjectLists({"services": one(spec={"selector": {"app": "web"}}), **lists}), now
    )
    return bool(run_checks(inventory, [get_check(check)]).findings[0].failed)


CASES = {
    "all-rights": [bound(apiGroups=[group], resources=["*"], verbs=["*"]) for group in ("*", "example.com")],
    "sensitive-rights": [bound(verbs=["impersonate"], resourceNames=names) for names in ([], ["alice"])],
    "service-token": [{}, bound(verbs=["get"])],
    "privileged": [{"init": [{"name": "setup", "securityContext": {"privileged": flag}}]} for flag in (True, False)],
    "network-policy": [{"networkpolicies": one(spec={"policyTypes": [way]})} for way in ("Egress", "Ingress")],
    "ingress-controller": [ingress("k8s.io/ingress-nginx"), ingress("other", "nginx.ingress.kubernetes.io/x")],
    "ingress-snippet": [ingress(annotation="nginx.ingress.kubernetes.io/server-snippet"), ingress()],
    "disruption-budget": [{"poddisruptionbudgets": one(spec=spec)} for spec in ({}, {"selector": {}})],
    "disruption-budget-blocks": [
        {"poddisruptionbudgets": one(spec={"selector": WEB, "minAvailable": n})} for n in (3, 2)
    ],
    "probe-port": [{"container": {"livenessProbe": {"httpGet": {"port": port}}}} for port in ("http", 8080)],
    "long-pause": [{"paused": 2 * DAY}, {"paused": DAY / 2}],
    "autoscaler-without-target": [scaler(type="AbleToScale", reason=why) for why in ("FailedGetScale", "Ready")],
    "autoscaler-without-metrics": [
        scaler(type="ScalingActive", message=f"{why} from resource metrics API")
        for why in ("unable to fetch metrics", "no metrics returned")
    ],
    "request-size": [advised("100m"), advised("700m")],
    "metrics": [{kind: one(spec={"selector": WEB})} for kind in ("servicemonitors", "podmonitors")],
    "log-files": [{"container": {"volumeMounts": [{"mountPath": path}]}} for path in ("/var/log", "/var/login")],
    "tracing": [{}, {"container": {"env": [{"name": "OTEL_EXPORTER_OTLP_ENDPOINT"}]}}],
}


@pytest.mark.parametrize("check", CASES)
def test_a_check_tells_its_fault_from_what_is_fine(check) -> None:
    wrong, right = CASES[check]

    assert fails(check, **wrong)
    assert not fails(check, **right)
