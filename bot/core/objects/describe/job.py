"""Job and CronJob in words."""

from datetime import datetime

from bot.core.json_values import Json, get_int, get_items, get_mapping, get_text, get_time
from bot.core.objects.describe.formatting import format_seconds_field
from bot.core.objects.describe.metadata import describe_conditions, describe_metadata
from bot.core.objects.describe.podspec import describe_pod_spec
from bot.core.reply import Note, Part, Tone, fields
from bot.core.text.durations import format_ago, format_rounded_duration


def describe_job(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Describe a Job: progress, duration and pods."""
    spec, status = get_mapping(manifest, "spec"), get_mapping(manifest, "status")
    started, completed = get_time(status, "startTime"), get_time(status, "completionTime")
    failed = get_mapping(status, "conditions[type=Failed]")
    head = fields(
        [
            ("Pods", f"{get_int(status, 'succeeded')} of {get_int(spec, 'completions') or 1} succeeded"),
            ("Running", get_text(status, "active")),
            (
                "Failed",
                f"{get_text(status, 'failed')}, {get_text(spec, 'backoffLimit') or 6} retries"
                if status.get("failed")
                else "",
            ),
            ("At once", get_text(spec, "parallelism")),
            ("Started", format_ago(started, now) if started else "not yet"),
            ("Took", format_rounded_duration(completed - started) if started and completed else None),
            ("Time limit", format_seconds_field(spec, "activeDeadlineSeconds")),
            ("Deleted after", format_seconds_field(spec, "ttlSecondsAfterFinished")),
        ]
    )
    notes = (
        [f"It failed: {get_text(failed, 'message').rstrip('.') or get_text(failed, 'reason')}."]
        if get_text(failed, "status") == "True"
        else []
    )
    if spec.get("suspend") is True:
        notes.append("It is suspended: no pod starts.")
    warnings = (Note(note, Tone.WARN) for note in notes)
    return (
        head,
        *warnings,
        describe_metadata(manifest, now),
        *describe_pod_spec(get_mapping(spec, "template.spec")),
        *describe_conditions(manifest, now),
    )


def describe_cron_job(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Describe a CronJob: schedule, last runs and pods."""
    spec, status = get_mapping(manifest, "spec"), get_mapping(manifest, "status")
    last, last_success = get_time(status, "lastScheduleTime"), get_time(status, "lastSuccessfulTime")
    overlap = {"Forbid": "a run that is due is left out", "Replace": "the new run replaces the old one"}
    head = fields(
        [
            ("Schedule", f"{get_text(spec, 'schedule')} ({get_text(spec, 'timeZone') or 'time zone of the cluster'})"),
            ("Last run", format_ago(last, now) if last else "never"),
            ("Last success", format_ago(last_success, now) if last_success else "never"),
            ("Running", ", ".join(f"job/{get_text(job_ref, 'name')}" for job_ref in get_items(status, "active"))),
            ("While one runs", overlap.get(get_text(spec, "concurrencyPolicy"), "the next run starts beside it")),
            ("May start late by", format_seconds_field(spec, "startingDeadlineSeconds")),
        ]
    )
    suspended = (Note("It is suspended: no run starts.", Tone.WARN),) if spec.get("suspend") is True else ()
    return (
        head,
        *suspended,
        describe_metadata(manifest, now),
        *describe_pod_spec(get_mapping(spec, "jobTemplate.spec.template.spec")),
    )
