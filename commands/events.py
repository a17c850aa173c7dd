"""`events`: what the cluster noted about an app or a namespace, newest last."""

from typing import Annotated

from bot.core.args import AppRef, Arg, Opt, WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import UsageError
from bot.core.listing import ROWS, pluralize
from bot.core.objects.describe.metadata import build_event_table
from bot.core.objects.events import list_workload_events
from bot.core.objects.lookup import PermittedReads
from bot.core.pod import Event
from bot.core.reply import Note, Reply, Text, Tone
from bot.core.rights import FIND, REVISIONS


class EventsArgs(WidePlaceArgs):
    """Show recent events, newest last."""

    app: Annotated[AppRef | None, Arg(help="only of this app: its workloads, newest revision and pods")] = None
    warnings: Annotated[bool, Opt("-w", help="only warnings")] = False


@query(
    "events",
    needs=(*FIND, *REVISIONS, list_("pods"), list_("events"), list_("horizontalpodautoscalers.autoscaling")),
    examples=("events", "events myapp", "events --warnings in shop", "events -A -w"),
    group="Troubleshoot",
    synonyms=("event", Synonyms(("warnings", "warning events"), arguments="--warnings")),
    keywords=(
        Keywords("[{app}] --warnings", ("warning", ("warning", "event")), rank=1030),
        Keywords("[{app}]", ("event",), rank=1040),
    ),
)
async def events(ctx: Context, args: EventsArgs) -> Reply:
    if args.app and args.where.everywhere:
        raise UsageError("`-A` shows the events of all namespaces; an app is in only one. Leave one of the two out.")
    reads = PermittedReads()
    event_list = await _read_events(ctx, reads, warnings=args.warnings)
    app_text = f" about {args.app}" if args.app else ""
    place_text = f"in {ctx.place}" if ctx.namespace else f"on {ctx.place} that you may see"
    if not event_list:
        kind = "warnings" if args.warnings else "events"
        expiry_note = Text("A cluster forgets events after an hour or so.")
        tone = Tone.PLAIN if reads.notes else Tone.GOOD
        return Reply(
            f"There are no recent {kind}{app_text} {place_text}.", tone, (expiry_note, *reads.notes), str(ctx.place)
        )
    warnings = sum(event.is_warning for event in event_list)
    table = build_event_table(event_list, ctx.now, limit=ROWS, namespaces=ctx.namespace is None)
    fewer = ("" if args.app else "name an app", "" if args.warnings else "ask for `--warnings` only")
    narrower = " or ".join(filter(None, fewer))
    cut = f"The newest {ROWS} of {len(event_list)}.{f' To see fewer, {narrower}.' if narrower else ''}"
    headline = f"{pluralize(len(event_list), 'event')}{app_text}, {pluralize(warnings, 'warning')}."
    notes = (Note(cut),) if len(event_list) > ROWS else ()
    return Reply(headline, Tone.WARN if warnings else Tone.PLAIN, (table, *notes, *reads.notes), str(ctx.place))


async def _read_events(ctx: Context, reads: PermittedReads, *, warnings: bool) -> tuple[Event, ...]:
    if ctx.target is None:
        return await ctx.reader.events.list(ctx.namespace, warnings=warnings)
    return await list_workload_events(ctx.reader, ctx.place.namespace, ctx.target.workloads, reads, warnings=warnings)
