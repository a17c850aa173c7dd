"""Who last wrote which fields of an object, as its managedFields tell it: tools and controllers, no persons. Pure."""

import json
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import lru_cache
from typing import Final

from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_text, get_time, split_path
from bot.core.objects.diff import ACTION_ANNOTATION

_MOST: Final = 4
# Readable names for field managers, by prefix. One binary writes a Deployment's revision, its status and an
# autoscaler's replicas; the subresource tells these apart.
_TOOLS: Final = (
    ("argocd", "Argo CD"),
    ("helm-controller", "Flux (Helm)"),
    ("helm", "Helm"),
    ("kustomize-controller", "Flux"),
    ("flux", "Flux"),
    ("HashiCorp", "Terraform"),
    ("Terraform", "Terraform"),
    ("vpa-", "the vertical autoscaler"),
    ("keda", "KEDA"),
    ("Mozilla", "a web console"),
    ("node-fetch", "Lens"),
)
CONTROLLERS: Final = frozenset({"kube-controller-manager", "kube-scheduler", "kubelet"})
"""These write status, replicas and bookkeeping: no change that a person made."""
FORCING_TOOLS: Final = frozenset({"Argo CD", "Flux", "Flux (Helm)"})
"""These overwrite a field that another manager owns; other appliers stop at it."""
OWN_FIELD_MANAGER: Final = "steersman"
"""The field manager of our own writes."""
_ACTION_ANNOTATION_PATH: Final = f'metadata.annotations."{ACTION_ANNOTATION}"'

# Readable names for pod template fields, most important first.
_RANKED_FIELDS: Final = ("image", "replicas", "env", "envFrom", "command", "args", "resources", "readinessProbe")
_PLAIN: Final = {"envFrom": "environment", "readinessProbe": "readiness probe", "livenessProbe": "liveness probe"}


@dataclass(frozen=True, slots=True)
class FieldsEdit:
    """What one writer holds of an object.

    `fields` are paths as `plan.get_path` reads them; `subresource` "" = the whole.

    `at` is the time of its last write. managedFields do not say which fields that write changed.
    """

    manager: str
    operation: str
    subresource: str
    at: datetime | None
    fields: tuple[str, ...]

    @property
    def tool_name(self) -> str:
        """The writer as people call it: "kubectl edit", "Argo CD", "an autoscaler"."""
        match self.manager, self.subresource, self.operation:
            case "kube-controller-manager", "scale", _:
                return "an autoscaler"
            case "kube-controller-manager", _, _:
                return "Kubernetes itself"
            case "kubectl", "scale", _:
                return "kubectl scale"
            case "kubectl", _, "Apply":
                return "kubectl apply"
            case manager, _, _:
                return name_tool(manager)

    @property
    def method(self) -> str:
        """Server-side apply or an update, and through which subresource."""
        operation = "server-side apply" if self.operation == "Apply" else "update"
        return f"{operation} of {self.subresource}" if self.subresource else operation

    @property
    def is_intentional(self) -> bool:
        """Tell whether a person or an autoscaler made the change: neither a status nor a controller's bookkeeping."""
        return self.subresource != "status" and (self.manager not in CONTROLLERS or self.subresource == "scale")


def list_edits(manifest: Json) -> tuple[FieldsEdit, ...]:
    """The writers of an object, the newest first; those without a time last. What cannot be read is left out."""
    parsed = [_parse_edit(entry) for entry in get_items(manifest, "metadata.managedFields")]
    return tuple(sorted(parsed, key=lambda edit: edit.at.timestamp() if edit.at else 0.0, reverse=True))


def list_appliers(manifest: Json, own_manager: str) -> tuple[str, ...]:
    """Return the other tools that apply this object server-side, by their readable names.

    `own_manager` is our own manager.
    """
    appliers = (edit for edit in list_edits(manifest) if edit.operation == "Apply" and edit.is_intentional)
    return tuple(edit.tool_name for edit in appliers if edit.manager != own_manager)


@lru_cache(maxsize=256)
def name_tool(manager: str) -> str:
    """`kubectl-set` → `kubectl set`: kubectl names its managers after its commands; other tools name themselves."""
    if manager.startswith("kubectl-"):
        return manager.replace("-client-side-", "-").replace("-", " ")
    return next((name for mark, name in _TOOLS if manager.startswith(mark)), manager)


def describe_fields(fields: Sequence[str]) -> str:
    """Fields for people, the most telling first: "image of web, env FOO of web, replicas and 12 more"."""
    ranked = sorted(enumerate(fields), key=lambda pair: (_rank_path(pair[1]), pair[0]))
    names = list(dict.fromkeys(_describe_path(path) for _, path in ranked))
    more = len(names) - _MOST
    return ", ".join(names[:_MOST]) + (f" and {more} more" if more > 0 else "")


def _parse_edit(entry: Json) -> FieldsEdit:
    return FieldsEdit(
        get_text(entry, "manager"),
        get_text(entry, "operation"),
        get_text(entry, "subresource"),
        get_time(entry, "time"),
        tuple(path for path in _list_paths("", get_mapping(entry, "fieldsV1")) if path != _ACTION_ANNOTATION_PATH),
    )


def _list_paths(path: str, fields: Json) -> Iterator[str]:
    """The leaves of a fieldsV1 tree (KEP-555): `f:` a field, `k:` the keys of a list item, `v:` a value of a set."""
    for mark, below in fields.items():
        kind, _, rest = mark.partition(":")
        if kind == "f":
            step = f'"{rest}"' if any(sign in rest for sign in '.["/') else rest
            child_path = f"{path}.{step}" if path else step
        elif kind == "k":
            child_path = f"{path}{_format_item_key(rest)}"
        else:  # "." is the item itself, and a value or an index of a list adds nothing for people
            continue
        deeper = list(_list_paths(child_path, below)) if isinstance(below, Mapping) else []
        yield from deeper or [child_path]


def _format_item_key(keys: str) -> str:
    try:
        key_values: JsonValue = json.loads(keys)
    except ValueError:
        return ""
    if not isinstance(key_values, Mapping) or not key_values:
        return ""
    key = "name" if "name" in key_values else next(iter(key_values))
    return f"[{key}={key_values[key]}]"


def _rank_path(path: str) -> int:
    steps = [step for step in split_path(path) if isinstance(step, str)]
    if steps[:1] == ["metadata"]:
        return len(_RANKED_FIELDS) + 1
    return next((rank for rank, key in enumerate(_RANKED_FIELDS) if key in steps), len(_RANKED_FIELDS))


def _describe_path(path: str) -> str:
    """`spec.template.spec.containers[name=web].env[name=FOO].value` → "env FOO of web"."""
    steps = split_path(path)
    names = [step for step in steps if isinstance(step, str) and step not in ("spec", "template")]
    if names[:1] == ["metadata"]:
        rest = names[1:3]
        return " ".join((rest[0].rstrip("s"), *rest[1:])) if len(rest) == 2 else " ".join(rest or names)
    if names[:1] == ["status"]:
        return "status"
    if names[:1] == ["data"] and len(names) > 1:
        return f"key {names[1]}"
    if names[:1] not in (["containers"], ["initContainers"]):
        return names[0] if names else path
    chosen = [step[1] for step in steps if isinstance(step, tuple)]
    if len(names) < 2:
        return f"container {chosen[0]}" if chosen else names[0]
    key = _PLAIN.get(names[1], names[1])
    inner = f" {chosen[1]}" if len(chosen) > 1 else ""
    return f"{key}{inner} of {chosen[0]}" if chosen else key
