"""What editors, web pages and chats do to YAML on its way here: encodings, Markdown fences and invisible characters."""

import codecs
import re
import unicodedata
from typing import Final

from bot.core.config.files.yaml_values import BadYaml

_FENCE: Final = re.compile(r"^(?:`{3,}|~{3,})(?:[ \t]*\w*[ \t]*(?=\r?$))?", re.MULTILINE)
_ODD: Final = "\u00a0\u2000-\u200f\u202f\u205f\u2060\u3000\ufeff"
_ODD_SPACE: Final = re.compile(rf"[ -]*(?:[\w./-]+:?)?([{_ODD}])")
"""In the indentation or directly after a key, where YAML takes it for a letter."""
_BLOCK_START: Final = re.compile(r"( *)(?:- +|.*: +)[|>][-+0-9]{0,2}\s*(?:#.*)?")


def decode_file(content: bytes) -> str:
    """Return the text of a file in UTF-8, or in UTF-16 as PowerShell's `>` writes it. Raises UnicodeDecodeError."""
    return content.decode("utf-16" if content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE)) else "utf-8")


def remove_fences(text: str) -> str:
    """Return the YAML inside Markdown fences, on the same lines. No value of an object begins at a line's start."""
    text = text.removeprefix("\ufeff")
    if not _FENCE.search(text):
        return text
    # A fence on a line of its own also ends a document. Slack writes both fences on the lines of the text.
    text = _FENCE.sub(lambda fence: "---" if text[fence.end() : fence.end() + 1] in "\r\n" else "", text)
    return text.rstrip().removesuffix("```") + "\n" if text.rstrip().endswith("```") else text


def refuse_odd_spaces(text: str) -> None:
    """Raise BadYaml for a character that looks like a space, or like nothing, where YAML needs a plain space."""
    block_indent = None
    for number, line in enumerate(text.split("\n"), 1):
        if block_indent is not None and (not line.strip(" \r") or line.startswith(" " * (block_indent + 1))):
            continue
        block = _BLOCK_START.fullmatch(line)
        block_indent = len(block[1]) if block else None
        if match := _ODD_SPACE.match(line):
            name = f"{unicodedata.name(match[1]).lower()} (U+{ord(match[1]):04X})"
            raise BadYaml(number, f"column {match.end()} holds the character {name}, but YAML takes only plain spaces")


def explain_error(text: str, error: BadYaml) -> str:
    """Return the parser's message, or the cause in plain words where the line is indented with a tab."""
    line = "".join(text.split("\n")[error.line - 1 : error.line])
    if re.match(r"[ -]*\t", line) and error.message.startswith("this is not YAML"):
        return "this line is indented with a tab, but YAML takes only spaces"
    return error.message
