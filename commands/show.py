"""`show`: one object in words, with its events."""

import asyncio

from bot.core.args import AppRef
from bot.core.cluster import ServedKind
from bot.core.command import Context, get, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.fan_out import gather_both
from bot.core.json_values import Json, get_text, get_time
from bot.core.listing import PODS, qualified_name
from bot.core.objects.connections import describe_connections, list_endpoint_slices
from bot.core.objects.describe import describe_object
from bot.core.objects.describe.metadata import describe_recent_events
from bot.core.objects.events import list_workload_events
from bot.core.objects.lookup import PermittedReads, suggest_similar_names
from bot.core.objects.secret_keys import read_for_display
from bot.core.parsing.object_args import ObjectArgs
from bot.core.plan import ObjectRef
from bot.core.reply import Button, Buttons, Fields, Part, Reply, Tone
from bot.core.rights import ANY_KIND, FIND, REVISIONS
from bot.core.text.durations import format_age
from bot.core.workload import Workload

_MAX_CHOICES = 8


class ShowArgs(ObjectArgs):
    """Describe one object of any kind, with its events."""


@query(
    "show",
    needs=(
        *FIND,
        *ANY_KIND,
        *REVISIONS,
        list_("pods"),
        list_("events"),
        list_("horizontalpodautoscalers.autoscaling"),
        list_("endpointslices.discovery.k8s.io"),
        get("endpointslices.discovery.k8s.io"),
    ),
    examples=("show myapp", "show deploy/myapp", "show ingress myapp", "show secret/myapp-secrets -n shop"),
    aliases=("describe",),
    group="Troubleshoot",
    keywords=(Keywords("node/{name}", ("node worker",), rank=1060),),
)
async def show(ctx: Context, args: ShowArgs) -> Reply:
    if isinstance(args.app, AppRef):
        return await _describe_app(ctx)
    kind = await ctx.reader.objects.find_kind(args.app.kind)
    ref = kind.ref(ctx.place.cluster, ctx.place.namespace, args.app.name)
    reads = PermittedReads()
    related_reads = asyncio.gather(
        reads.get(ctx.reader.events.list(ref.namespace or None, [(kind.kind, ref.name)]), None),
        _read_endpoint_slices(ctx, ref, reads),
        _count_node_pods(ctx, kind, ref.name, reads),
    )
    manifest, (events, slices, extra) = await gather_both(_read_object(ctx, kind, ref), related_reads)
    broken = await describe_connections(ctx.reader, manifest, slices, reads)
    parts = (
        *extra,
        *broken,
        *describe_object(manifest, ctx.now, slices=slices),
        *describe_recent_events(events, ctx.now),
        *reads.notes,
    )
    place = str(ref.place)
    return Reply(_build_headline(ctx, manifest), parts=(*parts, *_build_pod_buttons(ctx, kind, ref.name)), place=place)


async def _read_object(ctx: Context, kind: ServedKind, ref: ObjectRef) -> Json:
    """Raises NotFound with the nearest names."""
    try:
        return await read_for_display(ctx, ref)
    except NotFound as error:
        raise await suggest_similar_names(
            ctx.reader,
            kind,
            ctx.place.namespace,
            ref.name,
            error,
            lambda other: f"show {qualified_name(kind)}/{other} {ctx.at()}",
        ) from error


async def _describe_app(ctx: Context) -> Reply:
    """An app is described by its workload; of several, the person chooses."""
    if len(ctx.app.workloads) > 1:
        labels = [workload.label for workload in ctx.app.workloads[:_MAX_CHOICES]]
        buttons = tuple(Button(label, f"show {label} {ctx.at()}") for label in labels)
        return Reply(f"{ctx.app.name} is several workloads. Which one?", Tone.WAIT, (Buttons(buttons),), str(ctx.place))
    workload = ctx.app.workloads[0]
    reads = PermittedReads()
    events = await reads.get(list_workload_events(ctx.reader, ctx.place.namespace, [workload], reads), None)
    # The items of a list do not say what they are.
    manifest = {"apiVersion": workload.ref.api_version, "kind": workload.kind.kind, **workload.manifest}
    parts = (
        *describe_object(manifest, ctx.now),
        *describe_recent_events(events, ctx.now),
        *reads.notes,
        _build_workload_buttons(ctx, workload),
    )
    return Reply(_build_headline(ctx, manifest), parts=_prepend_owner(workload, parts), place=str(ctx.place))


def _build_headline(ctx: Context, manifest: Json) -> str:
    created = get_time(manifest, "metadata.creationTimestamp")
    old = f", {format_age(created, ctx.now)} old" if created else ""
    return f"{get_text(manifest, 'kind')} {get_text(manifest, 'metadata.name')}{old}."


def _prepend_owner(workload: Workload, parts: tuple[Part, ...]) -> tuple[Part, ...]:
    if workload.owner is None:
        return parts
    return (Fields((("Owned by", f"{workload.owner.tool} ({workload.owner.name})"),)), *parts)


async def _read_endpoint_slices(ctx: Context, ref: ObjectRef, reads: PermittedReads) -> list[Json] | None:
    """Return the EndpointSlices of a Service; None for other kinds, and where not permitted."""
    if (ref.api_version, ref.kind) != ("v1", "Service"):
        return None
    return await reads.get(list_endpoint_slices(ctx.reader, ref.place, ref.name), None)


async def _count_node_pods(ctx: Context, kind: ServedKind, name: str, reads: PermittedReads) -> tuple[Part, ...]:
    """What only another list tells: how many pods a node carries, as far as this person may see them."""
    if (kind.api_version, kind.kind) != ("v1", "Node"):
        return ()
    table = await reads.get(ctx.reader.objects.fetch_table(PODS, None, fields=f"spec.nodeName={name}"), None)
    return (Fields((("Pods you may see", str(len(table.rows))),)),) if table else ()


def _build_pod_buttons(ctx: Context, kind: ServedKind, name: str) -> tuple[Part, ...]:
    if kind.kind != "Pod" or kind.api_version != "v1":
        return ()
    return (Buttons((Button("Logs", f"logs pod/{name} {ctx.at()}"),)),)


def _build_workload_buttons(ctx: Context, workload: Workload) -> Buttons:
    lines = (("Logs", "logs"), ("Status", "status"), ("History", "rollout history"), ("Pods", "pods"))
    return Buttons(tuple(Button(label, f"{command} {workload.label} {ctx.at()}") for label, command in lines))
