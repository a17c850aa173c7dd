"""The plan that takes the workloads of an app back to an earlier version, and the questions where several would do."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.command import Context
from bot.core.errors import Choice, NotFound, Refused
from bot.core.image import version_of
from bot.core.ledger import last_fate
from bot.core.objects.revisions import distinct, keeps_history, runs
from bot.core.plan import Followed, Plan, Risk, TakenBack
from bot.core.reply import Button, Buttons, Note, Reply, Tone
from bot.core.rollouts import change_warnings
from bot.core.rollouts.app_state import main_container
from bot.core.rollouts.deploy_targets import obvious
from bot.core.rollouts.exact_undo import ExactUndo, write_undo_line
from bot.core.rollouts.idle_workloads import describe_success
from bot.core.rollouts.recent_changes import WorkloadHistory
from bot.core.rollouts.rollback import no_history, not_paused, restore
from bot.core.rollouts.serving import Serving, ServingByUid
from bot.core.rollouts.status import status
from bot.core.rollouts.undo_target import NoUndoTarget, UndoTarget, skipped_words, title, words
from bot.core.rollouts.undo_workloads import choose_target, current_outcomes
from bot.core.text.durations import ago
from bot.core.text.suggest import listed
from bot.core.text.tokenizer import quote
from bot.core.workload import Container, Revision, Workload

_MOST_NAMED: Final = 3


@dataclass(frozen=True, slots=True)
class WayBack:
    """A workload and the revision that it goes back to."""

    history: WorkloadHistory
    to: Revision

    @property
    def workload(self) -> Workload:
        return self.history.workload


def plan_way_back(ctx: Context, app: str, moved: Sequence[WorkloadHistory], serving: ServingByUid) -> Plan | Reply:
    """Plan the return of each workload to the revision that serves, else to its last good one.

    Ask if several serve, or if a newer revision has no recorded outcome. Raises Refused if there is no candidate.
    """
    if mixed := next((history for history in moved if len(serving[history.workload.uid].revisions) > 1), None):
        return _ask_which_serving(ctx, app, mixed, moved, serving)
    choices = [(history, choose_target(history, serving[history.workload.uid].revisions)) for history in moved]
    back = [(history, choice) for history, choice in choices if isinstance(choice, UndoTarget)]
    stay = [(history, choice) for history, choice in choices if isinstance(choice, NoUndoTarget)]
    if not back:
        raise _no_return(ctx, *stay[0])
    history, choice = back[0]
    if len(moved) == 1 and choice.known and choice.unobserved and not choice.serves:
        return _which(ctx, app, WayBack(history, choice.to), WayBack(history, choice.unobserved))
    alone = len(ctx.app.workloads) == 1
    notes = (
        *(Note(_sentence(ctx, history, choice, alone=alone)) for history, choice in back),
        *(Note(f"{history.workload.label} stays: {_why_stay(history, choice)}.") for history, choice in stay),
    )
    # An undo of an undo goes further back than to the last good version.
    restores = all(choice.known and not history.rolled_back_by for history, choice in back)
    plan = _plan(ctx, app, [WayBack(history, choice.to) for history, choice in back], notes, restores=restores)
    return replace(plan, undo="") if any(serving[history.workload.uid].stuck for history, _ in back) else plan


def write_exact_line(ctx: Context, app: str, moved: Sequence[WorkloadHistory], serving: ServingByUid) -> str:
    """Return the line that takes these workloads back to what serves now; "" if no earlier pods serve."""
    undos = [
        ExactUndo.of(history.workload, revisions[0])
        for history in moved
        if len(revisions := serving[history.workload.uid].revisions) == 1
    ]
    return write_undo_line(app, undos, ctx.at()) if undos else ""


def to_version(
    ctx: Context, app: str, histories: Sequence[WorkloadHistory], wanted: str, serving: ServingByUid
) -> Plan:
    """Plan the rollback to a version, for every workload that had it. Raises NotFound if none did."""
    found = [
        WayBack(history, revision)
        for history in histories
        if (revision := _of_version(history, wanted, serving[history.workload.uid].revisions))
    ]
    if not found:
        raise _unknown(ctx, app, histories, wanted)
    ways = [way for way in found if not runs(way.workload, way.to)]
    if not ways:
        return Plan(f"{app} already runs {wanted}", (), Risk.CHANGE)
    bad = any(way.to not in serving[way.workload.uid].revisions and not worked(way.history, way.to) for way in ways)
    notes = (Note(f"{wanted} did not work when it ran last.", Tone.WARN),) if bad else ()
    return _plan(ctx, app, ways, notes, restores=all(_is_last_good(way) for way in ways))


def undone_already(
    ctx: Context,
    app: str,
    moved: Sequence[WorkloadHistory],
    histories: Sequence[WorkloadHistory],
    serving: ServingByUid,
) -> Reply:
    """Ask what is meant where the newest change was an undo: to go further back, or to bring the change back."""
    left = [
        WayBack(history, version[-1])
        for history in moved
        for version in distinct(history.workload, history.revisions)[-2:-1]
    ]
    name = _named(ctx, app, moved[0].workload, alone=len(moved) == 1)
    now = _several(
        [title(way.history.now[-1], way.to.containers, _usual(way.workload)) for way in left if way.history.now]
        or [version_of(main_container(one.workload, app).image) for one in moved]
    )
    further = [
        WayBack(history, choice.to) for history in moved if isinstance(choice := choose_target(history), UndoTarget)
    ]
    further = [way for way in further if way not in left]
    makers = {maker.takes_back.action for history in moved if (maker := history.maker) and maker.takes_back}
    rest = [history.workload for history in histories if (maker := history.maker) and maker.id in makers]
    blockers = [note for history in moved for note in describe_blocker(serving[history.workload.uid])]
    notes = (*blockers, *(Note(f"{workload.label} still has that change.", Tone.WARN) for workload in rest))
    buttons = (
        *(Button(f"Undo {workload.label}", f"undo {workload.label} {ctx.at()}") for workload in rest),
        *((Button(f"Go back to {_versions(further)}", line_to(ctx, app, further)),) if further else ()),
        *((Button(f"Bring back {_versions(left)}", line_to(ctx, app, left)),) if left else ()),
    )
    return Reply(
        f"Already undone by {moved[0].rolled_back_by} {ago(moved[0].since, ctx.now)}: "
        f"{name} {'is set to' if blockers else 'runs'} {now}.",
        Tone.WAIT,
        (*notes, Buttons(tuple(button for button in buttons if button.line))),
    )


def describe_blocker(pods: Serving) -> tuple[Note, ...]:
    """Name the broken pod that a StatefulSet waits for, and say what to do about it."""
    return (Note(f"{pods.blocker.sentence} {pods.blocker.hint}", Tone.WARN),) if pods.blocker else ()


def taken_back(ways: Sequence[WayBack], *, restores: bool) -> TakenBack:
    """Return what the undo of a version takes back. What changes an image passes the gates of `deploy`."""
    makers = {maker.id for way in ways if (maker := way.history.maker) and not runs(way.workload, way.to)}
    left = tuple(revision.name for way in ways if not runs(way.workload, way.to) for revision in way.history.now)
    return TakenBack(makers.pop() if len(makers) == 1 else "", "" if restores else "deploy", left)


def line_to(ctx: Context, app: str, ways: Sequence[WayBack]) -> str:
    """Return the line that goes to these revisions; "" where one line cannot say them all."""
    if len(ways) == 1:
        name = _named(ctx, app, ways[0].workload, alone=True)
        return f'undo {name} --to "revision {ways[0].to.number}" {ctx.at()}'
    common = set.intersection(*({version_of(one.image) for one in way.to.containers} for way in ways))
    return f"undo {app} --to {quote(min(common))} {ctx.at()}" if common else ""


def line_from(ctx: Context, app: str, moved: Sequence[WorkloadHistory]) -> str:
    """Return the line that takes back the version that runs now; "" where these workloads have none in common."""
    common = set.intersection(*({version_of(one.image) for one in each.workload.containers} for each in moved))
    usual = version_of(main_container(moved[0].workload, app).image)
    version = usual if usual in common else min(common, default="")
    name = _named(ctx, app, moved[0].workload, alone=len(moved) == 1)
    return f"undo {name} --from {quote(version)} {ctx.at()}" if version else ""


def _named(ctx: Context, app: str, workload: Workload, *, alone: bool) -> str:
    """The app as the person said it, or the one workload of it that is meant."""
    return workload.label if alone and len(ctx.app.workloads) > 1 else app


def _plan(ctx: Context, app: str, ways: Sequence[WayBack], notes: tuple[Note, ...], *, restores: bool) -> Plan:
    for way in ways:
        not_paused(way.workload, f"rollout resume {way.workload.label} {ctx.at()}")
    name, to = _named(ctx, app, ways[0].workload, alone=len(ways) == 1), _versions(ways)
    return Plan(
        summary=f"Undo {name} to {to}",
        steps=tuple(restore(way.workload, way.to) for way in ways),
        risk=Risk.CHANGE,
        follow=tuple(Followed(way.workload.ref, version_title(way)) for way in ways),
        notes=(*notes, *(note for way in ways for note in change_warnings.undone(way.workload, way.to, ctx.prefix))),
        done=describe_success(f"{name} runs {to} again", f"{name} is set back to {to}", (way.workload for way in ways)),
        undo=_bring_back(ctx, app, ways),
        restores=restores,
        takes_back=taken_back(ways, restores=restores),
    )


def version_title(way: WayBack) -> str:
    """Return the version that a workload goes back to, with its container where it is not the app's own."""
    return title(way.to, way.workload.containers, _usual(way.workload))


def _usual(workload: Workload) -> Container | None:
    return obvious(workload, workload.name)


def _versions(ways: Sequence[WayBack]) -> str:
    return _several([version_title(way) for way in ways])


def _several(versions: Sequence[str]) -> str:
    """The versions as far as a headline has room for them."""
    different = dict.fromkeys(versions)
    return " and ".join(different) if len(different) <= _MOST_NAMED else f"{len(different)} earlier versions"


def _which(ctx: Context, app: str, known: WayBack, unobserved: WayBack) -> Reply:
    good, newer = version_title(known), version_title(unobserved)
    buttons = (
        Button(f"Go back to {good}", line_to(ctx, app, [known])),
        Button(f"Go back to {newer}", line_to(ctx, app, [unobserved])),
    )
    return Reply(
        f"Go back to {good} or to {newer}?",
        Tone.WAIT,
        (Note(f"{good} ran well. {newer} is newer, and nothing is recorded about how it ran."), Buttons(buttons)),
    )


def _ask_which_serving(
    ctx: Context, app: str, mixed: WorkloadHistory, moved: Sequence[WorkloadHistory], serving: ServingByUid
) -> Reply:
    uid = mixed.workload.uid
    buttons, versions = [], []
    for revision in serving[uid].revisions:
        version = version_title(WayBack(mixed, revision))
        if version in versions:  # the same image with other settings
            version = f"{version} (revision {revision.number})"
        versions.append(version)
        line = write_exact_line(ctx, app, moved, {**serving, uid: Serving((revision,))})
        buttons.append(Button(f"Go back to {version}", line))
    note = Note(f"Pods of {listed(versions)} serve {mixed.workload.label} side by side.")
    return Reply(f"Go back to {' or to '.join(versions)}?", Tone.WAIT, (note, Buttons(tuple(buttons))))


def _is_last_good(way: WayBack) -> bool:
    history = way.history
    choice = choose_target(history, (way.to,))
    return isinstance(choice, UndoTarget) and choice.known and not history.rolled_back_by


def _of_version(history: WorkloadHistory, wanted: str, serving: Sequence[Revision]) -> Revision | None:
    """The revision of a version (`v1`, a full image, `revision 3`): one that serves, else the newest that worked."""
    versions = [*serving, *(version[-1] for version in reversed(distinct(history.workload, history.revisions)))]
    numbered = [one for one in history.revisions if f"revision {one.number}" == wanted]
    usual = _usual(history.workload)
    named = [
        revision
        for only_usual in (True, False)
        for revision in versions
        for container in revision.containers
        if wanted in (version_of(container.image), container.image)
        and (not only_usual or (usual is not None and container.name == usual.name))
    ]
    found = numbered or [one for one in named if one in serving or worked(history, one)] or named
    return found[0] if found else None


def worked(history: WorkloadHistory, revision: Revision) -> bool:
    """Return whether a revision is not recorded as failed or stuck."""
    fate = last_fate(current_outcomes(history), revision.name)
    return fate is None or fate.fate.good


def _unknown(ctx: Context, app: str, histories: Sequence[WorkloadHistory], wanted: str) -> NotFound:
    ways = [
        WayBack(history, version[-1])
        for history in histories
        for version in reversed(distinct(history.workload, history.revisions))
        if not runs(history.workload, version[-1]) and worked(history, version[-1])
    ]
    choices = {version_title(way): line_to(ctx, app, [way]) for way in ways}
    return NotFound(
        f"{app} has no earlier version {wanted} in {ctx.place}.",
        hint=f"`history {app}` lists its revisions."
        if wanted.startswith("revision ")
        else f"`deploy {app} {quote(wanted)}` brings a version that it never had.",
        choices=[Choice(f"Go back to {name}", line) for name, line in choices.items()],
    )


def _sentence(ctx: Context, history: WorkloadHistory, choice: UndoTarget, *, alone: bool) -> str:
    sentence = words(choice, history.workload.containers, ctx.now, _usual(history.workload))
    return f"{sentence}." if alone else f"{history.workload.label}: {sentence}."


def _why_stay(history: WorkloadHistory, choice: NoUndoTarget) -> str:
    if choice.bad:
        bad = skipped_words(choice.bad, history.workload.containers, _usual(history.workload))
        return f"no earlier revision is known to be good ({bad})"
    return "there is no version before this one" if history.left else no_history(history.workload)


def _no_return(ctx: Context, history: WorkloadHistory, choice: NoUndoTarget) -> Refused:
    label = history.workload.label
    if not choice.bad and not keeps_history(history.workload):
        return Refused(
            f"{label} cannot go back: with `revisionHistoryLimit: 0` the cluster keeps no earlier version.",
            hint=f"Nothing was changed. `deploy {label} <version>` brings one back.",
            choices=[Choice("Choose a version", f"deploy {label} {ctx.at()}")],
        )
    return Refused(
        f"{label} cannot go back: {_why_stay(history, choice)}.",
        hint="You can still choose one of them." if choice.bad else "Nothing was changed.",
        choices=[
            Choice(
                f"Undo to {item.revision.number} anyway",
                f"rollout undo {label} --to {item.revision.number} {ctx.at()}",
            )
            for item in choice.bad
        ],
    )


def _bring_back(ctx: Context, app: str, ways: Sequence[WayBack]) -> str:
    """The line that undoes the undo; "" where that is known to be bad, or where one line cannot say it."""
    left = [
        WayBack(way.history, way.history.now[-1]) for way in ways if way.history.now and not runs(way.workload, way.to)
    ]
    well = all(worked(way.history, way.to) for way in left)
    if len(ways) > 1:
        well = well and all(way.workload.replicas and status(way.workload).rolled_out for way in ways)
    return line_to(ctx, app, left) if left and well else ""
