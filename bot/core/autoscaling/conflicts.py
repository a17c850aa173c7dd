"""What works against an autoscaler of a workload's replicas, as notes beside the plan. Pure, and forbids nothing."""

import json
from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.autoscaling.vertical import VerticalAutoscaler
from bot.core.json_values import Json, get_int, get_items, get_mapping, get_path, get_text
from bot.core.objects.managed_fields import FORCING_TOOLS, list_edits
from bot.core.reply import Note, Tone
from bot.core.text.suggest import join_names
from bot.core.workload import Workload

_LAST_APPLIED: Final = 'metadata.annotations."kubectl.kubernetes.io/last-applied-configuration"'


def find_conflicts(
    workload: Workload, spec: Json, vertical: Sequence[VerticalAutoscaler], prefix: str
) -> tuple[Note, ...]:
    """Return what to know before a workload gets an autoscaler of this spec.

    `prefix` is the slash command.
    """
    notes = (
        *_check_replica_bounds(workload, spec, prefix),
        *check_fixed_replicas(workload),
        *check_missing_requests(workload, spec),
        *check_vertical_conflicts(workload, spec, vertical),
    )
    return tuple(Note(note, Tone.WARN) for note in notes)


def _check_replica_bounds(workload: Workload, spec: Json, prefix: str) -> Iterator[str]:
    replicas, minimum, maximum = workload.replicas, get_int(spec, "minReplicas") or 1, get_int(spec, "maxReplicas")
    if not replicas:
        start = f"`{prefix} scale {workload.label} {minimum}`"
        yield f"{workload.label} is scaled to 0, where an autoscaler does nothing. Start it with {start}."
    elif not minimum <= replicas <= maximum:
        yield (
            f"{workload.label} has {replicas} now: "
            f"the autoscaler sets {minimum if replicas < minimum else maximum} soon."
        )


def check_fixed_replicas(workload: Workload) -> Iterator[str]:
    """A manifest that names a number of replicas sets it again each time that it is applied."""
    applied = get_path(workload.manifest, _LAST_APPLIED)
    try:
        client_side = get_path(json.loads(applied), "spec.replicas") if isinstance(applied, str) else None
    except ValueError:
        client_side = None
    server_side = [
        edit for edit in list_edits(workload.manifest) if edit.operation == "Apply" and "spec.replicas" in edit.fields
    ]
    if client_side is None and not server_side:
        return
    manager = server_side[0].tool_name if server_side else "kubectl apply"
    fixed = f"The manifest of {workload.label} sets a fixed number of replicas"
    if server_side and manager not in FORCING_TOOLS:
        yield (
            f"{fixed}. Once the autoscaler has changed it, the next run of {manager} stops with a conflict. "
            "Remove `replicas` from the manifest, or run it with `--force-conflicts`."
        )
    else:
        yield f"{fixed}, and {manager} sets it again each time. Remove `replicas` from the manifest."


def check_missing_requests(workload: Workload, spec: Json) -> Iterator[str]:
    """Warn of missing requests: without one, the controller cannot compute a utilisation metric at all."""
    containers = get_items(workload.manifest, "spec.template.spec.containers")
    for resource in _list_utilization_resources(spec):
        missing = [
            get_text(container, "name")
            for container in containers
            if not any(
                get_text(get_mapping(container, f"resources.{side}"), resource) for side in ("requests", "limits")
            )
        ]
        if missing:
            yield (
                f"{join_names(missing)} of {workload.label} requests no {resource}, so a percentage of it cannot be "
                f"measured: the autoscaler cannot go by {resource} until there is a request."
            )


def check_vertical_conflicts(workload: Workload, spec: Json, vertical: Sequence[VerticalAutoscaler]) -> Iterator[str]:
    """Warn if a vertical autoscaler changes the requests that this autoscaler scales by."""
    for vertical_autoscaler in vertical:
        both = [
            resource
            for resource in _list_utilization_resources(spec)
            if resource in vertical_autoscaler.controlled_resources
        ]
        if both:
            yield (
                f"The vertical autoscaler `{vertical_autoscaler.name}` changes the {' and '.join(both)} requests "
                f"of {workload.label} "
                f"(mode {vertical_autoscaler.mode}), by which this one scales: they work against each other. "
                "Set its mode to Off."
            )


def _list_utilization_resources(spec: Json) -> tuple[str, ...]:
    """Return the resources that an autoscaler measures as a share of what the containers request."""
    return tuple(
        get_text(metric, "resource.name")
        for metric in get_items(spec, "metrics")
        if get_text(metric, "resource.target.type") == "Utilization"
    )
