"""Where incidents and the settings of alerts are kept: what commands read, and what the observer writes."""

from collections.abc import Sequence
from datetime import datetime
from typing import Protocol

from bot.core.alerts.incident import AlertState
from bot.core.alerts.settings import Setting, StoredSetting
from bot.core.outbox import Message, Notice
from bot.core.plan import StateWrite


class AlertsReader(Protocol):
    """Incidents and settings, for commands. Every method raises StoreUnavailable."""

    async def get_state(self, cluster: str) -> AlertState:
        """Return the incidents of a cluster; an empty state of version 0 where it was never looked at."""
        ...

    async def list_settings(self) -> tuple[Setting, ...]:
        """Return all active settings, oldest first."""
        ...

    async def count_posted(self, channel: str, since: datetime) -> int:
        """Return how many alert messages appeared in a channel since then."""
        ...


class AlertStore(AlertsReader, Protocol):
    """Read and write access to alerts. Every method is one transaction, and raises StoreUnavailable."""

    async def get(self, setting_id: str) -> StoredSetting: ...

    async def apply(self, write: StateWrite, action_id: str) -> None:
        """Carry out one write for an action; the same write again by the same action does nothing.

        Raises Stale where the setting is no longer what the write expects.
        """
        ...

    async def save_state(self, state: AlertState, messages: Sequence[Message]) -> None:
        """Store the next state of a cluster, and queue its messages.

        `state.version` is the one that was read. Raises Superseded where another process stored a newer one since:
        nothing is stored or posted then.
        """
        ...


def is_visible_in_channel(message: Message) -> bool:
    """Tell whether people see a message in the channel itself, not only in a thread."""
    return not message.private and ("~" not in message.key or message.notice is Notice.CHANNEL)
