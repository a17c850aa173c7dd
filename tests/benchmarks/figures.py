"""One measured figure beside its budget, and the table of them."""

import statistics
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from enum import Enum


class Unit(Enum):
    """How a number is written: seconds or milliseconds, kilobytes (2^10 bytes), megabytes (2^20), ratios."""

    SECONDS = "{:.2f} s"
    MILLISECONDS = "{:.1f} ms"
    MEGABYTES = "{:.0f} MB"
    KILOBYTES = "{:.0f} kB"
    RATIO = "{:.3f}"
    COUNT = "{:.0f}"

    def show(self, number: float) -> str:
        return self.value.format(number * 1000 if self is Unit.MILLISECONDS else number)


@dataclass(frozen=True, slots=True)
class Figure:
    """A row of the table. `budget` None where the design sets none, `measured` None where there is nothing yet.

    `detail` are the numbers behind the figure; `note` explains it below the table, whether it holds or not.
    """

    what: str
    unit: Unit
    measured: float | None
    budget: float | None
    detail: str = ""
    note: str = ""

    @property
    def verdict(self) -> str:
        if self.measured is None:
            return "not measured"
        if self.budget is None:
            return ""
        return "ok" if self.measured <= self.budget else "**missed**"

    @property
    def cells(self) -> tuple[str, ...]:
        budget = "" if self.budget is None else f"≤ {self.unit.show(self.budget)}"
        measured = "" if self.measured is None else self.unit.show(self.measured)
        return self.what, budget, measured, self.verdict, self.detail


def compute_percentile(values: Sequence[float], percent: int) -> float:
    """The smallest value that is not exceeded by `percent` of them (nearest rank)."""
    ordered = sorted(values)
    return ordered[min(len(ordered) - 1, -(-len(ordered) * percent // 100) - 1)]


def format_spread(values: Sequence[float], unit: Unit) -> str:
    """Median and worst, for the detail column."""
    return f"median {unit.show(statistics.median(values))}, worst {unit.show(max(values))}"


def print_progress(line: str) -> None:
    print(line, file=sys.stderr, flush=True)  # noqa: T201 - a program that prints


def format_markdown_table(head: Sequence[str], rows: Iterable[Sequence[str]]) -> str:
    return "\n".join(f"| {' | '.join(row)} |" for row in (head, ["---"] * len(head), *rows))


def format_report(figures: Sequence[Figure]) -> str:
    """Return the table, then the notes that it refers to."""
    notes = list(dict.fromkeys(figure.note for figure in figures if figure.note))
    marks = {note: f" ({number})" for number, note in enumerate(notes, 1)}
    rows = [(figure.what + marks.get(figure.note, ""), *figure.cells[1:]) for figure in figures]
    below = "\n".join(f"{number}. {note}" for number, note in enumerate(notes, 1))
    return f"{format_markdown_table(('what', 'budget', 'measured', '', 'detail'), rows)}\n\n{below}".rstrip()
