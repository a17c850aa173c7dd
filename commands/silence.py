"""`silence` and `unsilence`: no new alerts of an app, an alert's cause or a whole place, for a while."""

from collections.abc import Iterable
from datetime import timedelta
from typing import Annotated, ClassVar, Final

from bot.core.alerts.incident import About
from bot.core.alerts.settings import Silence, drop, put, setting_id
from bot.core.args import AppRef, Arg, ChangeArgs, Opt, WidePlaceArgs
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.errors import Choice, NotFound, UsageError
from bot.core.health.alerting.arguments import SilenceArgs
from bot.core.lock_messages import at
from bot.core.plan import EVERY_APP, Effect, Plan, Risk
from bot.core.reply import Note
from bot.core.rights import FIND
from bot.core.text.calendar import format_time, lasting, zone_named

_LONGEST: Final = timedelta(days=30)


class UnsilenceArgs(ChangeArgs, WidePlaceArgs):
    """End a silence: of an app, of what an alert is about, or of a whole place."""

    names_incident: ClassVar[bool] = True

    app: Annotated[AppRef | None, Arg(help="what was silenced; without it, the whole place", metavar="app")] = None
    id: Annotated[
        str, Opt(help="which one, where no app names it: `alerts` has a button for each", excludes=("app",))
    ] = ""


@action(
    "silence",
    risk=Risk.LOW,
    needs=FIND,
    examples=("silence 2h", 'silence 2h "database migration" for myapp', "silence 3fa91c 30m", "silence 1d in shop"),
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
    if length > _LONGEST:
        raise UsageError("A silence lasts 30d at most.", hint="Repeat the command later to extend it.", field="length")
    known = {one.id: one for one in await ctx.alerts.settings() if isinstance(one, Silence)}
    until = ctx.now + length
    new = [
        Silence(_name(about), about.place, ctx.actor, ctx.now, until, about.label, args.reason) for about in _meant(ctx)
    ]
    what = _words(ctx, new)
    others = sorted({f"@{known[one.id].owner.name}" for one in new if one.id in known} - {f"@{ctx.actor.name}"})
    risk = Risk.LOW if all(one.label for one in new) else Risk.CHANGE
    return Plan(
        summary=f"Post no new alerts of {what} for {lasting(length)}",
        steps=tuple(put(one, known.get(one.id)) for one in new),
        risk=risk,
        effects=_list_effects(new, risk),
        notes=(Note(f"This replaces the silence of {' and '.join(others)}."),) if others else (),
        done=f"No new alerts of {what} until {format_time(until, zone_named(ctx.zone or 'UTC'), ctx.now)}",
        undo=f"unsilence{f' {args.app}' if args.app else ''}{at(ctx.place)}",
    )


@action(
    "unsilence",
    risk=Risk.LOW,
    needs=FIND,
    examples=("unsilence myapp", "unsilence 3fa91c", "unsilence in shop"),
    keywords=(
        Keywords("[{app}]", ("unmute unsilence unsnooze", ("silence mute", "end lift remove cancel stop")), rank=440),
    ),
)
async def unsilence(ctx: Context, args: UnsilenceArgs) -> Plan:
    """End a silence. Problems that still exist are reported at once."""
    silences = [one for one in await ctx.alerts.settings() if isinstance(one, Silence)]
    here = [one for one in silences if one.place == ctx.place]
    names = {args.id} if args.id else {_name(about) for about in _meant(ctx)}
    ended = [one for one in here if one.id in names]
    if not ended:
        choices = [Choice(one.label or f"all of {one.place}", unsilence_line(one)) for one in here]
        hint = "There are other silences: which do you mean?" if choices else "`alerts` lists the silences."
        raise NotFound("This is not silenced.", hint=hint, choices=choices)
    return Plan(
        summary=f"Post alerts of {_words(ctx, ended)} again",
        steps=tuple(map(drop, ended)),
        risk=Risk.LOW,
        effects=_list_effects(ended, Risk.LOW),
        notes=tuple(
            Note(f"@{one.owner.name} silenced it{f': {one.reason}' if one.reason else '.'}")
            for one in ended
            if one.owner.id != ctx.actor.id
        ),
        done=f"Alerts of {_words(ctx, ended)} are posted again",
    )


def unsilence_line(one: Silence) -> str:
    """Return the line that ends a silence."""
    return f"unsilence --id {one.id}{at(one.place)}"


def _meant(ctx: Context) -> tuple[About, ...]:
    """Return what a line refers to: an incident's object, the workloads of an app, or the whole place."""
    if ctx.incident is not None:
        return (ctx.incident.about,)
    if ctx.target is not None:
        return tuple(About(ctx.place, workload.label) for workload in ctx.target.workloads)
    return (About(ctx.place, ""),)


def _list_effects(silences: Iterable[Silence], risk: Risk) -> tuple[Effect, ...]:
    """Return whose alerts the silences are about: those of a whole place are every app's."""
    return tuple(Effect(found.place, (found.label.rpartition("/")[2] or EVERY_APP,), risk) for found in silences)


def _name(about: About) -> str:
    return setting_id("silence", str(about.place), about.label)


def _words(ctx: Context, silences: Iterable[Silence]) -> str:
    return " and ".join(one.label for one in silences if one.label) or f"all of {ctx.place}"
