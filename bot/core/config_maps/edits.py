"""Write settings into the texts of ConfigMaps: the keys that change, each with its new text."""

from collections.abc import Iterator
from typing import Final

from bot.core.config_files import editor
from bot.core.config_maps.config_map import ConfigMap, Setting
from bot.core.config_maps.secret_properties import redact_setting
from bot.core.errors import NotFound, Refused
from bot.core.masking import MASK

_MOST_PROBLEMS: Final = 3


class TextEdits:
    """Pending edits to texts. Several settings of one file are applied in sequence."""

    def __init__(self) -> None:
        self._texts: dict[tuple[str, str], tuple[ConfigMap, str | None]] = {}

    def set(self, setting: Setting, value: str) -> str:
        """Write a setting, and return what it reads as now. Raises Refused, NotFound and WhichDocument."""
        now = self._now(setting)
        if setting.file:
            edit = editor.set_property(setting.file, now or "", setting.key, value, setting.document)
            self._put(setting, edit.text)
            return edit.after.value if edit.after else value
        if now and "\n" in now.strip() and "\n" not in value:
            raise Refused(
                f"`{setting.key}` is a file of {len(now.splitlines())} lines, and this is one line.",
                hint="Name a property in it, not the file.",
            )
        refuse_malformed(setting.key, value)
        self._put(setting, value)
        return value

    def unset(self, setting: Setting) -> None:
        """Remove a setting. Raises Refused, NotFound and WhichDocument."""
        now = self._now(setting)
        if now is None:
            raise NotFound(f"{setting.config_map.name} has no key `{setting.key}`.")
        text = editor.unset_property(setting.file, now, setting.key, setting.document).text if setting.file else None
        self._put(setting, text)

    def hides(self, setting: Setting, value: str) -> bool:
        """Return whether a value that was written is a secret where it stands now."""
        shown = redact_setting(setting, value, self._now(setting))
        return shown != value and MASK in shown  # it also differs if a later edit replaced it

    def changed(self) -> Iterator[tuple[ConfigMap, str, str | None]]:
        """Yield the ConfigMap, the key and the new text (None: removed) of all that is not as it was."""
        for (_, key), (config_map, text) in self._texts.items():
            if config_map.data.get(key) != text:
                yield config_map, key, text

    def _now(self, setting: Setting) -> str | None:
        key = setting.file or setting.key
        there = self._texts.get((setting.config_map.name, key))
        return there[1] if there else setting.config_map.data.get(key)

    def _put(self, setting: Setting, text: str | None) -> None:
        self._texts[setting.config_map.name, setting.file or setting.key] = (setting.config_map, text)


def refuse_malformed(name: str, text: str) -> None:
    """Raise Refused for a file that programs would reject, with its first problems."""
    problems = editor.check(name, text) if "." in name else ()
    if problems:
        listed = " ".join(f"Line {one.line}: {one.message} {one.cure}" for one in problems[:_MOST_PROBLEMS])
        raise Refused(f"{name} would not be valid. {listed}", hint="Nothing was changed.")
