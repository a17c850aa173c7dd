"""The write that puts an old revision's pod template back, for each kind as `kubectl rollout undo` does it."""

import asyncio
from collections.abc import AsyncGenerator, Sequence
from typing import Final

from bot.core.cluster import Reader
from bot.core.errors import Choice, Refused
from bot.core.json_values import Json, JsonValue
from bot.core.objects.revisions import extract_template
from bot.core.plan import ClusterWrite, PatchType, Verb, expect_unchanged
from bot.core.rollouts.status import compute_rollout_status, is_spec_observed
from bot.core.workload import Revision, Workload, patch_workload

_OBSERVED_WITHIN: Final = 5.0
# Annotations of a Deployment that an undo never takes from the old ReplicaSet: kubectl's annotationsToSkip.
_PROTECTED: Final = frozenset(
    {
        "kubectl.kubernetes.io/last-applied-configuration",
        "deployment.kubernetes.io/revision",
        "deployment.kubernetes.io/revision-history",
        "deployment.kubernetes.io/desired-replicas",
        "deployment.kubernetes.io/max-replicas",
        "deprecated.deployment.rollback.to",
    }
)
_CHANGE_CAUSE: Final = "kubernetes.io/change-cause"


def build_rollback_write(workload: Workload, revision: Revision) -> ClusterWrite:
    """Deployment: JSON patch of the template and of the annotations that `_restore_annotations` chooses.

    StatefulSet and DaemonSet: the ControllerRevision's data verbatim as a strategic patch, since it carries
    `$patch: replace`. Replicas, strategy and labels of the workload are not rolled back, and ConfigMaps neither.
    """
    manifest = workload.manifest
    if not workload.kind.has_replica_sets:
        return patch_workload(workload, revision.payload, "spec.template")
    operations: Sequence[JsonValue] = [
        {"op": "replace", "path": "/spec/template", "value": extract_template(workload.kind, revision)},
        # `add` and not `replace`: it sets the map whether or not there is one.
        {"op": "add", "path": "/metadata/annotations", "value": _restore_annotations(workload, revision)},
    ]
    # The annotations are replaced as a whole, so another edit of them must stop this as well.
    expects = expect_unchanged(workload.uid, manifest, "spec.template", "spec.paused", "metadata.annotations")
    return ClusterWrite(workload.ref, Verb.PATCH, {"operations": operations}, PatchType.JSON, expects)


def _restore_annotations(workload: Workload, revision: Revision) -> Json:
    """Return a Deployment's annotations after an undo: as with kubectl, those of the old ReplicaSet.

    If another tool manages the Deployment, only the change cause goes back. Helm and Argo CD recognise their objects by
    annotations, and `kubectl apply` would never again remove one that its manifest has dropped.
    """
    applied = any(edit.operation == "Apply" or edit.manager == "kubectl-client-side-apply" for edit in workload.edits)
    managed = applied or workload.owner is not None

    def is_restored(key: str) -> bool:
        return key == _CHANGE_CAUSE if managed else key not in _PROTECTED

    retained = {key: value for key, value in workload.annotations.items() if not is_restored(key)}
    return {**retained, **{key: value for key, value in revision.annotations.items() if is_restored(key)}}


def refuse_if_paused(workload: Workload, resume: str) -> None:
    """Raise Refused, with kubectl's message, if the workload is paused. `resume` is the command to suggest."""
    if workload.paused:
        raise Refused(
            f"{workload.label}: you cannot rollback a paused deployment; resume it first with `rollout resume` "
            "and try again.",
            hint=""
            if compute_rollout_status(workload).rolled_out
            else "Resume goes on with the unfinished rollout until you undo it.",
            choices=[Choice("Resume", resume)],
        )


def describe_missing_history(workload: Workload) -> str:
    """Return kubectl's message, without a full stop, for a workload that has no earlier revision."""
    if workload.kind.has_replica_sets:
        return f'no rollout history found for deployment "{workload.name}"'
    return "no last revision to roll back to"


async def wait_until_observed(reader: Reader, workload: Workload, retry_line: str) -> Workload:
    """The workload once its controller has seen its newest spec, so that its revisions are true.

    Right after a change the new revision is not there yet, and "the one before" would be two steps back. Waits a few
    seconds, then raises Refused; `retry_line` is the line to try once more.
    """
    if is_spec_observed(workload):
        return workload
    states = reader.workloads.watch(workload.ref)
    try:
        async with asyncio.timeout(_OBSERVED_WITHIN):
            async for state in states:
                if isinstance(state, Workload) and is_spec_observed(state):
                    return state
    except TimeoutError:
        pass
    finally:
        if isinstance(states, AsyncGenerator):
            await states.aclose()
    raise Refused(
        f"The last change of {workload.label} is still being observed by its controller.",
        hint="Try again in a moment.",
        choices=[Choice("Try again", retry_line)],
    )
