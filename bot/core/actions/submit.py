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
from bot.core.actions.approvals import approver_mention, check_scope, closed_to_break_glass, judged
from bot.core.actions.dry_run import describe_dry_run
from bot.core.actions.duplicates import waiting_already
from bot.core.actions.effects import add_effects
from bot.core.actions.executor import Executor
from bot.core.actions.former_values import storable, with_undo
from bot.core.actions.lock_check import HeldUp, find_blocking_locks
from bot.core.actions.new_record import new_record
from bot.core.actions.proposal import Proposal
from bot.core.actions.replies import error_reply, nothing_to_do
from bot.core.actions.runner import ActionRunner
from bot.core.actions.secret_value import ENTER_WITHIN, value_prompt
from bot.core.actions.work import RunningAction, Work
from bot.core.clock import Clock
from bot.core.cluster import Reader, Stamp
from bot.core.command import Action
from bot.core.errors import Ambiguous, Choice, Forbidden, Judge, Refused, SteersmanError, StoreUnavailable, Superseded
from bot.core.ledger import ActionRecord, Ledger, Record, State
from bot.core.lock_messages import lock_refusal
from bot.core.locks import ChangeLock, HoldsReader, sentence
from bot.core.message import Message
from bot.core.people import Identity
from bot.core.policy.engine import Allow, Ask, Confirm, Deny, Policy, PolicyDecision
from bot.core.reply import Mention, Note, Reply, Tone
from bot.core.responder import Responder

CONFIRM_WITHIN: Final = timedelta(minutes=5)


Enter: TypeAlias = Callable[[ActionRecord, State, Record | None, tuple[Message, ...]], Awaitable[ActionRecord]]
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
        holds: HoldsReader,
        clock: Clock,
        new_id: Callable[[], str],
        new_audit_id: Callable[[], str],
        carrier: ActionRunner,
        *,
        plan_within: timedelta,
    ) -> None:
        self._policy = policy
        self._ledger = ledger
        self._executor = executor
        self._holds = holds
        self._clock = clock
        self._new_id = new_id
        self._new_audit_id = new_audit_id
        self._carrier = carrier
        self._plan_within = plan_within

    async def begin(self, call: ActionRequest, voice: Responder) -> None:
        """Take a command to its execution, to the decision that it waits for, or to a refusal."""
        offer = await self.offer(call)
        if isinstance(offer, Reply):
            await voice.reply_privately(offer)
            return
        call = call.placed_for(offer.plan)
        record = new_record(self._new_id(), call, offer)
        decision = self.judge(call, offer)
        held = await self.held_up(call, record)
        if call.wishes.dry_run:
            await self._show_dry_run(record, call, offer, decision, held, voice)
            return
        if record.break_glass:
            await self._break_glass(record, call, offer, decision, held, voice)
            return
        if held is not None and not isinstance(decision, Deny):
            await self._refuse(record, call, offer, voice, held.refusal)
            return
        if call.parsed.assumed:
            about = f"You named no app: this is about {record.names[0]}, the last one mentioned here."
            match decision:
                case Allow():
                    decision = Confirm(about)
                case Ask():  # no approver is asked before the requester has said what is meant
                    meant = Ambiguous(about, choices=[Choice(call.line, call.line)])
                    await voice.reply_privately(error_reply(meant, call.context.place))
                    return
                case _:
                    pass
        if isinstance(decision, Allow) and offer.plan.question:
            decision = Confirm(offer.plan.question)
        match decision:
            case Allow():
                await self.start(record, call, offer, voice, self._enter)
            case Confirm() if offer.plan.secret_key:  # to enter the value is to confirm
                await self.start(record, call, offer, voice, self._enter)
            case Confirm(reason):
                waiting = await self._waiting(record, offer, State.WAITING, CONFIRM_WITHIN)
                await self._wait(waiting, approval_card.confirming(waiting, reason), None, voice)
            case Ask() if waits := await waiting_already(self._ledger, record):
                await voice.reply_privately(approval_card.already_asked(waits, record.actor))
            case Ask() if decision.wants_reason and not record.reason:
                await voice.reply_privately(approval_card.wants_reason(record, decision))
            case Ask(approvers):
                waiting = await self._waiting(record, offer, State.PENDING, decision.within)
                waiting = replace(waiting, approvers=approvers)
                asked = self._audit(call, record, "ASKED", f"needs {approvers}", offer)
                shown = approval_card.asking(
                    waiting, decision, approver_mention(decision, record.actor, self._policy())
                )
                await self._wait(waiting, shown, asked, voice)
            case Deny(reason, way_out):
                await self._refuse(record, call, offer, voice, _denied(reason, way_out))
            case _:
                assert_never(decision)

    def judge(self, call: ActionRequest, offer: Proposal) -> PolicyDecision:
        """Return what the policy decides now about exactly this plan."""
        return judged(new_record("", call, offer), call.action, self._policy())

    async def held_up(self, call: ActionRequest, record: ActionRecord) -> HeldUp | None:
        """The locks and freezes that stop this change now. Raises StoreUnavailable."""
        stops, now = await self._stops(record)
        if not stops:
            return None
        owners = dict.fromkeys(hold.owner for hold in stops if hold.owner.id != record.actor.id)
        return HeldUp(lock_refusal(call.context, stops, now), tuple(owners))

    async def _stops(self, record: ActionRecord) -> tuple[tuple[ChangeLock, ...], datetime]:
        holds = await self._holds.standing({target.cluster for target in record.targets})
        now = await self._ledger.now()
        return find_blocking_locks(record, holds, now), now

    async def offer(self, call: ActionRequest) -> Proposal | Reply:
        """The plan with its preview; a reply where the command asked back or nothing is to be done."""
        check_scope(call, self._policy())
        context = replace(call.context, dry_run=partial(self._executor.dry_run, call.context.identity))
        async with asyncio.timeout(self._plan_within.total_seconds()):
            try:
                plan = await call.action.plan(context, call.parsed.args)
            except SteersmanError as error:
                error.choices = tuple(replace(one, line=call.wished(one.line)) for one in error.choices)
                raise
            if isinstance(plan, Reply):
                asked = replace(plan, place=plan.place or str(context.place))
                return asked.with_buttons(lambda button: replace(button, line=call.wished(button.line)))
            if not plan.steps:
                return nothing_to_do(plan, context.place)
            check_scope(call, self._policy(), plan.makes)
            preview, transitions = await self._executor.try_plan(plan, context.identity)
            return Proposal(await add_effects(context, call.action, storable(plan), transitions), preview)

    async def start(
        self,
        record: ActionRecord,
        call: ActionRequest,
        offer: Proposal,
        voice: Responder,
        enter: Enter,
        value: str = "",
    ) -> None:
        """Record the start, announce it, and run the action; first wait for the `value` of a Secret if it needs one."""
        if offer.plan.secret_key and not value:
            waiting = await self._waiting(record, offer, record.state, ENTER_WITHIN)
            prompt = await voice.message(value_prompt(waiting, offer))
            await enter(waiting, State.WAITING, None, (prompt,))
            await voice.deliver(prompt)
            return
        offer = with_undo(record, call, offer)
        context, plan = call.context, offer.plan
        # If others approved it, mention the requester with the result.
        voice = replace(voice, requester="" if record.votes else record.actor.name)
        work = Work(offer, tuple(Stamp(record.id, self._new_audit_id()) for _ in plan.steps))
        agreed = record.approved_by
        started = self._audit(call, record, "STARTED", " · ".join(filter(None, (plan.summary, agreed))), offer)
        started = replace(started, audit_ids=tuple(stamp.audit for stamp in work.stamps))
        tried = "" if all(step.target.is_internal for step in plan.steps) else " · dry run ok"
        shown = Reply(f"{plan.summary}{tried}", Tone.WAIT, offer.parts, str(context.place))
        message = await voice.message(shown)
        record = await enter(
            replace(record, work=work.written(), began=self._clock.now()), State.EXECUTING, started, (message,)
        )
        await voice.deliver(message)
        barred = partial(self._barred, record, call.action)
        await self._carrier.run(RunningAction(record, work, context.identity, context.reader, voice, barred), value)

    async def resume(
        self, record: ActionRecord, standing: Callable[[ActionRecord], Awaitable[ResumeContext]], voice: Responder
    ) -> None:
        """Go on with an action whose process died. Raises StoreUnavailable, Superseded."""
        try:
            stands = await standing(record)
            barred = partial(self._barred, record, stands.action)
            deed = RunningAction(record, Work.read(record.work), stands.identity, stands.reader, voice, barred)
        except (StoreUnavailable, Superseded):
            raise
        except (SteersmanError, ValueError) as error:
            why = error.message if isinstance(error, SteersmanError) else "Another version of Steersman started it."
            reply = Reply(
                f"{record.summary}: I was restarted in the middle and cannot say how it ended. {why}",
                Tone.WARN,
                (Note("The change stays applied; `status` shows the current state."),),
                str(record.place),
            )
            await self._carrier.end(record, State.UNKNOWN, why, voice, reply)
            return
        await self._carrier.resume(deed)

    async def _barred(self, record: ActionRecord, action: Action) -> Forbidden | Refused | None:
        """Return why an action that is under way may send no more writes. Raises StoreUnavailable."""
        decision = judged(record, action, self._policy())
        if isinstance(decision, Deny) and not decision.unmet:
            return _denied(f"This is no longer permitted. {decision.reason}", decision.way_out)
        stops, now = await self._stops(record)
        if stops and not record.break_glass:
            return Refused(
                f"{'. '.join(sentence(hold, now) for hold in stops)}.", hint="Run it again when it is lifted."
            )
        return None

    async def _enter(
        self,
        record: ActionRecord,
        state: State,
        audit: Record | None,
        messages: tuple[Message, ...],
        before: Record | None = None,
    ) -> ActionRecord:
        return await self._ledger.begin(replace(record, state=state), audit, messages, before=before)

    async def _show_dry_run(
        self,
        record: ActionRecord,
        call: ActionRequest,
        offer: Proposal,
        decision: PolicyDecision,
        held: HeldUp | None,
        responder: Responder,
    ) -> None:
        if isinstance(decision, Deny):
            await self._refuse(record, call, offer, responder, _denied(decision.reason, decision.way_out))
            return
        await responder(describe_dry_run(call, offer, decision, held.refusal if held else None))

    async def _break_glass(
        self,
        record: ActionRecord,
        call: ActionRequest,
        offer: Proposal,
        decision: PolicyDecision,
        held: HeldUp | None,
        voice: Responder,
    ) -> None:
        """Start at once and announce it, if the policy allows break-glass and something would block the change."""
        actor = record.actor
        if isinstance(decision, Deny) and not decision.unmet:
            await self._refuse(record, call, offer, voice, _denied(decision.reason, decision.way_out))
            return
        if isinstance(decision, Allow) and held is None:
            note = Note("Nothing blocked this, so break-glass was not needed.")
            calm = replace(offer, preface=(note,))
            await self.start(replace(record, break_glass=""), call, calm, voice, self._enter)
            return
        if place := closed_to_break_glass(record, self._policy()):
            way_out = "Run it without `--break-glass`: then the approvers are asked."
            await self._refuse(record, call, offer, voice, _denied(f"You may not use break-glass in {place}.", way_out))
            return
        spite = f" Overridden: {held.refusal.message}" if held else ""
        loud = Note(f"BREAK-GLASS by @{actor.name}, without approval: {record.break_glass}.{spite}", Tone.WARN)
        afterwards = "please look at this afterwards: `approvals --review`."
        told = (
            approver_mention(decision, actor, self._policy(), afterwards) if isinstance(decision, Ask) else Mention(())
        )
        owners = tuple(one for one in (held.owners if held else ()) if one not in (*told.people, *told.members))
        told = replace(told, people=(*told.people, *owners), text=afterwards)
        mention = (told,) if told.people or told.members else ()
        broken = self._audit(call, record, "BREAK-GLASS", record.break_glass, offer)
        await self.start(
            record, call, replace(offer, preface=(loud, *mention)), voice, partial(self._enter, before=broken)
        )

    async def _waiting(self, record: ActionRecord, offer: Proposal, state: State, within: timedelta) -> ActionRecord:
        expires = await self._ledger.now() + within
        work = Work(offer, ()).written()
        return replace(record, state=state, expires=expires, card=record.card or record.request, work=work)

    async def _wait(self, record: ActionRecord, shown: Reply, asked: Record | None, voice: Responder) -> None:
        message = await voice.message(shown)
        await self._ledger.begin(record, asked, (message,))
        await voice.deliver(message)

    async def _refuse(
        self, record: ActionRecord, call: ActionRequest, offer: Proposal, voice: Responder, refusal: Forbidden | Refused
    ) -> None:
        reply, message = error_reply(refusal, call.context.place), refusal.message
        said = await voice.message(reply, private=True)
        now = self._clock.now()
        refused = replace(record, state=State.REFUSED, ended=now, result=message, break_glass="")
        await self._ledger.begin(refused, self._audit(call, record, "DENIED", message, offer), (said,))
        await voice.deliver(said)

    def _audit(self, call: ActionRequest, record: ActionRecord, kind: str, detail: str, offer: Proposal) -> Record:
        context = call.context
        return Record(
            self._clock.now(),
            kind,
            record.id,
            context.actor,
            str(context.identity),
            record.line,
            record.place,
            detail,
            diff=offer.diff,
            policy=self._policy().version,
        )


def _denied(reason: str, way_out: str) -> Forbidden:
    return Forbidden(reason, judge=Judge.POLICY, hint=way_out)
