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
    approver_mention,
    counted,
    decided,
    decision_record,
    judged,
    may_approve,
    missing,
    still_pending,
)
from bot.core.actions.duplicates import made_since
from bot.core.actions.later_decisions import LaterDecisions
from bot.core.actions.new_record import concerns_more
from bot.core.actions.replan import Closed, Ready, no_longer_allowed, refused_confirmation
from bot.core.actions.secret_value import awaits_value
from bot.core.actions.submit import ActionSubmitter
from bot.core.clock import Clock
from bot.core.command import Action, Verdict
from bot.core.errors import (
    Forbidden,
    Judge,
    Late,
    Refused,
    Stale,
    SteersmanError,
    StoreUnavailable,
    Superseded,
    Unavailable,
    UsageError,
)
from bot.core.ledger import ActionRecord, Ledger, Record, State
from bot.core.masking.lines import redact_line
from bot.core.message import Message
from bot.core.people import Actor
from bot.core.policy.engine import Ask, Deny, Policy, PolicyDecision
from bot.core.reply import Button, Buttons, Mention, Note, Part, Reply, Text, Tone
from bot.core.responder import Responder
from bot.core.text.calendar import format_time, zone_named

_TRIES: Final = 50  # each retry means that another vote succeeded, and no quorum is larger


class Decisions:
    """Handles decisions. `recall` parses an action's line again, with the requester's current identity.

    `recall` raises the pipeline's errors; `command` returns the command of an action's line.
    """

    def __init__(
        self,
        policy: Callable[[], Policy],
        ledger: Ledger,
        clock: Clock,
        actions: ActionSubmitter,
        recall: Callable[[ActionRecord, str], Awaitable[ActionRequest]],
        command: Callable[[ActionRecord], Action],
    ) -> None:
        self._policy = policy
        self._ledger = ledger
        self._clock = clock
        self._actions = actions
        self._recall = recall
        self._command = command
        self._later = LaterDecisions(policy, ledger, clock, command)
        self._turns: WeakValueDictionary[str, asyncio.Lock] = WeakValueDictionary()

    async def decide(
        self, verdict: Verdict, action_id: str, reason: str, actor: Actor, voice: Responder, value: str | None = None
    ) -> None:
        """Apply one person's decision to an action, and report the result. One at a time in this process.

        Where somebody else in another process was quicker, it is taken anew on what they left: a no is never lost to a
        vote that came in the same moment. `value` is from the form for a Secret: "" if it was lost, None without one.
        """
        async with self._turns.setdefault(action_id, asyncio.Lock()):
            for _ in range(_TRIES):
                with suppress(_ConcurrentDecision):
                    await self._take(verdict, await self._ledger.action(action_id), reason, actor, voice, value)
                    return
            raise decided(await self._ledger.action(action_id))

    async def _take(
        self, verdict: Verdict, record: ActionRecord, reason: str, actor: Actor, voice: Responder, value: str | None
    ) -> None:
        match verdict:
            case Verdict.REVIEW:
                await self._later.review(record, actor, reason, voice)
            case Verdict.CANCEL if record.command == "drain" and record.state.held:
                await self._later.stop(record, actor, reason, voice)
            case Verdict.CANCEL:
                await self._cancel(record, actor, reason, voice)
            case Verdict.CONFIRM if reason:
                hint = "Give `--reason` to the change itself, or confirm without it."
                raise UsageError("A confirmation takes no reason.", hint=hint)
            case Verdict.CONFIRM:
                await self._confirm(record, actor, voice, value)
            case Verdict.DENY:
                await self._deny(record, actor, reason, voice)
            case Verdict.APPROVE:
                await self._approve(record, actor, reason, voice)

    async def expire(self, record: ActionRecord, voice: Responder) -> None:
        """End an action that waited too long for its decision. Another decision may have come first."""
        missed = "no value was entered in time" if awaits_value(record) else "not confirmed in time"
        what = missed if record.state is State.WAITING else "nobody decided in time"
        parts: list[Part] = [Text(f"Run it again when you want it: {redact_line(record.line)}")]
        if record.state is State.PENDING:
            parts.append(Mention((record.actor,), (), f"asked for it; it waited for {record.approvers}."))
        reply = Reply(f"{record.summary}: {what}, so nothing was changed.", Tone.PLAIN, tuple(parts), str(record.place))
        apart = replace(voice, key=f"{record.card}~expired") if record.state is State.PENDING else voice
        with suppress(_ConcurrentDecision, Late):
            await self._end(record, State.EXPIRED, what, None, apart, reply)

    async def _confirm(self, record: ActionRecord, actor: Actor, voice: Responder, value: str | None) -> None:
        _only_the_requester(record, actor)
        if record.state is not State.WAITING:
            raise decided(record)
        await self._in_time(record, voice)
        over = refused_confirmation(record, self._ruling(record), self._policy())
        if awaits_value(record) and not value:
            if value is None:
                raise Refused(f"{record.summary}: this needs the value.", hint="Press Enter value.")
            over = Closed(State.STALE, "not written: I was restarted before the write, and values are not stored")
        if over is not None:
            await self._close(record, over, voice)
            return
        await self._go(record, record, actor, voice, record.approved_by or f"confirmed by @{actor.name}", None, value)

    async def _approve(self, record: ActionRecord, actor: Actor, comment: str, voice: Responder) -> None:
        """Record one vote, and start the action if it was the last one needed."""
        still_pending(record)
        await self._in_time(record, voice)
        ask = self._asked(record)
        if isinstance(ask, Closed):
            await self._close(record, ask, voice)
            return
        voted = add_vote(record, actor, ask, self._policy(), self._clock.now())
        word = self._audit(voted, "APPROVED", actor, comment)
        if left := missing(voted, ask, self._policy()):
            await self._count(voted, ask, left, word, voice)
        else:
            agreed = counted(voted, ask, self._policy())
            await self._go(record, agreed, actor, voice, agreed.approved_by, word)

    async def _count(self, voted: ActionRecord, ask: Ask, left: int, word: Record, voice: Responder) -> None:
        shown = approval_card.asking(voted, ask, approver_mention(ask, voted.actor, self._policy()))
        text = Text(f"It waits for {ask.approvers}.")
        reply = Reply(f"Counted. {voted.summary} needs {left} more.", Tone.WAIT, (text,), str(voted.place))
        messages = (await self._carded(voted, shown, voice), await voice.message(reply))
        with _outpacing():
            await self._ledger.advance(voted, State.PENDING, word, messages)
        await self._deliver(messages, voice)

    async def _go(
        self,
        stands: ActionRecord,
        decided_on: ActionRecord,
        actor: Actor,
        voice: Responder,
        by: str,
        word: Record | None,
        value: str | None = None,
    ) -> None:
        """Start the action stored as `decided_on`, if its plan still matches the preview.

        Progress is reported in the reply to the click; the card keeps the approved change.
        """
        ready = await self._again(stands, actor, voice)
        if isinstance(ready, Closed):
            await self._close(stands, ready, voice)
            return
        edits = await self._edits(stands, approval_card.outcome(decided_on, by, State.EXECUTING), voice)

        async def enter(action: ActionRecord, to: State, audit: Record | None, said: Sequence[Message]) -> ActionRecord:
            with _outpacing():
                moved = await self._ledger.advance(action, to, audit, (*edits, *said), before=word)
            await self._deliver(edits, voice)
            return moved

        asked = Mention((stands.actor,), (), f"asked for this; {by}.")
        offer = replace(ready.offer, preface=(asked,) if decided_on.votes else ())
        await self._actions.start(replace(decided_on, request=voice.key), ready.call, offer, voice, enter, value or "")

    async def _again(self, record: ActionRecord, actor: Actor, voice: Responder) -> Ready | Closed:
        """Plan and preview the action again. Raises Refused if that is not possible now; the action keeps waiting."""
        try:
            call = await self._recall(record, voice.key)
            offer = await self._actions.offer(call)
        except (StoreUnavailable, Superseded):
            raise
        except TimeoutError as error:
            silent = f"{record.place.cluster} did not answer in time."
            raise await self._not_now(record, actor, silent, voice) from error
        except Unavailable as error:
            raise await self._not_now(record, actor, error.message, voice) from error
        except Forbidden as error:
            return Closed(State.REFUSED, f"@{record.actor.name} may no longer do this. {error.message}")
        except SteersmanError as error:
            return Closed(State.STALE, error.message)
        if isinstance(offer, Reply):
            return Closed(State.STALE, offer.headline)
        present = replace(record, effects=offer.plan.effects)  # other apps may use its objects by now
        if not record.break_glass and (held := await self._actions.held_up(call, present)) is not None:
            raise await self._not_now(record, actor, held.refusal.message, voice)
        if (twin := await made_since(self._ledger, record)) is not None:
            return Closed(State.STALE, f"@{twin.actor.name} has made this change since it was requested")
        if offer.plan.fingerprint != record.fingerprint:
            now = (Note("What it would change now:"), *offer.parts)
            return Closed(State.STALE, "the change is no longer the one that was shown", now)
        if self._actions.judge(call, offer) != self._ruling(record):
            return Closed(State.STALE, "the approval rules have changed since it was requested", offer.parts)
        if concerns_more(record, offer.plan):
            return Closed(State.STALE, "it now concerns more than was shown", offer.parts)
        return Ready(call, offer)

    async def _not_now(self, record: ActionRecord, actor: Actor, why: str, voice: Responder) -> Refused:
        """Return the answer to a decision that has no effect."""
        if isinstance(ask := self._ruling(record), Ask) and record.state is State.PENDING:
            note = Note(f"@{actor.name} would have approved, but not now: {why}", Tone.WARN)
            edited = await self._carded(record, approval_card.asking(record, ask, note), voice)
            await self._ledger.note(self._audit(record, "NOT NOW", actor, why), "", (edited,))
            await self._deliver((edited,), voice)
        until = format_time(record.expires, zone_named("UTC"), self._clock.now()) if record.expires else "it is over"
        hint = f"Your decision was not counted: press again before {until}."
        return Refused(f"{record.summary}: not now. {why}", hint=hint)

    async def _deny(self, record: ActionRecord, actor: Actor, reason: str, voice: Responder) -> None:
        still_pending(record)
        await self._in_time(record, voice)
        if self._policy().same_person(actor.id, record.actor.id):
            raise Forbidden(
                "This is your own request: use `cancel` to withdraw it.", judge=Judge.POLICY, hint=f"cancel {record.id}"
            )
        ask = self._asked(record)
        if isinstance(ask, Closed):
            await self._close(record, ask, voice)
            return
        may_approve(record, actor, ask, self._policy())
        if not reason:
            raise UsageError("Say why, so that they know what to change.", hint=f"deny {record.id} --reason 'why'")
        why = f"denied by @{actor.name}: {reason}"
        told = Mention((record.actor,), (), f"asked for this; {why}")
        reply = Reply(f"Denied: {record.summary}. Nothing was changed.", Tone.BAD, (told,), str(record.place))
        await self._end(record, State.DENIED, why, actor, voice, reply)

    async def _cancel(self, record: ActionRecord, actor: Actor, reason: str, voice: Responder) -> None:
        _only_the_requester(record, actor)
        if not record.state.undecided:
            raise decided(record)
        why = f"cancelled by @{actor.name}" + (f": {reason}" if reason else "")
        reply = Reply(f"Cancelled: {record.summary}. Nothing was changed.", Tone.PLAIN, (), str(record.place))
        await self._end(record, State.CANCELLED, why, actor, voice, reply)

    async def _close(self, record: ActionRecord, over: Closed, voice: Responder) -> None:
        """End what can no longer be done, and tell both sides. The requester may request it again."""
        again = Buttons((Button("Ask again", record.line, only=record.actor.id),))
        told = (Mention((record.actor,), (), "asked for this."),) if record.state is State.PENDING else ()
        parts = (*over.parts, *told, Text("Nothing was written."), again)
        reply = Reply(f"{record.summary}: {over.why.rstrip('.')}.", Tone.BAD, parts, str(record.place))
        await self._end(record, over.state, over.why, None, voice, reply)

    async def _end(
        self, record: ActionRecord, state: State, why: str, by: Actor | None, voice: Responder, reply: Reply
    ) -> None:
        """End an action by a decision or its time limit. Report it under the click and on the card. May raise Late."""
        line = self._audit(record, state.value.upper(), by or record.actor, why)
        edits = await self._edits(record, approval_card.outcome(record, why, state), voice)
        messages = (*(edit for edit in edits if edit.key != voice.key), await voice.message(reply))
        ended = replace(record, ended=self._clock.now(), result=why, work="")
        with _outpacing():
            await self._ledger.advance(ended, state, line, messages)
        await self._deliver(messages, voice)

    def _ruling(self, record: ActionRecord) -> PolicyDecision:
        """Return what the policy decides now about an earlier request."""
        return judged(record, self._command(record), self._policy())

    def _asked(self, record: ActionRecord) -> Ask | Closed:
        """Return the approval that is required now, or the ending if the policy requires none or denies the action."""
        match self._ruling(record):
            case Ask() as ask:
                return ask
            case Deny(reason, way_out):
                return no_longer_allowed(record, reason, way_out)
            case _:
                return Closed(State.STALE, "the policy has changed and no longer requires an approval for this")

    async def _in_time(self, record: ActionRecord, voice: Responder) -> None:
        """If the action has expired by the database's clock, end it and raise Late."""
        if record.expires is not None and await self._ledger.now() >= record.expires:
            await self.expire(record, voice.under(record.card, record.channel, record.actor.id))
            raise Late(f"{record.summary}: this request has expired.", hint=f"Run it again: {redact_line(record.line)}")

    async def _carded(self, record: ActionRecord, reply: Reply, voice: Responder) -> Message:
        return await voice.under(record.card, record.channel, record.actor.id).message(reply)

    async def _edits(self, record: ActionRecord, reply: Reply, voice: Responder) -> list[Message]:
        """Return the edits of all messages with buttons for this action: its card, and the prompt for a value."""
        keys = dict.fromkeys((record.card, record.request))
        return [await voice.under(key, record.channel, record.actor.id).message(reply) for key in keys]

    def _audit(self, record: ActionRecord, kind: str, by: Actor, detail: str) -> Record:
        return decision_record(record, kind, by, detail, self._policy(), self._clock.now())

    async def _deliver(self, messages: Sequence[Message], voice: Responder) -> None:
        for message in messages:
            await voice.deliver(message)


class _ConcurrentDecision(Exception):
    """Another person decided at the same moment."""


@contextmanager
def _outpacing() -> Iterator[None]:
    try:
        yield
    except Late:
        raise
    except Stale as error:
        raise _ConcurrentDecision from error


def _only_the_requester(record: ActionRecord, actor: Actor) -> None:
    if record.actor.id != actor.id:
        raise Forbidden(f"Only @{record.actor.name}, who asked for it, can decide on this.", judge=Judge.POLICY)
