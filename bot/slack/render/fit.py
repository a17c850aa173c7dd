"""Fit content into Slack's size limits: truncate text, shrink parts, and share a message's space."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass
from functools import cached_property
from typing import Final

from bot.core.json_values import Json
from bot.core.text.sanitize import sanitize, to_one_line
from bot.slack.render.limits import measure_block, measure_json

_TRIES: Final = 12
_QUOTES: Final = 2


@dataclass(frozen=True)
class FittedBlocks:
    """The blocks of something, and whether they show all of it."""

    blocks: Sequence[Json]
    complete: bool = True

    @cached_property
    def byte_size(self) -> int:
        return sum(map(measure_block, self.blocks))


def fit_blocks(build: Callable[[int], FittedBlocks], budget: int) -> FittedBlocks:
    """Call `build` with ever smaller text budgets until its blocks take at most `budget` bytes."""
    size = budget
    for _ in range(_TRIES):
        if size <= 0:
            break
        fitted = build(size)
        if (byte_size := fitted.byte_size) <= budget:
            return fitted
        size = min(size * budget // byte_size, size - 16)
    return FittedBlocks((), complete=False)


def shorten_line(text: str, limit: int) -> str:
    """One line of readable words, at most `limit` characters; of a long text no more is looked at than is needed."""
    return to_one_line(text[: 4 * limit], limit)


def clip_to_bytes(text: str, size: int) -> tuple[str, bool]:
    """Truncate text to `size` bytes of JSON. Also return whether it is complete."""
    prefix = _take_prefix(text, size)
    return (
        (prefix, True)
        if len(text) <= size and prefix == sanitize(text)
        else (f"{_take_prefix(text, size - 3)}…", False)
    )


def cut_middle(text: str, size: int) -> tuple[str, bool]:
    """Fit lines into `size` bytes of JSON, keeping twice as much tail as head. Also return whether all fit.

    A manifest says the most at its beginning, a log at its end.
    """
    if len(text) <= size and measure_json(clean_text := sanitize(text)) - _QUOTES <= size:
        return clean_text, True
    # Room for the words in between, and a thirtieth for the rest of the message: then a long text is cut only once.
    budget = max(size - 40 - size // 30, 0)
    head = _take_prefix(text, budget // 3)
    head = head.rpartition("\n")[0] or head
    tail = _take_prefix(text[::-1], budget - budget // 3)[::-1]
    tail = tail.partition("\n")[2] or tail
    omitted_lines = text.count("\n") - head.count("\n") - tail.count("\n") - 1
    omitted_text = f"{omitted_lines} line{'' if omitted_lines == 1 else 's'}" if omitted_lines > 0 else "the middle"
    return f"{head}\n⋯ {omitted_text} left out ⋯\n{tail}", False


def split_budget(demands: Sequence[int], budget: int) -> tuple[int, ...]:
    """Share a budget fairly: small demands are met in full, and the others get equal parts."""
    shares = [0] * len(demands)
    for rank, index in enumerate(sorted(range(len(demands)), key=lambda index: demands[index])):
        shares[index] = min(demands[index], budget // (len(demands) - rank))
        budget -= shares[index]
    return tuple(shares)


def _take_prefix(text: str, size: int) -> str:
    prefix = sanitize(text[: max(size, 0)])
    while prefix and (byte_size := measure_json(prefix) - _QUOTES) > size:
        prefix = prefix[: max(len(prefix) * size // byte_size - 1, 0)]
    return prefix
