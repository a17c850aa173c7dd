"""`cordon`, `drain` and `uncordon`: keep new pods off a node, empty it, and let pods back."""

import asyncio
from collections.abc import Sequence
from typing import Annotated

from bot.core.args import Arg, ChangeArgs, ClusterArgs, Opt
from bot.core.command import Context, action, create, get, list_, patch
from bot.core.command_words import Keywords
from bot.core.errors import Forbidden, Judge, NotFound
from bot.core.json_values import Json, pick, text
from bot.core.listing import NODES, PODS, counted
from bot.core.objects.lookup import PermittedReads, not_found
from bot.core.objects.node_pods import NodePod, pods_on
from bot.core.parsing.kind_words import NodeName
from bot.core.plan import ClusterWrite, Drain, Followed, ObjectRef, PatchType, Plan, Risk, Same, Verb, same
from bot.core.reply import Bullets, Button, Buttons, Note, Reply, Style, Tone
from bot.core.rights import refused
from bot.core.rollouts.drain_messages import shortened
from bot.core.rollouts.drain_preview import preview_evictions

_PATH = "spec.unschedulable"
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
    ignore_daemonsets: Annotated[bool, Opt(help="as with kubectl; pods of DaemonSets always stay")] = False


@action(
    "cordon",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("cordon worker-1", "cordon worker-1 on prod"),
    keywords=(Keywords("{name} [--reason={rest}]", ("cordon unschedulable", ("stop no", "schedule")), rank=320),),
    fillers=("mark",),
)
async def cordon(ctx: Context, args: CordonArgs) -> Plan:
    reads = PermittedReads()
    write, alone, pods = await asyncio.gather(
        _write(ctx, "cordon", args.node, cordoned=True),
        _last_node(ctx, args.node),
        reads.get(ctx.reader.objects.table(PODS, None, fields=f"spec.nodeName={args.node}"), None),
    )
    if write is None:
        return Plan(f"{args.node} is cordoned already", (), Risk.CHANGE)
    stay = (Note(f"{counted(len(pods.rows), 'pod')} on it keep running."),) if pods and pods.rows else ()
    return Plan(
        summary=f"Cordon {args.node}",
        steps=(write,),
        risk=Risk.CHANGE,
        notes=(*stay, *alone, *reads.notes),
        done=f"{args.node} takes no new pods",
        undo=f"uncordon {args.node} {ctx.at()}",
    )


@action(
    "uncordon",
    risk=Risk.CHANGE,
    needs=_NEEDS,
    examples=("uncordon worker-1", "uncordon worker-1 on prod"),
    keywords=(Keywords("{name}", ("uncordon schedulable", ("node worker", "back")), rank=310),),
    fillers=("put",),
)
async def uncordon(ctx: Context, args: UncordonArgs) -> Plan:
    write = await _write(ctx, "uncordon", args.node, cordoned=False)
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
    keywords=(
        Keywords("{name} [--reason={rest}]", ("drain evacuate", ("node worker", "empty evict maintenance")), rank=340),
    ),
)
async def drain(ctx: Context, args: DrainArgs) -> Plan | Reply:
    """The plan names the node and no pod, so an approval holds while pods come and go."""
    ref, node = await _node(ctx, "drain", args.node)
    # With rights in only some namespaces, a node would look empty although it is not.
    if lacking := await refused(ctx.reader, (list_("pods"), _EVICT), ""):
        rights = " and ".join(sorted(map(str, lacking)))
        hint = "An administrator can apply the rights that `steersman rbac` prints."
        raise Forbidden(f"A drain needs {rights} in all namespaces.", judge=Judge.CLUSTER, hint=hint)
    pods, alone = await asyncio.gather(pods_on(ctx.reader, args.node), _last_node(ctx, args.node))
    wanted = Drain(ref, args.force, args.delete_emptydir_data)
    if any(pod.needs(wanted) for pod in pods):
        return _would_lose(ctx, ref, pods)
    leaving = [pod for pod in pods if not pod.stays]
    if not leaving and pick(node, _PATH):
        return Plan(f"{args.node} is drained already", (), Risk.DANGER)
    owners = shortened(sorted({f"{pod.workload or pod.ref} in {pod.ref.namespace}" for pod in leaving}))
    notes = (
        [Note(f"When checked, it had {counted(len(leaving), 'pod')} to evict: {', '.join(owners)}.")] if owners else []
    )
    if staying := len(pods) - len(leaving):
        notes.append(Note(f"DaemonSet and static pods stay: {staying}."))
    if returning := shortened(sorted({pod.workload for pod in leaving if pod.ignores_cordon})):
        notes.append(Note(f"Pods of {', '.join(returning)} tolerate the cordon and may come back.", Tone.WARN))
    if args.force:
        notes.append(Note("Pods without a controller are evicted too, and do not start again.", Tone.WARN))
    if args.delete_emptydir_data:
        notes.append(Note("Data in emptyDir volumes is deleted.", Tone.WARN))
    notes += await preview_evictions(ctx.reader, args.node, leaving)
    write = _patch(ref, same(text(node, "metadata.uid"), node), cordoned=True)
    return Plan(f"Drain {args.node}", (write,), Risk.DANGER, (Followed(ref),), (*notes, *alone), drain=wanted)


def _would_lose(ctx: Context, node: ObjectRef, pods: Sequence[NodePod]) -> Reply:
    needs = {str(pod): found for pod in pods if (found := pod.needs(Drain(node)))}
    options = " ".join(sorted({option for found in needs.values() for option in found}))
    lost = Bullets("What would be lost", shortened([f"{pod}: {'; '.join(it.values())}" for pod, it in needs.items()]))
    anyway = Button("Drain anyway", f"drain {node.name} {options} {ctx.at()}", Style.DANGER)
    return Reply(f"{node.name} was not drained: this needs `{options}`.", Tone.WARN, (lost, Buttons((anyway,))))


async def _write(ctx: Context, command: str, node: str, *, cordoned: bool) -> ClusterWrite | None:
    """Return the write that cordons a node or not, None where it is so already."""
    ref, manifest = await _node(ctx, command, node)
    if (text(manifest, _PATH) == "true") == cordoned:
        return None
    return _patch(ref, same(text(manifest, "metadata.uid"), manifest, _PATH), cordoned=cordoned)


def _patch(ref: ObjectRef, expects: Same, *, cordoned: bool) -> ClusterWrite:
    return ClusterWrite(ref, Verb.PATCH, {"spec": {"unschedulable": cordoned or None}}, PatchType.MERGE, expects)


async def _node(ctx: Context, command: str, node: str) -> tuple[ObjectRef, Json]:
    ref = NODES.ref(ctx.place.cluster, "", node)
    try:
        return ref, await ctx.reader.objects.get(ref)
    except NotFound as error:
        raise await not_found(
            ctx.reader, NODES, "", node, error, lambda other: f"{command} {other} {ctx.at()}"
        ) from error


async def _last_node(ctx: Context, name: str) -> tuple[Note, ...]:
    others = await ctx.reader.objects.each(NODES, None, lambda node: _takes_pods(node, but=name))
    return () if any(others) else (Note("No other node takes new pods: they will wait.", Tone.WARN),)


def _takes_pods(node: Json, *, but: str) -> bool:
    return text(node, _PATH) != "true" and text(node, "metadata.name") != but
