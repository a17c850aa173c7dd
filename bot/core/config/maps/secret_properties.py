"""Judge a property where it stands: `env[0].value` is a secret if the view of its file hides it."""

from bisect import bisect_right
from collections.abc import Iterator, Sequence

from bot.core.config.files.entries import COLLECTIONS, FileEntry
from bot.core.config.files.parsed_file import ParsedFile
from bot.core.config.maps.config_map import ConfigMap, Setting
from bot.core.errors import Refused
from bot.core.masking import MASK, find_secret_spans, is_secret, redact_value


def redact_setting(setting: Setting, value: str, text: str | None = None) -> str:
    """Return a setting's value as it may be shown. `text` is its file, if that is not the present one."""
    if not setting.file:
        return redact_value(setting.key, value)
    file = ParsedFile(setting.file, setting.config_map.data[setting.file] if text is None else text)
    _, entries = file.find(setting.key, setting.document)
    redacted = next(_redact_entries(file, entries[-1:]), value)
    return redact_value(setting.key, redacted)


def redact_values(config_map: ConfigMap) -> Iterator[tuple[str, str]]:
    """Yield the settings of `ConfigMap.list_values` as they may be shown."""
    for key, text in config_map.data.items():
        try:
            file = ParsedFile(key, text) if key in config_map.files else None
        except Refused:
            file = None
        if file and (entries := [entry for entry in file.entries if entry.kind not in COLLECTIONS]):
            yield from zip((entry.name for entry in entries), _redact_entries(file, entries), strict=True)
        else:
            yield key, redact_value(key, text)


def _redact_entries(file: ParsedFile, entries: Sequence[FileEntry]) -> Iterator[str]:
    spans = [(0, len(file.text))] if is_secret(file.name, file.text) else list(find_secret_spans(file.text))
    ends = [end for _, end in spans]
    for entry in entries:
        redacted = redact_value(entry.name, entry.value)
        first, last = bisect_right(ends, entry.start), bisect_right(ends, entry.end) + 1
        inside = [(start - entry.start, end - entry.start) for start, end in spans[first:last] if start < entry.end]
        if entry.value and inside:
            # A value keeps its harmless part, such as the host of an address, if its place adds nothing.
            own_spans = list(find_secret_spans(file.text[entry.start : entry.end]))
            redacted = redacted if redacted != entry.value and inside == own_spans else MASK
        yield redacted
