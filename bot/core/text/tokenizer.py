"""Split a typed line into words. What Slack and phones did to the words of a command is repaired; values stay as typed.

A value is text in quotes, or a word of the form `NAME=value`. docs/typing.md has the rules for people.
"""

import re
import unicodedata
from dataclasses import dataclass, field, replace
from typing import Final

from bot.core.errors import UsageError
from bot.core.text.characters import find_invisible, strip_invisible
from bot.core.text.slack_text import MARK_START, decode_text

__all__ = [
    "MAX_LINE_LENGTH",
    "Token",
    "find_first_value",
    "normalize_text",
    "quote",
    "quote_answer",
    "shorten",
    "strip_invisible",
    "tokenize",
]

MAX_LINE_LENGTH: Final = 4_000
"""Characters of a line; a longer one is a paste, not a command."""

_MAX_ECHO_LENGTH: Final = 60  # characters of a word that an error repeats

# Written as code points, because they look like their ASCII counterparts.
_DOUBLE: Final = "\u201c\u201d\u201e\u201f\u2033\uff02"
_ANGLED: Final = "\u00ab\u00bb"
_SINGLE: Final = "\u2018\u2019\u201a\u201b\u2032\uff07"
_HYPHENS: Final = "\u2010\u2011\ufe63\uff0d"
_DASHES: Final = "\u2012\u2013\u2014\u2015\u2212\ufe58"
_QUOTES: Final = f"\"'{_DOUBLE}{_ANGLED}{_SINGLE}"
_PLAIN: Final = str.maketrans(
    {"`": None}
    | dict.fromkeys(_DOUBLE + _ANGLED, '"')
    | dict.fromkeys(_SINGLE, "'")
    | dict.fromkeys(_HYPHENS, "-")  # always a hyphen, as in my-app copied from a web page
)
_MENTION: Final = "\ud800"  # put before the id of a person or channel; half a character, so never in real text

_SPACE: Final = " \t\r\n\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000"
_APOSTROPHE: Final = rf"(?<=\w)['{_SINGLE}](?=\w)"
_LETTER: Final = f"(?:[^{_SPACE}{_QUOTES}]|{_APOSTROPHE})"
# A backslash escapes nothing: stored lines hold `"C:\"`, and a quote as `"…"'"'"…"`.
_STRAIGHT: Final = r""""(?:[^"]|"")*+"|'(?:[^']|(?<=\w)'(?=\w))*+'(?!')"""
_CURLY: Final = (
    f'["{_DOUBLE}][^"{_DOUBLE}]*+["{_DOUBLE}]|[{_ANGLED}][^{_ANGLED}]*+[{_ANGLED}]'
    f"|['{_SINGLE}](?:[^'{_SINGLE}]|{_APOSTROPHE})*+['{_SINGLE}]"
)
_IN_QUOTES: Final = f"(?>(?:{_STRAIGHT})++|{_CURLY})"
_PIECE: Final = re.compile(f"{_STRAIGHT}|{_CURLY}")
_MARKS: Final = "[.,;:!?…)`\u200b-\u200f\u2066-\u2069\ufeff]*+"
_WORD_END: Final = f"(?![^{_SPACE}])"
_NAME: Final = f"(?:(?!=){_LETTER})++="
_GAP: Final = re.compile(f"[{_SPACE}`]*")
_LINE_BREAK: Final = re.compile("[\r\n\u2028\u2029]")
_QUOTED_WORD: Final = re.compile(
    f"(?P<name>{_NAME}|{_IN_QUOTES}=)?(?P<value>{_IN_QUOTES})(?P<marks>{_MARKS}){_WORD_END}"
    f"|(?P<key>{_IN_QUOTES})(?P<bare>={_LETTER}*+){_WORD_END}"
)
_BARE_WORD: Final = re.compile(f"(?!(?:{_NAME})?[{_QUOTES}])(?:{_LETTER}|{_IN_QUOTES})++{_WORD_END}")
_NO_QUOTES: Final = re.compile(f"{_LETTER}*")
_OPENING: Final = re.compile(f"(?:{_NAME})?(?=[{_QUOTES}])|{_LETTER}*+")
_CODE_END: Final = re.compile(f"`+{_MARKS}$")
_ASSIGNMENT: Final = re.compile(f"[^-{_HYPHENS}{_DASHES}={_SPACE}][^={_SPACE}]*=")
_DASHED: Final = re.compile(f"[-{_DASHES}]+(?=[A-Za-z0-9])")
_SHORT: Final = re.compile(r"[0-9]|[A-Za-z](?![A-Za-z0-9])")
_SAFE: Final = re.compile(r"[A-Za-z0-9_/.:][A-Za-z0-9_/.:=+,%@-]*(?<![.,:])", re.ASCII)
_CONTROL_NAMES: Final = {"\t": "a tab", "\n": "a line break", "\r": "a line break"}
_HOW_TO_QUOTE: Final = (
    """Put the whole value in single quotes, as in `LIST='["a","b"]'`, or in double quotes with each `"` in it """
    """written twice: `TEXT="it's ""new"" here"`. A backslash escapes nothing."""
)


@dataclass(frozen=True, slots=True)
class Token:
    """One word of a line. A quoted word is literal: never an option, a preposition or a command.

    `typed` is the word before any repair, for an option that takes it as its text; "" for a word that nobody typed.
    """

    text: str
    quoted: bool = False
    typed: str = field(default="", compare=False)
    after_line_break: bool = field(default=False, compare=False)

    @property
    def is_value(self) -> bool:
        """Whether the word is quoted or `NAME=value`. Nothing may repair, shorten or drop such a word."""
        return self.quoted or _ASSIGNMENT.match(self.text) is not None


def normalize_text(text: str) -> str:
    """Repair text that holds no value: one line, visible characters, straight quotes, no Slack marks, no backticks."""
    return strip_invisible(decode_text(text)).translate(_PLAIN).strip()


def tokenize(text: str) -> tuple[Token, ...]:
    """A line in Slack's encoding, cut into words.

    Raises:
        UsageError: a value that cannot be read without doubt, or a line of more than `MAX_LINE_LENGTH` characters.

    """
    line = decode_text(text, _MENTION)
    if len(line) > MAX_LINE_LENGTH:
        raise UsageError(
            f"This line is too long: {len(line):,} characters, and {MAX_LINE_LENGTH:,} is the most.",
            hint="A command is one short line; `help` shows them.",
        )
    tokens: list[Token] = []
    position, in_code = 0, False
    while (gap := _GAP.match(line, position)) and gap.end() < len(line):
        in_code ^= len(re.findall("`+", gap[0])) % 2 == 1
        if match := _QUOTED_WORD.match(line, gap.end()):
            marks = match["marks"] or ""
            tokens += [_read_quoted(match), *([Token(";")] if ";" in marks else [])]
            in_code &= "`" not in marks
        elif match := _BARE_WORD.match(line, gap.end()):
            typed = _CODE_END.sub("", match[0]) if in_code else match[0]
            token = _read_bare(typed, in_code=in_code)
            tokens.append(replace(token, after_line_break=True) if _LINE_BREAK.search(gap[0]) else token)
            in_code &= typed == match[0]
        else:
            raise _explain_quotes(line, gap.end())
        position = match.end()
    return tuple(token for token in tokens if token.text or token.quoted)


def quote(value: str) -> str:
    """Quote a value so that `tokenize` reads it back as one word, exactly, whether it is stored or typed again."""
    if _SAFE.fullmatch(value):
        return value
    if '"' in value and "'" not in value and not MARK_START.search(value):
        return f"'{value}'"
    # Empty quotes keep a literal `&lt;` or `<@U1>` from being decoded.
    return '"' + MARK_START.sub("\\g<0>\"''\"", value.replace('"', '""')) + '"'


def quote_answer(text: str) -> str:
    """Quote the answer of a form as an option's value. Its lines are joined by spaces."""
    return quote(re.sub(r"[\t\r\n]+", " ", text.strip()))


def find_first_value(text: str) -> int:
    """Return the position of a line's first quote or `=`, else its length."""
    match = re.search(f"(?!{_APOSTROPHE})[={_QUOTES}]", text)
    return match.start() if match else len(text)


def shorten(value: str) -> str:
    """Shorten a value for an error message."""
    return value if len(value) <= _MAX_ECHO_LENGTH else f"{value[:_MAX_ECHO_LENGTH]}…"


def _read_quoted(match: re.Match[str]) -> Token:
    name, value = match["name"] or "", match["value"] or ""
    if match["key"]:
        return Token(_check_value(_unquote(match["key"]) + match["bare"]), quoted=True)
    if (option := _repair_word(name)).startswith("-"):
        text = option + _check_value(_unquote(value))
        return Token(text, typed=text)
    name = _unquote(name) if name[:1] in _QUOTES else name
    return Token(_check_value(name + _unquote(value)), quoted=True)


def _read_bare(typed: str, *, in_code: bool) -> Token:
    text = _repair_word(_unquote(typed))
    if text.startswith("-") or not _ASSIGNMENT.match(typed):
        return Token(text, typed=typed.replace(_MENTION, ""))
    value = typed.partition("=")[2]
    if not _NO_QUOTES.fullmatch(typed):
        raise UsageError(f"I cannot tell whether the quotes belong to {_describe_value(typed)}.", hint=_HOW_TO_QUOTE)
    if value.startswith("`") or (in_code and "`" in value):
        raise UsageError(
            f"I cannot tell whether the backticks belong to {_describe_value(typed)}.",
            hint='To keep them, put the whole value in quotes: `NAME="…"`. Otherwise leave them out.',
        )
    return Token(_check_value(typed), typed=typed)


def _unquote(text: str) -> str:
    def unwrap(piece: re.Match[str]) -> str:
        return piece[0][1:-1].replace('""', '"') if piece[0][0] == '"' else piece[0][1:-1]

    return re.sub(f"(?!{_APOSTROPHE})(?:{_PIECE.pattern})", unwrap, text)


def _check_value(text: str) -> str:
    """Return a value without the marks of mentions. Raises UsageError for what is not as it was typed or is shown."""
    if _MENTION in text and _ASSIGNMENT.match(text):
        raise UsageError(
            f"Slack replaced a name in {_describe_value(text)} with the id of a person or a channel.",
            hint="Send the line as a slash command, or format all of it as code.",
        )
    text = re.sub(f"{_MENTION}(?=[@#])", "", text)
    if char := find_invisible(text):
        name = unicodedata.name(char, "").lower()
        description = _CONTROL_NAMES.get(char) or f"an invisible character (U+{ord(char):04X}{name and ', '}{name})"
        raise UsageError(
            f"There is {description} in {_describe_value(text)}.",
            hint="Type the value again without it. For a text of several lines use `config edit`.",
        )
    return text


def _explain_quotes(line: str, position: int) -> UsageError:
    opening = _OPENING.match(line, position)
    closed = opening is not None and re.compile(f"[{_QUOTES}].*[{_QUOTES}]", re.DOTALL).match(line, opening.end())
    if closed:
        return UsageError(
            f"I cannot tell where the quotes of {_describe_value(line[position:])} end.", hint=_HOW_TO_QUOTE
        )
    return UsageError("A quote is opened and never closed.", hint=f"Close it. {_HOW_TO_QUOTE}")


def _describe_value(text: str) -> str:
    """Name a value without repeating it: it may be a secret."""
    match = _ASSIGNMENT.match(text)
    return f"the value of `{shorten(strip_invisible(match[0][:-1]).translate(_PLAIN))}`" if match else "a value"


def _repair_word(typed: str) -> str:
    """Restore an option's dashes, which phones replace with long ones. The text after them decides on `-` or `--`."""
    text = strip_invisible(typed).translate(_PLAIN).strip()
    run = _DASHED.match(text)
    if run is None or run[0].isascii():
        return text
    rest = text[run.end() :]
    return ("-" if _SHORT.match(rest) else "--") + rest
