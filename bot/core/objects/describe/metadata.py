"""What every object has: labels, annotations, owner, age, conditions, events; and the tables of the last two."""

from collections.abc import Sequence
from datetime import datetime

from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text, get_time
from bot.core.masking import is_object_copy, redact
from bot.core.objects.describe.formatting import format_pairs, join_lines
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.pod import Event
from bot.core.reply import Fields, Note, Part, Table, Text, Tone, fields
from bot.core.text.durations import format_age

_EVENTS = 10
_LONGEST = 200
# Bookkeeping of controllers, and our own, that says nothing to a person.
_IGNORED_ANNOTATIONS = (
    ACTION_ANNOTATION,
    "deployment.kubernetes.io/",
    "pv.kubernetes.io/",
    "control-plane.alpha.kubernetes.io/",
    "autoscaling.alpha.",
)


def describe_metadata(manifest: Json, now: datetime, *, annotation_values: bool = True) -> Fields:
    """Labels, annotations, controller and age. `annotation_values` False names the annotations only (Secrets)."""
    created = get_time(manifest, "metadata.creationTimestamp")
    return fields(
        [
            ("Labels", format_pairs(get_mapping(manifest, "metadata.labels"))),
            ("Annotations", format_annotations(manifest, values=annotation_values)),
            ("Controlled by", ", ".join(_list_owners(manifest))),
            ("Created", f"{created:%Y-%m-%d %H:%M} UTC ({format_age(created, now)})" if created else None),
        ]
    )


def format_annotations(manifest: Json, *, values: bool = True) -> str:
    """The annotations that a person may want, a line each. Copies of the applied object are never among them."""
    visible = {
        key: get_text(value)
        for key, value in get_mapping(manifest, "metadata.annotations").items()
        if not is_object_copy(key) and not key.startswith(_IGNORED_ANNOTATIONS)
    }
    return join_lines(f"{key}={_truncate(redact(value))}" if values else key for key, value in visible.items())


def note_deletion(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """A warning about an object that is being deleted, and what it waits for."""
    since = get_time(manifest, "metadata.deletionTimestamp")
    if since is None:
        return ()
    finalizers = ", ".join(get_strings(manifest, "metadata.finalizers"))
    return (
        Note(
            f"It is being deleted since {format_age(since, now)}{f'; waits for {finalizers}' if finalizers else ''}.",
            Tone.WARN,
        ),
    )


def describe_conditions(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """The table of status conditions, where there are any."""
    rows = tuple(
        (
            get_text(item, "type"),
            get_text(item, "status"),
            format_age(since, now) if (since := get_time(item, "lastTransitionTime")) else "",
            get_text(item, "reason"),
            redact(get_text(item, "message")),
        )
        for item in get_items(manifest, "status.conditions")
    )
    return (Table(("Condition", "Status", "For", "Reason", "Message"), rows),) if rows else ()


def build_event_table(events: Sequence[Event], now: datetime, *, limit: int, namespaces: bool = False) -> Table:
    """Events, newest last, the last `limit` of them."""
    rows = tuple(
        (
            *((event.namespace,) if namespaces else ()),
            format_event_age(event, now),
            event.type,
            event.reason,
            f"{event.kind.lower()}/{event.name}",
            event.message,
        )
        for event in events[-limit:]
    )
    columns = ("Age", "Type", "Reason", "Object", "Message")
    return Table(("Namespace", *columns) if namespaces else columns, rows, len(events), newest_last=True)


def format_event_age(event: Event, now: datetime) -> str:
    """How `kubectl describe` says it: `4 min (x3 over 20 min)`."""
    last = format_age(event.last, now)
    if event.count <= 1:
        return last
    return f"{last} (x{event.count} over {format_age(event.first or event.last, now)})"


def describe_recent_events(events: Sequence[Event] | None, now: datetime) -> tuple[Part, ...]:
    """Return the events section. If it is empty, say so: events last only an hour. None means not permitted."""
    if events is None:
        return ()
    if not events:
        return (Text("No events in the last hour."),)
    return (build_event_table(events, now, limit=_EVENTS),)


def _truncate(value: str) -> str:
    return value if len(value) <= _LONGEST else f"{value[:_LONGEST]}…"


def _list_owners(manifest: Json) -> tuple[str, ...]:
    return tuple(
        f"{get_text(owner, 'kind').lower()}/{get_text(owner, 'name')}"
        for owner in get_items(manifest, "metadata.ownerReferences")
    )
