"""Select objects by their app or their labels: for routes, ignored rules and hold times."""

from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta
from typing import Final

from bot.core.objects.label_selectors import parse_selector_text
from bot.core.text.tokenizer import quote


@dataclass(frozen=True, slots=True)
class Tags:
    """What an object can be selected by: the `names` of it and of its app, and its labels."""

    names: tuple[str, ...]
    labels: Mapping[str, str]


@dataclass(frozen=True, slots=True)
class Selection:
    """The objects of an app that match a label selector. What is left empty selects everything."""

    app: str = ""
    selector: str = ""

    def __bool__(self) -> bool:
        return bool(self.app or self.selector)

    def matches(self, tags: Tags) -> bool:
        """Tell whether an object with these tags is selected."""
        requirements = parse_selector_text(self.selector) if self.selector else ()
        return self.app in ("", *tags.names) and all(requirement.matches(tags.labels) for requirement in requirements)

    def describe(self, place: object) -> str:
        """Say what is selected at a place: `dev/shop`, `myapp in dev/shop`, `dev/shop with the label team=a`."""
        label = "labels" if "," in self.selector else "label"
        app = f"{self.app} in " if self.app else ""
        return f"{app}{place}{f' with the {label} `{self.selector}`' if self.selector else ''}"

    @property
    def options(self) -> str:
        """The options that say it in a command line."""
        return f"{f' --for {self.app}' if self.app else ''}{f' -l {quote(self.selector)}' if self.selector else ''}"


EVERYTHING: Final = Selection()


@dataclass(frozen=True, slots=True)
class HoldRule:
    """How long a problem of these rules must last before it counts. Clusters and namespaces may be patterns."""

    rules: tuple[str, ...]
    length: timedelta
    clusters: tuple[str, ...] = ("*",)
    namespaces: tuple[str, ...] = ("*",)
    selection: Selection = EVERYTHING
