"""Find the ConfigMaps that a command refers to, by their own name or by the app that reads them."""

import asyncio
from collections.abc import Callable, Sequence
from typing import Annotated, ClassVar, Final

from bot.core.apps import app_name, match
from bot.core.args import AppArgs, AppRef, Arg
from bot.core.cluster import ServedKind
from bot.core.command import Context
from bot.core.config_maps.config_map import ConfigMap, config_map_ref
from bot.core.config_maps.uses import config_maps_of
from bot.core.errors import Choice, NotFound, SteersmanError
from bot.core.parsing.kind_words import OfKind
from bot.core.plan import ObjectRef
from bot.core.text.suggest import did_you_mean, listed, nearest
from bot.core.text.tokenizer import quote

_KIND: Final = OfKind("ConfigMap", ("cm", "configmap", "configmaps"), others=True)
_CONFIG_MAPS: Final = ServedKind("v1", "ConfigMap", "configmaps", "configmap", ("cm",), True, ("get", "list"))


class ConfigArgs(AppArgs):
    """For commands about ConfigMaps: `app` is an app that reads them, or the name of one."""

    names_config_map: ClassVar[bool] = True

    app: Annotated[AppRef, _KIND, Arg(help="app, or the name of a ConfigMap", metavar="app")]


async def config_maps_meant(ctx: Context, app: AppRef, line: Callable[[str], str]) -> tuple[ConfigMap, ...]:
    """Return the ConfigMaps that an app reads, or the one that is named.

    `line` is the same command for another name. Raises NotFound with the nearest names.
    """
    workloads = match(app, ctx.target.workloads) if ctx.target else ()
    names = [name for workload in workloads for name in config_maps_of(workload)]
    found = await read_config_maps(ctx, names if app.kind else [*names, app.name])
    if found:
        return found
    if names:
        raise NotFound(f"{app} reads {listed(names)}, and there is no such ConfigMap in {ctx.place}.")
    near = nearest(app.name, await _known(ctx))
    message = f"{app} reads no ConfigMap." if workloads else f"There is no app or ConfigMap `{app}` in {ctx.place}."
    raise NotFound(message, hint=did_you_mean(near), choices=[Choice(name, line(name)) for name in near])


async def read_config_maps(ctx: Context, names: Sequence[str]) -> tuple[ConfigMap, ...]:
    """Read ConfigMaps at the place of a command; those that are not there are left out."""

    async def read(ref: ObjectRef) -> ConfigMap | None:
        try:
            return ConfigMap.of(ref, await ctx.reader.objects.get(ref))
        except NotFound:
            return None

    found = await asyncio.gather(*(read(config_map_ref(ctx.place, name)) for name in dict.fromkeys(names)))
    return tuple(one for one in found if one is not None)


def unknown_setting(ctx: Context, found: Sequence[ConfigMap], name: str, line: str) -> NotFound:
    """Return the error for a setting that is nowhere, with the nearest names; `line` has `{}` for another name."""
    known = [name for one in found for name in one.setting_names()]
    near = nearest(name, known)
    return NotFound(
        f"{listed([one.name for one in found])} in {ctx.place} has no `{name}`.",
        hint=did_you_mean(near),
        choices=[Choice(other, line.replace("{}", quote(other))) for other in near],
    )


async def _known(ctx: Context) -> list[str]:
    """The names of apps and ConfigMaps there, as far as this person may list them."""
    try:
        workloads = await ctx.reader.workloads.list(ctx.place.namespace)
        maps = await ctx.reader.objects.names(_CONFIG_MAPS, ctx.place.namespace)
    except SteersmanError:
        return []
    return [*maps, *map(app_name, workloads)]
