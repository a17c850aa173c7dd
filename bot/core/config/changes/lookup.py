"""Find the ConfigMaps that a command refers to, by their own name or by the app that reads them."""

import asyncio
from collections.abc import Callable, Sequence
from typing import Annotated, ClassVar, Final

from bot.core.apps import get_app_name, match_workloads
from bot.core.args import AppArgs, AppRef, Arg
from bot.core.cluster import ServedKind
from bot.core.command import Context
from bot.core.config.maps.config_map import ConfigMap, build_config_map_ref
from bot.core.config.maps.uses import list_config_map_names
from bot.core.errors import Choice, NotFound, SteersmanError
from bot.core.parsing.kind_words import KindPrefix
from bot.core.plan import ObjectRef
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.core.text.tokenizer import quote

_KIND: Final = KindPrefix("ConfigMap", ("cm", "configmap", "configmaps"), allows_other_kinds=True)
_CONFIG_MAPS: Final = ServedKind("v1", "ConfigMap", "configmaps", "configmap", ("cm",), True, ("get", "list"))


class ConfigArgs(AppArgs):
    """For commands about ConfigMaps: `app` is an app that reads them, or the name of one."""

    names_config_map: ClassVar[bool] = True

    app: Annotated[AppRef, _KIND, Arg(help="app, or the name of a ConfigMap", metavar="app")]


async def resolve_config_maps(ctx: Context, app: AppRef, line: Callable[[str], str]) -> tuple[ConfigMap, ...]:
    """Return the ConfigMaps that an app reads, or the one that is named.

    `line` is the same command for another name. Raises NotFound with the nearest names.
    """
    workloads = match_workloads(app, ctx.target.workloads) if ctx.target else ()
    names = [name for workload in workloads for name in list_config_map_names(workload)]
    config_maps = await read_config_maps(ctx, names if app.kind else [*names, app.name])
    if config_maps:
        return config_maps
    if names:
        raise NotFound(f"{app} reads {join_names(names)}, and there is no such ConfigMap in {ctx.place}.")
    near = find_nearest(app.name, await _list_known_names(ctx))
    message = f"{app} reads no ConfigMap." if workloads else f"There is no app or ConfigMap `{app}` in {ctx.place}."
    raise NotFound(message, hint=format_did_you_mean(near), choices=[Choice(name, line(name)) for name in near])


async def read_config_maps(ctx: Context, names: Sequence[str]) -> tuple[ConfigMap, ...]:
    """Read ConfigMaps at the place of a command; those that are not there are left out."""

    async def read(ref: ObjectRef) -> ConfigMap | None:
        try:
            return ConfigMap.from_manifest(ref, await ctx.reader.objects.get(ref))
        except NotFound:
            return None

    config_maps = await asyncio.gather(*(read(build_config_map_ref(ctx.place, name)) for name in dict.fromkeys(names)))
    return tuple(config_map for config_map in config_maps if config_map is not None)


def report_unknown_setting(ctx: Context, config_maps: Sequence[ConfigMap], name: str, line: str) -> NotFound:
    """Return the error for a setting that is nowhere, with the nearest names; `line` has `{}` for another name."""
    known_names = [name for config_map in config_maps for name in config_map.list_setting_names()]
    near = find_nearest(name, known_names)
    return NotFound(
        f"{join_names([config_map.name for config_map in config_maps])} in {ctx.place} has no `{name}`.",
        hint=format_did_you_mean(near),
        choices=[Choice(other, line.replace("{}", quote(other))) for other in near],
    )


async def _list_known_names(ctx: Context) -> list[str]:
    """The names of apps and ConfigMaps there, as far as this person may list them."""
    try:
        workloads = await ctx.reader.workloads.list(ctx.place.namespace)
        maps = await ctx.reader.objects.list_names(_CONFIG_MAPS, ctx.place.namespace)
    except SteersmanError:
        return []
    return [*maps, *map(get_app_name, workloads)]
