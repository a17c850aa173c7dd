"""Find the names, numbers and times in a sentence, wherever they stand."""

import re
from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.parsing.free_text.filler_words import remove_filler
from bot.core.parsing.free_text.word_classifier import KnownNames
from bot.core.text.tokenizer import Token

_NUMBERS: Final = ("zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten")
_UNITS: Final = {"min": (1, "m"), "h": (1, "h"), "d": (1, "d"), "w": (7, "d"), "mo": (30, "d")}
_SPAN: Final = re.compile(
    r"(?<!\S)(?:(?P<count>[0-9]{1,4}) ?|(?:an?|last|past|this) )(?P<unit>min|minute|hr|hour|day|week|month)s?(?!\S)",
    re.IGNORECASE | re.ASCII,
)
_SHAPES: Final = {
    "span": re.compile(r"([0-9]+[mhd]|today|yesterday)(?:'s)?"),
    "time": re.compile(r"((?:[a-zA-Z]{3}-|[0-9-]{10}T)?[0-9]{1,2}:[0-9]{2})"),
    "date": re.compile(r"([0-9]{4}-[0-9]{2}-[0-9]{2})"),
    "zone": re.compile(r"(UTC|[A-Z][a-z]+/[A-Z]\w+)"),
    "percent": re.compile(r"([0-9]{1,3})%"),
    "everywhere": re.compile(r"(-A)"),
    "days": re.compile(r"(daily|(?:week|mon|tues|wednes|thurs|fri|satur|sun)days?)", re.IGNORECASE),
    "number": re.compile(r"([0-9]{1,4})"),
    "size": re.compile(r"([0-9]+[MG]i)"),
    "version": re.compile(r"(v[0-9][\w.+-]*|[0-9]+\.[0-9][\w.+-]*)"),
    "variable": re.compile(r"([A-Z][A-Z0-9_]*=\S*)"),
    "setting": re.compile(r"([a-z][\w.-]*=\S*)"),
    "person": re.compile(r"(@\S+)"),
    "key": re.compile(r"([A-Z][A-Z0-9]*_[A-Z0-9_]+|DEBUG)"),
    "property": re.compile(r"([a-z][\w-]+\.[a-z][\w.-]+)"),
    "id": re.compile(r"((?=.*[0-9])(?=.*[a-z])[a-z0-9]{6}(?:[a-z0-9]{2})?)"),
    "name": re.compile(r"([a-z][a-z0-9]*(?:-[a-z0-9]+)+)"),
}
"""The first shape that fits a word says what it is."""
_LABELS: Final = ("min", "max", "revision")  # each names the next number
_SETTING: Final = r"([A-Z][A-Z0-9_]{2,}|[a-z][\w-]+\.[a-z][\w.-]+)"
_SETTING_SPELLINGS: Final = tuple(
    (re.compile(pattern), replacement)
    for pattern, replacement in (
        (rf"\b(?i:turn on|switch on|enable)(?: the)? {_SETTING}", r"set \1=true"),
        (rf"\b(?i:turn off|switch off|disable)(?: the)? {_SETTING}", r"set \1=false"),
        (rf"\b((?i:set|change|update)\b.*) {_SETTING}((?: (?:of|for|on|in) \S+)?) to (\S+)", r"\1 \2=\4\3"),
    )
)
_SPELLINGS: Final = tuple(
    (re.compile(pattern), replacement)
    for pattern, replacement in (
        (r"(?i)^never mind\b", "nvm"),
        (r"(?i)\b((across |in )?(all|every|across) namespaces?|cluster[- ]wide)\b", "-A"),
        (r"(?i)\b(min|max)imum\b", r"\1"),
        (r"\b([0-9]+) ?[gG][bB]?\b", r"\1Gi"),
        (r"\b([0-9]+) ?[mM][bB]\b", r"\1Mi"),
        (r"(?i)\bevery (day|morning)\b", "every daily"),
        (r"(?i)\b(from|to|until|till) (mon|tue|wed|thu|fri|sat|sun)[a-z]* (?:at )?(?=[0-9]+:)", r"\1 \2-"),
        (r"\b([0-9]{4}-[0-9]{2}-[0-9]{2}) (?=[0-9]+:)", r"\1T"),
    )
)
_ASSIGNMENT: Final = re.compile(r"(?<!\S)(\S+=\S*)")
_AM_PM: Final = re.compile(r"\b([0-9]{1,2})(:[0-9]{2})? ?([ap])m\b")
_JOB: Final = re.compile(r"(?!the )(?<!\S)(?:(?:cron)?job ([a-z][\w-]+)|(?<= )([a-z][\w-]+) (?:cron ?)?job)")


@dataclass(frozen=True, slots=True)
class Sentence:
    """`entities` holds the values of each kind, such as `app` or `span`; `words` are all others, in small letters.

    The fact `rest` is the text after the last value, and `source` the cluster that an app is promoted from.
    """

    entities: Mapping[str, Sequence[str]]
    words: tuple[str, ...]


def extract_entities(words: Sequence[Token], names: KnownNames) -> Sentence:
    """Sort the words of a line. A place counts inside a reason too: `restart cart because it hangs in prod`."""
    entities: defaultdict[str, list[str]] = defaultdict(list)
    tokens = remove_filler(words)
    texts = [word.text for word in tokens]
    end = next((at for at, text in enumerate(texts) if text.lower() in ("because", "reason")), len(texts))
    if reason := texts[end + 1 :]:
        entities["reason"].append(" ".join(word.typed or word.text for word in tokens[end + 1 :]).removeprefix("of "))
    texts = [*texts[:end], *(text for text in reason if names.is_place(text.lower()))]
    line = " ".join(texts)
    for pattern, replacement in _SETTING_SPELLINGS:
        line = pattern.sub(replacement, line)
    parts = _ASSIGNMENT.split(line)  # every second part is a value, which stays as typed
    line = " ".join(part if at % 2 else _normalize_amounts(part.split()) for at, part in enumerate(parts))
    padded, label = ["", *line.split(), ""], ""
    others: list[str] = []
    rest: list[str] = []
    for before, word, after in zip(padded, padded[1:], padded[2:], strict=False):
        word_entities = _classify_word(before.lower(), word, after.lower(), names)
        if label and word.isdecimal():
            word_entities, label = [(label, word)], ""
        label = word.lower() if word.lower() in _LABELS else label
        for kind, value in word_entities:
            entities[kind] += [] if value in entities[kind] else [value]
        others += (
            word.split("-")
            if ("name", word) in word_entities
            else []
            if word_entities
            else [word.lower().replace("'", "")]
        )
        rest = [] if word_entities else [*rest, word]
    if entities and rest and not reason:
        entities["rest"] = [" ".join(rest).removeprefix("for ")]
    if job := _JOB.search(line):
        entities["job"] = entities.pop("name", [job[1] or job[2]])
    earlier = (*names.clusters.get("staging", ()), *names.clusters.get("development", ()))
    entities["source"] = [cluster for cluster in earlier if cluster not in entities.get("cluster", ())][:1]
    return Sentence(dict(entities), tuple(others))


def find_shape(word: str) -> str:
    """Return the kind of value that a word looks like, such as `version`; "" for a plain word."""
    return next((kind for kind, shape in _SHAPES.items() if shape.fullmatch(word)), "")


def _normalize_amounts(texts: Sequence[str]) -> str:
    """Write numbers, times and sizes as the commands take them."""
    digits = " ".join(str(_NUMBERS.index(text)) if text in _NUMBERS else text for text in texts)
    line = _AM_PM.sub(_format_time, _SPAN.sub(_format_duration, digits))
    for pattern, replacement in _SPELLINGS:
        line = pattern.sub(replacement, line)
    return line


def _format_time(match: re.Match[str]) -> str:
    return f"{int(match[1]) % 12 + 12 * (match[3] == 'p'):02}{match[2] or ':00'}"


def _format_duration(match: re.Match[str]) -> str:
    times, unit = next(length for start, length in _UNITS.items() if match["unit"].lower().startswith(start))
    return f"{int(match['count'] or 1) * times}{unit}"


def _classify_word(before: str, word: str, after: str, names: KnownNames) -> list[tuple[str, str]]:
    text = word.lower().removesuffix("'s")
    cluster, _, namespace = text.partition("/")
    if cluster in names.clusters and not (text == "production" and after in ("ready", "readiness")):
        return [
            *(("cluster", name) for name in names.clusters[cluster]),
            *([("namespace", namespace)] * bool(namespace)),
        ]
    if text in names.namespaces and (text not in names.apps or before == "in" or "namespace" in (before, after)):
        return [("namespace", text)]
    if text in names.apps:
        return [("app", text)]
    if names.find_pod_owner(text):
        return [("pod", text)]
    if before in ("did", "has") and after in ("do", "done") and text not in ("i", "we", "you", "it", "that"):
        return [("person", f"@{text.removeprefix('@')}")]
    return [(kind, match[1]) for kind, shape in _SHAPES.items() if (match := shape.fullmatch(word))][:1]
