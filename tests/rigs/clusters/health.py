"""The health of a cluster, judged from the objects that its API lists. A test may edit them before."""

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from functools import cache, lru_cache
from typing import TypeAlias

import msgspec
from rigs.clusters.virtual_cluster import DEPLOYMENTS, VirtualCluster, make_workload

import commands
from bot.core.command import CommandRegistry
from bot.core.health.assess import assess_cluster
from bot.core.health.problem import Problem, Rule
from bot.core.health.snapshots.api_services import parse_api_service_snapshot
from bot.core.health.snapshots.autoscalers import parse_autoscaler_snapshot
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.core.health.snapshots.jobs import parse_cron_job_snapshot, parse_job_snapshot
from bot.core.health.snapshots.namespaces import parse_budget_snapshot, parse_namespace_snapshot, parse_quota_snapshot
from bot.core.health.snapshots.network import (
    parse_certificate_snapshot,
    parse_endpoints_snapshot,
    parse_ingress_snapshot,
    parse_service_snapshot,
)
from bot.core.health.snapshots.nodes import parse_node_snapshot
from bot.core.health.snapshots.owners import parse_owner_snapshot
from bot.core.health.snapshots.storage import parse_claim_snapshot, parse_volume_snapshot
from bot.core.health.snapshots.workloads import build_workload_snapshot
from bot.core.parsing.command_parser import CommandParser
from bot.core.workload import WorkloadKind
from bot.demo.kinds import list_stored_kinds
from bot.demo.objects import Json, deep_copy
from bot.demo.store import ObjectStore
from bot.kube.events import _Event
from bot.kube.pods import RawPod, decode_pod
from bot.kube.workloads import parse_workload

Objects: TypeAlias = dict[str, list[Json]]
"""The objects of a cluster by their plural: `pods`, `deployments`."""
SECOND = timedelta(seconds=1)
MINUTE = timedelta(minutes=1)
HOUR = timedelta(hours=1)


def copy_objects(store: ObjectStore) -> Objects:
    """Return a copy of everything in a store."""
    return {"certificates": [], **{kind.plural: deep_copy(store.list(kind.resource)) for kind in list_stored_kinds()}}


def build_snapshot(objects: Mapping[str, Sequence[Json]], cluster: str = "lab") -> ClusterSnapshot:
    """Return everything that the rules look at; nothing is missing."""
    events = [_decode_event(msgspec.json.encode(event)) for event in objects["events"]]
    return ClusterSnapshot(
        cluster=cluster,
        pods=[_decode_pod(msgspec.json.encode(item)) for item in objects["pods"]],
        workloads=[
            _decode_workload(kind, cluster, msgspec.json.encode(item))
            for kind in WorkloadKind
            for item in objects[kind.resource]
        ],
        owners=[
            parse_owner_snapshot("ReplicaSet", item)
            for item in objects.get("replicasets", ())
            if "pod-template-hash" not in item["metadata"].get("labels", {})
        ],
        jobs=[parse_job_snapshot(item) for item in objects["jobs"]],
        cron_jobs=[parse_cron_job_snapshot(item) for item in objects["cronjobs"]],
        nodes=[parse_node_snapshot(item) for item in objects["nodes"]],
        namespaces=[parse_namespace_snapshot(item) for item in objects["namespaces"]],
        claims=[parse_claim_snapshot(item) for item in objects["persistentvolumeclaims"]],
        volumes=[parse_volume_snapshot(item) for item in objects["persistentvolumes"]],
        api_services=[parse_api_service_snapshot(item) for item in objects.get("apiservices", ())],
        autoscalers=[parse_autoscaler_snapshot(item) for item in objects["horizontalpodautoscalers"]],
        quotas=[parse_quota_snapshot(item) for item in objects["resourcequotas"]],
        budgets=[parse_budget_snapshot(item) for item in objects["poddisruptionbudgets"]],
        services=[parse_service_snapshot(item) for item in objects["services"]],
        endpoints=[parse_endpoints_snapshot(item) for item in objects["endpointslices"]],
        ingresses=[parse_ingress_snapshot(item) for item in objects["ingresses"]],
        certificates=[parse_certificate_snapshot(item) for item in objects["certificates"]],
        events=sorted(events, key=lambda event: event.last),
    )


# A simulated day looks thousands of times at objects that have not changed.
@lru_cache(maxsize=4096)
def _decode_event(text: bytes):
    return msgspec.json.decode(text, type=_Event).to_event()


@lru_cache(maxsize=1024)
def _decode_pod(text: bytes):
    return decode_pod(msgspec.json.decode(text, type=RawPod), compact=True)


@lru_cache(maxsize=256)
def _decode_workload(kind: WorkloadKind, cluster: str, text: bytes):
    return build_workload_snapshot(parse_workload(kind, cluster, msgspec.json.decode(text)))


def find_problems(objects: Mapping[str, Sequence[Json]], now: datetime) -> dict[Rule, Problem]:
    """Return the problems that count, by their rules. No rule may find two, and the bot understands each next step."""
    problems = assess_cluster(build_snapshot(objects), now).problems
    for problem in problems:
        _get_parser().parse(problem.line)
    assert len({problem.rule for problem in problems}) == len(problems)
    return {problem.rule: problem for problem in problems}


def assert_problem_begins(objects: Mapping[str, Sequence[Json]], rule: Rule, at: datetime) -> Problem:
    """Return the problem that a rule finds from this second on, and not a second earlier."""
    assert rule not in find_problems(objects, at - SECOND)
    return find_problems(objects, at)[rule]


@cache
def _get_parser() -> CommandParser:
    return CommandParser(CommandRegistry.of(commands))


# -- situations ------------------------------------------------------------------------------------------------------


def create_app(cluster: VirtualCluster, name: str, image: str, replicas: int = 3) -> None:
    body = make_workload(image, replicas=replicas)
    labels = {"app": name}
    body["metadata"] = {"name": name}
    body["spec"] |= {"selector": {"matchLabels": labels}}
    body["spec"]["template"]["metadata"] = {"labels": labels}
    cluster.create(DEPLOYMENTS, body)


def lose_node(objects: Objects, node: str, now: datetime) -> None:
    """Let a node fall silent: its controller marks its pods as not ready."""
    for obj in objects["nodes"]:
        if obj["metadata"]["name"] == node:
            obj["status"]["conditions"] = [
                make_condition("Ready", "Unknown", format_time(now), "NodeStatusUnknown", "no news")
            ]
    for pod in objects["pods"]:
        if pod["spec"].get("nodeName") == node:
            pod["status"]["conditions"] = [make_condition("Ready", "False", format_time(now))]
    for obj in objects["deployments"]:
        labels = obj["spec"]["selector"]["matchLabels"].items()
        pods = [pod for pod in objects["pods"] if labels <= pod["metadata"]["labels"].items()]
        ready = sum(pod["spec"]["nodeName"] != node for pod in pods)
        obj["status"] |= {"readyReplicas": ready, "availableReplicas": ready}


# -- parts of objects --------------------------------------------------------------------------------------------------


def format_time(now: datetime, seconds: float = 0) -> str:
    """Return a time as the API writes it, so many seconds from now."""
    return f"{now + timedelta(seconds=seconds):%Y-%m-%dT%H:%M:%SZ}"


def make_condition(kind: str, status: str, since: str, reason: str = "", message: str = "") -> Json:
    """Return a condition of a status."""
    return {"type": kind, "status": status, "lastTransitionTime": since, "reason": reason, "message": message}


def make_event(obj: Json, reason: str, message: str, at: str) -> Json:
    """Return a warning about an object."""
    meta = obj["metadata"]
    involved = {"kind": obj["kind"], "namespace": meta["namespace"], "name": meta["name"]}
    return {
        "metadata": {"name": f"{meta['name']}.{reason}", "namespace": meta["namespace"]},
        "involvedObject": involved,
        "type": "Warning",
        "reason": reason,
        "message": message,
        "firstTimestamp": at,
        "lastTimestamp": at,
        "count": 1,
    }
