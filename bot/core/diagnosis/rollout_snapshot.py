"""A snapshot of a rollout: its new and old pods, and the cause where it does not move. Reads only.

A follow looks again and again; `rollout status` looks once.
"""

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Final

from bot.core.cluster import Reader
from bot.core.diagnosis.container_faults import find_container_faults
from bot.core.diagnosis.stuck_rollout import Cause, diagnose_rollout, find_blocking_pod
from bot.core.errors import SteersmanError
from bot.core.fan_out import gather_both
from bot.core.json_values import get_path
from bot.core.masking import collect_secrets, redact, remove_secrets
from bot.core.objects.diff import diff_objects
from bot.core.objects.log_lines import keep_newest_lines
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.revisions import (
    extract_template,
    find_current_revision,
    group_by_version,
    name_revision,
    runs_revision,
)
from bot.core.plan import FieldChange
from bot.core.pod import Event, LogRequest, Pod
from bot.core.workload import Revision, Workload

# The events of this many unready pods are enough; a DaemonSet may have thousands.
_MAX_PODS_WITH_EVENTS: Final = 5
# Most events of a namespace have one of these reasons, and no diagnosis reads them.
_ROUTINE: Final = ("Scheduled", "Pulling", "Pulled", "Created", "Started", "SuccessfulDelete", "ScalingReplicaSet")
_MAX_LOG_LENGTH: Final = 4_000  # characters of a log beside the words of the cause
_REVISION_HASH: Final = "controller-revision-hash"


@dataclass(frozen=True, slots=True)
class RolloutSnapshot:
    """A rollout as seen once. `revision` is that of the present template, None while its controller has not made it.

    `new` are the pods of that revision, `old` those of all others; pods that are being deleted or have
    ended are in neither (but for failed new ones, which tell something).
    """

    workload: Workload
    revisions: tuple[Revision, ...] = ()
    revision: Revision | None = None
    new: tuple[Pod, ...] = ()
    old: tuple[Pod, ...] = ()
    cause: Cause | None = None

    @property
    def ready(self) -> int:
        """How many new pods are ready, never more than are wanted."""
        return min(sum(pod.ready for pod in self.new), self.workload.replicas)

    @property
    def serving_revisions(self) -> tuple[Revision, ...]:
        """The earlier revisions that have ready pods, as `pick_serving` reduces them."""
        ready = [pod for pod in self.old if pod.ready]
        revisions = [
            revision
            for revision in self.revisions
            if any(_is_pod_of_revision(self.workload, revision, pod) for pod in ready)
        ]
        return pick_serving(self.workload, revisions)

    @property
    def serving_text(self) -> str:
        """Which old pods still serve, as a clause: "v2 still serves 3/3"; "" where there are none."""
        ready = [pod for pod in self.old if pod.ready]
        if not ready:
            return ""
        serving_revisions = self.serving_revisions
        # Several old revisions may serve side by side after a chain of failed ones.
        name = name_revision(serving_revisions[0], self.workload.containers) if len(serving_revisions) == 1 else ""
        if len(serving_revisions) == 1 and not runs_revision(
            self.workload, serving_revisions[0]
        ):  # pods from before a restart may be the new version's
            present = [revision for revision in self.revisions if runs_revision(self.workload, revision)]
            ready = [
                pod
                for pod in ready
                if not any(_is_pod_of_revision(self.workload, revision, pod) for revision in present)
            ]
        subject = name if name and not name.startswith("revision ") else "the previous revision"
        return f"{subject} still serves {len(ready)}/{self.workload.replicas}"

    @property
    def is_past_partition(self) -> bool:
        """Whether a StatefulSet's partition holds no old pod back, as after an undo: its counters then mislead."""
        if self.workload.strategy.partition == 0 or not self.new:
            return False
        start = get_path(self.workload.manifest, "spec.ordinals.start")
        first = self.workload.strategy.partition + (start if isinstance(start, int) else 0)
        ordinals = (pod.name.rpartition("-")[2] for pod in self.old)
        return all(ordinal.isdecimal() and int(ordinal) >= first for ordinal in ordinals)

    def find_broken_revisions(self, now: datetime) -> tuple[Revision, ...]:
        """Return the earlier revisions that have a pod with a fault."""
        broken = [
            pod
            for pod in self.old
            if not pod.ready and any(find_container_faults(self.workload.manifest, pod, (), now))
        ]
        return tuple(
            revision
            for revision in self.revisions
            if any(_is_pod_of_revision(self.workload, revision, pod) for pod in broken)
        )


def pick_serving(workload: Workload, revisions: Sequence[Revision]) -> tuple[Revision, ...]:
    """Of the earlier revisions with ready pods, return one for each version, newest first.

    The present version, as it was before a restart, counts only if no other serves.
    """
    versions = [version[-1] for version in reversed(group_by_version(workload, revisions))]
    return tuple([revision for revision in versions if not runs_revision(workload, revision)] or versions)


async def take_snapshot(
    reader: Reader,
    workload: Workload,
    *,
    now: datetime,
    since: datetime,
    changes: Sequence[FieldChange] = (),
    before: RolloutSnapshot | None = None,
    reads: PermittedReads | None = None,
    quick: bool = False,
) -> RolloutSnapshot:
    """Read the revisions and pods of a workload, and its events and log where something is amiss.

    `since` is when the rollout began, `changes` what brought it about; `before` spares what the last snapshot has
    read already. A `quick` snapshot reads the events only if a fault shows without them.
    Raises what the reader raises; `reads` goes on without events and logs that may not be read.
    """
    snapshot = await _read_pods(reader, workload, before)
    if quick and _find_cause(snapshot, (), now, since, changes) is None:
        return snapshot
    return await _add_cause(reader, snapshot, now, since, changes, before.cause if before else None, reads)


async def inspect_rollout(
    reader: Reader, workload: Workload, now: datetime, reads: PermittedReads | None = None
) -> RolloutSnapshot:
    """Take a snapshot on request. The differences from the previous revision are the first suspects for a fault."""
    snapshot = await _read_pods(reader, workload, None)
    if _is_all_ready(snapshot):
        return snapshot
    since = snapshot.revision.created if snapshot.revision else workload.created
    return await _add_cause(
        reader,
        snapshot,
        now,
        since,
        _diff_previous_revision(workload, snapshot.revisions, snapshot.revision),
        None,
        reads,
    )


async def _read_pods(reader: Reader, workload: Workload, before: RolloutSnapshot | None) -> RolloutSnapshot:
    """Read the revisions and the pods, both at once, and tell new pods from old ones."""
    revisions, selected = await gather_both(
        _read_revisions(reader, workload, before), reader.pods.list(workload.place.namespace, workload.selector)
    )
    revision = find_current_revision(workload, revisions)
    pods = [
        pod
        for pod in selected
        if not pod.deleting and pod.phase != "Succeeded" and _is_owned_pod(workload, revisions, pod)
    ]
    new = tuple(pod for pod in pods if revision is not None and _is_pod_of_revision(workload, revision, pod))
    newer = {pod.name for pod in new}
    old = tuple(pod for pod in pods if pod.name not in newer and pod.phase != "Failed")
    return RolloutSnapshot(workload, revisions, revision, new, old)


def _is_all_ready(snapshot: RolloutSnapshot) -> bool:
    return snapshot.ready >= snapshot.workload.replicas and all(pod.ready for pod in snapshot.new)


def _find_cause(
    snapshot: RolloutSnapshot, events: Sequence[Event], now: datetime, since: datetime, changes: Sequence[FieldChange]
) -> Cause | None:
    if snapshot.revision is None:
        return None
    cause = diagnose_rollout(
        snapshot.workload, snapshot.revision, snapshot.new, events, now=now, since=since, changes=changes
    )
    if cause is None or not cause.certain:
        return find_blocking_pod(snapshot.workload, snapshot.old, events, now=now) or cause
    return cause


async def _add_cause(
    reader: Reader,
    snapshot: RolloutSnapshot,
    now: datetime,
    since: datetime,
    changes: Sequence[FieldChange],
    previous_cause: Cause | None,
    reads: PermittedReads | None,
) -> RolloutSnapshot:
    """Add the cause, from events and the log. The log of a cause that is `previous_cause` is not read again."""
    workload, reads = snapshot.workload, reads or PermittedReads()
    if snapshot.revision is None or _is_all_ready(snapshot):
        return snapshot
    # Of the kinds only a StatefulSet can be held up by a pod of an older revision.
    relevant_pods = (*snapshot.new, *snapshot.old) if workload.kind.ordered else snapshot.new
    events = await reads.get(_read_events(reader, workload, snapshot.revision, relevant_pods), ())
    if (raw_cause := _find_cause(snapshot, events, now, since, changes)) is None:
        return snapshot
    secrets = collect_secrets(workload.manifest, *(revision.payload for revision in snapshot.revisions))
    cause = _redact_cause(raw_cause, secrets)
    if cause.fault.log is not None:
        output = (
            previous_cause.output
            if previous_cause and cause.is_same_as(previous_cause)
            else await _read_log_tail(reader, workload, cause.fault.log, secrets, reads)
        )
        cause = replace(cause, output=output)
    return replace(snapshot, cause=cause)


def _diff_previous_revision(
    workload: Workload, revisions: tuple[Revision, ...], current_revision: Revision | None
) -> tuple[FieldChange, ...]:
    earlier = [revision for revision in revisions if current_revision and revision.number < current_revision.number]
    if current_revision is None or not earlier:
        return ()
    before = max(earlier, key=lambda revision: revision.number)
    old, new = (
        {"spec": {"template": extract_template(workload.kind, revision)}} for revision in (before, current_revision)
    )
    return diff_objects(old, new)


async def _read_revisions(reader: Reader, workload: Workload, before: RolloutSnapshot | None) -> tuple[Revision, ...]:
    # A template keeps its revision; only who has how many pods changes, which matters while the workload is paused.
    # An old revision that returns keeps its former number until the controller has seen the change.
    if (
        before is not None
        and before.revision is not None
        and all(revision.number <= before.revision.number for revision in before.revisions)
        and before.workload.generation == workload.generation
        and not workload.paused
    ):
        return before.revisions
    return await reader.workloads.list_revisions(workload)


async def _read_events(
    reader: Reader, workload: Workload, revision: Revision, pods: Sequence[Pod]
) -> tuple[Event, ...]:
    controller = [("ReplicaSet", revision.name)] if workload.kind.has_replica_sets else []
    unready = sorted(pod.name for pod in pods if not pod.ready)[:_MAX_PODS_WITH_EVENTS]
    subjects = [(workload.kind.kind, workload.name), *controller, *(("Pod", name) for name in unready)]
    return await reader.events.list(workload.place.namespace, subjects, skip_reasons=_ROUTINE)


def _redact_cause(cause: Cause, secrets: Collection[str]) -> Cause:
    """Return the cause with these values redacted."""
    sentence, evidence = remove_secrets(cause.fault.explanation, secrets), remove_secrets(cause.fault.evidence, secrets)
    return replace(cause, fault=replace(cause.fault, explanation=sentence, evidence=evidence))


async def _read_log_tail(
    reader: Reader, workload: Workload, request: LogRequest, secrets: Collection[str], reads: PermittedReads
) -> str:
    """The last lines of a log, without secrets: a whole channel may read them, and nobody in it asked for them."""
    try:
        log = await reads.get(reader.pods.read_logs(workload.place.namespace, request), "")
    except SteersmanError:
        return ""  # the container was replaced meanwhile: report the cause without its log
    return keep_newest_lines(remove_secrets(redact(log.rstrip()), secrets), _MAX_LOG_LENGTH).rstrip()


def _is_owned_pod(workload: Workload, revisions: Sequence[Revision], pod: Pod) -> bool:
    """Tell whether the workload controls the pod: its selector may also match pods of others."""
    if workload.kind.has_replica_sets:
        return any(pod.owner == revision.name for revision in revisions)
    return pod.owner == workload.name


def _is_pod_of_revision(workload: Workload, revision: Revision, pod: Pod) -> bool:
    """A ReplicaSet owns its pods; a ControllerRevision is named on them, a DaemonSet's by its hash alone."""
    if workload.kind.has_replica_sets:
        return pod.owner == revision.name
    mark = pod.labels.get(_REVISION_HASH, "")
    return bool(mark) and revision.name in (mark, f"{workload.name}-{mark}")
