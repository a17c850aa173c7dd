"""Read what checks look at: one list of each kind that may belong to a workload."""

import asyncio
from collections import defaultdict
from collections.abc import Callable, Mapping, Sequence
from datetime import datetime
from typing import Final

from bot.core.checks.inventory import Inventory, ObjectLists, build_inventory
from bot.core.cluster import Reader, Right, ServedKind
from bot.core.command import list_
from bot.core.config.maps.uses import list_config_map_names
from bot.core.errors import Forbidden, NotFound, Unavailable
from bot.core.json_values import Json, get_mapping, get_text
from bot.core.masking import contains_secret
from bot.core.workload import Workload

_CLUSTER_KINDS: Final = {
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
    **_CLUSTER_KINDS,
}


def _build_list_right(resource: str) -> Right:
    group, slash, _ = _KINDS[resource].split()[0].partition("/")
    return list_(f"{resource}.{group}" if slash else resource)


INVENTORY_RIGHTS: Final = tuple(_build_list_right(resource) for resource in _KINDS)
"""The rights that `read_inventories` uses."""


async def read_inventories(reader: Reader, workloads: Sequence[Workload], now: datetime) -> Mapping[str, Inventory]:
    """Return workloads with what belongs to them, by namespace. A kind that cannot be read is named as missing."""
    by_namespace: defaultdict[str, list[Workload]] = defaultdict(list)
    for workload in workloads:
        by_namespace[workload.place.namespace].append(workload)
    used = {(workload.place.namespace, name) for workload in workloads for name in list_config_map_names(workload)}
    converters: Mapping[str, Callable[[Json], Json]] = {
        "nodes": lambda node: {"metadata": {"labels": get_mapping(node, "metadata.labels")}},
        "configmaps": lambda config_map: (
            _summarize_config_map(config_map)
            if (_get_namespace(config_map), get_text(config_map, "metadata.name")) in used
            else {}
        ),
    }
    objects: defaultdict[str, dict[str, list[Json]]] = defaultdict(dict)
    missing: set[str] = set()

    async def read_resource(resource: str) -> None:
        version, kind = _KINDS[resource].split()
        served = ServedKind(version, kind, resource, kind.lower(), (), resource not in _CLUSTER_KINDS, ("list",))
        namespace = next(iter(by_namespace)) if len(by_namespace) == 1 else None
        try:
            for manifest in filter(
                None,
                await reader.objects.map_objects(served, namespace, converters.get(resource, _drop_managed_fields)),
            ):
                objects[_get_namespace(manifest)].setdefault(resource, []).append(manifest)
        except NotFound:  # the cluster has no such kind
            return
        except (Forbidden, Unavailable):
            missing.add(resource)

    def build_inventories() -> Mapping[str, Inventory]:
        unreadable = frozenset(missing)
        return {
            name: build_inventory(own, ObjectLists(objects[""] | objects[name], unreadable), now)
            for name, own in by_namespace.items()
        }

    await asyncio.gather(*map(read_resource, _KINDS))
    return await asyncio.to_thread(build_inventories)


def _get_namespace(manifest: Json) -> str:
    return get_text(manifest, "metadata.namespace")


def _drop_managed_fields(manifest: Json) -> Json:
    return {**manifest, "metadata": {**get_mapping(manifest, "metadata"), "managedFields": None}}


def _summarize_config_map(config_map: Json) -> Json:
    """Return a ConfigMap without its values: the keys that hold `files`, and those that seem to hold `secrets`."""
    data = {key: get_text(value) for key, value in get_mapping(config_map, "data").items()}
    return {
        "metadata": {"name": get_text(config_map, "metadata.name"), "namespace": _get_namespace(config_map)},
        "files": [key for key, value in data.items() if "\n" in value.strip() or "." in key],
        "secrets": [key for key, value in data.items() if contains_secret(key, value)],
    }
