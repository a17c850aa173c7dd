"""`pods`: the pods of an app or a namespace, those in trouble first."""

import asyncio
from collections import Counter
from collections.abc import Sequence
from dataclasses import replace
from itertools import compress
from operator import not_
from typing import Annotated, ClassVar

from bot.core.args import ANY_OWNER, AppRef, Arg, Opt, WidePlaceArgs
from bot.core.cluster import ServerTable
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import UsageError
from bot.core.listing import PODS, cells, column, listing, pluralize, visible_columns
from bot.core.pod import PodOwner
from bot.core.reply import Button, Buttons, Part, Reply, Tone
from bot.core.rights import FIND, FIND_OWNERS

_MAX_BUTTONS = 2
_NORMAL_STATUSES = frozenset({"Running", "Completed", "Succeeded", "Terminating"})


class PodsArgs(WidePlaceArgs):
    """List pods: ready, status, restarts, age."""

    names_owner: ClassVar[bool] = True

    app: Annotated[AppRef | None, ANY_OWNER, Arg(help="only those of this app or workload")] = None
    wide: Annotated[bool, Opt("-w", help="with address and node")] = False


@query(
    "pods",
    needs=(*FIND, list_("pods")),
    optional=FIND_OWNERS,
    examples=("pods", "pods myapp --wide", "pods in shop", "pods -A"),
    aliases=("ps",),
    group="Troubleshoot",
    synonyms=("containers", "instances", "pod", "po", "which pods", "pending pods", "restarts"),
    keywords=(Keywords("[{app}]", ("pod container instance restart pending evict",), rank=1050),),
)
async def pods(ctx: Context, args: PodsArgs) -> Reply:
    if args.app and args.where.everywhere:
        raise UsageError("`-A` lists the pods of all namespaces; an app is in only one. Leave one of the two out.")
    columns, rows = visible_columns(await _read_pod_table(ctx), wide=args.wide)
    of_app = f" of {args.app}" if args.app else ""
    preposition = "in" if ctx.namespace else "on"
    if not rows:
        visibility_text = "" if ctx.namespace else " that you may see"
        return Reply(
            f"There are no pods{of_app} {preposition} {ctx.place}{visibility_text}.{_note_scaled_to_zero(ctx)}",
            place=str(ctx.place),
        )
    unhealthy_flags = list(map(_is_unhealthy, cells(columns, rows, "Status"), cells(columns, rows, "Ready")))
    unhealthy_rows = list(compress(rows, unhealthy_flags))
    rows = (*unhealthy_rows, *compress(rows, map(not_, unhealthy_flags)))
    counts = Counter(cells(columns, rows, "Status"))
    summary = ", ".join(f"{count} {status}" for status, count in counts.most_common())
    narrow = "Name an app, `pods myapp`, or a namespace, `pods in shop`." if not args.app else "The rest is in order."
    parts = (*listing(columns, rows, narrow), *_build_buttons(ctx, columns, unhealthy_rows))
    return Reply(
        f"{pluralize(len(rows), 'pod')}{of_app}: {summary}.",
        Tone.WARN if unhealthy_rows else Tone.PLAIN,
        parts,
        str(ctx.place),
    )


async def _read_pod_table(ctx: Context) -> ServerTable:
    """One table; of an app with several workloads, theirs put together."""
    if ctx.target is None:
        table = await ctx.reader.objects.fetch_table(PODS, ctx.namespace)
        return _select_owned_rows(table, ctx.owners) if ctx.owners else table
    selectors = dict.fromkeys(workload.selector for workload in ctx.target.workloads)
    tables = await asyncio.gather(
        *(ctx.reader.objects.fetch_table(PODS, ctx.place.namespace, selector=selector) for selector in selectors)
    )
    return ServerTable(tables[0].columns, tuple(dict.fromkeys(row for table in tables for row in table.rows)))


def _select_owned_rows(table: ServerTable, owners: Sequence[PodOwner]) -> ServerTable:
    names = {pod.name for owner in owners for pod in owner.pods}
    columns, rows = visible_columns(table, wide=True)
    return replace(table, rows=tuple(compress(table.rows, (name in names for name in cells(columns, rows, "Name")))))


def _is_unhealthy(status: str, containers: str) -> bool:
    """Not running, or running and not ready (`0/1`)."""
    ready, _, total = containers.partition("/")
    return status not in _NORMAL_STATUSES or (status == "Running" and ready != total)


def _note_scaled_to_zero(ctx: Context) -> str:
    if ctx.target and not any(workload.replicas for workload in ctx.target.workloads):
        return " It is scaled to 0."
    return ""


def _build_buttons(ctx: Context, columns: tuple[str, ...], unhealthy_rows: list[tuple[str, ...]]) -> tuple[Part, ...]:
    """Logs and description of the first that are in trouble."""
    items: list[Button] = []
    for row in unhealthy_rows[:_MAX_BUTTONS]:
        name = column(columns, row, "Name")
        place_options = f"--cluster {ctx.place.cluster} -n {column(columns, row, 'Namespace') or ctx.place.namespace}"
        items += [
            Button(f"Logs of {name}", f"logs pod/{name} {place_options}"),
            Button(f"Show {name}", f"show pod/{name} {place_options}"),
        ]
    return (Buttons(tuple(items)),) if items else ()
