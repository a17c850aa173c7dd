"""Logs cut to size: the newest lines stay, and a very long line does not push out the others."""

from typing import Final

from bot.core.masking import redact

_LONGEST: Final = 1_000


def keep_newest_lines(log: str, max_length: int) -> str:
    """Return the last whole lines of a log, at most `max_length` characters. Long lines are cut if too few fit.

    A line is redacted before it is shortened, because half a token would not be recognised.
    """
    if len(log) <= max_length:
        return log
    lines: list[str] = []
    for line in reversed(log.rstrip("\n").split("\n")):
        short = line if len(line) <= _LONGEST else _truncate_line(line)
        max_length -= len(short) + 1
        if max_length < 0 and lines:
            break
        lines.append(short)
    return "".join(f"{line}\n" for line in reversed(lines))


def _truncate_line(line: str) -> str:
    return f"{redact(line[: 2 * _LONGEST])[:_LONGEST]}… ({len(line):,} characters)"
