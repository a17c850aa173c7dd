"""Preview and apply the steps that write what the bot itself stores: locks, subscriptions and alert settings.

The action's id is stored with each write, and shows after a crash whether the write happened.
"""

from dataclasses import dataclass
from datetime import datetime
from typing import Protocol

from bot.core import locks
from bot.core.actions.applied_writes import Overtaken
from bot.core.actions.step_handler import AppliedStep, ConfirmStep, Resumption
from bot.core.alerts import settings
from bot.core.alerts.store import AlertStore
from bot.core.clock import Clock
from bot.core.cluster import WriteIds
from bot.core.errors import Refused
from bot.core.locks import LockKind, LockStore
from bot.core.objects.diff import diff_objects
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
    store: LockStore

    async def preview_changes(self, write: StateWrite, now: datetime) -> tuple[FieldChange, ...]:
        lock = (await self.store.get(locks.get_lock_id(write))).lock
        return diff_objects(locks.preview_fields(lock), locks.preview_fields(locks.apply_write(write, lock, now)))

    async def read_last_action(self, write: StateWrite) -> str:
        return (await self.store.get(locks.get_lock_id(write))).action


@dataclass(frozen=True, slots=True)
class _SubscriptionState:
    store: Subscriptions

    async def preview_changes(self, write: StateWrite, now: datetime) -> tuple[FieldChange, ...]:
        before = (await self.store.get(write.target.name)).subscription
        return diff_objects(
            subscriptions.preview_fields(before),
            subscriptions.preview_fields(subscriptions.apply_write(write, before, now)),
        )

    async def read_last_action(self, write: StateWrite) -> str:
        return (await self.store.get(write.target.name)).action


@dataclass(frozen=True, slots=True)
class _AlertSettingState:
    store: AlertStore

    async def preview_changes(self, write: StateWrite, _now: datetime) -> tuple[FieldChange, ...]:
        setting = (await self.store.get(write.target.name)).setting
        return diff_objects(
            settings.preview_setting(setting), settings.preview_setting(settings.apply_setting_write(write, setting))
        )

    async def read_last_action(self, write: StateWrite) -> str:
        return (await self.store.get(write.target.name)).action


class StateStepHandler:
    """The `StepHandler` for a `StateWrite`. Each method raises StoreUnavailable, and KeyError for an unknown kind."""

    def __init__(
        self, lock_store: LockStore, subscription_store: Subscriptions, alert_store: AlertStore, clock: Clock
    ) -> None:
        self._clock = clock
        self._kinds: dict[str, _StateKind] = {
            **{kind.title(): _LockState(lock_store) for kind in LockKind},
            subscriptions.KIND: _SubscriptionState(subscription_store),
            settings.KIND: _AlertSettingState(alert_store),
        }

    async def preview(self, write: StateWrite, _identity: Identity) -> tuple[Preview, None]:
        """Return what the write would change now."""
        fields = await self._kinds[write.target.kind].preview_changes(write, self._clock.now())
        return Preview((ObjectChange(write.target, fields),)), None

    async def apply(
        self, write: StateWrite, _identity: Identity, write_ids: WriteIds, confirm_lease: ConfirmStep
    ) -> AppliedStep:
        """Store the write with the id of its action."""
        kind = self._kinds[write.target.kind]
        await confirm_lease(await kind.read_last_action(write))
        await kind.store.apply(write, write_ids.action)
        return AppliedStep(write, {})

    async def resume(
        self,
        write: StateWrite,
        identity: Identity,
        write_ids: WriteIds,
        confirm_lease: ConfirmStep,
        resumption: Resumption,
        prior_action_id: str | None,
    ) -> AppliedStep:
        """Store the write unless its target has the id of its action already."""
        if prior_action_id is not None:
            last_action = await self._kinds[write.target.kind].read_last_action(write)
            if last_action == write_ids.action:
                return AppliedStep(write, {})
            if last_action != prior_action_id:
                raise Overtaken(write.target)
        if resumption.refusal:
            raise resumption.refusal
        if not write.body and write.verb is not Verb.DELETE:  # see `ResumeState.to_json`
            raise Refused(
                f"{write.target} was not changed: I was restarted, and text with secrets is not stored.",
                hint="Run the command again.",
            )
        return await self.apply(write, identity, write_ids, confirm_lease)
