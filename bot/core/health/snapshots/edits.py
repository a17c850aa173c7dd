"""When parts of an object were last written, as far as its managedFields tell."""

from datetime import datetime

from bot.core.health.snapshots.objects import LONG_AGO
from bot.core.json_values import Json, get_items, get_mapping, get_time


def find_last_edit(manifest: Json, *spec_fields: str) -> datetime:
    """Return the last write of a tool that holds one of these fields of the spec; without fields, of any tool.

    The write may have changed another field. Without a write, the object's creation counts.
    """
    times = (
        get_time(entry, "time")
        for entry in get_items(manifest, "metadata.managedFields")
        if not spec_fields or any(f"f:{name}" in get_mapping(entry, "fieldsV1.f:spec") for name in spec_fields)
    )
    return max(filter(None, (*times, get_time(manifest, "metadata.creationTimestamp"))), default=LONG_AGO)
