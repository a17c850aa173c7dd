"""`can`: what a person may do at a place, by the policy and by the cluster, each asked for itself."""

from collections.abc import Collection, Sequence
from typing import Annotated

from bot.core.args import Arg, WidePlaceArgs
from bot.core.cluster import Right
from bot.core.command import Command, Context, Decision, Permission, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.lock_notes import describe_locks, list_active_locks
from bot.core.locks import LockKind
from bot.core.plan import Place
from bot.core.reply import Note, Part, Reply, Table, Tone
from bot.core.rights import (
    describe_who_may_decide,
    find_denied_rights,
    find_granted_place,
    list_guard_reads,
    list_required_rights,
    writes_to_cluster,
)
from bot.core.text.suggest import find_nearest, format_did_you_mean

_MAX_RIGHTS = 3
_READ_VERBS = frozenset({"get", "list", "watch"})


class CanArgs(WidePlaceArgs):
    """Show what you may do at a place, or whether you may run one command there."""

    command: Annotated[tuple[str, ...], Arg(help="a command, such as deploy or rollout undo", metavar="command")] = ()

    def list_asked_words(self) -> tuple[str, ...]:
        return self.command


@query(
    "can",
    needs=(list_("namespaces"),),
    examples=("can", "can deploy to prod", "can rollout undo in shop"),
    group="Access",
    synonyms=("what can i do", "what am i allowed to do", "can i", "am i allowed to", "may i", "can-i"),
    keywords=(Keywords("", ("permission right allow access",), rank=1140),),
)
async def can(ctx: Context, args: CanArgs) -> Reply:
    if args.command:
        command, rest = _find_command(ctx, args.command)
        permission = _find_permission(ctx, command, rest[0].rpartition("/")[2] if rest else "")
        reply = _answer_for_command(
            ctx,
            command,
            permission,
            await find_denied_rights(ctx.reader, list_required_rights(command), ctx.place.namespace),
        )
        if reply.tone is Tone.GOOD and writes_to_cluster(command):
            reply = await _add_locks(ctx, reply, command, rest[0] if rest else "")
        return reply.plus(Note(permission.caveat)) if permission.caveat and reply.tone is not Tone.BAD else reply
    commands = [command for command in ctx.registry if list_required_rights(command)]
    refused_rights = await find_denied_rights(
        ctx.reader, (right for each in commands for right in list_required_rights(each)), ctx.place.namespace
    )
    permissions = [(command, _find_permission(ctx, command)) for command in commands]
    rows = [
        (command.name, *_format_answers(permission, _list_missing_rights(command, refused_rights)))
        for command, permission in permissions
    ]
    allowed_count = sum(
        permission.allowed and not _list_missing_rights(command, refused_rights) for command, permission in permissions
    )
    note = Note("Both must allow a command. `can deploy` says more, `who-can deploy` who else may.")
    locks = describe_locks(ctx, await list_active_locks(ctx, ctx.place))
    parts: tuple[Part, ...] = (Table(("Command", "Policy", "Cluster"), tuple(rows)), *locks, note)
    return Reply(f"You may run {allowed_count} of {len(commands)} commands in {ctx.place}.", parts=parts)


def _find_permission(ctx: Context, command: Command, app: str = "") -> Permission:
    return ctx.permissions.permission_for(command, find_granted_place(command, ctx.place), app)


async def _add_locks(ctx: Context, reply: Reply, command: Command, word: str) -> Reply:
    """Name what stops a permitted change now. `word` follows the command in the question, and may be an app."""
    place = ctx.place if list_guard_reads(command) else Place(ctx.place.cluster, "")  # a cordon concerns no app
    locks = await list_active_locks(ctx, place)
    locks = [lock for lock in locks if lock.kind is LockKind.FREEZE or lock.owner.id != ctx.actor.id]
    notes = describe_locks(ctx, locks)
    if any(not lock.name or word.rpartition("/")[2] in (lock.name, *lock.workloads) for lock in locks):
        headline = f"Not now: you may `{command.name}` in {ctx.place}, but a lock or freeze stops it."
        return Reply(headline, Tone.WARN, (*notes, *reply.parts))
    shared = Note("An app's lock also stops changes of what that app uses: `--dry-run` tells.")
    return reply.plus(*notes, shared) if locks else reply


def _find_command(ctx: Context, words: Sequence[str]) -> tuple[Command, Sequence[str]]:
    """Return the command with the longest name that the words begin with, and the words after it. Raises NotFound."""
    names = [" ".join(words[:length]).lower() for length in (2, 1)]
    for name in names:
        if command := ctx.registry.find(name):
            return command, words[len(name.split()) :]
    is_group = any(command_name.startswith(f"{names[1]} ") for command_name in ctx.registry.names)
    name = names[0] if is_group else names[1]
    near = find_nearest(name, ctx.registry.names)
    raise NotFound(f"There is no command `{name}`.", hint=format_did_you_mean(near) or "`help` lists them.")


def _answer_for_command(
    ctx: Context, command: Command, permission: Permission, refused_rights: Collection[Right]
) -> Reply:
    subject = f"`{command.name}` in {ctx.place}"
    if isinstance(command, Decision):
        return Reply(describe_who_may_decide(command))
    missing = _list_missing_rights(command, refused_rights)
    needs = f"It refuses {_format_rights(missing)}."
    if permission.allowed and not missing:
        parts: tuple[Part, ...] = (Note(f"It runs {permission.words}."),) if permission.words else ()
        return Reply(f"Yes, you may {subject}.", Tone.GOOD, parts)
    if permission.allowed:
        hint = Note(
            "An administrator can give the cluster the rights that the policy needs: `steersman rbac` prints them."
        )
        return Reply(f"No: the policy lets you {subject}, the cluster does not.", Tone.BAD, (Note(needs), hint))
    cluster = f"The cluster would refuse as well. {needs}" if missing else "The cluster itself would let you."
    plain = permission.words.startswith((f"You may not `{command.name}` ", "You may not see "))
    explanation = permission.hint if plain else f"{permission.words} {permission.hint}"
    return Reply(f"No: the policy does not let you {subject}.", Tone.BAD, (Note(explanation), Note(cluster)))


def _format_answers(permission: Permission, missing: Collection[Right]) -> tuple[str, str]:
    """Return the policy's answer and the cluster's."""
    policy = (permission.words or "yes") if permission.allowed else "no"
    return policy, f"no: {_format_rights(missing)}" if missing else "yes"


def _list_missing_rights(command: Command, refused_rights: Collection[Right]) -> list[Right]:
    """What is missing, the rights to change something first: they tell the most."""
    return sorted(
        (right for right in list_required_rights(command) if right in refused_rights),
        key=lambda right: right.verb in _READ_VERBS,
    )


def _format_rights(rights: Collection[Right]) -> str:
    first = ", ".join(str(right) for right in list(rights)[:_MAX_RIGHTS])
    more = len(rights) - _MAX_RIGHTS
    return f"{first} and {more} more" if more > 0 else first
