"""The rules of Jobs and CronJobs (k8s.io/kubernetes/pkg/apis/batch/validation)."""

from __future__ import annotations

from bot.demo.crontab import find_schedule_problem, find_zone_problem
from bot.demo.fields import FieldErrors
from bot.demo.objects import Json, get_name
from bot.demo.validation_pods import check_pod_spec

_JOB_RESTARTS = ("OnFailure", "Never")


def check_job(new: Json, old: Json | None, problems: FieldErrors) -> None:
    """Collect what is wrong with a defaulted job; ``old`` is given for an update."""
    spec = new["spec"]
    _check_job_spec(spec, "spec", problems)
    if old is None:
        return
    immutable = ["selector", "completionMode", "podFailurePolicy", "backoffLimitPerIndex", "managedBy", "successPolicy"]
    immutable += ["completions"] if spec.get("completionMode") == "NonIndexed" else []
    immutable += [] if old["spec"].get("suspend") else ["template"]
    for field in immutable:
        if spec.get(field) != old["spec"].get(field):
            problems.add_invalid(f"spec.{field}", spec.get(field), "field is immutable")


def _check_job_spec(spec: Json, path: str, problems: FieldErrors) -> None:
    for field in ("parallelism", "completions", "activeDeadlineSeconds", "backoffLimit", "ttlSecondsAfterFinished"):
        if (value := spec.get(field)) is not None and value < 0:
            problems.add_invalid(f"{path}.{field}", value, "must be greater than or equal to 0")
    if spec.get("completionMode") == "Indexed" and "completions" not in spec:
        problems.add_required(f"{path}.completions", "when completion mode is Indexed")
    check_pod_spec(spec["template"]["spec"], f"{path}.template.spec", problems)
    policy = spec["template"]["spec"].get("restartPolicy")
    if policy == "Always":
        problems.add_required(f"{path}.template.spec.restartPolicy", 'valid values: "OnFailure", "Never"')
    elif policy not in _JOB_RESTARTS:
        problems.add_unsupported(f"{path}.template.spec.restartPolicy", policy, _JOB_RESTARTS)


def check_cron_job(new: Json, old: Json | None, problems: FieldErrors) -> None:
    """Collect what is wrong with a defaulted CronJob; ``old`` is given for an update."""
    spec = new["spec"]
    if (detail := find_schedule_problem(spec["schedule"])) is not None:
        problems.add_invalid("spec.schedule", spec["schedule"], detail)
    if "timeZone" in spec and (detail := find_zone_problem(spec["timeZone"])) is not None:
        problems.add_invalid("spec.timeZone", spec["timeZone"], detail)
    policies = ("Allow", "Forbid", "Replace")
    if spec["concurrencyPolicy"] not in policies:
        problems.add_unsupported("spec.concurrencyPolicy", spec["concurrencyPolicy"], policies)
    _check_job_spec(spec["jobTemplate"]["spec"], "spec.jobTemplate.spec", problems)
    if old is None and len(get_name(new)) > 52:  # each job's name gets eleven more characters
        problems.add_invalid("metadata.name", get_name(new), "must be no more than 52 characters")
