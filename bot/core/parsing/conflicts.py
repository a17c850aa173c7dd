"""Refuse arguments that contradict each other, so that none is dropped in silence."""

from collections.abc import Container, Sequence

from bot.core.errors import UsageError
from bot.core.parsing.usage import Parameter
from bot.core.text.tokenizer import Token, shorten


def check_exclusions(parameters: Sequence[Parameter], fields: Container[str]) -> None:
    """Raise UsageError if one of the given `fields` excludes another."""
    present = {parameter.field: parameter for parameter in parameters if parameter.field in fields}
    for parameter in present.values():
        if other := next((present[field] for field in parameter.excludes if field in present), None):
            raise UsageError(
                f"`{parameter.name}` cannot be combined with `{other.name}`.",
                hint="Remove one of the two.",
                field=parameter.field,
            )


def check_assignments(words: Sequence[Token], last: Sequence[Token], field: str) -> None:
    """Raise UsageError for a name with two values, and for a comma that may only separate one word from the next.

    `last` holds the last word of the line, if there is one. `field` is the one that takes the words.
    """
    ends_line = [word.typed for word in last]
    values: dict[str, str] = {}
    for word in words:
        name, equals, value = word.text.partition("=")
        if not equals:
            continue
        if not word.quoted and value.endswith((",", ";")) and word.text not in ends_line:
            raise UsageError(
                f"I cannot tell whether the last `{value[-1]}` belongs to the value of `{shorten(name)}`.",
                hint=f'Remove it, or put the value in quotes to keep it: `{shorten(name)}="…{value[-1]}"`.',
                field=field,
            )
        if values.setdefault(name, value) != value:
            raise UsageError(f"`{shorten(name)}` is given twice, with different values.", hint="Keep one.", field=field)
