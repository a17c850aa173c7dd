"""Find the requester's own newest change, for `undo --mine`."""

from collections.abc import Sequence
from typing import Final

from bot.core.command import Context
from bot.core.errors import Choice, Refused
from bot.core.ledger import ActionRecord, AuditQuery
from bot.core.objects.managed_fields import FieldsEdit, describe_fields
from bot.core.reply import Button, Buttons, Note, Reply, Style, Tone
from bot.core.text.durations import format_ago
from bot.core.undo.recent_changes import SKIPPED_COMMANDS, WorkloadHistory, find_newest_value_change
from bot.core.workload import WorkloadKind

_MOST_RECORDS: Final = 200
_OWN_UNDO: Final = frozenset({"apply", "delete", "secret set", "secret unset"})  # `undo` cannot take these back
_WORKLOAD_KINDS: Final = frozenset(kind.kind for kind in WorkloadKind)


async def propose_own_undo(ctx: Context, *, this_place_only: bool, deploy: bool = False) -> Reply:
    """Name the requester's newest change of any app, with a button that takes it back.

    With `this_place_only`, only changes at the place of the request count. `deploy` is passed on to the button.
    Raises Refused if there is none.
    """
    audit_query = AuditQuery(actor=ctx.actor.id, places=(ctx.place,) if this_place_only else (), limit=_MOST_RECORDS)
    started = [
        record.action for record in reversed(await ctx.ledger.list_records(audit_query)) if record.kind == "STARTED"
    ]
    for action_id in started:
        change = await ctx.ledger.get_action(action_id)
        if not _is_own_change(ctx, change):
            continue
        headline = f"Your newest change: {change.summary} in {change.place}, {format_ago(change.ran_at, ctx.now)}."
        of_app = change.names and any(target.kind in _WORKLOAD_KINDS for target in change.targets)
        if not of_app or change.command in _OWN_UNDO:
            return Reply(headline, Tone.WAIT, (Note("If it can be taken back, its message has an Undo button."),))
        line = f"undo {change.names[0]} --mine --cluster {change.place.cluster} -n {change.place.namespace}"
        line += " --deploy" if deploy else ""
        return Reply(headline, Tone.WAIT, (Buttons((Button("Undo", line, Style.PRIMARY),)),))
    raise Refused(
        f"I know of no change of yours{f' in {ctx.place}' if this_place_only else ''}.", hint="Nothing was changed."
    )


def find_own_change(
    ctx: Context, app: str, histories: Sequence[WorkloadHistory], related: Sequence[ActionRecord] = ()
) -> ActionRecord:
    """Return the requester's newest change of an app. Raises Refused if there is none, or if another came after it."""
    own_changes = [action for history in histories for action in history.actions if _is_own_change(ctx, action)]
    # A change of another object matters here only to say what came after it.
    own_changes += [
        action for action in related if _is_own_change(ctx, action) and _describe_later_change(action, histories)
    ]
    newest = (Choice("Undo the newest change", f"undo {app} {ctx.at()}"),)
    if not own_changes:
        raise Refused(f"I know of no change of yours to {app}.", hint="Nothing was changed.", choices=newest)
    change = max(own_changes, key=lambda action: action.ran_at)
    if later := _describe_later_change(change, histories):
        raise Refused(
            f"Another change of {app} came after yours: {later}.",
            hint=f"Yours was: {change.summary}, {format_ago(change.ran_at, ctx.now)}. Nothing was changed.",
            choices=newest,
        )
    return change


def _is_own_change(ctx: Context, action: ActionRecord) -> bool:
    return action.actor.id == ctx.actor.id and action.wrote and action.command not in SKIPPED_COMMANDS


def _describe_later_change(change: ActionRecord, histories: Sequence[WorkloadHistory]) -> str:
    """Say who changed the app after this change, and how; "" if it is the newest."""
    actions = [action for history in histories for action in history.actions]
    later = [
        action
        for action in actions
        if action.wrote and action.command not in SKIPPED_COMMANDS and action.ran_at > change.ran_at
    ]
    if last := max(later, key=lambda action: action.ran_at, default=None):
        return f"{last.summary}, by @{last.actor.name}"
    newest = find_newest_value_change(histories)
    if isinstance(newest, FieldsEdit):
        return f"{newest.tool_name} changed {describe_fields(newest.fields)}"
    if newest is None:
        for history in histories:
            targeted = history.workload.ref in change.targets and not change.previous_values
            if history.origin_action is None and (targeted or history.since > change.ran_at):
                return f"another tool changed {history.workload.label}"
    return ""
