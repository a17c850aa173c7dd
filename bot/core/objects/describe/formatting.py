"""Parts of an object on one line: selectors, maps, long lists, seconds."""

from collections.abc import Iterable, Mapping, Sequence

from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_strings, get_text

_MOST = 30


def flatten_fields(value: Json, prefix: str = "") -> str:
    """Every scalar of an object in one line: `runAsUser 1000 · capabilities.drop ALL`."""
    return " · ".join(_flatten(value, prefix))


def _flatten(value: Json, prefix: str) -> Iterable[str]:
    for key, item in value.items():
        if isinstance(item, Mapping):
            yield from _flatten(item, f"{prefix}{key}.")
        elif isinstance(item, Sequence) and not isinstance(item, str):
            yield f"{prefix}{key} {', '.join(get_strings(item) or (f'{len(item)} items',))}"
        else:
            yield f"{prefix}{key} {get_text(item)}"


def join_lines(lines: Iterable[str]) -> str:
    """Join the first `_MOST` lines, and count the rest."""
    all_lines = list(lines)
    return "\n".join(
        all_lines if len(all_lines) <= _MOST else [*all_lines[:_MOST], f"… and {len(all_lines) - _MOST} more"]
    )


def format_pairs(value: Json) -> str:
    """A map of strings, a line each: `key=value`."""
    return join_lines(f"{key}={get_text(item)}" for key, item in value.items())


def format_selector(value: Json) -> str:
    """A label selector object as kubectl writes it: `app=web,tier in (a, b),!legacy`. Empty for one without terms."""
    labels = [f"{key}={get_text(item)}" for key, item in get_mapping(value, "matchLabels").items()]
    return ",".join([*labels, *(format_expression(item) for item in get_items(value, "matchExpressions"))])


def format_expression(item: Json) -> str:
    """One requirement of a label or node selector: `app in (web)`, `disk`, `!disk`, `cores Gt 4`."""
    key, values = get_text(item, "key"), ", ".join(get_strings(item, "values"))
    match get_text(item, "operator"):
        case "Exists":
            return key
        case "DoesNotExist":
            return f"!{key}"
        case "In":
            return f"{key} in ({values})"
        case "NotIn":
            return f"{key} not in ({values})"
        case operator:
            return f"{key} {operator} {values}"


def format_seconds_field(value: JsonValue, path: str) -> str:
    """A number of seconds with its unit, empty where there is none."""
    amount = get_text(value, path)
    return f"{amount} s" if amount else ""
