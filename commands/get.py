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
from bot.core.listing import column, listing, pluralize, qualified_name, visible_columns
from bot.core.objects.as_yaml import prepare_for_display
from bot.core.objects.diff import render_yaml_lines
from bot.core.objects.lookup import suggest_similar_names
from bot.core.objects.secret_keys import read_for_display
from bot.core.parsing.object_args import KindWords, ObjectName, Selector
from bot.core.reply import Button, Buttons, Code, Note, Part, Reply, Text
from bot.core.rights import ANY_KIND
from bot.core.text.suggest import join_names
from bot.core.workload import WORKLOAD_RESOURCES

_MAX_SUGGESTIONS = 4
_MAX_OBJECTS = 20
_ALL_KINDS = (*WORKLOAD_RESOURCES, "cronjobs.batch", "jobs.batch", "pods", "services")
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
    group="Troubleshoot",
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
    words = _ALL_KINDS if args.kind.lower() == "all" else tuple(dict.fromkeys(args.kind.split(",")))
    if len(words) > 1:
        return await _list_several_kinds(ctx, words, args)
    kind = await ctx.reader.objects.find_kind(args.kind)
    namespace = ctx.namespace if kind.namespaced else None
    if args.name and kind.namespaced and namespace is None:
        raise UsageError("A name needs one namespace: use `-n` instead of `-A`.")
    try:
        table = await _read_table(ctx, kind, args)
    except NotFound as error:
        if not args.name:
            raise
        raise await suggest_similar_names(
            ctx.reader,
            kind,
            ctx.place.namespace,
            args.name,
            error,
            lambda other: f"get {qualified_name(kind)} {other} {ctx.at()}",
        ) from error
    place = str(ctx.place) if kind.namespaced else ctx.place.cluster
    if not table.rows:
        visibility_text = "" if namespace or not kind.namespaced else " that you may see"
        headline = (
            f"There are no {kind.resource}{_describe_selectors(args)} {'in' if namespace else 'on'} "
            f"{place}{visibility_text}."
        )
        return Reply(headline, parts=await _suggest_other_namespaces(ctx, kind, args), place=place)
    if args.output in ("yaml", "json", "name"):
        return await _render_objects(ctx, kind, table, args.output, place)
    columns, rows = visible_columns(table, wide=args.wide or args.output == "wide")
    headline = f"{pluralize(len(rows), kind.singular or kind.kind.lower(), kind.resource)}{_describe_selectors(args)}."
    parts = listing(columns, rows, "Narrow it down with a name or `--selector`.")
    return Reply(headline, parts=(*parts, *_build_describe_button(ctx, kind, args.name)), place=place)


async def _read_table(ctx: Context, kind: ServedKind, args: GetArgs) -> ServerTable:
    return await ctx.reader.objects.fetch_table(
        kind,
        ctx.namespace if kind.namespaced else None,
        name=args.name or "",
        selector=args.selector or "",
        fields=args.field_selector or "",
    )


async def _list_several_kinds(ctx: Context, words: Sequence[str], args: GetArgs) -> Reply:
    """A table for each kind, in the order in which they were named; kinds without objects are left out."""
    if args.output not in (None, "wide"):
        raise UsageError(f"`-o {args.output}` takes one kind at a time.")
    kinds = await asyncio.gather(*(ctx.reader.objects.find_kind(word) for word in words))
    tables = await asyncio.gather(*(_read_table(ctx, kind, args) for kind in kinds))
    parts: list[Part] = []
    non_empty = [(kind, table) for kind, table in zip(kinds, tables, strict=True) if table.rows]
    for kind, table in non_empty:
        columns, rows = visible_columns(table, wide=args.wide or args.output == "wide")
        title = f"{pluralize(len(rows), kind.singular or kind.kind.lower(), kind.resource)}:"
        parts += [Text(title), *listing(columns, rows, f"`get {kind.resource}` shows this kind alone.")]
    names = [kind.resource for kind, _ in non_empty]
    headline = (
        f"{join_names(names)}{_describe_selectors(args)}."
        if names
        else f"There are none of {join_names(list(words))}{_describe_selectors(args)}."
    )
    return Reply(headline, parts=tuple(parts), place=str(ctx.place))


async def _render_objects(ctx: Context, kind: ServedKind, table: ServerTable, output: str, place: str) -> Reply:
    """The objects as kubectl writes them, with everything hidden that looks like a secret."""
    columns, rows = visible_columns(table, wide=False)
    objects = [(column(columns, row, "Namespace") or ctx.place.namespace, column(columns, row, "Name")) for row in rows]
    if output == "name":
        _, dot, group = qualified_name(kind).partition(".")
        lines = [f"{kind.singular or kind.kind.lower()}{dot}{group}/{name}" for _, name in objects]
        return Reply(f"{pluralize(len(rows), 'name')}.", parts=(Code("\n".join(lines)),), place=place)
    refs = [kind.ref(ctx.place.cluster, namespace, name) for namespace, name in objects[:_MAX_OBJECTS]]
    manifests = [
        prepare_for_display(manifest)
        for manifest in await asyncio.gather(*(read_for_display(ctx, ref) for ref in refs))
    ]
    text = (
        "\n---\n".join("\n".join(render_yaml_lines(manifest)) for manifest in manifests)
        if output == "yaml"
        else json.dumps(manifests[0] if len(manifests) == 1 else manifests, indent=2, ensure_ascii=False)
    )
    cut = f"The first {len(refs)} of {len(objects)}." if len(objects) > len(refs) else ""
    subject = (
        f"{kind.kind} {objects[0][1]}" if len(objects) == 1 else pluralize(len(refs), kind.singular, kind.resource)
    )
    return Reply(f"{subject} as {output.upper()}, without secrets.", parts=(Code(text, cut=cut),), place=place)


async def _suggest_other_namespaces(ctx: Context, kind: ServedKind, args: GetArgs) -> tuple[Part, ...]:
    """Suggest other namespaces that have such objects. Best effort: errors and slow answers are ignored."""
    if not kind.namespaced or ctx.namespace is None or args.field_selector:
        return ()
    try:
        async with asyncio.timeout(3):
            table = await ctx.reader.objects.fetch_table(kind, None, selector=args.selector or "")
    except (SteersmanError, TimeoutError):
        return ()
    if not table.rows or table.columns[0].name != "Namespace":
        return ()
    counts = Counter(row[0] for row in table.rows).most_common(_MAX_SUGGESTIONS)
    selector = f" -l '{args.selector}'" if args.selector else ""
    buttons = tuple(
        Button(
            f"{namespace} ({count})",
            f"get {qualified_name(kind)}{selector} --cluster {ctx.place.cluster} -n {namespace}",
        )
        for namespace, count in counts
    )
    return (Note("There are some in other namespaces:"), Buttons(buttons))


def _build_describe_button(ctx: Context, kind: ServedKind, name: str | None) -> tuple[Part, ...]:
    return (Buttons((Button("Describe", f"show {qualified_name(kind)}/{name} {ctx.at()}"),)),) if name else ()


def _describe_selectors(args: GetArgs) -> str:
    selectors = " and ".join(filter(None, (args.selector, args.field_selector)))
    return f" with {selectors}" if selectors else ""
