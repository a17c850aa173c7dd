"""Read what checks look at: one list of each kind that may belong to a workload."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from typing import Final

from bot.core.cluster import Reader, Right, ServedKind
from bot.core.command import list_
from bot.core.config_maps.uses import config_maps_of
from bot.core.errors import Forbidden, NotFound, Unavailable
from bot.core.health.checks.inventory import Inventory, Objects, inventory
from bot.core.json_values import Json, mapping, text
from bot.core.masking import holds_secret
from bot.core.workload import Workload

_OF_THE_CLUSTER: Final = {
    "nodes": "v1 Node",
    "storageclasses": "storage.k8s.io/v1 StorageClass",
    "ingressclasses": "networking.k8s.io/v1 IngressClass",
    "clusterroles": "rbac.authorization.k8s.io/v1 ClusterRole",
    "clusterrolebindings": "rbac.authorization.k8s.io/v1 ClusterRoleBinding",
}
_KINDS: Final = {
    "services": "v1 Service",
    "ingresses": "networking.k8s.io/v1 Ingress",
    "horizontalpodautoscalers": "autoscaling/v2 HorizontalPodAutoscaler",
    "verticalpodautoscalers": "autoscaling.k8s.io/v1 VerticalPodAutoscaler",
    "poddisruptionbudgets": "policy/v1 PodDisruptionBudget",
    "networkpolicies": "networking.k8s.io/v1 NetworkPolicy",
    "persistentvolumeclaims": "v1 PersistentVolumeClaim",
    "serviceaccounts": "v1 ServiceAccount",
    "configmaps": "v1 ConfigMap",
    "roles": "rbac.authorization.k8s.io/v1 Role",
    "rolebindings": "rbac.authorization.k8s.io/v1 RoleBinding",
    "servicemonitors": "monitoring.coreos.com/v1 ServiceMonitor",
    "podmonitors": "monitoring.coreos.com/v1 PodMonitor",
    **_OF_THE_CLUSTER,
}


def _right(resource: str) -> Right:
    group, slash, _ = _KINDS[resource].split()[0].partition("/")
    return list_(f"{resource}.{group}" if slash else resource)


READ: Final = tuple(_right(resource) for resource in _KINDS)
"""The rights that `read_inventories` uses."""


async def read_inventories(reader: Reader, workloads: Sequence[Workload], now: datetime) -> Mapping[str, Inventory]:
    """Return workloads with what belongs to them, by namespace. A kind that cannot be read is named as missing."""
    spaces: defaultdict[str, list[Workload]] = defaultdict(list)
    for workload in workloads:
        spaces[workload.place.namespace].append(workload)
    used = {(one.place.namespace, name) for one in workloads for name in config_maps_of(one)}
    makers: Mapping[str, Callable[[Json], Json]] = {
        "nodes": lambda one: {"metadata": {"labels": mapping(one, "metadata.labels")}},
        "configmaps": lambda one: _keys(one) if (_namespace(one), text(one, "metadata.name")) in used else {},
    }
    found: defaultdict[str, dict[str, list[Json]]] = defaultdict(dict)
    missing: set[str] = set()

    async def read(resource: str) -> None:
        version, kind = _KINDS[resource].split()
        served = ServedKind(version, kind, resource, kind.lower(), (), resource not in _OF_THE_CLUSTER, ("list",))
        namespace = next(iter(spaces)) if len(spaces) == 1 else None
        try:
            for one in filter(None, await reader.objects.each(served, namespace, makers.get(resource, _slim))):
                found[_namespace(one)].setdefault(resource, []).append(one)
        except NotFound:  # the cluster has no such kind
            return
        except (Forbidden, Unavailable):
            missing.add(resource)

    def related() -> Mapping[str, Inventory]:
        lacking = frozenset(missing)
        return {name: inventory(own, Objects(found[""] | found[name], lacking), now) for name, own in spaces.items()}

    await asyncio.gather(*map(read, _KINDS))
    return await asyncio.to_thread(related)


def _namespace(manifest: Json) -> str:
    return text(manifest, "metadata.namespace")


def _slim(manifest: Json) -> Json:
    return {**manifest, "metadata": {**mapping(manifest, "metadata"), "managedFields": None}}


def _keys(config_map: Json) -> Json:
    """Return a ConfigMap without its values: the keys that hold `files`, and those that seem to hold `secrets`."""
    data = {key: text(value) for key, value in mapping(config_map, "data").items()}
    return {
        "metadata": {"name": text(config_map, "metadata.name"), "namespace": _namespace(config_map)},
        "files": [key for key, value in data.items() if "\n" in value.strip() or "." in key],
        "secrets": [key for key, value in data.items() if holds_secret(key, value)],
    }
