"""`config set`, `config unset`, `config copy`: settings in ConfigMaps, together with the restart that they need."""

import asyncio
from collections.abc import Callable, Sequence
from typing import Annotated, Final

from bot.core.args import Arg, ChangeArgs, Name, Opt
from bot.core.command import Context, action, create, get, list_, patch
from bot.core.command_words import Keywords
from bot.core.config.changes.assignments import apply_assignments, describe_assignments, read_pair, remove_settings
from bot.core.config.changes.copying import find_free_name, plan_config_copy
from bot.core.config.changes.edit_form import read_draft, resolve_draft
from bot.core.config.changes.lookup import ConfigArgs, resolve_config_maps
from bot.core.config.changes.planning import NewText, explain_settings, plan_config_change, plan_config_undo
from bot.core.config.maps.config_map import ConfigMap, find_settings
from bot.core.errors import Ambiguous, Choice, Refused
from bot.core.plan import Plan, Risk
from bot.core.reply import Reply
from bot.core.rights import CHANGE_PODS
from bot.core.text.tokenizer import quote

_NEEDS: Final = (
    *CHANGE_PODS,
    get("configmaps"),
    list_("configmaps"),
    patch("configmaps"),
)


class ConfigSetArgs(ChangeArgs, ConfigArgs):
    """Change settings in ConfigMaps, and restart what needs it."""

    values: Annotated[
        tuple[str, ...], Arg(help="one or more: a key, or a property in a file, and its value", metavar="name=value")
    ]
    no_restart: Annotated[bool, Opt(help="leave the workloads that read it as they are")] = False


class ConfigUnsetArgs(ChangeArgs, ConfigArgs):
    """Remove settings from ConfigMaps, and restart what needs it."""

    names: Annotated[tuple[str, ...], Arg(help="one or more keys, or properties in a file", metavar="name")]
    no_restart: Annotated[bool, Opt(help="leave the workloads that read it as they are")] = False


class ConfigCopyArgs(ChangeArgs, ConfigArgs):
    """Copy a ConfigMap under a new name with other settings, and let its workloads read the copy."""

    name: Annotated[Name, Arg(help="the name of the copy", metavar="new-name")]
    values: Annotated[tuple[str, ...], Arg(help="settings that are to differ", metavar="name=value")] = ()
    draft: Annotated[
        str,
        Opt(
            help="the text that a form returned, by its id; the form sets it",
            metavar="id",
            excludes=("values",),
            in_form=False,
        ),
    ] = ""


@action(
    "config set",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("config set myapp feature.beta-api=true", "config set myapp-config LOG_LEVEL=debug --no-restart"),
    plan_undo=plan_config_undo,
    group="Settings",
    synonyms=("set config",),
    keywords=(Keywords("{app} {setting}", ("set change add update config",), rank=240),),
)
async def config_set(ctx: Context, args: ConfigSetArgs) -> Plan:
    """Write each value where its name is; a question with buttons where that is not clear."""

    def build_line(words: Sequence[str], app: str = str(args.app)) -> str:
        return _build_line(ctx, f"set {app}", words, no_restart=args.no_restart)

    for word in args.values:  # a secret is refused before anything is read
        read_pair(word)
    config_maps = await resolve_config_maps(ctx, args.app, lambda name: build_line(args.values, name))
    texts = await _assign_values(ctx, config_maps, args.values, build_line)
    description = describe_assignments(args.values)
    if not texts:
        present = [
            setting
            for word in args.values
            for setting in await asyncio.to_thread(find_settings, config_maps, read_pair(word)[0])
        ]
        notes = await explain_settings(ctx, present)
        subject = f"The configuration of {args.app}" if notes else args.app
        return Plan(f"{subject} already has {description}", (), Risk.CHANGE, notes=notes)
    for text in texts:
        if text.config_map.immutable:
            raise await _build_immutable_refusal(ctx, text.config_map, args.values)
    return await plan_config_change(
        ctx,
        texts,
        f"Set {description} in {_join_config_map_names(texts)}",
        f"with {description}",
        restart=not args.no_restart,
    )


@action(
    "config unset",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("config unset myapp feature.beta-api",),
    plan_undo=plan_config_undo,
    group="Settings",
    keywords=(Keywords("{app} {property}", ("remove unset delete drop",), rank=250),),
)
async def config_unset(ctx: Context, args: ConfigUnsetArgs) -> Plan:
    def build_line(words: Sequence[str], app: str = str(args.app)) -> str:
        return _build_line(ctx, f"unset {app}", words, no_restart=args.no_restart)

    config_maps = await resolve_config_maps(ctx, args.app, lambda name: build_line(args.names, name))
    texts = await asyncio.to_thread(remove_settings, config_maps, args.names, build_line)
    names = ", ".join(args.names)
    return await plan_config_change(
        ctx,
        texts,
        f"Remove {names} from {_join_config_map_names(texts)}",
        f"without {names}",
        restart=not args.no_restart,
    )


@action(
    "config copy",
    risk=Risk.CHANGE,
    needs=(*_NEEDS, create("configmaps")),
    examples=("config copy myapp-config myapp-config-2 feature.beta-api=true",),
    group="Settings",
)
async def config_copy(ctx: Context, args: ConfigCopyArgs) -> Plan | Reply:
    """The way to change an immutable ConfigMap, as Kubernetes means it: a new one, and new pods that read it."""

    def build_line(words: Sequence[str], app: str = str(args.app)) -> str:
        return _build_line(ctx, f"copy {app} {args.name}", words, no_restart=False)

    for word in args.values:
        read_pair(word)
    config_maps = await resolve_config_maps(ctx, args.app, lambda name: build_line(args.values, name))
    if len(config_maps) > 1:
        choices = [Choice(config_map.name, build_line(args.values, config_map.name)) for config_map in config_maps]
        raise Ambiguous(f"{args.app} reads several ConfigMaps.", hint="Which one do you want to copy?", choices=choices)
    if args.draft:
        draft = await read_draft(ctx, args.draft)
        edited = await resolve_draft(config_maps[0], draft, f"config copy {config_maps[0].name} {args.name} {ctx.at()}")
        if isinstance(edited, Reply):
            return edited
        return await plan_config_copy(
            ctx, config_maps[0], args.name, (edited,) if edited else (), f"the edited {draft.name}"
        )
    texts = await _assign_values(ctx, config_maps, args.values, build_line)
    return await plan_config_copy(ctx, config_maps[0], args.name, texts, describe_assignments(args.values))


async def _assign_values(
    ctx: Context, config_maps: Sequence[ConfigMap], words: Sequence[str], build_line: Callable[[Sequence[str]], str]
) -> tuple[NewText, ...]:
    workloads = ctx.target.workloads if ctx.target else ()
    return await asyncio.to_thread(apply_assignments, config_maps, words, build_line, workloads, ctx.at())


async def _build_immutable_refusal(ctx: Context, config_map: ConfigMap, words: Sequence[str]) -> Refused:
    name = await find_free_name(ctx, config_map.name)
    copy = _build_line(ctx, f"copy {config_map.name} {name}", words, no_restart=False)
    return Refused(
        f"{config_map.name} is immutable: Kubernetes does not allow changes to it.",
        hint="A copy under a new name can have the new settings, and its workloads are pointed to it.",
        choices=[Choice(f"Copy it as {name}", copy)],
    )


def _join_config_map_names(texts: Sequence[NewText]) -> str:
    return " and ".join(dict.fromkeys(text.config_map.name for text in texts))


def _build_line(ctx: Context, command: str, words: Sequence[str], *, no_restart: bool) -> str:
    arguments = "".join(f" {quote(word)}" for word in words)
    return f"config {command}{arguments}{' --no-restart' if no_restart else ''} {ctx.at()}"
