"""`show`: one object in words, with its events."""

import asyncio

from bot.core.args import AppRef
from bot.core.cluster import ServedKind
from bot.core.command import Context, get, list_, query
from bot.core.command_words import Keywords
from bot.core.errors import NotFound
from bot.core.fan_out import both
from bot.core.json_values import Json, text, time
from bot.core.listing import PODS, spoken
from bot.core.objects.connections import connections, endpoint_slices
from bot.core.objects.describe import describe
from bot.core.objects.describe.metadata import recent
from bot.core.objects.events import events_of
from bot.core.objects.lookup import PermittedReads, not_found
from bot.core.objects.secret_keys import read_shown
from bot.core.parsing.object_args import ObjectArgs
from bot.core.plan import ObjectRef
from bot.core.reply import Button, Buttons, Fields, Part, Reply, Tone
from bot.core.rights import ANY_KIND, FIND, REVISIONS
from bot.core.text.durations import age
from bot.core.workload import Workload

_MOST_CHOICES = 8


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
    keywords=(Keywords("node/{name}", ("node worker",), rank=1060),),
)
async def show(ctx: Context, args: ShowArgs) -> Reply:
    if isinstance(args.app, AppRef):
        return await _app(ctx)
    kind = await ctx.reader.objects.find_kind(args.app.kind)
    ref = kind.ref(ctx.place.cluster, ctx.place.namespace, args.app.name)
    reads = PermittedReads()
    around = asyncio.gather(
        reads.get(ctx.reader.events.list(ref.namespace or None, [(kind.kind, ref.name)]), None),
        _slices(ctx, ref, reads),
        _extra(ctx, kind, ref.name, reads),
    )
    manifest, (events, slices, extra) = await both(_object(ctx, kind, ref), around)
    broken = await connections(ctx.reader, manifest, slices, reads)
    parts = (*extra, *broken, *describe(manifest, ctx.now, slices=slices), *recent(events, ctx.now), *reads.notes)
    place = str(ref.place)
    return Reply(_headline(ctx, manifest), parts=(*parts, *_buttons(ctx, kind, ref.name)), place=place)


async def _object(ctx: Context, kind: ServedKind, ref: ObjectRef) -> Json:
    """Raises NotFound with the nearest names."""
    try:
        return await read_shown(ctx, ref)
    except NotFound as error:
        raise await not_found(
            ctx.reader,
            kind,
            ctx.place.namespace,
            ref.name,
            error,
            lambda other: f"show {spoken(kind)}/{other} {ctx.at()}",
        ) from error


async def _app(ctx: Context) -> Reply:
    """An app is described by its workload; of several, the person chooses."""
    if len(ctx.app.workloads) > 1:
        labels = [workload.label for workload in ctx.app.workloads[:_MOST_CHOICES]]
        buttons = tuple(Button(label, f"show {label} {ctx.at()}") for label in labels)
        return Reply(f"{ctx.app.name} is several workloads. Which one?", Tone.WAIT, (Buttons(buttons),), str(ctx.place))
    workload = ctx.app.workloads[0]
    reads = PermittedReads()
    events = await reads.get(events_of(ctx.reader, ctx.place.namespace, [workload], reads), None)
    # The items of a list do not say what they are.
    manifest = {"apiVersion": workload.ref.api_version, "kind": workload.kind.kind, **workload.manifest}
    parts = (*describe(manifest, ctx.now), *recent(events, ctx.now), *reads.notes, _workload_buttons(ctx, workload))
    return Reply(_headline(ctx, manifest), parts=_owned(workload, parts), place=str(ctx.place))


def _headline(ctx: Context, manifest: Json) -> str:
    created = time(manifest, "metadata.creationTimestamp")
    old = f", {age(created, ctx.now)} old" if created else ""
    return f"{text(manifest, 'kind')} {text(manifest, 'metadata.name')}{old}."


def _owned(workload: Workload, parts: tuple[Part, ...]) -> tuple[Part, ...]:
    if workload.owner is None:
        return parts
    return (Fields((("Owned by", f"{workload.owner.tool} ({workload.owner.name})"),)), *parts)


async def _slices(ctx: Context, ref: ObjectRef, reads: PermittedReads) -> list[Json] | None:
    """Return the EndpointSlices of a Service; None for other kinds, and where not permitted."""
    if (ref.api_version, ref.kind) != ("v1", "Service"):
        return None
    return await reads.get(endpoint_slices(ctx.reader, ref.place, ref.name), None)


async def _extra(ctx: Context, kind: ServedKind, name: str, reads: PermittedReads) -> tuple[Part, ...]:
    """What only another list tells: how many pods a node carries, as far as this person may see them."""
    if (kind.api_version, kind.kind) != ("v1", "Node"):
        return ()
    table = await reads.get(ctx.reader.objects.table(PODS, None, fields=f"spec.nodeName={name}"), None)
    return (Fields((("Pods you may see", str(len(table.rows))),)),) if table else ()


def _buttons(ctx: Context, kind: ServedKind, name: str) -> tuple[Part, ...]:
    if kind.kind != "Pod" or kind.api_version != "v1":
        return ()
    return (Buttons((Button("Logs", f"logs pod/{name} {ctx.at()}"),)),)


def _workload_buttons(ctx: Context, workload: Workload) -> Buttons:
    lines = (("Logs", "logs"), ("Status", "status"), ("History", "rollout history"), ("Pods", "pods"))
    return Buttons(tuple(Button(label, f"{command} {workload.label} {ctx.at()}") for label, command in lines))
