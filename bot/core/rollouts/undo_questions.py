"""What `undo` asks before it goes back to a version that may be broken, or takes back another kind of change."""

from collections.abc import Sequence
from typing import Final

from bot.core.command import Context
from bot.core.objects.revisions import distinct, runs, same_version
from bot.core.plan import Plan
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.rollouts.app_state import Health, health
from bot.core.rollouts.recent_changes import WorkloadHistory
from bot.core.rollouts.serving import Serving, ServingByUid
from bot.core.rollouts.undo_target import UndoTarget
from bot.core.rollouts.undo_workloads import choose_target
from bot.core.rollouts.version_undo import (
    WayBack,
    describe_blocker,
    line_to,
    plan_way_back,
    version_title,
    worked,
)
from bot.core.text.tokenizer import quote
from bot.core.workload import Revision

_MOST_OFFERED: Final = 3


def plan_or_ask(ctx: Context, app: str, moved: Sequence[WorkloadHistory], serving: ServingByUid) -> Plan | Reply:
    """Plan the way back, unless no earlier pod of a workload serves and its pods give a reason for doubt."""
    for history in moved:
        pods = serving[history.workload.uid]
        if not pods.revisions and (question := _ask_if_doubtful(ctx, app, history, pods)):
            return question
    return plan_way_back(ctx, app, moved, serving)


def _ask_if_doubtful(ctx: Context, app: str, history: WorkloadHistory, pods: Serving) -> Reply | None:
    workload, choice = history.workload, choose_target(history)

    def is_broken(revision: Revision) -> bool:
        return any(same_version(workload, revision, broken) for broken in pods.broken)

    ways = [WayBack(history, revision) for revision in _list_candidates(history) if not is_broken(revision)]
    notes = describe_blocker(pods)
    if pods.blocker:
        headline = f"An undo does not help {workload.label}: {pods.blocker.title}."
    elif not isinstance(choice, UndoTarget):
        return None
    elif is_broken(choice.to):
        way = WayBack(history, choice.to)
        headline = f"The pods of {version_title(way)} are broken too. Which version should {workload.label} go back to?"
        ways.insert(0, way)
    elif not choice.known and len(ways) > 1 and health(workload) in (Health.ROLLING, Health.STUCK):
        headline = f"Which version should {workload.label} go back to?"
        notes = (Note("No earlier pod serves, and nothing is recorded about how these ran. The newest is first."),)
    else:
        return None
    buttons = tuple(
        Button(f"Go back to {version_title(way)}{' anyway' if is_broken(way.to) else ''}", line_to(ctx, app, [way]))
        for way in ways[:_MOST_OFFERED]
    )
    return Reply(headline, Tone.WAIT, (*notes, *((Buttons(buttons),) if buttons else ())))


def _list_candidates(history: WorkloadHistory) -> list[Revision]:
    """Return the other versions that are not known to have failed, newest first."""
    newest = [version[-1] for version in reversed(distinct(history.workload, history.revisions))]
    return [revision for revision in newest if not runs(history.workload, revision) and worked(history, revision)]


def ask_unless_deploy(ctx: Context, plan: Plan, line: str, histories: Sequence[WorkloadHistory]) -> Plan | Reply:
    """Return the plan if it changes an image. Else offer it as `line`, and the image before with all else kept."""
    if not plan.steps or any(item.version and not item.version.startswith("revision ") for item in plan.follow):
        return plan
    buttons = [button for history in histories if (button := _offer_image_before(ctx, history))][:_MOST_OFFERED]
    return Reply(
        f"The newest change of {ctx.app.name} is not a deploy.",
        Tone.WAIT,
        (Note("Nothing was changed."), Buttons((*buttons, Button(plan.summary, line)))),
    )


def _offer_image_before(ctx: Context, history: WorkloadHistory) -> Button | None:
    workload = history.workload
    for revision in _list_candidates(history):
        for container in revision.containers:
            if (present := workload.container(container.name)) and present.image != container.image:
                line = f"deploy {workload.label} {quote(container.image)} -c {container.name} {ctx.at()}"
                return Button(f"Deploy {workload.name} {version_title(WayBack(history, revision))} again", line)
    return None
