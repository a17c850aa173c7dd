"""Decisions on a waiting action: confirm, approve, deny, cancel, expire; and the review of break-glass actions.

Only the previewed change may run. Before the final decision counts, the action is planned and previewed again as its
requester, and checked against the current policy. The ledger accepts one of two simultaneous decisions.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import replace
from typing import Final
from weakref import WeakValueDictionary

from bot.core.actions import approval_card
from bot.core.actions.action_request import ActionRequest
from bot.core.actions.approvals import (
    add_vote,
    build_already_decided_error,
    build_approver_mention,
    build_decision_record,
    check_may_approve,
    check_pending,
    count_missing_votes,
    describe_missing_approvers,
    evaluate_policy,
    with_valid_votes,
)
from bot.core.actions.duplicates import find_later_duplicate
from bot.core.actions.new_record import affects_more_apps
from bot.core.actions.replan_result import ReplanClosed, ReplanReady, build_policy_refusal, find_confirmation_refusal
from bot.core.actions.review_and_stop import ReviewAndStop
from bot.core.actions.secret_value import needs_secret_value
from bot.core.actions.submitter import ActionSubmitter
from bot.core.clock import Clock
from bot.core.command import Action, DecisionKind
from bot.core.errors import (
    DeadlinePassed,
    Forbidden,
    Refused,
    RefusedBy,
    Stale,
    SteersmanError,
    StoreUnavailable,
    Superseded,
    Unavailable,
    UsageError,
)
from bot.core.ledger import ActionRecord, ActionState, AuditRecord, Ledger
from bot.core.masking.lines import redact_line
from bot.core.outbox import Message
from bot.core.people import Actor, Directory
from bot.core.policy.engine import Deny, NeedsApproval, Policy, PolicyDecision
from bot.core.reply import Button, Buttons, Mention, Note, Part, Reply, Text, Tone
from bot.core.responder import Responder
from bot.core.text.calendar import format_time, parse_zone

_MAX_ATTEMPTS: Final = 50  # each retry means that another vote succeeded, and no quorum is larger


class DecisionHandler:
    """Handles decisions. `rebuild_request` parses an action's line again, with the requester's current identity.

    `rebuild_request` raises the pipeline's errors; `find_command` returns the command of an action's line.
    """

    def __init__(
        self,
        policy: Callable[[], Policy],
        ledger: Ledger,
        clock: Clock,
        submitter: ActionSubmitter,
        rebuild_request: Callable[[ActionRecord, str], Awaitable[ActionRequest]],
        find_command: Callable[[ActionRecord], Action],
        directory: Directory | None = None,
    ) -> None:
        self._directory = directory
        self._policy = policy
        self._ledger = ledger
        self._clock = clock
        self._submitter = submitter
        self._rebuild_request = rebuild_request
        self._find_command = find_command
        self._review_and_stop = ReviewAndStop(policy, ledger, clock, find_command)
        self._action_locks: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()

    async def decide(
        self,
        decision_kind: DecisionKind,
        action_id: str,
        reason: str,
        actor: Actor,
        responder: Responder,
        value: str | None = None,
    ) -> None:
        """Apply one person's decision to an action, and report the result. One at a time in this process.

        If another process changed the action first, the decision is applied to the new state: a denial never loses to a
        vote that came in the same moment. `value` is from the form for a Secret: "" if it was lost, None without one.
        """
        async with self._action_locks.setdefault(action_id, asyncio.Lock()):
            for _ in range(_MAX_ATTEMPTS):
                with suppress(_ConcurrentDecision):
                    await self._apply_decision(
                        decision_kind, await self._ledger.get_action(action_id), reason, actor, responder, value
                    )
                    return
            raise build_already_decided_error(await self._ledger.get_action(action_id))

    async def _apply_decision(
        self,
        decision_kind: DecisionKind,
        record: ActionRecord,
        reason: str,
        actor: Actor,
        responder: Responder,
        value: str | None,
    ) -> None:
        match decision_kind:
            case DecisionKind.REVIEW:
                await self._review_and_stop.review(record, actor, reason, responder)
            case DecisionKind.CANCEL if record.command == "drain" and record.state.is_running:
                await self._review_and_stop.stop_drain(record, actor, reason, responder)
            case DecisionKind.CANCEL:
                await self._cancel(record, actor, reason, responder)
            case DecisionKind.CONFIRM if reason:
                hint = "Give `--reason` to the change itself, or confirm without it."
                raise UsageError("A confirmation takes no reason.", hint=hint)
            case DecisionKind.CONFIRM:
                await self._confirm(record, actor, responder, value)
            case DecisionKind.DENY:
                await self._deny(record, actor, reason, responder)
            case DecisionKind.APPROVE:
                await self._approve(record, actor, reason, responder)

    async def _recheck_people(self, record: ActionRecord) -> ActionRecord:
        """Look up the requester and the earlier approvers, and drop the votes of those who no longer count.

        They may have been deactivated since, or be unlisted and known only to another replica.
        """
        if self._directory is None or record.state is not ActionState.PENDING:
            return record
        with suppress(Forbidden, Unavailable):  # the last approval looks them up again, and reports it
            await self._directory.get_person(record.actor.id)
        votes = []
        for vote in record.votes:
            with suppress(Forbidden):
                await self._directory.get_person(vote.actor.id, fresh=True)
                votes.append(vote)
        return replace(record, votes=tuple(votes))

    async def expire(self, record: ActionRecord, responder: Responder) -> None:
        """End an action that waited too long for its decision. Another decision may have come first."""
        missed = "no value was entered in time" if needs_secret_value(record) else "not confirmed in time"
        reason_text = missed if record.state is ActionState.WAITING else "nobody decided in time"
        parts: list[Part] = [Text(f"Run it again when you want it: {redact_line(record.line)}")]
        if record.state is ActionState.PENDING:
            parts.append(Mention((record.actor,), (), f"asked for it; it waited for {record.approvers}."))
        reply = Reply(
            f"{record.summary}: {reason_text}, so nothing was changed.", Tone.PLAIN, tuple(parts), str(record.place)
        )
        expiry_responder = (
            replace(responder, key=f"{record.card}~expired") if record.state is ActionState.PENDING else responder
        )
        with suppress(_ConcurrentDecision, DeadlinePassed):
            await self._end_action(record, ActionState.EXPIRED, reason_text, None, expiry_responder, reply)

    async def _confirm(self, record: ActionRecord, actor: Actor, responder: Responder, value: str | None) -> None:
        _check_is_requester(record, actor)
        if record.state is not ActionState.WAITING:
            raise build_already_decided_error(record)
        await self._check_not_expired(record, responder)
        closed = find_confirmation_refusal(record, self._evaluate_policy(record), self._policy())
        if needs_secret_value(record) and not value:
            if value is None:
                raise Refused(f"{record.summary}: this needs the value.", hint="Press Enter value.")
            closed = ReplanClosed(
                ActionState.STALE, "not written: I was restarted before the write, and values are not stored"
            )
        if closed is not None:
            await self._close_action(record, closed, responder)
            return
        await self._start_action(
            record, record, actor, responder, record.approved_by or f"confirmed by @{actor.name}", None, value
        )

    async def _approve(self, record: ActionRecord, actor: Actor, comment: str, responder: Responder) -> None:
        """Record one vote, and start the action if it was the last one needed."""
        earlier_votes = record.votes
        record = await self._recheck_people(record)
        check_pending(record)
        await self._check_not_expired(record, responder)
        requirement = self._find_required_approval(record)
        if isinstance(requirement, ReplanClosed):
            await self._close_action(record, requirement, responder)
            return
        voted = add_vote(record, actor, requirement, self._policy(), self._clock.now())
        voted = with_valid_votes(voted, requirement, self._policy())
        vote_record = self._build_audit_record(voted, "APPROVED", actor, comment)
        if missing_votes := count_missing_votes(voted, requirement, self._policy()):
            await self._check_vote_lasts(actor)
            notes = [
                Note(f"The approval of @{vote.actor.name} no longer counts: they may not approve this now.", Tone.WARN)
                for vote in earlier_votes
                if vote not in voted.votes
            ]
            await self._record_vote(voted, requirement, missing_votes, vote_record, responder, notes)
        else:
            await self._start_action(record, voted, actor, responder, voted.approved_by, vote_record)

    async def _check_vote_lasts(self, voter: Actor) -> None:
        """Raise Forbidden for a vote that the next one would drop: it is kept under the person's first account."""
        person = self._policy().find_person(voter.id)
        if self._directory is None or person is None or not person.listed or not person.accounts:
            return
        try:
            await self._directory.get_person(voter.id, fresh=True)
        except Forbidden as error:
            raise Forbidden(
                f"Your approval was not counted: it would be kept under your first account. {error.message}",
                refused_by=RefusedBy.POLICY,
                hint=f"{self._policy().owner_phrase} can list you by the account that you use now.",
            ) from error

    async def _record_vote(
        self,
        voted: ActionRecord,
        requirement: NeedsApproval,
        missing_votes: int,
        vote_record: AuditRecord,
        responder: Responder,
        notes: Sequence[Note],
    ) -> None:
        voted = replace(voted, approvers=describe_missing_approvers(voted, requirement, self._policy()))
        card = approval_card.build_approval_card(
            voted, requirement, *notes, build_approver_mention(requirement, voted.actor, self._policy())
        )
        parts: tuple[Part, ...] = (*notes, Text(f"It waits for {voted.approvers}."))
        reply = Reply(f"Counted. {voted.summary} needs {missing_votes} more.", Tone.WAIT, parts, str(voted.place))
        messages = (await self._build_card_message(voted, card, responder), await responder.build_message(reply))
        with _detect_concurrent_decision():
            await self._ledger.advance_action(voted, ActionState.PENDING, vote_record, messages)
        await self._deliver(messages, responder)

    async def _start_action(
        self,
        current: ActionRecord,
        decided_on: ActionRecord,
        actor: Actor,
        responder: Responder,
        approved_by: str,
        vote_record: AuditRecord | None,
        value: str | None = None,
    ) -> None:
        """Start the action stored as `decided_on`, if its plan still matches the preview.

        Progress is reported in the reply to the click; the card keeps the approved change.
        """
        ready = await self._replan(current, actor, responder)
        if isinstance(ready, ReplanClosed):
            await self._close_action(current, ready, responder)
            return
        edits = await self._build_edits(
            current, approval_card.build_outcome_card(decided_on, approved_by, ActionState.EXECUTING), responder
        )

        async def enter_state(
            action: ActionRecord, to: ActionState, audit: AuditRecord | None, messages: Sequence[Message]
        ) -> ActionRecord:
            with _detect_concurrent_decision():
                advanced = await self._ledger.advance_action(action, to, audit, (*edits, *messages), before=vote_record)
            await self._deliver(edits, responder)
            return advanced

        mention = Mention((current.actor,), (), f"asked for this; {approved_by}.")
        proposal = replace(ready.proposal, preface=(mention,) if decided_on.votes else ())
        await self._submitter.start(
            replace(decided_on, request=responder.key), ready.request, proposal, responder, enter_state, value or ""
        )

    async def _replan(self, record: ActionRecord, actor: Actor, responder: Responder) -> ReplanReady | ReplanClosed:
        """Plan and preview the action again. Raises Refused if that is not possible now; the action keeps waiting."""
        try:
            request = await self._rebuild_request(record, responder.key)
            proposal = await self._submitter.propose(request)
        except (StoreUnavailable, Superseded):
            raise
        except TimeoutError as error:
            timeout_text = f"{record.place.cluster} did not answer in time."
            raise await self._postpone_decision(record, actor, timeout_text, responder) from error
        except Unavailable as error:
            raise await self._postpone_decision(record, actor, error.message, responder) from error
        except Forbidden as error:
            return ReplanClosed(ActionState.REFUSED, f"@{record.actor.name} may no longer do this. {error.message}")
        except SteersmanError as error:
            return ReplanClosed(ActionState.STALE, error.message)
        if isinstance(proposal, Reply):
            return ReplanClosed(ActionState.STALE, proposal.headline)
        with_effects = replace(record, effects=proposal.plan.effects)  # other apps may use its objects by now
        if (
            not record.break_glass
            and (blocked := await self._submitter.find_lock_block(request, with_effects)) is not None
        ):
            raise await self._postpone_decision(record, actor, blocked.refusal.message, responder)
        if (duplicate := await find_later_duplicate(self._ledger, record)) is not None:
            return ReplanClosed(
                ActionState.STALE, f"@{duplicate.actor.name} has made this change since it was requested"
            )
        if proposal.plan.fingerprint != record.fingerprint:
            parts = (Note("What it would change now:"), *proposal.parts)
            return ReplanClosed(ActionState.STALE, "the change is no longer the one that was shown", parts)
        if self._submitter.evaluate_policy(request, proposal) != self._evaluate_policy(record):
            return ReplanClosed(
                ActionState.STALE, "the approval rules have changed since it was requested", proposal.parts
            )
        if affects_more_apps(record, proposal.plan):
            return ReplanClosed(ActionState.STALE, "it now concerns more than was shown", proposal.parts)
        return ReplanReady(request, proposal)

    async def _postpone_decision(
        self, record: ActionRecord, actor: Actor, detail: str, responder: Responder
    ) -> Refused:
        """Return the answer to a decision that has no effect."""
        if (
            isinstance(requirement := self._evaluate_policy(record), NeedsApproval)
            and record.state is ActionState.PENDING
        ):
            note = Note(f"@{actor.name} would have approved, but not now: {detail}", Tone.WARN)
            edited = await self._build_card_message(
                record, approval_card.build_approval_card(record, requirement, note), responder
            )
            await self._ledger.append_record(self._build_audit_record(record, "NOT NOW", actor, detail), "", (edited,))
            await self._deliver((edited,), responder)
        until = format_time(record.expires, parse_zone("UTC"), self._clock.now()) if record.expires else "it is over"
        hint = f"Your decision was not counted: press again before {until}."
        return Refused(f"{record.summary}: not now. {detail}", hint=hint)

    async def _deny(self, record: ActionRecord, actor: Actor, reason: str, responder: Responder) -> None:
        check_pending(record)
        await self._check_not_expired(record, responder)
        if self._policy().is_same_person(actor.id, record.actor.id):
            raise Forbidden(
                "This is your own request: use `cancel` to withdraw it.",
                refused_by=RefusedBy.POLICY,
                hint=f"cancel {record.id}",
            )
        requirement = self._find_required_approval(record)
        if isinstance(requirement, ReplanClosed):
            await self._close_action(record, requirement, responder)
            return
        check_may_approve(record, actor, requirement, self._policy())
        if not reason:
            raise UsageError("Say why, so that they know what to change.", hint=f"deny {record.id} --reason 'why'")
        detail = f"denied by @{actor.name}: {reason}"
        mention = Mention((record.actor,), (), f"asked for this; {detail}")
        reply = Reply(f"Denied: {record.summary}. Nothing was changed.", Tone.BAD, (mention,), str(record.place))
        await self._end_action(record, ActionState.DENIED, detail, actor, responder, reply)

    async def _cancel(self, record: ActionRecord, actor: Actor, reason: str, responder: Responder) -> None:
        _check_is_requester(record, actor)
        if not record.state.is_undecided:
            raise build_already_decided_error(record)
        detail = f"cancelled by @{actor.name}" + (f": {reason}" if reason else "")
        reply = Reply(f"Cancelled: {record.summary}. Nothing was changed.", Tone.PLAIN, (), str(record.place))
        await self._end_action(record, ActionState.CANCELLED, detail, actor, responder, reply)

    async def _close_action(self, record: ActionRecord, closed: ReplanClosed, responder: Responder) -> None:
        """End what can no longer be done, and tell both sides. The requester may request it again."""
        buttons = Buttons((Button("Ask again", record.line, only=record.actor.id),))
        mention = (Mention((record.actor,), (), "asked for this."),) if record.state is ActionState.PENDING else ()
        parts = (*closed.parts, *mention, Text("Nothing was written."), buttons)
        reply = Reply(f"{record.summary}: {closed.reason.rstrip('.')}.", Tone.BAD, parts, str(record.place))
        await self._end_action(record, closed.state, closed.reason, None, responder, reply)

    async def _end_action(
        self,
        record: ActionRecord,
        state: ActionState,
        detail: str,
        by: Actor | None,
        responder: Responder,
        reply: Reply,
    ) -> None:
        """End an action by a decision or its time limit. Report it under the click and on the card. May raise Late."""
        audit_record = self._build_audit_record(record, state.value.upper(), by or record.actor, detail)
        edits = await self._build_edits(record, approval_card.build_outcome_card(record, detail, state), responder)
        messages = (*(edit for edit in edits if edit.key != responder.key), await responder.build_message(reply))
        ended = replace(record, ended=self._clock.now(), result=detail, resume_state="")
        with _detect_concurrent_decision():
            await self._ledger.advance_action(ended, state, audit_record, messages)
        await self._deliver(messages, responder)

    def _evaluate_policy(self, record: ActionRecord) -> PolicyDecision:
        """Return what the policy decides now about an earlier request."""
        return evaluate_policy(record, self._find_command(record), self._policy())

    def _find_required_approval(self, record: ActionRecord) -> NeedsApproval | ReplanClosed:
        """Return the approval that is required now, or the ending if the policy requires none or denies the action."""
        match self._evaluate_policy(record):
            case NeedsApproval() as requirement:
                return requirement
            case Deny(reason, hint):
                return build_policy_refusal(record, reason, hint)
            case _:
                return ReplanClosed(
                    ActionState.STALE, "the policy has changed and no longer requires an approval for this"
                )

    async def _check_not_expired(self, record: ActionRecord, responder: Responder) -> None:
        """If the action has expired by the database's clock, end it and raise Late."""
        if record.expires is not None and await self._ledger.now() >= record.expires:
            await self.expire(record, responder.for_message(record.card, record.channel, record.actor.id))
            raise DeadlinePassed(
                f"{record.summary}: this request has expired.", hint=f"Run it again: {redact_line(record.line)}"
            )

    async def _build_card_message(self, record: ActionRecord, reply: Reply, responder: Responder) -> Message:
        return await responder.for_message(record.card, record.channel, record.actor.id).build_message(reply)

    async def _build_edits(self, record: ActionRecord, reply: Reply, responder: Responder) -> list[Message]:
        """Return the edits of all messages with buttons for this action: its card, and the prompt for a value."""
        keys = dict.fromkeys((record.card, record.request))
        return [await responder.for_message(key, record.channel, record.actor.id).build_message(reply) for key in keys]

    def _build_audit_record(self, record: ActionRecord, kind: str, by: Actor, detail: str) -> AuditRecord:
        return build_decision_record(record, kind, by, detail, self._policy(), self._clock.now())

    async def _deliver(self, messages: Sequence[Message], responder: Responder) -> None:
        for message in messages:
            await responder.deliver(message)


class _ConcurrentDecision(Exception):
    """Another person decided at the same moment."""


@contextmanager
def _detect_concurrent_decision() -> Iterator[None]:
    try:
        yield
    except DeadlinePassed:
        raise
    except Stale as error:
        raise _ConcurrentDecision from error


def _check_is_requester(record: ActionRecord, actor: Actor) -> None:
    if record.actor.id != actor.id:
        raise Forbidden(
            f"Only @{record.actor.name}, who asked for it, can decide on this.", refused_by=RefusedBy.POLICY
        )
