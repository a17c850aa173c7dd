"""Copy a ConfigMap under a new name, and point the workloads that read it to the copy."""

import asyncio
import re
from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import Final

from bot.core.cluster import ServedKind
from bot.core.command import Context
from bot.core.config.changes.delivery_notes import explain_deliveries
from bot.core.config.changes.lookup import read_config_maps
from bot.core.config.changes.planning import NewText, trace_texts
from bot.core.config.changes.restarts import join_plain_names
from bot.core.config.maps.config_map import ConfigMap
from bot.core.config.maps.uses import build_repoint_patch, list_config_map_names
from bot.core.json_values import Json, JsonValue, get_items, get_path, get_text
from bot.core.listing import PODS
from bot.core.objects.belonging import attribute_pods
from bot.core.objects.jobs import CRON_JOBS, JOBS
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.references import list_references
from bot.core.plan import Absent, ClusterWrite, FollowTarget, Plan, Risk, Verb
from bot.core.reply import Note, Tone
from bot.core.rollouts import change_warnings
from bot.core.workload import Workload, patch_workload

_NUMBER: Final = re.compile(r"-(\d{1,6})$")
_TRIED: Final = 20
_MOST_NAMED: Final = 5


async def find_free_name(ctx: Context, name: str) -> str:
    """Return the name with the next number that no ConfigMap there has: `myapp-config-2`."""
    match = _NUMBER.search(name)
    first, stem = (int(match[1]) + 1, name[: match.start()]) if match else (2, name)
    names = [f"{stem}-{number}" for number in range(first, first + _TRIED)]
    existing = {candidate.name for candidate in await read_config_maps(ctx, names)}
    return next((candidate for candidate in names if candidate not in existing), names[-1])


async def plan_config_copy(
    ctx: Context, source: ConfigMap, name: str, texts: Sequence[NewText], assignments: str
) -> Plan:
    """Return the plan that creates the copy with these texts, and rolls out the workloads that read the original.

    An undo of the rollout lets them read the original again; the copy stays.
    """
    data: dict[str, JsonValue] = {**source.data, **{new.key: new.text for new in texts if new.text is not None}}
    copied_fields = {key: source.manifest[key] for key in ("binaryData", "immutable") if key in source.manifest}
    body = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": data, **copied_fields}
    present = await ctx.reader.workloads.list(ctx.place.namespace)
    workloads = [workload for workload in present if source.name in list_config_map_names(workload)]
    labels = join_plain_names([workload.label for workload in workloads]) if workloads else ""
    permitted = PermittedReads()
    others = await _list_other_readers(ctx, source.name, present, workloads, permitted)
    listed_readers = (
        [*others[:_MOST_NAMED], f"{len(others) - _MOST_NAMED} more"] if len(others) > _MOST_NAMED else others
    )
    remaining_note = (
        f"{join_plain_names(listed_readers)} still read{'s' * (len(others) == 1)} {source.name}" if others else ""
    )
    reads = f"{labels} will read {name} instead of {source.name}." if labels else f"No workload is pointed to {name}."
    done = f"{labels} read{'s' * (len(workloads) == 1)} {name}" if labels else f"{name} was created"
    only = "only the pod templates of Deployments, StatefulSets and DaemonSets are pointed to a copy"
    return Plan(
        summary=f"Copy {source.name} as {name}{f' with {assignments}' if assignments else ''}",
        steps=(
            ClusterWrite(replace(source.ref, name=name), Verb.CREATE, body, None, Absent()),
            *(
                patch_workload(
                    workload,
                    {"spec": {"template": {"spec": build_repoint_patch(workload, source.name, name)}}},
                    "spec.template",
                )
                for workload in workloads
            ),
        ),
        risk=Risk.CHANGE,
        follow=tuple(FollowTarget(workload.ref) for workload in workloads),
        notes=(
            Note(f"{reads} {source.name} stays as it is."),
            *((Note(f"{remaining_note}: {only}.", Tone.WARN),) if remaining_note else ()),
            *permitted.notes,
            *explain_deliveries(ctx, await trace_texts(ctx, workloads, texts)),
            *(note for workload in workloads for note in change_warnings.warn_of_held_rollout(workload, ctx.prefix)),
        ),
        done=f"{done}; {remaining_note}" if remaining_note else done,
        undo=f"undo {workloads[0].label} {ctx.at()}" if len(workloads) == 1 else "",
    )


async def _list_other_readers(
    ctx: Context, name: str, present: Sequence[Workload], repointed: Sequence[Workload], permitted: PermittedReads
) -> list[str]:
    """Return the CronJobs, unfinished Jobs and pods that read a ConfigMap, except pods of `repointed` workloads."""
    controllers: list[Json] = [{"kind": workload.ref.kind, "metadata": {"name": workload.name}} for workload in present]
    replaced = {(workload.ref.kind, workload.name) for workload in repointed}

    def label_reader(kind: ServedKind, manifest: Json) -> str:
        if ("ConfigMap", name) not in list_references(kind.kind, {**manifest, "metadata": {}}):  # also owned pods
            return ""
        if kind is PODS:
            controller = attribute_pods(manifest, controllers)
            of_job = any(owner.get("kind") == "Job" for owner in get_items(manifest, "metadata.ownerReferences"))
            terminating = get_path(manifest, "metadata.deletionTimestamp")
            if (
                of_job
                or terminating
                or (get_text(controller, "kind"), get_text(controller, "metadata.name")) in replaced
            ):
                return ""
        return f"{kind.kind.lower()}/{get_text(manifest, 'metadata.name')}"

    label_lists = await asyncio.gather(
        *(
            permitted.get(ctx.reader.objects.map_objects(kind, ctx.place.namespace, partial(label_reader, kind)), ())
            for kind in (CRON_JOBS, JOBS, PODS)
        )
    )
    return [label for labels in label_lists for label in labels if label]
