"""Decisions on an action that has started: review a break-glass change, stop a drain."""

from collections.abc import Callable
from dataclasses import dataclass, replace

from bot.core.actions.approvals import build_decision_record, check_may_review
from bot.core.actions.drain import STOP
from bot.core.clock import Clock
from bot.core.command import Action
from bot.core.errors import Forbidden, Refused, RefusedBy, Stale
from bot.core.ledger import ActionRecord, Ledger, Vote
from bot.core.people import Actor
from bot.core.policy.engine import Policy
from bot.core.reply import Mention, Reply, Tone
from bot.core.responder import Responder


@dataclass(frozen=True, slots=True)
class ReviewAndStop:
    """Takes these decisions. `find_command` returns the command of an action."""

    policy: Callable[[], Policy]
    ledger: Ledger
    clock: Clock
    find_command: Callable[[ActionRecord], Action]

    async def review(self, record: ActionRecord, actor: Actor, comment: str, responder: Responder) -> None:
        """Record that a person has reviewed a break-glass action."""
        if not record.break_glass:
            raise Refused(f"{record.summary}: this did not use break-glass.", hint="There is nothing to review.")
        if record.reviewed is not None:
            raise Stale(f"{record.summary}: @{record.reviewed.actor.name} has reviewed this already.")
        if not record.state.is_final:
            raise Refused(f"{record.summary}: this is still under way.", hint="Review it when it has ended.")
        check_may_review(record, actor, self.find_command(record), self.policy())
        reviewed = replace(record, reviewed=Vote(actor, self.clock.now()))
        mention = Mention((record.actor,), (), f"used break-glass; reviewed by @{actor.name}.")
        reply = Reply(f"Reviewed: {record.summary}.", Tone.GOOD, (mention,), str(record.place))
        message = await responder.build_message(reply)
        audit = build_decision_record(record, "REVIEWED", actor, comment, self.policy(), self.clock.now())
        await self.ledger.record_review(reviewed, audit, (message,))
        await responder.deliver(message)

    async def stop_drain(self, record: ActionRecord, actor: Actor, reason: str, responder: Responder) -> None:
        """Record that a drain is to stop; the process that runs it reads that. No gate or freeze delays this."""
        if actor.id != record.actor.id and not self.policy().list_grants(
            actor.id, record.place, self.find_command(record)
        ):
            raise Forbidden(
                f"Only people who may drain nodes on {record.place} can stop this.", refused_by=RefusedBy.POLICY
            )
        message = await responder.build_message(Reply(f"Stopping: {record.summary}.", place=str(record.place)))
        audit = build_decision_record(record, STOP, actor, reason, self.policy(), self.clock.now())
        await self.ledger.append_record(audit, responder.key, (message,))
        await responder.deliver(message)
