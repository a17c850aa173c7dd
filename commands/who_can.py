"""`who-can`: the people who may run a command by the policy, at a place or wherever an app is."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import Annotated

from bot.core.apps import get_app_name, match_workloads
from bot.core.args import AppRef, Arg, WidePlaceArgs
from bot.core.cluster import Reader
from bot.core.command import Command, Context, Decision, Holder, query
from bot.core.errors import NotFound, SteersmanError, UsageError
from bot.core.listing import listing
from bot.core.lock_notes import describe_locks, list_active_locks
from bot.core.plan import Place
from bot.core.reply import Note, Reply, Tone
from bot.core.rights import FIND, describe_who_may_decide, find_granted_place, writes_to_cluster
from bot.core.text.suggest import find_nearest, format_did_you_mean
from bot.core.text.tokenizer import shorten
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
    group="Access",
    synonyms=("who can", "who may", "who is allowed to", "who has rights to", "who has permission to"),
)
async def who_can(ctx: Context, args: WhoCanArgs) -> Reply:
    command, app = _parse_command_and_app(ctx, args.words)
    places: Sequence[Place] = (ctx.place,)
    read_errors: Sequence[SteersmanError] = ()
    if app is not None and not args.where:
        places, read_errors = await _find_app_places(ctx, app)
    place_label = ", ".join(map(str, places))
    holders = [(place, holder) for place in places for holder in _list_holders(ctx, command, place, app)]
    rows = [(str(place), holder.name, holder.role, holder.condition or "at once") for place, holder in holders]
    place_text = str(places[0]) if len(places) == 1 else f"the {len(places)} places of {app}"
    notes = tuple(Note(f"Not checked: {error.message}", Tone.WARN) for error in read_errors)
    if not rows:
        hint = Note(f"{ctx.permissions.owner_phrase} can grant it.")
        return Reply(f"Nobody may `{command.name}` in {place_text}.", Tone.WARN, (hint, *notes), place_label)
    names = list(dict.fromkeys(row[1] for row in rows))
    people_text = _summarize_names(names)
    parts = listing(("Place", "Who", "As", "How"), rows, "Name a place: `in shop`.")
    note = Note("This is what the policy allows; the cluster's RBAC must allow it too.")
    if caveat := max((holder.caveat for _, holder in holders), key=len):
        notes = (Note(caveat), *notes)
    for place in places if writes_to_cluster(command) else ():
        locks = await list_active_locks(ctx, place, [app.name] if app else None)
        notes = (*describe_locks(ctx, locks), *notes)
    return Reply(
        f"{people_text} may `{command.name}` in {place_text}.", parts=(*parts, note, *notes), place=place_label
    )


def _list_holders(ctx: Context, command: Command, place: Place, app: AppRef | None) -> list[Holder]:
    """Return groups, then listed people, named as they are shown. Only Slack knows all members of a group."""
    question = (command, find_granted_place(command, place), app.name if app else "")
    people = (replace(holder, name=f"@{holder.name}") for holder in ctx.permissions.holders(*question) if holder.listed)
    return [*ctx.permissions.list_holding_groups(*question), *people]


def _summarize_names(names: Sequence[str]) -> str:
    people = [name for name in names if name.startswith("@")]
    groups = [name for name in names if name not in people]
    text = ", ".join([*groups, *(people if len(people) < 4 else [f"{len(people)} people"])])
    return text[0].upper() + text[1:]


def _parse_command_and_app(ctx: Context, words: Sequence[str]) -> tuple[Command, AppRef | None]:
    """The command with the longest name that the words begin with, and the app behind it."""
    for length in (2, 1):
        command = ctx.registry.find(" ".join(words[:length]).lower()) if len(words) >= length else None
        if command is None:
            continue
        if isinstance(command, Decision):
            raise UsageError(describe_who_may_decide(command))
        rest = words[length:]
        if len(rest) > 1:
            raise UsageError(f"`{shorten(rest[1])}` is one word too many.", hint="Say a command, an app, and a place.")
        try:
            return command, AppRef.parse(rest[0]) if rest else None
        except ValueError as error:
            raise UsageError(f"`{shorten(rest[0])}` is not a valid app name: it {error}.") from error
    near = find_nearest(words[0], ctx.registry.names)
    raise NotFound(
        f"There is no command `{shorten(words[0])}`.", hint=format_did_you_mean(near) or "`help` lists them."
    )


async def _find_app_places(ctx: Context, app: AppRef) -> tuple[list[Place], tuple[SteersmanError, ...]]:
    """Every place where the person may see the app, and why some cluster was not looked at. Raises NotFound."""
    answers = await asyncio.gather(*(_list_workloads_or_error(reader) for reader in ctx.everywhere))
    workloads = [workload for answer in answers if not isinstance(answer, SteersmanError) for workload in answer]
    all_places = {workload.place for workload in workloads}
    places = [
        place
        for place in all_places
        if match_workloads(app, [workload for workload in workloads if workload.place == place])
    ]
    read_errors = tuple(answer for answer in answers if isinstance(answer, SteersmanError))
    if not places and read_errors:
        raise read_errors[0]
    if not places:
        near = find_nearest(str(app), map(get_app_name, workloads))
        raise NotFound(
            f"There is no app `{app}` that you may see.", hint=format_did_you_mean(near) or "`apps -A` lists them."
        )
    return sorted(places), read_errors


async def _list_workloads_or_error(reader: Reader) -> Sequence[Workload] | SteersmanError:
    try:
        return await reader.workloads.list(None)
    except SteersmanError as error:
        return error
