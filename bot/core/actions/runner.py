"""Carry out actions: the writes, then the follow, with exactly one ending each, also after another process began.

An ending and its message are stored in one transaction.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from datetime import datetime, timedelta
from functools import partial
from typing import Final

from bot.core.actions.approval_card import build_card_edit
from bot.core.actions.executor import Executor, Interrupted
from bot.core.actions.follow_tasks import FollowTasks
from bot.core.actions.full_change import build_full_change_button
from bot.core.actions.replies import build_bug_reply, build_error_reply
from bot.core.actions.resume_state import RunningAction
from bot.core.actions.secret_value import with_secret_value
from bot.core.actions.step_handler import AppliedStep, Resumption
from bot.core.clock import Clock
from bot.core.cluster import Reader
from bot.core.errors import Stale, SteersmanError, StoreUnavailable, Superseded
from bot.core.following.rollout_watcher import FollowLimits
from bot.core.ledger import (
    ActionRecord,
    ActionState,
    AuditRecord,
    Ledger,
    RevisionOutcome,
    RevisionRecord,
    find_last_revision_record,
)
from bot.core.objects.revisions import find_current_revision
from bot.core.outbox import Message
from bot.core.plan import ObjectRef
from bot.core.reply import Button, Buttons, Reply, Text, Tone
from bot.core.responder import Responder
from bot.core.rollouts.status import compute_rollout_status
from bot.core.workload import WORKLOAD_API_VERSIONS, Workload, WorkloadKind

_CRASH_FREE_PERIOD: Final = timedelta(minutes=10)  # the kubelet waits five minutes at most between two starts


class ActionRunner:
    """Runs and follows this process's actions (`active_ids`), which it holds by leases in the ledger."""

    def __init__(
        self,
        ledger: Ledger,
        executor: Executor,
        clock: Clock,
        follow_limits: FollowLimits,
        report: Callable[[str, Exception], None],
        *,
        is_production: Callable[[str], bool],
    ) -> None:
        self._ledger = ledger
        self._executor = executor
        self._clock = clock
        self._report = report
        self._writing_ids: set[str] = set()
        self._follow_tasks = FollowTasks(ledger, executor, clock, self.end_action, follow_limits, report, is_production)

    @property
    def active_ids(self) -> frozenset[str]:
        """The ids of the actions that this process carries out."""
        return self._follow_tasks.action_ids | self._writing_ids

    async def run(self, running: RunningAction, secret_value: str = "") -> None:
        """Execute the writes, then end the action or start following it. Raises StoreUnavailable, Superseded."""

        async def run_writes() -> tuple[AppliedStep, ...]:
            await self._record_healthy_revisions(running)
            confirm_lease = partial(self._confirm_lease, running.record)
            plan = with_secret_value(running.resume_state.proposal.plan, secret_value)
            return await self._executor.run(plan, running.identity, running.resume_state.write_ids, confirm_lease)

        await self._execute_steps(running, run_writes)

    async def resume(self, running: RunningAction) -> None:
        """Continue an action that another process began.

        Raises StoreUnavailable, Superseded.
        """
        if running.record.state is ActionState.FOLLOWING:
            self._follow_tasks.start_following(running)
            return

        async def is_overtaken(target: ObjectRef) -> bool:
            others = await self._ledger.list_changes(target)
            return any(_may_have_written_since(other, running.record) for other in others)

        async def resume_writes() -> tuple[AppliedStep, ...]:
            resume_state, confirm_lease = running.resume_state, partial(self._confirm_lease, running.record)
            resumption = Resumption(await running.find_refusal(), running.record.prior_action_ids, is_overtaken)
            return await self._executor.resume(
                resume_state.proposal.plan, running.identity, resume_state.write_ids, confirm_lease, resumption
            )

        await self._execute_steps(running, resume_writes)

    async def end_action(
        self,
        record: ActionRecord,
        state: ActionState,
        result: str,
        responder: Responder | None = None,
        reply: Reply | None = None,
        notices: tuple[Message, ...] = (),
    ) -> None:
        """End an action and report it. Raises Stale if it has already ended."""
        now = self._clock.now()
        audit_record = AuditRecord(
            now, state.value.upper(), record.id, record.actor, "", record.line, record.place, result
        )
        message = await responder.build_message(reply) if responder and reply else None
        failure_parts = message.reply.parts if message and state is ActionState.FAILED else ()
        cause = (part for part in failure_parts if isinstance(part, Text))
        messages = (*build_card_edit(record, result, state, *cause), *((message,) if message else ()), *notices)
        await self._ledger.advance_action(
            replace(record, ended=now, result=result, resume_state=""), state, audit_record, messages
        )
        if responder and message:
            for outgoing in (message, *notices):
                await responder.deliver(outgoing)

    async def wait_until_settled(self, request_id: str) -> None:
        """Wait until the follow that a request began is stuck or has ended; at once where there is none."""
        await self._follow_tasks.wait_until_settled(request_id)

    async def close(self) -> None:
        """Stop following. The rollouts continue, and with a persistent ledger the next process follows them."""
        for record in await self._follow_tasks.close():
            await self._release_action(record, "Steersman stopped before the verdict; the rollout goes on")

    async def _execute_steps(
        self, running: RunningAction, apply_steps: Callable[[], Awaitable[tuple[AppliedStep, ...]]]
    ) -> None:
        record = running.record
        try:
            with self._mark_writing(record.id):
                steps = await apply_steps()
                await self._finish_or_follow(running, steps)
        except Interrupted as interruption:
            await self._end_interrupted(running, interruption)
        except (StoreUnavailable, Superseded):
            raise  # not ended: the next lease holder checks how far it got
        except asyncio.CancelledError:
            await self._release_action(record, "Steersman stopped while executing")
            raise
        except Exception as bug:  # noqa: BLE001 - whatever broke, the action gets its ending and the person a word
            self._report(record.id, bug)
            with suppress(Stale):  # the action had already ended
                await self.end_action(
                    record, ActionState.UNKNOWN, "broke while executing", running.responder, build_bug_reply(record.id)
                )

    async def _finish_or_follow(self, running: RunningAction, steps: tuple[AppliedStep, ...]) -> None:
        running = replace(
            running,
            resume_state=replace(running.resume_state, proposal=running.resume_state.proposal.add_warnings(steps)),
        )
        record, proposal = running.record, running.resume_state.proposal
        plan = proposal.plan
        if plan.follow:
            resume_state = replace(
                running.resume_state, tracked_writes=proposal.build_tracked_writes(steps, self._clock.now())
            )
            record = await self._ledger.advance_action(
                replace(record, resume_state=resume_state.to_json()), ActionState.FOLLOWING
            )
            self._follow_tasks.start_following(replace(running, record=record, resume_state=resume_state))
            return
        undo_buttons = (Buttons((Button("Undo", plan.undo),)),) if plan.undo else ()
        parts = (*proposal.parts, *plan.mentions, *undo_buttons, *build_full_change_button(record))
        reply = Reply(plan.done or f"{plan.summary}: done.", Tone.GOOD, parts, running.place)
        await self.end_action(record, ActionState.DONE, plan.done or plan.summary, running.responder, reply)

    async def _end_interrupted(self, running: RunningAction, interruption: Interrupted) -> None:
        state = _derive_interrupted_state(interruption)
        failure = build_error_reply(interruption, running.record.place)
        retry_buttons = (Buttons((Button("Run it again", running.record.line),)),) if state is ActionState.STALE else ()
        plan = running.resume_state.proposal.plan
        # These are undone object by object, so also when only some of their steps ran.
        piecewise = plan.undo.startswith(("apply ", "secret "))
        undo_buttons = (Buttons((Button("Undo", plan.undo),)),) if interruption.done and piecewise else ()
        reply = replace(
            failure,
            parts=(
                *running.resume_state.proposal.add_warnings(interruption.done).parts,
                *failure.parts,
                *retry_buttons,
                *undo_buttons,
            ),
        )
        record = replace(running.record, untouched=not interruption.done and not interruption.unsure)
        await self.end_action(record, state, interruption.message, running.responder, reply)

    async def _confirm_lease(self, record: ActionRecord, step: int, last_action_id: str) -> None:
        # Earlier steps are done, and are recognised by their action id.
        done = (*record.prior_action_ids, *[""] * step)[:step]
        await self._ledger.confirm_lease(
            replace(record, prior_action_ids=(*done, last_action_id, *record.prior_action_ids[step + 1 :]))
        )

    async def _release_action(self, record: ActionRecord, reason: str) -> None:
        with suppress(SteersmanError):  # it may have ended by itself just now
            if not await self._ledger.release_lease(record):
                await self.end_action(record, ActionState.UNKNOWN, reason)

    async def _record_healthy_revisions(self, running: RunningAction) -> None:
        """Record the current revision as an undo target if it is healthy. Read errors are ignored."""
        for follow_target in running.resume_state.proposal.plan.follow:
            if follow_target.ref.api_version not in WORKLOAD_API_VERSIONS or running.record.command == "delete":
                continue  # a volume claim has no revisions, and a deleted workload loses them
            try:
                workload = await _fetch_workload(running, follow_target.ref)
                revisions = await running.reader.workloads.list_revisions(workload)
            except SteersmanError:
                continue
            revision, now = find_current_revision(workload, revisions), self._clock.now()
            if revision is None or not workload.replicas or not compute_rollout_status(workload).rolled_out:
                continue
            last = find_last_revision_record(await self._ledger.list_revision_records(workload.uid), revision.name)
            if last is None or last.outcome.is_good or await _is_crash_free(running.reader, workload, now):
                await self._ledger.record_revision(
                    RevisionRecord(
                        workload.uid, revision.name, RevisionOutcome.HEALTHY_BEFORE, now, number=revision.number
                    )
                )

    @contextmanager
    def _mark_writing(self, action_id: str) -> Iterator[None]:
        self._writing_ids.add(action_id)
        try:
            yield
        finally:
            self._writing_ids.discard(action_id)


async def _fetch_workload(running: RunningAction, ref: ObjectRef) -> Workload:
    return await running.reader.workloads.get(WorkloadKind.from_api_kind(ref.kind), ref.namespace, ref.name)


async def _is_crash_free(reader: Reader, workload: Workload, now: datetime) -> bool:
    """Whether no container crashed lately: one in a crash loop looks healthy between two crashes."""
    try:
        pods = await reader.pods.list(workload.place.namespace, workload.selector)
    except SteersmanError:
        return False
    crashes = [container.last_termination for pod in pods for container in pod.containers if container.last_termination]
    return all(crash.finished is not None and now - crash.finished >= _CRASH_FREE_PERIOD for crash in crashes)


def _may_have_written_since(other: ActionRecord, record: ActionRecord) -> bool:
    if other.id == record.id or other.began is None or record.began is None or other.state is ActionState.STALE:
        return False
    return other.ended is None or other.ended > record.began


def _derive_interrupted_state(interruption: Interrupted) -> ActionState:
    if interruption.unsure:
        return ActionState.UNKNOWN
    return ActionState.STALE if isinstance(interruption.cause, Stale) and not interruption.done else ActionState.FAILED
