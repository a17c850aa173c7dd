"""Find the marks that make a line a question or a quotation. Inside a value they are text."""

import re
from typing import Final

from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.free_text.vocabulary import MODAL_WORDS, POLITE_WORDS, QUESTION_WORDS
from bot.core.text.tokenizer import Token, tokenize

# Slack sends the emoji of a question mark by its name.
_MARK: Final = (
    "[?\u00bf\u061f\u203d\u2047-\u2049\u2753\u2754\uff1f\U0001f914]|:((grey_)?question|interrobang|thinking_face):"
)
_MARKS: Final = re.compile(_MARK)
_CLOSING_MARKS: Final = re.compile(f"(?:{_MARK})(?:{_MARK}|[!.,)]){{0,8}}(?=`*(?:\\s|$))")
_QUOTATION_MARKS: Final = re.compile(r"(?:(?:>|&gt;)\s*)+")
_ADDRESSED: Final = frozenset({"you", "u"})


def is_quotation(parser: CommandParser, line: str) -> bool:
    """Return whether a line stands in quotes, or has a word that begins with `>`, as Slack's quotations do."""
    marked = any(word.text.startswith(">") and not word.quoted for word in tokenize(line))
    return marked or drop_quotation_marks(parser, line) != line


def drop_quotation_marks(parser: CommandParser, line: str) -> str:
    """Return the line that a quotation quotes; any other line stays as it is."""
    match parser.split_words(line):
        case [Token(text, quoted=True)] if " " in text.strip():
            return text
        case [Token(text, quoted=False), *_] if text.startswith(">"):
            return _QUOTATION_MARKS.sub("", line, count=1)
        case _:
            return line


def is_question(line: str) -> bool:
    """Return whether a line has a question mark outside its values, or begins as a question.

    A mark that ends an unquoted value counts: `A=1?`. `can you …` without a mark is a polite order.
    """
    tokens = tokenize(line)
    texts = [word.text.lower() for word in tokens if not word.quoted]
    if any(_MARKS.search(text) for text in texts if "=" not in text and "://" not in text):
        return True
    if len(tokenize(_CLOSING_MARKS.sub(" .", line))) > len(tokens):  # a space splits a word only outside quotes
        return True
    plain_words = [text for text in texts if text[:1].isalpha() and text.rstrip(",!.") not in POLITE_WORDS]
    first, second, *_ = (*plain_words, "", "")
    return first in MODAL_WORDS | QUESTION_WORDS and second not in _ADDRESSED
