"""`cordon`, `drain` and `uncordon`: keep new pods off a node, empty it, and let pods back."""

import asyncio
from collections.abc import Sequence
from typing import Annotated

from bot.core.args import Arg, ChangeArgs, ClusterArgs, Opt
from bot.core.command import Context, action, create, get, list_, patch
from bot.core.command_words import Keywords
from bot.core.diagnosis.blocked_drain import truncate_list
from bot.core.diagnosis.drain_preview import preview_evictions
from bot.core.errors import Forbidden, NotFound, RefusedBy
from bot.core.json_values import Json, get_path, get_text
from bot.core.listing import NODES, PODS, pluralize
from bot.core.objects.lookup import PermittedReads, suggest_similar_names
from bot.core.objects.node_pods import NodePod, list_node_pods
from bot.core.parsing.kind_words import NodeName
from bot.core.plan import (
    ClusterWrite,
    Drain,
    FollowTarget,
    ObjectRef,
    PatchType,
    Plan,
    Risk,
    Unchanged,
    Verb,
    expect_unchanged,
)
from bot.core.reply import Bullets, Button, Buttons, Note, Reply, Style, Tone
from bot.core.rights import find_denied_rights

_UNSCHEDULABLE_PATH = "spec.unschedulable"
_EVICT = create("pods/eviction")
_NEEDS = (get("nodes"), list_("nodes"), patch("nodes"), list_("pods"), list_("namespaces"))


class CordonArgs(ChangeArgs, ClusterArgs):
    """Keep new pods off a node. Those that run there stay."""

    node: Annotated[NodeName, Arg(help="the node: `nodes` lists them")]


class UncordonArgs(ChangeArgs, ClusterArgs):
    """Let a node take new pods again."""

    node: Annotated[NodeName, Arg(help="the node: `nodes` lists them")]


class DrainArgs(CordonArgs):
    """Cordon a node and evict its pods, within their disruption budgets."""

    force: Annotated[bool, Opt(help="also evict pods that no controller starts again")] = False
    delete_emptydir_data: Annotated[bool, Opt(help="also evict pods whose emptyDir data is then lost")] = False
    ignore_daemonsets: Annotated[bool, Opt(help="as with kubectl; pods of DaemonSets always stay", in_form=False)] = (
        False
    )


@action(
    "cordon",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("cordon worker-1", "cordon worker-1 on prod"),
    group="Objects",
    keywords=(Keywords("{name} [--reason={rest}]", ("cordon unschedulable", ("stop no", "schedule")), rank=320),),
    fillers=("mark",),
)
async def cordon(ctx: Context, args: CordonArgs) -> Plan:
    reads = PermittedReads()
    write, last_node_notes, pods = await asyncio.gather(
        _build_cordon_write(ctx, "cordon", args.node, cordoned=True),
        _warn_if_last_node(ctx, args.node),
        reads.get(ctx.reader.objects.fetch_table(PODS, None, fields=f"spec.nodeName={args.node}"), None),
    )
    if write is None:
        return Plan(f"{args.node} is cordoned already", (), Risk.CHANGE)
    running_notes = (Note(f"{pluralize(len(pods.rows), 'pod')} on it keep running."),) if pods and pods.rows else ()
    return Plan(
        summary=f"Cordon {args.node}",
        steps=(write,),
        risk=Risk.CHANGE,
        notes=(*running_notes, *last_node_notes, *reads.notes),
        done=f"{args.node} takes no new pods",
        undo=f"uncordon {args.node} {ctx.at()}",
    )


@action(
    "uncordon",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("uncordon worker-1", "uncordon worker-1 on prod"),
    group="Objects",
    keywords=(Keywords("{name}", ("uncordon schedulable", ("node worker", "back")), rank=310),),
    fillers=("put",),
)
async def uncordon(ctx: Context, args: UncordonArgs) -> Plan:
    write = await _build_cordon_write(ctx, "uncordon", args.node, cordoned=False)
    if write is None:
        return Plan(f"{args.node} takes new pods already", (), Risk.CHANGE)
    return Plan(
        summary=f"Uncordon {args.node}",
        steps=(write,),
        risk=Risk.CHANGE,
        done=f"{args.node} takes new pods again",
        undo=f"cordon {args.node} {ctx.at()}",
    )


@action(
    "drain",
    risk=Risk.DANGER,
    needs=(*_NEEDS, _EVICT, get("poddisruptionbudgets.policy")),
    optional=(list_("poddisruptionbudgets.policy"), get("persistentvolumeclaims"), get("persistentvolumes")),
    examples=("drain worker-1", "drain worker-1 --delete-emptydir-data on prod"),
    group="Objects",
    keywords=(
        Keywords("{name} [--reason={rest}]", ("drain evacuate", ("node worker", "empty evict maintenance")), rank=340),
    ),
)
async def drain(ctx: Context, args: DrainArgs) -> Plan | Reply:
    """The plan names the node and no pod, so an approval holds while pods come and go."""
    ref, node = await _read_node(ctx, "drain", args.node)
    # With rights in only some namespaces, a node would look empty although it is not.
    if missing_rights := await find_denied_rights(ctx.reader, (list_("pods"), _EVICT), ""):
        rights = " and ".join(sorted(map(str, missing_rights)))
        hint = "An administrator can apply the rights that `steersman rbac` prints."
        raise Forbidden(f"A drain needs {rights} in all namespaces.", refused_by=RefusedBy.CLUSTER, hint=hint)
    pods, last_node_notes = await asyncio.gather(
        list_node_pods(ctx.reader, args.node), _warn_if_last_node(ctx, args.node)
    )
    drain_request = Drain(ref, args.force, args.delete_emptydir_data)
    if any(pod.list_missing_options(drain_request) for pod in pods):
        return _explain_blocked_drain(ctx, ref, pods)
    to_evict = [pod for pod in pods if not pod.stays_on_node]
    if not to_evict and get_path(node, _UNSCHEDULABLE_PATH):
        return Plan(f"{args.node} is drained already", (), Risk.DANGER)
    owners = truncate_list(sorted({f"{pod.workload or pod.ref} in {pod.ref.namespace}" for pod in to_evict}))
    notes = (
        [Note(f"When checked, it had {pluralize(len(to_evict), 'pod')} to evict: {', '.join(owners)}.")]
        if owners
        else []
    )
    if staying := len(pods) - len(to_evict):
        notes.append(Note(f"DaemonSet and static pods stay: {staying}."))
    if returning := truncate_list(sorted({pod.workload for pod in to_evict if pod.ignores_cordon})):
        notes.append(Note(f"Pods of {', '.join(returning)} tolerate the cordon and may come back.", Tone.WARN))
    if args.force:
        notes.append(Note("Pods without a controller are evicted too, and do not start again.", Tone.WARN))
    if args.delete_emptydir_data:
        notes.append(Note("Data in emptyDir volumes is deleted.", Tone.WARN))
    notes += await preview_evictions(ctx.reader, args.node, to_evict)
    write = _build_patch(ref, expect_unchanged(get_text(node, "metadata.uid"), node), cordoned=True)
    return Plan(
        f"Drain {args.node}",
        (write,),
        Risk.DANGER,
        (FollowTarget(ref),),
        (*notes, *last_node_notes),
        drain=drain_request,
    )


def _explain_blocked_drain(ctx: Context, node: ObjectRef, pods: Sequence[NodePod]) -> Reply:
    needs = {str(pod): required for pod in pods if (required := pod.list_missing_options(Drain(node)))}
    options = " ".join(sorted({option for required in needs.values() for option in required}))
    lost = Bullets(
        "What would be lost", truncate_list([f"{pod}: {'; '.join(reasons.values())}" for pod, reasons in needs.items()])
    )
    anyway = Button("Drain anyway", f"drain {node.name} {options} {ctx.at()}", Style.DANGER)
    return Reply(f"{node.name} was not drained: this needs `{options}`.", Tone.WARN, (lost, Buttons((anyway,))))


async def _build_cordon_write(ctx: Context, command: str, node: str, *, cordoned: bool) -> ClusterWrite | None:
    """Return the write that cordons a node or not, None where it is so already."""
    ref, manifest = await _read_node(ctx, command, node)
    if (get_text(manifest, _UNSCHEDULABLE_PATH) == "true") == cordoned:
        return None
    return _build_patch(
        ref, expect_unchanged(get_text(manifest, "metadata.uid"), manifest, _UNSCHEDULABLE_PATH), cordoned=cordoned
    )


def _build_patch(ref: ObjectRef, expects: Unchanged, *, cordoned: bool) -> ClusterWrite:
    return ClusterWrite(ref, Verb.PATCH, {"spec": {"unschedulable": cordoned or None}}, PatchType.MERGE, expects)


async def _read_node(ctx: Context, command: str, node: str) -> tuple[ObjectRef, Json]:
    ref = NODES.ref(ctx.place.cluster, "", node)
    try:
        return ref, await ctx.reader.objects.get(ref)
    except NotFound as error:
        raise await suggest_similar_names(
            ctx.reader, NODES, "", node, error, lambda other: f"{command} {other} {ctx.at()}"
        ) from error


async def _warn_if_last_node(ctx: Context, name: str) -> tuple[Note, ...]:
    others = await ctx.reader.objects.map_objects(NODES, None, lambda node: _is_schedulable(node, excluded=name))
    return () if any(others) else (Note("No other node takes new pods: they will wait.", Tone.WARN),)


def _is_schedulable(node: Json, *, excluded: str) -> bool:
    return get_text(node, _UNSCHEDULABLE_PATH) != "true" and get_text(node, "metadata.name") != excluded
