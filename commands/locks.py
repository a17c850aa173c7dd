"""`locks`: what is locked or frozen at a place, who waits for it, and who can lift it."""

from bot.core.args import WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.listing import listing, pluralize
from bot.core.lock_messages import build_lock_choices, describe_who_can_lift
from bot.core.locks import ChangeLock, LockKind
from bot.core.plan import Place
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.text.calendar import describe_weekly_window, format_time, parse_zone

_MAX_DETAILED = 4


class LocksArgs(WidePlaceArgs):
    """Show locks and freezes: who set them, until when, who waits, and who can lift them."""


@query(
    "locks",
    needs=(list_("namespaces"),),
    examples=("locks", "locks in shop", "locks on prod -A"),
    group="Teamwork",
    synonyms=("show active freezes", "show active locks", "who locked", "freezes"),
    keywords=(Keywords("", ("lock freeze frozen unfreeze reserve block",), rank=790),),
)
async def locks(ctx: Context, args: LocksArgs) -> Reply:
    cluster_locks = await ctx.locks.list_active((ctx.place.cluster,))
    place_locks = [lock for lock in cluster_locks if _applies_to(lock, ctx.place)]
    if not place_locks:
        hint = Note("`lock myapp --reason 'database migration'` keeps an app for you, `freeze` stops all changes.")
        return Reply(f"Nothing is locked or frozen in {ctx.place}.", Tone.GOOD, (hint,))
    locked = sum(lock.kind is LockKind.LOCK for lock in place_locks)
    counts = [pluralize(locked, "lock")] * bool(locked) + [pluralize(len(place_locks) - locked, "freeze")] * (
        len(place_locks) > locked
    )
    rows = [_build_row(ctx, lock) for lock in place_locks]
    release_notes = tuple(
        Note(f"{_format_title(lock)}: {describe_who_can_lift(ctx, lock)}") for lock in place_locks[:_MAX_DETAILED]
    )
    buttons = [
        Button(f"{step.label}: {lock.id if lock.kind is LockKind.FREEZE else lock.subject}", step.line)
        for lock in place_locks[:_MAX_DETAILED]
        for step in build_lock_choices(ctx, lock)
    ]
    return Reply(
        f"{ctx.place} has {' and '.join(counts)}.",
        parts=(
            *listing(("What", "By", "Until", "Why", "Waiting"), rows, "Name a place: `in shop`."),
            *release_notes,
            *((Buttons(tuple(buttons)),) if buttons else ()),
        ),
    )


def _applies_to(lock: ChangeLock, place: Place) -> bool:
    return not place.namespace or lock.place.namespace in ("", place.namespace)


def _format_title(lock: ChangeLock) -> str:
    return f"{lock.subject} (freeze {lock.id})" if lock.kind is LockKind.FREEZE else lock.subject


def _build_row(ctx: Context, lock: ChangeLock) -> tuple[str, ...]:
    zone = parse_zone(lock.zone)
    until = format_time(lock.until, zone, ctx.now)
    if lock.since > ctx.now:
        until = f"from {format_time(lock.since, zone, ctx.now)} until {until}"
    if lock.week:
        until = f"{until}, {describe_weekly_window(lock.week, zone)}"
    waiting = ", ".join(f"@{queue_entry.actor.name}" for queue_entry in lock.queue)
    return (_format_title(lock), f"@{lock.owner.name}", until, lock.reason, waiting)
