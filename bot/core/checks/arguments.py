"""The arguments of `check fix`, which may name the finding before the app."""

from collections.abc import Sequence
from typing import Annotated

from pydantic import model_validator

from bot.core.args import AppRef, Arg, ChangeArgs, Label, Opt, PlaceArgs
from bot.core.checks.fix_values import FIX_VALUES
from bot.core.checks.fixes import FIXABLE


class CheckFixArgs(ChangeArgs, PlaceArgs):
    """Fix what `check` found, where a safe change exists."""

    app: Annotated[AppRef | None, Arg(help="the app; without one, those with a fix are offered")] = None
    checks: Annotated[tuple[str, ...], Arg(help="only these findings, such as `seccomp`", metavar="check")] = ()
    value: Annotated[str, Opt(help="what one finding needs, such as `256Mi` for `memory-limit`")] = ""
    container: Annotated[Label | None, Opt("-c", help="which container gets the value")] = None

    @model_validator(mode="before")
    @classmethod
    def _parse_finding_first(cls, values: dict[str, Sequence[str]]) -> object:
        """Read `check fix seccomp` and `check fix seccomp myapp` too."""
        words, fixable_checks = [values.get("app"), *values.get("checks", ())], FIXABLE | FIX_VALUES.keys()
        if words[0] not in fixable_checks:
            return values
        app = next((word for word in words if word not in fixable_checks), None)
        return {**values, "app": app, "checks": [word for word in words if word != app]}
