"""What a person should know before a workload is changed, as notes beside the plan; pure, and forbidding nothing.

They cover other owners, delayed rollouts, unexpected losses and likely mistakes.
"""

import json
from collections.abc import Sequence
from typing import assert_never

from bot.core.image import Image, older
from bot.core.json_values import JsonValue, pick
from bot.core.objects.diff import changes
from bot.core.objects.revisions import keeps_history, template
from bot.core.plan import FieldChange, ObjectRef
from bot.core.reply import Note, Tone
from bot.core.rollouts.tracked_write import is_restart
from bot.core.workload import Autoscaler, Kind, Owner, Reverts, Revision, Workload

LAST_APPLIED = 'metadata.annotations."kubectl.kubernetes.io/last-applied-configuration"'


def owned(workload: Workload) -> tuple[Note, ...]:
    """Name the tool or operator that manages the workload, and say what may happen to this change.

    The preview adds this note for a write to the workload itself, but not for one to its scale or its autoscaler.
    """
    return (warn_of_owner(workload.owner, workload.label),) if workload.owner else ()


def label_object(ref: ObjectRef) -> str:
    """Return `deploy/web` for a workload and `configmap/web` for any other object."""
    return next((f"{kind.short}/{ref.name}" for kind in Kind if kind.kind == ref.kind), str(ref))


def advise_on_conflict(applier: str, manager: str) -> str:
    """Say what to do when the next server-side apply of a tool meets fields that `manager` owns."""
    return (
        f'If the next run of {applier} sets other values there, it stops with `conflict with "{manager}"`: '
        "run it once with `--force-conflicts`."
    )


def warn_of_owner(owner: Owner, label: str) -> Note:
    """Name the owner of an object, and say what it may do with a change."""
    who = f"{owner.tool} (`{owner.name}`) owns {label}"
    match owner.reverts:
        case Reverts.SYNC:
            text = f"{who} and will restore what is in Git. Change it there to keep it."
        case Reverts.UPGRADE:
            text = f"{who}: its next upgrade may revert this. Change its values to keep it."
        case Reverts.DRIFT:
            text = f"{who}: its next upgrade or its drift detection may revert this. Change its values to keep it."
        case Reverts.OPERATOR:
            text = f"{who}: its operator may revert this. Change the {owner.tool} to keep it."
        case _:
            assert_never(owner.reverts)
    return Note(text, Tone.WARN)


def held(workload: Workload, prefix: str) -> tuple[Note, ...]:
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


def deployed(running: str, image: Image) -> tuple[Note, ...]:
    """Warn of likely mistakes in a new image: an older version, another repository, an unpinned tag."""
    notes = []
    try:
        before = Image.parse(running)
    except ValueError:
        before = image
    if not image.same_repository(before):
        notes.append(f"The image changes from `{before.repository}` to `{image.repository}`.")
    elif older(image.version, before.version):
        notes.append(f"{image.version} is older than {before.version}, which runs now.")
    if not image.pinned:
        notes.append(f"`{image}` uses a tag that can be moved. Use a version or a digest to pin the image.")
    return tuple(Note(text, Tone.WARN) for text in notes)


def autoscaled(workload: Workload, scaler: Autoscaler, replicas: int, now: int) -> tuple[Note, ...]:
    """An HPA owns the replicas: what becomes of the wanted number. At 0 an HPA stands still (Kubernetes' own rule)."""
    who = f"The autoscaler `{scaler.name}` owns the replicas of {workload.label} ({scaler.minimum} to {scaler.maximum})"
    if replicas == 0:
        will = "at 0 it is switched off until a person scales it up again"
    elif not scaler.minimum <= replicas <= scaler.maximum:
        will = f"it will set {scaler.minimum if replicas < scaler.minimum else scaler.maximum} again within a minute"
    else:
        will = "it may change this again as the load asks"
    again = " It was switched off at 0 and works again from now on." if now == 0 else ""
    return (Note(f"{who}: {will}.{again}", Tone.WARN),)


def scaled_down(workload: Workload, replicas: int, now: int) -> tuple[Note, ...]:
    """Warn if scaling down stops all pods, or deletes the volumes of a StatefulSet."""
    notes = []
    if replicas == 0:
        notes.append(f"At 0 replicas {workload.label} serves nothing.")
    if replicas < now and deletes_volumes(workload):
        notes.append(f"{workload.label} deletes the volumes of the pods it loses, with their data.")
    return tuple(Note(text, Tone.WARN) for text in notes)


def deletes_volumes(workload: Workload) -> bool:
    """Whether a StatefulSet's claims go when it is scaled down (`persistentVolumeClaimRetentionPolicy`)."""
    return pick(workload.manifest, "spec.persistentVolumeClaimRetentionPolicy.whenScaled") == "Delete"


def undone(workload: Workload, to: Revision, prefix: str) -> tuple[Note, ...]:
    """Warn of what may revert an undo (as kubectl 1.37 does), and of what the undo does not fix."""
    notes = []
    now, then = pick(workload.manifest, "spec.template"), template(workload.kind, to)
    taken_back = changes({"spec": {"template": now}}, {"spec": {"template": then}})
    if is_restart(taken_back):
        history = f"`{prefix} rollout history {workload.label}` has older ones"
        notes.append(f"Only the restart of {workload.label} is taken back, the version stays: {history}.")
    applied = pick(workload.manifest, LAST_APPLIED)
    if isinstance(applied, str) and not _agrees(applied, taken_back):
        notes.append(f"{workload.label} was made by `kubectl apply`: the next apply may revert this.")
    if (
        workload.kind.ordered
        and workload.status.ready < workload.replicas
        and pick(workload.manifest, "spec.podManagementPolicy") != "Parallel"
    ):
        notes.append(f"A pod of {workload.label} is not ready: the rollout of the undo may wait for it.")
    return (*owned(workload), *held(workload, prefix), *(Note(text) for text in notes))


def _agrees(applied: str, taken_back: Sequence[FieldChange]) -> bool:
    """Return whether the last `kubectl apply` wrote what an undo returns to, so that the next one keeps it."""
    try:
        text: JsonValue = json.loads(applied)
    except (ValueError, RecursionError):
        return False
    return all(pick(text, change.path) == change.after for change in taken_back)
