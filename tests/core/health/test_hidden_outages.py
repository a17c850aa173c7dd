"""Outages that the counts of ready pods do not show, and their harmless neighbours."""

from collections import defaultdict
from dataclasses import replace

import pytest
from rigs.clusters.health import build_snapshot, make_condition
from rigs.samples.owned_pods import (
    CRASHING,
    DAY,
    NOW,
    ago,
    make_node,
    make_object,
    make_pod,
    make_running,
    make_workload,
)

from bot.core.health.assess import assess_cluster
from bot.core.health.grouping import group_problems
from bot.core.health.snapshots.owners import parse_owner_snapshot
from bot.demo.objects import Json


def list_findings(*objects: Json) -> list[str]:
    by_plural = defaultdict(list)
    for manifest in objects:
        kind = manifest["kind"].lower()
        by_plural["ingresses" if kind == "ingress" else f"{kind}s"].append(manifest)
    snapshot = build_snapshot(by_plural)
    rollouts = [parse_owner_snapshot("Rollout", manifest) for manifest in by_plural["rollouts"]]
    groups = group_problems(assess_cluster(replace(snapshot, owners=[*snapshot.owners, *rollouts]), NOW))
    return [f"{group.severity.name.lower()} {group.subject.label}: {group.main.title}" for group in groups]


def make_service(name: str, selector: Json, *, ready: bool = False, changed: float = 40) -> list[Json]:
    meta = {
        "labels": {"kubernetes.io/service-name": name},
        "annotations": {"endpoints.kubernetes.io/last-change-trigger-time": ago(changed)},
    }
    return [
        make_object("Service", name, spec={"selector": selector, "ports": [{"port": 80}]}),
        make_object("EndpointSlice", name, meta=meta, endpoints=[{"addresses": ["10.0.0.1"]}] if ready else []),
    ]


def make_ingress(service: str) -> Json:
    return make_object(
        "Ingress", service, spec={"defaultBackend": {"service": {"name": service, "port": {"number": 80}}}}
    )


@pytest.mark.parametrize(("broken", "severity"), [("primary", "critical"), ("replica", "warning")])
def test_a_database_is_critical_without_its_primary_only(broken: str, severity: str) -> None:
    objects = []
    for role in ("primary", "replica"):
        state, labels = CRASHING if role == broken else make_running(), {"db": "db", "role": role}
        objects.append(make_pod(role, "Cluster/db", state, turned=30, meta={"labels": labels}))
        objects += make_service(role, labels, ready=role != broken)

    assert list_findings(*objects) == [f"{severity} cluster/db: container crashes"]


@pytest.mark.parametrize(("broken", "severity"), [("old", "critical"), ("new", "warning")])
def test_a_rollout_is_critical_without_its_stable_version_only(broken: str, severity: str) -> None:
    objects = [make_ingress("new")]
    for version, age in (("old", DAY), ("new", 60)):
        state, meta = CRASHING if version == broken else make_running(), {"labels": {"version": version}}
        spec = {"replicas": 1, "template": {"metadata": meta}}
        objects.append(make_object("ReplicaSet", version, "Rollout/web", age, spec=spec))
        objects.append(make_pod(version, f"ReplicaSet/{version}", state, turned=30, meta=meta))
        objects += make_service(version, meta["labels"], ready=version != broken)

    assert list_findings(*objects) == [f"{severity} rollout/web: container crashes"]


def test_a_service_that_stays_with_a_stopped_twin_is_an_outage() -> None:
    blue, green = make_workload("Deployment", "web-blue", 0, 0), make_workload("Deployment", "web-green", 1, 1)
    worker = make_workload("Deployment", "web-worker", 1, 1)
    worker["spec"]["template"]["spec"]["containers"][0]["args"] = ["work"]
    stopped = [blue, make_ingress("web"), *make_service("web", {"app": "web-blue"})]
    live = [make_ingress("live"), *make_service("live", {"app": "web-green"}, ready=True)]

    assert list_findings(*stopped, green) == ["critical deploy/web-blue: service selects a stopped workload"]
    assert list_findings(*stopped, worker) == list_findings(*stopped, green, *live) == []


def test_a_rollout_that_reports_a_fault_is_critical_without_pods_and_a_remark_with_them() -> None:
    spec = {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}}
    invalid = make_object(
        "Rollout", "web", spec=spec, status={"conditions": [make_condition("InvalidSpec", "True", ago(60))]}
    )
    aborted = make_object("Rollout", "web", spec=spec, status={"phase": "Degraded"})
    replica_set = make_object("ReplicaSet", "web-1", "Rollout/web", spec={"replicas": 1})
    pod = make_pod("web-1-a", "ReplicaSet/web-1", meta={"labels": {"app": "web"}})

    assert list_findings(invalid) == ["critical rollout/web: reports InvalidSpec"]
    assert list_findings(aborted, replica_set, pod) == ["info rollout/web: reports Degraded"]
    assert list_findings(invalid, pod) == []  # its ReplicaSets may not be listed


@pytest.mark.parametrize(("lost", "findings"), [(40, ["warning ds/agent: selects no node"]), (15, []), (600, [])])
def test_a_daemon_set_without_nodes_is_a_problem_if_an_edit_took_its_pods(lost: int, findings: list[str]) -> None:
    edit = {"manager": "helm", "operation": "Update", "time": ago(40), "fieldsV1": {"f:spec": {"f:template": {}}}}
    meta = {"generation": 2, "managedFields": [edit]}
    agent = make_workload("DaemonSet", "agent", 0, 0, meta=meta, status={"observedGeneration": 2})

    assert list_findings(agent, *make_service("agent", {"app": "agent"}, changed=lost)) == findings


@pytest.mark.parametrize(("age", "is_reported"), [(12, False), (29, False), (31, True)])
def test_a_first_start_may_take_as_long_as_its_probe_allows(age: int, is_reported: bool) -> None:
    spec = {"containers": [{"name": "c0", "image": "app:v1", "startupProbe": {"failureThreshold": 180}}]}
    pod = make_pod("llm-0", "StatefulSet/llm", make_running(age, ready=False) | {"started": False}, age=age, spec=spec)

    assert bool(list_findings(make_workload("StatefulSet", "llm", 1, 0, age=age), pod)) is is_reported


@pytest.mark.parametrize(("kind", "label"), [("Namespace", "namespace/old"), ("Service", "service/old")])
@pytest.mark.parametrize(("minutes", "severities"), [(5, []), (20, ["info"]), (DAY, ["warning"])])
def test_a_deletion_that_does_not_finish_is_named(kind: str, label: str, minutes: int, severities: list[str]) -> None:
    deleted = make_object(kind, "old", meta={"deletionTimestamp": ago(minutes)})
    if kind == "Namespace":
        del deleted["metadata"]["namespace"]

    assert list_findings(deleted) == [f"{severity} {label}: deletion does not finish" for severity in severities]


GATE: Json = {"schedulingGates": [{"name": "example.com/quota"}]}
GATED = "critical deploy/web: held back by a scheduling gate"


def make_waiting_web(spec: Json, age: float = 120, *, overdue: bool = False) -> list[Json]:
    deadline = [make_condition("Progressing", "False", ago(age - 10), "ProgressDeadlineExceeded")]
    web = make_workload("Deployment", "web", 1, 0, since=age, status={"conditions": deadline} if overdue else None)
    meta = {"labels": {"app": "web", "pod-template-hash": "5d9"}}
    pod = make_pod("web-1", "Deployment/web", node="", age=age, meta=meta, spec=spec)
    if "schedulingGates" in spec:
        pod["status"]["conditions"] = [make_condition("PodScheduled", "False", ago(age), "SchedulingGated")]
    return [web, pod]


def test_a_waiting_pod_counts_once_a_service_or_a_deadline_misses_it() -> None:
    service = make_service("web", {"app": "web"})

    assert list_findings(*make_waiting_web(GATE), *service) == [GATED]
    assert list_findings(*make_waiting_web(GATE, overdue=True)) == [GATED]
    assert list_findings(*make_waiting_web({"priority": -1}), *service)[0].startswith("critical deploy/web")


def test_a_waiting_pod_that_nothing_misses_stays_quiet() -> None:
    service, headless = make_service("web", {"app": "web"}), make_service("web", {"app": "web"})
    headless[0]["spec"]["clusterIP"] = "None"
    run = make_pod("run", "Job/run", node="", meta={"labels": {"app": "web"}}, spec=GATE | {"restartPolicy": "Never"})

    assert list_findings(*make_waiting_web(GATE)) == []
    assert list_findings(*make_waiting_web(GATE, age=8), *service) == []
    assert list_findings(*make_waiting_web(GATE), *headless) == []
    assert list_findings(*make_waiting_web({"priority": -1}, overdue=True)) == []
    assert list_findings(run, *service) == []


@pytest.mark.parametrize(("expired", "renewal", "count"), [(30, 50, 1), (1, -60, 1), (-10, 10, 0)])
def test_a_certificate_that_has_expired_does_not_wait_for_its_renewal(expired: int, renewal: int, count: int) -> None:
    certificate = make_object("Certificate", "mtls", status={"notAfter": ago(expired), "renewalTime": ago(renewal)})

    assert list_findings(certificate) == ["critical certificate/mtls: certificate has expired"] * count


@pytest.mark.parametrize(
    ("first", "last", "synced", "count"),
    [(180, 2, 600, 1), (180, 2, 1, 0), (180, 2, 4, 0), (180, 45, 600, 0), (15, 15, 600, 0), (8, 1, 600, 0)],
)
def test_a_load_balancer_counts_while_its_updates_keep_failing(first: int, last: int, synced: int, count: int) -> None:
    status = {"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}
    service = make_object("Service", "gw", spec={"type": "LoadBalancer"}, status=status)
    about = {"involvedObject": {"kind": "Service", "name": "gw", "namespace": "shop"}, "message": "no subnet"}
    times = {"firstTimestamp": ago(first), "lastTimestamp": ago(last)}
    failure = make_object("Event", "a", type="Warning", reason="SyncLoadBalancerFailed", **times, **about)
    success = make_object("Event", "b", type="Normal", reason="EnsuredLoadBalancer", lastTimestamp=ago(synced), **about)

    assert list_findings(service, failure, success) == ["warning service/gw: load balancer cannot be updated"] * count


def test_a_budget_that_cannot_count_belongs_to_the_owner_of_its_pods() -> None:
    labels = {"app": "kafka"}
    status = {"conditions": [make_condition("DisruptionAllowed", "False", ago(60), "SyncFailed", "no scale")]}
    budget = make_object("PodDisruptionBudget", "kafka", spec={"selector": {"matchLabels": labels}}, status=status)
    pod = make_pod("kafka-0", "StrimziPodSet/kafka", meta={"labels": labels})

    assert list_findings(budget, pod) == ["warning strimzipodset/kafka: disruption budget cannot count its pods"]


def test_a_node_without_a_network_says_so() -> None:
    node = make_node("n1")
    node["status"]["conditions"].append(make_condition("NetworkUnavailable", "True", ago(30)))

    assert list_findings(node) == ["warning node/n1: node has no network"]
