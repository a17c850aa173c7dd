"""What an action keeps for its undo: the former values of fields that no revision of a workload holds."""

from dataclasses import replace

from bot.core.actions.action_request import ActionRequest
from bot.core.actions.proposal import Proposal
from bot.core.config.changes.planning import NO_UNDO
from bot.core.ledger import ActionRecord
from bot.core.objects.diff import looks_secret
from bot.core.plan import ACTION_ID, THIS_ACTION, Plan


def drop_secret_undo_data(plan: Plan) -> Plan:
    """Return the plan without its former values where one of them looks like a secret, and with a note that says so."""
    if not any(looks_secret(change.ref.kind, field) for change in plan.previous_values for field in change.fields):
        return plan
    return replace(plan, previous_values=(), undo="", notes=(*plan.notes, NO_UNDO))


def with_undo(record: ActionRecord, request: ActionRequest, proposal: Proposal) -> Proposal:
    """Return the offer with an Undo button that takes back this very action, where it can be taken back by its id."""
    if ACTION_ID in proposal.plan.undo:
        return replace(proposal, plan=replace(proposal.plan, undo=proposal.plan.undo.replace(ACTION_ID, record.id)))
    app = getattr(request.parsed.args, "app", None)
    if app is None or not (record.previous_values or proposal.plan.undo == THIS_ACTION):
        return proposal
    command = "config undo" if request.parsed.args.names_config_map else "undo"
    line = f"{command} {app} --change {record.id} {request.context.at()}"
    return replace(proposal, plan=replace(proposal.plan, undo=line))
