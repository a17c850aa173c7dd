"""Refuse lists of `NAME=value` that cannot be written without a guess."""

from collections.abc import Sequence

from bot.core.errors import UsageError
from bot.core.text.tokenizer import Token, short


def check_assignments(words: Sequence[Token], last: Sequence[Token]) -> None:
    """Raise UsageError for a name with two values, and for a comma that may only separate one word from the next.

    `last` holds the last word of the line, if there is one.
    """
    ends_line = [word.typed for word in last]
    values: dict[str, str] = {}
    for word in words:
        name, equals, value = word.text.partition("=")
        if not equals:
            continue
        if not word.quoted and value.endswith((",", ";")) and word.text not in ends_line:
            raise UsageError(
                f"I cannot tell whether the last `{value[-1]}` belongs to the value of `{short(name)}`.",
                hint=f'Remove it, or put the value in quotes to keep it: `{short(name)}="…{value[-1]}"`.',
                field="values",
            )
        if values.setdefault(name, value) != value:
            raise UsageError(
                f"`{short(name)}` is given twice, with different values.", hint="Keep one.", field="values"
            )
