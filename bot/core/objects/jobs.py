"""Jobs and CronJobs: the Job that a CronJob makes by hand, and the pods of a Job."""

from datetime import datetime
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.json_values import Json, get_mapping, get_path, get_text
from bot.core.plan import ObjectRef
from bot.core.pod import Pod

JOBS: Final = ServedKind("batch/v1", "Job", "jobs", "job", (), True, ("get", "list"))
CRON_JOBS: Final = ServedKind("batch/v1", "CronJob", "cronjobs", "cronjob", ("cj",), True, ("get", "list"))
_LONGEST: Final = 63  # the pods of a Job carry its name as a label


def build_manual_job(cron_job: Json, ref: ObjectRef, now: datetime) -> tuple[ObjectRef, Json]:
    """Return the Job that runs a CronJob once, as `kubectl create job --from` makes it; its name has the time."""
    suffix = now.strftime("-%m%d-%H%M%S")
    name = f"{ref.name[: _LONGEST - len(suffix)]}{suffix}"
    template = get_mapping(cron_job, "spec.jobTemplate")
    metadata = get_mapping(template, "metadata")
    labels = {"labels": dict(get_mapping(metadata, "labels"))} if get_mapping(metadata, "labels") else {}
    owner = {
        "apiVersion": ref.api_version,
        "kind": ref.kind,
        "name": ref.name,
        "uid": get_text(cron_job, "metadata.uid"),
    }
    body: Json = {
        "apiVersion": JOBS.api_version,
        "kind": JOBS.kind,
        "metadata": {
            "name": name,
            "namespace": ref.namespace,
            **labels,
            "annotations": {"cronjob.kubernetes.io/instantiate": "manual", **get_mapping(metadata, "annotations")},
            "ownerReferences": [{**owner, "controller": True}],
        },
        "spec": get_mapping(template, "spec"),
    }
    return JOBS.ref(ref.cluster, ref.namespace, name), body


def keeps_run(cron_job: Json, *, succeeded: bool) -> bool:
    """Tell whether a run that ended this way stays, with its logs."""
    limit = "successfulJobsHistoryLimit" if succeeded else "failedJobsHistoryLimit"
    return 0 not in (
        get_path(cron_job, f"spec.{limit}"),
        get_path(cron_job, "spec.jobTemplate.spec.ttlSecondsAfterFinished"),
    )


async def list_job_pods(reader: Reader, namespace: str, job: str) -> tuple[Pod, ...]:
    """Return the pods of a Job, the newest last."""
    pods = await reader.pods.list(namespace, f"batch.kubernetes.io/job-name={job}")
    return tuple(sorted(pods, key=lambda pod: pod.created))
