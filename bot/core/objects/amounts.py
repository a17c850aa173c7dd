"""Ask about a quantity that is almost surely a mistake: `512m` of memory is half a byte."""

import re
from collections.abc import Callable
from typing import Final

from bot.core.errors import Ambiguous, Choice
from bot.core.objects.quantity import parse_quantity

_AMOUNT: Final = re.compile(r"([0-9]{1,30}(?:\.[0-9]{1,9})?|\.[0-9]{1,9})([A-Za-z]{0,3})")
_BYTE_UNIT: Final = re.compile(r"([mgt])i?b?", re.IGNORECASE)
_FEWEST_BYTES: Final = 2**20
_MOST_CORES: Final = 50
_FEWEST_MEBIBYTES: Final = 32  # a smaller number without a unit is meant as Gi


def check_amount(resource: str, typed: str, line: Callable[[str], str]) -> None:
    """Raise Ambiguous for an amount of `cpu`, `memory` or storage whose unit is missing or mistaken.

    `line` returns the same command with another amount, for the buttons. Text that is no amount at all passes.
    """
    match = _AMOUNT.fullmatch(typed)
    if match is None or not float(match[1]):
        return
    number, unit = match.groups()
    meaning, suggestions = (
        _suggest_cpu_amounts(number, unit) if resource == "cpu" else _suggest_byte_amounts(resource, number, unit)
    )
    if suggestions:
        raise Ambiguous(
            f"`{typed}` of {resource} {meaning}.",
            hint=f"Did you mean `{suggestions[0]}`? Nothing was changed.",
            choices=[Choice(f"Use {amount}", line(amount)) for amount in suggestions],
        )


def _suggest_cpu_amounts(number: str, unit: str) -> tuple[str, tuple[str, ...]]:
    """Return what the amount means, and the amounts that may be meant instead; none if it is plausible."""
    if unit == "m" and float(number) < 1:
        return "is less than a thousandth of a core", (number,)
    if not unit and float(number) >= _MOST_CORES:
        return f"is {number} cores", (f"{number}m", f"{parse_quantity(number) * 1000 // 1}m")
    if size := _BYTE_UNIT.fullmatch(unit) if unit != "m" else None:
        return "has a unit of memory", (f"{number}m" if size[1] in "mM" else number,)
    return "", ()


def _suggest_byte_amounts(resource: str, number: str, unit: str) -> tuple[str, tuple[str, ...]]:
    """Return what the amount means, and the amounts that may be meant instead; none if it is plausible."""
    size = _BYTE_UNIT.fullmatch(unit)
    try:
        count = parse_quantity(number + unit)
    except ValueError:
        return "has a unit that Kubernetes does not know", (f"{number}{size[1].upper()}i",) if size else ()
    if count >= _FEWEST_BYTES:
        return "", ()
    large = not size and (resource == "storage" or float(number) < _FEWEST_MEBIBYTES)
    larger = "Gi" if large or unit in ("M", "Mi") else "Mi"
    return f"is {float(count):,.10g} bytes", (number + larger,)
