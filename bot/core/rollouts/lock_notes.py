"""Name the locks and freezes that would stop a change, in answers that plan none: `can`, `who-can`, an app's card."""

from collections.abc import Collection

from bot.core.command import Context
from bot.core.locks import ChangeLock, sentence
from bot.core.plan import ObjectRef, Place
from bot.core.reply import Note, Tone


async def list_active_locks(ctx: Context, place: Place, names: Collection[str] | None = None) -> list[ChangeLock]:
    """Return the locks and freezes that cover an app of these names now; without names, any app of the place."""
    anything = ObjectRef(place.cluster, "", "", "", place.namespace, "*")
    holds = await ctx.locks.standing((place.cluster,))
    active = (hold for hold in holds if hold.since <= ctx.now < hold.until)
    return [hold for hold in active if hold.covers(anything, [hold.name] if names is None else names)]


def describe_locks(ctx: Context, holds: Collection[ChangeLock]) -> tuple[Note, ...]:
    return tuple(Note(f"{sentence(hold, ctx.now)}.", Tone.WARN) for hold in holds)
