"""Turn a plan and its dry run into effects, for every command. Gates, locks and grants are applied to these.

A command declares nothing: what it changes, and whose that is, is read from the objects before and after.
"""

import asyncio
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from bot.core.actions.effect_gates import list_gates, stops_workload
from bot.core.actions.step_handler import Transition
from bot.core.actions.surroundings import Surroundings, add_running, complete_manifest, read_surroundings
from bot.core.apps import app_names
from bot.core.command import Action, Context
from bot.core.json_values import Json, mapping, pick, text
from bot.core.listing import PODS
from bot.core.objects.belonging import find_template, list_app_names, read_pod_labels, select_app_labels
from bot.core.objects.connections import SERVICES
from bot.core.objects.diff import changes, lines
from bot.core.objects.lookup import PermittedReads
from bot.core.objects.node_pods import read_node_pod
from bot.core.objects.revisions import current, template
from bot.core.plan import EVERY_APP, Effect, ObjectChange, ObjectRef, Plan, Risk
from bot.core.reply import Note, Sign, Tone
from bot.core.rights import USED_BY_PODS
from bot.core.text.suggest import listed
from bot.core.workload import Kind


async def add_effects(ctx: Context, action: Action, plan: Plan, transitions: Sequence[Transition]) -> Plan:
    """Return the plan with its effects, and with notes on the workloads that it concerns and does not name yet."""
    named = {workload.ref: workload for workload in (ctx.target.workloads if ctx.target else ())}
    evictions = await _list_evictions(ctx, plan)
    releases = await asyncio.gather(*(_find_release(ctx, step) for step in transitions if _resumes(step)))
    known = {ref: complete_manifest(workload) for ref, workload in named.items()}
    searched = [step for step in transitions if step.ref.namespace and not _is_self_evident(step, known)]
    around = await _read_around(ctx, searched, evictions)
    typed = (ctx.target.name, *(name for app in named.values() for name in app_names(app))) if ctx.target else ()
    least = max(action.risk, plan.risk)
    effects = [
        Effect(step.target.place, (*typed, step.target.name), least) for step in plan.steps if step.target.is_internal
    ]
    concerned: dict[str, list[Json]] = {}
    unlisted: dict[str, None] = {}
    for step in (*transitions, *evictions, *releases):
        surroundings = around.get(step.ref.namespace, Surroundings())
        states = _list_states(step, known, surroundings)
        users = surroundings.find_users(*states)
        # Services only add to what the labels of pods say, but without them an Ingress leads nowhere.
        unknown = [kind for kind in surroundings.unlisted if kind != SERVICES.resource or step.ref.kind == "Ingress"]
        names = [*typed, *(name for manifest in (*users, *states) for name in list_app_names(manifest))]
        risk = least if not plan.dangerous or step.ref in plan.dangerous else action.risk
        effects.append(
            Effect(
                step.ref.place,
                tuple(dict.fromkeys([*names, *([EVERY_APP] if unknown else [])])),
                Risk.DANGER if stops_workload(step.before, step.after) else risk,
                list_gates(plan.makes or action.name, step.before, step.after, users),
            )
        )
        concerned.setdefault(step.ref.namespace, []).extend(users)
        unlisted.update(dict.fromkeys(unknown))
    notes = (
        *_describe_releases(releases),
        *_name_others(plan, concerned),
        *(_explain_unlisted(list(unlisted)) or _explain_unchecked(around.values())),
    )
    merged = _merge_effects((*effects, *plan.effects))
    return replace(plan, effects=merged, risk=max(effect.risk for effect in merged), notes=(*plan.notes, *notes))


async def _list_evictions(ctx: Context, plan: Plan) -> list[Transition]:
    """Return what a drain sets in motion: it deletes the pods that are on its node."""
    if plan.drain is None:
        return []
    on_node = f"spec.nodeName={plan.drain.node.name}"
    manifests = await ctx.reader.objects.each(PODS, None, lambda pod: {"kind": PODS.kind, **pod}, fields=on_node)
    pods = ((read_node_pod(ctx.place.cluster, manifest), manifest) for manifest in manifests)
    return [Transition(pod.ref, manifest, {}) for pod, manifest in pods if not (pod.stays or pod.finished)]


def _resumes(step: Transition) -> bool:
    return bool(step.after and pick(step.before, "spec.paused") and not pick(step.after, "spec.paused"))


async def _find_release(ctx: Context, step: Transition) -> Transition:
    """Return what resuming a Deployment sets in motion: the rollout from its newest revision to its template."""
    workload = await ctx.reader.workloads.get(Kind.of(step.ref.kind), step.ref.namespace, step.ref.name)
    revisions = await PermittedReads().get(ctx.reader.workloads.revisions(workload), ())
    if current(workload, revisions) in revisions[-1:] and find_template(step.before) == find_template(step.after):
        return Transition(step.ref, step.after, step.after)
    running = template(workload.kind, revisions[-1]) if revisions else {}
    spec: Json = {**mapping(step.after, "spec"), "template": running}
    return Transition(step.ref, {**step.after, "spec": spec}, step.after)


def _describe_releases(releases: Sequence[Transition]) -> Iterator[Note]:
    for release in releases:
        if fields := changes(release.before, release.after):
            diff = lines(ObjectChange(release.ref, fields))
            words = " ".join(line.strip() if sign is Sign.WHERE else f"`{sign} {line}`" for sign, line in diff.lines)
            yield Note(f"This rolls out what waits in {release.ref}: {words}", Tone.WARN)


def _is_self_evident(step: Transition, known: Mapping[ObjectRef, Json]) -> bool:
    """Tell whether a workload stays what its own labels say. Nothing is listed then, which keeps `deploy` quick."""
    named = known.get(replace(step.ref, subresource=""))
    if named is None or not step.after:
        return False
    before, after = (named, named) if step.ref.subresource else (step.before, step.after)
    own = select_app_labels(mapping(before, "metadata.labels"))
    return (
        read_pod_labels(before) == read_pod_labels(after)
        and select_app_labels(read_pod_labels(before)).items() <= own.items()
    )


async def _read_around(
    ctx: Context, steps: Sequence[Transition], evictions: Sequence[Transition]
) -> dict[str, Surroundings]:
    """Return the surroundings by namespace."""
    services = any(step.ref.kind == "Ingress" or find_template(step.after) for step in steps)
    groups = [{namespace} for namespace in sorted({step.ref.namespace for step in steps})]
    groups += [{eviction.ref.namespace for eviction in evictions}] if evictions else []
    found = await asyncio.gather(*(read_surroundings(ctx.reader, group, services=services) for group in groups))
    by_namespace = {namespace: around for group, around in zip(groups, found, strict=True) for namespace in group}
    for namespace in sorted({step.ref.namespace for step in steps if _may_be_used(step.ref)}):
        by_namespace[namespace] = await add_running(ctx.reader, namespace, by_namespace[namespace])
    return by_namespace


def _may_be_used(ref: ObjectRef) -> bool:
    return ref.kind != PODS.kind and ref.api_version.rpartition("/")[0] in USED_BY_PODS


def _list_states(step: Transition, known: Mapping[ObjectRef, Json], around: Surroundings) -> list[Json]:
    """Return the object before and after. A subresource, such as a Scale, is judged as the workload that has it."""
    states = [state for state in (step.before, step.after) if state]
    if not step.ref.subresource:
        return states
    wanted = (step.ref.kind, step.ref.name)
    parents = (workload for workload in around.workloads if _identify(workload) == wanted)
    parent = known.get(replace(step.ref, subresource="")) or next(parents, None)
    return [parent] if parent else states


def _merge_effects(effects: Iterable[Effect]) -> tuple[Effect, ...]:
    """Return one effect for those that differ only in their names: a drain has one for each pod."""
    names: dict[Effect, dict[str, None]] = {}
    for effect in effects:
        names.setdefault(replace(effect, names=()), {}).update(dict.fromkeys(effect.names))
    return tuple(replace(effect, names=tuple(found)) for effect, found in names.items())


def _name_others(plan: Plan, concerned: Mapping[str, Sequence[Json]]) -> tuple[Note, ...]:
    """Name the workloads that a plan concerns, unless it is about them or one of its notes names them."""
    targets = (*(step.target for step in plan.steps), *plan.concerns)
    written = {(ref.namespace, ref.kind, ref.name) for ref in targets}
    said = {word.strip(".,:;`") for note in plan.notes for word in note.text.split()}
    others = {
        f"{label} in {namespace}" if len(concerned) > 1 else label
        for namespace, workloads in concerned.items()
        for workload in workloads
        if (namespace, *_identify(workload)) not in written and (label := _label_workload(workload)) not in said
    }
    return (Note(f"This also concerns {', '.join(sorted(others))}."),) if others else ()


def _explain_unlisted(kinds: Sequence[str]) -> tuple[Note, ...]:
    if not kinds:
        return ()
    why = f"You may not list {listed(kinds, 'or')} there, so I cannot tell which apps this concerns"
    return (Note(f"{why}: the gates and locks of every app apply.", Tone.WARN),)


def _explain_unchecked(around: Iterable[Surroundings]) -> tuple[Note, ...]:
    kinds = sorted({kind for surroundings in around for kind in surroundings.unchecked})
    if not kinds:
        return ()
    return (Note(f"You may not list {listed(kinds, 'or')} there, so I did not check whether any of them use this."),)


def _identify(manifest: Json) -> tuple[str, str]:
    return text(manifest, "kind"), text(manifest, "metadata.name")


def _label_workload(workload: Json) -> str:
    kind, name = _identify(workload)
    return f"{kind.lower() if kind in ('CronJob', 'Job', 'Pod') else Kind.of(kind).short}/{name}"
