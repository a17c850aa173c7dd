"""Find the locks and freezes that lie inside or around the lock of an app or a namespace."""

from collections.abc import Sequence
from contextlib import suppress

from bot.core.apps import app_names, match
from bot.core.args import AppRef
from bot.core.command import Context
from bot.core.errors import SteersmanError
from bot.core.locks import ChangeLock, HoldKind
from bot.core.people import Actor
from bot.core.workload import Workload


def list_names(name: str, workloads: Sequence[Workload]) -> tuple[str, ...]:
    """Return all names under which an app's workloads can be locked; () for the namespace."""
    return (name, *(other for workload in workloads for other in app_names(workload))) if name else ()


async def read_names(ctx: Context, app: AppRef | None, holds: Sequence[ChangeLock]) -> tuple[str, ...]:
    """Return the names of an app. The cluster is asked only if another app is locked there, and need not answer."""
    if app is None:
        return ()
    if any(hold.place == ctx.place and hold.name not in ("", app.name) for hold in holds):
        with suppress(SteersmanError):
            return list_names(app.name, match(app, await ctx.reader.workloads.list(ctx.place.namespace)))
    return (app.name,)


def find_overlaps(ctx: Context, holds: Sequence[ChangeLock], names: Sequence[str]) -> list[ChangeLock]:
    return [hold for hold in holds if hold.overlaps(ctx.place, names)]


def select_rivals(holds: Sequence[ChangeLock], actor: Actor, name: str) -> list[ChangeLock]:
    """Return the locks of other people, without the lock of this name itself."""
    return [hold for hold in holds if hold.kind is HoldKind.LOCK and hold.owner.id != actor.id and hold.name != name]


def select_active(ctx: Context, holds: Sequence[ChangeLock]) -> list[ChangeLock]:
    return [hold for hold in holds if hold.kind is HoldKind.LOCK or hold.since <= ctx.now]


def tell_staying(holds: Sequence[ChangeLock]) -> str:
    states = (f"{hold.what} is {'locked' if hold.kind is HoldKind.LOCK else 'frozen'}" for hold in holds)
    return " and ".join(dict.fromkeys(states))
