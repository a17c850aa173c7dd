"""`delete`: one object, by kind and name. It says what goes with the object, and waits until it is gone."""

import re
from collections.abc import Sequence
from datetime import timedelta
from typing import Final

from bot.core.args import AppRef, ChangeArgs
from bot.core.command import Context, action, delete_, get, list_
from bot.core.command_words import Keywords
from bot.core.diagnosis.blocked_drain import truncate_list
from bot.core.errors import Ambiguous, Choice, NotFound, Refused
from bot.core.following.deletion import assess_deletion
from bot.core.json_values import Json, get_int, get_items, get_path, get_text
from bot.core.listing import pluralize, qualified_name
from bot.core.objects.claims import CLAIMS, list_blocking_pods
from bot.core.objects.dependents import Neighbour, describe_data, find_dependents, find_users, list_neighbours
from bot.core.objects.jobs import JOBS
from bot.core.objects.lookup import PermittedReads, suggest_similar_names
from bot.core.parsing.object_args import ObjectArgs
from bot.core.plan import ClusterWrite, FollowTarget, ObjectRef, Plan, Risk, Verb, expect_unchanged
from bot.core.reply import Note, Reply, Tone
from bot.core.rights import FIND
from bot.core.rollouts import change_warnings
from bot.core.text.suggest import join_names
from bot.core.workload import WORKLOAD_API_VERSIONS, WORKLOAD_RESOURCES

_KINDS: Final = (
    "pods",
    "services",
    "configmaps",
    "persistentvolumeclaims",
    *WORKLOAD_RESOURCES,
    "jobs.batch",
    "cronjobs.batch",
    "ingresses.networking.k8s.io",
    "networkpolicies.networking.k8s.io",
    "horizontalpodautoscalers.autoscaling",
    "poddisruptionbudgets.policy",
)
"""What may be deleted: neither Secrets nor what belongs to the whole cluster."""
_REPLACING_KINDS: Final = ("ReplicaSet", "ReplicationController", "StatefulSet", "DaemonSet")
_RETENTION: Final = "spec.persistentVolumeClaimRetentionPolicy.whenDeleted"


class DeleteArgs(ChangeArgs, ObjectArgs):
    """Delete one object."""


@action(
    "delete",
    risk=Risk.CHANGE,
    needs=(*FIND, *(right for kind in _KINDS for right in (get(kind), list_(kind), delete_(kind)))),
    optional=(get("persistentvolumes"),),
    examples=("delete pod/myapp-7f9c-x2x4v", "delete job/nightly-1219-020000", "delete ingress old -n shop"),
    group="Objects",
    keywords=(Keywords("pod/{pod}", ("delete kill remove evict restart bounce nuke",), rank=110),),
)
async def delete(ctx: Context, args: DeleteArgs) -> Plan | Reply:
    ref, manifest = await _read_object(ctx, args)
    if get_path(manifest, "metadata.deletionTimestamp"):
        state = await assess_deletion(ctx.reader, ref, manifest, timedelta())
        return Reply(f"{state.text}.", Tone.WARN, (Note("Its deletion was requested before. Nothing was changed."),))
    reads, uid = PermittedReads(), get_text(manifest, "metadata.uid")
    kinds = [kind for kind in await ctx.reader.objects.list_kinds() if qualified_name(kind) in _KINDS]
    neighbours = await list_neighbours(ctx.reader, ref.namespace, kinds, reads)
    dependents = find_dependents(uid, neighbours)
    claims = [dependent for dependent in dependents if dependent.ref.kind == CLAIMS.kind]
    deletes_claims = get_text(manifest, _RETENTION) == "Delete"
    notes = [*await _describe_effects(ctx, ref, manifest, reads), *_describe_dependents(ref, dependents)]
    notes += _describe_users(ref, [user for user in find_users(ref, manifest, neighbours) if user not in dependents])
    if claims:
        data = await describe_data(ctx.reader, [claim.volume for claim in claims])
        notes.append(Note(f"Its volume claims are deleted with it: {_join_names(claims)}. {data}", Tone.WARN))
    elif deletes_claims and reads.notes:
        notes.append(Note("Its volume claims are deleted with it, and their data may be too.", Tone.WARN))
    if retained_claims := [claim for claim in _find_template_claims(manifest, neighbours) if claim not in claims]:
        notes.append(Note(f"These volume claims stay, with their data: {_join_names(retained_claims)}."))
    routine = ref.kind == "Pod" and _find_controller(manifest) and not claims
    if not routine:
        notes.append(Note("There is no undo.", Tone.WARN))
    # An approval for a StatefulSet that keeps its claims does not hold once it would delete them.
    expects = expect_unchanged(uid, manifest, *_list_content(ref), *((_RETENTION,) if deletes_claims else ()))
    return Plan(
        summary=f"Delete {ref}",
        steps=(ClusterWrite(ref, Verb.DELETE, {}, None, expects),),
        risk=Risk.CHANGE if routine else Risk.DANGER,
        follow=(FollowTarget(ref),),
        notes=(*notes, *reads.notes),
        question="This deletes volume claims too: please confirm."
        if claims or (deletes_claims and reads.notes)
        else "",
    )


async def _read_object(ctx: Context, args: DeleteArgs) -> tuple[ObjectRef, Json]:
    if isinstance(args.app, AppRef):
        if args.app.kind is None:
            raise Ambiguous(
                f"Which object of {args.app}?",
                hint="Say its kind too.",
                choices=[
                    Choice(workload.label, f"delete {workload.label} {ctx.at()}") for workload in ctx.app.workloads
                ],
            )
        [workload] = ctx.app.workloads
        return workload.ref, workload.manifest
    kind = await ctx.reader.objects.find_kind(args.app.kind)
    if qualified_name(kind) not in _KINDS:
        raise Refused(f"I do not delete {kind.resource}.", hint=f"I delete {', '.join(_KINDS)}.")
    ref = kind.ref(ctx.place.cluster, ctx.place.namespace, args.app.name)
    try:
        return ref, await ctx.reader.objects.get(ref)
    except NotFound as error:
        raise await suggest_similar_names(
            ctx.reader,
            kind,
            ref.namespace,
            ref.name,
            error,
            lambda other: f"delete {qualified_name(kind)}/{other} {ctx.at()}",
        ) from error


async def _describe_effects(ctx: Context, ref: ObjectRef, manifest: Json, reads: PermittedReads) -> tuple[Note, ...]:
    """Return what the deletion does to what runs, by the kind of the object."""
    if ctx.target:
        [workload] = ctx.target.workloads
        return (Note(f"All its pods stop: {workload.replicas} now.", Tone.WARN),)
    match ref.kind:
        case "Pod":
            scratch = any("emptyDir" in volume for volume in get_items(manifest, "spec.volumes"))
            lost = (Note("Data in its emptyDir volumes is deleted."),) if scratch else ()
            return await _describe_replacement(ctx, manifest, reads), *lost
        case "PersistentVolumeClaim":
            users = await reads.get(list_blocking_pods(ctx.reader, ref.namespace, ref.name), {})
            used = (
                f" The claim stays as long as a pod uses it; {pluralize(len(users), 'pod')} did when requested."
                if users
                else ""
            )
            return (
                Note(f"{await describe_data(ctx.reader, [get_text(manifest, 'spec.volumeName')])}{used}", Tone.WARN),
            )
        case "Service" if get_text(manifest, "spec.type") == "LoadBalancer":
            return (Note("Its load balancer is deleted with it. A new one may get another address.", Tone.WARN),)
        case "Job" | "CronJob" if get_path(manifest, "status.active"):
            return (Note("A run is active: it is stopped.", Tone.WARN),)
        case _:
            return ()


async def _describe_replacement(ctx: Context, pod: Json, reads: PermittedReads) -> Note:
    """Return whether another pod takes the place of this one."""
    controller = _find_controller(pod)
    kind, name = get_text(controller, "kind"), get_text(controller, "name")
    if not controller:
        return Note("No controller owns it: it does not start again.", Tone.WARN)
    if kind == "Node":
        return Note("It is a static pod: it keeps running, and the kubelet lists it again.", Tone.WARN)
    if kind not in (*_REPLACING_KINDS, "Job"):
        return Note(f"{kind} {name} decides whether a new pod starts.")
    if get_text(pod, "status.phase") in ("Succeeded", "Failed") and kind not in ("StatefulSet", "DaemonSet"):
        return Note("It has ended already: deleting it starts no pod. Its logs are deleted with it.")
    if kind in _REPLACING_KINDS:
        return Note(f"{kind} {name} starts a new pod in its place.")
    job = await reads.get(ctx.reader.objects.get(JOBS.ref(ctx.place.cluster, ctx.place.namespace, name)), None)
    if job is None or get_path(job, "spec.podFailurePolicy") or get_path(job, "spec.backoffLimitPerIndex") is not None:
        return Note(f"Job {name} decides whether a new pod starts or the Job fails.", Tone.WARN)
    if get_int(job, "status.failed") >= get_int(job, "spec.backoffLimit"):
        return Note(f"Job {name} counts this as a failure and has no retry left: the Job fails.", Tone.WARN)
    return Note(f"Job {name} counts this as a failure, and starts a new pod in its place.")


def _describe_dependents(ref: ObjectRef, dependents: Sequence[Neighbour]) -> tuple[Note, ...]:
    """Name what is deleted with an object. Claims and the pods of a workload have notes of their own."""
    excluded_kinds = (CLAIMS.kind, "Pod") if ref.api_version in WORKLOAD_API_VERSIONS else (CLAIMS.kind,)
    others = [dependent for dependent in dependents if dependent.ref.kind not in excluded_kinds]
    return (Note(f"Deleted with it: {_join_names(others)}.", Tone.WARN),) if others else ()


def _describe_users(ref: ObjectRef, users: Sequence[Neighbour]) -> tuple[Note, ...]:
    """Name the objects that stay and need the deleted one."""
    if not users:
        return ()
    names, verb_suffix = (
        join_names(truncate_list([change_warnings.label_object(user.ref) for user in users])),
        "s" * (len(users) == 1),
    )
    match ref.kind:
        case "ConfigMap":
            warning = f"{names} read{verb_suffix} it: new pods may not start."
        case "PersistentVolumeClaim":
            warning = f"{names} mount{verb_suffix} it: new pods cannot start without it."
        case "Service":
            warning = f"{names} send{verb_suffix} requests to it: they will fail."
        case _:
            warning = f"{names} stay{verb_suffix}, and still point{verb_suffix} to it or its pods."
    return (Note(warning, Tone.WARN),)


def _find_template_claims(manifest: Json, neighbours: Sequence[Neighbour]) -> list[Neighbour]:
    """Return the claims that a StatefulSet made from its templates: they are named `template-set-ordinal`."""
    templates = get_items(manifest, "spec.volumeClaimTemplates")
    prefixes = {
        f"{get_text(template, 'metadata.name')}-{get_text(manifest, 'metadata.name')}" for template in templates
    }
    claims = (neighbour for neighbour in neighbours if neighbour.ref.kind == CLAIMS.kind)
    return [claim for claim in claims if re.sub(r"-\d+$", "", claim.ref.name) in prefixes - {claim.ref.name}]


def _join_names(objects: Sequence[Neighbour]) -> str:
    refs = [neighbour.ref for neighbour in objects]
    return ", ".join(truncate_list([ref.name if ref.kind == CLAIMS.kind else str(ref) for ref in refs]))


def _find_controller(manifest: Json) -> Json:
    """Return the reference to the controller that made an object; empty for none."""
    return next(
        (owner for owner in get_items(manifest, "metadata.ownerReferences") if owner.get("controller") is True), {}
    )


def _list_content(ref: ObjectRef) -> tuple[str, ...]:
    """Return the fields whose loss a person agrees to. Replicas and a pod's spec change without anyone's edit."""
    if ref.api_version in WORKLOAD_API_VERSIONS:
        return ("spec.template",)
    return () if ref.kind == "Pod" else ("data", "binaryData", "spec")
