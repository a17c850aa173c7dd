"""The small pieces that table cells are written from: columns, ages, joined names."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from datetime import datetime

from bot.demo.objects import Json, parse_time


@dataclass(frozen=True, slots=True)
class TableColumn:
    name: str
    type: str = "string"
    priority: int = 0  # 1: shown by ``-o wide`` only


@dataclass(frozen=True, slots=True)
class Printer:
    columns: tuple[TableColumn, ...]
    build_cells: Callable[[Json, datetime], list[object]]


def parse_columns(*specs: str) -> tuple[TableColumn, ...]:
    """Read ``Name``, ``#Count`` (an integer), ``+Wide`` (priority 1), ``+#Both``."""
    return tuple(
        TableColumn(text.lstrip("+#"), "integer" if "#" in text[:2] else "string", 1 if text.startswith("+") else 0)
        for text in specs
    )


def format_since(then: str | None, now: datetime) -> str:
    """Return how long ago a time was; ``<unknown>`` when there is none."""
    return format_duration((now - parse_time(then)).total_seconds()) if then else "<unknown>"


def format_age(obj: Json, now: datetime) -> str:
    return format_since(obj["metadata"].get("creationTimestamp"), now)


def format_duration(seconds: float) -> str:
    """Write a duration as k8s.io/apimachinery/pkg/util/duration.HumanDuration does: two units at most."""
    whole_seconds = int(seconds)
    if whole_seconds < -1:
        return "<invalid>"
    whole_seconds = max(whole_seconds, 0)
    minutes, hours, days = whole_seconds // 60, whole_seconds // 3600, whole_seconds // 86400
    if whole_seconds < 120:
        return f"{whole_seconds}s"
    if minutes < 10:
        return _format_two_units(minutes, "m", whole_seconds % 60, "s")
    if minutes < 180:
        return f"{minutes}m"
    if hours < 8:
        return _format_two_units(hours, "h", minutes % 60, "m")
    if hours < 48:
        return f"{hours}h"
    if days < 8:
        return _format_two_units(days, "d", hours % 24, "h")
    if days < 730:
        return f"{days}d"
    return _format_two_units(days // 365, "y", days % 365, "d") if days < 8 * 365 else f"{days // 365}y"


def _format_two_units(large: int, unit: str, small: int, small_unit: str) -> str:
    return f"{large}{unit}{small}{small_unit}" if small else f"{large}{unit}"


def join_items(items: Iterable[object], empty: str = "<none>") -> str:
    return ",".join(str(item) for item in items) or empty


def format_labels(labels: Mapping[str, str] | None) -> str:
    return join_items(f"{key}={value}" for key, value in sorted((labels or {}).items()))


def format_selector(label_selector: Json | None) -> str:
    """Write a metav1.LabelSelector on one line (metav1.FormatLabelSelector)."""
    label_selector = label_selector or {}
    parts = [f"{key}={value}" for key, value in sorted((label_selector.get("matchLabels") or {}).items())]
    for term in label_selector.get("matchExpressions") or ():
        values = ",".join(sorted(term.get("values") or ()))
        match term["operator"]:
            case "In":
                parts.append(f"{term['key']} in ({values})")
            case "NotIn":
                parts.append(f"{term['key']} notin ({values})")
            case "Exists":
                parts.append(term["key"])
            case _:
                parts.append(f"!{term['key']}")
    return join_items(parts)


def format_containers(template: Json) -> tuple[str, str]:
    """Return the names and the images of a pod template's containers."""
    specs = (template.get("spec") or {}).get("containers") or ()
    return join_items(item.get("name", "") for item in specs), join_items(item.get("image", "") for item in specs)
