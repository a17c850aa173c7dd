"""`locks`: what is locked or frozen at a place, who waits for it, and who can lift it."""

from bot.core.args import WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.listing import counted, listing
from bot.core.lock_messages import next_steps, who_lifts
from bot.core.locks import ChangeLock, HoldKind
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.text.calendar import format_time, told_week, zone_named

_MOST_LIFTED = 4


class LocksArgs(WidePlaceArgs):
    """Show locks and freezes: who set them, until when, who waits, and who can lift them."""


@query(
    "locks",
    needs=(list_("namespaces"),),
    examples=("locks", "locks in shop", "locks on prod -A"),
    group="Explain",
    synonyms=("show active freezes", "show active locks", "who locked", "freezes"),
    keywords=(Keywords("", ("lock freeze frozen unfreeze reserve block",), rank=790),),
)
async def locks(ctx: Context, args: LocksArgs) -> Reply:
    standing = await ctx.locks.standing((ctx.place.cluster,))
    holds = [hold for hold in standing if _about(hold, ctx.place)]
    if not holds:
        hint = Note("`lock myapp --reason 'database migration'` keeps an app for you, `freeze` stops all changes.")
        return Reply(f"Nothing is locked or frozen in {ctx.place}.", Tone.GOOD, (hint,))
    locked = sum(hold.kind is HoldKind.LOCK for hold in holds)
    counts = [counted(locked, "lock")] * bool(locked) + [counted(len(holds) - locked, "freeze")] * (len(holds) > locked)
    rows = [_row(ctx, hold) for hold in holds]
    lifted = tuple(Note(f"{_title(hold)}: {who_lifts(ctx, hold)}") for hold in holds[:_MOST_LIFTED])
    buttons = [
        Button(f"{way.label}: {hold.id if hold.kind is HoldKind.FREEZE else hold.what}", way.line)
        for hold in holds[:_MOST_LIFTED]
        for way in next_steps(ctx, hold)
    ]
    return Reply(
        f"{ctx.place} has {' and '.join(counts)}.",
        parts=(
            *listing(("What", "By", "Until", "Why", "Waiting"), rows, "Name a place: `in shop`."),
            *lifted,
            *((Buttons(tuple(buttons)),) if buttons else ()),
        ),
    )


def _about(hold: ChangeLock, place: Place) -> bool:
    return not place.namespace or hold.place.namespace in ("", place.namespace)


def _title(hold: ChangeLock) -> str:
    return f"{hold.what} (freeze {hold.id})" if hold.kind is HoldKind.FREEZE else hold.what


def _row(ctx: Context, hold: ChangeLock) -> tuple[str, ...]:
    zone = zone_named(hold.zone)
    until = format_time(hold.until, zone, ctx.now)
    if hold.since > ctx.now:
        until = f"from {format_time(hold.since, zone, ctx.now)} until {until}"
    if hold.week:
        until = f"{until}, {told_week(hold.week, zone)}"
    waiting = ", ".join(f"@{one.actor.name}" for one in hold.queue)
    return (_title(hold), f"@{hold.owner.name}", until, hold.reason, waiting)
