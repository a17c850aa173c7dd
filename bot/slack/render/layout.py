"""Lay out a reply's blocks within Slack's limits: choose the native table, truncate, and note what was cut."""

from collections.abc import Sequence
from typing import Final

from bot.core.json_values import Json
from bot.core.reply import Buttons, Mention, Part, Reply, Table
from bot.slack.render import limits
from bot.slack.render.blocks import build_quote, build_rich_text, build_text_elements
from bot.slack.render.fit import FittedBlocks, fit_blocks, split_budget
from bot.slack.render.level import Level
from bot.slack.render.parts import render_headline, render_part
from bot.slack.render.tables import is_list

_NOTICE_BYTES: Final = 300  # bytes kept for the line that says something was cut
_MAX_STYLED_LINES: Final = (
    55  # a style costs each line of a list 85 bytes: with more lines, as in `help`, it would be cut
)
_RESERVED_BLOCKS: Final = 3  # the headline, that line, and the one below a table


def lay_out_reply(
    reply: Reply, level: Level, notice: str, *, max_blocks: int = limits.MESSAGE_BLOCKS, first_button: int = 0
) -> tuple[tuple[Json, ...], bool]:
    """A reply's blocks, and whether they are complete: at most `max_blocks` (6 or more), of `limits.MESSAGE` bytes.

    Where they are not all, `notice` says so. `first_button` is the number of the first button.
    """
    parts = _limit_parts(reply.parts, max_blocks - _RESERVED_BLOCKS)
    head = fit_blocks(lambda size: render_headline(reply, size), limits.MESSAGE // 4)
    fitted_parts = _fit_parts(parts, level, limits.MESSAGE - head.byte_size - _NOTICE_BYTES, first_button)
    complete = head.complete and len(parts) == len(reply.parts) and all(part.complete for part in fitted_parts)
    blocks = [block for part in fitted_parts for block in part.blocks]
    if not complete:
        last = fitted_parts[-1:] if parts and isinstance(parts[-1], Buttons) else []
        index = len(blocks) - sum(len(fitted_blocks.blocks) for fitted_blocks in last)
        blocks[index:index] = build_rich_text(build_quote(build_text_elements(notice)))
    return (*head.blocks, *blocks), complete


def _fit_parts(parts: Sequence[Part], level: Level, budget: int, first_button: int) -> list[FittedBlocks]:
    """Each part as it is, where all fit; otherwise what is large is cut. Buttons and mentions come before the rest."""
    first_buttons = [
        first_button + sum(len(part.items) for part in parts[:index] if isinstance(part, Buttons))
        for index in range(len(parts))
    ]
    native = _choose_native_table(parts)
    lines = sum(len(part.rows) for part in parts if isinstance(part, Table) and is_list(part))
    table_level = Level.TEXT if lines > _MAX_STYLED_LINES else max(level, Level.MONOSPACED)

    def fit_part(index: int, size: int) -> FittedBlocks:
        part = parts[index]
        part_level = table_level if isinstance(part, Table) and index != native else level
        return fit_blocks(lambda text_budget: render_part(part, part_level, first_buttons[index], text_budget), size)

    fitted_parts = [fit_part(index, budget) for index in range(len(parts))]
    if sum(part.byte_size for part in fitted_parts) <= budget:
        return fitted_parts
    urgent = [index for index, part in enumerate(parts) if isinstance(part, Buttons | Mention)]
    others = [index for index in range(len(parts)) if index not in urgent]
    for indexes in (urgent, others):
        group_budget = budget // 2 if indexes is urgent else budget
        for index, share in zip(
            indexes, split_budget([fitted_parts[index].byte_size for index in indexes], group_budget), strict=True
        ):
            if share < fitted_parts[index].byte_size:
                fitted_parts[index] = fit_part(index, share)
            budget -= fitted_parts[index].byte_size
    return fitted_parts


def _choose_native_table(parts: Sequence[Part]) -> int | None:
    """Which part may be Slack's own table: the longest, since a message takes one. The others are columns of code."""
    rows = {index: len(part.rows) for index, part in enumerate(parts) if isinstance(part, Table) and not is_list(part)}
    return max(rows, key=rows.__getitem__, default=None)


def _limit_parts(parts: Sequence[Part], max_parts: int) -> Sequence[Part]:
    """Keep the first parts, plus the buttons and mentions, as far as there is room."""
    urgent = [index for index, part in enumerate(parts) if isinstance(part, Buttons | Mention)][-max_parts:]
    others = [index for index in range(len(parts)) if index not in urgent]
    return [parts[index] for index in sorted([*urgent, *others[: max_parts - len(urgent)]])]
