"""Settings as people type them in a command line, written into the texts of ConfigMaps."""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final

from bot.core.config.changes.planning import NewText
from bot.core.config.files.editor import find_property
from bot.core.config.files.lines import BREAK
from bot.core.config.files.parsed_file import AmbiguousDocument
from bot.core.config.maps.config_map import ConfigMap, Setting, find_settings
from bot.core.config.maps.edits import TextEdits
from bot.core.config.maps.uses import list_config_uses
from bot.core.errors import Ambiguous, Choice, NotFound, Refused, SteersmanError, UsageError
from bot.core.masking import contains_secret
from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.core.text.tokenizer import quote, shorten
from bot.core.workload import Workload

_KEY: Final = re.compile(r"[-._a-zA-Z0-9]{1,253}", re.ASCII)
_MOST_EDITS: Final = 5


def read_pair(word: str) -> tuple[str, str]:
    """Read `name=value`. Raises UsageError, and Refused for what belongs into a Secret."""
    name, equals, value = word.partition("=")
    if not equals or not name:
        raise UsageError(f"`{shorten(word)}` sets nothing.", hint="Write it as `LOG_LEVEL=debug`.", field="values")
    if contains_secret(name, value):
        raise _report_secret(name)
    return name, value


def _report_secret(name: str) -> Refused:
    return Refused(
        f"{name} looks like a secret, and neither a command line nor a ConfigMap is a place for one.",
        hint="Keep it in a Secret. If you have typed a real one here, replace it: others may have read it.",
    )


def _refuse_secrets(config_maps: Sequence[ConfigMap], words: Sequence[str]) -> None:
    """Raise Refused if a value would be a secret in any file that it may be meant for.

    This comes before all questions, because their buttons repeat the line.
    """
    edits = TextEdits()
    applied: list[tuple[Setting, str]] = []
    for name, value in map(read_pair, words):
        for setting in _list_candidates(config_maps, name):
            with suppress(SteersmanError):  # reported when the value is really written
                applied.append((setting, edits.set(setting, value)))
    for setting, value in applied:
        with suppress(AmbiguousDocument):
            if edits.is_redacted(setting, value):
                raise _report_secret(setting.key)


def _list_candidates(config_maps: Sequence[ConfigMap], name: str) -> Iterator[Setting]:
    """Yield the properties that a name means, or that a question about it would offer."""
    candidates: list[Setting] = []
    with suppress(Refused):
        candidates += find_settings(config_maps, name)
        if not candidates:
            candidates += (Setting(config_map, name, file) for config_map in config_maps for file in config_map.files)
            for near in find_nearest(
                name, [known_name for config_map in config_maps for known_name in config_map.list_setting_names()]
            ):
                candidates += find_settings(config_maps, near)
    for setting in candidates:
        try:
            if setting.file:
                find_property(setting.file, setting.config_map.data[setting.file], setting.key, setting.document)
                yield setting
        except AmbiguousDocument as ambiguity:
            yield from (replace(setting, document=str(document.number)) for document in ambiguity.documents)
        except SteersmanError:
            continue


def describe_assignments(words: Sequence[str]) -> str:
    """Return assignments for a sentence: only the setting's own name, and long values cut."""
    pairs = [word.partition("=") for word in words]
    return ", ".join(f"{name.rpartition('/')[2].rpartition(':')[2]}={shorten(value)}" for name, _, value in pairs)


def apply_assignments(
    config_maps: Sequence[ConfigMap],
    words: Sequence[str],
    line: Callable[[Sequence[str]], str],
    workloads: Sequence[Workload] = (),
    place: str = "",
) -> tuple[NewText, ...]:
    """Write each `name=value` where its name is, and return the texts that change.

    `line` is the same command with other words: where it is not clear what is meant, Ambiguous has one for each answer.
    `workloads` are those of the app that is named, and `place` are the options that say where it is.
    """
    _refuse_secrets(config_maps, words)
    edits = TextEdits()
    applied: dict[str, str] = {}
    for word in words:
        name, value = read_pair(word)

        def line_with(address: str, word: str = word, value: str = value) -> str:
            return line([f"{address}={value}" if each == word else each for each in words])

        setting = _choose_setting(find_settings(config_maps, name), name, line_with) or _place_new_setting(
            config_maps, name, line_with, workloads, place
        )
        try:
            stored = edits.set(setting, value)
        except AmbiguousDocument as ambiguity:
            raise _ask_which_document(setting, ambiguity, line_with) from ambiguity
        if stored != value:
            raise Ambiguous(
                f"`{setting.key}` in {setting.location} is `true` or `false`, and `{value}` is neither.",
                hint=f"Did you mean `{stored}`?",
                choices=[Choice(f"Set it to {stored}", line_with(name, value=stored))],
            )
        if applied.setdefault(setting.address, value) != value:
            raise Refused(
                f"The line gives `{setting.key}` two different values.", hint="Keep one. Nothing was changed."
            )
    return tuple(NewText(*each) for each in edits.list_changes())


def remove_settings(
    config_maps: Sequence[ConfigMap], names: Sequence[str], line: Callable[[Sequence[str]], str]
) -> tuple[NewText, ...]:
    """Remove each setting, and return the texts that change. Raises as `apply_assignments` does, and NotFound."""
    edits = TextEdits()
    for name in names:

        def line_with(address: str, name: str = name) -> str:
            return line([address if each == name else each for each in names])

        setting = _choose_setting(find_settings(config_maps, name), name, line_with)
        if setting is None:
            raise _report_unknown_setting(config_maps, name, line_with)
        try:
            edits.unset(setting)
        except AmbiguousDocument as ambiguity:
            raise _ask_which_document(setting, ambiguity, line_with) from ambiguity
    return tuple(NewText(*each) for each in edits.list_changes())


def _choose_setting(candidates: Sequence[Setting], name: str, line_with: Callable[[str], str]) -> Setting | None:
    """Return the only one, None for none. Raises Ambiguous with a line for each."""
    if len(candidates) > 1:
        raise Ambiguous(
            f"`{name}` is set in {len(candidates)} places.",
            hint="Which one do you mean?",
            choices=[Choice(candidate.location, line_with(candidate.address)) for candidate in candidates],
        )
    return candidates[0] if candidates else None


def _place_new_setting(
    config_maps: Sequence[ConfigMap],
    name: str,
    line_with: Callable[[str], str],
    workloads: Sequence[Workload],
    place: str,
) -> Setting:
    """Return where a setting goes that is nowhere yet. Raises Ambiguous if that is not clear, or it may be a typo."""
    near = find_nearest(
        name, [known_name for config_map in config_maps for known_name in config_map.list_setting_names()]
    )
    files = [Setting(config_map, name, file) for config_map in config_maps for file in config_map.files]
    keys = [Setting(config_map, name) for config_map in config_maps if _KEY.fullmatch(name)]
    texts = [(config_map, key) for config_map in config_maps for key in _list_other_files(config_map, name)]
    uses = [use for workload in workloads for use in list_config_uses(workload)]
    unread = bool(uses) and not any(
        use.config_map == setting.config_map.name and use.reads_key(name) for setting in keys for use in uses
    )
    if not near and not files and not texts and not unread and len(keys) == 1:
        return keys[0]
    names = join_names([config_map.name for config_map in config_maps])
    hints = [f"{format_did_you_mean(near)} Or is it new?" if near else "Where do you want to add it?"]
    if texts:
        hints.insert(
            0, f"I cannot change single settings in {join_names([key for _, key in texts])}: edit the text instead."
        )
    if unread and keys:
        hints.insert(-1, f"{join_names([workload.label for workload in workloads])} would not read a new key.")
    raise Ambiguous(
        f"{names} has no key `{name}`." if texts else f"{names} has no `{name}`.",
        hint=" ".join(hints),
        choices=[
            *(Choice(f"Change {other}", line_with(other)) for other in near),
            *(Choice(f"Add it to {file.file}", line_with(file.address)) for file in files),
            *(
                Choice(f"Edit {key}", f"config edit {config_map.name} {quote(key)} {place}")
                for config_map, key in texts[:_MOST_EDITS]
            ),
            *(Choice(f"Add it as a key of {setting.config_map.name}", line_with(setting.address)) for setting in keys),
        ],
    )


def _list_other_files(config_map: ConfigMap, name: str) -> list[str]:
    """Return the files of an unknown format that a setting may belong in.

    These are the ones that mention it, and all of them if the ConfigMap has no file whose format is known.
    """
    word = re.compile(rf"(?<![\w.-]){re.escape(re.split('[.:]', name)[-1])}(?![\w.-])")
    texts = {key: text for key, text in config_map.data.items() if key not in config_map.files}
    files = [key for key, text in texts.items() if BREAK.search(text) or (word.search(text) and text != name)]
    return [key for key in files if word.search(texts[key])] or ([] if config_map.files else files)


def _report_unknown_setting(config_maps: Sequence[ConfigMap], name: str, line_with: Callable[[str], str]) -> NotFound:
    near = find_nearest(
        name, [known_name for config_map in config_maps for known_name in config_map.list_setting_names()]
    )
    return NotFound(
        f"{join_names([config_map.name for config_map in config_maps])} has no `{name}`.",
        hint=format_did_you_mean(near),
        choices=[Choice(other, line_with(other)) for other in near],
    )


def _ask_which_document(setting: Setting, ambiguity: AmbiguousDocument, line_with: Callable[[str], str]) -> Ambiguous:
    """Return the question in which of a file's documents, with a line for each."""
    choices = [
        Choice(
            f"Document {document}".replace("`", ""), line_with(replace(setting, document=str(document.number)).address)
        )
        for document in ambiguity.documents
    ]
    return Ambiguous(ambiguity.message, hint="Which document do you mean?", choices=choices)
