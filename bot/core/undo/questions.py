"""What `undo` asks before it goes back to a version that may be broken, or takes back another kind of change."""

from collections.abc import Sequence
from typing import Final

from bot.core.command import Context
from bot.core.objects.revisions import group_by_version, is_same_version, runs_revision
from bot.core.plan import Plan
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.rollouts.app_state import WorkloadHealth, assess_workload
from bot.core.text.tokenizer import quote
from bot.core.undo.recent_changes import WorkloadHistory
from bot.core.undo.serving_revisions import ServingByUid, ServingState
from bot.core.undo.target_revision import UndoTarget
from bot.core.undo.version_undo import (
    RollbackTarget,
    describe_blocker,
    has_not_failed,
    name_target_version,
    plan_rollback,
    write_undo_to_line,
)
from bot.core.undo.workload_history import choose_target
from bot.core.workload import Revision

_MAX_BUTTONS: Final = 3


def plan_or_ask(ctx: Context, app: str, to_undo: Sequence[WorkloadHistory], serving: ServingByUid) -> Plan | Reply:
    """Plan the way back, unless no earlier pod of a workload serves and its pods give a reason for doubt."""
    for history in to_undo:
        pods = serving[history.workload.uid]
        if not pods.revisions and (question := _ask_if_doubtful(ctx, app, history, pods)):
            return question
    return plan_rollback(ctx, app, to_undo, serving)


def _ask_if_doubtful(ctx: Context, app: str, history: WorkloadHistory, pods: ServingState) -> Reply | None:
    workload, choice = history.workload, choose_target(history)

    def is_broken(revision: Revision) -> bool:
        return any(is_same_version(workload, revision, broken) for broken in pods.broken)

    targets = [RollbackTarget(history, revision) for revision in _list_candidates(history) if not is_broken(revision)]
    notes = describe_blocker(pods)
    if pods.blocker:
        headline = f"An undo does not help {workload.label}: {pods.blocker.title}."
    elif not isinstance(choice, UndoTarget):
        return None
    elif is_broken(choice.revision):
        target = RollbackTarget(history, choice.revision)
        headline = (
            f"The pods of {name_target_version(target)} are broken too. "
            f"Which version should {workload.label} go back to?"
        )
        targets.insert(0, target)
    elif (
        not choice.known_good
        and len(targets) > 1
        and assess_workload(workload) in (WorkloadHealth.ROLLING, WorkloadHealth.STUCK)
    ):
        headline = f"Which version should {workload.label} go back to?"
        notes = (Note("No earlier pod serves, and nothing is recorded about how these ran. The newest is first."),)
    else:
        return None
    buttons = tuple(
        Button(
            f"Go back to {name_target_version(target)}{' anyway' if is_broken(target.revision) else ''}",
            write_undo_to_line(ctx, app, [target]),
        )
        for target in targets[:_MAX_BUTTONS]
    )
    return Reply(headline, Tone.WAIT, (*notes, *((Buttons(buttons),) if buttons else ())))


def _list_candidates(history: WorkloadHistory) -> list[Revision]:
    """Return the other versions that are not known to have failed, newest first."""
    newest = [version[-1] for version in reversed(group_by_version(history.workload, history.revisions))]
    return [
        revision
        for revision in newest
        if not runs_revision(history.workload, revision) and has_not_failed(history, revision)
    ]


def ask_unless_deploy(ctx: Context, plan: Plan, line: str, histories: Sequence[WorkloadHistory]) -> Plan | Reply:
    """Return the plan if it changes an image. Else offer it as `line`, and the image before with all else kept."""
    if not plan.steps or any(item.version and not item.version.startswith("revision ") for item in plan.follow):
        return plan
    buttons = [button for history in histories if (button := _build_previous_image_button(ctx, history))][:_MAX_BUTTONS]
    return Reply(
        f"The newest change of {ctx.app.name} is not a deploy.",
        Tone.WAIT,
        (Note("Nothing was changed."), Buttons((*buttons, Button(plan.summary, line)))),
    )


def _build_previous_image_button(ctx: Context, history: WorkloadHistory) -> Button | None:
    workload = history.workload
    for revision in _list_candidates(history):
        for container in revision.containers:
            if (present := workload.find_container(container.name)) and present.image != container.image:
                line = f"deploy {workload.label} {quote(container.image)} -c {container.name} {ctx.at()}"
                return Button(
                    f"Deploy {workload.name} {name_target_version(RollbackTarget(history, revision))} again", line
                )
    return None
