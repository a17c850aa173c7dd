"""YAML that a person wrote, as objects to apply. What can be refused is refused before a cluster is asked."""

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.config_files.yaml_values import BadYaml, Document, Limits, Path, documents
from bot.core.errors import Refused
from bot.core.json_values import Json, JsonValue, mapping, words
from bot.core.manifests.fields import BOOKKEEPING
from bot.core.manifests.kinds import APPLIED, AppliedKind, instead_of
from bot.core.manifests.pasted import explain_error, refuse_odd_spaces, remove_fences
from bot.core.masking import MASK, copies, hidden, masked
from bot.core.plan import ObjectRef

LIMITS: Final = Limits(size=128 * 1024, depth=32, nodes=10_000)
_MOST_OBJECTS: Final = 50
_NAME: Final = re.compile(r"[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?", re.ASCII)
_PLACEHOLDER: Final = re.compile(r"\$\{[A-Za-z_][A-Za-z0-9_]*\}")
_HIDDEN: Final = re.compile(rf"(?:^|[=:]\s?){re.escape(MASK)}\d*(?=$|[\s@])", re.MULTILINE)
_SHELL: Final = frozenset({"command", "args"})
"""Where `${NAME}` is for the shell in the container."""
_OF_THE_SERVER: Final = frozenset(
    {"uid", "resourceVersion", "generation", "creationTimestamp", "selfLink", "managedFields"}
)
"""What `get -o yaml` shows of an object's metadata and no person writes."""
_SERVER_FINALIZERS: Final = frozenset({"kubernetes.io/pvc-protection", "service.kubernetes.io/load-balancer-cleanup"})
_METADATA: Final = frozenset({"name", "namespace", "labels", "annotations"})

# YAML 1.1 as kubectl reads it: `0644` is octal, and `yes` is true.
_CONSTANTS: Final[Mapping[str, bool | None]] = {
    **dict.fromkeys(("", "~", "null", "Null", "NULL"), None),
    **dict.fromkeys(("true", "True", "TRUE", "yes", "Yes", "YES", "on", "On", "ON"), True),
    **dict.fromkeys(("false", "False", "FALSE", "no", "No", "NO", "off", "Off", "OFF"), False),
}
_DECIMAL: Final = re.compile(r"[-+]?(?:0|[1-9][0-9_]{0,20})", re.ASCII)
_BASED: Final = re.compile(r"([-+]?)0(?:x([0-9A-Fa-f_]{1,16})|b([01_]{1,64})|o?([0-7_]{1,22}))", re.ASCII)
_FLOAT: Final = re.compile(r"[-+]?(?:\.[0-9]{1,30}|[0-9]{1,30}(?:\.[0-9]{0,30})?)(?:[eE][-+]?[0-9]{1,4})?", re.ASCII)


@dataclass(frozen=True, slots=True)
class Manifest:
    """One object as it was written. `namespace` is "" where none was; `line` is where it begins."""

    kind: AppliedKind
    namespace: str
    name: str
    body: Json
    line: int

    def ref(self, cluster: str, namespace: str) -> ObjectRef:
        """Return the object on a cluster, in this namespace unless it names another."""
        where = (self.namespace or namespace) if self.kind.namespaced else ""
        return ObjectRef(cluster, self.kind.api_version, self.kind.kind, self.kind.resource, where, self.name)


@dataclass(frozen=True, slots=True)
class Skipped:
    """An object of a kind that is not applied, and what to do instead."""

    api_version: str
    kind: str
    name: str
    line: int
    advice: str


@dataclass(frozen=True, slots=True)
class Contents:
    """The objects of a text: those to apply, in their order, and the others."""

    manifests: tuple[Manifest, ...]
    skipped: tuple[Skipped, ...]


def read_manifests(text: str) -> tuple[Manifest, ...]:
    """Return the objects of a text that can be applied. Raises as `read_contents` does."""
    return read_contents(text).manifests


def read_contents(text: str) -> Contents:
    """Return the objects of a text.

    Raises Refused with the line of what is wrong: bad or dangerous YAML, no kind that is applied, placeholders that
    nobody filled in, hidden values, and secrets. The text is stored, so a secret in a skipped object is refused too.
    """
    found: dict[tuple[str, str, str], Manifest] = {}
    skipped: list[Skipped] = []
    secret_line = 0
    for document in _read_objects(text):
        value = mapping(document.value)
        api_version, name = str(value["apiVersion"]), str(value["kind"])
        kind = next((known for known in APPLIED if (known.api_version, known.kind) == (api_version, name)), None)
        if kind is None:
            title = _short(hidden(str(mapping(value, "metadata").get("name", "without a name"))))
            skipped.append(
                Skipped(_short(api_version), _short(name), title, document.line(("kind",)), instead_of(name))
            )
            if (secret := next(_secrets(value, masked(value), ()), None)) and not secret_line:
                secret_line = document.line(secret)
            continue
        manifest = _manifest(document, kind)
        key = kind.kind, manifest.namespace, manifest.name
        if twice := found.get(key):
            raise _refused(
                manifest.line, f"{kind.kind} {manifest.name} is on line {twice.line} already.", "Remove one."
            )
        if len(found) == _MOST_OBJECTS:
            raise _refused(manifest.line, f"There are more than {_MOST_OBJECTS} objects.", "Apply them in parts.")
        found[key] = manifest
    for number, line in enumerate(text.splitlines(), 1):  # the text is stored as it was written, comments included
        if (comment := line.partition("#")[2]) != hidden(comment):
            raise _refused(number, "This comment looks like a secret.", "Remove it.")
    if skipped and (secret_line or not found):
        raise _refuse_skipped(skipped, secret_line if found else 0)
    if not found:
        raise Refused("There is no object in this text.", hint="Paste the YAML that `kubectl apply` would take.")
    return Contents(tuple(sorted(found.values(), key=lambda manifest: APPLIED.index(manifest.kind))), tuple(skipped))


def describe_skipped(skipped: Sequence[Skipped]) -> str:
    """Return the objects by kind: `Namespace shop; Role reader, writer`."""
    names: dict[str, list[str]] = {}
    for entry in skipped:
        names.setdefault(entry.kind, []).append(entry.name)
    return "; ".join(f"{kind} {', '.join(of_kind)}" for kind, of_kind in names.items())


def _refuse_skipped(skipped: Sequence[Skipped], secret_line: int) -> Refused:
    first = next((entry for entry in skipped if entry.kind == "Secret"), skipped[0])
    others = [entry for entry in skipped if entry is not first]
    more = f" Nor do I apply: {describe_skipped(others)}." if others else ""
    rest = (
        f" Line {secret_line} looks like a secret: send the text without it to apply the rest." if secret_line else ""
    )
    return _refused(first.line, f"I do not apply {first.kind} of {first.api_version}.{more}", f"{first.advice}{rest}")


def _read_objects(text: str) -> Iterator[Document]:
    """Yield each document that holds an object, and each item of a `List` as a document."""
    text = remove_fences(text)
    try:
        refuse_odd_spaces(text)
        for document in documents(text.encode(errors="replace"), LIMITS, _scalar):
            for part in _split_list(document) if document.value is not None else ():
                if not all(isinstance(mapping(part.value).get(key), str) for key in ("apiVersion", "kind")):
                    raise _refused(
                        part.line(()), "This is not a Kubernetes object.", "It needs `apiVersion:` and `kind:`."
                    )
                yield part
    except BadYaml as error:
        message = explain_error(text, error)
        raise _refused(error.line, f"{message[:1].upper()}{message[1:]}.", "Correct it and send it again.") from None


def _split_list(document: Document) -> list[Document]:
    value = mapping(document.value)
    entries = value.get("items")
    if value.get("kind") != "List" or not isinstance(entries, list):
        return [document]
    wrapper = {key: item for key, item in value.items() if key != "items"}
    if secret := next(_secrets(wrapper, masked(wrapper), ()), None):
        raise _refused(document.line(secret), "This looks like a secret.", "Remove it.")
    lines: list[dict[Path, int]] = [{} for _ in entries]
    for path, line in document.lines.items():
        if path[:1] == ("items",) and len(path) > 1:
            lines[int(path[1])][path[2:]] = line
    return [Document(entry, its_lines) for entry, its_lines in zip(entries, lines, strict=True)]


def _manifest(document: Document, kind: AppliedKind) -> Manifest:
    value = mapping(document.value)
    metadata = _metadata(document, kind)
    body = {**{key: item for key, item in value.items() if key != "status"}, "metadata": metadata}
    _refuse_text(document, body)
    return Manifest(
        kind, str(metadata.get("namespace", "")), str(metadata["name"]), body, document.line(("apiVersion",))
    )


def _metadata(document: Document, kind: AppliedKind) -> dict[str, JsonValue]:
    """Return the metadata that a user may set, without the fields that the server adds."""
    given = mapping(document.value, "metadata")
    if _SERVER_FINALIZERS.issuperset(words(given, "finalizers")):
        given = {key: value for key, value in given.items() if key != "finalizers"}
    for key in given.keys() - _METADATA - _OF_THE_SERVER:
        line = document.line(("metadata", key))
        raise _refused(line, f"I do not apply `metadata.{_short(key)}`.", "Leave it out.")
    named = ("name", "namespace") if kind.namespaced and given.get("namespace") is not None else ("name",)
    for key in named:
        if not isinstance(said := given.get(key), str) or not _NAME.fullmatch(said) or ".." in said:
            cure = "It must be lower-case letters, digits and dashes."
            raise _refused(document.line(("metadata", key)), f"{kind.kind} has no valid `metadata.{key}`.", cure)
    found: dict[str, JsonValue] = {key: given[key] for key in named}
    for key in ("labels", "annotations"):
        pairs = given.get(key) or {}
        if not isinstance(pairs, Mapping) or not all(isinstance(word, str) for word in pairs.values()):
            cure = 'Put each value in quotes: `port: "8080"`.'
            raise _refused(document.line(("metadata", key)), f"The {key} of {given['name']} must be texts.", cure)
        kept = {name: word for name, word in pairs.items() if name not in BOOKKEEPING and not copies(name)}
        found |= {key: kept} if kept else {}
    return found


def _refuse_text(document: Document, body: Json) -> None:
    """Refuse values that are not meant to reach a cluster, or not through a chat."""
    for path, text in _texts(body, ()):
        if "\n" not in text and not _SHELL.intersection(path) and (found := _PLACEHOLDER.search(text)):
            line = document.line(path)
            raise _refused(line, f"`{_short(found[0])}` is a placeholder.", "Write its value, then send it again.")
        if _HIDDEN.search(text):
            cure = (
                f"`{MASK}` stands for a secret that I hid. Keep it in a Secret, and refer to that with `secretKeyRef`."
            )
            raise _refused(document.line(path), "This value is hidden.", cure)
    if secret := next(_secrets(body, masked(body), ()), None):
        cure = "Keep it in a Secret, and refer to that with `secretKeyRef`."
        raise _refused(document.line(secret), "This looks like a secret, and others would read it here.", cure)


def _texts(value: JsonValue, path: Path) -> Iterator[tuple[Path, str]]:
    if isinstance(value, str):
        yield path, value
    elif isinstance(value, Mapping):
        for key, item in value.items():
            yield from _texts(item, (*path, key))
    elif isinstance(value, Sequence):
        for index, item in enumerate(value):
            yield from _texts(item, (*path, index))


def _secrets(value: JsonValue, shown: JsonValue, path: Path) -> Iterator[Path]:
    """Yield where a value is hidden from people."""
    if isinstance(value, Mapping) and isinstance(shown, Mapping):
        for key, item in value.items():
            yield from _secrets(item, shown.get(key), (*path, key))
    elif isinstance(value, list) and isinstance(shown, list):
        for index, (item, seen) in enumerate(zip(value, shown, strict=True)):
            yield from _secrets(item, seen, (*path, index))
    elif value != shown:
        yield path


def _scalar(text: str) -> JsonValue:
    if text in _CONSTANTS:
        return _CONSTANTS[text]
    if _DECIMAL.fullmatch(text):
        return int(text.replace("_", ""))
    if based := _BASED.fullmatch(text):
        sign, *digits = based.groups()
        base, word = next((base, word) for base, word in zip((16, 2, 8), digits, strict=True) if word)
        return int(f"{sign}{word.replace('_', '') or '0'}", base)
    if _FLOAT.fullmatch(text) and math.isfinite(number := float(text)):
        return number
    return text


def _short(text: str) -> str:
    return text if len(text) <= 60 else f"{text[:59]}…"


def _refused(line: int, message: str, hint: str) -> Refused:
    return Refused(f"Line {line}: {message}" if line else message, hint=f"{hint} Nothing was changed.")
