"""What differs between two states of an object, field by field, and how people read it.

Noise (what the server keeps for itself) and the values of Secrets never appear.
"""

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from typing import Final

from bot.core.json_values import Json, JsonValue, get_path, split_path
from bot.core.masking import MASK, is_secret_name, redact_json, redact_object
from bot.core.objects.text_lines import are_multiline_texts, diff_text_lines, is_line_block, split_line_block
from bot.core.plan import FieldChange, ObjectChange, ObjectRef
from bot.core.reply import Diff, DiffSign

ACTION_ANNOTATION: Final = "steersman.dev/action-id"
"""Rides on every write that can carry an annotation: after a crash the object itself says what happened."""

_NOISE: Final = frozenset(
    {
        "status",
        "metadata.managedFields",
        "metadata.resourceVersion",
        "metadata.generation",
        "metadata.creationTimestamp",
        "metadata.uid",
        "metadata.selfLink",
        f'metadata.annotations."{ACTION_ANNOTATION}"',
        'metadata.annotations."kubectl.kubernetes.io/last-applied-configuration"',
        'metadata.annotations."steersman.dev/last-applied"',
        'metadata.annotations."deployment.kubernetes.io/revision"',
        'metadata.annotations."deprecated.daemonset.template.generation"',
    }
)
# Maps that may contain ignored keys: compared key by key, even if one side is missing.
_MAPS: Final = ("metadata", "metadata.annotations", "metadata.labels")
# Under these parents a field's own name says what it is. Any other is named: it tells the container or the variable.
_UNLABELED_PARENTS: Final = ("", "spec", "data")
# Strings that YAML reads as strings without quotes: words, images, quantities.
_PLAIN: Final = re.compile(r"[A-Za-z_/][\w./@+-]*(:[\w./@+-]+)*( [\w./@+-]+)*|\d+([numkMGTPE]|[KMGTPE]i|%|s)", re.ASCII)
_SPECIAL: Final = frozenset({"true", "false", "null", "yes", "no", "on", "off", "y", "n"})
# The keys by which the API itself tells the items of its lists apart (patchMergeKey), most telling first. Metrics of
# an autoscaler have none, but one for each resource.
_LIST_KEYS: Final = ("name", "containerPort", "port", "mountPath", "ip", "type", "key", "resource.name")


def diff_objects(before: Json | None, after: Json | None) -> tuple[FieldChange, ...]:
    """The fields that differ, in the order of their paths. None stands for "does not exist".

    What looks like a secret is hidden in them: they are shown, and kept in the ledger.
    """
    raw_changes = _diff_values("", before or {}, after or {})
    if "Secret" in {(before or {}).get("kind"), (after or {}).get("kind")}:
        return tuple(map(_redact_secret_change, raw_changes))
    return tuple(redacted for change in raw_changes for redacted in _redact_for_display(change))


def build_empty_object(ref: ObjectRef) -> Json:
    """Return what a new object is compared with, so that its diff does not repeat its title."""
    metadata = {"name": ref.name, "namespace": ref.namespace or None}
    return {"apiVersion": ref.api_version, "kind": ref.kind, "metadata": metadata}


def diff_deletion(manifest: Json | None) -> tuple[FieldChange, ...]:
    """Return what a deletion loses: the object's data or spec. Nothing for a pod, whose controller has the spec."""
    if manifest is None or manifest.get("kind") == "Pod":
        return ()
    content = {key: manifest[key] for key in ("kind", "data", "spec") if key in manifest}
    return diff_objects(content, {"kind": manifest.get("kind")})


def render_diff(change: ObjectChange) -> Diff:
    """An object's change as people read it: `- image: v1` / `+ image: v2`, with where it stands if it is not clear."""
    parents = {_get_parent_path(field.path) for field in change.fields}
    diff_rows: list[tuple[DiffSign, str]] = []
    last = ""
    for field in change.fields:
        parent, key = _get_parent_path(field.path), _get_last_key(field.path)
        if is_line_block(field.before) or is_line_block(field.after):
            if field.path != last:
                diff_rows.append((DiffSign.WHERE, key))
                last = field.path
            diff_rows.extend((DiffSign.GONE, line) for line in split_line_block(field.before))
            diff_rows.extend((DiffSign.NEW, line) for line in split_line_block(field.after))
            continue
        if (len(parents) > 1 or parent not in _UNLABELED_PARENTS) and parent != last:
            diff_rows.append((DiffSign.WHERE, parent or "object"))
            last = parent
        diff_rows.extend((DiffSign.GONE, line) for line in _render_field(key, field.before))
        diff_rows.extend((DiffSign.NEW, line) for line in _render_field(key, field.after))
    return Diff(str(change.ref), tuple(diff_rows))


def parse_diffs(audit_lines: Sequence[str]) -> tuple[Diff, ...]:
    """Read the diffs of an audit record (`Proposal.diff`): a title, then lines that begin with their sign."""
    diffs: list[tuple[str, list[tuple[DiffSign, str]]]] = []
    for line in audit_lines:
        if diffs and line[:1] in tuple(DiffSign):
            diffs[-1][1].append((DiffSign(line[0]), line[2:]))
        else:
            diffs.append((line, []))
    return tuple(Diff(title, tuple(signed)) for title, signed in diffs)


def looks_secret(kind: str, change: FieldChange) -> bool:
    """Return whether the values of a change of this kind of object are hidden from people, and so never stored."""
    return (_redact_secret_change if kind == "Secret" else _redact_change)(change) != change


def render_yaml_lines(value: JsonValue, indent: int = 0) -> Iterator[str]:
    """A JSON value as block YAML. Strings are quoted wherever YAML could read them as something else."""
    pad = "  " * indent
    if isinstance(value, Mapping) and value:
        for key, item in value.items():
            yield from _render_yaml_item(f"{pad}{_format_scalar(str(key))}:", item, indent + 1)
    elif isinstance(value, Sequence) and not isinstance(value, str) and value:
        for item in value:
            first, *rest = render_yaml_lines(item, indent + 1)
            yield f"{pad}- {first.lstrip()}"
            yield from rest
    else:
        yield f"{pad}{_format_scalar(value)}"


def _diff_values(path: str, before: JsonValue, after: JsonValue) -> Iterator[FieldChange]:
    if path in _NOISE or before == after:
        return
    if path.endswith(_MAPS) or path == "data":
        before, after = before or {}, after or {}
    if isinstance(before, Mapping) and isinstance(after, Mapping):
        for key in dict.fromkeys([*before, *after]):
            yield from _diff_values(_join_path(path, key), before.get(key), after.get(key))
        return
    if _is_mapping_list(before) and _is_mapping_list(after) and (key := _find_merge_key(before, after)):
        old, new = _index_by_key(before, key), _index_by_key(after, key)
        for name in dict.fromkeys([*old, *new]):
            yield from _diff_values(f"{path}[{key}={name}]", old.get(name), new.get(name))
        return
    # Absent and empty are the same to the API: {} and [] come and go with defaulting.
    if not (_is_empty(before) and _is_empty(after)):
        yield FieldChange(path, before, after)


def _is_mapping_list(value: JsonValue) -> bool:
    return (
        isinstance(value, Sequence)
        and not isinstance(value, str)
        and bool(value)
        and all(isinstance(item, Mapping) for item in value)
    )


def _find_merge_key(before: JsonValue, after: JsonValue) -> str:
    items = [item for side in (before, after) if isinstance(side, Sequence) for item in side]
    for key in _LIST_KEYS:
        if all(get_path(item, key) is not None for item in items) and all(
            len(_index_by_key(side, key)) == len(side) for side in (before, after) if isinstance(side, Sequence)
        ):
            return key
    return ""


def _index_by_key(value: JsonValue, key: str) -> dict[str, JsonValue]:
    items = value if isinstance(value, Sequence) and not isinstance(value, str) else ()
    return {str(get_path(item, key)): item for item in items if isinstance(item, Mapping)}


def _is_empty(value: JsonValue) -> bool:
    return value is None or (isinstance(value, Mapping | Sequence) and not isinstance(value, str) and not value)


def _join_path(path: str, key: str) -> str:
    step = f'"{key}"' if any(mark in key for mark in '.["/') else key
    return f"{path}.{step}" if path else step


def _split_last_step(path: str) -> tuple[str, str]:
    """A path's parent and its last step; dots inside quotes and brackets do not split."""
    quoted = False
    depth = 0
    cut = 0
    for at, char in enumerate(path):
        if char == '"':
            quoted = not quoted
        elif char == "[" and not quoted:
            depth += 1
        elif char == "]" and not quoted:
            depth -= 1
        elif char == "." and not quoted and not depth:
            cut = at
    return (path[:cut], path[cut + 1 :]) if cut else ("", path)


def _get_parent_path(path: str) -> str:
    return _split_last_step(path)[0]


def _get_last_key(path: str) -> str:
    return _split_last_step(path)[1].replace('"', "")


def _redact_secret_change(change: FieldChange) -> FieldChange:
    return (
        _replace_values(change, MASK, MASK)
        if change.path.startswith(("data", "stringData"))
        else _redact_change(change)
    )


def _redact_for_display(change: FieldChange) -> Iterator[FieldChange]:
    """Redact a change for display. For a file in a ConfigMap, keep only the lines that differ."""
    parent, key = _split_last_step(change.path)
    if parent == "data" and are_multiline_texts(change.before, change.after) and not is_secret_name(key):
        before, after = (None if side is None else str(side) for side in (change.before, change.after))
        yield from diff_text_lines(change.path, before, after)
    else:
        yield _redact_change(change)


def _redact_change(change: FieldChange) -> FieldChange:
    return _replace_values(
        change, _redact_at_path(change.path, change.before), _redact_at_path(change.path, change.after)
    )


def _replace_values(change: FieldChange, before: JsonValue, after: JsonValue) -> FieldChange:
    """Replace a change's values with redacted ones, and mark them if they now look equal."""
    if before == after and isinstance(before, str) and None not in (change.before, change.after):
        before, after = f"{before} (before)", f"{after} (after)"
    return FieldChange(change.path, None if change.before is None else before, None if change.after is None else after)


def _redact_at_path(path: str, value: JsonValue) -> JsonValue:
    """Redact a value according to its path, such as `value` under `[name=DB_PASSWORD]`."""
    *above, last = split_path(path) or [""]
    if isinstance(last, tuple):
        return redact_json(value)
    siblings = dict([above[-1]]) if above and isinstance(above[-1], tuple) else {}
    return redact_object({**siblings, last: value}).get(last, MASK)


def _render_field(key: str, value: JsonValue) -> Iterator[str]:
    if value is not None:
        yield from _render_yaml_item(f"{key}:", value, 1)


def _render_yaml_item(head: str, value: JsonValue, indent: int) -> Iterator[str]:
    if _is_empty(value) or not isinstance(value, Mapping | Sequence) or isinstance(value, str):
        yield f"{head} {_format_scalar(value)}"
        return
    yield head
    yield from render_yaml_lines(value, indent)


def _format_scalar(value: JsonValue) -> str:
    if isinstance(value, str) and _PLAIN.fullmatch(value) and value.lower() not in _SPECIAL:
        return value
    return json.dumps(value, ensure_ascii=False)
