"""`config diff`: what the last changes of an app's ConfigMaps changed, or how they differ from another place."""

import asyncio
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Annotated, Final

from bot.core.args import Opt
from bot.core.command import Context, get, list_, query
from bot.core.command_words import CONFIG_WORDS, Keywords
from bot.core.config.changes.lookup import ConfigArgs, read_config_maps, resolve_config_maps
from bot.core.config.maps.config_map import ConfigMap
from bot.core.config.maps.secret_properties import redact_values
from bot.core.errors import NotFound
from bot.core.json_values import JsonValue, split_path
from bot.core.ledger import ActionRecord
from bot.core.listing import ROWS
from bot.core.masking import collect_secrets, redact, redact_value, remove_secrets
from bot.core.reply import Diff, DiffSign, Note, Part, Reply, Table, Tone
from bot.core.resolving.source_place import resolve_source_place
from bot.core.rights import FIND
from bot.core.text.durations import format_ago
from bot.core.text.suggest import join_names

_MAX_CHANGES: Final = 5
_ABSENT: Final = "-"


class ConfigDiffArgs(ConfigArgs):
    """Show what changed in an app's ConfigMaps, or how they differ from those of another place."""

    with_: Annotated[str, Opt(help="compare with this cluster, or `cluster/namespace`", metavar="place")] = ""


@query(
    "config diff",
    needs=(*FIND, get("configmaps"), list_("configmaps")),
    examples=("config diff myapp", "config diff myapp --with prod"),
    group="Settings",
    synonyms=("compare config", "compare settings", "compare configuration"),
    keywords=(
        Keywords("{app} --with={cluster2}", ((CONFIG_WORDS, "drift diff differ different compare vs same"),), rank=840),
        Keywords("{app} --with={cluster}", ((CONFIG_WORDS, "drift diff differ different compare vs same"),), rank=850),
        Keywords("{app}", ((CONFIG_WORDS, "change diff"),), rank=860),
    ),
)
async def config_diff(ctx: Context, args: ConfigDiffArgs) -> Reply:
    with_option = f" --with {args.with_}" if args.with_ else ""
    config_maps = await resolve_config_maps(ctx, args.app, lambda name: f"config diff {name}{with_option} {ctx.at()}")
    if args.with_:
        return await _compare_places(ctx, args, config_maps)
    histories = await asyncio.gather(*(ctx.ledger.list_changes(config_map.ref) for config_map in config_maps))
    actions = {action.id: action for history in histories for action in history if action.wrote}
    newest = sorted(actions.values(), key=lambda action: action.ran_at, reverse=True)
    names = join_names([config_map.name for config_map in config_maps])
    if not newest:
        return Reply(
            f"I have not changed {names}.", parts=(Note(f"`{ctx.prefix} changes` lists what other tools changed."),)
        )
    # A stored line lacks its file, which may be all that says that it holds a secret.
    secrets = await asyncio.to_thread(collect_secrets, *(config_map.data for config_map in config_maps))
    parts = [part for action in newest[:_MAX_CHANGES] for part in _describe_change(ctx, action, secrets)]
    return Reply(f"The last changes of {names}, newest first:", parts=tuple(parts))


def _describe_change(ctx: Context, action: ActionRecord, secrets: frozenset[str]) -> Iterator[Part]:
    yield Note(f"@{action.actor.name} {format_ago(action.ran_at, ctx.now)}: {remove_secrets(action.summary, secrets)}")
    for change in action.previous_values:
        fields = [field for field in change.fields if field.path.startswith("data.")]
        lines = [line for field in fields for line in _build_diff_lines(field.path, field.before, field.after)]
        if lines:
            yield Diff(str(change.ref), tuple((sign, remove_secrets(line, secrets)) for sign, line in lines))


def _build_diff_lines(path: str, before: JsonValue, after: JsonValue) -> Iterator[tuple[DiffSign, str]]:
    """Yield the replaced lines of a file, or a key with its two values."""
    key = str(split_path(path)[-1])
    for sign, side in ((DiffSign.GONE, before), (DiffSign.NEW, after)):
        if isinstance(side, Mapping):
            yield from ((sign, line) for line in redact(str(side.get("text") or "")).splitlines() if line)
        elif side is not None:
            yield sign, f"{key}: {redact_value(key, str(side))}"


async def _compare_places(ctx: Context, args: ConfigDiffArgs, local_maps: Sequence[ConfigMap]) -> Reply:
    """Compare setting by setting; what looks like a secret is compared and not shown."""
    other, reader = resolve_source_place(ctx, args.with_, "config diff")
    other_maps = await read_config_maps(
        replace(ctx, place=other, reader=reader), [config_map.name for config_map in local_maps]
    )
    if not other_maps:
        raise NotFound(f"There is no {join_names([config_map.name for config_map in local_maps])} in {other}.")
    left, right = await asyncio.gather(
        asyncio.to_thread(_collect_values, local_maps), asyncio.to_thread(_collect_values, other_maps)
    )
    rows = [
        (name, *_describe_sides(left.get(name), right.get(name)))
        for name in dict.fromkeys([*left, *right])
        if left.get(name, (None,))[0] != right.get(name, (None,))[0]
    ]
    places = f"{ctx.place} and {other}"
    if not rows:
        return Reply(
            f"{join_names([config_map.name for config_map in local_maps])} is the same in {places}.", Tone.GOOD
        )
    table = Table(("Setting", str(ctx.place), str(other)), tuple(rows[:ROWS]), len(rows))
    return Reply(
        f"{join_names([config_map.name for config_map in local_maps])} differs between {places}:", parts=(table,)
    )


def _collect_values(config_maps: Sequence[ConfigMap]) -> dict[str, tuple[str, str]]:
    """Return all settings by name, as they are and as they are shown; files that have no properties count as one."""
    redacted = dict(pair for config_map in config_maps for pair in redact_values(config_map))
    return {name: (value, redacted[name]) for config_map in config_maps for name, value in config_map.list_values()}


def _describe_sides(*sides: tuple[str, str] | None) -> list[str]:
    cells = [
        _ABSENT if side is None else f"{len(side[0].splitlines())} lines" if "\n" in side[0] else side[1]
        for side in sides
    ]
    look_identical = cells[0] == cells[1] and all(side and "\n" not in side[0] for side in sides)
    return [f"{cell} (differs)" if look_identical else cell for cell in cells]
