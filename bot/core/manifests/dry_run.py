"""Choose the write for one object of an apply, and try it with the server's dry run."""

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace

from bot.core.command import Context
from bot.core.errors import FieldConflict, Forbidden, Invalid, NotFound, Refused
from bot.core.json_values import Json, get_int, get_items, get_mapping, get_path, get_text
from bot.core.manifests import foreign_apply
from bot.core.manifests.effects import ObjectWrite
from bot.core.manifests.fields import REPLICAS, build_precondition, diff_fields
from bot.core.manifests.merge import has_duplicates, list_leftovers
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.objects.managed_fields import OWN_FIELD_MANAGER, describe_fields
from bot.core.plan import Absent, ClusterWrite, ObjectRef, PatchType, Verb
from bot.core.reply import Note, Tone
from bot.core.rollouts import change_warnings
from bot.core.workload import WorkloadKind

_MOST_NAMED = 10


@dataclass(frozen=True, slots=True)
class DryRunResult:
    """A write that passed its dry run. `conflicts` are the (field, manager) pairs that it overwrites."""

    change: ObjectWrite
    conflicts: tuple[tuple[str, str], ...] = ()
    notes: tuple[Note, ...] = ()


async def try_manifest(
    ctx: Context, ref: ObjectRef, manifest: Json, live: Json, scaled: Sequence[ObjectRef]
) -> DryRunResult:
    """Return the write of one object. `scaled` are the workloads for which the same YAML has an autoscaler."""
    if get_path(live, "metadata.deletionTimestamp"):
        raise Refused(f"{ref} is being deleted.", hint="Apply it again when it is gone. Nothing was changed.")
    trial = await _try_write(ctx, ref, manifest, live)
    if live and get_path(live, REPLICAS) != get_path(trial.change.after, REPLICAS):
        trial = await _respect_autoscaler(ctx, trial, manifest, has_autoscaler=ref in scaled)
    if not live:
        return trial
    return replace(trial, notes=(*trial.notes, *_explain_result(trial.change, manifest)))


async def _respect_autoscaler(
    ctx: Context, trial: DryRunResult, manifest: Json, *, has_autoscaler: bool
) -> DryRunResult:
    """Keep the replicas that a manifest leaves to an autoscaler. Without their last owner they would be reset to 1."""
    ref, live = trial.change.ref, trial.change.before
    current_replicas, new_replicas = get_int(live, REPLICAS), get_int(trial.change.after, REPLICAS)
    reason = "the YAML leaves them to its autoscaler" if has_autoscaler else ""
    try:
        workload = await ctx.reader.workloads.get(WorkloadKind.from_api_kind(ref.kind), ref.namespace, ref.name)
        autoscaler = await ctx.reader.workloads.find_autoscaler(workload)
        warnings = (
            change_warnings.warn_of_autoscaler(workload, autoscaler, new_replicas, current_replicas)
            if autoscaler
            else ()
        )
    except (Forbidden, NotFound):
        autoscaler, warnings = None, ()
        reason = reason or "the YAML names none, and I cannot see whether an autoscaler sets them"
    if get_path(manifest, REPLICAS) is not None:
        return replace(trial, notes=() if has_autoscaler else warnings)  # the YAML may change the autoscaler's bounds
    if autoscaler:
        reason = f"the YAML leaves them to the autoscaler `{autoscaler.name}`"
    if not reason:
        reset = (
            f"The YAML no longer sets the replicas of {ref}, "
            f"so they go from {current_replicas} to the default of {new_replicas}."
        )
        return replace(trial, notes=(Note(reset, Tone.WARN),))
    retried = await _try_write(ctx, ref, manifest, live, keep_replicas=True)
    return replace(retried, notes=(Note(f"The replicas of {ref} stay at {current_replicas}: {reason}."),))


async def _try_write(
    ctx: Context, ref: ObjectRef, manifest: Json, live: Json, *, keep_replicas: bool = False
) -> DryRunResult:
    body = manifest
    if keep_replicas:
        body = {**manifest, "spec": {**get_mapping(manifest, "spec"), "replicas": get_path(live, REPLICAS)}}
    write = ClusterWrite(ref, Verb.APPLY, body, PatchType.APPLY, build_precondition(live, body) if live else Absent())
    if (record := foreign_apply.choose_record(live)) and not has_duplicates(manifest):
        return await _try_patch(
            ctx, write, live, foreign_apply.plan_patch(ref, live, manifest, record, keep_replicas=keep_replicas)
        )
    try:
        after = await ctx.dry_run(write)
    except NotFound as error:
        if "namespaces/" not in error.message:
            raise
        missing = f"The namespace of {ref}, `{ref.namespace}`, does not exist on {ref.cluster}."
        raise NotFound(missing, hint="Ask the people who run the cluster to create it. Nothing was changed.") from None
    except FieldConflict as conflict:
        forced = replace(write, force=True)
        return DryRunResult(ObjectWrite(forced, live, await ctx.dry_run(forced)), conflict.fields)
    return DryRunResult(ObjectWrite(replace(write, force=_has_action_id_conflict(live)), live, after))


async def _try_patch(ctx: Context, applied: ClusterWrite, live: Json, patch: ClusterWrite) -> DryRunResult:
    """Try the patch that stands for a server-side apply, whose own dry run names the conflicts."""
    conflicts: tuple[tuple[str, str], ...] = ()
    invalid = None
    try:
        await ctx.dry_run(applied)
    except FieldConflict as conflict:
        conflicts = conflict.fields
    except Invalid as error:
        invalid = error  # perhaps only beside a field that the patch removes, such as a probe's former handler
    try:
        after = await ctx.dry_run(patch)
    except Invalid as error:
        raise invalid or error from None
    return DryRunResult(ObjectWrite(patch, live, after), foreign_apply.select_conflicts(conflicts, live, after))


def _explain_result(change: ObjectWrite, manifest: Json) -> Iterator[Note]:
    """Say what a diff does not show: what stays although the manifest lacks it, and a new order."""
    if leftovers := list(dict.fromkeys(list_leftovers(manifest, change.after))):
        more = f" and {len(leftovers) - _MOST_NAMED} more" if len(leftovers) > _MOST_NAMED else ""
        names = f"{', '.join(leftovers[:_MOST_NAMED])}{more}"
        yield Note(f"{change.ref} keeps what other tools or commands have set and the YAML lacks: {names}.", Tone.WARN)
    fields = diff_fields(change.before, change.after)
    if reordered := [field.path for field in fields if _is_reordered(get_items(field.before), get_items(field.after))]:
        yield Note(f"The order changes in {change.ref}: {describe_fields(reordered)}.")


def _is_reordered(before: Sequence[Json], after: Sequence[Json]) -> bool:
    old, new = (dict.fromkeys(get_text(item, "name") for item in side) for side in (before, after))
    return [name for name in old if name in new] != [name for name in new if name in old]


def _has_action_id_conflict(live: Json) -> bool:
    """Tell whether another manager holds the annotation with the action's id, as after a `deploy`.

    The real write sets it and the dry run does not. To force it takes nothing else: the dry run had no conflict.
    """
    return any(
        get_path(entry, f'fieldsV1.f:metadata.f:annotations."f:{ACTION_ANNOTATION}"') is not None
        and (get_text(entry, "manager"), get_text(entry, "operation")) != (OWN_FIELD_MANAGER, "Apply")
        for entry in get_items(live, "metadata.managedFields")
    )
