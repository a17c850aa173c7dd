"""`job run | suspend | resume`: run a CronJob now, or stop and resume its schedule."""

from typing import Annotated

from bot.core.args import Arg, ChangeArgs, PlaceArgs
from bot.core.command import Context, action, create, get, list_, patch, watch
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.json_values import Json, pick, text
from bot.core.objects.jobs import CRON_JOBS, run_of
from bot.core.objects.lookup import not_found
from bot.core.parsing.kind_words import CronJobName
from bot.core.plan import Absent, ClusterWrite, Followed, ObjectRef, PatchType, Plan, Risk, Verb, same
from bot.core.reply import Note, Tone

_PATH = "spec.suspend"
_READ = (get("cronjobs.batch"), list_("cronjobs.batch"))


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
    needs=(*_READ, get("jobs.batch"), create("jobs.batch"), list_("pods")),
    optional=(watch("jobs.batch"), list_("events")),
    examples=("job run nightly-report", "job run nightly-report -n shop"),
    keywords=(Keywords("{job}", ("run trigger start kick rerun",), rank=350),),
)
async def job_run(ctx: Context, args: JobRunArgs) -> Plan:
    ref, cron_job = await _read(ctx, "job run", args.cronjob)
    run, body = run_of(cron_job, ref, ctx.now)
    active = pick(cron_job, "status.active")
    beside = (Note(f"A run of {ref.name} is active already: this one runs beside it.", Tone.WARN),) if active else ()
    return Plan(
        summary=f"Run {ref.name} now",
        steps=(ClusterWrite(run, Verb.CREATE, body, None, Absent()),),
        risk=Risk.CHANGE,
        follow=(Followed(run),),
        notes=beside,
        done=f"{run.name} completed",
    )


@action(
    "job suspend",
    risk=Risk.CHANGE,
    needs=(*_READ, patch("cronjobs.batch")),
    examples=("job suspend nightly",),
    keywords=(Keywords("{job}", ("suspend pause disable stop",), rank=360),),
)
async def job_suspend(ctx: Context, args: JobSuspendArgs) -> Plan:
    ref, cron_job = await _read(ctx, "job suspend", args.cronjob)
    if text(cron_job, _PATH) == "true":
        return Plan(f"{ref.name} is suspended already", (), Risk.CHANGE)
    return Plan(
        summary=f"Suspend {ref.name}",
        steps=(_write(ref, cron_job, suspended=True),),
        risk=Risk.CHANGE,
        done=f"{ref.name} is suspended: it does not run on its schedule",
        undo=f"job resume {ref.name} {ctx.at()}",
    )


@action(
    "job resume",
    risk=Risk.CHANGE,
    needs=(*_READ, patch("cronjobs.batch")),
    examples=("job resume nightly",),
    keywords=(Keywords("{job}", ("resume unsuspend enable unpause",), rank=370),),
)
async def job_resume(ctx: Context, args: JobResumeArgs) -> Plan:
    ref, cron_job = await _read(ctx, "job resume", args.cronjob)
    schedule = text(cron_job, "spec.schedule")
    if text(cron_job, _PATH) != "true":
        return Plan(f"{ref.name} is not suspended: it runs at `{schedule}`", (), Risk.CHANGE)
    return Plan(
        summary=f"Resume {ref.name}",
        steps=(_write(ref, cron_job, suspended=False),),
        risk=Risk.CHANGE,
        notes=(Note("If it missed a run meanwhile, that starts at once."),),
        done=f"{ref.name} runs at `{schedule}` again",
        undo=f"job suspend {ref.name} {ctx.at()}",
    )


async def _read(ctx: Context, command: str, name: str) -> tuple[ObjectRef, Json]:
    ref = CRON_JOBS.ref(ctx.place.cluster, ctx.place.namespace, name)
    try:
        return ref, await ctx.reader.objects.get(ref)
    except NotFound as error:
        raise await not_found(
            ctx.reader, CRON_JOBS, ref.namespace, name, error, lambda other: f"{command} {other} {ctx.at()}"
        ) from error


def _write(ref: ObjectRef, cron_job: Json, *, suspended: bool) -> ClusterWrite:
    expects = same(str(pick(cron_job, "metadata.uid")), cron_job, _PATH)
    return ClusterWrite(ref, Verb.PATCH, {"spec": {"suspend": suspended}}, PatchType.MERGE, expects)
