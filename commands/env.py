"""`env get`, `env set`, `env unset`: the environment variables of an app."""

import re
from collections.abc import Sequence
from functools import partial
from typing import Annotated, Final

from bot.core.args import AppArgs, Arg, ChangeArgs, Label, Opt
from bot.core.command import Context, action, get, query
from bot.core.command_words import Keywords
from bot.core.config_maps.environment import find_providers
from bot.core.errors import Choice, Refused, UsageError
from bot.core.json_values import Json, items, pick
from bot.core.masking import hidden_value, holds_secret
from bot.core.plan import Plan, Risk
from bot.core.reply import Note, Reply, Table
from bot.core.rights import CHANGE_PODS, FIND
from bot.core.rollouts.config_reach import read_known_keys
from bot.core.rollouts.container_change import container_meant
from bot.core.rollouts.deploy_targets import DeployTarget
from bot.core.rollouts.env_change import change_variables, find_setters, is_set, name_container, read_container
from bot.core.text.suggest import did_you_mean, listed, nearest
from bot.core.text.tokenizer import quote, short

_NAME: Final = re.compile(r"[A-Za-z_][A-Za-z0-9_.-]*", re.ASCII)
_CHANGES: Final = (*CHANGE_PODS, get("configmaps"))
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
    synonyms=("variables", "env vars", "environment variables", "envs"),
    keywords=(Keywords("{app}", ("env var variable",), rank=990),),
)
async def env_get(ctx: Context, args: EnvGetArgs) -> Reply:
    target = _meant(ctx, "get", args.container, ())
    rows = [_row(one) for one in _variables(target)]
    last = {name: index for index, (name, _) in enumerate(rows)}
    rows = [
        (name, value if last[name] == index else f"{value} (set again below)")
        for index, (name, value) in enumerate(rows)
    ]
    rows += [(f"{pick(one, 'prefix') or ''}*", _source_of_all(one)) for one in _variables(target, "envFrom")]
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
    needs=_CHANGES,
    examples=("env set myapp LOG_LEVEL=debug", "env set myapp LOG_LEVEL=info CACHE=on --reason 'too much log'"),
    synonyms=("set env", "set an environment variable", "set a variable"),
    keywords=(Keywords("{app} {variable}", ("set change add update env variable",), rank=220),),
    fillers=("var",),
)
async def env_set(ctx: Context, args: EnvSetArgs) -> Plan:
    wanted = dict(_pair(word) for word in args.variables)
    target = _meant(ctx, "set", args.container, args.variables)
    changed = {name: value for name, value in wanted.items() if not is_set(target, name, value)}
    if not changed:
        subject = name_container(target, str(args.app))
        return Plan(f"{subject} already has these values of {listed(list(wanted))}", (), Risk.CHANGE)
    return await change_variables(ctx, target, changed, str(args.app))


@action(
    "env unset",
    risk=Risk.CHANGE,
    needs=_CHANGES,
    examples=("env unset myapp LOG_LEVEL",),
    keywords=(Keywords("{app} {key}", ("remove unset delete drop",), rank=230),),
    fillers=("var", "variable"),
)
async def env_unset(ctx: Context, args: EnvUnsetArgs) -> Plan:
    target = _meant(ctx, "unset", args.container, args.names)
    present = [str(one.get("name")) for one in _variables(target)]
    if missing := [name for name in args.names if name not in present]:
        container = read_container(target)
        provider, unread = find_providers(container, missing[0], await read_known_keys(ctx, [container], {}))
        setters = find_setters(target, missing)
        if provider:
            line = f"{ctx.prefix} config get {provider.name} {ctx.at()}"
            hint = f"It comes from {provider} through `envFrom`. `{line}` shows it."
        elif setters:
            hint = f"Another container sets it: {listed(setters)}."
        else:
            elsewhere = f"It may come from {' or '.join(map(str, unread))} through `envFrom`." if unread else ""
            hint = did_you_mean(nearest(missing[0], present)) or elsewhere or "`env get` lists its variables."
        label = target.workload.label
        raise Refused(
            f"{name_container(target, label)} sets no variable {listed(missing)}.",
            hint=hint,
            choices=[Choice(setter, _write_line(ctx, "unset", args.names, label, setter)) for setter in setters],
        )
    return await change_variables(ctx, target, dict.fromkeys(args.names), str(args.app))


def _meant(ctx: Context, verb: str, container: str | None, words: Sequence[str]) -> DeployTarget:
    return container_meant(ctx, container or "", partial(_write_line, ctx, verb, words))


def _write_line(ctx: Context, verb: str, words: Sequence[str], label: str, container: str) -> str:
    said = "".join(f" {quote(word)}" for word in words)
    return f"env {verb} {label}{said}{f' --container {container}' if container else ''} {ctx.at()}"


def _pair(word: str) -> tuple[str, str]:
    """Read `NAME=value`. Raises UsageError, also for what belongs into a Secret."""
    name, equals, value = word.partition("=")
    if not equals or not _NAME.fullmatch(name):
        raise UsageError(f"`{short(word)}` sets no variable.", hint="Write it as `LOG_LEVEL=debug`.", field="variables")
    if holds_secret(name, value):
        raise Refused(
            f"{name} looks like a secret, and a command line is no place for one.",
            hint="Keep it in a Secret. If you have typed a real one here, replace it: others may have read it.",
        )
    return name, value


def _variables(target: DeployTarget, field: str = "env") -> tuple[Json, ...]:
    return items(read_container(target), field)


def _row(variable: Json) -> tuple[str, str]:
    name = str(variable.get("name"))
    for key, kind in _SOURCES:
        if source := pick(variable, f"valueFrom.{key}"):
            where = (
                pick(source, "name") or pick(source, "fieldPath") or pick(source, "resource") or pick(source, "path")
            )
            part = f", key {pick(source, 'key')}" if pick(source, "key") else ""
            return name, f"from {kind} {where}{part}"
    return name, hidden_value(name, str(variable.get("value") or ""))


def _source_of_all(source: Json) -> str:
    kind, key = ("ConfigMap", "configMapRef") if "configMapRef" in source else ("Secret", "secretRef")
    return f"all keys of {kind} {pick(source, f'{key}.name')}"
