"""`ack`: say that you take care of an alert."""

from typing import Annotated, ClassVar

from bot.core.alerts.incident import Incident
from bot.core.alerts.settings import Acknowledgement, drop, put
from bot.core.args import AppRef, Arg, ChangeArgs, Opt, PlaceArgs
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.plan import Plan, Risk
from bot.core.reply import Note
from bot.core.rights import FIND


class AckArgs(ChangeArgs, PlaceArgs):
    """Say that you take care of an alert: its message shows it, and no one is reminded of it any more."""

    names_incident: ClassVar[bool] = True

    app: Annotated[AppRef, Arg(help="the alert's id as its message and `alerts` show it, or its app", metavar="alert")]
    off: Annotated[bool, Opt(help="remove your acknowledgement")] = False


@action(
    "ack",
    risk=Risk.LOW,
    needs=FIND,
    examples=("ack 3fa91c", "ack myapp", "ack 3fa91c --off"),
    keywords=(
        Keywords(
            "{app} [--reason={rest}]",
            ("ack acknowledge mine", ("look", "into"), ("take", "care alert"), ("im it", "on"), ("got", "it")),
            rank=460,
        ),
        Keywords(
            "{id} [--reason={rest}]",
            ("ack acknowledge mine", ("look", "into"), ("take", "care alert"), ("im it", "on"), ("got", "it")),
            rank=470,
        ),
    ),
)
async def ack(ctx: Context, args: AckArgs) -> Plan:
    incidents = await open_incidents(ctx)
    names = " and ".join(one.about.label for one in incidents)
    known = {one.id: one for one in await ctx.alerts.settings() if isinstance(one, Acknowledgement)}
    before = [known[one.id] for one in incidents if one.id in known]
    if args.off:
        return Plan(
            summary=f"Leave the alert of {names} to others" if before else f"No one takes care of {names}",
            steps=tuple(drop(one) for one in before),
            risk=Risk.LOW,
            notes=_whose(ctx, before),
            done=f"No one takes care of {names} now",
            undo=f"ack {args.app} {ctx.at()}",
        )
    new = [one for one in incidents if one.id not in known or known[one.id].owner.id != ctx.actor.id]
    return Plan(
        summary=f"Take care of {names}" if new else f"You take care of {names} already",
        steps=tuple(
            put(Acknowledgement(one.id, one.about.place, ctx.actor, ctx.now), known.get(one.id)) for one in new
        ),
        risk=Risk.LOW,
        notes=_whose(ctx, before),
        done=f"You take care of {names}",
        undo=f"ack {args.app} --off {ctx.at()}",
    )


async def open_incidents(ctx: Context) -> tuple[Incident, ...]:
    """Return the incident that a line names, or those of its app. Raises NotFound where none of them is open."""
    if ctx.incident is not None:
        if ctx.incident.resolved is not None:
            raise NotFound(f"{ctx.incident.about.label} has recovered: this alert is over.")
        return (ctx.incident,)
    labels = {workload.label for workload in ctx.app.workloads}
    found = tuple(
        one
        for one in (await ctx.alerts.state(ctx.place.cluster)).incidents
        if one.resolved is None and one.about.place == ctx.place and one.about.label in labels
    )
    if not found:
        raise NotFound(f"{ctx.app.name} has no open alert in {ctx.place}.", hint="`alerts` lists those that are open.")
    return found


def _whose(ctx: Context, before: list[Acknowledgement]) -> tuple[Note, ...]:
    others = sorted({f"@{one.owner.name}" for one in before if one.owner.id != ctx.actor.id})
    return (Note(f"{' and '.join(others)} took care of it until now."),) if others else ()
