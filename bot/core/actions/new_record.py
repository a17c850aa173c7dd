"""Make the stored record of an action from its request and its plan."""

from bot.core.actions.action_request import ActionRequest
from bot.core.actions.proposal import Proposal
from bot.core.apps import list_app_aliases
from bot.core.ledger import ActionRecord, ActionState
from bot.core.plan import EVERY_APP, Plan


def build_action_record(action_id: str, request: ActionRequest, proposal: Proposal) -> ActionRecord:
    """Return the record of a planned action, before the policy has judged it."""
    context, plan = request.context, proposal.plan
    return ActionRecord(
        id=action_id,
        line=request.line,
        command=request.action.name,
        actor=context.actor,
        place=context.place,
        state=ActionState.WAITING,
        created=context.now,
        summary=plan.summary,
        fingerprint=plan.fingerprint,
        targets=(*(step.target for step in plan.steps), *plan.concerns),
        channel=request.channel,
        request=request.request_id,
        risk=max(request.action.risk, plan.risk),
        names=_list_match_names(request, proposal),
        restores=plan.restores,
        reason=request.change_options.reason,
        break_glass=request.change_options.break_glass,
        previous_values=plan.previous_values,
        undoes=plan.undoes,
        also_gated_as=plan.also_gated_as,
        effects=plan.effects,
    )


def affects_more_apps(record: ActionRecord, plan: Plan) -> bool:
    """Tell whether a new plan of an action reaches apps that the recorded one did not. A drain takes what it finds."""
    previewed_apps = {name for effect in record.effects for name in effect.names}
    affected_apps = {name for effect in plan.effects for name in effect.names}
    return bool(previewed_apps) and plan.drain is None and not affected_apps <= {*previewed_apps, EVERY_APP}


def _list_match_names(request: ActionRequest, proposal: Proposal) -> tuple[str, ...]:
    """Return all names under which the policy and locks may match an action, whichever of them was typed."""
    target = request.context.target
    apps = (
        (target.name, *(name for workload in target.workloads for name in list_app_aliases(workload))) if target else ()
    )
    affected = (name for effect in proposal.plan.effects for name in effect.names if name != EVERY_APP)
    return tuple(dict.fromkeys([*apps, *affected, *(step.target.name for step in proposal.plan.steps)]))
