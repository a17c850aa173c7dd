"""Whether a cluster autoscaler adds a node for a pod, in words: from its events and its published status."""

import re
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.plan import ObjectRef
from bot.core.pod import Event

GROWS: Final = ("TriggeredScaleUp", "Nominated")
"""Reasons of events that announce a node: of the cluster autoscaler, and of Karpenter."""
STAYS: Final = "NotTriggerScaleUp"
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


def status_ref(cluster: str) -> ObjectRef:
    """Return the ConfigMap in which the cluster autoscaler publishes its status, where it keeps its usual name."""
    return ObjectRef(cluster, "v1", "ConfigMap", "configmaps", "kube-system", "cluster-autoscaler-status")


def newest_word(events: Sequence[Event]) -> str:
    """Return the cluster autoscaler's latest decision about a pod, as a clause; "" if there is none."""
    if not events:
        return ""
    if events[-1].reason in GROWS:
        return "the cluster autoscaler adds one"
    _, _, why = events[-1].message.partition(":")
    said = ", ".join(_skipped(part.strip()) for part in why.split(",") if part.strip())
    return f"the cluster autoscaler adds none{f' ({said})' if said else ''}"


def node_groups(status: str) -> str:
    """Return the sizes of the node groups from the published status, YAML or the older text; "" without any."""
    found = list(_groups(status))
    more = f" and {len(found) - _MOST} more" if len(found) > _MOST else ""
    return f"Node groups: {', '.join(found[:_MOST])}{more}." if found else ""


def _groups(status: str) -> Iterator[str]:
    for group in re.split(r"^\s*(?:- )?name:\s*", status, flags=re.MULTILINE | re.IGNORECASE)[1:]:
        name = group.split(maxsplit=1)[0].strip("\"'") if group.strip() else ""
        size, most = (re.search(rf"{key}[:=]\s*(\d+)", group) for key in ("cloudProviderTarget", "maxSize"))
        if not name or size is None or most is None:
            continue
        full = " (full)" if int(size[1]) >= int(most[1]) else ""
        failed = (
            " (its last attempt to grow failed)" if re.search(r"scaleUp:\s*(status:\s*)?Backoff", group, re.I) else ""
        )
        yield f"`{name}` {size[1]} of {most[1]} nodes{full or failed}"


def _skipped(part: str) -> str:
    counted = _COUNTED.fullmatch(part)
    if counted is None or counted[2] not in _SKIPPED:
        return part
    several = "s" if counted[1] != "1" else ""
    return f"{counted[1]} node group{several} {_SKIPPED[counted[2]]}"
