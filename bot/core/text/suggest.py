"""The nearest real names to a mistyped one: one rule for commands, options, apps, namespaces and containers."""

import re
from collections.abc import Iterable, Sequence
from typing import Final

from rapidfuzz import fuzz, process

_MIN_SCORE: Final = 73.0  # below this, five-letter names that share two letters would match
_QUOTED_NAME: Final = re.compile("`([^`]+)`")
_MAX_SCORE_GAP: Final = 12.0  # drop names that score this much below the best one


def find_nearest(word: str, names: Iterable[str], limit: int = 3) -> tuple[str, ...]:
    """Up to `limit` of the names, best first; none where nothing is near.

    Typos match, and so do parts of a name: `pay` finds `payments`.
    """
    matches = process.extract(
        word.lower(), sorted(set(names) - {word}), scorer=fuzz.WRatio, score_cutoff=_MIN_SCORE, limit=limit
    )
    return tuple(name for name, score, _ in matches if score >= matches[0][1] - _MAX_SCORE_GAP)


def format_did_you_mean(names: Sequence[str]) -> str:
    """The question to ask with the nearest names; empty without any."""
    return f"Did you mean {join_names(names, 'or')}?" if names else ""


def parse_suggested_names(hint: str) -> tuple[str, ...]:
    """The names that `format_did_you_mean` asks about in a hint."""
    _, marker, names = hint.partition("Did you mean `")
    return tuple(_QUOTED_NAME.findall(f"`{names.partition('?')[0]}")) if marker else ()


def join_names(names: Sequence[str], conjunction: str = "and") -> str:
    """Names in words: a, b and c, each in backticks."""
    quoted = [f"`{name}`" for name in names]
    return f" {conjunction} ".join([", ".join(quoted[:-1]), quoted[-1]] if len(quoted) > 1 else quoted)
