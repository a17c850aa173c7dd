"""Make the stored record of an action from its request and its plan."""

from bot.core.actions.action_request import ActionRequest
from bot.core.actions.proposal import Proposal
from bot.core.apps import app_names
from bot.core.ledger import ActionRecord, State
from bot.core.plan import EVERY_APP, Plan


def new_record(action_id: str, call: ActionRequest, offer: Proposal) -> ActionRecord:
    """Return the record of a planned action, before the policy has judged it."""
    context, plan = call.context, offer.plan
    return ActionRecord(
        id=action_id,
        line=call.line,
        command=call.action.name,
        actor=context.actor,
        place=context.place,
        state=State.WAITING,
        created=context.now,
        summary=plan.summary,
        fingerprint=plan.fingerprint,
        targets=(*(step.target for step in plan.steps), *plan.concerns),
        channel=call.channel,
        request=call.request_id,
        risk=max(call.action.risk, plan.risk),
        names=_names(call, offer),
        restores=plan.restores,
        reason=call.wishes.reason,
        break_glass=call.wishes.break_glass,
        former=plan.former,
        takes_back=plan.takes_back,
        gates_of=plan.gates_of,
        effects=plan.effects,
    )


def concerns_more(record: ActionRecord, plan: Plan) -> bool:
    """Tell whether a new plan of an action reaches apps that the recorded one did not. A drain takes what it finds."""
    shown = {name for effect in record.effects for name in effect.names}
    reached = {name for effect in plan.effects for name in effect.names}
    return bool(shown) and plan.drain is None and not reached <= {*shown, EVERY_APP}


def _names(call: ActionRequest, offer: Proposal) -> tuple[str, ...]:
    """Return all names under which the policy and locks may match an action, whichever of them was typed."""
    target = call.context.target
    apps = (target.name, *(name for workload in target.workloads for name in app_names(workload))) if target else ()
    affected = (name for effect in offer.plan.effects for name in effect.names if name != EVERY_APP)
    return tuple(dict.fromkeys([*apps, *affected, *(step.target.name for step in offer.plan.steps)]))
