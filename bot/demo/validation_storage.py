"""The rules of volume claims and storage classes."""

from __future__ import annotations

from fractions import Fraction

from bot.demo.fields import FieldErrors
from bot.demo.objects import Json
from bot.demo.quantity import parse_quantity

_MODES = ("ReadOnlyMany", "ReadWriteMany", "ReadWriteOnce", "ReadWriteOncePod")


def check_claim(new: Json, old: Json | None, problems: FieldErrors) -> None:
    """Collect what is wrong with a defaulted claim; ``old`` is given for an update."""
    spec = new.get("spec") or {}
    if not spec.get("accessModes"):
        problems.add_required("spec.accessModes", "at least 1 access mode is required")
    for mode in spec.get("accessModes") or ():
        if mode not in _MODES:
            problems.add_unsupported("spec.accessModes", mode, _MODES)
    size = ((spec.get("resources") or {}).get("requests") or {}).get("storage")
    if size is None:
        problems.add_required("spec.resources[storage]")
    elif parse_quantity(size) <= 0:
        problems.add_invalid("spec.resources[storage]", size, "must be greater than zero")
    if spec["volumeMode"] not in {"Block", "Filesystem"}:
        problems.add_unsupported("spec.volumeMode", spec["volumeMode"], ("Block", "Filesystem"))
    if old is not None:
        _check_claim_update(spec, parse_quantity(size or "0"), old, problems)


def _check_claim_update(spec: Json, size: Fraction, old: Json, problems: FieldErrors) -> None:
    is_bound = old.get("status", {}).get("phase") == "Bound"
    mutable = {"resources", "volumeAttributesClassName"} if is_bound else set()
    mutable |= set() if old["spec"].get("volumeName") else {"volumeName"}
    immutable = [{key: value for key, value in side.items() if key not in mutable} for side in (old["spec"], spec)]
    if immutable[0] != immutable[1]:
        problems.add_forbidden(
            "spec",
            "spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims",
        )
    before = parse_quantity(old["spec"]["resources"]["requests"]["storage"])
    capacity = parse_quantity((old.get("status", {}).get("capacity") or {}).get("storage", "0"))
    if size < before and size <= capacity:
        problems.add_forbidden("spec.resources.requests.storage", "field can not be less than status.capacity")


def check_storage_class(new: Json, old: Json | None, problems: FieldErrors) -> None:
    """Collect what is wrong with a defaulted storage class; of an existing one hardly anything can change."""
    if not new.get("provisioner"):
        problems.add_required("provisioner")
    for field, supported in (
        ("reclaimPolicy", ("Delete", "Retain")),
        ("volumeBindingMode", ("Immediate", "WaitForFirstConsumer")),
    ):
        if new[field] not in supported:
            problems.add_unsupported(field, new[field], supported)
    for field in ("parameters", "provisioner", "reclaimPolicy", "volumeBindingMode"):
        if old is not None and old.get(field) != new.get(field):
            problems.add_invalid(field, new.get(field, ""), "field is immutable")
