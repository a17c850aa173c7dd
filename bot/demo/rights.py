"""Replace the RBAC objects of an earlier policy with those of a new one."""

from __future__ import annotations

from collections.abc import Iterable

from bot.demo import admission
from bot.demo.kinds import KINDS
from bot.demo.objects import Json, get_labels, get_name, get_namespace
from bot.demo.store import ObjectStore

_RBAC = "rbac.authorization.k8s.io"
_MANAGED_BY_LABEL = ("app.kubernetes.io/managed-by", "steersman")


def replace_rights(store: ObjectStore, manifests: Iterable[Json]) -> None:
    """Take away the rights that carry Steersman's label and grant these instead.

    Those in a namespace that this cluster does not have are left out: there is nothing to have a right on.
    """
    kinds = {kind.kind: kind.resource for kind in KINDS if kind.group == _RBAC}
    for resource in kinds.values():
        for obj in store.list(resource):
            if get_labels(obj).get(_MANAGED_BY_LABEL[0]) == _MANAGED_BY_LABEL[1]:
                store.delete(resource, get_namespace(obj), get_name(obj))
    for manifest in manifests:
        namespace = get_namespace(manifest)
        if not namespace or store.find("namespaces", "", namespace) is not None:
            admission.create(store, kinds[manifest["kind"]], manifest)
