"""Describe any other object as shortened YAML, without server-managed fields or secrets."""

from datetime import datetime
from typing import Final

from bot.core.json_values import Json
from bot.core.masking import redact_object
from bot.core.objects.describe.metadata import describe_metadata
from bot.core.objects.diff import render_yaml_lines
from bot.core.reply import Code, Part

_HEADER_FIELDS: Final = frozenset({"metadata", "apiVersion", "kind"})
_LINES: Final = 120
_CHARACTERS: Final = 6000


def describe_generic(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Metadata as fields, the rest as YAML."""
    rest = {key: value for key, value in manifest.items() if key not in _HEADER_FIELDS}
    if not rest:
        return (describe_metadata(manifest, now),)
    lines = list(render_yaml_lines(redact_object(rest)))
    excerpt = "\n".join(lines[:_LINES])[:_CHARACTERS]
    missing = len(lines) - len(excerpt.splitlines())
    cut = f"{missing} more of {len(lines)} lines are not shown." if missing else ""
    return (describe_metadata(manifest, now), Code(excerpt, title=f"{manifest.get('kind', 'object')}", cut=cut))
