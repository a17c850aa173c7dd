"""What works against an autoscaler of a workload's replicas, as notes beside the plan. Pure, and forbids nothing."""

import json
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.autoscaling.vertical import VerticalAutoscaler
from bot.core.json_values import Json, items, mapping, number, pick, text
from bot.core.objects.managed_fields import FORCING, edits
from bot.core.reply import Note, Tone
from bot.core.text.suggest import listed
from bot.core.workload import Workload

_LAST_APPLIED: Final = 'metadata.annotations."kubectl.kubernetes.io/last-applied-configuration"'


def conflicts(workload: Workload, spec: Json, vertical: Sequence[VerticalAutoscaler], prefix: str) -> tuple[Note, ...]:
    """Return what to know before a workload gets an autoscaler of this spec.

    `prefix` is the slash command.
    """
    notes = (
        *_replicas(workload, spec, prefix),
        *fixed_replicas(workload),
        *unmeasurable(workload, spec),
        *rivals(workload, spec, vertical),
    )
    return tuple(Note(note, Tone.WARN) for note in notes)


def _replicas(workload: Workload, spec: Json, prefix: str) -> Iterator[str]:
    replicas, least, most = workload.replicas, number(spec, "minReplicas") or 1, number(spec, "maxReplicas")
    if not replicas:
        start = f"`{prefix} scale {workload.label} {least}`"
        yield f"{workload.label} is scaled to 0, where an autoscaler does nothing. Start it with {start}."
    elif not least <= replicas <= most:
        yield f"{workload.label} has {replicas} now: the autoscaler sets {least if replicas < least else most} soon."


def fixed_replicas(workload: Workload) -> Iterator[str]:
    """A manifest that names a number of replicas sets it again each time that it is applied."""
    applied = pick(workload.manifest, _LAST_APPLIED)
    try:
        client_side = pick(json.loads(applied), "spec.replicas") if isinstance(applied, str) else None
    except ValueError:
        client_side = None
    server_side = [
        edit for edit in edits(workload.manifest) if edit.operation == "Apply" and "spec.replicas" in edit.fields
    ]
    if client_side is None and not server_side:
        return
    who = server_side[0].who if server_side else "kubectl apply"
    fixed = f"The manifest of {workload.label} sets a fixed number of replicas"
    if server_side and who not in FORCING:
        yield (
            f"{fixed}. Once the autoscaler has changed it, the next run of {who} stops with a conflict. "
            "Remove `replicas` from the manifest, or run it with `--force-conflicts`."
        )
    else:
        yield f"{fixed}, and {who} sets it again each time. Remove `replicas` from the manifest."


def unmeasurable(workload: Workload, spec: Json) -> Iterator[str]:
    """Warn of missing requests: without one, the controller cannot compute a utilisation metric at all."""
    containers = items(workload.manifest, "spec.template.spec.containers")
    for resource in _shares(spec):
        without = [
            text(one, "name")
            for one in containers
            if not any(text(mapping(one, f"resources.{side}"), resource) for side in ("requests", "limits"))
        ]
        if without:
            yield (
                f"{listed(without)} of {workload.label} requests no {resource}, so a percentage of it cannot be "
                f"measured: the autoscaler cannot go by {resource} until there is a request."
            )


def rivals(workload: Workload, spec: Json, vertical: Sequence[VerticalAutoscaler]) -> Iterator[str]:
    """Warn if a vertical autoscaler changes the requests that this autoscaler scales by."""
    for one in vertical:
        both = [resource for resource in _shares(spec) if resource in one.sets]
        if both:
            yield (
                f"The vertical autoscaler `{one.name}` changes the {' and '.join(both)} requests of {workload.label} "
                f"(mode {one.mode}), by which this one scales: they work against each other. Set its mode to Off."
            )


def _shares(spec: Json) -> tuple[str, ...]:
    """Return the resources that an autoscaler measures as a share of what the containers request."""
    return tuple(
        text(metric, "resource.name")
        for metric in items(spec, "metrics")
        if text(metric, "resource.target.type") == "Utilization"
    )
