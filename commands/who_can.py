"""`who-can`: the people who may run a command by the policy, at a place or wherever an app is."""

import asyncio
from collections.abc import Sequence
from typing import Annotated

from bot.core.apps import app_name, match
from bot.core.args import AppRef, Arg, WidePlaceArgs
from bot.core.cluster import Reader
from bot.core.command import Command, Context, Decision, query
from bot.core.errors import NotFound, SteersmanError, UsageError
from bot.core.listing import listing
from bot.core.plan import Place
from bot.core.reply import Note, Reply, Tone
from bot.core.rights import FIND, find_granted_place, for_whom, writes_to_cluster
from bot.core.rollouts.lock_notes import describe_locks, list_active_locks
from bot.core.text.suggest import did_you_mean, nearest
from bot.core.text.tokenizer import short
from bot.core.workload import Workload


class WhoCanArgs(WidePlaceArgs):
    """Show who may run a command, at a place or wherever an app is."""

    words: Annotated[tuple[str, ...], Arg(help="a command, and an app if you like", metavar="command [app]")]

    def list_asked_words(self) -> tuple[str, ...]:
        return self.words


@query(
    "who-can",
    needs=FIND,
    examples=("who-can deploy", "who-can deploy myapp", "who-can rollout undo to prod"),
    group="Explain",
    synonyms=("who can", "who may", "who is allowed to", "who has rights to", "who has permission to"),
)
async def who_can(ctx: Context, args: WhoCanArgs) -> Reply:
    command, app = _read(ctx, args.words)
    places: Sequence[Place] = (ctx.place,)
    silent: Sequence[SteersmanError] = ()
    if app is not None and not args.where:
        places, silent = await _homes(ctx, app)
    spoken_of = ", ".join(map(str, places))
    holders = [
        (place, holder)
        for place in places
        for holder in ctx.permissions.holders(command, find_granted_place(command, place), app.name if app else "")
    ]
    rows = [(str(place), f"@{holder.name}", holder.role, holder.condition or "at once") for place, holder in holders]
    where = str(places[0]) if len(places) == 1 else f"the {len(places)} places of {app}"
    notes = tuple(Note(f"Not checked: {error.message}", Tone.WARN) for error in silent)
    if not rows:
        hint = Note("The policy's owner can grant it.")
        return Reply(f"Nobody may `{command.name}` in {where}.", Tone.WARN, (hint, *notes), spoken_of)
    names = list(dict.fromkeys(row[1] for row in rows))
    told = ", ".join(names) if len(names) < 4 else f"{len(names)} people"
    parts = listing(("Place", "Who", "As", "How"), rows, "Name a place: `in shop`.")
    note = Note("This is what the policy allows; the cluster's RBAC must allow it too.")
    if caveat := max((holder.caveat for _, holder in holders), key=len):
        notes = (Note(caveat), *notes)
    for place in places if writes_to_cluster(command) else ():
        holds = await list_active_locks(ctx, place, [app.name] if app else None)
        notes = (*describe_locks(ctx, holds), *notes)
    return Reply(f"{told} may `{command.name}` in {where}.", parts=(*parts, note, *notes), place=spoken_of)


def _read(ctx: Context, words: Sequence[str]) -> tuple[Command, AppRef | None]:
    """The command with the longest name that the words begin with, and the app behind it."""
    for length in (2, 1):
        command = ctx.registry.find(" ".join(words[:length]).lower()) if len(words) >= length else None
        if command is None:
            continue
        if isinstance(command, Decision):
            raise UsageError(for_whom(command))
        rest = words[length:]
        if len(rest) > 1:
            raise UsageError(f"`{short(rest[1])}` is one word too many.", hint="Say a command, an app, and a place.")
        try:
            return command, AppRef.parse(rest[0]) if rest else None
        except ValueError as error:
            raise UsageError(f"`{short(rest[0])}` is not a valid app name: it {error}.") from error
    near = nearest(words[0], ctx.registry.names)
    raise NotFound(f"There is no command `{short(words[0])}`.", hint=did_you_mean(near) or "`help` lists them.")


async def _homes(ctx: Context, app: AppRef) -> tuple[list[Place], tuple[SteersmanError, ...]]:
    """Every place where the person may see the app, and why some cluster was not looked at. Raises NotFound."""
    answers = await asyncio.gather(*(_look(reader) for reader in ctx.everywhere))
    workloads = [workload for answer in answers if not isinstance(answer, SteersmanError) for workload in answer]
    homes = {workload.place for workload in workloads}
    places = [home for home in homes if match(app, [one for one in workloads if one.place == home])]
    silent = tuple(answer for answer in answers if isinstance(answer, SteersmanError))
    if not places and silent:
        raise silent[0]
    if not places:
        near = nearest(str(app), map(app_name, workloads))
        raise NotFound(f"There is no app `{app}` that you may see.", hint=did_you_mean(near) or "`apps -A` lists them.")
    return sorted(places), silent


async def _look(reader: Reader) -> Sequence[Workload] | SteersmanError:
    try:
        return await reader.workloads.list(None)
    except SteersmanError as error:
        return error
