"""`resources`: the requests and limits of a container."""

from collections.abc import Callable, Sequence
from functools import partial
from typing import Annotated, Final

from bot.core.args import Amount, AppArgs, Arg, ChangeArgs, Label, Opt
from bot.core.command import Context, action
from bot.core.command_words import Keywords
from bot.core.errors import UsageError
from bot.core.json_values import Json, get_mapping, get_path
from bot.core.objects.amounts import check_amount
from bot.core.objects.quantity import parse_quantity
from bot.core.plan import Plan, Risk
from bot.core.reply import Note, Reply, Table
from bot.core.rights import CHANGE_PODS
from bot.core.rollouts.container_change import plan_container_change, resolve_container
from bot.core.text.tokenizer import quote, shorten

_KINDS: Final = ("cpu", "memory", "ephemeral-storage")
_PARTS: Final = ("requests", "limits")
_EXAMPLE: Final = "Write them as `cpu=100m/500m memory=128Mi/512Mi`: request, then limit."


class ResourcesArgs(ChangeArgs, AppArgs):
    """Show or change the resource requests and limits of an app."""

    values: Annotated[
        tuple[Amount, ...],
        Arg(
            help="request and limit, as cpu=100m/500m; cpu=100m or cpu=/500m sets one of them", metavar="cpu=100m/500m"
        ),
    ] = ()
    container: Annotated[Label | None, Opt("-c", help="which container, where a pod has several")] = None


@action(
    "resources",
    risk=Risk.CHANGE,
    needs=CHANGE_PODS,
    examples=("resources myapp", "resources myapp cpu=100m/500m memory=128Mi/512Mi", "resources myapp memory=256Mi"),
    group="Capacity",
    synonyms=("set resources",),
    keywords=(
        Keywords("{app} cpu={span}/{span2}", (("cpu", "request", "limit"),), rank=380),
        Keywords("{app} memory={size}/{size2}", (("memory", "request", "limit"),), rank=390),
        Keywords("{app} cpu=/{span}", (("cpu", "limit"),), rank=400),
        Keywords("{app} cpu={span}", (("cpu", "set request give raise bump"),), rank=410),
        Keywords("{app} memory=/{size}", (("memory ram mem", "limit"),), rank=420),
        Keywords("{app} memory={size}", ("memory ram mem",), rank=430),
        Keywords("{app}", ("limit resource", ("cpu memory", "limit request")), rank=950),
    ),
    fillers=("set", "raise", "bump", "give"),
)
async def resources(ctx: Context, args: ResourcesArgs) -> Plan | Reply:
    def build_line(label: str, name: str, words: Sequence[str] = args.values) -> str:
        arguments = "".join(f" {quote(word)}" for word in words)
        return f"resources {label}{arguments}{f' --container {name}' if name else ''} {ctx.at()}"

    _check_units(args.values, partial(build_line, str(args.app), args.container or ""))
    requested = _parse_amounts(args.values)
    target = resolve_container(ctx, args.container or "", build_line)
    path = f"spec.template.spec.{target.list_name}[name={target.container.name}].resources"
    current = get_mapping(target.workload.manifest, path)
    if not requested:
        return _render_resources(ctx, args, target.workload.label, current)
    changed = {
        part: {
            kind: value
            for kind, value in kinds.items()
            if not _is_same_amount(get_path(current, f"{part}.{kind}"), value)
        }
        for part, kinds in requested.items()
    }
    changed = {part: kinds for part, kinds in changed.items() if kinds}
    if not changed:
        return Plan(f"{args.app} already has these resources", (), Risk.CHANGE)
    _check_limits(current, requested)
    words = ", ".join(f"{kind} {part[:-1]} {value}" for part, kinds in changed.items() for kind, value in kinds.items())
    return plan_container_change(
        ctx, target, {"resources": changed}, f"Set {words} for {args.app}", f"{args.app} runs with {words}"
    )


def _check_units(words: Sequence[str], build_line: Callable[[Sequence[str]], str]) -> None:
    """Raise Ambiguous for the first amount whose unit is almost surely a mistake."""
    for index, word in enumerate(words):
        kind, _, values = word.partition("=")
        amounts = values.split("/")
        for typed in amounts if kind in _KINDS else ():

            def build_corrected_line(replacement: str, index: int = index, typed: str = typed) -> str:
                kind, _, values = words[index].partition("=")
                corrected = "/".join(replacement if amount == typed else amount for amount in values.split("/"))
                return build_line((*words[:index], f"{kind}={corrected}", *words[index + 1 :]))

            check_amount(kind, typed, build_corrected_line)


def _parse_amounts(words: tuple[str, ...]) -> dict[str, dict[str, str]]:
    """Return the requests and limits that the words say. Raises UsageError."""
    requested: dict[str, dict[str, str]] = {"requests": {}, "limits": {}}
    for word in words:
        kind, equals, values = word.partition("=")
        parts = values.split("/")
        if kind not in _KINDS or not equals or len(parts) > len(_PARTS):
            raise UsageError(f"`{shorten(word)}` sets no resource.", hint=_EXAMPLE, field="values")
        for part, value in zip(_PARTS, parts, strict=False):
            if not value and parts[-1]:  # `memory=/1Gi` sets the limit alone
                continue
            try:
                valid = parse_quantity(value) > 0
            except ValueError:
                valid = False
            if not valid:
                raise UsageError(f"`{shorten(value)}` is not a valid amount of {kind}.", hint=_EXAMPLE, field="values")
            if requested[part].setdefault(kind, value) != value:
                raise UsageError(f"The {kind} {part[:-1]} is given twice.", hint=_EXAMPLE, field="values")
    return {part: kinds for part, kinds in requested.items() if kinds}


def _check_limits(current: Json, requested: dict[str, dict[str, str]]) -> None:
    """Raises UsageError where a request would be above its limit, which the API server refuses."""
    for kind in _KINDS:
        request, limit = (requested.get(part, {}).get(kind) or get_path(current, f"{part}.{kind}") for part in _PARTS)
        if request and limit and parse_quantity(str(request)) > parse_quantity(str(limit)):
            raise UsageError(
                f"The {kind} request {request} is above the limit {limit}.",
                hint=f"Say both: `{kind}={request}/{request}`.",
            )


def _is_same_amount(current: object, requested: str) -> bool:
    try:
        return current is not None and parse_quantity(str(current)) == parse_quantity(requested)
    except ValueError:
        return False


def _render_resources(ctx: Context, args: ResourcesArgs, label: str, current: Json) -> Reply:
    kinds = [kind for kind in _KINDS if any(get_path(current, f"{part}.{kind}") for part in _PARTS)]
    rows = tuple((kind, *(str(get_path(current, f"{part}.{kind}") or "none") for part in _PARTS)) for kind in kinds)
    change = Note(f"Change them: `{ctx.prefix} resources {args.app} cpu=100m/500m memory=128Mi/512Mi`.")
    if not rows:
        return Reply(f"{label} has no requests and no limits.", parts=(change,), place=str(ctx.place))
    table = Table(("Resource", "Request", "Limit"), rows)
    return Reply(f"Resources of {label}:", parts=(table, change), place=str(ctx.place))
