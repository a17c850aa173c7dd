"""Pod templates: when two are the same, their short hash, and the pod that is made from one."""

from __future__ import annotations

import json
from collections.abc import Callable
from functools import lru_cache
from hashlib import sha256
from typing import Any

from bot.demo.controllers.owners import build_owner_ref
from bot.demo.objects import Json, deep_copy, get_namespace
from bot.demo.quantity import parse_quantity

CreatePod = Callable[[Json], Json]
"""Creates a pod through the server's own admission (defaults, quota); raises ApiError, such as Forbidden."""

HASH_LABEL = "pod-template-hash"

# k8s.io/apimachinery/pkg/util/rand.SafeEncodeString
_LETTERS = "bcdfghjklmnpqrstvwxz2456789"  # pragma: allowlist secret


def normalize_template(template: Json) -> Any:
    """Return a normalised template, for comparing two templates.

    apiequality.Semantic.DeepEqual after removing the hash label: nil equals empty, quantities compare by value.
    """
    return _normalize_cached(_Identity(template))


class _Identity:
    """A cache key that compares by identity. Stored objects never change, so cached results stay valid."""

    __slots__ = ("value",)

    def __init__(self, value: Json) -> None:
        self.value = value

    def __hash__(self) -> int:
        return id(self.value)

    def __eq__(self, other: object) -> bool:
        return isinstance(other, _Identity) and other.value is self.value


@lru_cache(maxsize=512)  # a rollout compares the same few templates some hundred times
def _normalize_cached(template: _Identity) -> Any:
    return _prune_empty(_without_hash(template.value))


def _without_hash(template: Json) -> Json:
    meta = template.get("metadata") or {}
    labels = {key: value for key, value in (meta.get("labels") or {}).items() if key != HASH_LABEL}
    return {**template, "metadata": {**meta, "labels": labels}}


def _prune_empty(value: Any) -> Any:
    if isinstance(value, dict):
        result = {}
        for key, item in value.items():
            if key in {"limits", "requests"} and isinstance(item, dict):
                item = {name: str(parse_quantity(str(amount))) for name, amount in item.items()}
            pruned_item = _prune_empty(item)
            if pruned_item not in (None, "", {}, []):
                result[key] = pruned_item
        return result
    if isinstance(value, list):
        return [_prune_empty(item) for item in value]
    return value


def make_short_hash(value: Any, collisions: int | None = None) -> str:
    """Return a short name part for a JSON value, in the letters of Kubernetes; collisions give another one."""
    text = json.dumps(_prune_empty(value), sort_keys=True) + (str(collisions) if collisions else "")
    number = int.from_bytes(sha256(text.encode()).digest()[:4], "big")
    return "".join(_LETTERS[ord(digit) % len(_LETTERS)] for digit in str(number))


def build_pod(owner: Json, template: Json) -> Json:
    """Return the pod that a controller asks for: named after the owner, carrying the template's labels and spec."""
    meta = template.get("metadata") or {}
    pod_meta: Json = {
        "generateName": f"{owner['metadata']['name']}-",
        "namespace": get_namespace(owner),
        "labels": deep_copy(meta.get("labels") or {}),
        "ownerReferences": [build_owner_ref(owner)],
    }
    if meta.get("annotations"):
        pod_meta["annotations"] = deep_copy(meta["annotations"])
    return {"apiVersion": "v1", "kind": "Pod", "metadata": pod_meta, "spec": deep_copy(template.get("spec") or {})}
