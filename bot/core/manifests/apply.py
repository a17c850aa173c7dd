"""Plan a server-side apply of several objects. Every one passes its dry run before the first is written."""

import asyncio
from collections.abc import Sequence
from dataclasses import replace
from typing import TypeAlias

from bot.core.command import Context
from bot.core.errors import Refused
from bot.core.json_values import get_text
from bot.core.listing import listing, pluralize
from bot.core.manifests.dry_run import try_manifest
from bot.core.manifests.fields import diff_fields
from bot.core.manifests.planning import build_plan, describe_refs, read_live
from bot.core.manifests.reader import Manifest, ParsedManifests, describe_skipped
from bot.core.objects.managed_fields import OWN_FIELD_MANAGER, describe_fields, name_tool
from bot.core.plan import ObjectRef, Plan, Risk
from bot.core.reply import Button, Buttons, Note, Reply, Style, Text, Tone
from bot.core.workload import WorkloadKind

_Conflicts: TypeAlias = tuple[tuple[str, str], ...]
"""(field, manager) pairs."""


async def plan_apply(ctx: Context, contents: ParsedManifests, line: str, *, force: bool) -> Plan | Reply:
    """Return the plan, or a reply for conflicts without `force`. `line` runs this apply."""
    manifests = contents.manifests
    refs = [manifest.build_ref(ctx.place.cluster, ctx.place.namespace) for manifest in manifests]
    if duplicate := next((ref for ref in refs if refs.count(ref) > 1), None):
        raise Refused(f"{duplicate} is in this text twice.", hint="Remove one. Nothing was changed.")
    live_objects = await asyncio.gather(*(read_live(ctx, ref) for ref in refs))
    scaled = _list_scaled(refs, manifests)
    trials = await asyncio.gather(
        *(
            try_manifest(ctx, ref, manifest.body, live, scaled)
            for ref, manifest, live in zip(refs, manifests, live_objects, strict=True)
        )
    )
    conflicts = {trial.change.ref: trial.conflicts for trial in trials if trial.conflicts}
    if conflicts and not force:
        return _build_conflict_reply(conflicts, f"{line} --force-conflicts")
    notes = [note for trial in trials for note in trial.notes]
    if contents.skipped:
        notes.append(Note(f"Not applied: {describe_skipped(contents.skipped)}.", Tone.WARN))
    changes = (trial.change for trial in trials)
    writes = [change for change in changes if not change.before or diff_fields(change.before, change.after)]
    if not writes:
        summary = f"the cluster already has {describe_refs(refs)} as written"
        if any(trial.notes for trial in trials):
            summary = f"{describe_refs(refs)} already {'has' if len(refs) == 1 else 'have'} all that the YAML sets"
        return Plan(f"No change: {summary}", (), Risk.CHANGE, notes=tuple(notes))
    changed = [write.ref for write in writes]
    notes += [_describe_takeover(ref, fields) for ref, fields in conflicts.items()]
    if equal := [ref for ref in refs if ref not in changed]:
        notes.append(Note(f"No change in {describe_refs(equal)}."))
    plan = await build_plan(ctx, writes, f"Apply {describe_refs(changed)}", f"{describe_refs(changed)} applied", notes)
    foreign = {ref for ref, fields in conflicts.items() if any(manager != OWN_FIELD_MANAGER for _, manager in fields)}
    dangerous = tuple(ref for ref in changed if ref in foreign or ref in plan.dangerous)
    return replace(plan, dangerous=dangerous, risk=Risk.DANGER if dangerous else plan.risk)


def propose_partial_apply(contents: ParsedManifests, line: str) -> Reply:
    """Name the objects that cannot be applied, with a button for the `line` that applies the others."""
    skipped, rest = contents.skipped, pluralize(len(contents.manifests), "other object")
    advice: dict[str, dict[str, None]] = {}
    for entry in skipped:
        advice.setdefault(entry.advice, {})[entry.kind] = None
    return Reply(
        f"Nothing was applied: I cannot apply {len(skipped)} of {len(skipped) + len(contents.manifests)} objects.",
        Tone.WARN,
        (
            Text(f"{describe_skipped(skipped)}."),
            *(Note(f"{', '.join(kinds)}: {words}") for words, kinds in advice.items()),
            Text(f"I can apply the {rest}. What needs one of the objects above works only when that exists."),
            Buttons((Button("Apply the rest", line, Style.PRIMARY),)),
        ),
    )


def _list_scaled(refs: Sequence[ObjectRef], manifests: Sequence[Manifest]) -> list[ObjectRef]:
    """Return the workloads that the autoscalers among these manifests scale."""
    return [
        kind.ref(ref.place, name)
        for ref, manifest in zip(refs, manifests, strict=True)
        for kind in WorkloadKind
        if get_text(manifest.body, "spec.scaleTargetRef.kind") == kind.kind
        and (name := get_text(manifest.body, "spec.scaleTargetRef.name"))
    ]


def _build_conflict_reply(conflicts: dict[ObjectRef, _Conflicts], line: str) -> Reply:
    rows = [
        (str(ref), field, _describe_manager(manager)) for ref, fields in conflicts.items() for field, manager in fields
    ]
    return Reply(
        f"Nothing was applied: this would overwrite {pluralize(len(rows), 'field')} that others have set.",
        Tone.WARN,
        (
            *listing(("Object", "Field", "Set by"), rows, "Apply fewer objects to see the rest."),
            Text("Leave these fields out, or overwrite them. A tool that manages a field may set it back."),
            Buttons((Button("Overwrite", line, Style.DANGER),)),
        ),
    )


def _describe_takeover(ref: ObjectRef, fields: _Conflicts) -> Note:
    owners = " and ".join(dict.fromkeys(_describe_manager(manager) for _, manager in fields))
    field_names = ", ".join(
        dict.fromkeys(path if path.startswith("data.") else describe_fields([path]) for path, _ in fields)
    )
    return Note(f"This overwrites what {owners} set in {ref}: {field_names}.", Tone.WARN)


def _describe_manager(manager: str) -> str:
    descriptions = {
        OWN_FIELD_MANAGER: "an earlier chat command",
        "kube-controller-manager": "an autoscaler or controller",
    }
    return descriptions.get(manager) or name_tool(manager)
