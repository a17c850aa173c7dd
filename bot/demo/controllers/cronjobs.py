"""CronJobs: a job for each time of their schedule (pkg/controller/cronjob/cronjob_controllerv2.go)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta
from functools import partial
from zoneinfo import ZoneInfo

from bot.demo import admission
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.job_status import find_end_condition
from bot.demo.controllers.jobs import JOBS, delete_job
from bot.demo.controllers.loop import Key
from bot.demo.controllers.owners import build_owner_ref, find_owner_keys, list_owned
from bot.demo.crontab import find_last_run, find_next_run
from bot.demo.objects import (
    Json,
    deep_copy,
    format_time,
    get_annotations,
    get_labels,
    get_name,
    get_namespace,
    parse_time,
)
from bot.demo.status import ApiError
from bot.demo.store import ObjectStore, StoreEvent

_RESOURCE = "cronjobs.batch"


class CronJobController:
    def __init__(self, store: ObjectStore) -> None:
        self._store = store
        self._create = partial(admission.create, store, JOBS)
        self._events = EventRecorder(store, "cronjob-controller")

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == _RESOURCE:
            yield get_namespace(event.object), get_name(event.object)
        elif event.resource == JOBS:
            yield from find_owner_keys(self._store, event, "CronJob", _RESOURCE)

    def reconcile(self, key: Key) -> float | None:
        owner = self._store.find(_RESOURCE, *key)
        if owner is None or owner["metadata"].get("deletionTimestamp"):
            return None
        jobs = list_owned(self._store, owner, JOBS)
        status = self._compute_status(owner, jobs)
        jobs = self._prune_history(owner, jobs)
        spec, zone, now = owner["spec"], owner["spec"].get("timeZone", ""), self._store.now
        if spec.get("suspend"):
            self._write_status(owner, status)
            return None
        due = self._find_due_time(owner, status, now)
        if due is not None and self._may_start(owner, jobs):
            self._start_job(owner, status, due)
        self._write_status(owner, status)
        return (find_next_run(spec["schedule"], zone, now) - now).total_seconds() + 0.1

    # -- jobs that there are -------------------------------------------------------------------------------------------

    def _compute_status(self, owner: Json, jobs: Sequence[Json]) -> Json:
        """Return the status with what has become of the jobs."""
        status = dict(owner.get("status") or {})
        by_uid = {job["metadata"]["uid"]: job for job in jobs}
        active = []
        active_uids = {ref["uid"] for ref in status.get("active") or ()}
        for owned_job in jobs:
            if (
                find_end_condition(owned_job) is None and owned_job["metadata"]["uid"] not in active_uids
            ):  # `kubectl create job --from`
                message = f"Saw a job that the controller did not create or forgot: {get_name(owned_job)}"
                self._events.record(owner, "Warning", "UnexpectedJob", message)
        for ref in status.get("active") or ():
            job = by_uid.get(ref["uid"])
            if job is None:
                self._events.record(owner, "Normal", "MissingJob", f"Active job went missing: {ref['name']}")
            elif (end_condition := find_end_condition(job)) is not None:
                message = f"Saw completed job: {ref['name']}, condition: {end_condition['type']}"
                self._events.record(owner, "Normal", "SawCompletedJob", message)
            else:
                active.append(ref)
        ends = [
            owned_job["status"]["completionTime"]
            for owned_job in jobs
            if "completionTime" in owned_job.get("status", {})
        ]
        last = max([*ends, status.get("lastSuccessfulTime", "")])
        return {**status, "active": active, **({"lastSuccessfulTime": last} if last else {})}

    def _prune_history(self, owner: Json, jobs: Sequence[Json]) -> list[Json]:
        """Delete the oldest jobs beyond the history limits; return those that are left."""
        remaining = list(jobs)
        for kind, limit in (("Complete", "successfulJobsHistoryLimit"), ("Failed", "failedJobsHistoryLimit")):
            finished = [
                job
                for job in jobs
                if (end_condition := find_end_condition(job)) is not None and end_condition["type"] == kind
            ]
            for job in finished[: max(0, len(finished) - owner["spec"][limit])]:
                self._delete_job(owner, job)
                remaining.remove(job)
        return remaining

    def _delete_job(self, owner: Json, job: Json) -> None:
        delete_job(self._store, job)
        self._events.record(owner, "Normal", "SuccessfulDelete", f"Deleted job {get_name(job)}")

    # -- the next one --------------------------------------------------------------------------------------------------

    def _find_due_time(self, owner: Json, status: Json, now: datetime) -> datetime | None:
        """Return the newest time of the schedule that has come and has no job yet."""
        spec = owner["spec"]
        since = parse_time(status.get("lastScheduleTime") or owner["metadata"]["creationTimestamp"])
        due = find_last_run(spec["schedule"], spec.get("timeZone", ""), since, now)
        deadline = spec.get("startingDeadlineSeconds")
        if due is not None and deadline is not None and due + timedelta(seconds=deadline) < now:
            message = f"Missed scheduled time to start a job: {due:%a, %d %b %Y %H:%M:%S UTC}"
            self._events.record(owner, "Warning", "MissSchedule", message)
            return None
        return due

    def _may_start(self, owner: Json, jobs: Sequence[Json]) -> bool:
        """Whether the concurrency policy lets another job start; with Replace the running ones are deleted first."""
        running = [job for job in jobs if find_end_condition(job) is None]
        policy = owner["spec"]["concurrencyPolicy"]
        if running and policy == "Forbid":
            message = "Not starting job because prior execution is running and concurrency policy is Forbid"
            self._events.record(owner, "Normal", "JobAlreadyActive", message)
            return False
        if policy == "Replace":
            for job in running:
                self._delete_job(owner, job)
        return True

    def _start_job(self, owner: Json, status: Json, due: datetime) -> None:
        template = owner["spec"]["jobTemplate"]
        at = due.astimezone(ZoneInfo(owner["spec"].get("timeZone") or "UTC"))
        stamped = format_time(due) if at.utcoffset() == timedelta(0) else at.isoformat()
        body: Json = {
            "metadata": {
                "name": f"{get_name(owner)}-{int(due.timestamp()) // 60}",
                "namespace": get_namespace(owner),
                "labels": dict(get_labels(template)),
                "annotations": {
                    **get_annotations(template),
                    "batch.kubernetes.io/cronjob-scheduled-timestamp": stamped,
                },
                "ownerReferences": [build_owner_ref(owner)],
            },
            "spec": deep_copy(template["spec"]),
        }
        try:
            job = self._create(body)
        except ApiError as refusal:
            self._events.record(owner, "Warning", "FailedCreate", f"Error creating job: {refusal.message}")
            return
        self._events.record(owner, "Normal", "SuccessfulCreate", f"Created job {get_name(job)}")
        meta = job["metadata"]
        ref = {key: meta[key] for key in ("namespace", "name", "uid", "resourceVersion")}
        status["active"] = [*status["active"], {"kind": "Job", "apiVersion": "batch/v1", **ref}]
        status["lastScheduleTime"] = format_time(due)

    def _write_status(self, owner: Json, status: Json) -> None:
        set_fields = {key: value for key, value in status.items() if value}
        self._store.update(_RESOURCE, {**owner, "status": set_fields}, subresource="status")
