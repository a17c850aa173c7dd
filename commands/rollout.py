"""`rollout undo | restart | pause | resume`: kubectl's changes of a rollout, with its semantics and its refusals."""

from collections.abc import Callable
from datetime import UTC
from typing import Annotated, Final

from bot.core.args import AppArgs, ChangeArgs, Opt
from bot.core.command import Context, action, get, patch
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import Choice, NotFound, Refused
from bot.core.json_values import Json, pick
from bot.core.ledger import last_fate
from bot.core.objects.revisions import RESTARTED_AT, current, matches
from bot.core.plan import Followed, Plan, Risk
from bot.core.reply import Note, Tone
from bot.core.rights import CHANGE_PODS, FIND, FOLLOW
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import only
from bot.core.rollouts.exact_undo import check_unchanged
from bot.core.rollouts.idle_workloads import describe_success
from bot.core.rollouts.rollback import no_history, not_paused, restore, wait_until_observed
from bot.core.rollouts.status import status
from bot.core.rollouts.undo_args import ExactUndos
from bot.core.rollouts.undo_target import previous
from bot.core.rollouts.undo_workloads import current_outcomes, workload_history
from bot.core.rollouts.version_undo import WayBack, taken_back, version_title
from bot.core.workload import Kind, Revision, Workload, patch_workload

_STAMP: Final = f'spec.template.metadata.annotations."{RESTARTED_AT}"'
_PAUSABLE: Final = tuple(kind.full_name for kind in Kind if kind.pausable)


class RolloutUndoArgs(ChangeArgs, AppArgs):
    """Go back to the revision before, or to a given one, as kubectl does."""

    to_revision: Annotated[
        int, Opt("--to", help="which revision (`rollout history` lists them); 0 is the one before", metavar="n", ge=0)
    ] = 0
    exactly: Annotated[ExactUndos, Opt(help="the pod template to leave; Undo sets it", metavar="id")] = ()


class RestartArgs(ChangeArgs, AppArgs):
    """Replace every pod, a few at a time."""


class PauseArgs(ChangeArgs, AppArgs):
    """Hold a Deployment's rollouts: changes wait until it is resumed."""


class ResumeArgs(ChangeArgs, AppArgs):
    """Let a paused Deployment roll out again."""


@action(
    "rollout undo",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("rollout undo myapp", "rollout undo deploy/myapp --to 12", "rollout undo sts/db --to-revision 3"),
    keywords=(Keywords("{app} --to-revision={revision}", ("undo revert rollback back",), rank=40),),
)
async def rollout_undo(ctx: Context, args: RolloutUndoArgs) -> Plan:
    """Choose as kubectl does: the given revision, else the second highest, whatever became of it."""
    wanted = f" --to {args.to_revision}" if args.to_revision else ""

    def line(app: str) -> str:
        return f"rollout undo {app}{wanted} {ctx.at()}"

    workload = await wait_until_observed(ctx.reader, only(ctx.app, ctx.app.workloads, line), line(str(args.app)))
    check_unchanged(str(args.app), args.exactly, [workload], ctx.at())
    history = await workload_history(ctx, workload)
    target = _target(workload, history.revisions, args.to_revision)
    not_paused(workload, f"rollout resume {workload.label} {ctx.at()}")
    if matches(workload, target):
        return Plan(
            f"{args.app}: skipped rollback (current template already matches revision {target.number})",
            (),
            Risk.CHANGE,
        )
    way = WayBack(history, target)
    version, stands = version_title(way), current(workload, history.revisions)
    fate = last_fate(current_outcomes(history), target.name)
    bad = fate is not None and not fate.fate.good
    return Plan(
        summary=f"Undo {args.app} to {version}",
        steps=(restore(workload, target),),
        risk=Risk.CHANGE,
        follow=(Followed(workload.ref, version),),
        notes=(
            *((Note(f"Revision {target.number} did not work when it ran last.", Tone.WARN),) if bad else ()),
            *change_warnings.undone(workload, target, ctx.prefix),
        ),
        done=describe_success(f"{args.app} runs {version} again", f"{args.app} is set back to {version}", [workload]),
        undo=f"rollout undo {workload.label} --to {stands.number} {ctx.at()}" if stands else "",
        takes_back=taken_back([way], restores=False),
    )


@action(
    "rollout restart",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("restart myapp", "rollout restart ds/agent on dev"),
    aliases=("restart",),
    synonyms=(
        "reboot",
        "bounce",
        "recycle",
        "redeploy",
        "reload",
        "kick",
        "kill",
        Synonyms(("start", "turn on"), rank=1),
    ),
    keywords=(Keywords("{app}", ("restart reboot bounce recycle cycle kick redeploy refresh",), rank=120),),
    fillers=("rolling",),
)
async def restart(ctx: Context, args: RestartArgs) -> Plan:
    """Stamp every pod template with the time, as `kubectl rollout restart` does, in UTC."""
    now = ctx.now.astimezone(UTC).strftime("%Y-%m-%dT%H:%M:%SZ")

    def refusal(workload: Workload) -> str:
        if workload.paused:
            return "can't restart paused deployment (run rollout resume first)"
        if pick(workload.manifest, _STAMP) == now:
            return (
                "if restart has already been triggered within the past second, please wait before attempting to "
                "trigger another"
            )
        return ""

    accepted, notes = _accepted(ctx, refusal, cure="rollout resume")
    body: Json = {"spec": {"template": {"metadata": {"annotations": {RESTARTED_AT: now}}}}}
    return Plan(
        summary=f"Restart {args.app}",
        steps=tuple(patch_workload(workload, body, "spec.paused", _STAMP) for workload in accepted),
        risk=Risk.CHANGE,
        follow=tuple(Followed(workload.ref) for workload in accepted),
        notes=(*notes, *(note for workload in accepted for note in change_warnings.held(workload, ctx.prefix))),
        done=describe_success(f"{args.app} restarted", f"The restart of {args.app} is saved", accepted),
    )


@action(
    "rollout pause",
    risk=Risk.CHANGE,
    needs=(*FIND, *map(get, _PAUSABLE), *map(patch, _PAUSABLE)),
    examples=("rollout pause myapp", "rollout pause deploy/myapp in shop"),
    synonyms=("pause", "hold", Synonyms(("stop", "shut down", "turn off", "halt"), rank=1)),
    keywords=(
        Keywords("{app}", ("pause", ("halt stop hold abort cancel", "rollout deploy deployment release")), rank=200),
    ),
)
async def pause(ctx: Context, args: PauseArgs) -> Plan:
    def refusal(workload: Workload) -> str:
        if not workload.kind.pausable:
            return "pausing is not supported"
        return "is already paused" if workload.paused else ""

    accepted, notes = _accepted(ctx, refusal, cure="rollout resume")
    return Plan(
        summary=f"Pause {args.app}",
        steps=tuple(patch_workload(workload, {"spec": {"paused": True}}, "spec.paused") for workload in accepted),
        risk=Risk.CHANGE,
        notes=notes,
        done=f"{args.app} is paused: changes of its pods wait until it is resumed",
        undo=f"rollout resume {args.app} {ctx.at()}",
    )


@action(
    "rollout resume",
    risk=Risk.CHANGE,
    needs=(*FOLLOW, *map(patch, _PAUSABLE)),
    examples=("rollout resume myapp", "rollout resume deploy/myapp in shop"),
    synonyms=("resume", "unpause", "continue", "start", "turn on"),
    keywords=(Keywords("{app}", ("resume unpause continue",), rank=210),),
)
async def resume(ctx: Context, args: ResumeArgs) -> Plan:
    def refusal(workload: Workload) -> str:
        if not workload.kind.pausable:
            return "resuming is not supported"
        return "" if workload.paused else "is not paused"

    accepted, notes = _accepted(ctx, refusal, cure="")
    # kubectl's patch: `paused: false` is the default and is left out, so the two-way diff removes the field.
    return Plan(
        summary=f"Resume {args.app}",
        # The template is what it rolls out: an approval does not hold for another one.
        steps=tuple(
            patch_workload(workload, {"spec": {"paused": None}}, "spec.paused", "spec.template")
            for workload in accepted
        ),
        risk=Risk.CHANGE,
        follow=tuple(Followed(workload.ref) for workload in accepted),
        notes=notes,
        done=describe_success(f"{args.app} is resumed and rolled out", f"{args.app} is resumed", accepted),
        undo=_unresume(ctx, args, accepted),
    )


def _unresume(ctx: Context, args: ResumeArgs, resumed: tuple[Workload, ...]) -> str:
    """Return the undo line for a resume: roll back the version that it releases, or pause again if there is none."""
    waited = any(not status(workload).rolled_out for workload in resumed)
    return f"{'undo' if waited else 'rollout pause'} {args.app} {ctx.at()}"


def _target(workload: Workload, revisions: tuple[Revision, ...], number: int) -> Revision:
    """Raises kubectl's refusals."""
    if number:
        found = next((revision for revision in revisions if revision.number == number), None)
        if found is None:
            known = ", ".join(str(revision.number) for revision in revisions)
            raise NotFound(
                f"{workload.label}: unable to find specified revision {number} in history.",
                hint=f"The history holds {known}." if known else "The history is empty.",
            )
        return found
    target = previous(revisions)
    if target is None:
        raise Refused(f"{workload.label}: {no_history(workload)}.", hint="Nothing was changed.")
    return target


def _accepted(
    ctx: Context, refusal: Callable[[Workload], str], *, cure: str
) -> tuple[tuple[Workload, ...], tuple[Note, ...]]:
    """The workloads that may be changed, and a note for each that may not, in kubectl's words.

    As with kubectl, one refusal does not stop the others. Where none is left it is raised; `cure` is the command that
    would help, where the reason is that the Deployment is paused.
    """
    refusals = [(workload, refusal(workload)) for workload in ctx.app.workloads]
    accepted = tuple(workload for workload, why in refusals if not why)
    sentences = [f'{workload.kind.full_name} "{workload.name}" {why}' for workload, why in refusals if why]
    if not accepted:
        paused = [workload.label for workload, _ in refusals if workload.paused]
        raise Refused(
            f"{'; '.join(sentences)}.",
            hint="Nothing was changed.",
            choices=[Choice(f"Resume {label}", f"{cure} {label} {ctx.at()}") for label in paused if cure],
        )
    return accepted, tuple(Note(f"Left alone: {sentence}.", Tone.WARN) for sentence in sentences)
