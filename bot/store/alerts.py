"""Incidents, a row for each cluster, and what people decided about alerts, a row for each setting."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime
from typing import Any, Final

from sqlalchemy import Row, func, or_, select, update

from bot.core.alerts.incident import AlertState
from bot.core.alerts.settings import Setting, SettingEnvelope, StoredSetting, apply_setting_write, get_expiry
from bot.core.alerts.store import AlertStore, is_visible_in_channel
from bot.core.codec import dumps
from bot.core.errors import Superseded
from bot.core.outbox import Message
from bot.core.plan import StateWrite
from bot.store import outbox
from bot.store.database import CommitEvent, Database
from bot.store.tables import alert_messages, alert_settings, alert_states, from_micros, to_micros

_ALREADY_ENDED: Final = 1  # long ago; 0 is never


class SqlAlertStore(AlertStore):
    """`bot.core.alerts.store.AlertStore` on a database."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def get_state(self, cluster: str) -> AlertState:
        async with self._database.read() as connection:
            query = select(alert_states).where(alert_states.c.cluster == cluster)
            row = (await connection.execute(query)).first()
        if row is None:
            return AlertState(cluster)
        return replace(self._database.decode(AlertState, row.content), version=row.version)

    async def list_settings(self) -> tuple[Setting, ...]:
        database, ends = self._database, alert_settings.c.ends
        query = select(alert_settings).where(or_(ends == 0, ends > database.now))
        async with database.read() as connection:
            rows = (await connection.execute(query)).all()
        settings = [
            replace(envelope.setting, version=row.version)
            for row, envelope in database.decode_rows(SettingEnvelope, rows)
        ]
        return tuple(sorted(settings, key=lambda setting: (setting.since, setting.id)))

    async def get(self, setting_id: str) -> StoredSetting:
        query = select(self._database.now, alert_settings).where(alert_settings.c.id == setting_id)
        async with self._database.read() as connection:
            row = (await connection.execute(query)).first()
        return (
            StoredSetting(None)
            if row is None
            else StoredSetting(self._read_active_setting(row, from_micros(row[0])), row.action)
        )

    async def apply(self, write: StateWrite, action_id: str) -> None:
        database, is_target = self._database, alert_settings.c.id == write.target.name
        async with database.write() as transaction:
            # Create the row first so that it can be locked: concurrent writers then wait for each other.
            blank = {"id": write.target.name, "version": 0, "action": "", "ends": _ALREADY_ENDED, "content": ""}
            await transaction.execute(database.insert(alert_settings).values(blank).on_conflict_do_nothing())
            row = (await transaction.execute(select(alert_settings).where(is_target).with_for_update())).one()
            if row.action == action_id:
                return
            now = from_micros((await transaction.execute(select(database.now))).scalar_one())
            new_setting = apply_setting_write(write, self._read_active_setting(row, now))
            changed: dict[str, object] = {"ends": to_micros(now), "content": ""}
            if new_setting is not None:
                until = get_expiry(new_setting)
                changed = {
                    "ends": to_micros(until) if until else 0,
                    "content": dumps(SettingEnvelope(replace(new_setting, version=0))),
                }
            statement = update(alert_settings).where(is_target)
            await transaction.execute(statement.values(version=row.version + 1, action=action_id, **changed))

    async def save_state(self, state: AlertState, messages: Sequence[Message]) -> None:
        database = self._database
        content = dumps(replace(state, version=0))
        new = database.insert(alert_states).values(cluster=state.cluster, version=state.version + 1, content=content)
        statement = new.on_conflict_do_update(
            index_elements=[alert_states.c.cluster],
            set_={"version": new.excluded.version, "content": new.excluded.content},
            where=alert_states.c.version == state.version,
        ).returning(alert_states.c.version)
        message_rows = [
            {"key": message.key, "channel": message.channel, "at": database.now}
            for message in messages
            if is_visible_in_channel(message)
        ]
        async with database.write() as transaction:
            if (await transaction.execute(statement)).first() is None:
                raise Superseded(f"Another process has looked at {state.cluster} since.")
            for row in message_rows:
                await transaction.execute(database.insert(alert_messages).values(row).on_conflict_do_nothing())
            await outbox.put_messages(database, transaction, messages)
        for row in message_rows:
            database.on_commit(
                CommitEvent("alert", "posted", {"cluster": state.cluster, "channel": str(row["channel"])})
            )

    async def count_posted(self, channel: str, since: datetime) -> int:
        conditions = (alert_messages.c.channel == channel, alert_messages.c.at >= to_micros(since))
        async with self._database.read() as connection:
            count = select(func.count()).select_from(alert_messages).where(*conditions)
            return (await connection.execute(count)).scalar_one()

    def _read_active_setting(self, row: Row[Any], now: datetime) -> Setting | None:
        """Raises StoreUnavailable where this program does not understand the row."""
        if row.ends and row.ends <= to_micros(now):
            return None
        return replace(self._database.decode(SettingEnvelope, row.content).setting, version=row.version)
