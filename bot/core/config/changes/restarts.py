"""What a changed ConfigMap or Secret means for the workloads that read it: a restart, or a note."""

from collections.abc import Sequence
from datetime import UTC, timedelta
from typing import Final, TypeAlias

from bot.core.command import Context
from bot.core.config.maps.key_delivery import KeyDelivery
from bot.core.config.maps.uses import ConfigUse
from bot.core.json_values import Json, get_path, get_strings, get_time
from bot.core.objects.revisions import RESTARTED_AT
from bot.core.plan import ClusterWrite, ObjectRef
from bot.core.reply import Note, Tone
from bot.core.workload import Workload, patch_workload

ConfigReaders: TypeAlias = Sequence[tuple[Workload, tuple[ConfigUse, ...]]]
"""Workloads, each with the ways in which it reads what changes."""

_RESTARTED_AT_PATH: Final = f'spec.template.metadata.annotations."{RESTARTED_AT}"'


def list_readers(deliveries: Sequence[KeyDelivery], *, declared: bool = False) -> ConfigReaders:
    """Return the workloads whose processes get any of the keys; with `declared`, all that name their sources."""
    workloads = {delivery.workload.ref: delivery.workload for delivery in deliveries}
    uses: dict[ObjectRef, list[ConfigUse]] = {ref: [] for ref in workloads}
    for delivery in deliveries:
        uses[delivery.workload.ref] += delivery.declared if declared else delivery.uses
    return [(workloads[ref], tuple(workload_uses)) for ref, workload_uses in uses.items() if workload_uses]


def select_for_restart(readers: ConfigReaders) -> list[Workload]:
    """Return the workloads that see the change only in new pods. A paused one needs the restart too.

    Its resume starts no pod unless the pod template has changed.
    """
    return [workload for workload, uses in readers if not all(use.updates_live for use in uses)]


def restarts_immediately(workload: Workload) -> bool:
    """Tell whether a restart starts new pods at once, so that there is a rollout to follow."""
    return not workload.paused and workload.replicas > 0


def build_restart_write(ctx: Context, workload: Workload) -> ClusterWrite:
    """Return the write of `kubectl rollout restart`."""
    restart_time = ctx.now.astimezone(UTC).replace(microsecond=0)
    last = get_time(workload.manifest, _RESTARTED_AT_PATH)
    if last and last.tzinfo and restart_time <= last < restart_time + timedelta(minutes=1):
        restart_time = last.astimezone(UTC) + timedelta(seconds=1)  # the same stamp again would restart nothing
    timestamp = restart_time.strftime("%Y-%m-%dT%H:%M:%SZ")
    body: Json = {"spec": {"template": {"metadata": {"annotations": {RESTARTED_AT: timestamp}}}}}
    return patch_workload(workload, body, "spec.paused", _RESTARTED_AT_PATH)


def describe_readers(
    ctx: Context,
    readers: ConfigReaders,
    restarted: Sequence[Workload],
    names: Sequence[str],
) -> tuple[Note, ...]:
    """Say for each workload that reads the change when it takes effect there."""
    if not readers:
        return (
            Note(f"No present pod template of a Deployment, StatefulSet or DaemonSet reads {join_plain_names(names)}."),
        )
    notes = []
    for workload, uses in readers:
        methods = join_plain_names(list(dict.fromkeys(use.method for use in uses)))
        reads = f"{workload.label} reads it as {methods}"
        resume = f"`{ctx.prefix} rollout resume {workload.label}`"
        if not workload.replicas:
            notes.append(Note(f"{reads}. It runs no pods now; new ones get the change."))
        elif workload in restarted and workload.paused:
            notes.append(
                Note(f"{reads}. It is paused, so it keeps the old values until {resume} restarts it.", Tone.WARN)
            )
        elif workload in restarted:
            notes.append(Note(f"{reads} and is restarted."))
        elif all(use.updates_live for use in uses):
            restart_hint = f"If it reads them only when it starts: `{ctx.prefix} restart {workload.label}`."
            notes.append(Note(f"{reads}, which change within about a minute. {restart_hint}"))
        elif workload.paused:
            fix = f"{resume}, then `{ctx.prefix} restart {workload.label}`"
            notes.append(
                Note(f"{reads}. It is paused, and its running pods keep the old values until {fix}.", Tone.WARN)
            )
        else:
            later = f"`{ctx.prefix} restart {workload.label}`"
            notes.append(Note(f"{reads}. Its running pods keep the values that they have until {later}.", Tone.WARN))
    return tuple(notes)


def warn_of_removed_keys(readers: ConfigReaders, removed: Sequence[str]) -> tuple[Note, ...]:
    """Warn of workloads that name a key which is removed."""
    notes = []
    for workload, uses in readers:
        for key in removed:
            if any(use.needs_key(key) for use in uses):
                notes.append(f"{workload.label} names the key `{key}`: its new pods will not start without it.")
            elif any(key in (use.mounted or ()) for use in uses):
                notes.append(f"{workload.label} mounts `{key}` by subPath: its new pods may not start without it.")
    return tuple(Note(note, Tone.WARN) for note in notes)


def warn_of_deletion(ref: ObjectRef, manifest: Json) -> tuple[Note, ...]:
    """Warn that an object is being deleted: a finalizer keeps it, and the API server still accepts changes."""
    if not get_path(manifest, "metadata.deletionTimestamp"):
        return ()
    finalizers = ", ".join(get_strings(manifest, "metadata.finalizers")) or "its finalizers"
    return (Note(f"{ref} is being deleted and only waits for {finalizers}. This change is lost with it.", Tone.WARN),)


def join_plain_names(names: Sequence[str]) -> str:
    """Return names in words, for sentences without marks: the summary and the ending of an action."""
    return " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))
