"""Whether a cluster autoscaler adds a node for a pod, in words: from its events and its published status."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.plan import ObjectRef
from bot.core.pod import Event

SCALE_UP_REASONS: Final = ("TriggeredScaleUp", "Nominated")
"""Reasons of events that announce a node: of the cluster autoscaler, and of Karpenter."""
NO_SCALE_UP_REASON: Final = "NotTriggerScaleUp"
_COUNTED: Final = re.compile(r"(\d+) (.+)", re.DOTALL)
# The reasons for which a node group is skipped (autoscaler, core/scaleup/orchestrator/skippedreasons.go).
_SKIPPED: Final = {
    "max node group size reached": "at the maximum size",
    "in backoff after failed scale-up": "waiting after a failed attempt to grow",
    "not ready for scale-up": "not ready to grow",
    "max cluster cpu limit reached": "held back by the cluster's limit for cpu",
    "max cluster memory limit reached": "held back by the cluster's limit for memory",
}
_MOST: Final = 5


def build_status_ref(cluster: str) -> ObjectRef:
    """Return the ConfigMap in which the cluster autoscaler publishes its status, where it keeps its usual name."""
    return ObjectRef(cluster, "v1", "ConfigMap", "configmaps", "kube-system", "cluster-autoscaler-status")


def describe_scale_decision(events: Sequence[Event]) -> str:
    """Return the cluster autoscaler's latest decision about a pod, as a clause; "" if there is none."""
    if not events:
        return ""
    if events[-1].reason in SCALE_UP_REASONS:
        return "the cluster autoscaler adds one"
    _, _, reasons = events[-1].message.partition(":")
    details = ", ".join(_describe_skipped_groups(part.strip()) for part in reasons.split(",") if part.strip())
    return f"the cluster autoscaler adds none{f' ({details})' if details else ''}"


def describe_node_groups(status: str) -> str:
    """Return the sizes of the node groups from the published status, YAML or the older text; "" without any."""
    groups = list(_parse_groups(status))
    more = f" and {len(groups) - _MOST} more" if len(groups) > _MOST else ""
    return f"Node groups: {', '.join(groups[:_MOST])}{more}." if groups else ""


def _parse_groups(status: str) -> Iterator[str]:
    for group in re.split(r"^\s*(?:- )?name:\s*", status, flags=re.MULTILINE | re.IGNORECASE)[1:]:
        name = group.split(maxsplit=1)[0].strip("\"'") if group.strip() else ""
        size, max_size = (re.search(rf"{key}[:=]\s*(\d+)", group) for key in ("cloudProviderTarget", "maxSize"))
        if not name or size is None or max_size is None:
            continue
        full = " (full)" if int(size[1]) >= int(max_size[1]) else ""
        failed = (
            " (its last attempt to grow failed)" if re.search(r"scaleUp:\s*(status:\s*)?Backoff", group, re.I) else ""
        )
        yield f"`{name}` {size[1]} of {max_size[1]} nodes{full or failed}"


def _describe_skipped_groups(part: str) -> str:
    match = _COUNTED.fullmatch(part)
    if match is None or match[2] not in _SKIPPED:
        return part
    plural = "s" if match[1] != "1" else ""
    return f"{match[1]} node group{plural} {_SKIPPED[match[2]]}"
