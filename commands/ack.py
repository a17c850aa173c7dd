"""`ack`: say that you take care of an alert."""

from typing import Annotated, ClassVar

from bot.core.alerts.incident import AlertSubject, Incident
from bot.core.alerts.permissions import may_read_all
from bot.core.alerts.settings import Acknowledgement, build_delete_write, build_put_write, find_acknowledgement
from bot.core.args import ANY_OWNER, AppRef, Arg, ChangeArgs, Opt, PlaceArgs
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.plan import Plan, Risk
from bot.core.reply import Note
from bot.core.rights import FIND, FIND_OWNERS


class AckArgs(ChangeArgs, PlaceArgs):
    """Say that you take care of an alert: its message shows it, and no one is reminded of it any more."""

    names_incident: ClassVar[bool] = True
    names_owner: ClassVar[bool] = True

    app: Annotated[
        AppRef, ANY_OWNER, Arg(help="the alert's id as its message and `alerts` show it, or its app", metavar="alert")
    ]
    off: Annotated[bool, Opt(help="remove your acknowledgement")] = False


@action(
    "ack",
    risk=Risk.LOW,
    needs=FIND,
    optional=FIND_OWNERS,
    examples=("ack 3fa91c", "ack myapp", "ack 3fa91c --off"),
    group="Monitoring",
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
    incidents = await find_open_incidents(ctx)
    names = " and ".join(incident.subject.label for incident in incidents)
    acknowledgements = {
        setting.id: setting for setting in await ctx.alerts.list_settings() if isinstance(setting, Acknowledgement)
    }
    before = [
        acknowledgement
        for incident in incidents
        if (acknowledgement := find_acknowledgement(incident, acknowledgements.values()))
    ]
    if args.off:
        return Plan(
            summary=f"Leave the alert of {names} to others" if before else f"No one takes care of {names}",
            steps=tuple(build_delete_write(acknowledgement) for acknowledgement in before),
            risk=Risk.LOW,
            notes=_note_previous_owners(ctx, before),
            done=f"No one takes care of {names} now",
            undo=f"ack {args.app} {ctx.at()}",
            quiet=True,
        )
    own_ids = {acknowledgement.id for acknowledgement in before if acknowledgement.owner.id == ctx.actor.id}
    new = [incident for incident in incidents if incident.id not in own_ids]
    return Plan(
        summary=f"Take care of {names}" if new else f"You take care of {names} already",
        steps=tuple(
            build_put_write(
                Acknowledgement(incident.id, incident.subject.place, ctx.actor, ctx.now),
                acknowledgements.get(incident.id),
            )
            for incident in new
        ),
        risk=Risk.LOW,
        notes=_note_previous_owners(ctx, before),
        done=f"You take care of {names}",
        undo=f"ack {args.app} --off {ctx.at()}",
        quiet=True,
    )


async def find_open_incidents(ctx: Context) -> tuple[Incident, ...]:
    """Return the incident that a line names, or all that concern its app. Raises NotFound where none is open."""
    if ctx.incident is not None:
        if ctx.incident.resolved is not None:
            raise NotFound(f"{ctx.incident.subject.label} has recovered: this alert is over.")
        return (ctx.incident,)
    labels = ctx.subject_labels
    subjects = {AlertSubject(ctx.place, label) for label in labels}
    state = await ctx.alerts.get_state(ctx.place.cluster)
    open_incidents = [incident for incident in state.incidents if incident.resolved is None]
    own = [incident for incident in open_incidents if incident.subject in subjects]
    shared = [incident for incident in open_incidents if not subjects.isdisjoint(incident.affects)]
    # Who may not acknowledge a lost node can still acknowledge the app's own alert.
    incidents = (*own, *(incident for incident in shared if not own or may_read_all(ctx, incident.subject.place)))
    if not incidents:
        name = ctx.target.name if ctx.target else labels[0]
        raise NotFound(f"{name} has no open alert in {ctx.place}.", hint="`alerts` lists those that are open.")
    return incidents


def _note_previous_owners(ctx: Context, before: list[Acknowledgement]) -> tuple[Note, ...]:
    others = sorted(
        {f"@{acknowledgement.owner.name}" for acknowledgement in before if acknowledgement.owner.id != ctx.actor.id}
    )
    return (Note(f"{' and '.join(others)} took care of it until now."),) if others else ()
