"""YAML that a person wrote, as objects to apply. What can be refused is refused before a cluster is asked."""

import math
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.config.files.yaml_values import BadYaml, Path, YamlDocument, YamlLimits, parse_documents
from bot.core.errors import Refused
from bot.core.json_values import Json, JsonValue, get_mapping, get_strings
from bot.core.manifests.fields import BOOKKEEPING
from bot.core.manifests.kinds import APPLIED_KINDS, AppliedKind, suggest_alternative
from bot.core.manifests.pasted import explain_error, refuse_odd_spaces, remove_fences
from bot.core.masking import MASK, is_object_copy, redact, redact_json
from bot.core.plan import ObjectRef

LIMITS: Final = YamlLimits(size=128 * 1024, depth=32, nodes=10_000)
_MOST_OBJECTS: Final = 50
_NAME: Final = re.compile(r"[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?", re.ASCII)
_PLACEHOLDER: Final = re.compile(r"\$\{[A-Za-z_][A-Za-z0-9_]*\}")
_MASKED_VALUE: Final = re.compile(rf"(?:^|[=:]\s?){re.escape(MASK)}\d*(?=$|[\s@])", re.MULTILINE)
_SHELL: Final = frozenset({"command", "args"})
"""Where `${NAME}` is for the shell in the container."""
_SERVER_METADATA: Final = frozenset(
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

    def build_ref(self, cluster: str, namespace: str) -> ObjectRef:
        """Return the object on a cluster, in this namespace unless it names another."""
        target_namespace = (self.namespace or namespace) if self.kind.namespaced else ""
        return ObjectRef(
            cluster, self.kind.api_version, self.kind.kind, self.kind.resource, target_namespace, self.name
        )


@dataclass(frozen=True, slots=True)
class SkippedObject:
    """An object of a kind that is not applied, and what to do instead."""

    api_version: str
    kind: str
    name: str
    line: int
    advice: str


@dataclass(frozen=True, slots=True)
class ParsedManifests:
    """The objects of a text: those to apply, in their order, and the others."""

    manifests: tuple[Manifest, ...]
    skipped: tuple[SkippedObject, ...]


def read_manifests(text: str) -> tuple[Manifest, ...]:
    """Return the objects of a text that can be applied. Raises as `read_contents` does."""
    return read_contents(text).manifests


def read_contents(text: str) -> ParsedManifests:
    """Return the objects of a text.

    Raises Refused with the line of what is wrong: bad or dangerous YAML, no kind that is applied, placeholders that
    nobody filled in, hidden values, and secrets. The text is stored, so a secret in a skipped object is refused too.
    """
    manifests: dict[tuple[str, str, str], Manifest] = {}
    skipped: list[SkippedObject] = []
    secret_line = 0
    for document in _read_objects(text):
        value = get_mapping(document.value)
        api_version, name = str(value["apiVersion"]), str(value["kind"])
        kind = next(
            (
                applied_kind
                for applied_kind in APPLIED_KINDS
                if (applied_kind.api_version, applied_kind.kind) == (api_version, name)
            ),
            None,
        )
        if kind is None:
            title = _truncate(redact(str(get_mapping(value, "metadata").get("name", "without a name"))))
            skipped.append(
                SkippedObject(
                    _truncate(api_version),
                    _truncate(name),
                    title,
                    document.find_line(("kind",)),
                    suggest_alternative(name),
                )
            )
            if (secret := next(_find_secret_paths(value, redact_json(value), ()), None)) and not secret_line:
                secret_line = document.find_line(secret)
            continue
        manifest = _build_manifest(document, kind)
        key = kind.kind, manifest.namespace, manifest.name
        if duplicate := manifests.get(key):
            raise _build_refusal(
                manifest.line, f"{kind.kind} {manifest.name} is on line {duplicate.line} already.", "Remove one."
            )
        if len(manifests) == _MOST_OBJECTS:
            raise _build_refusal(manifest.line, f"There are more than {_MOST_OBJECTS} objects.", "Apply them in parts.")
        manifests[key] = manifest
    for number, line in enumerate(text.splitlines(), 1):  # the text is stored as it was written, comments included
        if (comment := line.partition("#")[2]) != redact(comment):
            raise _build_refusal(number, "This comment looks like a secret.", "Remove it.")
    if skipped and (secret_line or not manifests):
        raise _refuse_skipped(skipped, secret_line if manifests else 0)
    if not manifests:
        raise Refused("There is no object in this text.", hint="Paste the YAML that `kubectl apply` would take.")
    return ParsedManifests(
        tuple(sorted(manifests.values(), key=lambda manifest: APPLIED_KINDS.index(manifest.kind))), tuple(skipped)
    )


def describe_skipped(skipped: Sequence[SkippedObject]) -> str:
    """Return the objects by kind: `Namespace shop; Role reader, writer`."""
    names: dict[str, list[str]] = {}
    for entry in skipped:
        names.setdefault(entry.kind, []).append(entry.name)
    return "; ".join(f"{kind} {', '.join(of_kind)}" for kind, of_kind in names.items())


def _refuse_skipped(skipped: Sequence[SkippedObject], secret_line: int) -> Refused:
    first = next((entry for entry in skipped if entry.kind == "Secret"), skipped[0])
    others = [entry for entry in skipped if entry is not first]
    more = f" Nor do I apply: {describe_skipped(others)}." if others else ""
    rest = (
        f" Line {secret_line} looks like a secret: send the text without it to apply the rest." if secret_line else ""
    )
    return _build_refusal(
        first.line, f"I do not apply {first.kind} of {first.api_version}.{more}", f"{first.advice}{rest}"
    )


def _read_objects(text: str) -> Iterator[YamlDocument]:
    """Yield each document that holds an object, and each item of a `List` as a document."""
    text = remove_fences(text)
    try:
        refuse_odd_spaces(text)
        for document in parse_documents(text.encode(errors="replace"), LIMITS, _parse_scalar):
            for part in _split_list(document) if document.value is not None else ():
                if not all(isinstance(get_mapping(part.value).get(key), str) for key in ("apiVersion", "kind")):
                    raise _build_refusal(
                        part.find_line(()), "This is not a Kubernetes object.", "It needs `apiVersion:` and `kind:`."
                    )
                yield part
    except BadYaml as error:
        message = explain_error(text, error)
        raise _build_refusal(
            error.line, f"{message[:1].upper()}{message[1:]}.", "Correct it and send it again."
        ) from None


def _split_list(document: YamlDocument) -> list[YamlDocument]:
    value = get_mapping(document.value)
    entries = value.get("items")
    if value.get("kind") != "List" or not isinstance(entries, list):
        return [document]
    wrapper = {key: item for key, item in value.items() if key != "items"}
    if secret := next(_find_secret_paths(wrapper, redact_json(wrapper), ()), None):
        raise _build_refusal(document.find_line(secret), "This looks like a secret.", "Remove it.")
    lines: list[dict[Path, int]] = [{} for _ in entries]
    for path, line in document.lines.items():
        if path[:1] == ("items",) and len(path) > 1:
            lines[int(path[1])][path[2:]] = line
    return [YamlDocument(entry, its_lines) for entry, its_lines in zip(entries, lines, strict=True)]


def _build_manifest(document: YamlDocument, kind: AppliedKind) -> Manifest:
    value = get_mapping(document.value)
    metadata = _read_metadata(document, kind)
    body = {**{key: item for key, item in value.items() if key != "status"}, "metadata": metadata}
    _refuse_text(document, body)
    return Manifest(
        kind, str(metadata.get("namespace", "")), str(metadata["name"]), body, document.find_line(("apiVersion",))
    )


def _read_metadata(document: YamlDocument, kind: AppliedKind) -> dict[str, JsonValue]:
    """Return the metadata that a user may set, without the fields that the server adds."""
    raw_metadata = get_mapping(document.value, "metadata")
    if _SERVER_FINALIZERS.issuperset(get_strings(raw_metadata, "finalizers")):
        raw_metadata = {key: value for key, value in raw_metadata.items() if key != "finalizers"}
    for key in raw_metadata.keys() - _METADATA - _SERVER_METADATA:
        line = document.find_line(("metadata", key))
        raise _build_refusal(line, f"I do not apply `metadata.{_truncate(key)}`.", "Leave it out.")
    name_keys = ("name", "namespace") if kind.namespaced and raw_metadata.get("namespace") is not None else ("name",)
    for key in name_keys:
        if (
            not isinstance(identifier := raw_metadata.get(key), str)
            or not _NAME.fullmatch(identifier)
            or ".." in identifier
        ):
            hint = "It must be lower-case letters, digits and dashes."
            raise _build_refusal(
                document.find_line(("metadata", key)), f"{kind.kind} has no valid `metadata.{key}`.", hint
            )
    metadata: dict[str, JsonValue] = {key: raw_metadata[key] for key in name_keys}
    for key in ("labels", "annotations"):
        pairs = raw_metadata.get(key) or {}
        if not isinstance(pairs, Mapping) or not all(isinstance(word, str) for word in pairs.values()):
            hint = 'Put each value in quotes: `port: "8080"`.'
            raise _build_refusal(
                document.find_line(("metadata", key)), f"The {key} of {raw_metadata['name']} must be texts.", hint
            )
        user_pairs = {
            name: word for name, word in pairs.items() if name not in BOOKKEEPING and not is_object_copy(name)
        }
        metadata |= {key: user_pairs} if user_pairs else {}
    return metadata


def _refuse_text(document: YamlDocument, body: Json) -> None:
    """Refuse values that are not meant to reach a cluster, or not through a chat."""
    for path, text in _walk_strings(body, ()):
        if "\n" not in text and not _SHELL.intersection(path) and (placeholder := _PLACEHOLDER.search(text)):
            line = document.find_line(path)
            raise _build_refusal(
                line, f"`{_truncate(placeholder[0])}` is a placeholder.", "Write its value, then send it again."
            )
        if _MASKED_VALUE.search(text):
            hint = (
                f"`{MASK}` stands for a secret that I hid. Keep it in a Secret, and refer to that with `secretKeyRef`."
            )
            raise _build_refusal(document.find_line(path), "This value is hidden.", hint)
    if secret := next(_find_secret_paths(body, redact_json(body), ()), None):
        hint = "Keep it in a Secret, and refer to that with `secretKeyRef`."
        raise _build_refusal(
            document.find_line(secret), "This looks like a secret, and others would read it here.", hint
        )


def _walk_strings(value: JsonValue, path: Path) -> Iterator[tuple[Path, str]]:
    if isinstance(value, str):
        yield path, value
    elif isinstance(value, Mapping):
        for key, item in value.items():
            yield from _walk_strings(item, (*path, key))
    elif isinstance(value, Sequence):
        for index, item in enumerate(value):
            yield from _walk_strings(item, (*path, index))


def _find_secret_paths(value: JsonValue, redacted: JsonValue, path: Path) -> Iterator[Path]:
    """Yield where a value is hidden from people."""
    if isinstance(value, Mapping) and isinstance(redacted, Mapping):
        for key, item in value.items():
            yield from _find_secret_paths(item, redacted.get(key), (*path, key))
    elif isinstance(value, list) and isinstance(redacted, list):
        for index, (item, redacted_item) in enumerate(zip(value, redacted, strict=True)):
            yield from _find_secret_paths(item, redacted_item, (*path, index))
    elif value != redacted:
        yield path


def _parse_scalar(text: str) -> JsonValue:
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


def _truncate(text: str) -> str:
    return text if len(text) <= 60 else f"{text[:59]}…"


def _build_refusal(line: int, message: str, hint: str) -> Refused:
    return Refused(f"Line {line}: {message}" if line else message, hint=f"{hint} Nothing was changed.")
