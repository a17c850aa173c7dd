"""Deployments, StatefulSets and DaemonSets as the rules see them: without the manifest, which is most of them."""

from collections.abc import Mapping
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.json_values import Json, get_int, get_items, get_mapping, get_path, get_text
from bot.core.objects.managed_fields import CONTROLLERS, OWN_FIELD_MANAGER, list_edits
from bot.core.pod import IGNORE_ANNOTATION, share_labels
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload
from bot.core.undo.exact_option import ExactUndo
from bot.core.workload import Workload, WorkloadKind

_IGNORED_MANAGERS: Final = CONTROLLERS | {OWN_FIELD_MANAGER}
_REVISION: Final = "deployment.kubernetes.io/revision"


@dataclass(frozen=True, slots=True)
class WorkloadSnapshot:
    """A workload with its labels, the edits by other tools, and without its manifest.

    `pod_labels` are those of its pods, which Services and disruption budgets select. `edited` is when it was last
    written to. `undo` is the command that takes back this very rollout: "" if it is complete, or if there was no other
    version before. `stopped_by` is the tool that scaled it to 0: "" where it should run, or where this is not known.
    `min_ready` is how long a new pod must be ready before the rollout goes on. `misscheduled` pods of a
    DaemonSet run on nodes where they should not. Workloads with the same `program` differ at most in version and
    settings.
    """

    workload: Workload
    edited: datetime
    pod_labels: Mapping[str, str]
    ignores: str
    undo: str
    stopped_by: str = ""
    min_ready: timedelta = timedelta()
    misscheduled: int = 0
    program: int = 0


def build_workload_snapshot(workload: Workload) -> WorkloadSnapshot:
    """Return a workload, as `bot.core.cluster.Workloads` reads it, as a snapshot."""
    template = get_mapping(workload.manifest, "spec.template")
    return WorkloadSnapshot(
        workload=replace(
            workload,
            labels=share_labels(workload.labels),
            annotations={},
            edits=tuple(edit for edit in workload.edits if edit.manager not in _IGNORED_MANAGERS),
            manifest={},
        ),
        edited=max((edit.at for edit in workload.edits if edit.at is not None), default=workload.created),
        pod_labels={key: get_text(value) for key, value in get_mapping(template, "metadata.labels").items()},
        ignores=workload.annotations.get(IGNORE_ANNOTATION, ""),
        undo=_build_undo_line(workload),
        stopped_by="" if workload.replicas else _find_replicas_editor(workload),
        min_ready=timedelta(seconds=get_int(workload.manifest, "spec.minReadySeconds")),
        misscheduled=get_int(workload.manifest, "status.numberMisscheduled"),
        program=hash(tuple(map(_describe_program, get_items(template, "spec.containers")))),
    )


def _describe_program(container: Json) -> str:
    image_name = get_text(container, "image").partition("@")[0].rpartition("/")[2].partition(":")[0]
    return repr((image_name, *(get_path(container, key) for key in ("command", "args", "ports"))))


def _find_replicas_editor(workload: Workload) -> str:
    return next((edit.tool_name for edit in list_edits(workload.manifest) if "spec.replicas" in edit.fields), "")


def _build_undo_line(workload: Workload) -> str:
    rolling = assess_workload(workload) in (WorkloadHealth.ROLLING, WorkloadHealth.STUCK)
    return (
        f"undo {workload.label} --exactly {ExactUndo.from_workload(workload)}"
        if rolling and _has_earlier_revision(workload)
        else ""
    )


def _has_earlier_revision(workload: Workload) -> bool:
    """Tell whether there was another version: the controllers of the three kinds leave different traces of it."""
    status = workload.status
    match workload.kind:
        case WorkloadKind.DEPLOYMENT:
            return workload.annotations.get(_REVISION, "1") != "1"
        case WorkloadKind.STATEFUL_SET:
            return status.current_revision != status.update_revision
        case WorkloadKind.DAEMON_SET:
            return status.updated < workload.replicas
