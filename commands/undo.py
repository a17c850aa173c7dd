"""`undo`: take back the newest change of an app that can be taken back, or go to a version that it had."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import Annotated, Self

from pydantic import model_validator

from bot.core.args import AppRef, Arg, ChangeArgs, Opt, PlaceArgs
from bot.core.command import Action, Context, action
from bot.core.errors import Choice, Refused, SteersmanError, UsageError
from bot.core.image import version_of
from bot.core.ledger import ActionRecord
from bot.core.objects.managed_fields import FieldsEdit, describe_fields
from bot.core.plan import Plan, Risk, TakenBack
from bot.core.reply import Button, Buttons, Reply, Style, Text, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.app_state import main_container
from bot.core.rollouts.own_change import find_own_change, offer_own_change
from bot.core.rollouts.recent_changes import WorkloadHistory, is_undo, newest_values
from bot.core.rollouts.rollback import wait_until_observed
from bot.core.rollouts.version_undo import (
    last_moved,
    line_from,
    to_last_good,
    to_version,
    undone_already,
    workload_history,
)
from bot.core.text.durations import ago
from bot.core.workload import Workload


class UndoArgs(ChangeArgs, PlaceArgs):
    """Take back the newest change, or go back to a version."""

    app: Annotated[AppRef | None, Arg(help="app, or deploy/…, sts/…, ds/…", metavar="app")] = None
    to: Annotated[str, Opt("--to", help="go back to this version", metavar="v1")] = ""
    from_version: Annotated[str, Opt("--from", help="refuse unless this version runs now", metavar="v2")] = ""
    change: Annotated[str, Opt(help="take back exactly this action, by its id", metavar="id")] = ""
    mine: Annotated[bool, Opt(help="only your own newest change; needs no app")] = False

    @model_validator(mode="after")
    def _check_combination(self) -> Self:
        if self.app is None and not self.mine:
            raise UsageError("`undo` needs <app>.", field="app")
        if self.mine and (self.to or self.from_version or self.change):
            raise UsageError("`--mine` cannot be combined with `--to`, `--from` or `--change`.", field="mine")
        return self


@action(
    "undo",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("undo myapp", "undo myapp to v1", "undo --mine", "undo deploy/myapp on prod", "undo sts/db -n data"),
    aliases=("rollback",),
)
async def undo(ctx: Context, args: UndoArgs) -> Plan | Reply:
    """Find out what is to be taken back; the question where that is not clear has a button for each answer."""
    if args.app is None:
        return await offer_own_change(ctx, here=bool(args.where))
    again = f"undo {args.app}{' --mine' if args.mine else ''} {ctx.at()}"
    histories = await asyncio.gather(*(_history(ctx, workload, again) for workload in ctx.app.workloads))
    if args.mine and not (own := find_own_change(ctx, str(args.app), histories)).takes_back:
        return await _take_back(ctx, args, own, histories)
    if args.change:
        return await _take_back(ctx, args, await ctx.ledger.action(args.change), histories)
    if args.to:
        return to_version(ctx, str(args.app), histories, args.to)
    if args.from_version:
        moved = _moved(ctx, histories)
        for history in moved:
            _still_runs(ctx, args, history.workload)
        return to_last_good(ctx, str(args.app), moved)
    match newest_values(histories):
        case ActionRecord() as change:
            return await _values(ctx, args, change, histories)
        case FieldsEdit() as edit:
            return _unknown_before(ctx, args, edit, histories)
        case None:
            moved = _moved(ctx, histories)
            if all(history.rolled_back_by for history in moved):
                return undone_already(ctx, str(args.app), moved, ago(moved[0].since, ctx.now))
            return to_last_good(ctx, str(args.app), moved)


async def _history(ctx: Context, workload: Workload, again: str) -> WorkloadHistory:
    return await workload_history(ctx, await wait_until_observed(ctx.reader, workload, again))


def _moved(ctx: Context, histories: Sequence[WorkloadHistory]) -> tuple[WorkloadHistory, ...]:
    return last_moved(ctx.app.name, histories, lambda label: f"undo {label} {ctx.at()}")


async def _take_back(
    ctx: Context, args: UndoArgs, change: ActionRecord, histories: Sequence[WorkloadHistory]
) -> Plan | Reply:
    """Plan the undo of exactly one of our actions. Raises Refused if it is no longer in effect."""
    if change.former:
        return await _from_values(ctx, change)
    moved = [history for history in histories if (maker := history.maker) and maker.id == change.id]
    if not moved:
        raise Refused(
            f"{change.summary}: {args.app} was changed again since.",
            hint="Nothing was changed.",
            choices=[Choice("Undo the newest change", f"undo {args.app} {ctx.at()}")],
        )
    return to_last_good(ctx, str(args.app), moved)


async def _from_values(ctx: Context, change: ActionRecord) -> Plan:
    """Let the command that made a change plan its undo, from the former values that are stored with it."""
    made = change.takes_back.makes if change.takes_back and change.takes_back.makes else change.command
    command = ctx.registry.find(made)
    if not isinstance(command, Action) or command.take_back is None:
        raise Refused(f"{change.summary}: this cannot be taken back.", hint="Nothing was changed.")
    return replace(await command.take_back(ctx, change), takes_back=TakenBack(change.id, made))


async def _values(
    ctx: Context, args: UndoArgs, change: ActionRecord, histories: Sequence[WorkloadHistory]
) -> Plan | Reply:
    """The newest change is not a version: if both can be undone, ask which one is meant."""
    version = _to_version(ctx, args, histories)
    try:
        plan = await _from_values(ctx, change)
    except Refused as refused:
        if version is None:
            raise
        return Reply(f"{refused.message} Undo the version instead?", Tone.WAIT, (Buttons((version,)),))
    actions = {action.id: action for history in histories for action in history.actions}
    if is_undo(change, tuple(actions.values())):
        back = Button("Bring it back", f"undo {args.app} --change {change.id} {ctx.at()}")
        undone = actions.get(change.takes_back.action) if change.takes_back else None
        what = f": {undone.summary}" if undone else ""
        headline = f"Already undone by @{change.actor.name} {ago(change.ran, ctx.now)}{what}."
        return Reply(headline, Tone.WAIT, (Buttons((*((version,) if version else ()), back)),))
    if version is None:
        return plan
    this = Button(plan.summary, f"undo {args.app} --change {change.id} {ctx.at()}", Style.PRIMARY)
    return Reply(f"{plan.summary}, or the version?", Tone.WAIT, (Buttons((this, version)),))


def _unknown_before(ctx: Context, args: UndoArgs, edit: FieldsEdit, histories: Sequence[WorkloadHistory]) -> Reply:
    """Another tool made the newest change: the cluster does not keep what was there before."""
    version = _to_version(ctx, args, histories)
    when = f" {ago(edit.at, ctx.now)}" if edit.at else ""
    said = f"{edit.who} changed {describe_fields(edit.fields)} of {args.app}{when}. What it was before is not known."
    if version is None:
        raise Refused(said, hint="Nothing was changed.")
    return Reply(said, Tone.WAIT, (Text("The version can go back:"), Buttons((version,))))


def _to_version(ctx: Context, args: UndoArgs, histories: Sequence[WorkloadHistory]) -> Button | None:
    """The button for the version, where it can go back."""
    try:
        moved = _moved(ctx, histories)
        found = to_last_good(ctx, str(args.app), moved)
    except SteersmanError:
        return None
    line = line_from(ctx, str(args.app), moved)
    return Button(found.summary if isinstance(found, Plan) else "Undo the version", line) if line else None


def _still_runs(ctx: Context, args: UndoArgs, workload: Workload) -> None:
    """Raises Refused where the version that was to be taken back runs no more."""
    running = {word for container in workload.containers for word in (version_of(container.image), container.image)}
    if args.from_version not in running:
        now = version_of(main_container(workload, ctx.app.name).image)
        raise Refused(
            f"{args.app} no longer runs {args.from_version}: it was changed to {now} since.",
            hint="Nothing was changed.",
            choices=[Choice(f"Undo {now}", f"undo {args.app} {ctx.at()}")],
        )
