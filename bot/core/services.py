"""The stores and other services that commands get, as one value."""

from dataclasses import dataclass
from typing import Final, Protocol

from bot.core.alerts.store import AlertsReader, AlertStore
from bot.core.ledger import Ledger, LedgerReader
from bot.core.locks import LockReader, LockStore
from bot.core.samples import NO_SAMPLES, SamplesReader
from bot.core.schedules.subscriptions import Subscriptions, SubscriptionsReader


class Workspace(Protocol):
    """The chat that requests come from."""

    async def require_postable(self, channel: str, actor_id: str) -> None:
        """Raise Refused if the bot cannot post to a channel that this person subscribes. Raises Unavailable."""
        ...

    async def find_group_id(self, handle: str, /) -> str:
        """Return the id of the chat's user group with this handle, "" if there is none. Raises Unavailable."""
        ...


@dataclass(frozen=True, slots=True)
class _TerminalWorkspace:
    """The `Workspace` of a terminal: it shows every message, and has no user groups."""

    async def require_postable(self, channel: str, actor_id: str) -> None:
        """Accept every channel."""

    async def find_group_id(self, _handle: str, /) -> str:
        return ""


TERMINAL: Final = _TerminalWorkspace()


@dataclass(frozen=True, slots=True)
class Services:
    """What a command may read besides the clusters. A new field reaches every command through `ctx.services`.

    If its data belongs to a place, filter it by the caller's grants in `restrict_records`.
    """

    ledger: LedgerReader
    locks: LockReader
    subscriptions: SubscriptionsReader
    alerts: AlertsReader
    samples: SamplesReader = NO_SAMPLES
    workspace: Workspace = TERMINAL


@dataclass(frozen=True, slots=True)
class WritableServices(Services):
    """The same services as the pipeline has them: it also writes to these."""

    ledger: Ledger
    locks: LockStore
    subscriptions: Subscriptions
    alerts: AlertStore
