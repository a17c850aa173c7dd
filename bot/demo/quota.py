"""ResourceQuota: what a namespace uses of it, and the refusal of a creation that would exceed it."""

from __future__ import annotations

from collections.abc import Iterable
from fractions import Fraction

from bot.demo.kinds import BY_RESOURCE
from bot.demo.objects import Json, deep_copy, get_name, get_namespace
from bot.demo.quantity import canonicalize_quantity, parse_quantity
from bot.demo.status import Forbidden
from bot.demo.store import ObjectStore

_PLAIN_COUNTS = frozenset(
    {"pods", "services", "secrets", "configmaps", "persistentvolumeclaims", "resourcequotas", "replicationcontrollers"}
)


def check_quota(store: ObjectStore, resource: str, obj: Json) -> None:
    """Raise Forbidden when creating the object would exceed a quota of its namespace."""
    namespace = get_namespace(obj)
    for quota in store.list("resourcequotas", namespace):
        hard = (quota.get("spec") or {}).get("hard") or {}
        requested = {name: amount for name in hard if (amount := _compute_charge(name, resource, obj)) is not None}
        _check_resources_set(quota, resource, obj, requested)
        used = {name: _compute_used(store, namespace, name) for name in requested}
        over = sorted(
            name for name in requested if requested[name] and used[name] + requested[name] > parse_quantity(hard[name])
        )
        if over:
            details = ", ".join(
                f"{word}: {','.join(f'{name}={_format_amount(amounts[name], hard[name])}' for name in over)}"
                for word, amounts in (
                    ("requested", requested),
                    ("used", used),
                    ("limited", {name: parse_quantity(hard[name]) for name in over}),
                )
            )
            raise _build_refusal(resource, obj, f"exceeded quota: {get_name(quota)}, {details}")


def _check_resources_set(quota: Json, resource: str, obj: Json, requested: dict[str, Fraction]) -> None:
    """A quota on requests or limits obliges every container to set them."""
    if resource != "pods":
        return
    unspecified: list[str] = []
    for name in sorted(requested):
        field, key = _split_resource_name(name)
        if field is None:
            continue
        names = [c["name"] for c in obj["spec"]["containers"] if key not in (c.get("resources", {}).get(field) or {})]
        if names:
            unspecified.append(f"{name} for: {','.join(sorted(names))}")
    if unspecified:
        raise _build_refusal(resource, obj, f"failed quota: {get_name(quota)}: must specify {'; '.join(unspecified)}")


def _build_refusal(resource: str, obj: Json, reason: str) -> Forbidden:
    name = get_name(obj) or obj.get("metadata", {}).get("generateName", "")
    return Forbidden(f'{resource} "{name}" is forbidden: {reason}', resource=resource, name=name)


def _split_resource_name(name: str) -> tuple[str | None, str]:
    """Split ``requests.cpu`` or ``cpu`` into the field and the resource; (None, ...) for a count."""
    field, dot, key = name.partition(".")
    if dot and field in {"requests", "limits"} and key in {"cpu", "memory", "ephemeral-storage"}:
        return field, key
    return ("requests", name) if name in {"cpu", "memory"} else (None, name)


def _compute_charge(name: str, resource: str, obj: Json) -> Fraction | None:
    """Return what one object costs of a quota's resource; None when it is of another kind."""
    field, key = _split_resource_name(name)
    if field is not None:
        return _sum_pod_resource(obj, field, key) if resource == "pods" else None
    if name == "requests.storage":
        storage = obj.get("spec", {}).get("resources", {}).get("requests", {}).get("storage", "0")
        return parse_quantity(storage) if resource == "persistentvolumeclaims" else None
    counted_resource = name.removeprefix("count/")
    is_count = name.startswith("count/") or name in _PLAIN_COUNTS
    return Fraction(1) if is_count and counted_resource == resource else None


def _sum_pod_resource(pod: Json, field: str, key: str) -> Fraction:
    def list_amounts(containers: Iterable[Json]) -> list[Fraction]:
        return [parse_quantity((c.get("resources", {}).get(field) or {}).get(key, "0")) for c in containers]

    spec = pod["spec"]
    return max(
        sum(list_amounts(spec.get("containers") or ()), Fraction(0)),
        *list_amounts(spec.get("initContainers") or ()),
        Fraction(0),
    )


def _compute_used(store: ObjectStore, namespace: str, name: str) -> Fraction:
    field, key = _split_resource_name(name)
    resource = "pods" if field is not None else name.removeprefix("count/")
    if name == "requests.storage":
        resource = "persistentvolumeclaims"
    if resource not in BY_RESOURCE:
        return Fraction(0)
    alive = [
        obj
        for obj in store.list(resource, namespace)
        if resource != "pods" or obj.get("status", {}).get("phase") not in {"Succeeded", "Failed"}
    ]
    del key
    return sum((_compute_charge(name, resource, obj) or Fraction(0) for obj in alive), Fraction(0))


def _format_amount(amount: Fraction, like: str) -> str:
    """Write an amount in the family of units that the quota uses."""
    if like.endswith("i") and amount.denominator == 1:
        return canonicalize_quantity(f"{int(amount) // 1024}Ki") if int(amount) % 1024 == 0 else str(int(amount))
    return canonicalize_quantity(f"{int(amount * 1000)}m")


def refresh_status(store: ObjectStore, namespace: str) -> None:
    """Write the used amounts into the status of the namespace's quotas, as the quota controller does."""
    for quota in store.list("resourcequotas", namespace):
        hard = (quota.get("spec") or {}).get("hard") or {}
        updated = deep_copy(quota)
        updated["status"] = {
            "hard": hard,
            "used": {
                name: _format_amount(_compute_used(store, namespace, name), amount) for name, amount in hard.items()
            },
        }
        store.update("resourcequotas", updated, subresource="status")
