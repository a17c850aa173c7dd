"""`config diff`: what the last changes of an app's ConfigMaps changed, or how they differ from another place."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Annotated, Final

from bot.core.args import Opt
from bot.core.command import Context, get, list_, query
from bot.core.command_words import CONFIG_WORDS, Keywords
from bot.core.config_maps.config_map import ConfigMap
from bot.core.config_maps.secret_properties import redact_values
from bot.core.errors import NotFound
from bot.core.json_values import JsonValue, split_path
from bot.core.ledger import ActionRecord
from bot.core.listing import ROWS
from bot.core.masking import hidden, hidden_value, secrets_in, without
from bot.core.reply import Diff, Note, Part, Reply, Sign, Table, Tone
from bot.core.resolving.source_place import other_place
from bot.core.rights import FIND
from bot.core.rollouts.config_lookup import ConfigArgs, config_maps_meant, read_config_maps
from bot.core.text.durations import ago
from bot.core.text.suggest import listed

_MOST: Final = 5
_ABSENT: Final = "-"


class ConfigDiffArgs(ConfigArgs):
    """Show what changed in an app's ConfigMaps, or how they differ from those of another place."""

    with_: Annotated[str, Opt(help="compare with this cluster, or `cluster/namespace`", metavar="place")] = ""


@query(
    "config diff",
    needs=(*FIND, get("configmaps"), list_("configmaps")),
    examples=("config diff myapp", "config diff myapp --with prod"),
    synonyms=("compare config", "compare settings", "compare configuration"),
    keywords=(
        Keywords("{app} --with={cluster2}", ((CONFIG_WORDS, "drift diff differ different compare vs same"),), rank=840),
        Keywords("{app} --with={cluster}", ((CONFIG_WORDS, "drift diff differ different compare vs same"),), rank=850),
        Keywords("{app}", ((CONFIG_WORDS, "change diff"),), rank=860),
    ),
)
async def config_diff(ctx: Context, args: ConfigDiffArgs) -> Reply:
    compared = f" --with {args.with_}" if args.with_ else ""
    found = await config_maps_meant(ctx, args.app, lambda name: f"config diff {name}{compared} {ctx.at()}")
    if args.with_:
        return await _compared(ctx, args, found)
    histories = await asyncio.gather(*(ctx.ledger.changes(one.ref) for one in found))
    made = {action.id: action for history in histories for action in history if action.wrote}
    newest = sorted(made.values(), key=lambda action: action.ran, reverse=True)
    names = listed([one.name for one in found])
    if not newest:
        return Reply(
            f"I have not changed {names}.", parts=(Note(f"`{ctx.prefix} changes` lists what other tools changed."),)
        )
    # A stored line lacks its file, which may be all that says that it holds a secret.
    secrets = await asyncio.to_thread(secrets_in, *(config_map.data for config_map in found))
    parts = [part for action in newest[:_MOST] for part in _told(ctx, action, secrets)]
    return Reply(f"The last changes of {names}, newest first:", parts=tuple(parts))


def _told(ctx: Context, action: ActionRecord, secrets: frozenset[str]) -> Iterator[Part]:
    yield Note(f"@{action.actor.name} {ago(action.ran, ctx.now)}: {without(action.summary, secrets)}")
    for change in action.former:
        fields = [field for field in change.fields if field.path.startswith("data.")]
        lines = [line for field in fields for line in _lines(field.path, field.before, field.after)]
        if lines:
            yield Diff(str(change.ref), tuple((sign, without(line, secrets)) for sign, line in lines))


def _lines(path: str, before: JsonValue, after: JsonValue) -> Iterator[tuple[Sign, str]]:
    """Yield the replaced lines of a file, or a key with its two values."""
    key = str(split_path(path)[-1])
    for sign, side in ((Sign.GONE, before), (Sign.NEW, after)):
        if isinstance(side, Mapping):
            yield from ((sign, line) for line in hidden(str(side.get("text") or "")).splitlines() if line)
        elif side is not None:
            yield sign, f"{key}: {hidden_value(key, str(side))}"


async def _compared(ctx: Context, args: ConfigDiffArgs, here: Sequence[ConfigMap]) -> Reply:
    """Compare setting by setting; what looks like a secret is compared and not shown."""
    other, reader = other_place(ctx, args.with_, "config diff")
    there = await read_config_maps(replace(ctx, place=other, reader=reader), [one.name for one in here])
    if not there:
        raise NotFound(f"There is no {listed([one.name for one in here])} in {other}.")
    left, right = await asyncio.gather(asyncio.to_thread(_values, here), asyncio.to_thread(_values, there))
    rows = [
        (name, *_describe_sides(left.get(name), right.get(name)))
        for name in dict.fromkeys([*left, *right])
        if left.get(name, (None,))[0] != right.get(name, (None,))[0]
    ]
    places = f"{ctx.place} and {other}"
    if not rows:
        return Reply(f"{listed([one.name for one in here])} is the same in {places}.", Tone.GOOD)
    table = Table(("Setting", str(ctx.place), str(other)), tuple(rows[:ROWS]), len(rows))
    return Reply(f"{listed([one.name for one in here])} differs between {places}:", parts=(table,))


def _values(found: Sequence[ConfigMap]) -> dict[str, tuple[str, str]]:
    """Return all settings by name, as they are and as they are shown; files that have no properties count as one."""
    shown = dict(pair for config_map in found for pair in redact_values(config_map))
    return {name: (value, shown[name]) for config_map in found for name, value in config_map.values()}


def _describe_sides(*sides: tuple[str, str] | None) -> list[str]:
    cells = [
        _ABSENT if side is None else f"{len(side[0].splitlines())} lines" if "\n" in side[0] else side[1]
        for side in sides
    ]
    alike = cells[0] == cells[1] and all(side and "\n" not in side[0] for side in sides)
    return [f"{cell} (differs)" if alike else cell for cell in cells]
