"""Preview and apply the steps that write what the bot itself stores: locks, subscriptions and alert settings.

The action's id is stored with each write, and shows after a crash whether the write happened.
"""

from dataclasses import dataclass
from datetime import datetime
from typing import Protocol

from bot.core import locks
from bot.core.actions.arrived_writes import Overtaken
from bot.core.actions.step_handler import ConfirmStep, Resumption, Step
from bot.core.alerts import settings
from bot.core.alerts.store import Alerts
from bot.core.clock import Clock
from bot.core.cluster import Stamp
from bot.core.errors import Refused
from bot.core.locks import HoldKind, Holds
from bot.core.objects.diff import changes
from bot.core.people import Identity
from bot.core.plan import FieldChange, ObjectChange, Preview, StateWrite, Verb
from bot.core.schedules import subscriptions
from bot.core.schedules.subscriptions import Subscriptions


class _WritableStore(Protocol):
    async def apply(self, write: StateWrite, action_id: str) -> None: ...


class _StateKind(Protocol):
    """One kind of stored state."""

    @property
    def store(self) -> _WritableStore: ...

    async def preview_changes(self, write: StateWrite, now: datetime, /) -> tuple[FieldChange, ...]:
        """Return the fields that the write would change. Raises Stale if its precondition fails."""
        ...

    async def read_last_action(self, write: StateWrite) -> str:
        """Return the id of the action that last wrote the target; "" for none."""
        ...


@dataclass(frozen=True, slots=True)
class _LockState:
    store: Holds

    async def preview_changes(self, write: StateWrite, now: datetime) -> tuple[FieldChange, ...]:
        lock = (await self.store.kept(locks.id_of(write))).hold
        return changes(locks.shown(lock), locks.shown(locks.after(write, lock, now)))

    async def read_last_action(self, write: StateWrite) -> str:
        return (await self.store.kept(locks.id_of(write))).action


@dataclass(frozen=True, slots=True)
class _SubscriptionState:
    store: Subscriptions

    async def preview_changes(self, write: StateWrite, now: datetime) -> tuple[FieldChange, ...]:
        before = (await self.store.kept(write.target.name)).subscription
        return changes(subscriptions.shown(before), subscriptions.shown(subscriptions.after(write, before, now)))

    async def read_last_action(self, write: StateWrite) -> str:
        return (await self.store.kept(write.target.name)).action


@dataclass(frozen=True, slots=True)
class _AlertSettingState:
    store: Alerts

    async def preview_changes(self, write: StateWrite, _now: datetime) -> tuple[FieldChange, ...]:
        setting = (await self.store.kept(write.target.name)).setting
        return changes(settings.shown(setting), settings.shown(settings.after(write, setting)))

    async def read_last_action(self, write: StateWrite) -> str:
        return (await self.store.kept(write.target.name)).action


class StateStepHandler:
    """The `StepHandler` for a `StateWrite`. Each method raises StoreUnavailable, and KeyError for an unknown kind."""

    def __init__(self, lock_store: Holds, subscription_store: Subscriptions, alert_store: Alerts, clock: Clock) -> None:
        self._clock = clock
        self._kinds: dict[str, _StateKind] = {
            **{kind.title(): _LockState(lock_store) for kind in HoldKind},
            subscriptions.KIND: _SubscriptionState(subscription_store),
            settings.KIND: _AlertSettingState(alert_store),
        }

    async def preview(self, write: StateWrite, _identity: Identity) -> tuple[Preview, None]:
        """Return what the write would change now."""
        fields = await self._kinds[write.target.kind].preview_changes(write, self._clock.now())
        return Preview((ObjectChange(write.target, fields),)), None

    async def apply(self, write: StateWrite, _identity: Identity, stamp: Stamp, confirm_lease: ConfirmStep) -> Step:
        """Store the write with the id of its action."""
        kind = self._kinds[write.target.kind]
        await confirm_lease(await kind.read_last_action(write))
        await kind.store.apply(write, stamp.action)
        return Step(write, {})

    async def resume(
        self,
        write: StateWrite,
        identity: Identity,
        stamp: Stamp,
        confirm_lease: ConfirmStep,
        resumption: Resumption,
        sent: str | None,
    ) -> Step:
        """Store the write unless its target has the id of its action already."""
        if sent is not None:
            last_action = await self._kinds[write.target.kind].read_last_action(write)
            if last_action == stamp.action:
                return Step(write, {})
            if last_action != sent:
                raise Overtaken(write.target)
        if resumption.barred:
            raise resumption.barred
        if not write.body and write.verb is not Verb.DELETE:  # see `Work.written`
            raise Refused(
                f"{write.target} was not changed: I was restarted, and text with secrets is not stored.",
                hint="Run the command again.",
            )
        return await self.apply(write, identity, stamp, confirm_lease)
