"""Judge a property where it stands: `env[0].value` is a secret if the view of its file hides it."""

from bisect import bisect_right
from collections.abc import Iterator, Sequence

from bot.core.config_files.entries import COLLECTIONS, Entry
from bot.core.config_files.opened import Opened
from bot.core.config_maps.config_map import ConfigMap, Setting
from bot.core.errors import Refused
from bot.core.masking import MASK, hidden_value, is_secret, secret_parts


def redact_setting(setting: Setting, value: str, text: str | None = None) -> str:
    """Return a setting's value as it may be shown. `text` is its file, if that is not the present one."""
    if not setting.file:
        return hidden_value(setting.key, value)
    file = Opened(setting.file, setting.config_map.data[setting.file] if text is None else text)
    _, entries = file.find(setting.key, setting.document)
    shown = next(_redact_entries(file, entries[-1:]), value)
    return hidden_value(setting.key, shown)


def redact_values(config_map: ConfigMap) -> Iterator[tuple[str, str]]:
    """Yield the settings of `ConfigMap.values` as they may be shown."""
    for key, text in config_map.data.items():
        try:
            file = Opened(key, text) if key in config_map.files else None
        except Refused:
            file = None
        if file and (entries := [entry for entry in file.entries if entry.kind not in COLLECTIONS]):
            yield from zip((entry.name for entry in entries), _redact_entries(file, entries), strict=True)
        else:
            yield key, hidden_value(key, text)


def _redact_entries(file: Opened, entries: Sequence[Entry]) -> Iterator[str]:
    spans = [(0, len(file.text))] if is_secret(file.name, file.text) else list(secret_parts(file.text))
    ends = [end for _, end in spans]
    for entry in entries:
        shown = hidden_value(entry.name, entry.value)
        first, last = bisect_right(ends, entry.start), bisect_right(ends, entry.end) + 1
        inside = [(start - entry.start, end - entry.start) for start, end in spans[first:last] if start < entry.end]
        if entry.value and inside:
            # A value keeps its harmless part, such as the host of an address, if its place adds nothing.
            alone = list(secret_parts(file.text[entry.start : entry.end]))
            shown = shown if shown != entry.value and inside == alone else MASK
        yield shown
