"""Describe a node: its properties, capacity and conditions."""

from datetime import datetime

from bot.core.json_values import Json, get_items, get_mapping, get_text
from bot.core.objects.describe.formatting import join_lines
from bot.core.objects.describe.metadata import describe_conditions, describe_metadata
from bot.core.objects.describe.scheduling import describe_taints
from bot.core.reply import Note, Part, Table, Tone, fields

_ROLE = "node-role.kubernetes.io/"


def describe_node(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Roles, versions, addresses; capacity beside allocatable; taints; conditions."""
    status, system = get_mapping(manifest, "status"), get_mapping(manifest, "status.nodeInfo")
    roles = [key.removeprefix(_ROLE) for key in get_mapping(manifest, "metadata.labels") if key.startswith(_ROLE)]
    head = fields(
        [
            ("Roles", ", ".join(roles) or "none"),
            ("Kubelet", get_text(system, "kubeletVersion")),
            ("System", " · ".join(part for key in ("osImage", "architecture") if (part := get_text(system, key)))),
            ("Kernel", get_text(system, "kernelVersion")),
            ("Runtime", get_text(system, "containerRuntimeVersion")),
            (
                "Addresses",
                join_lines(
                    f"{get_text(at, 'type')} {get_text(at, 'address')}" for at in get_items(status, "addresses")
                ),
            ),
            ("Taints", join_lines(describe_taints(get_mapping(manifest, "spec")))),
        ]
    )
    allocatable = get_mapping(status, "allocatable")
    rows = tuple(
        (key, get_text(value), get_text(allocatable.get(key))) for key, value in get_mapping(status, "capacity").items()
    )
    cordoned = (
        (Note("It is cordoned: no new pod is placed on it.", Tone.WARN),)
        if get_mapping(manifest, "spec").get("unschedulable") is True
        else ()
    )
    resources = (Table(("Resource", "Capacity", "Allocatable"), rows),) if rows else ()
    return (head, *cordoned, *resources, *describe_conditions(manifest, now), describe_metadata(manifest, now))
