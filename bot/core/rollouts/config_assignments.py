"""Settings as people type them in a command line, written into the texts of ConfigMaps."""

import re
from collections.abc import Callable, Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from typing import Final

from bot.core.config_files.editor import find
from bot.core.config_files.lines import BREAK
from bot.core.config_files.opened import WhichDocument
from bot.core.config_maps.config_map import ConfigMap, Setting, settings
from bot.core.config_maps.edits import TextEdits
from bot.core.config_maps.uses import config_uses
from bot.core.errors import Ambiguous, Choice, NotFound, Refused, SteersmanError, UsageError
from bot.core.masking import holds_secret
from bot.core.rollouts.config_change import NewText
from bot.core.text.suggest import did_you_mean, listed, nearest
from bot.core.text.tokenizer import quote, short
from bot.core.workload import Workload

_KEY: Final = re.compile(r"[-._a-zA-Z0-9]{1,253}", re.ASCII)
_MOST_EDITS: Final = 5


def read_pair(word: str) -> tuple[str, str]:
    """Read `name=value`. Raises UsageError, and Refused for what belongs into a Secret."""
    name, equals, value = word.partition("=")
    if not equals or not name:
        raise UsageError(f"`{short(word)}` sets nothing.", hint="Write it as `LOG_LEVEL=debug`.", field="values")
    if holds_secret(name, value):
        raise _report_secret(name)
    return name, value


def _report_secret(name: str) -> Refused:
    return Refused(
        f"{name} looks like a secret, and neither a command line nor a ConfigMap is a place for one.",
        hint="Keep it in a Secret. If you have typed a real one here, replace it: others may have read it.",
    )


def _refuse_secrets(found: Sequence[ConfigMap], words: Sequence[str]) -> None:
    """Raise Refused if a value would be a secret in any file that it may be meant for.

    This comes before all questions, because their buttons repeat the line.
    """
    edits = TextEdits()
    written: list[tuple[Setting, str]] = []
    for name, value in map(read_pair, words):
        for setting in _list_candidates(found, name):
            with suppress(SteersmanError):  # reported when the value is really written
                written.append((setting, edits.set(setting, value)))
    for setting, value in written:
        with suppress(WhichDocument):
            if edits.hides(setting, value):
                raise _report_secret(setting.key)


def _list_candidates(found: Sequence[ConfigMap], name: str) -> Iterator[Setting]:
    """Yield the properties that a name means, or that a question about it would offer."""
    meant: list[Setting] = []
    with suppress(Refused):
        meant += settings(found, name)
        if not meant:
            meant += (Setting(config_map, name, file) for config_map in found for file in config_map.files)
            for near in nearest(name, [known for config_map in found for known in config_map.setting_names()]):
                meant += settings(found, near)
    for setting in meant:
        try:
            if setting.file:
                find(setting.file, setting.config_map.data[setting.file], setting.key, setting.document)
                yield setting
        except WhichDocument as several:
            yield from (replace(setting, document=str(document.number)) for document in several.documents)
        except SteersmanError:
            continue


def described(words: Sequence[str]) -> str:
    """Return assignments for a sentence: only the setting's own name, and long values cut."""
    pairs = [word.partition("=") for word in words]
    return ", ".join(f"{name.rpartition('/')[2].rpartition(':')[2]}={short(value)}" for name, _, value in pairs)


def assigned(
    found: Sequence[ConfigMap],
    words: Sequence[str],
    line: Callable[[Sequence[str]], str],
    workloads: Sequence[Workload] = (),
    place: str = "",
) -> tuple[NewText, ...]:
    """Write each `name=value` where its name is, and return the texts that change.

    `line` is the same command with other words: where it is not clear what is meant, Ambiguous has one for each answer.
    `workloads` are those of the app that is named, and `place` are the options that say where it is.
    """
    _refuse_secrets(found, words)
    edits = TextEdits()
    written: dict[str, str] = {}
    for word in words:
        name, value = read_pair(word)

        def instead(address: str, word: str = word, value: str = value) -> str:
            return line([f"{address}={value}" if each == word else each for each in words])

        setting = _one(settings(found, name), name, instead) or _new(found, name, instead, workloads, place)
        try:
            stored = edits.set(setting, value)
        except WhichDocument as several:
            raise _which(setting, several, instead) from several
        if stored != value:
            raise Ambiguous(
                f"`{setting.key}` in {setting.where} is `true` or `false`, and `{value}` is neither.",
                hint=f"Did you mean `{stored}`?",
                choices=[Choice(f"Set it to {stored}", instead(name, value=stored))],
            )
        if written.setdefault(setting.address, value) != value:
            raise Refused(
                f"The line gives `{setting.key}` two different values.", hint="Keep one. Nothing was changed."
            )
    return tuple(NewText(*each) for each in edits.changed())


def removed(
    found: Sequence[ConfigMap], names: Sequence[str], line: Callable[[Sequence[str]], str]
) -> tuple[NewText, ...]:
    """Remove each setting, and return the texts that change. Raises as `assigned` does, and NotFound."""
    edits = TextEdits()
    for name in names:

        def instead(address: str, name: str = name) -> str:
            return line([address if each == name else each for each in names])

        setting = _one(settings(found, name), name, instead)
        if setting is None:
            raise _unknown(found, name, instead)
        try:
            edits.unset(setting)
        except WhichDocument as several:
            raise _which(setting, several, instead) from several
    return tuple(NewText(*each) for each in edits.changed())


def _one(found: Sequence[Setting], name: str, instead: Callable[[str], str]) -> Setting | None:
    """Return the only one, None for none. Raises Ambiguous with a line for each."""
    if len(found) > 1:
        raise Ambiguous(
            f"`{name}` is set in {len(found)} places.",
            hint="Which one do you mean?",
            choices=[Choice(one.where, instead(one.address)) for one in found],
        )
    return found[0] if found else None


def _new(
    found: Sequence[ConfigMap], name: str, instead: Callable[[str], str], workloads: Sequence[Workload], place: str
) -> Setting:
    """Return where a setting goes that is nowhere yet. Raises Ambiguous if that is not clear, or it may be a typo."""
    near = nearest(name, [known for one in found for known in one.setting_names()])
    files = [Setting(one, name, file) for one in found for file in one.files]
    keys = [Setting(one, name) for one in found if _KEY.fullmatch(name)]
    texts = [(config_map, key) for config_map in found for key in _list_other_files(config_map, name)]
    uses = [use for workload in workloads for use in config_uses(workload)]
    unread = bool(uses) and not any(
        use.config_map == setting.config_map.name and use.reads(name) for setting in keys for use in uses
    )
    if not near and not files and not texts and not unread and len(keys) == 1:
        return keys[0]
    names = listed([one.name for one in found])
    hints = [f"{did_you_mean(near)} Or is it new?" if near else "Where do you want to add it?"]
    if texts:
        hints.insert(
            0, f"I cannot change single settings in {listed([key for _, key in texts])}: edit the text instead."
        )
    if unread and keys:
        hints.insert(-1, f"{listed([workload.label for workload in workloads])} would not read a new key.")
    raise Ambiguous(
        f"{names} has no key `{name}`." if texts else f"{names} has no `{name}`.",
        hint=" ".join(hints),
        choices=[
            *(Choice(f"Change {other}", instead(other)) for other in near),
            *(Choice(f"Add it to {one.file}", instead(one.address)) for one in files),
            *(
                Choice(f"Edit {key}", f"config edit {config_map.name} {quote(key)} {place}")
                for config_map, key in texts[:_MOST_EDITS]
            ),
            *(Choice(f"Add it as a key of {one.config_map.name}", instead(one.address)) for one in keys),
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


def _unknown(found: Sequence[ConfigMap], name: str, instead: Callable[[str], str]) -> NotFound:
    near = nearest(name, [known for one in found for known in one.setting_names()])
    return NotFound(
        f"{listed([one.name for one in found])} has no `{name}`.",
        hint=did_you_mean(near),
        choices=[Choice(other, instead(other)) for other in near],
    )


def _which(setting: Setting, several: WhichDocument, instead: Callable[[str], str]) -> Ambiguous:
    """Return the question in which of a file's documents, with a line for each."""
    choices = [
        Choice(f"Document {one}".replace("`", ""), instead(replace(setting, document=str(one.number)).address))
        for one in several.documents
    ]
    return Ambiguous(several.message, hint="Which document do you mean?", choices=choices)
