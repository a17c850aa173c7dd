"""Exemptions: a finding of one workload that does not count until a day, for a reason. Annotations keep them."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from datetime import date
from typing import Final, Self

from bot.core.pod import IGNORE_ANNOTATION

_PREFIX: Final = "exempt.steersman.dev/"


@dataclass(frozen=True, slots=True)
class Exemption:
    """A finding that does not count up to a day (UTC), which is the last one."""

    until: date
    reason: str

    @classmethod
    def parse(cls, annotation: str) -> Self:
        """Read `2027-01-31 reason`. Raises ValueError."""
        day, _, reason = annotation.strip().partition(" ")
        return cls(date.fromisoformat(day), reason.strip())

    def __str__(self) -> str:
        return f"{self.until} {self.reason}"


def build_exemption_key(check: str) -> str:
    """Return the name of the annotation that exempts a workload from a check."""
    return f"{_PREFIX}{check}"


def parse_exemptions(annotations: Mapping[str, str]) -> Mapping[str, Exemption]:
    """Return the exemptions of a workload by their checks, also those that are over."""
    return dict(_iter_exemptions(annotations))


def parse_ignored_checks(annotations: Mapping[str, str]) -> frozenset[str]:
    """Return the checks that `steersman.dev/ignore` names."""
    return frozenset(annotations.get(IGNORE_ANNOTATION, "").replace(",", " ").split())


def _iter_exemptions(annotations: Mapping[str, str]) -> Iterator[tuple[str, Exemption]]:
    for key, value in annotations.items():
        if key.startswith(_PREFIX):
            try:
                yield key.removeprefix(_PREFIX), Exemption.parse(value)
            except ValueError:  # written by hand, without a day: the finding counts
                continue
