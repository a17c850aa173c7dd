"""`top`: CPU and memory that pods and nodes use now, by the metrics API."""

import asyncio
from collections.abc import Iterable
from typing import Annotated, Literal

from bot.core.args import AppRef, Arg, ClusterArgs, Opt, WidePlaceArgs
from bot.core.command import Context, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import UsageError
from bot.core.listing import listing, pluralize
from bot.core.pod import Usage
from bot.core.reply import Reply, Text
from bot.core.rights import FIND

_DELAY_NOTE = Text("Measurements come a minute or so after a start.")
_UNKNOWN = "<unknown>"


class TopArgs(WidePlaceArgs):
    """Show what pods use now: CPU and memory, the largest first."""

    app: Annotated[AppRef | None, Arg(help="only the pods of this app or workload")] = None
    by: Annotated[Literal["cpu", "memory"], Opt("--sort-by", help="what to sort by")] = "cpu"


class TopNodesArgs(ClusterArgs):
    """Show the CPU and memory usage of nodes."""


@query(
    "top",
    needs=(*FIND, list_("pods.metrics.k8s.io")),
    examples=("top", "top pods", "top myapp --by memory", "top -A"),
    aliases=("top pods",),
    group="Capacity",
    synonyms=("usage", "memory", "cpu", "ram", "load", "metrics"),
    keywords=(
        Keywords("[{app}] --by=memory", (("memory mem ram", "most biggest top hog eat consumer highest"),), rank=960),
        Keywords("[{app}]", ("cpu memory mem ram usage load hog eat leak consume throttle",), rank=970),
    ),
)
async def top(ctx: Context, args: TopArgs) -> Reply:
    if args.app and args.where.everywhere:
        raise UsageError("`-A` measures all namespaces; an app is in only one. Leave one of the two out.")
    used = await _read_pod_usage(ctx)
    of_app = f" of {args.app}" if args.app else ""
    if not used:
        return Reply(
            f"There are no measurements of pods{of_app} in {ctx.place}.", parts=(_DELAY_NOTE,), place=str(ctx.place)
        )
    order = sorted(used, key=lambda usage: -(usage.memory_mib if args.by == "memory" else usage.cpu_millicores))
    everywhere = ctx.namespace is None
    rows = [
        (
            *((usage.namespace,) if everywhere else ()),
            usage.name,
            _format_cpu(usage.cpu_millicores),
            _format_memory(usage.memory_mib),
        )
        for usage in order
    ]
    columns = ("Namespace", "Pod", "CPU", "Memory") if everywhere else ("Pod", "CPU", "Memory")
    headline = f"{pluralize(len(used), 'pod')}{of_app}: {_format_total(used)} together."
    return Reply(headline, parts=listing(columns, rows, "Name an app: `top myapp`."), place=str(ctx.place))


@query(
    "top nodes",
    needs=(list_("nodes"), list_("nodes.metrics.k8s.io")),
    examples=("top nodes", "top nodes on prod"),
    group="Capacity",
    synonyms=("how full are the nodes",),
    keywords=(
        Keywords(
            "",
            ("capacity", ("node machine cluster", "full busy capacity usage load cpu memory room utilization")),
            rank=930,
        ),
    ),
)
async def top_nodes(ctx: Context, args: TopNodesArgs) -> Reply:
    used = await ctx.reader.metrics.list_node_usage()
    if not used:
        return Reply(
            f"There are no measurements of nodes on {ctx.place.cluster}.", parts=(_DELAY_NOTE,), place=str(ctx.place)
        )
    rows = [
        (
            usage.name,
            _format_cpu(usage.cpu_millicores),
            _format_percent(usage.cpu_percent),
            _format_memory(usage.memory_mib),
            _format_percent(usage.memory_percent),
        )
        for usage in used
    ]
    parts = listing(("Node", "CPU", "CPU %", "Memory", "Memory %"), rows, "`show node/…` describes one.")
    return Reply(f"{pluralize(len(used), 'node')}: {_format_total(used)} together.", parts=parts, place=str(ctx.place))


async def _read_pod_usage(ctx: Context) -> tuple[Usage, ...]:
    if ctx.target is None:
        return await ctx.reader.metrics.list_pod_usage(ctx.namespace)
    selectors = dict.fromkeys(workload.selector for workload in ctx.target.workloads)
    per_selector = await asyncio.gather(
        *(ctx.reader.metrics.list_pod_usage(ctx.place.namespace, selector) for selector in selectors)
    )
    return tuple(dict.fromkeys(usage for usages in per_selector for usage in usages))


def _format_total(used: Iterable[Usage]) -> str:
    usages = list(used)
    cpu, memory = sum(usage.cpu_millicores for usage in usages), sum(usage.memory_mib for usage in usages)
    return f"{_format_cpu(cpu)} CPU and {_format_memory(memory)} memory"


def _format_cpu(millicores: int) -> str:
    return f"{millicores}m"


def _format_memory(mib: int) -> str:
    return f"{mib}Mi"


def _format_percent(part: int | None) -> str:
    return _UNKNOWN if part is None else f"{part}%"
