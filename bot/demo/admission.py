"""The write path of a request: decode, default, validate, admit, then store.

Controllers may use ``create`` too, so that what they make is defaulted and counted against quotas like anyone's.
"""

from __future__ import annotations

from dataclasses import dataclass

from bot.demo import ownership, quota
from bot.demo.defaulting import apply_defaults
from bot.demo.kinds import BY_RESOURCE, ServedKind
from bot.demo.objects import Json, deep_copy, get_annotations, get_name, get_namespace
from bot.demo.quantity import parse_quantity
from bot.demo.schema import conform_to_schema
from bot.demo.status import BadRequest, Forbidden, NotFound
from bot.demo.store import ObjectStore
from bot.demo.validation import validate

_SERVER_OWNED = (
    "uid", "resourceVersion", "creationTimestamp", "generation", "selfLink",
    "deletionTimestamp", "deletionGracePeriodSeconds",
)  # fmt: skip

PVC_PROTECTION = "kubernetes.io/pvc-protection"
"""The finalizer that keeps a claim for as long as a pod uses it."""


@dataclass(frozen=True, slots=True)
class Decoded:
    """A request's object as its type knows it, and the sentences about fields that it does not know."""

    obj: Json
    strict: tuple[str, ...] = ()


def decode(kind: ServedKind, body: Json) -> Decoded:
    """Read an object of a kind; raises BadRequest for another kind or a value of the wrong type."""
    type_meta = (body.get("apiVersion", kind.api_version), body.get("kind", kind.kind))
    if type_meta != (kind.api_version, kind.kind):
        raise BadRequest(
            f"the API version in the data ({type_meta[0]}) does not match the expected API version ({kind.api_version})"
            if type_meta[0] != kind.api_version
            else f"the kind in the data ({type_meta[1]}) does not match the expected kind ({kind.kind})"
        )
    try:
        conformed = conform_to_schema(kind.kind, body)
    except BadRequest as error:
        raise BadRequest(describe_decode_error(kind, error.message)) from None
    obj = {"kind": kind.kind, "apiVersion": kind.api_version, **conformed.obj}
    return Decoded(obj, tuple(f'unknown field "{path}"' for path in conformed.unknown))


def describe_decode_error(kind: ServedKind, reason: str) -> str:
    return f'{kind.kind} in version "{kind.version}" cannot be handled as a {kind.kind}: {reason}'


def create(
    store: ObjectStore,
    resource: str,
    body: Json,
    *,
    manager: ownership.FieldManager | None = None,
    dry_run: bool = False,
) -> Json:
    """Default, validate, admit and store an object as a POST does, and return it; raises ApiError.

    The status and what only the server may set are dropped first. ``manager`` owns the fields, defaults included.
    """
    kind = BY_RESOURCE[resource]
    obj = decode(kind, body).obj
    for key in _SERVER_OWNED:
        obj.setdefault("metadata", {}).pop(key, None)
    if "status" in kind.subresources:
        obj.pop("status", None)
    apply_defaults(resource, obj)
    if manager is not None:
        without_status = {key: value for key, value in obj.items() if key != "status"}
        obj["metadata"] = ownership.record_update(kind.kind, None, without_status, manager)["metadata"]
    if resource == "jobs.batch" and not obj["spec"]["manualSelector"]:
        _select_own_pods(store, obj)
    if resource == "persistentvolumeclaims":
        obj["metadata"].setdefault("finalizers", [PVC_PROTECTION])
    validate(kind, obj)
    if kind.namespaced:
        _check_namespace(store, resource, obj)
    _fill_dependent_fields(store, resource, obj)
    quota.check_quota(store, resource, obj)
    return store.create(resource, obj, dry_run=dry_run)


def update(
    store: ObjectStore,
    resource: str,
    body: Json,
    *,
    manager: ownership.FieldManager | None = None,
    dry_run: bool = False,
) -> Json:
    """Default, validate and store a changed object as a PUT does, and return it; raises ApiError.

    ``manager`` owns the fields that have changed.
    """
    kind = BY_RESOURCE[resource]
    obj = decode(kind, body).obj
    old = store.get(resource, get_namespace(obj), get_name(obj))
    if resource == "services":
        _keep_addresses(obj, old)
    apply_defaults(resource, obj)
    if manager is not None:
        managed_fields = obj["metadata"].get("managedFields")  # a writer may replace the entries
        owned = {**old, "metadata": {**old["metadata"], "managedFields": managed_fields}} if managed_fields else old
        obj = ownership.record_update(kind.kind, owned, obj, manager)
    validate(kind, obj, old)
    if resource == "persistentvolumeclaims":
        _check_resize(store, obj, old)
    _fill_dependent_fields(store, resource, obj)
    return store.update(resource, obj, dry_run=dry_run)


def _select_own_pods(store: ObjectStore, job: Json) -> None:
    """Give a new job's pods labels that only they have, and the selector for them (batch/job/strategy.go).

    A job without labels gets those of its pods.
    """
    meta, spec = job["metadata"], job["spec"]
    meta["uid"] = store.new_uid()
    labels = spec["template"]["metadata"].setdefault("labels", {})
    for key, value in (("job-name", meta.get("name", "")), ("controller-uid", meta["uid"])):
        labels.setdefault(key, value)
        labels.setdefault(f"batch.kubernetes.io/{key}", value)
    if not meta.get("labels"):
        meta["labels"] = dict(labels)
    matched = spec.setdefault("selector", {}).setdefault("matchLabels", {})
    matched.setdefault("batch.kubernetes.io/controller-uid", meta["uid"])


def _check_namespace(store: ObjectStore, resource: str, obj: Json) -> None:
    namespace = get_namespace(obj)
    namespace_object = store.find("namespaces", "", namespace)
    if namespace_object is None:
        raise NotFound.for_object("namespaces", namespace)
    if namespace_object["metadata"].get("deletionTimestamp"):
        raise Forbidden(
            f'{resource} "{get_name(obj)}" is forbidden: unable to create new content in namespace {namespace} because '
            "it is being terminated",
            resource=resource,
            name=get_name(obj),
        )


def _check_resize(store: ObjectStore, claim: Json, old: Json) -> None:
    """Refuse a larger size that the claim cannot get (plugin/pkg/admission/storage/persistentvolume/resize)."""
    size, before = (version["spec"]["resources"]["requests"]["storage"] for version in (claim, old))
    if parse_quantity(size) <= parse_quantity(before):
        return
    name = get_name(claim)
    storage = store.find("storageclasses.storage.k8s.io", "", old["spec"].get("storageClassName") or "")
    if old.get("status", {}).get("phase") != "Bound":
        reason = "Only bound persistent volume claims can be expanded"
    elif storage is None or not storage.get("allowVolumeExpansion"):
        reason = (
            "only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support "
            "resize"
        )
    else:
        return
    resource = "persistentvolumeclaims"
    raise Forbidden(f'{resource} "{name}" is forbidden: {reason}', resource=resource, name=name)


def _fill_dependent_fields(store: ObjectStore, resource: str, obj: Json) -> None:
    """Fill in what depends on other objects: addresses, ports, the default storage class."""
    if resource == "services":
        _allocate_addresses(store, obj)
    if resource == "persistentvolumeclaims" and "storageClassName" not in obj["spec"]:
        key = "storageclass.kubernetes.io/is-default-class"
        classes = store.list("storageclasses.storage.k8s.io")
        default = next(
            (storage_class for storage_class in classes if get_annotations(storage_class).get(key) == "true"), None
        )
        if default is not None:
            obj["spec"]["storageClassName"] = get_name(default)


def _keep_addresses(obj: Json, old: Json) -> None:
    """An update that omits addresses keeps them (service/storage.go, patchAllocatedValues)."""
    spec, before = obj.setdefault("spec", {}), old["spec"]
    for key in ("clusterIP", "clusterIPs", "ipFamilies", "ipFamilyPolicy"):
        if key in before and spec.get("type") != "ExternalName":
            spec.setdefault(key, deep_copy(before[key]))
    for port in spec.get("ports") or ():
        matching_ports = (old_port for old_port in before.get("ports") or () if old_port["port"] == port.get("port"))
        if (
            (old_port := next(matching_ports, None)) is not None
            and "nodePort" in old_port
            and spec.get("type") != "ClusterIP"
        ):
            port.setdefault("nodePort", old_port["nodePort"])


def _allocate_addresses(store: ObjectStore, obj: Json) -> None:
    spec = obj["spec"]
    others = store.list("services")
    if spec["type"] != "ExternalName" and "clusterIP" not in spec:
        used_ips = {service["spec"].get("clusterIP") for service in others}
        host = next(
            number for number in range(10, 65000) if f"10.96.{number // 250}.{number % 250 + 1}" not in used_ips
        )
        spec["clusterIP"] = f"10.96.{host // 250}.{host % 250 + 1}"
    if spec.get("clusterIP"):
        spec.setdefault("clusterIPs", [spec["clusterIP"]])
        spec.setdefault("ipFamilies", ["IPv4"])
        spec.setdefault("ipFamilyPolicy", "SingleStack")
    if spec["type"] in {"NodePort", "LoadBalancer"} and spec.get("allocateLoadBalancerNodePorts", True):
        used = {port.get("nodePort") for service in others for port in service["spec"].get("ports") or ()}
        free = (number for number in range(30000, 32768) if number not in used)
        for port in spec.get("ports") or ():
            if "nodePort" not in port:
                port["nodePort"] = next(free)
