"""Messages to a person who is stopped by a lock or a freeze: which one, who can lift it, and what to do next."""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from bot.core.args import TypedPlace
from bot.core.command import Context, Holder
from bot.core.errors import Choice, Refused
from bot.core.locks import ChangeLock, LockKind, describe_lock
from bot.core.parsing.place_words import format_place_options
from bot.core.plan import Place
from bot.core.text.tokenizer import quote

ANYWHERE: Final = "*"
"""A namespace that only grants for all namespaces cover: what is said of a whole cluster needs one of them."""

_MAX_NAMES: Final = 4


def build_lock_refusal(ctx: Context, locks: Sequence[ChangeLock], now: datetime) -> Refused:
    """Return the error for a change that is blocked by these locks or freezes (at least one)."""
    sentences = [describe_lock(lock, now) for lock in locks]
    hints = dict.fromkeys(describe_who_can_lift(ctx, lock) for lock in locks)
    choices = [choice for lock in locks for choice in build_lock_choices(ctx, lock)]
    return Refused(f"{'. '.join(sentences)}.", hint=" ".join(("Nothing was changed.", *hints)), choices=choices)


def describe_who_can_lift(ctx: Context, lock: ChangeLock) -> str:
    """`@carol or @bob can lift it.`: those with that right in the policy, the owner first."""
    people, groups = _list_who_can_lift(ctx, lock)
    if not people and not groups:
        return "Nobody in the policy can lift it."
    owner = (holder.name for holder in people if holder.id == lock.owner.id)
    names = tuple(dict.fromkeys((*owner, *(holder.name for holder in people if holder.listed))))
    more = [f"{len(names) - _MAX_NAMES} others"] if len(names) > _MAX_NAMES else []
    mentions = [*(f"@{name}" for name in names[:_MAX_NAMES]), *more, *(group.name for group in groups)]
    return f"{' or '.join([', '.join(mentions[:-1]), mentions[-1]] if len(mentions) > 1 else mentions)} can lift it."


def build_lock_choices(ctx: Context, lock: ChangeLock) -> tuple[Choice, ...]:
    """Return the buttons to queue behind another person's lock, and to lift it if this person may."""
    people, _ = _list_who_can_lift(ctx, lock)
    may_lift = ctx.actor.id in (lock.owner.id, *(holder.id for holder in people))
    if lock.kind is LockKind.FREEZE:
        return (Choice("Unfreeze", format_lift_command(lock)),) if may_lift else ()
    lift = (Choice("Unlock", format_lift_command(lock)),) if may_lift else ()
    if ctx.actor.id in (lock.owner.id, *(queue_entry.actor.id for queue_entry in lock.queue)):
        return lift
    return (
        Choice("Queue behind it", f"lock{_format_name_argument(lock)} --queue{format_lock_place(lock.place)}"),
        *lift,
    )


def format_lift_command(lock: ChangeLock) -> str:
    """The command line that ends a lock."""
    if lock.kind is LockKind.FREEZE:
        return f"unfreeze {lock.id}{format_lock_place(lock.place)}"
    return f"unlock{_format_name_argument(lock)}{format_lock_place(lock.place)}"


def format_lock_place(place: Place) -> str:
    """Return the command options for a place; one without a namespace means the whole cluster."""
    return format_place_options(TypedPlace(place.cluster, place.namespace, everywhere=not place.namespace))


def _format_name_argument(lock: ChangeLock) -> str:
    return f" {quote(lock.name)}" if lock.name else ""


def _list_who_can_lift(ctx: Context, lock: ChangeLock) -> tuple[tuple[Holder, ...], tuple[Holder, ...]]:
    """Return the people with that right, and the groups whose unlisted members have it."""
    command = ctx.registry.find("unlock" if lock.kind is LockKind.LOCK else "unfreeze")
    place = Place(lock.place.cluster, lock.place.namespace or ANYWHERE)
    if command is None:
        return (), ()
    return ctx.permissions.holders(command, place), ctx.permissions.list_holding_groups(command, place)
