"""The plan that takes the workloads of an app back to an earlier version, and the questions where several would do."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.command import Context
from bot.core.errors import Choice, NotFound, Refused
from bot.core.image import format_version
from bot.core.ledger import find_last_revision_record
from bot.core.objects.revisions import group_by_version, keeps_history, name_revision, runs_revision
from bot.core.plan import FollowTarget, Plan, Risk, UndoInfo
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.rollouts import change_warnings
from bot.core.rollouts.app_state import find_main_container
from bot.core.rollouts.deploy_targets import find_default_container
from bot.core.rollouts.idle_workloads import describe_success
from bot.core.rollouts.status import compute_rollout_status
from bot.core.text.durations import format_ago
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import quote
from bot.core.undo.exact_option import ExactUndo, write_undo_line
from bot.core.undo.recent_changes import WorkloadHistory
from bot.core.undo.rollback import build_rollback_write, describe_missing_history, refuse_if_paused
from bot.core.undo.serving_revisions import ServingByUid, ServingState
from bot.core.undo.target_revision import NoUndoTarget, UndoTarget, describe_skipped_revisions, describe_undo_target
from bot.core.undo.workload_history import choose_target, list_current_outcomes
from bot.core.workload import Container, Revision, Workload

_MOST_NAMED: Final = 3


@dataclass(frozen=True, slots=True)
class RollbackTarget:
    """A workload and the revision that it goes back to."""

    history: WorkloadHistory
    revision: Revision

    @property
    def workload(self) -> Workload:
        return self.history.workload


def plan_rollback(
    ctx: Context, app: str, to_undo: Sequence[WorkloadHistory], serving: ServingByUid | None = None
) -> Plan | Reply:
    """Plan the return of each workload to the revision that serves, else to its last good one.

    Ask if several serve, or if a newer revision has no recorded outcome. Raises Refused if there is no candidate.
    """
    serving = serving or {history.workload.uid: ServingState() for history in to_undo}
    if mixed := next((history for history in to_undo if len(serving[history.workload.uid].revisions) > 1), None):
        return _ask_which_serving(ctx, app, mixed, to_undo, serving)
    choices = [(history, choose_target(history, serving[history.workload.uid].revisions)) for history in to_undo]
    with_target = [(history, choice) for history, choice in choices if isinstance(choice, UndoTarget)]
    without_target = [(history, choice) for history, choice in choices if isinstance(choice, NoUndoTarget)]
    if not with_target:
        raise _refuse_rollback(ctx, *without_target[0])
    history, choice = with_target[0]
    if len(to_undo) == 1 and choice.known_good and choice.unobserved and not choice.serves:
        return _ask_which_version(
            ctx, app, RollbackTarget(history, choice.revision), RollbackTarget(history, choice.unobserved)
        )
    single = len(ctx.app.workloads) == 1
    notes = (
        *(Note(_describe_choice(ctx, history, choice, single=single)) for history, choice in with_target),
        *(
            Note(f"{history.workload.label} stays: {_explain_no_target(history, choice)}.")
            for history, choice in without_target
        ),
    )
    # An undo of an undo goes further back than to the last good version.
    restores = all(choice.known_good and not history.rolled_back_by for history, choice in with_target)
    plan = _build_plan(
        ctx,
        app,
        [RollbackTarget(history, choice.revision) for history, choice in with_target],
        notes,
        restores=restores,
    )
    return replace(plan, undo="") if any(serving[history.workload.uid].stuck for history, _ in with_target) else plan


def write_exact_line(ctx: Context, app: str, to_undo: Sequence[WorkloadHistory], serving: ServingByUid) -> str:
    """Return the line that takes these workloads back to what serves now; "" if no earlier pods serve."""
    undos = [
        ExactUndo.from_workload(history.workload, revisions[0])
        for history in to_undo
        if len(revisions := serving[history.workload.uid].revisions) == 1
    ]
    return write_undo_line(app, undos, ctx.at()) if undos else ""


def plan_rollback_to_version(
    ctx: Context, app: str, histories: Sequence[WorkloadHistory], requested_version: str, serving: ServingByUid
) -> Plan:
    """Plan the rollback to a version, for every workload that had it. Raises NotFound if none did."""
    candidates = [
        RollbackTarget(history, revision)
        for history in histories
        if (revision := _find_version_revision(history, requested_version, serving[history.workload.uid].revisions))
    ]
    if not candidates:
        raise _report_unknown_version(ctx, app, histories, requested_version)
    targets = [target for target in candidates if not runs_revision(target.workload, target.revision)]
    if not targets:
        return Plan(f"{app} already runs {requested_version}", (), Risk.CHANGE)
    bad = any(
        target.revision not in serving[target.workload.uid].revisions
        and not has_not_failed(target.history, target.revision)
        for target in targets
    )
    notes = (Note(f"{requested_version} did not work when it ran last.", Tone.WARN),) if bad else ()
    return _build_plan(ctx, app, targets, notes, restores=all(_is_last_good(target) for target in targets))


def ask_after_undo(
    ctx: Context,
    app: str,
    to_undo: Sequence[WorkloadHistory],
    histories: Sequence[WorkloadHistory],
    serving: ServingByUid,
) -> Reply:
    """Ask what is meant where the newest change was an undo: to go further back, or to bring the change back."""
    undone = [
        RollbackTarget(history, version[-1])
        for history in to_undo
        for version in group_by_version(history.workload, history.revisions)[-2:-1]
    ]
    name = _name_subject(ctx, app, to_undo[0].workload, single=len(to_undo) == 1)
    running_versions = _join_versions(
        [
            name_revision(
                target.history.current_revisions[-1], target.revision.containers, _find_usual_container(target.workload)
            )
            for target in undone
            if target.history.current_revisions
        ]
        or [format_version(find_main_container(workload_history.workload, app).image) for workload_history in to_undo]
    )
    further = [
        RollbackTarget(history, choice.revision)
        for history in to_undo
        if isinstance(choice := choose_target(history), UndoTarget)
    ]
    further = [target for target in further if target not in undone]
    origin_ids = {origin.undoes.action for history in to_undo if (origin := history.origin_action) and origin.undoes}
    rest = [history.workload for history in histories if (origin := history.origin_action) and origin.id in origin_ids]
    blockers = [note for history in to_undo for note in describe_blocker(serving[history.workload.uid])]
    notes = (*blockers, *(Note(f"{workload.label} still has that change.", Tone.WARN) for workload in rest))
    buttons = (
        *(Button(f"Undo {workload.label}", f"undo {workload.label} {ctx.at()}") for workload in rest),
        *(
            (Button(f"Go back to {_join_target_versions(further)}", write_undo_to_line(ctx, app, further)),)
            if further
            else ()
        ),
        *(
            (Button(f"Bring back {_join_target_versions(undone)}", write_undo_to_line(ctx, app, undone)),)
            if undone
            else ()
        ),
    )
    return Reply(
        f"Already undone by {to_undo[0].rolled_back_by} {format_ago(to_undo[0].since, ctx.now)}: "
        f"{name} {'is set to' if blockers else 'runs'} {running_versions}.",
        Tone.WAIT,
        (*notes, Buttons(tuple(button for button in buttons if button.line))),
    )


def describe_blocker(pods: ServingState) -> tuple[Note, ...]:
    """Name the broken pod that a StatefulSet waits for, and say what to do about it."""
    return (Note(f"{pods.blocker.explanation} {pods.blocker.hint}", Tone.WARN),) if pods.blocker else ()


def build_undo_info(targets: Sequence[RollbackTarget], *, restores: bool) -> UndoInfo:
    """Return what the undo of a version takes back. What changes an image passes the gates of `deploy`."""
    origin_ids = {
        origin.id
        for target in targets
        if (origin := target.history.origin_action) and not runs_revision(target.workload, target.revision)
    }
    undone = tuple(
        revision.name
        for target in targets
        if not runs_revision(target.workload, target.revision)
        for revision in target.history.current_revisions
    )
    return UndoInfo(origin_ids.pop() if len(origin_ids) == 1 else "", "" if restores else "deploy", undone)


def write_undo_to_line(ctx: Context, app: str, targets: Sequence[RollbackTarget]) -> str:
    """Return the line that goes to these revisions; "" where one line cannot say them all."""
    if len(targets) == 1:
        name = _name_subject(ctx, app, targets[0].workload, single=True)
        return f'undo {name} --to "revision {targets[0].revision.number}" {ctx.at()}'
    common = set.intersection(
        *({format_version(container.image) for container in target.revision.containers} for target in targets)
    )
    return f"undo {app} --to {quote(min(common))} {ctx.at()}" if common else ""


def write_undo_from_line(ctx: Context, app: str, to_undo: Sequence[WorkloadHistory]) -> str:
    """Return the line that takes back the version that runs now; "" where these workloads have none in common."""
    common = set.intersection(
        *({format_version(container.image) for container in each.workload.containers} for each in to_undo)
    )
    default = format_version(find_main_container(to_undo[0].workload, app).image)
    version = default if default in common else min(common, default="")
    name = _name_subject(ctx, app, to_undo[0].workload, single=len(to_undo) == 1)
    return f"undo {name} --from {quote(version)} {ctx.at()}" if version else ""


def _name_subject(ctx: Context, app: str, workload: Workload, *, single: bool) -> str:
    """The app as the person said it, or the one workload of it that is meant."""
    return workload.label if single and len(ctx.app.workloads) > 1 else app


def _build_plan(
    ctx: Context, app: str, targets: Sequence[RollbackTarget], notes: tuple[Note, ...], *, restores: bool
) -> Plan:
    for target in targets:
        refuse_if_paused(target.workload, f"rollout resume {target.workload.label} {ctx.at()}")
    name, versions = (
        _name_subject(ctx, app, targets[0].workload, single=len(targets) == 1),
        _join_target_versions(targets),
    )
    return Plan(
        summary=f"Undo {name} to {versions}",
        steps=tuple(build_rollback_write(target.workload, target.revision) for target in targets),
        risk=Risk.CHANGE,
        follow=tuple(FollowTarget(target.workload.ref, name_target_version(target)) for target in targets),
        notes=(
            *notes,
            *(
                note
                for target in targets
                for note in change_warnings.warn_of_undo(target.workload, target.revision, ctx.prefix)
            ),
        ),
        done=describe_success(
            f"{name} runs {versions} again",
            f"{name} is set back to {versions}",
            (target.workload for target in targets),
        ),
        undo=_write_redo_line(ctx, app, targets),
        restores=restores,
        undoes=build_undo_info(targets, restores=restores),
    )


def name_target_version(target: RollbackTarget) -> str:
    """Return the version that a workload goes back to, with its container where it is not the app's own."""
    return name_revision(target.revision, target.workload.containers, _find_usual_container(target.workload))


def _find_usual_container(workload: Workload) -> Container | None:
    return find_default_container(workload, workload.name)


def _join_target_versions(targets: Sequence[RollbackTarget]) -> str:
    return _join_versions([name_target_version(target) for target in targets])


def _join_versions(versions: Sequence[str]) -> str:
    """The versions as far as a headline has room for them."""
    different = dict.fromkeys(versions)
    return " and ".join(different) if len(different) <= _MOST_NAMED else f"{len(different)} earlier versions"


def _ask_which_version(ctx: Context, app: str, known_good: RollbackTarget, unobserved: RollbackTarget) -> Reply:
    good, newer = name_target_version(known_good), name_target_version(unobserved)
    buttons = (
        Button(f"Go back to {good}", write_undo_to_line(ctx, app, [known_good])),
        Button(f"Go back to {newer}", write_undo_to_line(ctx, app, [unobserved])),
    )
    return Reply(
        f"Go back to {good} or to {newer}?",
        Tone.WAIT,
        (Note(f"{good} ran well. {newer} is newer, and nothing is recorded about how it ran."), Buttons(buttons)),
    )


def _ask_which_serving(
    ctx: Context, app: str, mixed: WorkloadHistory, to_undo: Sequence[WorkloadHistory], serving: ServingByUid
) -> Reply:
    uid = mixed.workload.uid
    buttons, versions = [], []
    for revision in serving[uid].revisions:
        version = name_target_version(RollbackTarget(mixed, revision))
        if version in versions:  # the same image with other settings
            version = f"{version} (revision {revision.number})"
        versions.append(version)
        line = write_exact_line(ctx, app, to_undo, {**serving, uid: ServingState((revision,))})
        buttons.append(Button(f"Go back to {version}", line))
    note = Note(f"Pods of {join_names(versions)} serve {mixed.workload.label} side by side.")
    return Reply(f"Go back to {' or to '.join(versions)}?", Tone.WAIT, (note, Buttons(tuple(buttons))))


def _is_last_good(target: RollbackTarget) -> bool:
    history = target.history
    choice = choose_target(history, (target.revision,))
    return isinstance(choice, UndoTarget) and choice.known_good and not history.rolled_back_by


def _find_version_revision(
    history: WorkloadHistory, requested_version: str, serving: Sequence[Revision]
) -> Revision | None:
    """The revision of a version (`v1`, a full image, `revision 3`): one that serves, else the newest that worked."""
    versions = [*serving, *(version[-1] for version in reversed(group_by_version(history.workload, history.revisions)))]
    numbered = [revision for revision in history.revisions if f"revision {revision.number}" == requested_version]
    default = _find_usual_container(history.workload)
    matching = [
        revision
        for only_usual in (True, False)
        for revision in versions
        for container in revision.containers
        if requested_version in (format_version(container.image), container.image)
        and (not only_usual or (default is not None and container.name == default.name))
    ]
    revisions = (
        numbered
        or [revision for revision in matching if revision in serving or has_not_failed(history, revision)]
        or matching
    )
    return revisions[0] if revisions else None


def has_not_failed(history: WorkloadHistory, revision: Revision) -> bool:
    """Return whether a revision is not recorded as failed or stuck."""
    record = find_last_revision_record(list_current_outcomes(history), revision.name)
    return record is None or record.outcome.is_good


def _report_unknown_version(
    ctx: Context, app: str, histories: Sequence[WorkloadHistory], requested_version: str
) -> NotFound:
    targets = [
        RollbackTarget(history, version[-1])
        for history in histories
        for version in reversed(group_by_version(history.workload, history.revisions))
        if not runs_revision(history.workload, version[-1]) and has_not_failed(history, version[-1])
    ]
    choices = {name_target_version(target): write_undo_to_line(ctx, app, [target]) for target in targets}
    return NotFound(
        f"{app} has no earlier version {requested_version} in {ctx.place}.",
        hint=f"`history {app}` lists its revisions."
        if requested_version.startswith("revision ")
        else f"`deploy {app} {quote(requested_version)}` brings a version that it never had.",
        choices=[Choice(f"Go back to {name}", line) for name, line in choices.items()],
    )


def _describe_choice(ctx: Context, history: WorkloadHistory, choice: UndoTarget, *, single: bool) -> str:
    description = describe_undo_target(
        choice, history.workload.containers, ctx.now, _find_usual_container(history.workload)
    )
    return f"{description}." if single else f"{history.workload.label}: {description}."


def _explain_no_target(history: WorkloadHistory, choice: NoUndoTarget) -> str:
    if choice.bad:
        bad = describe_skipped_revisions(
            choice.bad, history.workload.containers, _find_usual_container(history.workload)
        )
        return f"no earlier revision is known to be good ({bad})"
    return (
        "there is no version before this one"
        if history.undone_revisions
        else describe_missing_history(history.workload)
    )


def _refuse_rollback(ctx: Context, history: WorkloadHistory, choice: NoUndoTarget) -> Refused:
    label = history.workload.label
    if not choice.bad and not keeps_history(history.workload):
        return Refused(
            f"{label} cannot go back: with `revisionHistoryLimit: 0` the cluster keeps no earlier version.",
            hint=f"Nothing was changed. `deploy {label} <version>` brings one back.",
            choices=[Choice("Choose a version", f"deploy {label} {ctx.at()}")],
        )
    return Refused(
        f"{label} cannot go back: {_explain_no_target(history, choice)}.",
        hint="You can still choose one of them." if choice.bad else "Nothing was changed.",
        choices=[
            Choice(
                f"Undo to {item.revision.number} anyway",
                f"rollout undo {label} --to {item.revision.number} {ctx.at()}",
            )
            for item in choice.bad
        ],
    )


def _write_redo_line(ctx: Context, app: str, targets: Sequence[RollbackTarget]) -> str:
    """The line that undoes the undo; "" where that is known to be bad, or where one line cannot say it."""
    undone = [
        RollbackTarget(target.history, target.history.current_revisions[-1])
        for target in targets
        if target.history.current_revisions and not runs_revision(target.workload, target.revision)
    ]
    safe = all(has_not_failed(target.history, target.revision) for target in undone)
    if len(targets) > 1:
        safe = safe and all(
            target.workload.replicas and compute_rollout_status(target.workload).rolled_out for target in targets
        )
    return write_undo_to_line(ctx, app, undone) if undone and safe else ""
