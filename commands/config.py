"""`config get`: what the ConfigMaps of an app hold, and one setting wherever it is."""

import asyncio
from typing import Annotated, Final

from bot.core.args import Arg
from bot.core.command import Context, get, list_, query
from bot.core.command_words import Keywords
from bot.core.config_maps.config_map import ConfigMap, Setting, settings
from bot.core.config_maps.secret_properties import redact_setting
from bot.core.config_maps.uses import config_uses
from bot.core.masking import hidden_value
from bot.core.objects.describe.config import contents
from bot.core.reply import Button, Buttons, Code, Fields, Note, Part, Reply, Table
from bot.core.rights import FIND
from bot.core.rollouts.config_change import explain_settings
from bot.core.rollouts.config_lookup import ConfigArgs, config_maps_meant, unknown_setting
from bot.core.text.suggest import listed
from bot.core.text.tokenizer import quote

_LONGEST: Final = 6_000
_MOST_BUTTONS: Final = 4


class ConfigGetArgs(ConfigArgs):
    """Show the ConfigMaps of an app, one file, or one setting."""

    name: Annotated[str | None, Arg(help="a key, a file, or a property inside a file", metavar="setting")] = None


@query(
    "config get",
    needs=(*FIND, get("configmaps"), list_("configmaps")),
    examples=("config get myapp", "config get myapp feature.beta-api", "config get myapp-config nginx.conf"),
    aliases=("config",),
    synonyms=("settings", "configuration", "configmap"),
    keywords=(
        Keywords("{app} {property}", ("enable disable value set what",), rank=1000),
        Keywords(
            "{app}", ("config configuration configure configmap setting property flag", ("log", "level")), rank=1010
        ),
    ),
)
async def config_get(ctx: Context, args: ConfigGetArgs) -> Reply:
    wanted = f" {quote(args.name)}" if args.name else ""
    found = await config_maps_meant(ctx, args.app, lambda name: f"config get {name}{wanted} {ctx.at()}")
    if args.name is None:
        return _all(ctx, args, found)
    values = await asyncio.to_thread(_values, found, args.name)
    if not values:
        raise await asyncio.to_thread(unknown_setting, ctx, found, args.name, f"config get {args.app} {{}} {ctx.at()}")
    [(first, value), *more] = values
    notes = await explain_settings(ctx, [setting for setting, _ in values])
    if more:
        rows = tuple((setting.where, value) for setting, value in values)
        return Reply(f"`{args.name}` is set in {len(rows)} places.", parts=(Table(("Where", "Value"), rows), *notes))
    if "\n" in value:
        cut = f"The first {_LONGEST:,} of {len(value):,} characters." if len(value) > _LONGEST else ""
        return Reply(f"{first.key} of {first.config_map.name}:", parts=(Code(value[:_LONGEST], cut=cut), *notes))
    shown = f"`{value}`" if value else "empty"
    return Reply(f"`{first.key}` is {shown} in {first.where}.", parts=notes)


def _values(found: tuple[ConfigMap, ...], name: str) -> list[tuple[Setting, str]]:
    """Return the settings that a name means, with their redacted values; those that are not there are left out."""
    return [
        (setting, redact_setting(setting, value))
        for setting in settings(found, name)
        if (value := setting.value) is not None
    ]


def _all(ctx: Context, args: ConfigGetArgs, found: tuple[ConfigMap, ...]) -> Reply:
    parts: list[Part] = []
    for one in found:
        plain = {key: text for key, text in one.data.items() if "\n" not in text}
        if len(found) > 1:
            parts.append(Fields((("ConfigMap", one.name),)))
        if plain:
            rows = tuple((key, hidden_value(key, text)) for key, text in plain.items())
            parts.append(Table(("Key", "Value"), rows))
        codes = list(contents({key: text for key, text in one.data.items() if key not in plain}))
        parts += codes
        titles = {code.title for code in codes if isinstance(code, Code)}
        if left_out := [key for key in one.data if key not in plain and key not in titles]:
            parts.append(Note(f"Not shown, for lack of room: {listed(left_out)}. Name one to see it."))
        if one.immutable:
            parts.append(Note(f"{one.name} is immutable."))
        if binary := one.binary:
            parts.append(Note(f"Binary, and not shown: {listed(binary)}."))
    readers = _readers(ctx, found)
    change = Note(f"Change a setting: `{ctx.prefix} config set {args.app} name=value`.")
    cut = {part.title for part in parts if isinstance(part, Code) and part.cut}
    files = [(one, file) for one in found for file in one.data if file in cut][:_MOST_BUTTONS]
    buttons = tuple(Button(file, f"config get {one.name} {file} {ctx.at()}") for one, file in files)
    names = listed([one.name for one in found])
    headline = f"ConfigMap {names}:" if any(one.data or one.binary for one in found) else f"{names} holds no keys."
    return Reply(headline, parts=(*parts, *readers, change, *((Buttons(buttons),) if buttons else ())))


def _readers(ctx: Context, found: tuple[ConfigMap, ...]) -> tuple[Part, ...]:
    """Say which workloads of this app read them, and how."""
    names = {one.name for one in found}
    lines = [
        f"{workload.label} ({' and '.join(ways)})"
        for workload in (ctx.target.workloads if ctx.target else ())
        if (ways := dict.fromkeys(use.how for use in config_uses(workload) if use.config_map in names))
    ]
    return (Fields((("Read by", ", ".join(lines)),)),) if lines else ()
