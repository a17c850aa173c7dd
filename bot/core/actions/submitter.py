"""The beginning of an action: plan, preview, judge; then it starts, waits for a decision, or is refused.

The ledger's state and the audit record are stored before anything is written. decisions.py handles waiting actions, and
runner.py started ones.
"""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import partial
from typing import Final, TypeAlias, assert_never

from bot.core.actions import approval_card
from bot.core.actions.action_request import ActionRequest
from bot.core.actions.approvals import (
    build_approver_mention,
    check_scope,
    evaluate_policy,
    find_place_without_break_glass,
)
from bot.core.actions.dry_run import describe_dry_run
from bot.core.actions.duplicates import find_pending_duplicate
from bot.core.actions.effects import add_effects
from bot.core.actions.executor import Executor
from bot.core.actions.lock_check import BlockedByLocks, find_blocking_locks
from bot.core.actions.new_record import build_action_record
from bot.core.actions.proposal import Proposal
from bot.core.actions.replies import build_error_reply, build_no_change_reply
from bot.core.actions.resume_state import ResumeState, RunningAction
from bot.core.actions.runner import ActionRunner
from bot.core.actions.secret_value import VALUE_ENTRY_TIMEOUT, build_value_prompt
from bot.core.actions.undo_data import drop_secret_undo_data, with_undo
from bot.core.clock import Clock
from bot.core.cluster import Reader, WriteIds
from bot.core.command import Action
from bot.core.errors import (
    Ambiguous,
    Choice,
    Forbidden,
    Refused,
    RefusedBy,
    SteersmanError,
    StoreUnavailable,
    Superseded,
)
from bot.core.ledger import ActionRecord, ActionState, AuditRecord, Ledger
from bot.core.lock_messages import build_lock_refusal
from bot.core.locks import ChangeLock, LockReader, describe_lock
from bot.core.outbox import Message
from bot.core.people import Identity
from bot.core.policy.engine import Allow, Confirm, Deny, NeedsApproval, Policy, PolicyDecision
from bot.core.reply import Mention, Note, Reply, Tone
from bot.core.responder import Responder

CONFIRM_TIMEOUT: Final = timedelta(minutes=5)


EnterState: TypeAlias = Callable[
    [ActionRecord, ActionState, AuditRecord | None, tuple[Message, ...]], Awaitable[ActionRecord]
]
"""Store an action that may run in its next state, with its audit record and its messages."""


@dataclass(frozen=True, slots=True)
class ResumeContext:
    """A person's present identity on an action's cluster, and the command of its line."""

    identity: Identity
    reader: Reader
    action: Action


class ActionSubmitter:
    """Starts actions."""

    def __init__(
        self,
        policy: Callable[[], Policy],
        ledger: Ledger,
        executor: Executor,
        locks: LockReader,
        clock: Clock,
        new_id: Callable[[], str],
        new_audit_id: Callable[[], str],
        runner: ActionRunner,
        *,
        plan_timeout: timedelta,
    ) -> None:
        self._policy = policy
        self._ledger = ledger
        self._executor = executor
        self._locks = locks
        self._clock = clock
        self._new_id = new_id
        self._new_audit_id = new_audit_id
        self._runner = runner
        self._plan_timeout = plan_timeout

    async def submit(self, request: ActionRequest, responder: Responder) -> None:
        """Take a command to its execution, to the decision that it waits for, or to a refusal."""
        proposal = await self.propose(request)
        if isinstance(proposal, Reply):
            await responder.reply_privately(proposal)
            return
        request = request.with_plan_place(proposal.plan)
        record = build_action_record(self._new_id(), request, proposal)
        decision = self.evaluate_policy(request, proposal)
        blocked = await self.find_lock_block(request, record)
        if request.change_options.dry_run:
            await self._show_dry_run(record, request, proposal, decision, blocked, responder)
            return
        if record.break_glass:
            await self._start_break_glass(record, request, proposal, decision, blocked, responder)
            return
        if blocked is not None and not isinstance(decision, Deny):
            await self._refuse_action(record, request, proposal, responder, blocked.refusal)
            return
        if request.parsed.assumed:
            question = f"You named no app: this is about {record.names[0]}, the last one mentioned here."
            match decision:
                case Allow():
                    decision = Confirm(question)
                case NeedsApproval():  # no approver is asked before the requester has said what is meant
                    ambiguity = Ambiguous(question, choices=[Choice(request.line, request.line)])
                    await responder.reply_privately(build_error_reply(ambiguity, request.context.place))
                    return
                case _:
                    pass
        if isinstance(decision, Allow) and proposal.plan.question:
            decision = Confirm(proposal.plan.question)
        match decision:
            case Allow():
                responder = replace(responder, private=proposal.plan.quiet)
                await self.start(record, request, proposal, responder, self._enter_state)
            case Confirm() if proposal.plan.secret_key:  # to enter the value is to confirm
                await self.start(record, request, proposal, responder, self._enter_state)
            case Confirm(reason):
                waiting_record = await self._build_waiting_record(
                    record, proposal, ActionState.WAITING, CONFIRM_TIMEOUT
                )
                await self._store_waiting(
                    waiting_record, approval_card.build_confirmation_card(waiting_record, reason), None, responder
                )
            case NeedsApproval() if duplicate := await find_pending_duplicate(self._ledger, record):
                await responder.reply_privately(approval_card.build_duplicate_card(duplicate, record.actor))
            case NeedsApproval() if decision.needs_reason and not record.reason:
                await responder.reply_privately(approval_card.build_reason_prompt(record, decision))
            case NeedsApproval(approvers):
                waiting_record = await self._build_waiting_record(
                    record, proposal, ActionState.PENDING, decision.timeout
                )
                waiting_record = replace(waiting_record, approvers=approvers)
                audit_record = self._build_audit_record(request, record, "ASKED", f"needs {approvers}", proposal)
                reply = approval_card.build_approval_card(
                    waiting_record, decision, build_approver_mention(decision, record.actor, self._policy())
                )
                await self._store_waiting(waiting_record, reply, audit_record, responder)
            case Deny(reason, hint):
                await self._refuse_action(record, request, proposal, responder, _build_policy_error(reason, hint))
            case _:
                assert_never(decision)

    def evaluate_policy(self, request: ActionRequest, proposal: Proposal) -> PolicyDecision:
        """Return what the policy decides now about exactly this plan."""
        return evaluate_policy(build_action_record("", request, proposal), request.action, self._policy())

    async def find_lock_block(self, request: ActionRequest, record: ActionRecord) -> BlockedByLocks | None:
        """The locks and freezes that stop this change now. Raises StoreUnavailable."""
        blocking, now = await self._fetch_blocking_locks(record)
        if not blocking:
            return None
        owners = dict.fromkeys(lock.owner for lock in blocking if lock.owner.id != record.actor.id)
        return BlockedByLocks(build_lock_refusal(request.context, blocking, now), tuple(owners))

    async def _fetch_blocking_locks(self, record: ActionRecord) -> tuple[tuple[ChangeLock, ...], datetime]:
        locks = await self._locks.list_active({target.cluster for target in record.targets})
        now = await self._ledger.now()
        return find_blocking_locks(record, locks, now), now

    async def propose(self, request: ActionRequest) -> Proposal | Reply:
        """The plan with its preview; a reply where the command asked back or nothing is to be done."""
        check_scope(request, self._policy())
        context = replace(request.context, dry_run=partial(self._executor.dry_run, request.context.identity))
        async with asyncio.timeout(self._plan_timeout.total_seconds()):
            try:
                plan = await request.action.plan(context, request.parsed.args)
            except SteersmanError as error:
                error.choices = tuple(
                    replace(choice, line=request.with_change_options(choice.line)) for choice in error.choices
                )
                raise
            if isinstance(plan, Reply):
                reply = replace(plan, place=plan.place or str(context.place))
                return reply.with_buttons(request.add_change_options)
            if not plan.steps:
                return build_no_change_reply(plan, context.place)
            check_scope(request, self._policy(), plan.equivalent_command)
            preview, transitions = await self._executor.try_plan(plan, context.identity)
            return Proposal(
                await add_effects(context, request.action, drop_secret_undo_data(plan), transitions), preview
            )

    async def start(
        self,
        record: ActionRecord,
        request: ActionRequest,
        proposal: Proposal,
        responder: Responder,
        enter_state: EnterState,
        value: str = "",
    ) -> None:
        """Record the start, announce it, and run the action; first wait for the `value` of a Secret if it needs one."""
        if proposal.plan.secret_key and not value:
            waiting_record = await self._build_waiting_record(record, proposal, record.state, VALUE_ENTRY_TIMEOUT)
            prompt = await responder.build_message(build_value_prompt(waiting_record, proposal))
            await enter_state(waiting_record, ActionState.WAITING, None, (prompt,))
            await responder.deliver(prompt)
            return
        proposal = with_undo(record, request, proposal)
        context, plan = request.context, proposal.plan
        # If others approved it, mention the requester with the result.
        responder = replace(responder, requester="" if record.votes else record.actor.name)
        resume_state = ResumeState(proposal, tuple(WriteIds(record.id, self._new_audit_id()) for _ in plan.steps))
        approved_by = record.approved_by
        start_record = self._build_audit_record(
            request, record, "STARTED", " · ".join(filter(None, (plan.summary, approved_by))), proposal
        )
        start_record = replace(start_record, audit_ids=tuple(write_ids.audit for write_ids in resume_state.write_ids))
        dry_run_suffix = "" if all(step.target.is_internal for step in plan.steps) else " · dry run ok"
        reply = Reply(f"{plan.summary}{dry_run_suffix}", Tone.WAIT, proposal.parts, str(context.place))
        # A private message cannot be edited, so it is sent only once, with the result.
        messages = () if responder.private else (await responder.build_message(reply),)
        record = await enter_state(
            replace(record, resume_state=resume_state.to_json(), began=self._clock.now()),
            ActionState.EXECUTING,
            start_record,
            messages,
        )
        for message in messages:
            await responder.deliver(message)
        find_refusal = partial(self._find_refusal, record, request.action)
        await self._runner.run(
            RunningAction(record, resume_state, context.identity, context.reader, responder, find_refusal), value
        )

    async def resume(
        self,
        record: ActionRecord,
        load_context: Callable[[ActionRecord], Awaitable[ResumeContext]],
        responder: Responder,
    ) -> None:
        """Go on with an action whose process died. Raises StoreUnavailable, Superseded."""
        try:
            resume_context = await load_context(record)
            find_refusal = partial(self._find_refusal, record, resume_context.action)
            running = RunningAction(
                record,
                ResumeState.from_json(record.resume_state),
                resume_context.identity,
                resume_context.reader,
                responder,
                find_refusal,
            )
        except (StoreUnavailable, Superseded):
            raise
        except (SteersmanError, ValueError) as error:
            reason = error.message if isinstance(error, SteersmanError) else "Another version of Steersman started it."
            reply = Reply(
                f"{record.summary}: I was restarted in the middle and cannot say how it ended. {reason}",
                Tone.WARN,
                (Note("The change stays applied; `status` shows the current state."),),
                str(record.place),
            )
            await self._runner.end_action(record, ActionState.UNKNOWN, reason, responder, reply)
            return
        await self._runner.resume(running)

    async def _find_refusal(self, record: ActionRecord, action: Action) -> Forbidden | Refused | None:
        """Return why an action that is under way may send no more writes. Raises StoreUnavailable."""
        decision = evaluate_policy(record, action, self._policy())
        if isinstance(decision, Deny) and not decision.lacks_approvers:
            return _build_policy_error(f"This is no longer permitted. {decision.reason}", decision.hint)
        blocking, now = await self._fetch_blocking_locks(record)
        if blocking and not record.break_glass:
            return Refused(
                f"{'. '.join(describe_lock(lock, now) for lock in blocking)}.", hint="Run it again when it is lifted."
            )
        return None

    async def _enter_state(
        self,
        record: ActionRecord,
        state: ActionState,
        audit: AuditRecord | None,
        messages: tuple[Message, ...],
        before: AuditRecord | None = None,
    ) -> ActionRecord:
        return await self._ledger.add_action(replace(record, state=state), audit, messages, before=before)

    async def _show_dry_run(
        self,
        record: ActionRecord,
        request: ActionRequest,
        proposal: Proposal,
        decision: PolicyDecision,
        blocked: BlockedByLocks | None,
        responder: Responder,
    ) -> None:
        if isinstance(decision, Deny):
            await self._refuse_action(
                record, request, proposal, responder, _build_policy_error(decision.reason, decision.hint)
            )
            return
        await responder(describe_dry_run(request, proposal, decision, blocked.refusal if blocked else None))

    async def _start_break_glass(
        self,
        record: ActionRecord,
        request: ActionRequest,
        proposal: Proposal,
        decision: PolicyDecision,
        blocked: BlockedByLocks | None,
        responder: Responder,
    ) -> None:
        """Start at once and announce it, if the policy allows break-glass and something would block the change."""
        actor = record.actor
        if isinstance(decision, Deny) and not decision.lacks_approvers:
            await self._refuse_action(
                record, request, proposal, responder, _build_policy_error(decision.reason, decision.hint)
            )
            return
        if isinstance(decision, Allow) and blocked is None:
            note = Note("Nothing blocked this, so break-glass was not needed.")
            with_note = replace(proposal, preface=(note,))
            await self.start(replace(record, break_glass=""), request, with_note, responder, self._enter_state)
            return
        if place := find_place_without_break_glass(record, self._policy()):
            hint = "Run it without `--break-glass`: then the approvers are asked."
            await self._refuse_action(
                record,
                request,
                proposal,
                responder,
                _build_policy_error(f"You may not use break-glass in {place}.", hint),
            )
            return
        override_text = f" Overridden: {blocked.refusal.message}" if blocked else ""
        announcement = Note(
            f"BREAK-GLASS by @{actor.name}, without approval: {record.break_glass}.{override_text}", Tone.WARN
        )
        review_request = "please look at this afterwards: `approvals --review`."
        review_mention = (
            build_approver_mention(decision, actor, self._policy(), review_request)
            if isinstance(decision, NeedsApproval)
            else Mention(())
        )
        owners = tuple(
            actor
            for actor in (blocked.owners if blocked else ())
            if actor not in (*review_mention.people, *review_mention.members)
        )
        review_mention = replace(review_mention, people=(*review_mention.people, *owners), text=review_request)
        mentions = (review_mention,) if review_mention.people or review_mention.members else ()
        break_glass_record = self._build_audit_record(request, record, "BREAK-GLASS", record.break_glass, proposal)
        await self.start(
            record,
            request,
            replace(proposal, preface=(announcement, *mentions)),
            responder,
            partial(self._enter_state, before=break_glass_record),
        )

    async def _build_waiting_record(
        self, record: ActionRecord, proposal: Proposal, state: ActionState, time_limit: timedelta
    ) -> ActionRecord:
        expires = await self._ledger.now() + time_limit
        resume_state = ResumeState(proposal, ()).to_json()
        return replace(
            record, state=state, expires=expires, card=record.card or record.request, resume_state=resume_state
        )

    async def _store_waiting(
        self, record: ActionRecord, reply: Reply, audit_record: AuditRecord | None, responder: Responder
    ) -> None:
        message = await responder.build_message(reply)
        await self._ledger.add_action(record, audit_record, (message,))
        await responder.deliver(message)

    async def _refuse_action(
        self,
        record: ActionRecord,
        request: ActionRequest,
        proposal: Proposal,
        responder: Responder,
        refusal: Forbidden | Refused,
    ) -> None:
        reply, message = build_error_reply(refusal, request.context.place), refusal.message
        outgoing = await responder.build_message(reply, private=True)
        now = self._clock.now()
        refused = replace(record, state=ActionState.REFUSED, ended=now, result=message, break_glass="")
        await self._ledger.add_action(
            refused, self._build_audit_record(request, record, "DENIED", message, proposal), (outgoing,)
        )
        await responder.deliver(outgoing)

    def _build_audit_record(
        self, request: ActionRequest, record: ActionRecord, kind: str, detail: str, proposal: Proposal
    ) -> AuditRecord:
        context = request.context
        return AuditRecord(
            self._clock.now(),
            kind,
            record.id,
            context.actor,
            str(context.identity),
            record.line,
            record.place,
            detail,
            diff=proposal.diff,
            policy=self._policy().version,
        )


def _build_policy_error(reason: str, hint: str) -> Forbidden:
    return Forbidden(reason, refused_by=RefusedBy.POLICY, hint=hint)
