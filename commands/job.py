"""`job run | suspend | resume`: run a CronJob now, or stop and resume its schedule."""

from typing import Annotated

from bot.core.args import Arg, ChangeArgs, PlaceArgs
from bot.core.command import Context, action, create, get, list_, patch, watch
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.json_values import Json, get_path, get_text
from bot.core.objects.jobs import CRON_JOBS, build_manual_job
from bot.core.objects.lookup import suggest_similar_names
from bot.core.parsing.kind_words import CronJobName
from bot.core.plan import Absent, ClusterWrite, FollowTarget, ObjectRef, PatchType, Plan, Risk, Verb, expect_unchanged
from bot.core.reply import Note, Tone

_SUSPEND_PATH = "spec.suspend"
_READ_RIGHTS = (get("cronjobs.batch"), list_("cronjobs.batch"))


class JobRunArgs(ChangeArgs, PlaceArgs):
    """Run a CronJob now, and follow the run to its end."""

    cronjob: Annotated[CronJobName, Arg(help="the CronJob: `get cronjobs` lists them")]


class JobSuspendArgs(ChangeArgs, PlaceArgs):
    """Stop the schedule of a CronJob. A run that has started goes on."""

    cronjob: Annotated[CronJobName, Arg(help="the CronJob: `get cronjobs` lists them")]


class JobResumeArgs(ChangeArgs, PlaceArgs):
    """Let a suspended CronJob run on its schedule again."""

    cronjob: Annotated[CronJobName, Arg(help="the CronJob: `get cronjobs` lists them")]


@action(
    "job run",
    risk=Risk.CHANGE,
    needs=(*_READ_RIGHTS, get("jobs.batch"), create("jobs.batch"), list_("pods")),
    optional=(watch("jobs.batch"), list_("events")),
    examples=("job run nightly-report", "job run nightly-report -n shop"),
    group="Objects",
    keywords=(Keywords("{job}", ("run trigger start kick rerun",), rank=350),),
)
async def job_run(ctx: Context, args: JobRunArgs) -> Plan:
    ref, cron_job = await _read_cron_job(ctx, "job run", args.cronjob)
    run, body = build_manual_job(cron_job, ref, ctx.now)
    active = get_path(cron_job, "status.active")
    overlap_notes = (
        (Note(f"A run of {ref.name} is active already: this one runs beside it.", Tone.WARN),) if active else ()
    )
    return Plan(
        summary=f"Run {ref.name} now",
        steps=(ClusterWrite(run, Verb.CREATE, body, None, Absent()),),
        risk=Risk.CHANGE,
        follow=(FollowTarget(run),),
        notes=overlap_notes,
        done=f"{run.name} completed",
    )


@action(
    "job suspend",
    risk=Risk.CHANGE,
    needs=(*_READ_RIGHTS, patch("cronjobs.batch")),
    examples=("job suspend nightly",),
    group="Objects",
    keywords=(Keywords("{job}", ("suspend pause disable stop",), rank=360),),
)
async def job_suspend(ctx: Context, args: JobSuspendArgs) -> Plan:
    ref, cron_job = await _read_cron_job(ctx, "job suspend", args.cronjob)
    if get_text(cron_job, _SUSPEND_PATH) == "true":
        return Plan(f"{ref.name} is suspended already", (), Risk.CHANGE)
    return Plan(
        summary=f"Suspend {ref.name}",
        steps=(_build_suspend_write(ref, cron_job, suspended=True),),
        risk=Risk.CHANGE,
        done=f"{ref.name} is suspended: it does not run on its schedule",
        undo=f"job resume {ref.name} {ctx.at()}",
    )


@action(
    "job resume",
    risk=Risk.CHANGE,
    needs=(*_READ_RIGHTS, patch("cronjobs.batch")),
    examples=("job resume nightly",),
    group="Objects",
    keywords=(Keywords("{job}", ("resume unsuspend enable unpause",), rank=370),),
)
async def job_resume(ctx: Context, args: JobResumeArgs) -> Plan:
    ref, cron_job = await _read_cron_job(ctx, "job resume", args.cronjob)
    schedule = get_text(cron_job, "spec.schedule")
    if get_text(cron_job, _SUSPEND_PATH) != "true":
        return Plan(f"{ref.name} is not suspended: it runs at `{schedule}`", (), Risk.CHANGE)
    return Plan(
        summary=f"Resume {ref.name}",
        steps=(_build_suspend_write(ref, cron_job, suspended=False),),
        risk=Risk.CHANGE,
        notes=(Note("If it missed a run meanwhile, that starts at once."),),
        done=f"{ref.name} runs at `{schedule}` again",
        undo=f"job suspend {ref.name} {ctx.at()}",
    )


async def _read_cron_job(ctx: Context, command: str, name: str) -> tuple[ObjectRef, Json]:
    ref = CRON_JOBS.ref(ctx.place.cluster, ctx.place.namespace, name)
    try:
        return ref, await ctx.reader.objects.get(ref)
    except NotFound as error:
        raise await suggest_similar_names(
            ctx.reader, CRON_JOBS, ref.namespace, name, error, lambda other: f"{command} {other} {ctx.at()}"
        ) from error


def _build_suspend_write(ref: ObjectRef, cron_job: Json, *, suspended: bool) -> ClusterWrite:
    expects = expect_unchanged(str(get_path(cron_job, "metadata.uid")), cron_job, _SUSPEND_PATH)
    return ClusterWrite(ref, Verb.PATCH, {"spec": {"suspend": suspended}}, PatchType.MERGE, expects)
