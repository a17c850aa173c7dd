"""Label selectors of manifests, and whether labels meet them; pure."""

from collections.abc import Mapping
from dataclasses import dataclass

from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text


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
