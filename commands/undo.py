"""`undo`: take back the newest change of an app that can be taken back, or go to a version that it had."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace

from bot.core.command import Action, Context, action
from bot.core.command_words import Keywords
from bot.core.errors import Choice, Forbidden, Refused, RefusedBy, SteersmanError
from bot.core.image import format_version
from bot.core.ledger import ActionRecord
from bot.core.objects.managed_fields import FieldsEdit, describe_fields
from bot.core.objects.related_changes import list_related_changes
from bot.core.objects.revisions import has_same_template, is_same_version
from bot.core.plan import Plan, Risk, UndoInfo
from bot.core.reply import Button, Buttons, Note, Reply, Style, Text, Tone
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.app_state import find_main_container
from bot.core.text.durations import format_ago
from bot.core.undo.arguments import UndoArgs
from bot.core.undo.exact_option import ExactUndo, check_unchanged, guard_line, refuse_button
from bot.core.undo.newer_changes import ask_about_change, find_other_change
from bot.core.undo.own_change import find_own_change, propose_own_undo
from bot.core.undo.questions import ask_unless_deploy, plan_or_ask
from bot.core.undo.recent_changes import WorkloadHistory, find_newest_value_change, is_undo
from bot.core.undo.rollback import wait_until_observed
from bot.core.undo.serving_revisions import (
    ServingByUid,
    add_companions,
    check_newest,
    find_unfinished,
    ignore_restarts,
    is_only_restarting,
    read_serving,
)
from bot.core.undo.target_revision import UndoTarget
from bot.core.undo.version_undo import (
    RollbackTarget,
    ask_after_undo,
    name_target_version,
    plan_rollback_to_version,
    write_exact_line,
    write_undo_from_line,
    write_undo_to_line,
)
from bot.core.undo.workload_history import choose_target, read_workload_history, select_last_changed
from bot.core.workload import Workload


@action(
    "undo",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("undo myapp", "undo myapp to v1", "undo --mine", "undo deploy/myapp on prod", "undo sts/db -n data"),
    aliases=("rollback",),
    group="Release",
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
        return await propose_own_undo(ctx, this_place_only=bool(args.where), deploy=args.deploy)
    line = f"undo {args.app}{' --mine' if args.mine else ''} {ctx.at()}"
    retry_line = f"{line} --deploy" if args.deploy else line
    histories = await asyncio.gather(*(_read_history(ctx, workload, retry_line) for workload in ctx.app.workloads))
    serving_pods = await asyncio.gather(*(read_serving(ctx, history) for history in histories))
    serving = {history.workload.uid: pods for history, pods in zip(histories, serving_pods, strict=True)}
    answer = await _choose_undo(ctx, args, histories, serving)
    check_unchanged(str(args.app), args.exactly, [history.workload for history in histories], ctx.at())
    return ask_unless_deploy(ctx, answer, line, histories) if args.deploy and isinstance(answer, Plan) else answer


async def _choose_undo(
    ctx: Context, args: UndoArgs, histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> Plan | Reply:
    app, versions = str(args.app), ignore_restarts(histories, serving)
    explicit_target = args.to or args.from_version or args.change
    if args.exactly and not explicit_target and (exact := _plan_exact(ctx, args, histories, serving)):
        return exact
    names = {ctx.app.name, *(history.workload.name for history in histories)}
    related = () if explicit_target else await list_related_changes(ctx.ledger, ctx.place, names, ctx.now)
    if not explicit_target and (
        other := find_other_change(histories, related, serving, ctx.actor.id if args.mine else "")
    ):
        return ask_about_change(ctx, app, other, _build_version_button(ctx, args, histories, versions))
    if args.mine and not (own := find_own_change(ctx, app, histories, related)).undoes:
        return await _plan_undo_of_action(ctx, args, own, histories, versions)
    if args.change:
        return await _plan_undo_of_action(ctx, args, await ctx.ledger.get_action(args.change), histories, versions)
    if args.to:
        if args.from_version:  # `undo myapp from v2 to v1`
            _check_still_runs(ctx, args, [history.workload for history in histories])
        return plan_rollback_to_version(ctx, app, histories, args.to, versions)
    if args.from_version:
        changed = _find_last_changed(ctx, histories)
        for history in changed:
            _check_still_runs(ctx, args, [history.workload])
        return plan_or_ask(ctx, app, changed, versions)
    return await _undo_newest(ctx, args, histories, serving)


async def _undo_newest(
    ctx: Context, args: UndoArgs, histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> Plan | Reply:
    """Take back an unfinished rollout if there is one, else the newest change."""
    app, newest = str(args.app), find_newest_value_change(histories)
    if unfinished := find_unfinished(histories, serving):
        changed = add_companions(unfinished, histories, serving)
        if isinstance(newest, ActionRecord) and _is_cause_of_restarts(newest, unfinished, serving):
            # The earlier pod template would read the new configuration too.
            restart = Button("Undo only the restart", write_exact_line(ctx, app, changed, serving))
            return await _plan_or_ask_value_undo(ctx, args, newest, histories, restart, "only the restart")
        check_newest(ctx, changed, histories)
        return plan_or_ask(ctx, app, changed, serving)
    serving = ignore_restarts(histories, serving)
    match newest:
        case ActionRecord() as change:
            return await _plan_or_ask_value_undo(
                ctx, args, change, histories, _build_version_button(ctx, args, histories, serving)
            )
        case FieldsEdit() as edit:
            return _reply_unknown_previous(ctx, args, edit, _build_version_button(ctx, args, histories, serving))
        case None:
            last = _find_last_changed(ctx, histories)
            if all(history.rolled_back_by for history in last):
                return ask_after_undo(ctx, app, last, histories, serving)
            return plan_or_ask(ctx, app, last, serving)


def _is_cause_of_restarts(change: ActionRecord, unfinished: Sequence[WorkloadHistory], serving: ServingByUid) -> bool:
    """Return whether the unfinished rollouts are restarts that bring in this change of configuration."""
    configures = any(object_change.ref.kind == "ConfigMap" for object_change in change.previous_values)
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
        if not exact.revision_name:
            continue
        target = next((revision for revision in history.revisions if revision.name == exact.revision_name), None)
        if target is None or has_same_template(workload, target):
            reason = "is back on its revision already" if target else "no longer has the revision to return to"
            raise refuse_button(f"{exact.label} {reason}", app, ctx.at())
        # The button holds only while a typed `undo` could choose the same version.
        good = choose_target(history)
        candidates = serving[workload.uid].revisions or ((good.revision,) if isinstance(good, UndoTarget) else ())
        if not any(is_same_version(workload, target, candidate) for candidate in candidates):
            rollback = RollbackTarget(history, target)
            anyway = Choice(f"Go back to {name_target_version(rollback)}", write_undo_to_line(ctx, app, [rollback]))
            raise refuse_button(f"{name_target_version(rollback)} no longer serves", app, ctx.at(), anyway)
        if serving[workload.uid].revisions:
            narrowed[workload.uid] = replace(serving[workload.uid], revisions=(target,))
    if not any(exact.revision_name for exact in undos):
        return None
    others = [history for history in histories if history not in chosen]
    return plan_or_ask(ctx, app, add_companions(chosen, histories, narrowed), ignore_restarts(others, narrowed))


async def _read_history(ctx: Context, workload: Workload, retry_line: str) -> WorkloadHistory:
    return await read_workload_history(ctx, await wait_until_observed(ctx.reader, workload, retry_line))


def _find_last_changed(ctx: Context, histories: Sequence[WorkloadHistory]) -> tuple[WorkloadHistory, ...]:
    return select_last_changed(ctx.app.name, histories, lambda label: f"undo {label} {ctx.at()}")


async def _plan_undo_of_action(
    ctx: Context, args: UndoArgs, change: ActionRecord, histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> Plan | Reply:
    """Plan the undo of exactly one of our actions. Raises Refused if it is no longer in effect."""
    if change.previous_values:
        return await _plan_undo_from_values(ctx, change)
    changed = [history for history in histories if (creator := history.origin_action) and creator.id == change.id]
    if not changed:
        raise Refused(
            f"{change.summary}: {args.app} was changed again since.",
            hint="Nothing was changed.",
            choices=[Choice("Undo the newest change", f"undo {args.app} {ctx.at()}")],
        )
    return plan_or_ask(ctx, str(args.app), changed, serving)


async def _plan_undo_from_values(ctx: Context, change: ActionRecord) -> Plan:
    """Let the command that made a change plan its undo, from the former values that are stored with it."""
    command_name = change.undoes.also_gated_as if change.undoes and change.undoes.also_gated_as else change.command
    command = ctx.registry.find(command_name)
    if not isinstance(command, Action) or command.plan_undo is None:
        raise Refused(f"{change.summary}: this cannot be taken back.", hint="Nothing was changed.")
    if not (permission := ctx.permissions.permission_for(command, ctx.place)).allowed:
        hint = f"To take a change back, one needs the right to make it. {permission.hint}"
        raise Forbidden(
            permission.words, refused_by=RefusedBy.POLICY, hint=hint, at=(ctx.place.cluster, ctx.place.namespace)
        )
    return replace(await command.plan_undo(ctx, change), undoes=UndoInfo(change.id, command_name))


async def _plan_or_ask_value_undo(
    ctx: Context,
    args: UndoArgs,
    change: ActionRecord,
    histories: Sequence[WorkloadHistory],
    version: Button | None,
    other: str = "the version",
) -> Plan | Reply:
    """The newest change is not a version: if both can be undone, ask which one is meant. `other` names the button."""
    try:
        plan = await _plan_undo_from_values(ctx, change)
    except Refused as refused:
        if version is None:
            raise
        return Reply(f"{refused.message} Undo {other} instead?", Tone.WAIT, (Buttons((version,)),))
    except Forbidden as denied:
        if version is None or denied.refused_by is not RefusedBy.POLICY:
            raise
        question = f"The newest change: {change.summary}. {denied.message} Undo {other} instead?"
        return Reply(question, Tone.WAIT, (Note(denied.hint), Buttons((version,))))
    actions = {action.id: action for history in histories for action in history.actions}
    if is_undo(change, tuple(actions.values())):
        redo_button = Button("Bring it back", f"undo {args.app} --change {change.id} {ctx.at()}")
        undone = actions.get(change.undoes.action) if change.undoes else None
        summary_text = f": {undone.summary}" if undone else ""
        headline = f"Already undone by @{change.actor.name} {format_ago(change.ran_at, ctx.now)}{summary_text}."
        return Reply(headline, Tone.WAIT, (Buttons((*((version,) if version else ()), redo_button)),))
    if version is None:
        return plan
    undo_button = Button(plan.summary, f"undo {args.app} --change {change.id} {ctx.at()}", Style.PRIMARY)
    return Reply(f"{plan.summary}, or {other}?", Tone.WAIT, (Buttons((undo_button, version)),))


def _reply_unknown_previous(ctx: Context, args: UndoArgs, edit: FieldsEdit, version: Button | None) -> Reply:
    """Another tool made the newest change: the cluster does not keep what was there before."""
    when = f" {format_ago(edit.at, ctx.now)}" if edit.at else ""
    message = (
        f"{edit.tool_name} changed {describe_fields(edit.fields)} of {args.app}{when}. What it was before is not known."
    )
    if version is None:
        raise Refused(message, hint="Nothing was changed.")
    return Reply(message, Tone.WAIT, (Text("The version can go back:"), Buttons((version,))))


def _build_version_button(
    ctx: Context, args: UndoArgs, histories: Sequence[WorkloadHistory], serving: ServingByUid
) -> Button | None:
    """The button for the version, where it can go back."""
    try:
        changed = _find_last_changed(ctx, histories)
        answer = plan_or_ask(ctx, str(args.app), changed, serving)
    except SteersmanError:
        return None
    line = write_exact_line(ctx, str(args.app), changed, serving) or guard_line(
        write_undo_from_line(ctx, str(args.app), changed), [history.workload for history in changed]
    )
    return Button(answer.summary if isinstance(answer, Plan) else "Undo the version", line) if line else None


def _check_still_runs(ctx: Context, args: UndoArgs, workloads: Sequence[Workload]) -> None:
    """Raises Refused where the version that was to be taken back runs in none of these workloads."""
    images = [container.image for workload in workloads for container in workload.containers]
    running = {*images, *map(format_version, images)}
    if args.from_version not in running:
        current_version = format_version(find_main_container(workloads[0], ctx.app.name).image)
        raise Refused(
            f"{args.app} no longer runs {args.from_version}: it was changed to {current_version} since.",
            hint="Nothing was changed.",
            choices=[Choice(f"Undo {current_version}", f"undo {args.app} {ctx.at()}")],
        )
