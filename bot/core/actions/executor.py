"""Preview, run and resume a plan: each step goes to the handler for its type. All writes pass through here."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from functools import partial
from typing import Any, TypeAlias, assert_never

from bot.core.actions.applied_writes import Overtaken
from bot.core.actions.cluster_steps import ClusterStepHandler
from bot.core.actions.state_steps import StateStepHandler
from bot.core.actions.step_handler import AppliedStep, Resumption, StepHandler, Transition
from bot.core.alerts.store import AlertStore
from bot.core.clock import Clock
from bot.core.cluster import Clusters, WriteIds
from bot.core.errors import SteersmanError, StoreUnavailable, Superseded, TimedOut, Unavailable
from bot.core.json_values import Json
from bot.core.locks import LockStore
from bot.core.people import Identity
from bot.core.plan import Change, ClusterWrite, ObjectRef, Plan, Preview, StateWrite, Verb, expect_unchanged
from bot.core.reply import Tone
from bot.core.schedules.subscriptions import Subscriptions


class Interrupted(SteersmanError):
    """A plan that stopped at a step. `done` are the steps before it; `unsure` tells that the last may have happened."""

    def __init__(self, cause: SteersmanError, done: tuple[AppliedStep, ...], *, unsure: bool) -> None:
        super().__init__(cause.message, hint=cause.hint, choices=cause.choices)
        self.cause = cause
        self.done = done
        self.unsure = unsure


ConfirmLease: TypeAlias = Callable[[int, str], Awaitable[None]]
"""Makes sure, just before a step (0 for the first) is sent, that the work is still ours. Raises Superseded.

It keeps whose signature (an action's id, "" for none) the object bears by then.
"""


class Executor:
    """Previews and executes plans as one identity."""

    def __init__(
        self, clusters: Clusters, locks: LockStore, subscriptions: Subscriptions, alerts: AlertStore, clock: Clock
    ) -> None:
        self._clusters = clusters
        self._cluster_handler = ClusterStepHandler(clusters, clock)
        self._state_handler = StateStepHandler(locks, subscriptions, alerts, clock)

    async def preview(self, plan: Plan, identity: Identity) -> Preview:
        """Ask the API server what every step would do, so that people see refusals and defaults before they confirm."""
        preview, _ = await self.try_plan(plan, identity)
        return preview

    async def try_plan(self, plan: Plan, identity: Identity) -> tuple[Preview, tuple[Transition, ...]]:
        """Return the preview, and the objects before and after it, from which the effects are found."""
        tried = await asyncio.gather(*(self._choose_handler(write).preview(write, identity) for write in plan.steps))
        steps = [preview for preview, _ in tried]
        notes = [note for step in steps for note in step.notes]
        preview = Preview(
            tuple(change for step in steps for change in step.changes if change.fields),
            tuple(dict.fromkeys(warning for step in steps for warning in step.warnings)),
            # That a restart is harmless would only distract from a warning about the change that needs it.
            notes=tuple([note for note in notes if note.tone is Tone.WARN] or notes),
        )
        return preview, tuple(transition for _, transition in tried if transition)

    async def dry_run(self, identity: Identity, write: ClusterWrite) -> Json:
        """Return the object as one write would leave it. Raises what the write would raise."""
        _, result = await self._cluster_handler.try_write(write, identity)
        return result.manifest

    async def evict(self, pod: ObjectRef, uid: str, identity: Identity, write_ids: WriteIds | None) -> None:
        """Ask once for the eviction of the pod with this uid; without a stamp as a dry run. Raises BudgetExhausted."""
        write = ClusterWrite(pod, Verb.EVICT, {}, None, expect_unchanged(uid, {}))
        writer = self._clusters.get_writer(pod.cluster, identity)
        await writer.send(write, resource_version="", write_ids=write_ids, dry_run=write_ids is None)

    async def run(
        self, plan: Plan, identity: Identity, step_write_ids: Sequence[WriteIds], confirm_lease: ConfirmLease
    ) -> tuple[AppliedStep, ...]:
        """Carry out the steps in order, a stamp each.

        Raises `Interrupted` at the first failed step; earlier steps are not rolled back. Exceptions from the
        `confirm_lease` callback propagate.
        """
        done: list[AppliedStep] = []
        for number, (write, write_ids) in enumerate(zip(plan.steps, step_write_ids, strict=True)):
            try:
                done.append(
                    await self._choose_handler(write).apply(write, identity, write_ids, partial(confirm_lease, number))
                )
            except (StoreUnavailable, Superseded):
                raise
            except SteersmanError as error:
                raise Interrupted(error, tuple(done), unsure=isinstance(error, TimedOut)) from error
        return tuple(done)

    async def resume(
        self,
        plan: Plan,
        identity: Identity,
        step_write_ids: Sequence[WriteIds],
        confirm_lease: ConfirmLease,
        resumption: Resumption,
    ) -> tuple[AppliedStep, ...]:
        """Finish a plan that another process began, skipping the steps that were already applied.

        Raises as `run` does. Where the object can no longer say whether a step happened, the interruption is `unsure`.
        """
        done: list[AppliedStep] = []
        for number, (write, write_ids) in enumerate(zip(plan.steps, step_write_ids, strict=True)):
            prior_action_id = resumption.prior_action_ids[number] if number < len(resumption.prior_action_ids) else None
            handler = self._choose_handler(write)
            try:
                done.append(
                    await handler.resume(
                        write, identity, write_ids, partial(confirm_lease, number), resumption, prior_action_id
                    )
                )
            except (StoreUnavailable, Superseded):
                raise
            except SteersmanError as error:
                unsure = isinstance(error, Unavailable | Overtaken)
                raise Interrupted(error, tuple(done), unsure=unsure) from error
        return tuple(done)

    def _choose_handler(self, write: Change) -> StepHandler[Any]:
        match write:
            case ClusterWrite():
                return self._cluster_handler
            case StateWrite():
                return self._state_handler
            case _:
                assert_never(write)
