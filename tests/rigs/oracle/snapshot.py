"""What two namespaces are compared by: their objects without noise, and whether the controllers are done with them.

Noise is what must differ between two clusters or between two writers: uids, resourceVersions, times, managedFields,
our action-id, the moment of a restart, and the names that are made from a hash of those. A name that is made from a
revision is replaced by that revision's number.
"""

import asyncio
import difflib
import json
import math
from collections.abc import Mapping, Sequence
from typing import Any, Final, Protocol, TypeAlias

from bot.core.objects.diff import ACTION_ANNOTATION

Json: TypeAlias = dict[str, Any]
Snapshot: TypeAlias = dict[str, Any]
ObjectsByResource: TypeAlias = Mapping[str, Sequence[Json]]

DEPLOYMENTS: Final = "deployments.apps"
SETS: Final = "replicasets.apps"
STATEFUL: Final = "statefulsets.apps"
DAEMONS: Final = "daemonsets.apps"
HISTORY: Final = "controllerrevisions.apps"
PODS: Final = "pods"
SCALERS: Final = "horizontalpodautoscalers.autoscaling"
CONFIG: Final = "configmaps"
_WITH_STATUS: Final = (DEPLOYMENTS, SETS, STATEFUL, DAEMONS, PODS)
RESOURCES: Final = (DEPLOYMENTS, SETS, STATEFUL, DAEMONS, HISTORY, PODS, SCALERS, CONFIG)

REVISION: Final = "deployment.kubernetes.io/revision"
_RESTARTED: Final = "kubectl.kubernetes.io/restartedAt"
_TEMPLATE_HASH: Final = "pod-template-hash"
_REVISION_HASH: Final = "controller-revision-hash"
_HASHES: Final = frozenset({_TEMPLATE_HASH, _REVISION_HASH, "controller.kubernetes.io/hash"})
_NOISE: Final = ("uid", "resourceVersion", "creationTimestamp", "managedFields", "generateName", "selfLink")
_COUNTERS: Final = ("replicas", "updatedReplicas", "observedGeneration", "updatedNumberScheduled", "collisionCount")
_FAULTS: Final = frozenset({"ErrImagePull", "ImagePullBackOff", "CreateContainerConfigError"})


class Lister(Protocol):
    async def list(self, resource: str, namespace: str) -> Sequence[Json]: ...


async def take_snapshot(side: Lister, namespace: str) -> Snapshot:
    """Read a namespace and leave the noise out; equal namespaces give equal values."""
    lists = await asyncio.gather(*(side.list(resource, namespace) for resource in RESOURCES))
    objects: ObjectsByResource = dict(zip(RESOURCES, lists, strict=True))
    numbers = {_get_name(item): item["revision"] for item in objects[HISTORY]}
    return {
        "workloads": {
            f"{item['kind']}/{_get_name(item)}": _normalize_workload(item, numbers)
            for kind in (DEPLOYMENTS, STATEFUL, DAEMONS)
            for item in objects[kind]
        },
        "replicasets": _sort_by_json([_normalize_replica_set(item) for item in objects[SETS]]),
        "revisions": _sort_by_json([_normalize_revision(item) for item in objects[HISTORY]]),
        "pods": _sort_by_json([_normalize_pod(item, objects) for item in objects[PODS]]),
        "autoscalers": _sort_by_json([{"name": _get_name(item), "spec": item["spec"]} for item in objects[SCALERS]]),
        # Every namespace of a real cluster has that cluster's own certificate.
        "configmaps": {
            _get_name(item): item.get("data") for item in objects[CONFIG] if _get_name(item) != "kube-root-ca.crt"
        },
    }


def diff_snapshots(expected: Snapshot, actual: Snapshot) -> list[str]:
    """Two snapshots as the lines of a diff."""
    left, right = (json.dumps(item, indent=1, sort_keys=True).splitlines() for item in (expected, actual))
    return list(difflib.unified_diff(left, right, "kubectl", "bot", lineterm="", n=2))


def is_settled(objects: ObjectsByResource) -> bool:
    """Whether every workload has rolled out, or is held, or cannot go on for the faults of its pods."""
    if not all(item.get("status") for resource in _WITH_STATUS for item in objects[resource]):
        return False  # nobody has looked at it yet
    scaled = all(_is_within_bounds(scaler, objects) for scaler in objects[SCALERS])
    live = [pod for pod in objects[PODS] if not pod["metadata"].get("deletionTimestamp")]
    return (
        scaled
        and len(live) == len(objects[PODS])
        and all(is_ready(pod) or _is_faulty(pod) for pod in live)
        and all(_is_deployment_settled(item, objects) for item in objects[DEPLOYMENTS])
        and all(_is_stateful_set_settled(item, objects) for item in objects[STATEFUL])
        and all(_is_daemon_set_settled(item, objects) for item in objects[DAEMONS])
    )


def is_ready(pod: Json) -> bool:
    return any(item["type"] == "Ready" and item["status"] == "True" for item in pod["status"].get("conditions") or ())


def list_owned(owner: Json, objects: Sequence[Json]) -> list[Json]:
    """Return the objects whose controller is `owner`."""
    uid = owner["metadata"]["uid"]
    return [item for item in objects if (ref := _find_controller(item)) is not None and ref["uid"] == uid]


# -- what is compared --------------------------------------------------------------------------------------------------


def _normalize_workload(obj: Json, numbers: Mapping[str, int]) -> Json:
    status = obj.get("status") or {}
    revision_numbers = {
        field: numbers.get(status[field]) for field in ("currentRevision", "updateRevision") if field in status
    }
    return {
        "metadata": _normalize_metadata(obj),
        "spec": _normalize_spec(obj),
        "status": {field: status[field] for field in _COUNTERS if field in status} | revision_numbers,
    }


def _normalize_replica_set(obj: Json) -> Json:
    """A ReplicaSet by its Deployment and its template; its own generation tells how often it was scaled on the way."""
    spec = _normalize_spec(obj)
    spec["selector"] = _without_hash(spec["selector"].get("matchLabels") or {})
    meta = {key: value for key, value in _normalize_metadata(obj).items() if key not in {"name", "generation"}}
    return {"metadata": meta, "spec": spec}


def _normalize_revision(obj: Json) -> Json:
    meta = {key: value for key, value in _normalize_metadata(obj).items() if key != "name"}
    spec = obj["data"]["spec"]
    return {
        "metadata": meta,
        "revision": obj["revision"],
        "data": {"spec": spec | {"template": _normalize_template(spec)}},
    }


def _normalize_pod(obj: Json, objects: ObjectsByResource) -> Json:
    """A pod by the workload that it belongs to and what it runs."""
    ref = _find_controller(obj)
    if ref is not None and ref["kind"] == "ReplicaSet":
        above = next((item for item in objects[SETS] if item["metadata"]["uid"] == ref["uid"]), None)
        ref = _find_controller(above) if above is not None else ref
    return {
        "owner": f"{ref['kind']}/{ref['name']}" if ref else _get_name(obj),
        "labels": _without_topology(_without_hash(obj["metadata"].get("labels") or {})),
        "images": {item["name"]: item["image"] for item in _list_containers(obj["spec"])},
    }


def _normalize_metadata(obj: Json) -> Json:
    meta = {key: value for key, value in obj["metadata"].items() if key not in _NOISE}
    meta["annotations"] = _normalize_annotations(meta)
    meta["labels"] = _without_hash(meta.get("labels") or {})
    meta["ownerReferences"] = [f"{item['kind']}/{item['name']}" for item in meta.get("ownerReferences") or ()]
    return meta


def _normalize_spec(obj: Json) -> Json:
    spec: Json = obj["spec"]
    return spec | {"template": _normalize_template(spec)}


def _normalize_template(spec: Json) -> Json:
    template: Json = dict(spec["template"])
    meta = template.get("metadata") or {}
    labels, notes = _without_hash(meta.get("labels") or {}), _normalize_annotations(meta)
    return template | {"metadata": {**_drop_nulls(meta), "labels": labels, "annotations": notes}}


def _normalize_annotations(meta: Json) -> Json:
    notes = {key: value for key, value in (meta.get("annotations") or {}).items() if key != ACTION_ANNOTATION}
    return notes | ({_RESTARTED: "a moment"} if _RESTARTED in notes else {})


def _drop_nulls(meta: Json) -> Json:
    """A null and an absent field are the same to the API (`creationTimestamp: null`)."""
    return {key: value for key, value in meta.items() if value is not None}


def _without_hash(labels: Mapping[str, str]) -> Json:
    return {key: value for key, value in labels.items() if key not in _HASHES}


def _without_topology(labels: Mapping[str, str]) -> Json:
    """Which node a pod comes to is chance, and since Kubernetes 1.35 its labels tell."""
    return {key: value for key, value in labels.items() if not key.startswith("topology.kubernetes.io/")}


def _list_containers(spec: Json) -> list[Json]:
    return [*(spec.get("initContainers") or ()), *spec["containers"]]


def _sort_by_json(values: Sequence[Json]) -> list[Json]:
    return sorted(values, key=lambda value: json.dumps(value, sort_keys=True))


def _get_name(obj: Json) -> str:
    return str(obj["metadata"]["name"])


def _find_controller(obj: Json) -> Json | None:
    refs: Sequence[Json] = obj["metadata"].get("ownerReferences") or ()
    return next((ref for ref in refs if ref.get("controller")), None)


# -- whether it is over ------------------------------------------------------------------------------------------------


def _is_faulty(pod: Json) -> bool:
    """Whether a container cannot start, for a reason that time does not heal."""
    status = pod["status"]
    states = [*(status.get("initContainerStatuses") or ()), *(status.get("containerStatuses") or ())]
    return any((item.get("state", {}).get("waiting") or {}).get("reason") in _FAULTS for item in states)


def _is_observed(obj: Json) -> bool:
    return bool(obj["status"].get("observedGeneration", 0) >= obj["metadata"]["generation"])


def _is_deployment_settled(obj: Json, objects: ObjectsByResource) -> bool:
    sets = list_owned(obj, objects[SETS])
    pods = {_get_name(item): list_owned(item, objects[PODS]) for item in sets}
    if not _is_observed(obj) or any(
        item["spec"]["replicas"] != item["status"]["replicas"] or item["spec"]["replicas"] != len(pods[_get_name(item)])
        for item in sets
    ):
        return False
    if obj["status"].get("replicas", 0) != sum(item["spec"]["replicas"] for item in sets):
        return False
    if obj["spec"].get("paused"):
        return True
    replicas, revision = obj["spec"]["replicas"], (obj["metadata"].get("annotations") or {}).get(REVISION)
    newest = next(
        (item for item in sets if (item["metadata"].get("annotations") or {}).get(REVISION) == revision), None
    )
    if newest is None or obj["status"].get("updatedReplicas", 0) != newest["spec"]["replicas"]:
        return False
    updated, total = newest["spec"]["replicas"], sum(item["spec"]["replicas"] for item in sets)
    if updated == total == replicas:
        return True
    # It cannot go on: as many new pods as may be, and as few old ones.
    rolling = obj["spec"]["strategy"].get("rollingUpdate") or {}
    surge, missing = (_resolve_percent(rolling.get(field, 0), replicas, up=up) for field, up in _BOUNDS)
    has_faulty_pod = any(_is_faulty(pod) for pod in pods[_get_name(newest)])
    return has_faulty_pod and total == replicas + surge and total - updated == replicas - missing


_BOUNDS: Final = (("maxSurge", True), ("maxUnavailable", False))


def _resolve_percent(value: int | str, total: int, *, up: bool) -> int:
    """A number of pods, also where it is given in percent."""
    if isinstance(value, int):
        return value
    part = int(value.removesuffix("%")) * total / 100
    return math.ceil(part) if up else math.floor(part)


def _is_stateful_set_settled(obj: Json, objects: ObjectsByResource) -> bool:
    pods, spec, strategy = list_owned(obj, objects[PODS]), obj["spec"], obj["spec"].get("updateStrategy") or {}
    update = obj["status"].get("updateRevision")
    if not _is_observed(obj) or obj["status"].get("replicas", 0) != len(pods):
        return False
    faulty = [pod for pod in pods if _is_faulty(pod)]
    if faulty and spec["podManagementPolicy"] == "OrderedReady":
        return True  # a broken pod stops everything, whatever revision it is of
    fresh = [pod for pod in pods if pod["metadata"]["labels"].get(_REVISION_HASH) == update]
    if len(pods) != spec["replicas"] or obj["status"].get("updatedReplicas", 0) != len(fresh):
        return False
    if strategy.get("type") == "OnDelete" or any(pod in fresh for pod in faulty):
        return True
    partition = (strategy.get("rollingUpdate") or {}).get("partition") or 0
    upper = [pod for pod in pods if int(_get_name(pod).rpartition("-")[2]) >= partition]
    return all(pod in fresh for pod in upper) and (partition > 0 or obj["status"].get("currentRevision") == update)


def _is_daemon_set_settled(obj: Json, objects: ObjectsByResource) -> bool:
    pods, status = list_owned(obj, objects[PODS]), obj["status"]
    if not _is_observed(obj) or len(pods) != status.get("desiredNumberScheduled", 0):
        return False
    if obj["spec"]["updateStrategy"].get("type") == "OnDelete":
        return True
    revisions = list_owned(obj, objects[HISTORY])
    newest = max(revisions, key=lambda item: int(item["revision"]))["metadata"]["labels"][_REVISION_HASH]
    fresh = [pod for pod in pods if pod["metadata"]["labels"][_REVISION_HASH] == newest]
    return status.get("updatedNumberScheduled", 0) == len(fresh) and (
        len(fresh) == len(pods) or any(_is_faulty(pod) for pod in fresh)
    )


def _is_within_bounds(scaler: Json, objects: ObjectsByResource) -> bool:
    name, spec = scaler["spec"]["scaleTargetRef"]["name"], scaler["spec"]
    target = next((item for item in (*objects[DEPLOYMENTS], *objects[STATEFUL]) if _get_name(item) == name), None)
    if target is None:
        return True
    now = target["spec"]["replicas"]
    return now == 0 or bool(spec.get("minReplicas", 1) <= now <= spec["maxReplicas"])
