"""Turn pydantic's errors about a policy file into plain messages with line numbers."""

from collections.abc import Iterator, Mapping
from typing import Any, Final, TypeAlias

from pydantic import BaseModel, ValidationError
from pydantic_core import ErrorDetails

from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names
from bot.policyfile.problem import PolicyProblem
from bot.policyfile.yaml_reader import Path, YamlDocument

_Schema: TypeAlias = Mapping[str, Any]  # JSON, as pydantic makes it
_MESSAGES: Final[Mapping[str, str]] = {
    "missing": "is missing",
    "string_type": "must be text; put it in quotes",
    "too_short": "must not be empty",
    "tuple_type": "must be a list",
    "dict_type": "must be a mapping of keys to values",
    "mapping_type": "must be a mapping of keys to values",
    "model_type": "must be a mapping of keys to values",
    "model_attributes_type": "must be a mapping of keys to values",
    "string_too_long": "is too long",
    "int_type": "must be a whole number",
    "time_delta_type": "must be a time such as 30m, 2h or 1d",
}


def translate_errors(error: ValidationError, model: type[BaseModel], document: YamlDocument) -> Iterator[PolicyProblem]:
    """Each complaint as a sentence that begins with the key, on the line where the key stands."""
    schema = model.model_json_schema()
    for detail in error.errors(include_url=False, include_context=True):
        path: Path = tuple(step for step in detail["loc"] if step != "[key]")
        if detail["type"] == "missing":
            yield PolicyProblem(document.find_line(path[:-1]), f"{_format_path(path)} is missing")
        elif detail["type"] == "extra_forbidden":
            yield PolicyProblem(
                document.find_line(path), f"{_format_path(path)} is not a key here. {_suggest_keys(path, schema)}"
            )
        else:
            yield PolicyProblem(document.find_line(path), f"{_format_path(path)} {_describe_error(detail)}")


def _describe_error(detail: ErrorDetails) -> str:
    kind, context = detail["type"], detail.get("ctx", {})
    match kind:
        case "value_error":
            return str(context["error"])
        case "literal_error" | "enum":
            return f"must be {context['expected']}"
        case "greater_than_equal":
            return f"must be {context['ge']} or more"
        case "less_than_equal":
            return f"must be {context['le']} or less"
        case _:
            return _MESSAGES.get(kind, f"is wrong: {detail['msg'].lower()}")


def _format_path(path: Path) -> str:
    """`grants[2].role` for a path; the file itself without one."""
    formatted = ""
    for step in path:
        formatted += f"[{step + 1}]" if isinstance(step, int) else f"{'.' if formatted else ''}{step}"
    return f"`{formatted}`" if formatted else "the policy"


def _suggest_keys(path: Path, schema: _Schema) -> str:
    allowed = _list_allowed_keys(schema, path[:-1])
    near = find_nearest(str(path[-1]), allowed, limit=1)
    return format_did_you_mean(near) or f"There are {join_names(allowed)}."


def _list_allowed_keys(schema: _Schema, path: Path) -> tuple[str, ...]:
    """The keys that may stand at a path: by the schema, which knows what is in mappings and lists."""
    node = schema
    for step in path:
        inside = node.get("properties", {})
        node = inside[step] if step in inside else node.get("items") or node.get("additionalProperties", {})
        node = next((option for option in node.get("anyOf", ()) if "$ref" in option or "items" in option), node)
        if "$ref" in node:
            node = schema["$defs"][node["$ref"].rpartition("/")[2]]
    return tuple(node.get("properties", {}))
