"""What the API server takes and warns of (k8s.io/kubernetes/pkg/api/pod/warnings.go and the kinds' strategies)."""

from __future__ import annotations

from collections.abc import Iterator

from bot.demo.kinds import ServedKind
from bot.demo.objects import Json, get_annotations
from bot.demo.quantity import parse_quantity


def list_warnings(kind: ServedKind, obj: Json) -> list[str]:
    """Return the sentences for the ``Warning`` headers of a write."""
    match kind.resource:
        case "ingresses.networking.k8s.io":
            key = "kubernetes.io/ingress.class"
            message = f"annotation \"{key}\" is deprecated, please use 'spec.ingressClassName' instead"
            return [message] if key in get_annotations(obj) and "ingressClassName" not in obj["spec"] else []
        case "pods":
            return [*_iter_pod_warnings(obj["spec"], "spec")]
        case "cronjobs.batch":
            path = "spec.jobTemplate.spec.template.spec"
            return [*_iter_pod_warnings(obj["spec"]["jobTemplate"]["spec"]["template"]["spec"], path)]
        case _ if "template" in (obj.get("spec") or {}):
            return [*_iter_pod_warnings(obj["spec"]["template"].get("spec") or {}, "spec.template.spec")]
        case _:
            return []


def _iter_pod_warnings(spec: Json, path: str) -> Iterator[str]:
    if spec.get("terminationGracePeriodSeconds", 0) < 0:
        field_path = f"{path}.terminationGracePeriodSeconds"
        yield f"{field_path}: must be >= 0; negative values are invalid and will be treated as 1"
    for field in ("initContainers", "containers"):
        for index, container in enumerate(spec.get(field) or ()):
            field_path = f"{path}.{field}[{index}]"
            yield from _find_fractional_bytes(container, field_path)
            yield from _find_shadowed_variables(container, field_path)


def _find_fractional_bytes(container: Json, path: str) -> Iterator[str]:
    """``128m`` of memory is an eighth of a byte: a common slip for ``128Mi``."""
    for part in ("limits", "requests"):
        amounts = (container.get("resources") or {}).get(part) or {}
        for name in ("memory", "ephemeral-storage"):
            if parse_quantity(amounts.get(name, "0")).denominator != 1:
                field_path = f"{path}.resources.{part}[{name}]"
                yield f'{field_path}: fractional byte value "{amounts[name]}" is invalid, must be an integer'


def _find_shadowed_variables(container: Json, path: str) -> Iterator[str]:
    defined_names: set[str] = set()
    for index, variable in enumerate(container.get("env") or ()):
        name, ref = variable["name"], f"$({variable['name']})"
        value = variable.get("value", "")
        if name in defined_names and (ref not in value or value == ref):
            message = f'hides previous definition of "{name}", which may be dropped when using apply'
            yield f"{path}.env[{index}]: {message}"
        defined_names.add(name)
