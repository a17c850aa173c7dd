"""Find the locks and freezes that lie inside or around the lock of an app or a namespace."""

from collections.abc import Sequence
from contextlib import suppress

from bot.core.apps import list_app_aliases, match_workloads
from bot.core.args import AppRef
from bot.core.command import Context
from bot.core.errors import SteersmanError
from bot.core.locks import ChangeLock, LockKind
from bot.core.people import Actor
from bot.core.workload import Workload


def list_names(name: str, workloads: Sequence[Workload]) -> tuple[str, ...]:
    """Return all names under which an app's workloads can be locked; () for the namespace."""
    return (name, *(other for workload in workloads for other in list_app_aliases(workload))) if name else ()


async def read_names(ctx: Context, app: AppRef | None, locks: Sequence[ChangeLock]) -> tuple[str, ...]:
    """Return the names of an app. The cluster is asked only if another app is locked there, and need not answer."""
    if app is None:
        return ()
    if any(lock.place == ctx.place and lock.name not in ("", app.name) for lock in locks):
        with suppress(SteersmanError):
            return list_names(app.name, match_workloads(app, await ctx.reader.workloads.list(ctx.place.namespace)))
    return (app.name,)


def find_overlaps(ctx: Context, locks: Sequence[ChangeLock], names: Sequence[str]) -> list[ChangeLock]:
    return [lock for lock in locks if lock.overlaps(ctx.place, names)]


def select_foreign_locks(locks: Sequence[ChangeLock], actor: Actor, name: str) -> list[ChangeLock]:
    """Return the locks of other people, without the lock of this name itself."""
    return [lock for lock in locks if lock.kind is LockKind.LOCK and lock.owner.id != actor.id and lock.name != name]


def select_active(ctx: Context, locks: Sequence[ChangeLock]) -> list[ChangeLock]:
    return [lock for lock in locks if lock.kind is LockKind.LOCK or lock.since <= ctx.now]


def describe_remaining_locks(locks: Sequence[ChangeLock]) -> str:
    states = (f"{lock.subject} is {'locked' if lock.kind is LockKind.LOCK else 'frozen'}" for lock in locks)
    return " and ".join(dict.fromkeys(states))
