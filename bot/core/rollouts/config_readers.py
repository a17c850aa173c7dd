"""What a changed ConfigMap or Secret means for the workloads that read it: a restart, or a note."""

from collections.abc import Sequence
from datetime import UTC, timedelta
from typing import Final, TypeAlias

from bot.core.command import Context
from bot.core.config_maps.reach import Reach
from bot.core.config_maps.uses import ConfigUse
from bot.core.json_values import Json, pick, time, words
from bot.core.objects.revisions import RESTARTED_AT
from bot.core.plan import ClusterWrite, ObjectRef
from bot.core.reply import Note, Tone
from bot.core.workload import Workload, patch_workload

Readers: TypeAlias = Sequence[tuple[Workload, tuple[ConfigUse, ...]]]
"""Workloads, each with the ways in which it reads what changes."""

_STAMP: Final = f'spec.template.metadata.annotations."{RESTARTED_AT}"'


def list_readers(reaches: Sequence[Reach], *, declared: bool = False) -> Readers:
    """Return the workloads whose processes get any of the keys; with `declared`, all that name their sources."""
    workloads = {reach.workload.ref: reach.workload for reach in reaches}
    uses: dict[ObjectRef, list[ConfigUse]] = {ref: [] for ref in workloads}
    for reach in reaches:
        uses[reach.workload.ref] += reach.declared if declared else reach.uses
    return [(workloads[ref], tuple(found)) for ref, found in uses.items() if found]


def to_restart(readers: Readers) -> list[Workload]:
    """Return the workloads that see the change only in new pods. A paused one needs the restart too.

    Its resume starts no pod unless the pod template has changed.
    """
    return [workload for workload, uses in readers if not all(use.follows for use in uses)]


def restarts_now(workload: Workload) -> bool:
    """Tell whether a restart starts new pods at once, so that there is a rollout to follow."""
    return not workload.paused and workload.replicas > 0


def restart_write(ctx: Context, workload: Workload) -> ClusterWrite:
    """Return the write of `kubectl rollout restart`."""
    moment = ctx.now.astimezone(UTC).replace(microsecond=0)
    last = time(workload.manifest, _STAMP)
    if last and last.tzinfo and moment <= last < moment + timedelta(minutes=1):
        moment = last.astimezone(UTC) + timedelta(seconds=1)  # the same stamp again would restart nothing
    now = moment.strftime("%Y-%m-%dT%H:%M:%SZ")
    body: Json = {"spec": {"template": {"metadata": {"annotations": {RESTARTED_AT: now}}}}}
    return patch_workload(workload, body, "spec.paused", _STAMP)


def used_by(
    ctx: Context,
    readers: Readers,
    restarted: Sequence[Workload],
    names: Sequence[str],
) -> tuple[Note, ...]:
    """Say for each workload that reads the change when it takes effect there."""
    if not readers:
        return (Note(f"No present pod template of a Deployment, StatefulSet or DaemonSet reads {in_words(names)}."),)
    notes = []
    for workload, uses in readers:
        how = in_words(list(dict.fromkeys(use.how for use in uses)))
        reads = f"{workload.label} reads it as {how}"
        resume = f"`{ctx.prefix} rollout resume {workload.label}`"
        if not workload.replicas:
            notes.append(Note(f"{reads}. It runs no pods now; new ones get the change."))
        elif workload in restarted and workload.paused:
            notes.append(
                Note(f"{reads}. It is paused, so it keeps the old values until {resume} restarts it.", Tone.WARN)
            )
        elif workload in restarted:
            notes.append(Note(f"{reads} and is restarted."))
        elif all(use.follows for use in uses):
            again = f"If it reads them only when it starts: `{ctx.prefix} restart {workload.label}`."
            notes.append(Note(f"{reads}, which change within about a minute. {again}"))
        elif workload.paused:
            cure = f"{resume}, then `{ctx.prefix} restart {workload.label}`"
            notes.append(
                Note(f"{reads}. It is paused, and its running pods keep the old values until {cure}.", Tone.WARN)
            )
        else:
            later = f"`{ctx.prefix} restart {workload.label}`"
            notes.append(Note(f"{reads}. Its running pods keep the values that they have until {later}.", Tone.WARN))
    return tuple(notes)


def missed_keys(readers: Readers, removed: Sequence[str]) -> tuple[Note, ...]:
    """Warn of workloads that name a key which is removed."""
    notes = []
    for workload, uses in readers:
        for key in removed:
            if any(use.needs(key) for use in uses):
                notes.append(f"{workload.label} names the key `{key}`: its new pods will not start without it.")
            elif any(key in (use.mounted or ()) for use in uses):
                notes.append(f"{workload.label} mounts `{key}` by subPath: its new pods may not start without it.")
    return tuple(Note(note, Tone.WARN) for note in notes)


def warn_of_deletion(ref: ObjectRef, manifest: Json) -> tuple[Note, ...]:
    """Warn that an object is being deleted: a finalizer keeps it, and the API server still accepts changes."""
    if not pick(manifest, "metadata.deletionTimestamp"):
        return ()
    waits = ", ".join(words(manifest, "metadata.finalizers")) or "its finalizers"
    return (Note(f"{ref} is being deleted and only waits for {waits}. This change is lost with it.", Tone.WARN),)


def in_words(names: Sequence[str]) -> str:
    """Return names in words, for sentences without marks: the summary and the ending of an action."""
    return " and ".join(filter(None, (", ".join(names[:-1]), names[-1])))
