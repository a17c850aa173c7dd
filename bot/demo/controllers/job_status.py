"""What a job's status says: when it is to end and why, and the conditions on the way there."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime, timedelta

from bot.demo.controllers.conditions import find_condition, without_condition
from bot.demo.objects import Json, format_time, parse_time

EndCondition = tuple[str, str, str]
"""The condition by which a job is to end: type, reason, message."""

_SUCCESS: EndCondition = ("SuccessCriteriaMet", "CompletionsReached", "Reached expected number of succeeded pods")
_TOO_MANY_FAILED: EndCondition = (
    "FailureTarget",
    "BackoffLimitExceeded",
    "Job has reached the specified backoff limit",
)
_TOO_LATE: EndCondition = ("FailureTarget", "DeadlineExceeded", "Job was active longer than specified deadline")
_FINAL_CONDITION = {"SuccessCriteriaMet": "Complete", "FailureTarget": "Failed"}


def find_end_condition(job: Json) -> Json | None:
    """Return the condition that says how a job has ended, Complete or Failed, or None while it goes on."""
    conditions = job.get("status", {}).get("conditions") or ()
    return next(
        (entry for entry in conditions if entry["type"] in _FINAL_CONDITION.values() and entry["status"] == "True"),
        None,
    )


@dataclass(slots=True)
class JobState:
    """One sync of a job: its status as it becomes, and its active pods."""

    job: Json
    status: Json
    active: list[Json]

    @property
    def succeeded(self) -> int:
        return int(self.status["succeeded"])

    @property
    def desired_active(self) -> int:
        """How many pods are to run now."""
        spec = self.job["spec"]
        if spec.get("suspend"):
            return 0
        if "completions" in spec:
            return max(0, min(int(spec["completions"]) - self.succeeded, int(spec["parallelism"])))
        # A work queue: there are no new pods once one of them has found it empty.
        return len(self.active) if self.succeeded else int(spec["parallelism"])

    def compute_time_left(self, now: datetime) -> float | None:
        seconds = self.job["spec"].get("activeDeadlineSeconds")
        if seconds is None or "startTime" not in self.status:
            return None
        return (parse_time(self.status["startTime"]) + timedelta(seconds=seconds) - now).total_seconds()

    def decide_end(self, now: datetime) -> EndCondition | None:
        """Return how the job is to end, if that is decided before its pods are looked after."""
        spec = self.job["spec"]
        for existing in self.status.get("conditions") or ():
            if existing["type"] in _FINAL_CONDITION:
                return existing["type"], existing["reason"], existing["message"]
        restarts = sum(
            entry.get("restartCount", 0)
            for pod in self.active
            for entry in pod["status"].get("containerStatuses") or ()
        )
        in_place = spec["template"]["spec"]["restartPolicy"] == "OnFailure" and restarts >= max(1, spec["backoffLimit"])
        if self.status["failed"] > spec["backoffLimit"] or in_place:
            return _TOO_MANY_FAILED
        seconds_left = self.compute_time_left(now)
        return _TOO_LATE if seconds_left is not None and seconds_left <= 0 else None

    def decide_success(self) -> EndCondition | None:
        completions = self.job["spec"].get("completions", 1)
        return _SUCCESS if self.succeeded >= completions and not self.active else None


def update_suspension(state: JobState, now: datetime) -> tuple[str, str] | None:
    """Note in the status that a job was suspended or resumed; return the event that tells it, if that is new."""
    existing = find_condition(state.status.get("conditions") or (), "Suspended")
    is_suspended = bool(state.job["spec"].get("suspend"))
    if is_suspended == (existing is not None and existing["status"] == "True"):
        return None
    word = "suspended" if is_suspended else "resumed"
    reason, message = f"Job{word.capitalize()}", f"Job {word}"
    _add_condition(state, "Suspended", "True" if is_suspended else "False", reason, message, now)
    state.status.pop("startTime", None)
    if not is_suspended:
        state.status["startTime"] = format_time(now)  # the deadline counts from here
    return word.capitalize(), message


def record_end(state: JobState, target: EndCondition | None, now: datetime, *, is_over: bool) -> EndCondition | None:
    """Note in the status how a job is to end and, when it is over, that it has; return the last condition then."""
    if target is None:
        return None
    kind, reason, message = target
    if find_condition(state.status.get("conditions") or (), kind) is None:
        _add_condition(state, kind, "True", reason, message, now)
    if not is_over:
        return None
    _add_condition(state, _FINAL_CONDITION[kind], "True", reason, message, now)
    if kind == "SuccessCriteriaMet":
        state.status["completionTime"] = format_time(now)
    return _FINAL_CONDITION[kind], reason, message


def _add_condition(state: JobState, kind: str, status: str, reason: str, message: str, now: datetime) -> None:
    new_condition = {
        "type": kind,
        "status": status,
        "lastProbeTime": format_time(now),
        "lastTransitionTime": format_time(now),
        "reason": reason,
        "message": message,
    }
    state.status["conditions"] = [*without_condition(state.status.get("conditions") or (), kind), new_condition]
