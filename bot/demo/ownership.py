"""Who owns which field after a write, and server-side apply built on it (KEP-555)."""

from __future__ import annotations

from collections import Counter
from dataclasses import replace
from typing import Any

import msgspec

from bot.demo.field_sets import Fields, Path, encoded, is_leaf, item_step, managers_of, said_by, to_tree, with_managers
from bot.demo.field_sets import Manager as Manager  # a writer names itself to both functions here
from bot.demo.objects import Json, copied, name_of, namespace_of
from bot.demo.schema import ANY, ListOf, MapOf, Scalar, Shape, Struct, empty, member, types
from bot.demo.status import BadRequest, Cause, Conflict, Unexplained

_LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration"


def record_update(kind: str, old: Json | None, new: Json, by: Manager) -> Json:
    """Return ``new`` with the fields that differ from ``old`` owned by ``by`` and by nobody else."""
    now = said_by(kind, new)
    said = frozenset(now.values)
    changed = now.changed_from(said_by(kind, {"metadata": {}, **empty(kind)} if old is None else old))
    managers = managers_of(new if old is None else old)
    mine = next((manager for manager in managers if manager.is_same(by)), None)
    others = [
        replace(manager, fields=(manager.fields - changed) & said) for manager in managers if not manager.is_same(by)
    ]
    kept = frozenset() if mine is None else mine.fields & said
    time = by.time if mine is None or changed else mine.time
    return with_managers(new, [*others, replace(by, fields=kept | changed, time=time)])


def apply(kind: str, resource: str, live: Json | None, config: Json, by: Manager, *, force: bool) -> Json:
    """Return the object after a server-side apply, managedFields included.

    Raises Conflict (409) with a cause for each field that another manager owns with another value, unless ``force``.
    """
    recorded = _read_last_applied(live) if by.name == "kubectl" else None
    said = said_by(kind, config)
    wanted = said.fields
    managers = [] if live is None else managers_of(live)
    others = [manager for manager in managers if not manager.is_same(by)]
    base: Json = {"metadata": {}} if live is None else live
    if live is not None:
        contested = sorted(said.differing(said_by(kind, live)))
        clashes = [(manager, path) for manager in others for path in contested if path in manager.fields]
        if recorded:  # kubectl may change what its client-side apply has set (lastappliedmanager.go)
            last = said_by(kind, recorded)
            intact = last.fields - last.differing(said_by(kind, live))
            clashes = [(manager, path) for manager, path in clashes if path not in intact]
        if clashes and not force:
            raise _conflict(resource, config, clashes)
        others = [replace(manager, fields=manager.fields - frozenset(contested)) for manager in others]
    mine = next((manager for manager in managers if manager.is_same(by)), None)
    dropped = frozenset() if mine is None else mine.fields - wanted
    merged = _merge(Struct(kind), base, config)
    held = _held(wanted.union(*(manager.fields for manager in others)))
    if gone := (dropped | _structures(kind, dropped)) - held:
        merged = _without(Struct(kind), merged, to_tree(gone))
    if recorded:  # so that a client-side apply still works (lastappliedupdater.go)
        annotations = {**merged["metadata"].get("annotations", {}), _LAST_APPLIED: encoded(config) + "\n"}
        merged = {**merged, "metadata": {**merged["metadata"], "annotations": annotations}}
    time = by.time if mine is None or mine.fields != wanted else mine.time
    return with_managers(merged, [*others, replace(by, fields=wanted, time=time)])


def _read_last_applied(live: Json | None) -> Json | None:
    try:
        return msgspec.json.decode((live or {})["metadata"]["annotations"][_LAST_APPLIED], type=dict[str, Any])
    except (KeyError, msgspec.DecodeError):
        return None


def _held(owned: Fields) -> set[Path]:
    """Return what stays because a manager owns fields of it: these fields, and the fields that hold them.

    An item of a list is no field: it goes with its owner, also when another manager has changed a part of it.
    """
    inside = {path[:length] for path in owned for length in range(1, len(path)) if path[length - 1].startswith("f:")}
    return inside | owned


def _structures(kind: str, fields: Fields) -> set[Path]:
    """Return the structures around these fields. Removing the last owned field also removes the defaults beside it."""
    found = set()
    for path in fields:
        shape: Shape = Struct(kind)
        for length, step in enumerate(path[:-1], 1):
            inner = member(shape, step[2:]) if step.startswith("f:") else None
            if length > 1 and isinstance(shape, Struct) and isinstance(inner, Struct):
                found.add(path[:length])
            shape = inner or (shape.item if isinstance(shape, ListOf) else ANY)
    return found


def check_applied(kind: str, config: Json, api_version: str) -> None:
    """Refuse an applied configuration whose fields or types are not those of its kind.

    Raises Unexplained (500) in the words of structured merge, and BadRequest.
    """
    problems = _problems(Struct(kind), config, "")
    if problems:
        told = problems[0] if len(problems) == 1 else "errors:\n  " + "\n  ".join(problems)
        raise Unexplained(f"failed to create typed patch object ({called(config, kind, api_version)}): {told}")
    if config.get("metadata", {}).get("managedFields"):
        raise BadRequest("metadata.managedFields must be nil")


def called(obj: Json, kind: str, api_version: str) -> str:
    """Return how an error of server-side apply names an object."""
    version = api_version if "/" in api_version else f"/{api_version}"
    name = "/".join(filter(None, (namespace_of(obj), name_of(obj))))
    return f"{name}; {version}, Kind={kind}"


_TYPES = {"str": (str, "string"), "bool": (bool, "boolean"), "bytes": (str, "string")}
_GO = {str: "string", bool: "bool", dict: "map", list: "list"}


def _problems(shape: Shape, value: Any, path: str) -> list[str]:
    match shape:
        case Scalar("int" | "long" | "num"):
            is_number = isinstance(value, int | float) and not isinstance(value, bool)
            return [] if is_number else [f"{path}: expected numeric (int or float), got {_GO.get(type(value), 'nil')}"]
        case Scalar(kind) if kind in _TYPES and value is not None:
            wanted, name = _TYPES[kind]
            seen = f"value.valueUnstructured{{Value:{value}}}" if name == "string" else f"{{{value}}}"
            return [] if isinstance(value, wanted) else [f"{path}: expected {name}, got &{seen}"]
        case Struct() | MapOf() if isinstance(value, dict):
            known = types()[shape.name].fields if isinstance(shape, Struct) else None
            found = []
            for key, item in value.items():
                if known is not None and key not in known:
                    found.append(f"{path}.{key}: field not declared in schema")
                elif item is not None:
                    found += _problems(member(shape, key) or ANY, item, f"{path}.{key}")
            return found
        case ListOf() if isinstance(value, list):
            return _list_problems(shape, value, path)
        case Struct() | MapOf() | ListOf() if value is not None:
            return [f"{path}: expected {'list' if isinstance(shape, ListOf) else 'map'}, got &{{{value}}}"]
        case _:
            return []


def _list_problems(shape: ListOf, value: list[Any], path: str) -> list[str]:
    names = [_readable(shape, item, index) for index, item in enumerate(value)]
    if shape.keys:
        twice = [name for name, count in Counter(names).items() if count > 1]
        if twice:
            return [f"{path}: duplicate entries for key {name}" for name in twice]
    return [text for item, name in zip(value, names, strict=True) for text in _problems(shape.item, item, path + name)]


def _readable(shape: ListOf, item: Any, index: int) -> str:
    if shape.keys and isinstance(item, dict):
        step = msgspec.json.decode(item_step(shape, item)[2:].encode(), type=dict[str, Any])
        return "[" + ",".join(f"{key}={encoded(value)}" for key, value in step.items()) + "]"
    return f"[{index}]"


def _merge(shape: Shape, live: Any, config: Any) -> Any:
    if is_leaf(shape, config) or type(live) is not type(config):
        return copied(config)
    if isinstance(config, dict):
        merged = dict(live)
        for key, value in config.items():
            merged[key] = _merge(member(shape, key) or ANY, live[key], value) if key in live else copied(value)
        return merged
    if not isinstance(shape, ListOf):
        return copied(config)
    theirs = {item_step(shape, item): item for item in live}
    ours = {item_step(shape, item): item for item in config}
    # Applied items come in their applied order; the others keep their place between them (visitListItems).
    waiting = {step: _merge(shape.item, theirs.get(step), item) for step, item in ours.items()}
    woven = []
    for item in live:
        step = item_step(shape, item)
        if step not in ours:
            woven.append(copied(item))
        elif step == next((name for name in waiting if name in theirs), None):
            woven += [waiting.pop(name) for name in list(waiting)[: list(waiting).index(step) + 1]]
    return [*woven, *waiting.values()]


def _without(shape: Shape, value: Any, gone: Json) -> Any:
    """Return the value without the fields of a FieldsV1 tree. A field that is itself listed is removed whole."""
    if isinstance(value, dict):
        kept = {}
        for key, item in value.items():
            inner = gone.get(f"f:{key}")
            if inner is None:
                kept[key] = item
            elif not _is_whole(inner):
                kept[key] = _without(member(shape, key) or ANY, item, inner)
        return kept
    if isinstance(shape, ListOf) and isinstance(value, list):
        steps = [gone.get(item_step(shape, item)) for item in value]
        return [
            item if inner is None else _without(shape.item, item, inner)
            for item, inner in zip(value, steps, strict=True)
            if inner is None or not _is_whole(inner)
        ]
    return value


def _is_whole(tree: Json) -> bool:
    return not tree or "." in tree


def _conflict(resource: str, config: Json, clashes: list[tuple[Manager, Path]]) -> Conflict:
    causes = [Cause(_dotted(path), "FieldManagerConflict", _said(manager)) for manager, path in clashes]
    if len(causes) == 1:
        told = f"conflict {causes[0].message.removeprefix('conflict ')}: {causes[0].field}"
    else:
        by_manager: dict[str, list[str]] = {}
        for cause in causes:
            by_manager.setdefault(cause.message.removeprefix("conflict "), []).append(cause.field)
        told = "conflicts " + "\nconflicts ".join(
            f"{who}:\n" + "\n".join(f"- {where}" for where in fields) for who, fields in by_manager.items()
        )
    count = f"{len(causes)} conflict{'' if len(causes) == 1 else 's'}"
    return Conflict(
        f"Apply failed with {count}: {told}", resource=resource, name=config["metadata"].get("name", ""), causes=causes
    )


def _said(manager: Manager) -> str:
    through = f' with subresource "{manager.subresource}"' if manager.subresource else ""
    using = f" using {manager.api_version}" if manager.operation == "Update" else ""
    return f'conflict with "{manager.name}"{through}{using}'


def _dotted(path: Path) -> str:
    text = ""
    for step in path:
        mark, _, rest = step.partition(":")
        if mark == "f":
            text += f".{rest}"
        elif mark == "k":
            keys = msgspec.json.decode(rest.encode(), type=dict[str, Any])
            text += "[" + ",".join(f"{key}={encoded(value)}" for key, value in keys.items()) + "]"
        else:
            text += f"[={rest}]"
    return text
