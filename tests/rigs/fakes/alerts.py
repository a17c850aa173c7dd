"""An in-memory model of the alert store, shared by all simulated processes."""

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from rigs.fakes.ledger import START_TIME, SharedMemory

from bot.core.alerts.incident import AlertState
from bot.core.alerts.settings import Setting, StoredSetting, apply_setting_write, get_expiry
from bot.core.alerts.store import is_visible_in_channel
from bot.core.errors import Superseded
from bot.core.outbox import Message
from bot.core.plan import StateWrite


@dataclass(slots=True)
class SettingRow:
    content: Setting | None = None
    version: int = 0
    action: str = ""


@dataclass(frozen=True, slots=True)
class MemoryAlerts:
    """`bot.core.alerts.store.AlertStore`; all processes share one."""

    memory: SharedMemory = field(default_factory=SharedMemory)
    states: dict[str, AlertState] = field(default_factory=dict)
    rows: defaultdict[str, SettingRow] = field(default_factory=lambda: defaultdict(SettingRow))
    posts_by_key: dict[str, tuple[str, datetime]] = field(default_factory=dict)

    async def get_state(self, cluster: str) -> AlertState:
        return self.states.get(cluster, AlertState(cluster))

    async def list_settings(self) -> tuple[Setting, ...]:
        settings = [current for row in self.rows.values() if (current := self._get_current(row))]
        return tuple(sorted(settings, key=lambda setting: (setting.since, setting.id)))

    async def get(self, setting_id: str) -> StoredSetting:
        row = self.rows[setting_id]
        return StoredSetting(self._get_current(row), row.action)

    async def apply(self, write: StateWrite, action_id: str) -> None:
        row = self.rows[write.target.name]
        if row.action != action_id:
            row.content = apply_setting_write(write, self._get_current(row))
            row.version, row.action = row.version + 1, action_id

    async def save_state(self, state: AlertState, messages: Sequence[Message]) -> None:
        if state.version != (await self.get_state(state.cluster)).version:
            raise Superseded(f"Another process has looked at {state.cluster} since.")
        self.states[state.cluster] = replace(state, version=state.version + 1)
        for message in filter(is_visible_in_channel, messages):
            self.posts_by_key.setdefault(message.key, (message.channel, self._now))
        self.memory.put(messages)

    async def count_posted(self, channel: str, since: datetime) -> int:
        return sum(here == channel and at >= since for here, at in self.posts_by_key.values())

    def _get_current(self, row: SettingRow) -> Setting | None:
        until = row.content and get_expiry(row.content)
        if row.content is None or (until and until <= self._now):
            return None
        return replace(row.content, version=row.version)

    @property
    def _now(self) -> datetime:
        return START_TIME + timedelta(seconds=self.memory.now)
