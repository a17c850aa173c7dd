"""Name the locks and freezes that would stop a change, in answers that plan none: `can`, `who-can`, an app's card."""

from collections.abc import Collection

from bot.core.command import Context
from bot.core.locks import ChangeLock, describe_lock
from bot.core.plan import ObjectRef, Place
from bot.core.reply import Note, Tone


async def list_active_locks(ctx: Context, place: Place, names: Collection[str] | None = None) -> list[ChangeLock]:
    """Return the locks and freezes that cover an app of these names now; without names, any app of the place."""
    any_object = ObjectRef(place.cluster, "", "", "", place.namespace, "*")
    locks = await ctx.locks.list_active((place.cluster,))
    active = (lock for lock in locks if lock.since <= ctx.now < lock.until)
    return [lock for lock in active if lock.covers(any_object, [lock.name] if names is None else names)]


def describe_locks(ctx: Context, locks: Collection[ChangeLock]) -> tuple[Note, ...]:
    return tuple(Note(f"{describe_lock(lock, ctx.now)}.", Tone.WARN) for lock in locks)
