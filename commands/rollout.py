"""`rollout undo | restart | pause | resume`: kubectl's changes of a rollout, with its semantics and its refusals."""

from collections.abc import Callable
from datetime import UTC
from typing import Annotated, Final

from bot.core.args import AppArgs, ChangeArgs, Opt
from bot.core.command import Context, action, get, patch
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import Choice, NotFound, Refused
from bot.core.json_values import Json, get_path
from bot.core.ledger import find_last_revision_record
from bot.core.objects.revisions import RESTARTED_AT, find_current_revision, has_same_template
from bot.core.plan import FollowTarget, Plan, Risk
from bot.core.reply import Note, Tone
from bot.core.rights import CHANGE_PODS, FIND, FOLLOW
from bot.core.rollouts import change_warnings
from bot.core.rollouts.deploy_targets import choose_workload
from bot.core.rollouts.idle_workloads import describe_success
from bot.core.rollouts.status import compute_rollout_status
from bot.core.undo.arguments import ExactUndos
from bot.core.undo.exact_option import check_unchanged
from bot.core.undo.rollback import build_rollback_write, describe_missing_history, refuse_if_paused, wait_until_observed
from bot.core.undo.target_revision import find_previous_revision
from bot.core.undo.version_undo import RollbackTarget, build_undo_info, name_target_version
from bot.core.undo.workload_history import list_current_outcomes, read_workload_history
from bot.core.workload import Revision, Workload, WorkloadKind, patch_workload

_RESTARTED_AT_PATH: Final = f'spec.template.metadata.annotations."{RESTARTED_AT}"'
_PAUSABLE: Final = tuple(kind.full_name for kind in WorkloadKind if kind.pausable)


class RolloutUndoArgs(ChangeArgs, AppArgs):
    """Go back to the revision before, or to a given one, as kubectl does."""

    to_revision: Annotated[
        int, Opt("--to", help="which revision (`rollout history` lists them); 0 is the one before", metavar="n", ge=0)
    ] = 0
    exactly: Annotated[
        ExactUndos, Opt(help="the pod template to leave; Undo sets it", metavar="id", in_form=False)
    ] = ()


class RestartArgs(ChangeArgs, AppArgs):
    """Replace every pod, a few at a time."""


class RolloutPauseArgs(ChangeArgs, AppArgs):
    """Hold a Deployment's rollouts: changes wait until it is resumed."""


class RolloutResumeArgs(ChangeArgs, AppArgs):
    """Let a paused Deployment roll out again."""


@action(
    "rollout undo",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("rollout undo myapp", "rollout undo deploy/myapp --to 12", "rollout undo sts/db --to-revision 3"),
    group="Release",
    keywords=(Keywords("{app} --to-revision={revision}", ("undo revert rollback back",), rank=40),),
)
async def rollout_undo(ctx: Context, args: RolloutUndoArgs) -> Plan:
    """Choose as kubectl does: the given revision, else the second highest, whatever became of it."""
    revision_option = f" --to {args.to_revision}" if args.to_revision else ""

    def build_line(app: str) -> str:
        return f"rollout undo {app}{revision_option} {ctx.at()}"

    workload = await wait_until_observed(
        ctx.reader, choose_workload(ctx.app, ctx.app.workloads, build_line), build_line(str(args.app))
    )
    check_unchanged(str(args.app), args.exactly, [workload], ctx.at())
    history = await read_workload_history(ctx, workload)
    target = _select_revision(workload, history.revisions, args.to_revision)
    refuse_if_paused(workload, f"rollout resume {workload.label} {ctx.at()}")
    if has_same_template(workload, target):
        return Plan(
            f"{args.app}: skipped rollback (current template already matches revision {target.number})",
            (),
            Risk.CHANGE,
        )
    rollback = RollbackTarget(history, target)
    version, current_revision = name_target_version(rollback), find_current_revision(workload, history.revisions)
    record = find_last_revision_record(list_current_outcomes(history), target.name)
    failed_before = record is not None and not record.outcome.is_good
    return Plan(
        summary=f"Undo {args.app} to {version}",
        steps=(build_rollback_write(workload, target),),
        risk=Risk.CHANGE,
        follow=(FollowTarget(workload.ref, version),),
        notes=(
            *((Note(f"Revision {target.number} did not work when it ran last.", Tone.WARN),) if failed_before else ()),
            *change_warnings.warn_of_undo(workload, target, ctx.prefix),
        ),
        done=describe_success(f"{args.app} runs {version} again", f"{args.app} is set back to {version}", [workload]),
        undo=f"rollout undo {workload.label} --to {current_revision.number} {ctx.at()}" if current_revision else "",
        undoes=build_undo_info([rollback], restores=False),
    )


@action(
    "rollout restart",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("restart myapp", "rollout restart ds/agent on dev"),
    aliases=("restart",),
    group="Release",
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

    def explain_refusal(workload: Workload) -> str:
        if workload.paused:
            return "can't restart paused deployment (run rollout resume first)"
        if get_path(workload.manifest, _RESTARTED_AT_PATH) == now:
            return (
                "if restart has already been triggered within the past second, please wait before attempting to "
                "trigger another"
            )
        return ""

    accepted, notes = _split_refused_workloads(ctx, explain_refusal, fix_command="rollout resume")
    body: Json = {"spec": {"template": {"metadata": {"annotations": {RESTARTED_AT: now}}}}}
    return Plan(
        summary=f"Restart {args.app}",
        steps=tuple(patch_workload(workload, body, "spec.paused", _RESTARTED_AT_PATH) for workload in accepted),
        risk=Risk.CHANGE,
        follow=tuple(FollowTarget(workload.ref) for workload in accepted),
        notes=(
            *notes,
            *(note for workload in accepted for note in change_warnings.warn_of_held_rollout(workload, ctx.prefix)),
        ),
        done=describe_success(f"{args.app} restarted", f"The restart of {args.app} is saved", accepted),
    )


@action(
    "rollout pause",
    risk=Risk.CHANGE,
    needs=(*FIND, *map(get, _PAUSABLE), *map(patch, _PAUSABLE)),
    examples=("rollout pause myapp", "rollout pause deploy/myapp in shop"),
    group="Release",
    synonyms=("pause", "hold", Synonyms(("stop", "shut down", "turn off", "halt"), rank=1)),
    keywords=(
        Keywords("{app}", ("pause", ("halt stop hold abort cancel", "rollout deploy deployment release")), rank=200),
    ),
)
async def pause(ctx: Context, args: RolloutPauseArgs) -> Plan:
    def explain_refusal(workload: Workload) -> str:
        if not workload.kind.pausable:
            return "pausing is not supported"
        return "is already paused" if workload.paused else ""

    accepted, notes = _split_refused_workloads(ctx, explain_refusal, fix_command="rollout resume")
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
    group="Release",
    synonyms=("resume", "unpause", "continue", "start", "turn on"),
    keywords=(Keywords("{app}", ("resume unpause continue",), rank=210),),
)
async def resume(ctx: Context, args: RolloutResumeArgs) -> Plan:
    def explain_refusal(workload: Workload) -> str:
        if not workload.kind.pausable:
            return "resuming is not supported"
        return "" if workload.paused else "is not paused"

    accepted, notes = _split_refused_workloads(ctx, explain_refusal, fix_command="")
    # kubectl's patch: `paused: false` is the default and is left out, so the two-way diff removes the field.
    return Plan(
        summary=f"Resume {args.app}",
        # The template is what it rolls out: an approval does not hold for another one.
        steps=tuple(
            patch_workload(workload, {"spec": {"paused": None}}, "spec.paused", "spec.template")
            for workload in accepted
        ),
        risk=Risk.CHANGE,
        follow=tuple(FollowTarget(workload.ref) for workload in accepted),
        notes=notes,
        done=describe_success(f"{args.app} is resumed and rolled out", f"{args.app} is resumed", accepted),
        undo=_build_resume_undo_line(ctx, args, accepted),
    )


def _build_resume_undo_line(ctx: Context, args: RolloutResumeArgs, resumed: tuple[Workload, ...]) -> str:
    """Return the undo line for a resume: roll back the version that it releases, or pause again if there is none."""
    waited = any(not compute_rollout_status(workload).rolled_out for workload in resumed)
    return f"{'undo' if waited else 'rollout pause'} {args.app} {ctx.at()}"


def _select_revision(workload: Workload, revisions: tuple[Revision, ...], number: int) -> Revision:
    """Raises kubectl's refusals."""
    if number:
        requested = next((revision for revision in revisions if revision.number == number), None)
        if requested is None:
            numbers = ", ".join(str(revision.number) for revision in revisions)
            raise NotFound(
                f"{workload.label}: unable to find specified revision {number} in history.",
                hint=f"The history holds {numbers}." if numbers else "The history is empty.",
            )
        return requested
    target = find_previous_revision(revisions)
    if target is None:
        raise Refused(f"{workload.label}: {describe_missing_history(workload)}.", hint="Nothing was changed.")
    return target


def _split_refused_workloads(
    ctx: Context, explain_refusal: Callable[[Workload], str], *, fix_command: str
) -> tuple[tuple[Workload, ...], tuple[Note, ...]]:
    """The workloads that may be changed, and a note for each that may not, in kubectl's words.

    As with kubectl, one refusal does not stop the others. Where none is left it is raised; `fix_command` is the command
    that would help, where the reason is that the Deployment is paused.
    """
    refusals = [(workload, explain_refusal(workload)) for workload in ctx.app.workloads]
    accepted = tuple(workload for workload, reason in refusals if not reason)
    sentences = [f'{workload.kind.full_name} "{workload.name}" {reason}' for workload, reason in refusals if reason]
    if not accepted:
        paused = [workload.label for workload, _ in refusals if workload.paused]
        raise Refused(
            f"{'; '.join(sentences)}.",
            hint="Nothing was changed.",
            choices=[Choice(f"Resume {label}", f"{fix_command} {label} {ctx.at()}") for label in paused if fix_command],
        )
    return accepted, tuple(Note(f"Left alone: {sentence}.", Tone.WARN) for sentence in sentences)
