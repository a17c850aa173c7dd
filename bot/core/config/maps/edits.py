"""Write settings into the texts of ConfigMaps: the keys that change, each with its new text."""

from collections.abc import Iterator
from typing import Final

from bot.core.config.files import editor
from bot.core.config.maps.config_map import ConfigMap, Setting
from bot.core.config.maps.secret_properties import redact_setting
from bot.core.errors import NotFound, Refused
from bot.core.masking import MASK

_MOST_PROBLEMS: Final = 3


class TextEdits:
    """Pending edits to texts. Several settings of one file are applied in sequence."""

    def __init__(self) -> None:
        self._texts: dict[tuple[str, str], tuple[ConfigMap, str | None]] = {}

    def set(self, setting: Setting, value: str) -> str:
        """Write a setting, and return what it reads as now. Raises Refused, NotFound and WhichDocument."""
        current = self._get_text(setting)
        if setting.file:
            edit = editor.set_property(setting.file, current or "", setting.key, value, setting.document)
            self._set_text(setting, edit.text)
            return edit.after.value if edit.after else value
        if current and "\n" in current.strip() and "\n" not in value:
            raise Refused(
                f"`{setting.key}` is a file of {len(current.splitlines())} lines, and this is one line.",
                hint="Name a property in it, not the file.",
            )
        refuse_malformed(setting.key, value)
        self._set_text(setting, value)
        return value

    def unset(self, setting: Setting) -> None:
        """Remove a setting. Raises Refused, NotFound and WhichDocument."""
        current = self._get_text(setting)
        if current is None:
            raise NotFound(f"{setting.config_map.name} has no key `{setting.key}`.")
        text = (
            editor.unset_property(setting.file, current, setting.key, setting.document).text if setting.file else None
        )
        self._set_text(setting, text)

    def is_redacted(self, setting: Setting, value: str) -> bool:
        """Return whether a value that was written is a secret where it stands now."""
        redacted = redact_setting(setting, value, self._get_text(setting))
        return redacted != value and MASK in redacted  # it also differs if a later edit replaced it

    def list_changes(self) -> Iterator[tuple[ConfigMap, str, str | None]]:
        """Yield the ConfigMap, the key and the new text (None: removed) of all that is not as it was."""
        for (_, key), (config_map, text) in self._texts.items():
            if config_map.data.get(key) != text:
                yield config_map, key, text

    def _get_text(self, setting: Setting) -> str | None:
        key = setting.file or setting.key
        pending = self._texts.get((setting.config_map.name, key))
        return pending[1] if pending else setting.config_map.data.get(key)

    def _set_text(self, setting: Setting, text: str | None) -> None:
        self._texts[setting.config_map.name, setting.file or setting.key] = (setting.config_map, text)


def refuse_malformed(name: str, text: str) -> None:
    """Raise Refused for a file that programs would reject, with its first problems."""
    problems = editor.check_file(name, text) if "." in name else ()
    if problems:
        details = " ".join(
            f"Line {problem.line}: {problem.message} {problem.hint}" for problem in problems[:_MOST_PROBLEMS]
        )
        raise Refused(f"{name} would not be valid. {details}", hint="Nothing was changed.")
