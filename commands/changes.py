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
from bot.core.config_maps.uses import config_maps_of
from bot.core.errors import NotFound, UsageError
from bot.core.json_values import Json, pick
from bot.core.ledger import Record, Span, State
from bot.core.listing import counted, listing
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.managed_fields import OURSELVES, describe_fields, edits
from bot.core.reply import Button, Buttons, Reply, Tone
from bot.core.rights import FIND
from bot.core.text.durations import age
from bot.core.text.suggest import did_you_mean, nearest
from bot.core.text.time_range import HOW, TimeRange, period
from bot.core.text.tokenizer import short

_USUAL: Final = "24h"
_TIMELY: Final = re.compile(r"\d+[smhdw].*|\d{4}-.*|.*\.\..*|today|yesterday")
_KINDS: Final = (
    *("deployments.apps", "statefulsets.apps", "daemonsets.apps", "horizontalpodautoscalers.autoscaling"),
    *("configmaps", "services", "ingresses.networking.k8s.io", "cronjobs.batch"),
)
_OF_CHANNELS: Final = ("alert/", "subscription/")  # these change what is posted, not what runs
_ENDINGS: Final = frozenset(state.value.upper() for state in State if state.final)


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


@query(
    "changes",
    needs=(*FIND, *(list_(kind) for kind in _KINDS if not kind.endswith(".apps")), list_("nodes")),
    examples=("changes", "changes 1h", "changes myapp 7d", "changes yesterday on prod -A"),
)
async def changes(ctx: Context, args: ChangesArgs) -> Reply:
    span, app = _wanted(args.words, ctx.now)
    try:
        names = await _names(ctx, app) if app else None
    except NotFound:
        if args.where.namespace or str(app) not in await ctx.reader.namespaces():  # those that the policy allows
            raise
        ctx, app, names = replace(ctx, place=replace(ctx.place, namespace=str(app))), None, None
    reads = PermittedReads()
    kinds = (*_KINDS, *(("nodes",) if ctx.namespace is None and app is None else ()))
    found = await asyncio.gather(_ours(ctx, span), *(_theirs(ctx, kind, span, reads) for kind in kinds))
    told = [
        one for some in found for one in some if names is None or any(name in names for name in one.what.split(", "))
    ]
    told.sort(key=lambda one: one.at, reverse=True)
    about = f" of {app}" if app else ""
    if not told:
        return Reply(f"Nothing changed{about} {span.words()}.", Tone.PLAIN, reads.notes, str(ctx.place))
    rows = [(age(one.at, ctx.now), one.what, one.who, one.how) for one in told]
    parts = listing(("When", "What", "Who", "How"), rows, "Name an app or a shorter time: `changes myapp 1h`.")
    why = (Buttons((Button("Why", f"why {app} {ctx.at()}"),)),) if app else ()
    return Reply(
        f"{counted(len(told), 'change')}{about} {span.words()}.",
        parts=(*parts, *reads.notes, *why),
        place=str(ctx.place),
    )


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


async def _names(ctx: Context, app: AppRef) -> frozenset[str]:
    """The objects that belong to an app, as `kind/name`. Raises NotFound."""
    workloads = await ctx.reader.workloads.list(ctx.namespace)
    found = match(app, workloads)
    if not found:
        near = nearest(str(app), map(app_name, workloads))
        raise NotFound(f"There is no app `{app}` in {ctx.place}.", hint=did_you_mean(near) or "`apps` lists them.")
    scalers = [f"horizontalpodautoscaler/{one.name}" for one in found]
    settings = [f"configmap/{name}" for one in found for name in config_maps_of(one)]
    return frozenset((*(str(one.ref) for one in found), *scalers, *settings))


async def _ours(ctx: Context, span: TimeRange) -> tuple[_Change, ...]:
    """What went through the bot: each action that wrote, with its outcome."""
    records = await ctx.ledger.records(Span(span.since, span.until, (ctx.place,)))
    outcomes = {record.action: record for record in records if record.kind in _ENDINGS}
    return tuple(
        _Change(record.at, _objects(record), f"@{record.actor.name}", _outcome(record, outcomes.get(record.action)))
        for record in records
        if record.kind == "STARTED" and not all(one.startswith(_OF_CHANNELS) for one in _objects(record).split(", "))
    )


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
            _Change(edit.at, name, edit.who, describe_fields(edit.fields))
            for edit in edits(manifest)
            if edit.at
            and edit.wanted
            and edit.manager != OURSELVES
            and (span.since is None or edit.at >= span.since)
            and (span.until is None or edit.at < span.until)
        )

    found = await reads.get(ctx.reader.objects.each(kind, ctx.namespace if kind.namespaced else "", read), ())
    return tuple(one for some in found for one in some)
