"""`changes`: one timeline of what changed at a place, by whichever tool."""

import asyncio
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Annotated, Final

from bot.core.apps import get_app_name, match_workloads
from bot.core.args import AppRef, Arg, WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.config.maps.uses import list_config_map_names
from bot.core.errors import NotFound, UsageError
from bot.core.json_values import Json, get_path, get_text
from bot.core.ledger import ActionState, AuditQuery, AuditRecord
from bot.core.listing import listing, pluralize
from bot.core.objects.edit_summary import describe_edit, explain_edit
from bot.core.objects.lookup import NOT_EVERYTHING, PermittedReads
from bot.core.objects.managed_fields import OWN_FIELD_MANAGER, FieldsEdit, list_edits
from bot.core.objects.past_deletions import Deletion
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.rights import FIND, REVISIONS
from bot.core.text.durations import format_age
from bot.core.text.suggest import find_nearest, format_did_you_mean
from bot.core.text.time_range import TIME_RANGE_EXAMPLES, TimeRange, parse_time_range
from bot.core.text.tokenizer import shorten
from bot.core.workload import WORKLOAD_RESOURCES, Workload

_DEFAULT_RANGE: Final = "24h"
_TIME_LIKE: Final = re.compile(r"\d+[smhdw].*|\d{4}-.*|.*\.\..*|today|yesterday")
_KINDS: Final = (
    *WORKLOAD_RESOURCES,
    "horizontalpodautoscalers.autoscaling",
    *("configmaps", "services", "ingresses.networking.k8s.io", "cronjobs.batch"),
)
_CHANNEL_SETTING_PREFIXES: Final = ("alert/", "subscription/")  # these change what is posted, not what runs
_FINAL_KINDS: Final = frozenset(state.value.upper() for state in ActionState if state.is_final)
_DELETE: Final = "delete "
_MAX_EXPLAINED: Final = 20  # each costs two reads
_MAX_RECORDS: Final = 10_000
_TRUNCATION_NOTE: Final = Note(
    f"{NOT_EVERYTHING} Only the newest {_MAX_RECORDS:,} records were read: name a shorter time.", Tone.WARN
)


class ChangesArgs(WidePlaceArgs):
    """Show what changed at a place, through the bot and by other tools."""

    words: Annotated[
        tuple[str, ...], Arg(help=f"since when ({TIME_RANGE_EXAMPLES}), an app or a namespace", metavar="range or app")
    ] = ()


@dataclass(frozen=True, slots=True)
class _TimelineEntry:
    """One line of the timeline. `target` is the object's kind and name."""

    at: datetime
    target: str
    author: str
    description: str
    namespace: str = ""
    edit: FieldsEdit | None = None


@query(
    "changes",
    needs=(*FIND, *REVISIONS, *(list_(kind) for kind in _KINDS if kind not in WORKLOAD_RESOURCES), list_("nodes")),
    examples=("changes", "changes 1h", "changes myapp 7d", "changes yesterday on prod -A"),
    group="Troubleshoot",
    synonyms=("what changed", "whats changed", "what's changed", "whats new", "recent changes"),
    keywords=(
        Keywords("[{app}] [{span}]", ("change deploy release ship push happen timeline", ("went", "out")), rank=910),
    ),
)
async def changes(ctx: Context, args: ChangesArgs) -> Reply:
    time_range, app = _parse_filter(args.words, ctx.now)
    reads, unknown = PermittedReads(), None
    workloads: Sequence[Workload] = ()
    try:
        workloads = await _find_workloads(ctx, app) if app else ()
    except NotFound as error:
        unknown = error
        if not args.where.namespace and str(app) in await ctx.reader.list_namespaces():  # those that the policy allows
            ctx, app, unknown = replace(ctx, place=replace(ctx.place, namespace=str(app))), None, None
    records, truncated = await _read_records(ctx, time_range, app, workloads)
    bot_changes = await _list_bot_changes(ctx, time_range, records, app, workloads)
    if unknown and not bot_changes:  # otherwise the app was deleted
        raise unknown
    kinds = (*_KINDS, *(("nodes",) if ctx.namespace is None and app is None else ()))
    per_kind = await asyncio.gather(*(_list_external_changes(ctx, kind, time_range, reads) for kind in kinds))
    objects = _list_app_objects(workloads)
    external_changes = [
        change for batch in per_kind for change in batch if app is None or (change.namespace, change.target) in objects
    ]
    timeline = [*bot_changes, *external_changes]
    notes = (*reads.notes, *((_TRUNCATION_NOTE,) if truncated else ()))
    timeline.sort(key=lambda timeline_entry: timeline_entry.at, reverse=True)
    timeline[:_MAX_EXPLAINED] = await asyncio.gather(
        *(_explain_change(ctx, change) for change in timeline[:_MAX_EXPLAINED])
    )
    app_text = f" of {app}" if app else ""
    if not timeline:
        return Reply(
            f"{'I found no change' if truncated else 'Nothing changed'}{app_text} {time_range.describe()}.",
            Tone.PLAIN,
            notes,
            str(ctx.place),
        )
    rows = [
        (
            format_age(timeline_entry.at, ctx.now),
            timeline_entry.target,
            timeline_entry.author,
            timeline_entry.description,
        )
        for timeline_entry in timeline
    ]
    parts = listing(("When", "What", "Who", "How"), rows, "Name an app or a shorter time: `changes myapp 1h`.")
    why_buttons = (Buttons((Button("Why", f"why {app} {ctx.at()}"),)),) if app else ()
    return Reply(
        f"{'At least ' if truncated else ''}{pluralize(len(timeline), 'change')}{app_text} {time_range.describe()}.",
        parts=(*parts, *notes, *why_buttons),
        place=str(ctx.place),
    )


async def _explain_change(ctx: Context, change: _TimelineEntry) -> _TimelineEntry:
    """Name what another tool changed, where the revisions tell it."""
    if change.edit is None:
        return change
    return replace(change, description=await explain_edit(ctx.reader, change.namespace, change.target, change.edit))


def _parse_filter(words: Sequence[str], now: datetime) -> tuple[TimeRange, AppRef | None]:
    """Tell the time range from the app. Raises UsageError."""
    times = [word for word in words if _TIME_LIKE.fullmatch(word.lower())]
    names = [word for word in words if word not in times]
    if len(times) > 1 or len(names) > 1:
        extra = (times if len(times) > 1 else names)[1]
        raise UsageError(f"I did not understand `{shorten(extra)}`.", hint="Say one time range and one app at most.")
    try:
        return parse_time_range((times or [_DEFAULT_RANGE])[0].lower(), now), AppRef.parse(names[0]) if names else None
    except ValueError as error:
        raise UsageError(
            f"`{shorten((times or names)[0])}` {error}.", hint=f"A time range is {TIME_RANGE_EXAMPLES}."
        ) from error


async def _find_workloads(ctx: Context, app: AppRef) -> Sequence[Workload]:
    """Return the workloads of an app. Raises NotFound."""
    workloads = await ctx.reader.workloads.list(ctx.namespace)
    matching = match_workloads(app, workloads)
    if not matching:
        near = find_nearest(str(app), map(get_app_name, workloads))
        place_text = f"in {ctx.place}" if ctx.namespace else f"on {ctx.place} that you may see"
        raise NotFound(f"There is no app `{app}` {place_text}.", hint=format_did_you_mean(near) or "`apps` lists them.")
    return matching


def _list_app_objects(workloads: Sequence[Workload]) -> frozenset[tuple[str, str]]:
    """Return the workloads, their autoscalers and their ConfigMaps, each as its namespace and `kind/name`."""
    return frozenset(
        (workload.place.namespace, name)
        for workload in workloads
        for name in (
            str(workload.ref),
            f"horizontalpodautoscaler/{workload.name}",
            *(f"configmap/{name}" for name in list_config_map_names(workload)),
        )
    )


async def _read_records(
    ctx: Context, time_range: TimeRange, app: AppRef | None, workloads: Sequence[Workload]
) -> tuple[Sequence[AuditRecord], bool]:
    """Return the records that may be about the app, and whether there are more. Other apps do not use up the limit."""
    names = (name.partition("/")[2] for _, name in _list_app_objects(workloads))
    words = sorted({app.name, _DELETE, *names}) if app else [""]
    audit_query = AuditQuery(time_range.since, time_range.until, (ctx.place,), whole_actions=True, limit=_MAX_RECORDS)
    per_word = [await ctx.ledger.list_records(replace(audit_query, word=word)) for word in words]
    records = dict.fromkeys(record for batch in per_word for record in batch)
    return list(records), any(len(batch) >= _MAX_RECORDS for batch in per_word)


async def _list_bot_changes(
    ctx: Context,
    time_range: TimeRange,
    records: Sequence[AuditRecord],
    app: AppRef | None,
    workloads: Sequence[Workload],
) -> list[_TimelineEntry]:
    """Return what went through the bot: each action that wrote, with its outcome."""
    outcomes = {record.action: record for record in records if record.kind in _FINAL_KINDS}
    return [
        _TimelineEntry(
            record.at,
            _format_objects(record),
            f"@{record.actor.name}",
            _describe_outcome(record, outcomes.get(record.action)),
        )
        for record in records
        if record.kind == "STARTED"
        and _is_within(record.at, time_range)
        and not all(name.startswith(_CHANNEL_SETTING_PREFIXES) for name in _format_objects(record).split(", "))
        and (app is None or await _belongs_to_app(ctx, record, app, workloads))
    ]


async def _belongs_to_app(ctx: Context, record: AuditRecord, app: AppRef, workloads: Sequence[Workload]) -> bool:
    """Tell whether an action changed an object of the app, was made under its name, or deleted what it used."""
    titles = {title.partition(" ")[0] for title in _format_objects(record).split(", ")}
    if not _list_app_objects(workloads).isdisjoint((record.place.namespace, title) for title in titles):
        return True
    try:
        action = await ctx.ledger.get_action(record.action)
    except NotFound:  # one that this person stopped or reviewed, at a place that they may not read
        return False
    if app.kind is None and app.name in action.names:
        return True
    deletion = Deletion(action, frozenset(line.rpartition(": ")[2] for line in record.diff))
    neighbours = (workload for workload in workloads if workload.place == record.place)
    return record.line.startswith(_DELETE) and any(map(deletion.concerns_workload, neighbours))


def _is_within(instant: datetime, time_range: TimeRange) -> bool:
    return (time_range.since is None or instant >= time_range.since) and (
        time_range.until is None or instant < time_range.until
    )


def _format_objects(record: AuditRecord) -> str:
    """The objects that a record's diff names, each by a line without a sign."""
    titles = [line for line in record.diff if line and line[1:2] != " "]
    return ", ".join(dict.fromkeys(titles)) or record.line.partition(" --cluster ")[0]


def _describe_outcome(record: AuditRecord, ended: AuditRecord | None) -> str:
    return ended.detail or ended.kind.lower() if ended else f"{record.detail} (under way)"


async def _list_external_changes(
    ctx: Context, word: str, time_range: TimeRange, reads: PermittedReads
) -> tuple[_TimelineEntry, ...]:
    """What other tools wrote last to the objects of a kind, as managedFields tell it."""
    kind = await reads.get(ctx.reader.objects.find_kind(word), None)
    if kind is None:
        return ()

    def extract_changes(manifest: Json) -> tuple[_TimelineEntry, ...]:
        name = f"{kind.kind.lower()}/{get_path(manifest, 'metadata.name')}"
        return tuple(
            _TimelineEntry(
                edit.at, name, edit.tool_name, describe_edit(edit), get_text(manifest, "metadata.namespace"), edit
            )
            for edit in list_edits(manifest)
            if edit.at and edit.is_intentional and edit.manager != OWN_FIELD_MANAGER and _is_within(edit.at, time_range)
        )

    per_object = await reads.get(
        ctx.reader.objects.map_objects(kind, ctx.namespace if kind.namespaced else "", extract_changes), ()
    )
    return tuple(timeline_entry for batch in per_object for timeline_entry in batch)
