"""An object as kubectl writes it for people, without what looks like a secret."""

from collections.abc import Mapping

from bot.core.json_values import Json, JsonValue
from bot.core.masking import redact_object


def prepare_for_display(manifest: Json) -> dict[str, JsonValue]:
    """Return the object without its field managers and with everything hidden that looks like a secret."""
    redacted = redact_object(manifest)
    metadata = redacted.get("metadata")
    if isinstance(metadata, Mapping):
        redacted["metadata"] = {key: value for key, value in metadata.items() if key != "managedFields"}
    return redacted
