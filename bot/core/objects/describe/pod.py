"""A pod in words: where it runs, and the state of each container."""

from datetime import datetime

from bot.core.json_values import Json, get_int, get_items, get_mapping, get_text, get_time
from bot.core.masking import redact
from bot.core.objects.describe.metadata import describe_conditions, describe_metadata
from bot.core.objects.describe.podspec import describe_pod_spec
from bot.core.reply import Fields, Part, fields
from bot.core.text.durations import format_age, format_ago


def describe_pod(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Phase, node and addresses; each container with state, restarts and spec; conditions."""
    status, spec = get_mapping(manifest, "status"), get_mapping(manifest, "spec")
    started = get_time(status, "startTime")
    head = fields(
        [
            ("Phase", get_text(status, "phase")),
            (
                "Reason",
                " ".join(part for part in (get_text(status, "reason"), redact(get_text(status, "message"))) if part),
            ),
            (
                "Node",
                " ".join(part for part in (get_text(spec, "nodeName"), get_text(status, "hostIP")) if part)
                or "none yet",
            ),
            (
                "Pod IP",
                ", ".join(get_text(item, "ip") for item in get_items(status, "podIPs")) or get_text(status, "podIP"),
            ),
            ("Started", format_ago(started, now) if started else None),
            ("Quality of service", get_text(status, "qosClass")),
        ]
    )
    states = [
        (get_text(item, "name"), _describe_container_status(item, now))
        for key in ("initContainerStatuses", "containerStatuses")
        for item in get_items(status, key)
    ]
    return (
        head,
        describe_metadata(manifest, now),
        *describe_pod_spec(spec, states),
        *describe_conditions(manifest, now),
    )


def _describe_container_status(status: Json, now: datetime) -> Fields:
    restarts = get_int(status, "restartCount")
    return fields(
        [
            ("State", _format_state(get_mapping(status, "state"), now)),
            ("Before", _format_state(get_mapping(status, "lastState"), now)),
            ("Ready", "yes" if status.get("ready") is True else "no"),
            ("Restarts", str(restarts) if restarts else None),
            ("Image id", get_text(status, "imageID")),
        ]
    )


def _format_state(state: Json, now: datetime) -> str:
    if waiting := get_mapping(state, "waiting"):
        message = redact(get_text(waiting, "message"))
        return f"waiting: {get_text(waiting, 'reason')}{f' ({message})' if message else ''}"
    if terminated := get_mapping(state, "terminated"):
        finished, message = get_time(terminated, "finishedAt"), redact(get_text(terminated, "message").strip())
        when = f" {format_ago(finished, now)}" if finished else ""
        detail = f": {message}" if message else ""
        return (
            f"ended{when} with exit code {get_text(terminated, 'exitCode')} ({get_text(terminated, 'reason')}){detail}"
        )
    if "running" in state:
        started = get_time(state, "running.startedAt")
        return f"running{f' for {format_age(started, now)}' if started else ''}"
    return ""
