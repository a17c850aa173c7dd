"""What is wrong with a policy's file: each problem with its line, all of them in one error."""

from collections.abc import Iterable
from dataclasses import dataclass

from bot.core.errors import SteersmanError

_MAX_LISTED = 20


@dataclass(frozen=True, slots=True, order=True)
class PolicyProblem:
    """One thing that is wrong. `line` counts from 1; 0 where no line is to blame."""

    line: int
    message: str

    def __str__(self) -> str:
        return f"line {self.line}: {self.message}" if self.line else self.message


class BadPolicy(SteersmanError):
    """The file is refused as a whole; `problems` are sorted by line, and the message has the first of them."""

    def __init__(self, problems: Iterable[PolicyProblem]) -> None:
        self.problems = tuple(sorted(set(problems)))
        lines = [f"  {problem}" for problem in self.problems[:_MAX_LISTED]]
        more = [f"  and {len(self.problems) - _MAX_LISTED} more"] if len(self.problems) > _MAX_LISTED else []
        super().__init__("\n".join(["The policy is refused.", *lines, *more]))
