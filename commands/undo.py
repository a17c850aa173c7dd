"""`undo`: take back the newest change of an app that can be taken back, or go to a version that it had."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from bot.core.command import Action, Context, action
from bot.core.command_words import Keywords
from bot.core.errors import Choice, Forbidden, Judge, Refused, SteersmanError
from bot.core.image import version_of
from bot.core.ledger import ActionRecord
from bot.core.objects.managed_fields import FieldsEdit, describe_fields
from bot.core.objects.related_changes import list_related_changes
from bot.core.objects.revisions import matches, same_version
from bot.core.plan import Plan, Risk, TakenBack
from bot.core.reply import Button, Buttons, Note, Reply, Style, Text, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.app_state import main_container
from bot.core.rollouts.exact_undo import ExactUndo, check_unchanged, guard_line, refuse_button
from bot.core.rollouts.other_change import ask_about_change, find_other_change
from bot.core.rollouts.own_change import find_own_change, offer_own_change
from bot.core.rollouts.recent_changes import WorkloadHistory, is_undo, newest_values
from bot.core.rollouts.rollback import wait_until_observed
from bot.core.rollouts.serving import (
    ServingByUid,
    add_companions,
    check_newest,
    find_unfinished,
    ignore_restarts,
    is_only_restarting,
    read_serving,
)
from bot.core.rollouts.undo_args import UndoArgs
from bot.core.rollouts.undo_questions import ask_unless_deploy, plan_or_ask
from bot.core.rollouts.undo_target import UndoTarget
from bot.core.rollouts.undo_workloads import choose_target, last_moved, workload_history
from bot.core.rollouts.version_undo import (
    WayBack,
    line_from,
    line_to,
    to_version,
    undone_already,
    version_title,
    write_exact_line,
)
from bot.core.text.durations import ago
from bot.core.workload import Workload


@action(
    "undo",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("undo myapp", "undo myapp to v1", "undo --mine", "undo deploy/myapp on prod", "undo sts/db -n data"),
    aliases=("rollback",),
    synonyms=("revert", "roll back", "rollback", "go back", "take back", "unship", "undeploy", "back out"),
    keywords=(
        Keywords(
            "{app} [--to={version}]",
            ("undo revert reverse rollback restore downgrade", ("back", "roll take go put switch to")),
            rank=50,
        ),
    ),
)
async def undo(ctx: Context, args: UndoArgs) -> Plan | Reply:
    """Find out what is to be taken back; the question where that is not clear has a button for each answer."""
    if args.app is None:
        return await offer_own_change(ctx, here=bool(args.where), deploy=args.deploy)
    line = f"undo {args.app}{' --mine' if args.mine else ''} {ctx.at()}"
    again = f"{line} --deploy" if args.deploy else line
    histories = await asyncio.gather(*(_history(ctx, workload, again) for workload in ctx.app.workloads))
    found = await asyncio.gather(*(read_serving(ctx, history) for history in histories))
    serving = {history.workload.uid: pods for history, pods in zip(histories, found, strict=True)}
    answer = await _choose_undo(ctx, args, histories, serving)
    check_unchanged(str(args.app), args.exactly, [history.workload for history in histories], ctx.at())
    return ask_unless_deploy(ctx, answer, line, histories) if args.deploy and isinstance(answer, Plan) else answer


async def _choose_undo(
    ctx: Context, args: UndoArgs, histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> Plan | Reply:
    app, versions = str(args.app), ignore_restarts(histories, serving)
    named = args.to or args.from_version or args.change
    if args.exactly and not named and (exact := _plan_exact(ctx, args, histories, serving)):
        return exact
    names = {ctx.app.name, *(history.workload.name for history in histories)}
    related = () if named else await list_related_changes(ctx.ledger, ctx.place, names, ctx.now)
    if not named and (other := find_other_change(histories, related, serving, ctx.actor.id if args.mine else "")):
        return ask_about_change(ctx, app, other, _to_version(ctx, args, histories, versions))
    if args.mine and not (own := find_own_change(ctx, app, histories, related)).takes_back:
        return await _take_back(ctx, args, own, histories, versions)
    if args.change:
        return await _take_back(ctx, args, await ctx.ledger.action(args.change), histories, versions)
    if args.to:
        if args.from_version:  # `undo myapp from v2 to v1`
            _still_runs(ctx, args, [history.workload for history in histories])
        return to_version(ctx, app, histories, args.to, versions)
    if args.from_version:
        moved = _moved(ctx, histories)
        for history in moved:
            _still_runs(ctx, args, [history.workload])
        return plan_or_ask(ctx, app, moved, versions)
    return await _undo_newest(ctx, args, histories, serving)


async def _undo_newest(
    ctx: Context, args: UndoArgs, histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> Plan | Reply:
    """Take back an unfinished rollout if there is one, else the newest change."""
    app, newest = str(args.app), newest_values(histories)
    if unfinished := find_unfinished(histories, serving):
        moved = add_companions(unfinished, histories, serving)
        if isinstance(newest, ActionRecord) and _restarts_for(newest, unfinished, serving):
            # The earlier pod template would read the new configuration too.
            restart = Button("Undo only the restart", write_exact_line(ctx, app, moved, serving))
            return await _values(ctx, args, newest, histories, restart, "only the restart")
        check_newest(ctx, moved, histories)
        return plan_or_ask(ctx, app, moved, serving)
    serving = ignore_restarts(histories, serving)
    match newest:
        case ActionRecord() as change:
            return await _values(ctx, args, change, histories, _to_version(ctx, args, histories, serving))
        case FieldsEdit() as edit:
            return _unknown_before(ctx, args, edit, _to_version(ctx, args, histories, serving))
        case None:
            last = _moved(ctx, histories)
            if all(history.rolled_back_by for history in last):
                return undone_already(ctx, app, last, histories, serving)
            return plan_or_ask(ctx, app, last, serving)


def _restarts_for(change: ActionRecord, unfinished: Sequence[WorkloadHistory], serving: ServingByUid) -> bool:
    """Return whether the unfinished rollouts are restarts that bring in this change of configuration."""
    configures = any(former.ref.kind == "ConfigMap" for former in change.former)
    return configures and all(is_only_restarting(history, serving) for history in unfinished)


def _plan_exact(
    ctx: Context, args: UndoArgs, histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> Plan | Reply | None:
    """Plan what a button stored; None if it stored no revision to return to. Raises Refused if it is out of date."""
    app, chosen, narrowed = str(args.app), [], dict(serving)
    undos = [ExactUndo.parse(text) for text in args.exactly]
    check_unchanged(app, args.exactly, [history.workload for history in histories], ctx.at())
    for exact in undos:
        history = next(history for history in histories if history.workload.label == exact.label)
        workload = history.workload
        chosen.append(history)
        if not exact.to:
            continue
        target = next((revision for revision in history.revisions if revision.name == exact.to), None)
        if target is None or matches(workload, target):
            why = "is back on its revision already" if target else "no longer has the revision to return to"
            raise refuse_button(f"{exact.label} {why}", app, ctx.at())
        # The button holds only while a typed `undo` could choose the same version.
        good = choose_target(history)
        candidates = serving[workload.uid].revisions or ((good.to,) if isinstance(good, UndoTarget) else ())
        if not any(same_version(workload, target, candidate) for candidate in candidates):
            way = WayBack(history, target)
            anyway = Choice(f"Go back to {version_title(way)}", line_to(ctx, app, [way]))
            raise refuse_button(f"{version_title(way)} no longer serves", app, ctx.at(), anyway)
        if serving[workload.uid].revisions:
            narrowed[workload.uid] = replace(serving[workload.uid], revisions=(target,))
    if not any(exact.to for exact in undos):
        return None
    others = [history for history in histories if history not in chosen]
    return plan_or_ask(ctx, app, add_companions(chosen, histories, narrowed), ignore_restarts(others, narrowed))


async def _history(ctx: Context, workload: Workload, again: str) -> WorkloadHistory:
    return await workload_history(ctx, await wait_until_observed(ctx.reader, workload, again))


def _moved(ctx: Context, histories: Sequence[WorkloadHistory]) -> tuple[WorkloadHistory, ...]:
    return last_moved(ctx.app.name, histories, lambda label: f"undo {label} {ctx.at()}")


async def _take_back(
    ctx: Context, args: UndoArgs, change: ActionRecord, histories: Sequence[WorkloadHistory], serving: ServingByUid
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
    return plan_or_ask(ctx, str(args.app), moved, serving)


async def _from_values(ctx: Context, change: ActionRecord) -> Plan:
    """Let the command that made a change plan its undo, from the former values that are stored with it."""
    made = change.takes_back.makes if change.takes_back and change.takes_back.makes else change.command
    command = ctx.registry.find(made)
    if not isinstance(command, Action) or command.take_back is None:
        raise Refused(f"{change.summary}: this cannot be taken back.", hint="Nothing was changed.")
    if not (ruling := ctx.permissions.ruling(command, ctx.place)).allowed:
        hint = f"To take a change back, one needs the right to make it. {ruling.way_out}"
        raise Forbidden(ruling.words, judge=Judge.POLICY, hint=hint, at=(ctx.place.cluster, ctx.place.namespace))
    return replace(await command.take_back(ctx, change), takes_back=TakenBack(change.id, made))


async def _values(
    ctx: Context,
    args: UndoArgs,
    change: ActionRecord,
    histories: Sequence[WorkloadHistory],
    version: Button | None,
    other: str = "the version",
) -> Plan | Reply:
    """The newest change is not a version: if both can be undone, ask which one is meant. `other` names the button."""
    try:
        plan = await _from_values(ctx, change)
    except Refused as refused:
        if version is None:
            raise
        return Reply(f"{refused.message} Undo {other} instead?", Tone.WAIT, (Buttons((version,)),))
    except Forbidden as denied:
        if version is None or denied.judge is not Judge.POLICY:
            raise
        question = f"The newest change: {change.summary}. {denied.message} Undo {other} instead?"
        return Reply(question, Tone.WAIT, (Note(denied.hint), Buttons((version,))))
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
    return Reply(f"{plan.summary}, or {other}?", Tone.WAIT, (Buttons((this, version)),))


def _unknown_before(ctx: Context, args: UndoArgs, edit: FieldsEdit, version: Button | None) -> Reply:
    """Another tool made the newest change: the cluster does not keep what was there before."""
    when = f" {ago(edit.at, ctx.now)}" if edit.at else ""
    said = f"{edit.who} changed {describe_fields(edit.fields)} of {args.app}{when}. What it was before is not known."
    if version is None:
        raise Refused(said, hint="Nothing was changed.")
    return Reply(said, Tone.WAIT, (Text("The version can go back:"), Buttons((version,))))


def _to_version(
    ctx: Context, args: UndoArgs, histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> Button | None:
    """The button for the version, where it can go back."""
    try:
        moved = _moved(ctx, histories)
        found = plan_or_ask(ctx, str(args.app), moved, serving)
    except SteersmanError:
        return None
    line = write_exact_line(ctx, str(args.app), moved, serving) or guard_line(
        line_from(ctx, str(args.app), moved), [history.workload for history in moved]
    )
    return Button(found.summary if isinstance(found, Plan) else "Undo the version", line) if line else None


def _still_runs(ctx: Context, args: UndoArgs, workloads: Sequence[Workload]) -> None:
    """Raises Refused where the version that was to be taken back runs in none of these workloads."""
    images = [container.image for workload in workloads for container in workload.containers]
    running = {*images, *map(version_of, images)}
    if args.from_version not in running:
        now = version_of(main_container(workloads[0], ctx.app.name).image)
        raise Refused(
            f"{args.app} no longer runs {args.from_version}: it was changed to {now} since.",
            hint="Nothing was changed.",
            choices=[Choice(f"Undo {now}", f"undo {args.app} {ctx.at()}")],
        )
