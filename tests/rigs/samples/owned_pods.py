"""Hand-made pods of any owner and what surrounds them, with times in minutes before `NOW`."""

from collections import defaultdict
from datetime import UTC, datetime

from rigs.clusters.health import build_snapshot, format_time, make_condition

from bot.core.health.assess import assess_cluster
from bot.core.health.grouping import group_problems
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.demo.objects import Json

NOW = datetime(2026, 11, 23, 12, tzinfo=UTC)
DAY = 1440
_VERSIONS = {"Pod": "v1", "Node": "v1", "Job": "batch/v1", "CronJob": "batch/v1"} | dict.fromkeys(
    ("ReplicaSet", "Deployment", "StatefulSet", "DaemonSet"), "apps/v1"
)


def ago(minutes: float) -> str:
    return format_time(NOW, -60 * minutes)


def make_object(kind: str, name: str, owner: str = "", age: float = DAY, meta: Json | None = None, **rest) -> Json:
    """`owner` is `Kind/name`, with an API version before it where it is not the usual one."""
    metadata = {"name": name, "namespace": "shop", "uid": name, "generation": 1, "creationTimestamp": ago(age)}
    if owner:
        *version, owner_kind, owner_name = owner.split("/")
        api_version = "/".join(version) or _VERSIONS.get(owner_kind, "example.io/v1")
        reference = {"apiVersion": api_version, "kind": owner_kind, "name": owner_name, "controller": True}
        metadata["ownerReferences"] = [reference]
    return {"kind": kind, "metadata": metadata | (meta or {}), **rest}


def make_end(code: int, began: float, ended: float, reason: str = "Error") -> Json:
    return {"terminated": {"exitCode": code, "reason": reason, "startedAt": ago(began), "finishedAt": ago(ended)}}


def make_running(since: float = DAY, *, ready: bool = True, restarts: int = 0, last: Json | None = None) -> Json:
    state = {"running": {"startedAt": ago(since)}}
    return {"ready": ready, "started": True, "restartCount": restarts, "state": state, "lastState": last or {}}


def make_waiting(reason: str, message: str = "", restarts: int = 0, last: Json | None = None) -> Json:
    state = {"waiting": {"reason": reason, "message": message}}
    return {"ready": False, "restartCount": restarts, "state": state, "lastState": last or {}}


CRASHING = make_waiting("CrashLoopBackOff", "back-off 5m0s restarting failed container", 12, make_end(1, 2.1, 2))


def make_pod(
    name: str,
    owner: str = "",
    *containers: Json,
    age: float = DAY,
    turned: float | None = None,
    node: str = "n1",
    meta: Json | None = None,
    spec: Json | None = None,
    **status,
) -> Json:
    """A pod that became ready, or ceased to be, `turned` minutes ago. Without a node it is unschedulable."""
    states = [{"name": f"c{number}", **state} for number, state in enumerate(containers or [make_running(age)])]
    ready = status.pop("ready", all(state.get("ready") for state in states))
    conditions = [
        make_condition("PodScheduled", "True", ago(age)),
        make_condition("Ready", str(ready), ago(age if turned is None else turned)),
    ]
    placed = {"phase": "Running", "containerStatuses": states, "conditions": conditions}
    refusal = make_condition("PodScheduled", "False", ago(age), "Unschedulable", "0/2 nodes are available: 2 full.")
    if owner.startswith("Deployment/"):
        owner, meta = f"ReplicaSet/{owner[11:]}-5d9", {"labels": {"pod-template-hash": "5d9"}} | (meta or {})
    images = [{"name": state["name"], "image": "app:v1"} for state in states]
    spec = {"nodeName": node, "containers": images, **(spec or {})}
    status = (placed if node else {"phase": "Pending", "conditions": [refusal]}) | status
    return make_object("Pod", name, owner, age, meta, spec=spec, status=status)


def make_workload(
    kind: str, name: str, desired: int, ready: int, *, since: float = DAY, spec=None, status=None, **rest
) -> Json:
    """A Deployment, StatefulSet or DaemonSet that was rolled out long ago, unless `status` says otherwise."""
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "c0", "image": "app:v1"}]}}
    counts = dict.fromkeys(("replicas", "updatedReplicas", "desiredNumberScheduled"), desired)
    counts |= dict.fromkeys(("currentNumberScheduled", "updatedNumberScheduled"), desired)
    counts |= dict.fromkeys(("readyReplicas", "availableReplicas", "numberReady", "numberAvailable"), ready)
    conditions = [
        make_condition("Progressing", "True", ago(DAY), "NewReplicaSetAvailable"),
        make_condition("Available", str(ready == desired), ago(since)),
    ]
    spec = {"replicas": desired, "selector": {"matchLabels": {"app": name}}, "template": template, **(spec or {})}
    status = {
        "observedGeneration": 1,
        "conditions": conditions if kind == "Deployment" else [],
        **counts,
        **(status or {}),
    }
    return make_object(kind, name, spec=spec, status=status, **rest)


def make_node(name: str, *, down_for: float = 0, **spec) -> Json:
    ready = make_condition("Ready", "Unknown" if down_for else "True", ago(down_for or DAY), "NodeStatusUnknown")
    return make_object("Node", name, meta={"namespace": ""}, spec=spec, status={"conditions": [ready]})


def make_snapshot(*objects: Json) -> ClusterSnapshot:
    by_plural = defaultdict(list)
    for manifest in objects:
        by_plural[f"{manifest.get('kind', 'Event').lower()}s"].append(manifest)
    return build_snapshot(by_plural)


def list_alerts(*objects: Json) -> list[str]:
    """Return what would open an alert, each as `critical deploy/web crash-loop`."""
    groups = group_problems(assess_cluster(make_snapshot(*objects), NOW))
    lines = [f"{group.severity.name.lower()} {group.subject.label} {group.main.rule}" for group in groups]
    return [line for line in lines if not line.startswith("info")]


def get_first_sentence(*objects: Json) -> str:
    return group_problems(assess_cluster(make_snapshot(*objects), NOW))[0].main.sentence
