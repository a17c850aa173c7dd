"""`silence` and `unsilence`: no new alerts of an app, an alert's cause or a whole place, for a while."""

from collections.abc import Iterable
from datetime import timedelta
from typing import Annotated, ClassVar, Final

from bot.core.alerts.incident import AlertSubject
from bot.core.alerts.settings import Silence, build_delete_write, build_put_write, build_setting_id
from bot.core.alerts.silence_arguments import SilenceArgs
from bot.core.args import ANY_OWNER, AppRef, Arg, ChangeArgs, Opt, WidePlaceArgs
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.errors import Choice, NotFound, UsageError
from bot.core.lock_messages import format_lock_place
from bot.core.plan import EVERY_APP, Effect, Plan, Risk
from bot.core.reply import Note
from bot.core.rights import FIND, FIND_OWNERS
from bot.core.text.calendar import format_duration, format_time, parse_zone

_MAX_DURATION: Final = timedelta(days=30)


class UnsilenceArgs(ChangeArgs, WidePlaceArgs):
    """End a silence: of an app, of what an alert is about, or of a whole place."""

    names_incident: ClassVar[bool] = True
    names_owner: ClassVar[bool] = True

    app: Annotated[
        AppRef | None, ANY_OWNER, Arg(help="what was silenced; without it, the whole place", metavar="app")
    ] = None
    id: Annotated[
        str, Opt(help="which one, where no app names it: `alerts` has a button for each", excludes=("app",))
    ] = ""


@action(
    "silence",
    risk=Risk.LOW,
    needs=FIND,
    optional=FIND_OWNERS,
    examples=("silence 2h", 'silence 2h "database migration" for myapp', "silence 3fa91c 30m", "silence 1d in shop"),
    group="Monitoring",
    keywords=(
        Keywords(
            "[{id}] {span} [--app={app}]",
            ("mute snooze silence quiet suppress ignore", ("shut", "up"), ("stop", "alert page")),
            rank=450,
        ),
    ),
)
async def silence(ctx: Context, args: SilenceArgs) -> Plan:
    """Incidents of it are still found and counted: `alerts` and digests show them."""
    (length,) = args.length
    if length > _MAX_DURATION:
        raise UsageError("A silence lasts 30d at most.", hint="Repeat the command later to extend it.", field="length")
    existing = {setting.id: setting for setting in await ctx.alerts.list_settings() if isinstance(setting, Silence)}
    until = ctx.now + length
    new = [
        Silence(_build_silence_id(subject), subject.place, ctx.actor, ctx.now, until, subject.label, args.reason)
        for subject in _resolve_subjects(ctx)
    ]
    description = _describe_silenced(ctx, new)
    others = sorted(
        {f"@{existing[silence.id].owner.name}" for silence in new if silence.id in existing} - {f"@{ctx.actor.name}"}
    )
    risk = Risk.LOW if all(silence.label for silence in new) else Risk.CHANGE
    return Plan(
        summary=f"Post no new alerts of {description} for {format_duration(length)}",
        steps=tuple(build_put_write(silence, existing.get(silence.id)) for silence in new),
        risk=risk,
        effects=_list_effects(new, risk),
        notes=(Note(f"This replaces the silence of {' and '.join(others)}."),) if others else (),
        done=f"No new alerts of {description} until {format_time(until, parse_zone(ctx.zone or 'UTC'), ctx.now)}",
        undo=build_unsilence_line(new[0])
        if ctx.incident
        else f"unsilence{f' {args.app}' if args.app else ''}{format_lock_place(ctx.place)}",
    )


@action(
    "unsilence",
    risk=Risk.LOW,
    needs=FIND,
    optional=FIND_OWNERS,
    examples=("unsilence myapp", "unsilence 3fa91c", "unsilence in shop"),
    group="Monitoring",
    keywords=(
        Keywords("[{app}]", ("unmute unsilence unsnooze", ("silence mute", "end lift remove cancel stop")), rank=440),
    ),
)
async def unsilence(ctx: Context, args: UnsilenceArgs) -> Plan:
    """End a silence. Problems that still exist are reported at once."""
    silences = [setting for setting in await ctx.alerts.list_settings() if isinstance(setting, Silence)]
    place_silences = [silence for silence in silences if silence.place == ctx.place]
    names = {args.id} if args.id else {_build_silence_id(subject) for subject in _resolve_subjects(ctx)}
    ended = [silence for silence in place_silences if silence.id in names]
    if not ended:
        choices = [
            Choice(silence.label or f"all of {silence.place}", build_unsilence_line(silence))
            for silence in place_silences
        ]
        hint = "There are other silences: which do you mean?" if choices else "`alerts` lists the silences."
        raise NotFound("This is not silenced.", hint=hint, choices=choices)
    return Plan(
        summary=f"Post alerts of {_describe_silenced(ctx, ended)} again",
        steps=tuple(map(build_delete_write, ended)),
        risk=Risk.LOW,
        effects=_list_effects(ended, Risk.LOW),
        notes=tuple(
            Note(f"@{silence.owner.name} silenced it{f': {silence.reason}' if silence.reason else '.'}")
            for silence in ended
            if silence.owner.id != ctx.actor.id
        ),
        done=f"Alerts of {_describe_silenced(ctx, ended)} are posted again",
    )


def build_unsilence_line(entry: Silence) -> str:
    """Return the line that ends a silence."""
    return f"unsilence --id {entry.id}{format_lock_place(entry.place)}"


def _resolve_subjects(ctx: Context) -> tuple[AlertSubject, ...]:
    """Return what a line refers to: an incident's object, the workloads of an app, or the whole place."""
    if ctx.incident is not None:
        return (ctx.incident.subject,)
    return tuple(AlertSubject(ctx.place, label) for label in ctx.subject_labels or ("",))


def _list_effects(silences: Iterable[Silence], risk: Risk) -> tuple[Effect, ...]:
    """Return whose alerts the silences are about: those of a whole place are every app's."""
    return tuple(Effect(entry.place, (entry.label.rpartition("/")[2] or EVERY_APP,), risk) for entry in silences)


def _build_silence_id(subject: AlertSubject) -> str:
    return build_setting_id("silence", str(subject.place), subject.label)


def _describe_silenced(ctx: Context, silences: Iterable[Silence]) -> str:
    return " and ".join(silence.label for silence in silences if silence.label) or f"all of {ctx.place}"


# Former names, which command files may import.
unsilence_line = build_unsilence_line
