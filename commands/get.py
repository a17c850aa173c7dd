"""`get`: the server's own table of any kind, and objects as YAML or JSON."""

import asyncio
import json
from collections import Counter
from collections.abc import Sequence
from typing import Annotated, Literal

from bot.core.args import Arg, Opt, WidePlaceArgs
from bot.core.cluster import ServedKind, ServerTable
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords, Synonyms
from bot.core.errors import NotFound, SteersmanError, UsageError
from bot.core.listing import column, counted, listing, shown, spoken
from bot.core.objects.diff import yaml_lines
from bot.core.objects.lookup import not_found
from bot.core.objects.secret_keys import read_shown
from bot.core.objects.written import written
from bot.core.parsing.object_args import KindWords, ObjectName, Selector
from bot.core.reply import Button, Buttons, Code, Note, Part, Reply, Text
from bot.core.rights import ANY_KIND
from bot.core.text.suggest import listed
from bot.core.workload import WORKLOAD_RESOURCES

_MOST = 4
_MOST_OBJECTS = 20
_ALL = (*WORKLOAD_RESOURCES, "cronjobs.batch", "jobs.batch", "pods", "services")
"""What `get all` means: all that runs, and how it is reached."""


class GetArgs(WidePlaceArgs):
    """List the objects of any kind, as kubectl does."""

    kind: Annotated[KindWords, Arg(help="any kind the cluster serves: pods, ing, certificates…; deploy,svc; all")]
    name: Annotated[ObjectName | None, Arg(help="only this one")] = None
    selector: Annotated[Selector | None, Opt("-l", help="only those with these labels", metavar="app=web")] = None
    field_selector: Annotated[
        Selector | None, Opt(help="only those with these fields", metavar="status.phase=Pending")
    ] = None
    wide: Annotated[bool, Opt("-w", help="more columns")] = False
    output: Annotated[
        Literal["wide", "yaml", "json", "name"] | None, Opt("-o", help="the objects themselves, without secrets")
    ] = None


@query(
    "get",
    needs=(list_("namespaces"), *ANY_KIND),
    examples=("get ingresses", "get svc myapp -n shop", "get pods -l app=myapp --wide", "get deploy myapp -o yaml"),
    synonyms=(
        Synonyms(("show resource quotas",), arguments="resourcequotas"),
        Synonyms(("namespaces", "which namespaces"), arguments="ns"),
        Synonyms(("services",), arguments="svc"),
    ),
    keywords=(
        Keywords("ingress", ("url hostname domain ingress address link",), rank=1080),
        Keywords("services", ("port endpoint ip",), rank=1090),
        Keywords("persistentvolumeclaims", ("volume disk storage pvc",), rank=1100),
        Keywords("cronjobs", ("cron cronjob job",), rank=1110),
        Keywords("resourcequotas", ("quota",), rank=1120),
    ),
)
async def get(ctx: Context, args: GetArgs) -> Reply:
    if args.name and (args.selector or args.field_selector):
        raise UsageError("Say a name or a selector, not both.")
    if args.wide and args.output not in (None, "wide"):
        raise UsageError(f"`--wide` cannot be combined with `-o {args.output}`.", hint="Remove one of the two.")
    words = _ALL if args.kind.lower() == "all" else tuple(dict.fromkeys(args.kind.split(",")))
    if len(words) > 1:
        return await _several(ctx, words, args)
    kind = await ctx.reader.objects.find_kind(args.kind)
    namespace = ctx.namespace if kind.namespaced else None
    if args.name and kind.namespaced and namespace is None:
        raise UsageError("A name needs one namespace: use `-n` instead of `-A`.")
    try:
        table = await _table(ctx, kind, args)
    except NotFound as error:
        if not args.name:
            raise
        raise await not_found(
            ctx.reader,
            kind,
            ctx.place.namespace,
            args.name,
            error,
            lambda other: f"get {spoken(kind)} {other} {ctx.at()}",
        ) from error
    place = str(ctx.place) if kind.namespaced else ctx.place.cluster
    if not table.rows:
        seen = "" if namespace or not kind.namespaced else " that you may see"
        headline = f"There are no {kind.resource}{_with(args)} {'in' if namespace else 'on'} {place}{seen}."
        return Reply(headline, parts=await _elsewhere(ctx, kind, args), place=place)
    if args.output in ("yaml", "json", "name"):
        return await _objects(ctx, kind, table, args.output, place)
    columns, rows = shown(table, wide=args.wide or args.output == "wide")
    headline = f"{counted(len(rows), kind.singular or kind.kind.lower(), kind.resource)}{_with(args)}."
    parts = listing(columns, rows, "Narrow it down with a name or `--selector`.")
    return Reply(headline, parts=(*parts, *_show(ctx, kind, args.name)), place=place)


async def _table(ctx: Context, kind: ServedKind, args: GetArgs) -> ServerTable:
    return await ctx.reader.objects.table(
        kind,
        ctx.namespace if kind.namespaced else None,
        name=args.name or "",
        selector=args.selector or "",
        fields=args.field_selector or "",
    )


async def _several(ctx: Context, words: Sequence[str], args: GetArgs) -> Reply:
    """A table for each kind, in the order in which they were named; kinds without objects are left out."""
    if args.output not in (None, "wide"):
        raise UsageError(f"`-o {args.output}` takes one kind at a time.")
    kinds = await asyncio.gather(*(ctx.reader.objects.find_kind(word) for word in words))
    tables = await asyncio.gather(*(_table(ctx, kind, args) for kind in kinds))
    parts: list[Part] = []
    found = [(kind, table) for kind, table in zip(kinds, tables, strict=True) if table.rows]
    for kind, table in found:
        columns, rows = shown(table, wide=args.wide or args.output == "wide")
        title = f"{counted(len(rows), kind.singular or kind.kind.lower(), kind.resource)}:"
        parts += [Text(title), *listing(columns, rows, f"`get {kind.resource}` shows this kind alone.")]
    names = [kind.resource for kind, _ in found]
    headline = f"{listed(names)}{_with(args)}." if names else f"There are none of {listed(list(words))}{_with(args)}."
    return Reply(headline, parts=tuple(parts), place=str(ctx.place))


async def _objects(ctx: Context, kind: ServedKind, table: ServerTable, output: str, place: str) -> Reply:
    """The objects as kubectl writes them, with everything hidden that looks like a secret."""
    columns, rows = shown(table, wide=False)
    found = [(column(columns, row, "Namespace") or ctx.place.namespace, column(columns, row, "Name")) for row in rows]
    if output == "name":
        _, dot, group = spoken(kind).partition(".")
        lines = [f"{kind.singular or kind.kind.lower()}{dot}{group}/{name}" for _, name in found]
        return Reply(f"{counted(len(rows), 'name')}.", parts=(Code("\n".join(lines)),), place=place)
    refs = [kind.ref(ctx.place.cluster, namespace, name) for namespace, name in found[:_MOST_OBJECTS]]
    manifests = [written(manifest) for manifest in await asyncio.gather(*(read_shown(ctx, ref) for ref in refs))]
    text = (
        "\n---\n".join("\n".join(yaml_lines(manifest)) for manifest in manifests)
        if output == "yaml"
        else json.dumps(manifests[0] if len(manifests) == 1 else manifests, indent=2, ensure_ascii=False)
    )
    cut = f"The first {len(refs)} of {len(found)}." if len(found) > len(refs) else ""
    what = f"{kind.kind} {found[0][1]}" if len(found) == 1 else counted(len(refs), kind.singular, kind.resource)
    return Reply(f"{what} as {output.upper()}, without secrets.", parts=(Code(text, cut=cut),), place=place)


async def _elsewhere(ctx: Context, kind: ServedKind, args: GetArgs) -> tuple[Part, ...]:
    """Suggest other namespaces that have such objects. Best effort: errors and slow answers are ignored."""
    if not kind.namespaced or ctx.namespace is None or args.field_selector:
        return ()
    try:
        async with asyncio.timeout(3):
            table = await ctx.reader.objects.table(kind, None, selector=args.selector or "")
    except (SteersmanError, TimeoutError):
        return ()
    if not table.rows or table.columns[0].name != "Namespace":
        return ()
    counts = Counter(row[0] for row in table.rows).most_common(_MOST)
    selector = f" -l '{args.selector}'" if args.selector else ""
    buttons = tuple(
        Button(f"{namespace} ({count})", f"get {spoken(kind)}{selector} --cluster {ctx.place.cluster} -n {namespace}")
        for namespace, count in counts
    )
    return (Note("There are some in other namespaces:"), Buttons(buttons))


def _show(ctx: Context, kind: ServedKind, name: str | None) -> tuple[Part, ...]:
    return (Buttons((Button("Describe", f"show {spoken(kind)}/{name} {ctx.at()}"),)),) if name else ()


def _with(args: GetArgs) -> str:
    selectors = " and ".join(filter(None, (args.selector, args.field_selector)))
    return f" with {selectors}" if selectors else ""
