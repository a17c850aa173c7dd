"""`can`: what a person may do at a place, by the policy and by the cluster, each asked for itself."""

from collections.abc import Collection, Sequence
from typing import Annotated

from bot.core.args import Arg, WidePlaceArgs
from bot.core.cluster import Right
from bot.core.command import Command, Context, Decision, Ruling, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.locks import HoldKind
from bot.core.plan import Place
from bot.core.reply import Note, Part, Reply, Table, Tone
from bot.core.rights import find_granted_place, for_whom, list_guard_reads, named_needs, refused, writes_to_cluster
from bot.core.rollouts.lock_notes import describe_locks, list_active_locks
from bot.core.text.suggest import did_you_mean, nearest

_MOST_RIGHTS = 3
_LOOKING = frozenset({"get", "list", "watch"})


class CanArgs(WidePlaceArgs):
    """Show what you may do at a place, or whether you may run one command there."""

    command: Annotated[tuple[str, ...], Arg(help="a command, such as deploy or rollout undo", metavar="command")] = ()

    def list_asked_words(self) -> tuple[str, ...]:
        return self.command


@query(
    "can",
    needs=(list_("namespaces"),),
    examples=("can", "can deploy to prod", "can rollout undo in shop"),
    group="Explain",
    synonyms=("what can i do", "what am i allowed to do", "can i", "am i allowed to", "may i", "can-i"),
    keywords=(Keywords("", ("permission right allow access",), rank=1140),),
)
async def can(ctx: Context, args: CanArgs) -> Reply:
    if args.command:
        command, rest = _find_command(ctx, args.command)
        ruling = _find_ruling(ctx, command, rest[0].rpartition("/")[2] if rest else "")
        reply = _one(ctx, command, ruling, await refused(ctx.reader, named_needs(command), ctx.place.namespace))
        if reply.tone is Tone.GOOD and writes_to_cluster(command):
            reply = await _add_locks(ctx, reply, command, rest[0] if rest else "")
        return reply.plus(Note(ruling.caveat)) if ruling.caveat and reply.tone is not Tone.BAD else reply
    asked = [command for command in ctx.registry if named_needs(command)]
    closed = await refused(ctx.reader, (right for each in asked for right in named_needs(each)), ctx.place.namespace)
    rulings = [(command, _find_ruling(ctx, command)) for command in asked]
    rows = [(command.name, *_words(ruling, _missing(command, closed))) for command, ruling in rulings]
    free = sum(ruling.allowed and not _missing(command, closed) for command, ruling in rulings)
    note = Note("Both must allow a command. `can deploy` says more, `who-can deploy` who else may.")
    locks = describe_locks(ctx, await list_active_locks(ctx, ctx.place))
    parts: tuple[Part, ...] = (Table(("Command", "Policy", "Cluster"), tuple(rows)), *locks, note)
    return Reply(f"You may run {free} of {len(asked)} commands in {ctx.place}.", parts=parts)


def _find_ruling(ctx: Context, command: Command, app: str = "") -> Ruling:
    return ctx.permissions.ruling(command, find_granted_place(command, ctx.place), app)


async def _add_locks(ctx: Context, reply: Reply, command: Command, word: str) -> Reply:
    """Name what stops a permitted change now. `word` follows the command in the question, and may be an app."""
    place = ctx.place if list_guard_reads(command) else Place(ctx.place.cluster, "")  # a cordon concerns no app
    holds = await list_active_locks(ctx, place)
    holds = [hold for hold in holds if hold.kind is HoldKind.FREEZE or hold.owner.id != ctx.actor.id]
    notes = describe_locks(ctx, holds)
    if any(not hold.name or word.rpartition("/")[2] in (hold.name, *hold.workloads) for hold in holds):
        headline = f"Not now: you may `{command.name}` in {ctx.place}, but a lock or freeze stops it."
        return Reply(headline, Tone.WARN, (*notes, *reply.parts))
    shared = Note("An app's lock also stops changes of what that app uses: `--dry-run` tells.")
    return reply.plus(*notes, shared) if holds else reply


def _find_command(ctx: Context, words: Sequence[str]) -> tuple[Command, Sequence[str]]:
    """Return the command with the longest name that the words begin with, and the words after it. Raises NotFound."""
    names = [" ".join(words[:length]).lower() for length in (2, 1)]
    for name in names:
        if command := ctx.registry.find(name):
            return command, words[len(name.split()) :]
    in_family = any(known.startswith(f"{names[1]} ") for known in ctx.registry.names)
    name = names[0] if in_family else names[1]
    near = nearest(name, ctx.registry.names)
    raise NotFound(f"There is no command `{name}`.", hint=did_you_mean(near) or "`help` lists them.")


def _one(ctx: Context, command: Command, ruling: Ruling, closed: Collection[Right]) -> Reply:
    what = f"`{command.name}` in {ctx.place}"
    if isinstance(command, Decision):
        return Reply(for_whom(command))
    missing = _missing(command, closed)
    needs = f"It refuses {_rights(missing)}."
    if ruling.allowed and not missing:
        parts: tuple[Part, ...] = (Note(f"It runs {ruling.words}."),) if ruling.words else ()
        return Reply(f"Yes, you may {what}.", Tone.GOOD, parts)
    if ruling.allowed:
        hint = Note(
            "An administrator can give the cluster the rights that the policy needs: `steersman rbac` prints them."
        )
        return Reply(f"No: the policy lets you {what}, the cluster does not.", Tone.BAD, (Note(needs), hint))
    cluster = f"The cluster would refuse as well. {needs}" if missing else "The cluster itself would let you."
    plain = ruling.words.startswith((f"You may not `{command.name}` ", "You may not see "))
    why = ruling.way_out if plain else f"{ruling.words} {ruling.way_out}"
    return Reply(f"No: the policy does not let you {what}.", Tone.BAD, (Note(why), Note(cluster)))


def _words(ruling: Ruling, missing: Collection[Right]) -> tuple[str, str]:
    """Return the policy's answer and the cluster's."""
    policy = (ruling.words or "yes") if ruling.allowed else "no"
    return policy, f"no: {_rights(missing)}" if missing else "yes"


def _missing(command: Command, closed: Collection[Right]) -> list[Right]:
    """What is missing, the rights to change something first: they tell the most."""
    return sorted(
        (right for right in named_needs(command) if right in closed), key=lambda right: right.verb in _LOOKING
    )


def _rights(rights: Collection[Right]) -> str:
    first = ", ".join(str(right) for right in list(rights)[:_MOST_RIGHTS])
    more = len(rights) - _MOST_RIGHTS
    return f"{first} and {more} more" if more > 0 else first
