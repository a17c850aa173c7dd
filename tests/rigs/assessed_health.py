"""The health of a cluster, judged from the objects that its API lists. A test may edit them before."""

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from functools import cache, lru_cache
from typing import TypeAlias

import msgspec
from rigs.virtual_cluster import DEPLOYMENTS, Lab
from rigs.virtual_cluster import workload as app_body

import commands
from bot.core.command import CommandRegistry
from bot.core.health.assess import assess
from bot.core.health.problem import Problem, Rule
from bot.core.health.snapshots.autoscalers import autoscaler_snapshot
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.core.health.snapshots.jobs import cron_job_snapshot, job_snapshot
from bot.core.health.snapshots.namespaces import budget_snapshot, namespace_snapshot, quota_snapshot
from bot.core.health.snapshots.network import (
    certificate_snapshot,
    endpoints_snapshot,
    ingress_snapshot,
    service_snapshot,
)
from bot.core.health.snapshots.nodes import node_snapshot
from bot.core.health.snapshots.storage import claim_snapshot
from bot.core.health.snapshots.workloads import workload_snapshot
from bot.core.parsing.command_parser import CommandParser
from bot.core.workload import Kind
from bot.demo.kinds import stored
from bot.demo.objects import Json, copied
from bot.demo.store import Store
from bot.kube.events import _Event
from bot.kube.pods import RawPod, decode_pod
from bot.kube.workloads import workload

Objects: TypeAlias = dict[str, list[Json]]
"""The objects of a cluster by their plural: `pods`, `deployments`."""
SECOND = timedelta(seconds=1)
MINUTE = timedelta(minutes=1)
HOUR = timedelta(hours=1)


def objects(store: Store) -> Objects:
    """Return a copy of everything in a store."""
    return {"certificates": [], **{kind.plural: copied(store.list(kind.resource)) for kind in stored()}}


def snapshot(found: Mapping[str, Sequence[Json]], cluster: str = "lab") -> ClusterSnapshot:
    """Return everything that the rules look at; nothing is missing."""
    events = [_event(msgspec.json.encode(event)) for event in found["events"]]
    return ClusterSnapshot(
        cluster=cluster,
        pods=[_pod(msgspec.json.encode(item)) for item in found["pods"]],
        workloads=[
            _workload(kind, cluster, msgspec.json.encode(item)) for kind in Kind for item in found[kind.resource]
        ],
        jobs=[job_snapshot(item) for item in found["jobs"]],
        cron_jobs=[cron_job_snapshot(item) for item in found["cronjobs"]],
        nodes=[node_snapshot(item) for item in found["nodes"]],
        namespaces=[namespace_snapshot(item) for item in found["namespaces"]],
        claims=[claim_snapshot(item) for item in found["persistentvolumeclaims"]],
        autoscalers=[autoscaler_snapshot(item) for item in found["horizontalpodautoscalers"]],
        quotas=[quota_snapshot(item) for item in found["resourcequotas"]],
        budgets=[budget_snapshot(item) for item in found["poddisruptionbudgets"]],
        services=[service_snapshot(item) for item in found["services"]],
        endpoints=[endpoints_snapshot(item) for item in found["endpointslices"]],
        ingresses=[ingress_snapshot(item) for item in found["ingresses"]],
        certificates=[certificate_snapshot(item) for item in found["certificates"]],
        events=sorted(events, key=lambda event: event.last),
    )


# A simulated day looks thousands of times at objects that have not changed.
@lru_cache(maxsize=4096)
def _event(text: bytes):
    return msgspec.json.decode(text, type=_Event).value()


@lru_cache(maxsize=1024)
def _pod(text: bytes):
    return decode_pod(msgspec.json.decode(text, type=RawPod), compact=True)


@lru_cache(maxsize=256)
def _workload(kind: Kind, cluster: str, text: bytes):
    return workload_snapshot(workload(kind, cluster, msgspec.json.decode(text)))


def judged(found: Mapping[str, Sequence[Json]], now: datetime) -> dict[Rule, Problem]:
    """Return the problems that count, by their rules. No rule may find two, and the bot understands each next step."""
    problems = assess(snapshot(found), now).problems
    for problem in problems:
        _parser().parse(problem.line)
    assert len({problem.rule for problem in problems}) == len(problems)
    return {problem.rule: problem for problem in problems}


def begins(found: Mapping[str, Sequence[Json]], rule: Rule, at: datetime) -> Problem:
    """Return the problem that a rule finds from this second on, and not a second earlier."""
    assert rule not in judged(found, at - SECOND)
    return judged(found, at)[rule]


@cache
def _parser() -> CommandParser:
    return CommandParser(CommandRegistry.of(commands))


# -- situations ------------------------------------------------------------------------------------------------------


def app(lab: Lab, name: str, image: str, replicas: int = 3) -> None:
    body = app_body(image, replicas=replicas)
    labels = {"app": name}
    body["metadata"] = {"name": name}
    body["spec"] |= {"selector": {"matchLabels": labels}}
    body["spec"]["template"]["metadata"] = {"labels": labels}
    lab.create(DEPLOYMENTS, body)


def lose(found: Objects, node: str, now: datetime) -> None:
    """Let a node fall silent: its controller marks its pods as not ready."""
    for one in found["nodes"]:
        if one["metadata"]["name"] == node:
            one["status"]["conditions"] = [condition("Ready", "Unknown", stamp(now), "NodeStatusUnknown", "no news")]
    for pod in found["pods"]:
        if pod["spec"].get("nodeName") == node:
            pod["status"]["conditions"] = [condition("Ready", "False", stamp(now))]
    for one in found["deployments"]:
        labels = one["spec"]["selector"]["matchLabels"].items()
        pods = [pod for pod in found["pods"] if labels <= pod["metadata"]["labels"].items()]
        ready = sum(pod["spec"]["nodeName"] != node for pod in pods)
        one["status"] |= {"readyReplicas": ready, "availableReplicas": ready}


# -- parts of objects --------------------------------------------------------------------------------------------------


def stamp(now: datetime, seconds: float = 0) -> str:
    """Return a time as the API writes it, so many seconds from now."""
    return f"{now + timedelta(seconds=seconds):%Y-%m-%dT%H:%M:%SZ}"


def condition(kind: str, status: str, since: str, reason: str = "", message: str = "") -> Json:
    """Return a condition of a status."""
    return {"type": kind, "status": status, "lastTransitionTime": since, "reason": reason, "message": message}


def event(about: Json, reason: str, message: str, at: str) -> Json:
    """Return a warning about an object."""
    meta = about["metadata"]
    named = {"kind": about["kind"], "namespace": meta["namespace"], "name": meta["name"]}
    return {
        "metadata": {"name": f"{meta['name']}.{reason}", "namespace": meta["namespace"]},
        "involvedObject": named,
        "type": "Warning",
        "reason": reason,
        "message": message,
        "firstTimestamp": at,
        "lastTimestamp": at,
        "count": 1,
    }
