"""How far a Job has come that was started from the chat."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Final

from bot.core.cluster import Reader
from bot.core.diagnosis.creation_faults import find_refusal
from bot.core.following.progress import ObjectState
from bot.core.json_values import Json, get_int, get_items, get_text
from bot.core.listing import pluralize
from bot.core.objects.jobs import CRON_JOBS, JOBS, keeps_run, list_job_pods
from bot.core.objects.lookup import PermittedReads
from bot.core.plan import ObjectRef
from bot.core.pod import STARTING_REASONS, Event, Pod
from bot.core.reply import Button, Buttons, Note, Part
from bot.core.rollouts.status import RolloutOutcome
from bot.core.text.durations import format_rounded_duration

_FAILURES: Final = frozenset(
    {"BackoffLimitExceeded", "DeadlineExceeded", "FailedIndexes", "MaxFailedIndexesExceeded", "PodFailurePolicy"}
)
_NO_LOGS: Final = Note("The Job is not kept after its end, so there are no logs.")


async def assess_job(reader: Reader, job: Json, elapsed: timedelta) -> ObjectState:
    """Return the state of a Job, given the time since its creation."""
    name, namespace = get_text(job, "metadata.name"), get_text(job, "metadata.namespace")
    conditions = _read_conditions(job)
    if "Complete" in conditions:
        parts = await _build_logs_parts(reader, job, succeeded=True)
        return ObjectState(f"{name} completed ({format_rounded_duration(elapsed)})", RolloutOutcome.ROLLED_OUT, parts)
    pods = await list_job_pods(reader, namespace, name)
    if "Failed" in conditions:
        failed = conditions["Failed"]
        # A pod that is stopped at the deadline has an exit code too, but that is not the cause.
        exited = "" if get_text(failed, "reason") == "DeadlineExceeded" else _describe_exit(pods)
        reason = exited or get_text(failed, "message").rstrip(".") or get_text(failed, "reason")
        return ObjectState(
            f"{name} failed: {reason}", RolloutOutcome.FAILED, await _build_logs_parts(reader, job, succeeded=False)
        )
    if "Suspended" in conditions:
        return ObjectState(f"{name} is suspended: no pod starts", RolloutOutcome.HELD)
    if reason := _explain_blocked_start(pods):
        return ObjectState(f"{name} does not start: {reason}", parts=_make_logs_button(reader, job), stuck=True)
    if not get_int(job, "status.active") and (reason := find_refusal(await _list_events(reader, namespace, name))):
        return ObjectState(f"{name} does not start: the API server refuses its pod: {reason}", stuck=True)
    done = f"{get_int(job, 'status.succeeded')} of {get_int(job, 'spec.completions') or 1} done"
    failures = f", {pluralize(count, 'pod')} failed" if (count := get_int(job, "status.failed")) else ""
    return ObjectState(f"{name} runs: {done}{failures}")


async def assess_deleted_job(reader: Reader, ref: ObjectRef, last_seen: Json, elapsed: timedelta) -> ObjectState:
    """Return how a Job ended that is gone, as after a TTL or a history limit of 0.

    `last_seen` is its last state from a watch, empty if that missed it. Then its events may still tell.
    """
    if {"Complete", "Failed"} & _read_conditions(last_seen).keys():
        return replace(await assess_job(reader, last_seen, elapsed), parts=(_NO_LOGS,))
    for event in await _list_events(reader, ref.namespace, ref.name):
        if event.reason == "Completed":
            return ObjectState(
                f"{ref.name} completed ({format_rounded_duration(elapsed)})", RolloutOutcome.ROLLED_OUT, (_NO_LOGS,)
            )
        if event.reason in _FAILURES:
            return ObjectState(f"{ref.name} failed: {event.message.rstrip('.')}", RolloutOutcome.FAILED, (_NO_LOGS,))
    return ObjectState(f"{ref.name} was deleted before I saw it end", RolloutOutcome.GONE)


def _read_conditions(job: Json) -> dict[str, Json]:
    """Return the conditions that are true, by type."""
    conditions = get_items(job, "status.conditions")
    return {
        get_text(condition, "type"): condition for condition in conditions if get_text(condition, "status") == "True"
    }


async def _list_events(reader: Reader, namespace: str, job: str) -> tuple[Event, ...]:
    return await PermittedReads().get(reader.events.list(namespace, [(JOBS.kind, job)]), ())


async def _build_logs_parts(reader: Reader, job: Json, *, succeeded: bool) -> tuple[Part, ...]:
    """Return the button for the logs of a Job that has ended, or a note if its CronJob does not keep it."""
    if owner := get_text(job, "metadata.ownerReferences[kind=CronJob].name"):
        ref = CRON_JOBS.ref(reader.cluster, get_text(job, "metadata.namespace"), owner)
        if not keeps_run(await PermittedReads().get(reader.objects.get(ref), {}), succeeded=succeeded):
            return (_NO_LOGS,)
    return _make_logs_button(reader, job)


def _make_logs_button(reader: Reader, job: Json) -> tuple[Part, ...]:
    name, namespace = get_text(job, "metadata.name"), get_text(job, "metadata.namespace")
    return (Buttons((Button("Logs", f"logs job/{name} --cluster {reader.cluster} -n {namespace}"),)),)


def _describe_exit(pods: Sequence[Pod]) -> str:
    """Return how the newest container that failed ended."""
    ends = [
        end
        for pod in pods
        for container in pod.containers
        if (end := container.terminated or container.last_termination) and end.exit_code
    ]
    if not ends:
        return ""
    return "out of memory" if ends[-1].reason == "OOMKilled" else f"exit code {ends[-1].exit_code}"


def _explain_blocked_start(pods: Sequence[Pod]) -> str:
    """Return why the newest pod does not start, "" where it does."""
    if not pods:
        return ""
    if pods[-1].unschedulable:
        return pods[-1].unschedulable.rstrip(".")
    waiting_states = [
        container.waiting
        for container in pods[-1].containers
        if container.waiting and container.waiting.reason not in STARTING_REASONS
    ]
    return f"{waiting_states[0].reason}: {waiting_states[0].message}".rstrip(": .") if waiting_states else ""
