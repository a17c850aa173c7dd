"""What a person should know before a workload is changed, as notes beside the plan; pure, and forbidding nothing.

They cover other owners, delayed rollouts, unexpected losses and likely mistakes.
"""

import json
from collections.abc import Sequence
from typing import assert_never

from bot.core.image import Image, is_older
from bot.core.json_values import JsonValue, get_path
from bot.core.objects.diff import diff_objects
from bot.core.objects.revisions import extract_template, keeps_history
from bot.core.plan import FieldChange, ObjectRef
from bot.core.reply import Note, Tone
from bot.core.rollouts.tracked_write import is_restart
from bot.core.workload import Autoscaler, Owner, RevertTrigger, Revision, Workload, WorkloadKind

LAST_APPLIED = 'metadata.annotations."kubectl.kubernetes.io/last-applied-configuration"'


def warn_if_managed(workload: Workload) -> tuple[Note, ...]:
    """Name the tool or operator that manages the workload, and say what may happen to this change.

    The preview adds this note for a write to the workload itself, but not for one to its scale or its autoscaler.
    """
    return (warn_of_owner(workload.owner, workload.label),) if workload.owner else ()


def label_object(ref: ObjectRef) -> str:
    """Return `deploy/web` for a workload and `configmap/web` for any other object."""
    return next((f"{kind.short}/{ref.name}" for kind in WorkloadKind if kind.kind == ref.kind), str(ref))


def advise_on_conflict(applier: str, manager: str) -> str:
    """Say what to do when the next server-side apply of a tool meets fields that `manager` owns."""
    return (
        f'If the next run of {applier} sets other values there, it stops with `conflict with "{manager}"`: '
        "run it once with `--force-conflicts`."
    )


def warn_of_owner(owner: Owner, label: str) -> Note:
    """Name the owner of an object, and say what it may do with a change."""
    ownership = f"{owner.tool} (`{owner.name}`) owns {label}"
    match owner.revert_trigger:
        case RevertTrigger.SYNC:
            text = f"{ownership} and will restore what is in Git. Change it there to keep it."
        case RevertTrigger.UPGRADE:
            text = f"{ownership}: its next upgrade may revert this. Change its values to keep it."
        case RevertTrigger.DRIFT:
            text = (
                f"{ownership}: its next upgrade or its drift detection may revert this. Change its values to keep it."
            )
        case RevertTrigger.OPERATOR:
            text = f"{ownership}: its operator may revert this. Change the {owner.tool} to keep it."
        case _:
            assert_never(owner.revert_trigger)
    return Note(text, Tone.WARN)


def warn_of_held_rollout(workload: Workload, prefix: str) -> tuple[Note, ...]:
    """Why a new pod template would not reach all pods by itself. `prefix` is the slash command."""
    label, strategy = workload.label, workload.strategy
    notes = []
    if workload.paused:
        notes.append(f"{label} is paused: nothing rolls out until `{prefix} rollout resume {label}`.")
    if not workload.kind.has_replica_sets and strategy.type == "OnDelete":
        notes.append(f"{label} has the strategy OnDelete: a pod changes only when it is deleted.")
    if workload.kind.ordered and strategy.type != "OnDelete" and strategy.partition > 0:
        notes.append(f"{label} has the partition {strategy.partition}: only pods from that ordinal on will change.")
    if workload.replicas == 0 and workload.kind.scalable:
        notes.append(f"{label} is scaled to 0: no pod will start.")
    return tuple(Note(text, Tone.WARN) for text in notes)


def warn_of_no_history(workload: Workload) -> tuple[Note, ...]:
    """Warn before a new version that the cluster will drop the present one."""
    text = f"{workload.label} has `revisionHistoryLimit: 0`: once this has rolled out, there is no undo."
    return () if keeps_history(workload) else (Note(text, Tone.WARN),)


def warn_of_image(running: str, image: Image) -> tuple[Note, ...]:
    """Warn of likely mistakes in a new image: an older version, another repository, an unpinned tag."""
    notes = []
    try:
        before = Image.parse(running)
    except ValueError:
        before = image
    if not image.has_same_repository(before):
        notes.append(f"The image changes from `{before.repository}` to `{image.repository}`.")
    elif is_older(image.version, before.version):
        notes.append(f"{image.version} is older than {before.version}, which runs now.")
    if not image.pinned:
        notes.append(f"`{image}` uses a tag that can be moved. Use a version or a digest to pin the image.")
    return tuple(Note(text, Tone.WARN) for text in notes)


def warn_of_autoscaler(workload: Workload, scaler: Autoscaler, replicas: int, current: int) -> tuple[Note, ...]:
    """An HPA owns the replicas: what becomes of the wanted number. At 0 an HPA stands still (Kubernetes' own rule)."""
    ownership = (
        f"The autoscaler `{scaler.name}` owns the replicas of {workload.label} ({scaler.minimum} to {scaler.maximum})"
    )
    if replicas == 0:
        outcome = "at 0 it is switched off until a person scales it up again"
    elif not scaler.minimum <= replicas <= scaler.maximum:
        outcome = f"it will set {scaler.minimum if replicas < scaler.minimum else scaler.maximum} again within a minute"
    else:
        outcome = "it may change this again as the load asks"
    resumed_note = " It was switched off at 0 and works again from now on." if current == 0 else ""
    return (Note(f"{ownership}: {outcome}.{resumed_note}", Tone.WARN),)


def warn_of_scale_down(workload: Workload, replicas: int, current: int) -> tuple[Note, ...]:
    """Warn if scaling down stops all pods, or deletes the volumes of a StatefulSet."""
    notes = []
    if replicas == 0:
        notes.append(f"At 0 replicas {workload.label} serves nothing.")
    if replicas < current and deletes_volumes(workload):
        notes.append(f"{workload.label} deletes the volumes of the pods it loses, with their data.")
    return tuple(Note(text, Tone.WARN) for text in notes)


def deletes_volumes(workload: Workload) -> bool:
    """Whether a StatefulSet's claims go when it is scaled down (`persistentVolumeClaimRetentionPolicy`)."""
    return get_path(workload.manifest, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") == "Delete"


def warn_of_undo(workload: Workload, revision: Revision, prefix: str) -> tuple[Note, ...]:
    """Warn of what may revert an undo (as kubectl 1.37 does), and of what the undo does not fix."""
    notes = []
    current, restored = get_path(workload.manifest, "spec.template"), extract_template(workload.kind, revision)
    reverted = diff_objects({"spec": {"template": current}}, {"spec": {"template": restored}})
    if is_restart(reverted):
        history = f"`{prefix} rollout history {workload.label}` has older ones"
        notes.append(f"Only the restart of {workload.label} is taken back, the version stays: {history}.")
    applied = get_path(workload.manifest, LAST_APPLIED)
    if isinstance(applied, str) and not _matches_last_applied(applied, reverted):
        notes.append(f"{workload.label} was made by `kubectl apply`: the next apply may revert this.")
    if (
        workload.kind.ordered
        and workload.status.ready < workload.replicas
        and get_path(workload.manifest, "spec.podManagementPolicy") != "Parallel"
    ):
        notes.append(f"A pod of {workload.label} is not ready: the rollout of the undo may wait for it.")
    return (*warn_if_managed(workload), *warn_of_held_rollout(workload, prefix), *(Note(text) for text in notes))


def _matches_last_applied(applied: str, reverted: Sequence[FieldChange]) -> bool:
    """Return whether the last `kubectl apply` wrote what an undo returns to, so that the next one keeps it."""
    try:
        manifest: JsonValue = json.loads(applied)
    except (ValueError, RecursionError):
        return False
    return all(get_path(manifest, change.path) == change.after for change in reverted)
