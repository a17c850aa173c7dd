"""Turn a plan and its dry run into effects, for every command. Gates, locks and grants are applied to these.

A command declares nothing: what it changes, and whose that is, is read from the objects before and after.
"""

import asyncio
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from bot.core.actions.effect_gates import list_gates, stops_workload
from bot.core.actions.step_handler import Transition
from bot.core.actions.surroundings import Surroundings, add_running, complete_manifest, read_surroundings
from bot.core.apps import list_app_aliases
from bot.core.command import Action, Context
from bot.core.json_values import Json, get_mapping, get_path, get_text
from bot.core.listing import PODS
from bot.core.objects.belonging import find_template, list_app_names, read_pod_labels, select_app_labels
from bot.core.objects.connections import SERVICES
from bot.core.objects.diff import diff_objects, render_diff
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.node_pods import read_node_pod
from bot.core.objects.revisions import extract_template, find_current_revision
from bot.core.plan import EVERY_APP, Effect, ObjectChange, ObjectRef, Plan, Risk
from bot.core.reply import DiffSign, Note, Tone
from bot.core.rights import USED_BY_PODS
from bot.core.text.suggest import join_names
from bot.core.workload import WORKLOAD_KINDS, WorkloadKind


async def add_effects(ctx: Context, action: Action, plan: Plan, transitions: Sequence[Transition]) -> Plan:
    """Return the plan with its effects, and with notes on the workloads that it concerns and does not name yet."""
    target_workloads = {workload.ref: workload for workload in (ctx.target.workloads if ctx.target else ())}
    evictions = await _list_evictions(ctx, plan)
    releases = await asyncio.gather(*(_find_release(ctx, step) for step in transitions if _is_resume(step)))
    target_manifests = {ref: complete_manifest(workload) for ref, workload in target_workloads.items()}
    searched = [
        step for step in transitions if step.ref.namespace and not _keeps_own_app_labels(step, target_manifests)
    ]
    surroundings_by_namespace = await _read_surroundings_by_namespace(ctx, searched, evictions)
    target_names = (
        (ctx.target.name, *(name for app in target_workloads.values() for name in list_app_aliases(app)))
        if ctx.target
        else ()
    )
    min_risk = max(action.risk, plan.risk)
    effects = [
        Effect(step.target.place, (*target_names, step.target.name), min_risk)
        for step in plan.steps
        if step.target.is_internal
    ]
    workloads_by_namespace: dict[str, list[Json]] = {}
    unlisted: dict[str, None] = {}
    for step in (*transitions, *evictions, *releases):
        surroundings = surroundings_by_namespace.get(step.ref.namespace, Surroundings())
        states = _list_states(step, target_manifests, surroundings)
        users = surroundings.find_users(*states)
        # Services only add to what the labels of pods say, but without them an Ingress leads nowhere.
        unknown = [kind for kind in surroundings.unlisted if kind != SERVICES.resource or step.ref.kind == "Ingress"]
        names = [*target_names, *(name for manifest in (*users, *states) for name in list_app_names(manifest))]
        risk = min_risk if not plan.dangerous or step.ref in plan.dangerous else action.risk
        effects.append(
            Effect(
                step.ref.place,
                tuple(dict.fromkeys([*names, *([EVERY_APP] if unknown else [])])),
                Risk.DANGER if stops_workload(step.before, step.after) else risk,
                list_gates(plan.equivalent_command or action.name, step.before, step.after, users),
            )
        )
        workloads_by_namespace.setdefault(step.ref.namespace, []).extend(users)
        unlisted.update(dict.fromkeys(unknown))
    notes = (
        *_describe_releases(releases),
        *_describe_other_workloads(plan, workloads_by_namespace),
        *(_explain_unlisted(list(unlisted)) or _explain_unchecked(surroundings_by_namespace.values())),
    )
    merged = _merge_effects((*effects, *plan.effects))
    return replace(plan, effects=merged, risk=max(effect.risk for effect in merged), notes=(*plan.notes, *notes))


async def _list_evictions(ctx: Context, plan: Plan) -> list[Transition]:
    """Return what a drain sets in motion: it deletes the pods that are on its node."""
    if plan.drain is None:
        return []
    on_node = f"spec.nodeName={plan.drain.node.name}"
    manifests = await ctx.reader.objects.map_objects(PODS, None, lambda pod: {"kind": PODS.kind, **pod}, fields=on_node)
    pods = ((read_node_pod(ctx.place.cluster, manifest), manifest) for manifest in manifests)
    return [Transition(pod.ref, manifest, {}) for pod, manifest in pods if not (pod.stays_on_node or pod.finished)]


def _is_resume(step: Transition) -> bool:
    if step.ref.kind not in WORKLOAD_KINDS:
        return False
    return bool(step.after and get_path(step.before, "spec.paused") and not get_path(step.after, "spec.paused"))


async def _find_release(ctx: Context, step: Transition) -> Transition:
    """Return what resuming a Deployment sets in motion: the rollout from its newest revision to its template."""
    workload = await ctx.reader.workloads.get(
        WorkloadKind.from_api_kind(step.ref.kind), step.ref.namespace, step.ref.name
    )
    revisions = await PermittedReads().get(ctx.reader.workloads.list_revisions(workload), ())
    if find_current_revision(workload, revisions) in revisions[-1:] and find_template(step.before) == find_template(
        step.after
    ):
        return Transition(step.ref, step.after, step.after)
    running = extract_template(workload.kind, revisions[-1]) if revisions else {}
    spec: Json = {**get_mapping(step.after, "spec"), "template": running}
    return Transition(step.ref, {**step.after, "spec": spec}, step.after)


def _describe_releases(releases: Sequence[Transition]) -> Iterator[Note]:
    for release in releases:
        if fields := diff_objects(release.before, release.after):
            diff = render_diff(ObjectChange(release.ref, fields))
            words = " ".join(
                line.strip() if sign is DiffSign.WHERE else f"`{sign} {line}`" for sign, line in diff.lines
            )
            yield Note(f"This rolls out what waits in {release.ref}: {words}", Tone.WARN)


def _keeps_own_app_labels(step: Transition, target_manifests: Mapping[ObjectRef, Json]) -> bool:
    """Tell whether a workload stays what its own labels say. Nothing is listed then, which keeps `deploy` quick."""
    target_manifest = target_manifests.get(replace(step.ref, subresource=""))
    if target_manifest is None or not step.after:
        return False
    before, after = (target_manifest, target_manifest) if step.ref.subresource else (step.before, step.after)
    own = select_app_labels(get_mapping(before, "metadata.labels"))
    return (
        read_pod_labels(before) == read_pod_labels(after)
        and select_app_labels(read_pod_labels(before)).items() <= own.items()
    )


async def _read_surroundings_by_namespace(
    ctx: Context, steps: Sequence[Transition], evictions: Sequence[Transition]
) -> dict[str, Surroundings]:
    """Return the surroundings by namespace."""
    services = any(step.ref.kind == "Ingress" or find_template(step.after) for step in steps)
    groups = [{namespace} for namespace in sorted({step.ref.namespace for step in steps})]
    groups += [{eviction.ref.namespace for eviction in evictions}] if evictions else []
    results = await asyncio.gather(*(read_surroundings(ctx.reader, group, services=services) for group in groups))
    by_namespace = {
        namespace: surroundings for group, surroundings in zip(groups, results, strict=True) for namespace in group
    }
    for namespace in sorted({step.ref.namespace for step in steps if _may_be_used(step.ref)}):
        by_namespace[namespace] = await add_running(ctx.reader, namespace, by_namespace[namespace])
    return by_namespace


def _may_be_used(ref: ObjectRef) -> bool:
    return ref.kind != PODS.kind and ref.api_version.rpartition("/")[0] in USED_BY_PODS


def _list_states(
    step: Transition, target_manifests: Mapping[ObjectRef, Json], surroundings: Surroundings
) -> list[Json]:
    """Return the object before and after. A subresource, such as a Scale, is judged as the workload that has it."""
    states = [state for state in (step.before, step.after) if state]
    if not step.ref.subresource:
        return states
    parent_key = (step.ref.kind, step.ref.name)
    parents = (workload for workload in surroundings.workloads if _get_kind_and_name(workload) == parent_key)
    parent = target_manifests.get(replace(step.ref, subresource="")) or next(parents, None)
    return [parent] if parent else states


def _merge_effects(effects: Iterable[Effect]) -> tuple[Effect, ...]:
    """Return one effect for those that differ only in their names: a drain has one for each pod."""
    names: dict[Effect, dict[str, None]] = {}
    for effect in effects:
        names.setdefault(replace(effect, names=()), {}).update(dict.fromkeys(effect.names))
    return tuple(replace(effect, names=tuple(effect_names)) for effect, effect_names in names.items())


def _describe_other_workloads(plan: Plan, workloads_by_namespace: Mapping[str, Sequence[Json]]) -> tuple[Note, ...]:
    """Name the workloads that a plan concerns, unless it is about them or one of its notes names them."""
    targets = (*(step.target for step in plan.steps), *plan.concerns)
    target_keys = {(ref.namespace, ref.kind, ref.name) for ref in targets}
    noted_words = {word.strip(".,:;`") for note in plan.notes for word in note.text.split()}
    others = {
        f"{label} in {namespace}" if len(workloads_by_namespace) > 1 else label
        for namespace, workloads in workloads_by_namespace.items()
        for workload in workloads
        if (namespace, *_get_kind_and_name(workload)) not in target_keys
        and (label := _label_workload(workload)) not in noted_words
    }
    return (Note(f"This also concerns {', '.join(sorted(others))}."),) if others else ()


def _explain_unlisted(kinds: Sequence[str]) -> tuple[Note, ...]:
    if not kinds:
        return ()
    reason = f"You may not list {join_names(kinds, 'or')} there, so I cannot tell which apps this concerns"
    return (Note(f"{reason}: the gates and locks of every app apply.", Tone.WARN),)


def _explain_unchecked(all_surroundings: Iterable[Surroundings]) -> tuple[Note, ...]:
    kinds = sorted({kind for surroundings in all_surroundings for kind in surroundings.unchecked})
    if not kinds:
        return ()
    return (
        Note(f"You may not list {join_names(kinds, 'or')} there, so I did not check whether any of them use this."),
    )


def _get_kind_and_name(manifest: Json) -> tuple[str, str]:
    return get_text(manifest, "kind"), get_text(manifest, "metadata.name")


def _label_workload(workload: Json) -> str:
    kind, name = _get_kind_and_name(workload)
    return f"{kind.lower() if kind in ('CronJob', 'Job', 'Pod') else WorkloadKind.from_api_kind(kind).short}/{name}"
