"""Label selectors of manifests and of command lines, and whether labels meet them; pure."""

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Final

from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text

_VALUE: Final = r"[A-Za-z0-9](?:[-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
_KEY: Final = rf"(?:[a-z0-9](?:[-a-z0-9.]{{0,251}}[a-z0-9])?/)?{_VALUE}"
_TERM: Final = re.compile(
    rf"(?P<absent>!)? *(?P<key>{_KEY})(?(absent)|(?: *(?P<sign>==?|!=) *(?P<value>{_VALUE})?"
    rf"| +(?P<word>in|notin) *\( *(?P<values>{_VALUE}(?: *, *{_VALUE})*) *\))?)"
)
_TERM_SEPARATOR: Final = re.compile(r",(?![^(]*\))")


@dataclass(frozen=True, slots=True)
class Requirement:
    """A term of a label selector."""

    key: str
    operator: str
    values: frozenset[str]

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Tell whether labels meet it (metav1.LabelSelectorRequirement). An operator that is not known matches none."""
        match self.operator:
            case "In":
                return labels.get(self.key) in self.values
            case "NotIn":
                return labels.get(self.key) not in self.values
            case "Exists":
                return self.key in labels
            case "DoesNotExist":
                return self.key not in labels
            case _:
                return False


def parse_requirements(selector: Json) -> tuple[Requirement, ...]:
    """Return the terms of a label selector (metav1.LabelSelector). An empty one has none, and so selects all."""
    return (
        *(
            Requirement(key, "In", frozenset({get_text(value)}))
            for key, value in get_mapping(selector, "matchLabels").items()
        ),
        *(
            Requirement(get_text(item, "key"), get_text(item, "operator"), frozenset(get_strings(item, "values")))
            for item in get_items(selector, "matchExpressions")
        ),
    )


def parse_selector_text(text: str) -> tuple[Requirement, ...]:
    """Return the terms of a selector as kubectl takes it: `team=a,tier!=cache`, `team in (a,b)`, `team`, `!team`.

    Raises ValueError, finishing a sentence that begins with "it".
    """
    return tuple(_parse_term(term.strip()) for term in _TERM_SEPARATOR.split(text))


def _parse_term(term: str) -> Requirement:
    if (match := _TERM.fullmatch(term)) is None:
        raise ValueError("is not a label selector such as `team=payments` or `team=payments,tier!=cache`")
    if not match["sign"] and not match["word"]:
        return Requirement(match["key"], "DoesNotExist" if match["absent"] else "Exists", frozenset())
    values = frozenset(value.strip() for value in (match["values"] or match["value"] or "").split(","))
    return Requirement(match["key"], "NotIn" if match["sign"] == "!=" or match["word"] == "notin" else "In", values)
