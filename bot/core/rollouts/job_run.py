"""How far a Job has come that was started from the chat."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from typing import Final

from bot.core.cluster import Reader
from bot.core.json_values import Json, items, number, text
from bot.core.listing import counted
from bot.core.objects.jobs import CRON_JOBS, JOBS, keeps_run, pods_of
from bot.core.objects.lookup import PermittedReads
from bot.core.plan import ObjectRef
from bot.core.pod import STARTING_REASONS, Event, Pod
from bot.core.reply import Button, Buttons, Note, Part
from bot.core.rollouts.creation_faults import find_refusal
from bot.core.rollouts.progress import ObjectState
from bot.core.rollouts.status import Verdict
from bot.core.text.durations import span

_FAILURES: Final = frozenset(
    {"BackoffLimitExceeded", "DeadlineExceeded", "FailedIndexes", "MaxFailedIndexesExceeded", "PodFailurePolicy"}
)
_NO_LOGS: Final = Note("The Job is not kept after its end, so there are no logs.")


async def judge_job(reader: Reader, job: Json, took: timedelta) -> ObjectState:
    """Return the state of a Job, given the time since its creation."""
    name, namespace = text(job, "metadata.name"), text(job, "metadata.namespace")
    true = _read_conditions(job)
    if "Complete" in true:
        parts = await _offer_logs(reader, job, succeeded=True)
        return ObjectState(f"{name} completed ({span(took)})", Verdict.ROLLED_OUT, parts)
    pods = await pods_of(reader, namespace, name)
    if "Failed" in true:
        failed = true["Failed"]
        # A pod that is stopped at the deadline has an exit code too, but that is not the cause.
        exited = "" if text(failed, "reason") == "DeadlineExceeded" else _exit(pods)
        why = exited or text(failed, "message").rstrip(".") or text(failed, "reason")
        return ObjectState(f"{name} failed: {why}", Verdict.FAILED, await _offer_logs(reader, job, succeeded=False))
    if "Suspended" in true:
        return ObjectState(f"{name} is suspended: no pod starts", Verdict.HELD)
    if why := _blocked(pods):
        return ObjectState(f"{name} does not start: {why}", parts=_make_logs_button(reader, job), stuck=True)
    if not number(job, "status.active") and (why := find_refusal(await _list_events(reader, namespace, name))):
        return ObjectState(f"{name} does not start: the API server refuses its pod: {why}", stuck=True)
    done = f"{number(job, 'status.succeeded')} of {number(job, 'spec.completions') or 1} done"
    failures = f", {counted(count, 'pod')} failed" if (count := number(job, "status.failed")) else ""
    return ObjectState(f"{name} runs: {done}{failures}")


async def judge_deleted_job(reader: Reader, ref: ObjectRef, last_seen: Json, took: timedelta) -> ObjectState:
    """Return how a Job ended that is gone, as after a TTL or a history limit of 0.

    `last_seen` is its last state from a watch, empty if that missed it. Then its events may still tell.
    """
    if {"Complete", "Failed"} & _read_conditions(last_seen).keys():
        return replace(await judge_job(reader, last_seen, took), parts=(_NO_LOGS,))
    for event in await _list_events(reader, ref.namespace, ref.name):
        if event.reason == "Completed":
            return ObjectState(f"{ref.name} completed ({span(took)})", Verdict.ROLLED_OUT, (_NO_LOGS,))
        if event.reason in _FAILURES:
            return ObjectState(f"{ref.name} failed: {event.message.rstrip('.')}", Verdict.FAILED, (_NO_LOGS,))
    return ObjectState(f"{ref.name} was deleted before I saw it end", Verdict.GONE)


def _read_conditions(job: Json) -> dict[str, Json]:
    """Return the conditions that are true, by type."""
    conditions = items(job, "status.conditions")
    return {text(condition, "type"): condition for condition in conditions if text(condition, "status") == "True"}


async def _list_events(reader: Reader, namespace: str, job: str) -> tuple[Event, ...]:
    return await PermittedReads().get(reader.events.list(namespace, [(JOBS.kind, job)]), ())


async def _offer_logs(reader: Reader, job: Json, *, succeeded: bool) -> tuple[Part, ...]:
    """Return the button for the logs of a Job that has ended, or a note if its CronJob does not keep it."""
    if owner := text(job, "metadata.ownerReferences[kind=CronJob].name"):
        ref = CRON_JOBS.ref(reader.cluster, text(job, "metadata.namespace"), owner)
        if not keeps_run(await PermittedReads().get(reader.objects.get(ref), {}), succeeded=succeeded):
            return (_NO_LOGS,)
    return _make_logs_button(reader, job)


def _make_logs_button(reader: Reader, job: Json) -> tuple[Part, ...]:
    name, namespace = text(job, "metadata.name"), text(job, "metadata.namespace")
    return (Buttons((Button("Logs", f"logs job/{name} --cluster {reader.cluster} -n {namespace}"),)),)


def _exit(pods: Sequence[Pod]) -> str:
    """Return how the newest container that failed ended."""
    ends = [end for pod in pods for one in pod.containers if (end := one.terminated or one.last) and end.exit_code]
    if not ends:
        return ""
    return "out of memory" if ends[-1].reason == "OOMKilled" else f"exit code {ends[-1].exit_code}"


def _blocked(pods: Sequence[Pod]) -> str:
    """Return why the newest pod does not start, "" where it does."""
    if not pods:
        return ""
    if pods[-1].unschedulable:
        return pods[-1].unschedulable.rstrip(".")
    waits = [one.waiting for one in pods[-1].containers if one.waiting and one.waiting.reason not in STARTING_REASONS]
    return f"{waits[0].reason}: {waits[0].message}".rstrip(": .") if waits else ""
