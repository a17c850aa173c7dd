"""Jobs: pods that run until enough of them have succeeded, or too many have failed.

A re-wording of pkg/controller/job/job_controller.go. Policies for the failures of pods, for success and for single
indexes are stored and not obeyed.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from bot.demo.controllers import podstate
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.job_indexes import (
    format_indexes,
    get_index,
    is_indexed,
    parse_indexes,
    pick_next_indexes,
    with_index,
)
from bot.demo.controllers.job_status import EndCondition, JobState, find_end_condition, record_end, update_suspension
from bot.demo.controllers.loop import Key
from bot.demo.controllers.owners import adopt_orphans, find_owner_keys, get_controller_ref, list_owned
from bot.demo.controllers.template import CreatePod, build_pod
from bot.demo.objects import Json, format_time, get_name, get_namespace, parse_time
from bot.demo.status import ApiError
from bot.demo.store import ObjectStore, StoreEvent

JOBS = "jobs.batch"
_TRACKED = "batch.kubernetes.io/job-tracking"  # a finalizer: this pod has not been counted yet


def delete_job(store: ObjectStore, job: Json) -> None:
    """Delete a job and its pods, as the garbage collector would after it."""
    pods = list_owned(store, job, "pods")
    store.delete(JOBS, get_namespace(job), get_name(job))
    for pod in pods:
        store.delete("pods", get_namespace(pod), get_name(pod))


@dataclass(slots=True)
class _Failures:
    """Pods that failed since the last one that succeeded: each doubles the wait for the next."""

    count: int = 0
    last: datetime | None = None


class JobController:
    def __init__(self, store: ObjectStore, create_pod: CreatePod, delays: Delays) -> None:
        self._store = store
        self._create_pod = create_pod
        self._delays = delays
        self._events = EventRecorder(store, "job-controller")
        self._failures: dict[str, _Failures] = {}

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == JOBS:
            yield get_namespace(event.object), get_name(event.object)
        elif event.resource == "pods":
            yield from find_owner_keys(self._store, event, "Job", JOBS)

    def reconcile(self, key: Key) -> float | None:
        job = self._store.find(JOBS, *key)
        if job is None:
            self._remove_finalizers(pod for pod in self._store.list("pods", key[0]) if _is_orphan_of(pod, key[1]))
            return None
        if (end_condition := find_end_condition(job)) is not None:
            self._failures.pop(job["metadata"]["uid"], None)
            return self._expire_job(job, parse_time(end_condition["lastTransitionTime"]))
        adopt_orphans(self._store, job, "pods")
        state = self._count_pods(job)
        target, wait = state.decide_end(self._store.now), None
        if target is not None:
            self._stop_pods(state, state.active)
        elif not job["metadata"].get("deletionTimestamp"):
            wait = self._manage_pods(state)
            target = state.decide_success()
            if target is None:
                self._note_suspension(state)
        self._write_status(state, target)
        return wait

    def _expire_job(self, job: Json, since: datetime) -> float | None:
        """Delete a job some time after its end, if it has a TTL (pkg/controller/ttlafterfinished)."""
        seconds = job["spec"].get("ttlSecondsAfterFinished")
        if seconds is None:
            return None
        seconds_left = (since + timedelta(seconds=seconds) - self._store.now).total_seconds()
        if seconds_left > 0:
            return seconds_left
        delete_job(self._store, job)
        return None

    # -- counting ------------------------------------------------------------------------------------------------------

    def _count_pods(self, job: Json) -> JobState:
        """Count the pods that have ended since the last sync. The finalizer that marks them goes with the count."""
        pods = list_owned(self._store, job, "pods")
        fresh = [pod for pod in pods if _TRACKED in (pod["metadata"].get("finalizers") or ())]
        succeeded = [pod for pod in fresh if podstate.get_phase(pod) == "Succeeded"]
        # A pod that is deleted counts as failed: it may never come to say so itself.
        failed = [pod for pod in fresh if podstate.get_phase(pod) == "Failed" or podstate.is_terminating(pod)]
        failed = [pod for pod in failed if pod not in succeeded]
        status = dict(job.get("status") or {})
        status["failed"] = status.get("failed", 0) + len(failed)
        if is_indexed(job):
            done = parse_indexes(status.get("completedIndexes", "")) | {get_index(pod) for pod in succeeded}
            status |= {"completedIndexes": format_indexes(done), "succeeded": len(done)}
        else:
            status["succeeded"] = status.get("succeeded", 0) + len(succeeded)
        failures = self._failures.setdefault(job["metadata"]["uid"], _Failures())
        if succeeded:
            failures.count, failures.last = 0, None
        elif failed:
            failures.count, failures.last = failures.count + len(failed), self._store.now
        self._remove_finalizers((*succeeded, *failed))
        if not job["spec"].get("suspend"):
            status.setdefault("startTime", format_time(self._store.now))
        return JobState(job, status, [pod for pod in pods if podstate.is_active(pod)])

    def _remove_finalizers(self, pods: Iterable[Json]) -> None:
        for pod in list(pods):
            remaining = [finalizer for finalizer in pod["metadata"]["finalizers"] if finalizer != _TRACKED]
            meta = {key: value for key, value in pod["metadata"].items() if key != "finalizers"}
            self._store.update(
                "pods", {**pod, "metadata": {**meta, **({"finalizers": remaining} if remaining else {})}}
            )

    # -- pods ----------------------------------------------------------------------------------------------------------

    def _manage_pods(self, state: JobState) -> float | None:
        """Create or delete what is missing or too much; return the seconds until the next sync."""
        surplus = len(state.active) - state.desired_active
        if surplus > 0:
            chosen = podstate.sort_for_deletion(state.active, {})[:surplus]
            self._stop_pods(state, chosen)
            self._remove_finalizers(self._store.get("pods", get_namespace(pod), get_name(pod)) for pod in chosen)
        waits = [state.compute_time_left(self._store.now)]
        if surplus < 0:
            waits.append(self._compute_back_off(state.job) or self._start_pods(state, -surplus))
        return min((wait for wait in waits if wait), default=None)

    def _compute_back_off(self, job: Json) -> float:
        """Return the seconds until a pod may replace a failed one."""
        failures = self._failures[job["metadata"]["uid"]]
        if failures.last is None:
            return 0
        wait = min(self._delays.back_off * 2.0 ** min(failures.count - 1, 10), self._delays.back_off_cap)
        return max(0.0, (failures.last + timedelta(seconds=wait) - self._store.now).total_seconds())

    def _start_pods(self, state: JobState, count: int) -> float:
        """Create pods; return the seconds until another try if the server refused one."""
        job = state.job
        used_indexes = parse_indexes(state.status.get("completedIndexes", "")) | {
            get_index(pod) for pod in state.active
        }
        for index in pick_next_indexes(used_indexes, count):
            pod = build_pod(job, job["spec"]["template"])
            pod["metadata"]["finalizers"] = [_TRACKED]
            try:
                created = self._create_pod(with_index(pod, get_name(job), index) if is_indexed(job) else pod)
            except ApiError as refusal:
                self._events.record(job, "Warning", "FailedCreate", f"Error creating: {refusal.message}")
                return self._delays.retry
            state.active.append(created)
            self._events.record(job, "Normal", "SuccessfulCreate", f"Created pod: {get_name(created)}")
        return 0

    def _stop_pods(self, state: JobState, pods: Sequence[Json]) -> None:
        for pod in tuple(pods):
            self._store.delete("pods", get_namespace(pod), get_name(pod))
            state.active.remove(pod)
            self._events.record(state.job, "Normal", "SuccessfulDelete", f"Deleted pod: {get_name(pod)}")

    # -- status --------------------------------------------------------------------------------------------------------

    def _note_suspension(self, state: JobState) -> None:
        if (suspension_event := update_suspension(state, self._store.now)) is not None:
            self._events.record(state.job, "Normal", *suspension_event)

    def _write_status(self, state: JobState, target: EndCondition | None) -> None:
        """Write the status. The job has ended when it is to end and none of its pods is left on a node."""
        terminating = [pod for pod in list_owned(self._store, state.job, "pods") if podstate.is_terminating(pod)]
        final_condition = record_end(state, target, self._store.now, is_over=not terminating and not state.active)
        state.status |= {
            "ready": sum(podstate.is_ready(pod) for pod in state.active),
            "terminating": len(terminating),
            "uncountedTerminatedPods": {},
        }
        counters = {"active": len(state.active), "succeeded": state.succeeded, "failed": state.status["failed"]}
        status = {key: value for key, value in state.status.items() if key not in {*counters, "completedIndexes"}}
        optional_fields = {**counters, "completedIndexes": state.status.get("completedIndexes")}
        status |= {key: value for key, value in optional_fields.items() if value}
        self._store.update(JOBS, {**state.job, "status": status}, subresource="status")
        if final_condition is not None:
            kind, reason, message = final_condition
            if kind == "Complete":
                self._events.record(state.job, "Normal", "Completed", "Job completed")
            else:
                self._events.record(state.job, "Warning", reason, message)


def _is_orphan_of(pod: Json, job: str) -> bool:
    """Whether a pod still waits to be counted by a job that is gone."""
    owner = get_controller_ref(pod)
    is_its = owner is not None and (owner["kind"], owner["name"]) == ("Job", job)
    return is_its and _TRACKED in (pod["metadata"].get("finalizers") or ())
