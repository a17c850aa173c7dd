"""`changes`: one timeline of what changed at a place, by whichever tool."""

import asyncio
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import Annotated, Final

from bot.core.apps import app_name, match
from bot.core.args import AppRef, Arg, WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.config_maps.uses import config_maps_of
from bot.core.errors import NotFound, UsageError
from bot.core.json_values import Json, pick, text
from bot.core.ledger import Record, Span, State
from bot.core.listing import counted, listing
from bot.core.objects.edit_summary import describe_edit, explain_edit
from bot.core.objects.lookup import NOT_EVERYTHING, PermittedReads
from bot.core.objects.managed_fields import OURSELVES, FieldsEdit, edits
from bot.core.objects.past_deletions import Deletion
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.rights import FIND, REVISIONS
from bot.core.text.durations import age
from bot.core.text.suggest import did_you_mean, nearest
from bot.core.text.time_range import HOW, TimeRange, period
from bot.core.text.tokenizer import short
from bot.core.workload import WORKLOAD_RESOURCES, Workload

_USUAL: Final = "24h"
_TIMELY: Final = re.compile(r"\d+[smhdw].*|\d{4}-.*|.*\.\..*|today|yesterday")
_KINDS: Final = (
    *WORKLOAD_RESOURCES,
    "horizontalpodautoscalers.autoscaling",
    *("configmaps", "services", "ingresses.networking.k8s.io", "cronjobs.batch"),
)
_OF_CHANNELS: Final = ("alert/", "subscription/")  # these change what is posted, not what runs
_ENDINGS: Final = frozenset(state.value.upper() for state in State if state.final)
_DELETE: Final = "delete "
_MOST_EXPLAINED: Final = 20  # each costs two reads
_MOST_READ: Final = 10_000
_CUT: Final = Note(
    f"{NOT_EVERYTHING} Only the newest {_MOST_READ:,} records were read: name a shorter time.", Tone.WARN
)


class ChangesArgs(WidePlaceArgs):
    """Show what changed at a place, through the bot and by other tools."""

    words: Annotated[
        tuple[str, ...], Arg(help=f"since when ({HOW}), an app or a namespace", metavar="range or app")
    ] = ()


@dataclass(frozen=True, slots=True)
class _Change:
    """One line of the timeline. `what` is the object's kind and name."""

    at: datetime
    what: str
    who: str
    how: str
    namespace: str = ""
    edit: FieldsEdit | None = None


@query(
    "changes",
    needs=(*FIND, *REVISIONS, *(list_(kind) for kind in _KINDS if kind not in WORKLOAD_RESOURCES), list_("nodes")),
    examples=("changes", "changes 1h", "changes myapp 7d", "changes yesterday on prod -A"),
    synonyms=("what changed", "whats changed", "what's changed", "whats new", "recent changes"),
    keywords=(
        Keywords("[{app}] [{span}]", ("change deploy release ship push happen timeline", ("went", "out")), rank=910),
    ),
)
async def changes(ctx: Context, args: ChangesArgs) -> Reply:
    span, app = _wanted(args.words, ctx.now)
    reads, unknown = PermittedReads(), None
    workloads: Sequence[Workload] = ()
    try:
        workloads = await _find_workloads(ctx, app) if app else ()
    except NotFound as error:
        unknown = error
        if not args.where.namespace and str(app) in await ctx.reader.namespaces():  # those that the policy allows
            ctx, app, unknown = replace(ctx, place=replace(ctx.place, namespace=str(app))), None, None
    records, cut = await _read_records(ctx, span, app, workloads)
    ours = await _list_ours(ctx, span, records, app, workloads)
    if unknown and not ours:  # otherwise the app was deleted
        raise unknown
    kinds = (*_KINDS, *(("nodes",) if ctx.namespace is None and app is None else ()))
    found = await asyncio.gather(*(_theirs(ctx, kind, span, reads) for kind in kinds))
    objects = _list_objects_of(workloads)
    theirs = [change for some in found for change in some if app is None or (change.namespace, change.what) in objects]
    told = [*ours, *theirs]
    notes = (*reads.notes, *((_CUT,) if cut else ()))
    told.sort(key=lambda one: one.at, reverse=True)
    told[:_MOST_EXPLAINED] = await asyncio.gather(*(_explain_change(ctx, change) for change in told[:_MOST_EXPLAINED]))
    about = f" of {app}" if app else ""
    if not told:
        return Reply(
            f"{'I found no change' if cut else 'Nothing changed'}{about} {span.words()}.",
            Tone.PLAIN,
            notes,
            str(ctx.place),
        )
    rows = [(age(one.at, ctx.now), one.what, one.who, one.how) for one in told]
    parts = listing(("When", "What", "Who", "How"), rows, "Name an app or a shorter time: `changes myapp 1h`.")
    why = (Buttons((Button("Why", f"why {app} {ctx.at()}"),)),) if app else ()
    return Reply(
        f"{'At least ' if cut else ''}{counted(len(told), 'change')}{about} {span.words()}.",
        parts=(*parts, *notes, *why),
        place=str(ctx.place),
    )


async def _explain_change(ctx: Context, change: _Change) -> _Change:
    """Name what another tool changed, where the revisions tell it."""
    if change.edit is None:
        return change
    return replace(change, how=await explain_edit(ctx.reader, change.namespace, change.what, change.edit))


def _wanted(words: Sequence[str], now: datetime) -> tuple[TimeRange, AppRef | None]:
    """Tell the time range from the app. Raises UsageError."""
    times = [word for word in words if _TIMELY.fullmatch(word.lower())]
    names = [word for word in words if word not in times]
    if len(times) > 1 or len(names) > 1:
        extra = (times if len(times) > 1 else names)[1]
        raise UsageError(f"I did not understand `{short(extra)}`.", hint="Say one time range and one app at most.")
    try:
        return period((times or [_USUAL])[0].lower(), now), AppRef.parse(names[0]) if names else None
    except ValueError as error:
        raise UsageError(f"`{short((times or names)[0])}` {error}.", hint=f"A time range is {HOW}.") from error


async def _find_workloads(ctx: Context, app: AppRef) -> Sequence[Workload]:
    """Return the workloads of an app. Raises NotFound."""
    workloads = await ctx.reader.workloads.list(ctx.namespace)
    found = match(app, workloads)
    if not found:
        near = nearest(str(app), map(app_name, workloads))
        where = f"in {ctx.place}" if ctx.namespace else f"on {ctx.place} that you may see"
        raise NotFound(f"There is no app `{app}` {where}.", hint=did_you_mean(near) or "`apps` lists them.")
    return found


def _list_objects_of(workloads: Sequence[Workload]) -> frozenset[tuple[str, str]]:
    """Return the workloads, their autoscalers and their ConfigMaps, each as its namespace and `kind/name`."""
    return frozenset(
        (workload.place.namespace, name)
        for workload in workloads
        for name in (
            str(workload.ref),
            f"horizontalpodautoscaler/{workload.name}",
            *(f"configmap/{name}" for name in config_maps_of(workload)),
        )
    )


async def _read_records(
    ctx: Context, span: TimeRange, app: AppRef | None, workloads: Sequence[Workload]
) -> tuple[Sequence[Record], bool]:
    """Return the records that may be about the app, and whether there are more. Other apps do not use up the limit."""
    names = (name.partition("/")[2] for _, name in _list_objects_of(workloads))
    words = sorted({app.name, _DELETE, *names}) if app else [""]
    asked = Span(span.since, span.until, (ctx.place,), whole=True, limit=_MOST_READ)
    found = [await ctx.ledger.records(replace(asked, word=word)) for word in words]
    records = dict.fromkeys(record for some in found for record in some)
    return list(records), any(len(some) >= _MOST_READ for some in found)


async def _list_ours(
    ctx: Context, span: TimeRange, records: Sequence[Record], app: AppRef | None, workloads: Sequence[Workload]
) -> list[_Change]:
    """Return what went through the bot: each action that wrote, with its outcome."""
    outcomes = {record.action: record for record in records if record.kind in _ENDINGS}
    return [
        _Change(record.at, _objects(record), f"@{record.actor.name}", _outcome(record, outcomes.get(record.action)))
        for record in records
        if record.kind == "STARTED"
        and _is_within(record.at, span)
        and not all(name.startswith(_OF_CHANNELS) for name in _objects(record).split(", "))
        and (app is None or await _belongs_to_app(ctx, record, app, workloads))
    ]


async def _belongs_to_app(ctx: Context, record: Record, app: AppRef, workloads: Sequence[Workload]) -> bool:
    """Tell whether an action changed an object of the app, was made under its name, or deleted what it used."""
    titles = {title.partition(" ")[0] for title in _objects(record).split(", ")}
    if not _list_objects_of(workloads).isdisjoint((record.place.namespace, title) for title in titles):
        return True
    try:
        action = await ctx.ledger.action(record.action)
    except NotFound:  # one that this person stopped or reviewed, at a place that they may not read
        return False
    if app.kind is None and app.name in action.names:
        return True
    deletion = Deletion(action, frozenset(line.rpartition(": ")[2] for line in record.diff))
    neighbours = (workload for workload in workloads if workload.place == record.place)
    return record.line.startswith(_DELETE) and any(map(deletion.concerns, neighbours))


def _is_within(moment: datetime, span: TimeRange) -> bool:
    return (span.since is None or moment >= span.since) and (span.until is None or moment < span.until)


def _objects(record: Record) -> str:
    """The objects that a record's diff names, each by a line without a sign."""
    titles = [line for line in record.diff if line and line[1:2] != " "]
    return ", ".join(dict.fromkeys(titles)) or record.line.partition(" --cluster ")[0]


def _outcome(record: Record, ended: Record | None) -> str:
    return ended.detail or ended.kind.lower() if ended else f"{record.detail} (under way)"


async def _theirs(ctx: Context, word: str, span: TimeRange, reads: PermittedReads) -> tuple[_Change, ...]:
    """What other tools wrote last to the objects of a kind, as managedFields tell it."""
    kind = await reads.get(ctx.reader.objects.find_kind(word), None)
    if kind is None:
        return ()

    def read(manifest: Json) -> tuple[_Change, ...]:
        name = f"{kind.kind.lower()}/{pick(manifest, 'metadata.name')}"
        return tuple(
            _Change(edit.at, name, edit.who, describe_edit(edit), text(manifest, "metadata.namespace"), edit)
            for edit in edits(manifest)
            if edit.at and edit.wanted and edit.manager != OURSELVES and _is_within(edit.at, span)
        )

    found = await reads.get(ctx.reader.objects.each(kind, ctx.namespace if kind.namespaced else "", read), ())
    return tuple(one for some in found for one in some)
