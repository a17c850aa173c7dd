"""Recognise YAML, JSON or a code block that is pasted behind a command. Its words are data, and never a command."""

import re
from contextlib import suppress
from typing import Final

from bot.core.errors import Ambiguous, Choice, UsageError
from bot.core.parsing.command_parser import CommandParser

_DATA: Final = re.compile(r"(?:```|\n)[ \t]{0,40}(?:\{|---\s|(?:- )?[A-Za-z][\w./-]*:\s)|\sapiVersion:\s")
_FENCE: Final = "```"


def explain_pasted_text(parser: CommandParser, line: str) -> Ambiguous | None:
    """Return the error for a line with pasted text, with a button for the command before it. None for other lines."""
    head, _, block = line.partition(_FENCE)
    data = _DATA.search(line)
    if data:
        head = head[: data.start()]
    elif "\n" not in block.partition(_FENCE)[0].strip():
        return None
    choices = []
    with suppress(UsageError):
        if not data and parser.find_command(parser.split_words(head))[0] is None:
            return None  # the block itself may hold the commands
        if head.strip():
            full_line = parser.parse(head).full_line
            choices.append(Choice(full_line, full_line))
    return Ambiguous(
        "I do not read pasted text in a command, so I ran nothing.",
        hint="Send the command alone. To apply YAML, use the form of `apply`, or attach the file.",
        choices=choices,
    )
