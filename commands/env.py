"""`env get`, `env set`, `env unset`: the environment variables of an app."""

import re
from collections.abc import Sequence
from functools import partial
from typing import Annotated, Final

from bot.core.args import AppArgs, Arg, ChangeArgs, Label, Opt
from bot.core.command import Context, action, get, query
from bot.core.command_words import Keywords
from bot.core.config.changes.delivery_notes import read_known_keys
from bot.core.config.changes.env_vars import find_setters, is_set, name_container, plan_env_change, read_container
from bot.core.config.maps.environment import find_providers
from bot.core.errors import Choice, Refused, UsageError
from bot.core.json_values import Json, get_items, get_path
from bot.core.masking import contains_secret, redact_value
from bot.core.plan import Plan, Risk
from bot.core.reply import Note, Reply, Table
from bot.core.rights import CHANGE_PODS, FIND
from bot.core.rollouts.container_change import resolve_container
from bot.core.rollouts.deploy_targets import DeployTarget
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.core.text.tokenizer import quote, shorten

_NAME: Final = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]*", re.ASCII)
_NEEDS: Final = (*CHANGE_PODS, get("configmaps"))
_SOURCES: Final = (
    ("configMapKeyRef", "ConfigMap"),
    ("secretKeyRef", "Secret"),
    ("fieldRef", "field"),
    ("resourceFieldRef", "resource"),
    ("fileKeyRef", "file"),
)


class EnvGetArgs(AppArgs):
    """Show the environment variables of an app, and where each comes from."""

    container: Annotated[Label | None, Opt("-c", help="which container, where a pod has several")] = None


class EnvSetArgs(ChangeArgs, AppArgs):
    """Set environment variables, and roll them out."""

    variables: Annotated[tuple[str, ...], Arg(help="one or more, as NAME=value", metavar="NAME=value")]
    container: Annotated[Label | None, Opt("-c", help="which container, where a pod has several")] = None


class EnvUnsetArgs(ChangeArgs, AppArgs):
    """Remove environment variables, and roll that out."""

    names: Annotated[tuple[str, ...], Arg(help="one or more names", metavar="NAME")]
    container: Annotated[Label | None, Opt("-c", help="which container, where a pod has several")] = None


@query(
    "env get",
    needs=FIND,
    examples=("env get myapp", "env get myapp on prod"),
    aliases=("env",),
    group="Settings",
    synonyms=("variables", "env vars", "environment variables", "envs"),
    keywords=(Keywords("{app}", ("env var variable",), rank=990),),
)
async def env_get(ctx: Context, args: EnvGetArgs) -> Reply:
    target = _select_container(ctx, "get", args.container, ())
    rows = [_build_row(variable) for variable in _list_variables(target)]
    last = {name: index for index, (name, _) in enumerate(rows)}
    rows = [
        (name, value if last[name] == index else f"{value} (set again below)")
        for index, (name, value) in enumerate(rows)
    ]
    rows += [
        (f"{get_path(source, 'prefix') or ''}*", _describe_env_from(source))
        for source in _list_variables(target, "envFrom")
    ]
    name = target.container.name
    if not rows:
        return Reply(f"{name} sets no environment variables.", place=str(ctx.place))
    table = Table(("Variable", "Value"), tuple(rows))
    note = Note(f"Change one: `{ctx.prefix} env set {args.app} NAME=value`.")
    return Reply(
        f"Environment of {target.workload.label}, container {name}:", parts=(table, note), place=str(ctx.place)
    )


@action(
    "env set",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("env set myapp LOG_LEVEL=debug", "env set myapp LOG_LEVEL=info CACHE=on --reason 'too much log'"),
    group="Settings",
    synonyms=("set env", "set an environment variable", "set a variable"),
    keywords=(Keywords("{app} {variable}", ("set change add update env variable",), rank=220),),
    fillers=("var",),
)
async def env_set(ctx: Context, args: EnvSetArgs) -> Plan:
    values = dict(_parse_assignment(word) for word in args.variables)
    target = _select_container(ctx, "set", args.container, args.variables)
    changed = {name: value for name, value in values.items() if not is_set(target, name, value)}
    if not changed:
        subject = name_container(target, str(args.app))
        return Plan(f"{subject} already has these values of {join_names(list(values))}", (), Risk.CHANGE)
    return await plan_env_change(ctx, target, changed, str(args.app))


@action(
    "env unset",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("env unset myapp LOG_LEVEL",),
    group="Settings",
    keywords=(Keywords("{app} {key}", ("remove unset delete drop",), rank=230),),
    fillers=("var", "variable"),
)
async def env_unset(ctx: Context, args: EnvUnsetArgs) -> Plan:
    target = _select_container(ctx, "unset", args.container, args.names)
    present = [str(variable.get("name")) for variable in _list_variables(target)]
    if missing := [name for name in args.names if name not in present]:
        container = read_container(target)
        provider, unread = find_providers(container, missing[0], await read_known_keys(ctx, [container], {}))
        setters = find_setters(target, missing)
        if provider:
            line = f"{ctx.prefix} config get {provider.name} {ctx.at()}"
            hint = f"It comes from {provider} through `envFrom`. `{line}` shows it."
        elif setters:
            hint = f"Another container sets it: {join_names(setters)}."
        else:
            elsewhere = f"It may come from {' or '.join(map(str, unread))} through `envFrom`." if unread else ""
            hint = (
                format_did_you_mean(find_nearest(missing[0], present)) or elsewhere or "`env get` lists its variables."
            )
        label = target.workload.label
        raise Refused(
            f"{name_container(target, label)} sets no variable {join_names(missing)}.",
            hint=hint,
            choices=[Choice(setter, _build_line(ctx, "unset", args.names, label, setter)) for setter in setters],
        )
    return await plan_env_change(ctx, target, dict.fromkeys(args.names), str(args.app))


def _select_container(ctx: Context, verb: str, container: str | None, words: Sequence[str]) -> DeployTarget:
    return resolve_container(ctx, container or "", partial(_build_line, ctx, verb, words))


def _build_line(ctx: Context, verb: str, words: Sequence[str], label: str, container: str) -> str:
    arguments = "".join(f" {quote(word)}" for word in words)
    return f"env {verb} {label}{arguments}{f' --container {container}' if container else ''} {ctx.at()}"


def _parse_assignment(word: str) -> tuple[str, str]:
    """Read `NAME=value`. Raises UsageError, also for what belongs into a Secret."""
    name, equals, value = word.partition("=")
    if not equals or not _NAME.fullmatch(name):
        raise UsageError(
            f"`{shorten(word)}` sets no variable.", hint="Write it as `LOG_LEVEL=debug`.", field="variables"
        )
    if contains_secret(name, value):
        raise Refused(
            f"{name} looks like a secret, and a command line is no place for one.",
            hint="Keep it in a Secret. If you have typed a real one here, replace it: others may have read it.",
        )
    return name, value


def _list_variables(target: DeployTarget, field: str = "env") -> tuple[Json, ...]:
    return get_items(read_container(target), field)


def _build_row(variable: Json) -> tuple[str, str]:
    name = str(variable.get("name"))
    for key, kind in _SOURCES:
        if source := get_path(variable, f"valueFrom.{key}"):
            source_name = (
                get_path(source, "name")
                or get_path(source, "fieldPath")
                or get_path(source, "resource")
                or get_path(source, "path")
            )
            part = f", key {get_path(source, 'key')}" if get_path(source, "key") else ""
            return name, f"from {kind} {source_name}{part}"
    return name, redact_value(name, str(variable.get("value") or ""))


def _describe_env_from(source: Json) -> str:
    kind, key = ("ConfigMap", "configMapRef") if "configMapRef" in source else ("Secret", "secretRef")
    return f"all keys of {kind} {get_path(source, f'{key}.name')}"
