"""`config get`: what the ConfigMaps of an app hold, and one setting wherever it is."""

import asyncio
from typing import Annotated, Final

from bot.core.args import Arg
from bot.core.command import Context, get, list_, query
from bot.core.command_words import Keywords
from bot.core.config.changes.lookup import ConfigArgs, report_unknown_setting, resolve_config_maps
from bot.core.config.changes.planning import explain_settings
from bot.core.config.maps.config_map import ConfigMap, Setting, find_settings
from bot.core.config.maps.secret_properties import redact_setting
from bot.core.config.maps.uses import list_config_uses
from bot.core.masking import redact_value
from bot.core.objects.describe.config import preview_contents
from bot.core.reply import Button, Buttons, Code, Fields, Note, Part, Reply, Table
from bot.core.rights import FIND
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import quote

_MAX_CHARACTERS: Final = 6_000
_MAX_BUTTONS: Final = 4


class ConfigGetArgs(ConfigArgs):
    """Show the ConfigMaps of an app, one file, or one setting."""

    name: Annotated[str | None, Arg(help="a key, a file, or a property inside a file", metavar="setting")] = None


@query(
    "config get",
    needs=(*FIND, get("configmaps"), list_("configmaps")),
    examples=("config get myapp", "config get myapp feature.beta-api", "config get myapp-config nginx.conf"),
    aliases=("config",),
    group="Settings",
    synonyms=("settings", "configuration", "configmap"),
    keywords=(
        Keywords("{app} {property}", ("enable disable value set what",), rank=1000),
        Keywords(
            "{app}", ("config configuration configure configmap setting property flag", ("log", "level")), rank=1010
        ),
    ),
)
async def config_get(ctx: Context, args: ConfigGetArgs) -> Reply:
    name_argument = f" {quote(args.name)}" if args.name else ""
    config_maps = await resolve_config_maps(ctx, args.app, lambda name: f"config get {name}{name_argument} {ctx.at()}")
    if args.name is None:
        return _render_config_maps(ctx, args, config_maps)
    values = await asyncio.to_thread(_find_redacted_values, config_maps, args.name)
    if not values:
        raise await asyncio.to_thread(
            report_unknown_setting, ctx, config_maps, args.name, f"config get {args.app} {{}} {ctx.at()}"
        )
    [(first, value), *more] = values
    notes = await explain_settings(ctx, [setting for setting, _ in values])
    if more:
        rows = tuple((setting.location, value) for setting, value in values)
        return Reply(f"`{args.name}` is set in {len(rows)} places.", parts=(Table(("Where", "Value"), rows), *notes))
    if "\n" in value:
        cut = f"The first {_MAX_CHARACTERS:,} of {len(value):,} characters." if len(value) > _MAX_CHARACTERS else ""
        return Reply(f"{first.key} of {first.config_map.name}:", parts=(Code(value[:_MAX_CHARACTERS], cut=cut), *notes))
    value_text = f"`{value}`" if value else "empty"
    return Reply(f"`{first.key}` is {value_text} in {first.location}.", parts=notes)


def _find_redacted_values(config_maps: tuple[ConfigMap, ...], name: str) -> list[tuple[Setting, str]]:
    """Return the settings that a name means, with their redacted values; those that are not there are left out."""
    return [
        (setting, redact_setting(setting, value))
        for setting in find_settings(config_maps, name)
        if (value := setting.value) is not None
    ]


def _render_config_maps(ctx: Context, args: ConfigGetArgs, config_maps: tuple[ConfigMap, ...]) -> Reply:
    parts: list[Part] = []
    for config_map in config_maps:
        plain = {key: text for key, text in config_map.data.items() if "\n" not in text}
        if len(config_maps) > 1:
            parts.append(Fields((("ConfigMap", config_map.name),)))
        if plain:
            rows = tuple((key, redact_value(key, text)) for key, text in plain.items())
            parts.append(Table(("Key", "Value"), rows))
        codes = list(preview_contents({key: text for key, text in config_map.data.items() if key not in plain}))
        parts += codes
        titles = {code.title for code in codes if isinstance(code, Code)}
        if left_out := [key for key in config_map.data if key not in plain and key not in titles]:
            parts.append(Note(f"Not shown, for lack of room: {join_names(left_out)}. Name one to see it."))
        if config_map.immutable:
            parts.append(Note(f"{config_map.name} is immutable."))
        if binary := config_map.binary:
            parts.append(Note(f"Binary, and not shown: {join_names(binary)}."))
    readers = _describe_readers(ctx, config_maps)
    change = Note(f"Change a setting: `{ctx.prefix} config set {args.app} name=value`.")
    cut = {part.title for part in parts if isinstance(part, Code) and part.cut}
    files = [(config_map, file) for config_map in config_maps for file in config_map.data if file in cut][:_MAX_BUTTONS]
    buttons = tuple(Button(file, f"config get {config_map.name} {file} {ctx.at()}") for config_map, file in files)
    names = join_names([config_map.name for config_map in config_maps])
    headline = (
        f"ConfigMap {names}:"
        if any(config_map.data or config_map.binary for config_map in config_maps)
        else f"{names} holds no keys."
    )
    return Reply(headline, parts=(*parts, *readers, change, *((Buttons(buttons),) if buttons else ())))


def _describe_readers(ctx: Context, config_maps: tuple[ConfigMap, ...]) -> tuple[Part, ...]:
    """Say which workloads of this app read them, and how."""
    names = {config_map.name for config_map in config_maps}
    lines = [
        f"{workload.label} ({' and '.join(usages)})"
        for workload in (ctx.target.workloads if ctx.target else ())
        if (usages := dict.fromkeys(use.method for use in list_config_uses(workload) if use.config_map in names))
    ]
    return (Fields((("Read by", ", ".join(lines)),)),) if lines else ()
