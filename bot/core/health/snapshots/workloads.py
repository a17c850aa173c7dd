"""Deployments, StatefulSets and DaemonSets as the rules see them: without the manifest, which is most of them."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from bot.core.apps import APP_LABELS
from bot.core.health.snapshots.objects import IGNORE
from bot.core.json_values import Json, items, mapping, text
from bot.core.objects.managed_fields import CONTROLLERS, OURSELVES, edits
from bot.core.rollouts.app_state import Health, health
from bot.core.rollouts.exact_undo import ExactUndo
from bot.core.workload import Kind, Workload

_NO_TOOLS: Final = CONTROLLERS | {OURSELVES}
_REVISION: Final = "deployment.kubernetes.io/revision"


@dataclass(frozen=True, slots=True)
class WorkloadSnapshot:
    """A workload with the labels that name its app, the edits by other tools, and of its manifest only memory limits.

    `pod_labels` are those of its pods, which Services and disruption budgets select. `edited` is when it was last
    written to. `undo` is the command that takes back this very rollout: "" if it is complete, or if there was no other
    version before. `stopped_by` is the tool that scaled it to 0: "" where it should run, or where this is not known.
    """

    workload: Workload
    edited: datetime
    pod_labels: Mapping[str, str]
    ignores: str
    undo: str
    stopped_by: str = ""


def workload_snapshot(workload: Workload) -> WorkloadSnapshot:
    """Return a workload, as `bot.core.cluster.Workloads` reads it, as a snapshot."""
    template = mapping(workload.manifest, "spec.template")
    return WorkloadSnapshot(
        workload=replace(
            workload,
            labels={key: workload.labels[key] for key in APP_LABELS if key in workload.labels},
            annotations={},
            edits=tuple(edit for edit in workload.edits if edit.manager not in _NO_TOOLS),
            manifest=_limits(template),
        ),
        edited=max((edit.at for edit in workload.edits if edit.at is not None), default=workload.created),
        pod_labels={key: text(value) for key, value in mapping(template, "metadata.labels").items()},
        ignores=workload.annotations.get(IGNORE, ""),
        undo=_write_undo(workload),
        stopped_by="" if workload.replicas else _scaled_by(workload),
    )


def _scaled_by(workload: Workload) -> str:
    return next((edit.who for edit in edits(workload.manifest) if "spec.replicas" in edit.fields), "")


def _write_undo(workload: Workload) -> str:
    rolling = health(workload) in (Health.ROLLING, Health.STUCK)
    return f"undo {workload.label} --exactly {ExactUndo.of(workload)}" if rolling and _returnable(workload) else ""


def _returnable(workload: Workload) -> bool:
    """Tell whether there was another version: the controllers of the three kinds leave different traces of it."""
    now = workload.status
    match workload.kind:
        case Kind.DEPLOYMENT:
            return workload.annotations.get(_REVISION, "1") != "1"
        case Kind.STATEFUL_SET:
            return now.current_revision != now.update_revision
        case Kind.DAEMON_SET:
            return now.updated < workload.replicas


def _limits(template: Json) -> Json:
    """Return a manifest with only the limits, which the out-of-memory message needs."""
    kept: Json = {
        key: [
            {"name": text(item, "name"), "resources": {"limits": {"memory": text(item, "resources.limits.memory")}}}
            for item in items(template, f"spec.{key}")
        ]
        for key in ("containers", "initContainers")
    }
    return {"spec": {"template": {"spec": kept}}}
