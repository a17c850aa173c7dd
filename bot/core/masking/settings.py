"""Find the settings in a text whose values are secrets, in the ways in which files, commands and messages write them.

A name is found first, and then a bounded piece of text after it is read, so that matching stays linear.
"""

import re
from collections.abc import Iterator
from typing import Final

from bot.core.masking.forms import TextSpan
from bot.core.masking.names import STEM, NameClass, classify_name, is_secret_name
from bot.core.masking.values import is_placeholder, is_secret, looks_generated

_BEFORE: Final = 120  # characters that are read before a name
_AFTER: Final = 600
_GUESSED: Final = 48
_SHORTEST_GUESS: Final = 6

_NAME: Final = re.compile(r"[\w./-]*")
_QUOTE: Final = r"""\\{0,3}["']"""
_LINE_START: Final = re.compile(r"""[ \t]*(?:[-+#;][ \t]*){0,2}(?:(?:export|ENV|ARG|set)[ \t]+)?["']?""")
_SIGN: Final = re.compile(rf"(?:{_QUOTE}\]?)?(?P<sign>[ \t]*(?:=>|:=|=(?!=)|:(?!:))[ \t]*)")
_SPACE: Final = re.compile(r"[ \t]+")
_NEXT_ARGUMENT: Final = re.compile(rf"{_QUOTE},\s*(?={_QUOTE})")
_NAME_FIELD: Final = re.compile(rf"(?:name|key)(?:{_QUOTE})?\s?[:=>]\s?(?:{_QUOTE})?\Z", re.IGNORECASE)
_VALUE_FIELD: Final = re.compile(
    rf"(?:{_QUOTE})?,?\s*(?:[-+] +)?(?:{_QUOTE})?value(?:{_QUOTE})?\s?[:=] ?", re.IGNORECASE
)
_VALUE_BEFORE: Final = re.compile(
    rf"""\bvalue(?:{_QUOTE})?\s?[:=] ?(?P<value>{_QUOTE}[^"'\n]*["']|[^\s,{{}}"']+)(?:,\s*| +)(?:{_QUOTE})?"""
    rf"(?:name|key)(?:{_QUOTE})?\s?[:=] ?(?:{_QUOTE})?\Z",
    re.IGNORECASE,
)
_VALUE_INSIDE: Final = re.compile(rf"\{{(?!\{{)[^{{}}]{{0,200}}?(?<![\w.-])(?:value|default)(?:{_QUOTE})?\s?[:=] ?")
_NAME_ROW: Final = re.compile(r"""(?P<indent>[ -]*)(?:name|key): ["']?""")
_FIELD_ROW: Final = re.compile(r"^(?P<indent> *+(?:- +)*+)(?=\S)(?P<value>value: *)?", re.MULTILINE)
_ITEM_START: Final = re.compile(r"""[ \t]*- +["']?""")
_NEXT_ITEM: Final = re.compile(r"""["']?[ \t]*(?: #[^\n]*)?\r?\n[ \t]*- +(?!["']?-)""")
_NEXT_IN_LIST: Final = re.compile(r""",\s*+(?!["']?-)""")
_IN_LIST: Final = re.compile(r"[^\s,\[\]]+")
_LIST: Final = re.compile(r"""\[[^\[\]{}]*+\](?![^\s,;}"'])""")
_LIST_ITEM: Final = re.compile(r""""[^"\n]*"|'[^'\n]*'|[^\s,\[\]][^\r\n,\[\]]*""")
_LONG_STRING: Final = re.compile(r"""(?P<quote>"{3}|'{3})(?P<text>.*?)(?:(?P=quote)|\Z)""", re.DOTALL)
_CONTINUED: Final = re.compile(r"(?:[^\s\\]{0,600}+\\\r?\n[ \t]*+(?![A-Z_]{1,99}=[^=\s])){1,50}[^\r\n]*")
_PIECE: Final = re.compile(r"[^\s\\](?:[^\r\n]*[^\s\\])?")
_SETTER: Final = re.compile(
    r"(?:^|[{;])\s*(?:set +\$|"
    r"(?:\w+_header|\w+cgi_param|uwsgi_param|(?i:setenv)|\w*Header set|\S+ (?:set|add)-header) +)\Z"
)
_ELEMENT: Final = re.compile(
    r"""(?:["']?(?: [^<>]*)?|</name>\s*<value)>\s*+(?:<!\[CDATA\[(?P<data>.*?)\]\]>|(?P<text>[^<]*[^<\s])\s*+)</"""
)
_TAG: Final = re.compile(r"""<(?:\w+:)?\Z|(?:name|key)(?:=["']|>)\Z""")
_CALL: Final = re.compile(r"""(?:define|setdefault|setProperty|put|set)\(\s?["']\Z""")
# Shell quotes have no escapes, so the last quote ends the value. JSON strings do have escapes.
_QUOTED: Final = re.compile(
    r"""\"{3}.*?\"{3}|'[^'\n]*'(?![^\s,;/>)\]}"])|'[^\n]*'(?![^\s,;)\]}])"""
    rf"""|{_QUOTE}(?:\\.|[^"\\\n])*?{_QUOTE}(?![^\s,:;/>)\]}}'])|{_QUOTE}[^\n]*"""
)
_BARE: Final = re.compile(r"(?:\{\{.*?\}\}|\$\([^()\n]*\)|<[\w -]+>|\S)+")
_IN_QUERY: Final = re.compile(r"""(?:(?!&(?:amp;)?[\w.-]+=)[^\s"])+""")
_IN_CONNECTION: Final = re.compile(r"""\{[^{}\n]*\}(?!\})|(?:(?!;(?:[\w ]+=|\s|["']|$))[^\n"])+""")
_IN_BRACES: Final = re.compile(r"(?:\$?\{++[^{}\n]*+\}{1,2}|[^,}\n])+")
_REST: Final = re.compile(r"[^\r\n]*")
_COMMENT: Final = re.compile(r"\s+(?:#|\\$|\((?:before|after)\)$).*")
_BLOCK: Final = re.compile(r"(?:[|>][-+\d]{0,2})?[ \t]*(?: #[^\n]*)?\r?(?=\n)")
_ROW: Final = re.compile(r"\n(?P<indent>[ \t]*)(?P<item>- +)?(?P<value>[^\r\n]*)\r?")
_FIRST_CHILD: Final = re.compile(r":[ \r]*\n(?P<indent> +)")
_CHILD: Final = re.compile(r"\n(?P<indent> *)(?P<key>[\w.-]+): *")
_MAPPING: Final = re.compile(r"""[#{\[]|["']?[\w./-]+["']?:(?:\s|$)""")
_ANCHOR: Final = re.compile(r"\A(?:&[\w-]+|!!\w+) +")
_ALIAS: Final = re.compile(r"[*&][A-Za-z][A-Za-z_-]*")
_GUESS: Final = re.compile(r"(?=.*[a-z])(?=.*\d)[^./=]+")
_PLAIN_WORDS: Final = frozenset(
    {"password", "passwords", "passphrase", "pass", "pin", "secret", "token", "credential", "credentials", "jwt"}
)
_DIRECTIVES: Final = frozenset({"requirepass", "masterauth", "insecure-password"})
_LOOKUP: Final = re.compile(r"(?:env|environ\.get|fetch|getProperty)\(|process\.env\b|ENV\[|\.Values\.", re.IGNORECASE)
# `getenv("NAME", "x")`, `env.NAME || "x"`, `ENV.fetch("NAME") { "x" }`, `.Values.name | default "x"`
_FALLBACK: Final = re.compile(
    rf"""(?:{_QUOTE})?[\w.-]{{1,100}}(?:{_QUOTE}, ?(?:default ?= ?)?"""
    rf"""|(?:{_QUOTE}[\])])? ?(?:\|\||\?[?:]|or|\| ?default|\{{) ?)"""
    rf"""{_QUOTE}(?P<value>[^"'\\\n]{{1,200}})"""
)
_NSSWITCH: Final = re.compile(r"(?:files|compat|sss)\b")


def find_settings(text: str, lowered: str) -> Iterator[TextSpan]:
    """Yield where the secret values of named settings are, with their quotes."""
    at = 0
    while stem := STEM.search(lowered, at):
        lead = text[max(0, stem.start() - _BEFORE) : stem.start()].rpartition("\n")[2]
        length = _find_match_end(_NAME, lead[::-1], 0)
        start, at = stem.start() - length, _find_match_end(_NAME, text, stem.start())
        name = text[start:at]
        if classify_name(name) is not NameClass.NOTHING:
            yield from _read_children(text, name, at)
            lead = lead[: len(lead) - length]
            yield from _read_fallback(text, name, start - len(lead), at)
            if _NAME_FIELD.search(lead):
                yield from _read_siblings(text, lead, name, start)
            for span in _find_values(text, lead, name, at):
                yield span
                at = span[1]


def _find_values(text: str, lead: str, name: str, at: int) -> Iterator[TextSpan]:
    """Yield the secrets that follow a name. `lead` is its line before it, and `at` is where it ends."""
    limit = at + _AFTER
    if _TAG.search(lead) and (element := _ELEMENT.match(text, at, limit)):
        group = "text" if element["data"] is None else "data"
        if is_secret(name, element[group]):
            yield element.span(group)
    elif _NAME_FIELD.search(lead) and (field := _VALUE_FIELD.match(text, at, limit)):
        if not _starts_next_item(lead, field[0]):
            yield from _read_value(text, name, field.end(), _REST if "\n" in field[0] else _BARE)
    elif name.startswith("-") and _ITEM_START.fullmatch(lead) and (item := _NEXT_ITEM.match(text, at, limit)):
        yield from _read_value(text, name, item.end(), _REST)
    elif name.startswith("-") and "[" in lead and (item := _NEXT_IN_LIST.match(text, at, limit)):
        yield from _read_value(text, name, item.end(), _IN_LIST)
    elif (name.startswith("-") or _CALL.search(lead)) and (comma := _NEXT_ARGUMENT.match(text, at, limit)):
        if not text.startswith("-", comma.end() + 1):
            yield from _read_value(text, name, comma.end(), _BARE)
    elif sign := _SIGN.match(text, at, limit):
        parts = _read_parts(text, lead, name, sign.end())
        spans = list(_read_assigned(text, lead, name, sign)) if parts is None else parts
        yield from spans
        if not spans and (inside := _VALUE_INSIDE.match(text, sign.end(), limit)):
            yield from _read_value(text, name, inside.end(), _IN_BRACES)
    elif (space := _SPACE.match(text, at, limit)) and _is_directive(text, lead, name, space.end()):
        yield from _read_value(text, name, space.end(), _BARE)


def _read_fallback(text: str, name: str, line: int, at: int) -> Iterator[TextSpan]:
    """Yield the secret default of a lookup that has this name, or that is assigned to it. The name ends `at`."""
    for lookup in _LOOKUP.finditer(text, line, _find_match_end(_REST, text, at, _GUESSED)):
        fallback = _FALLBACK.match(text, lookup.end())
        if not fallback or fallback.start("value") < at:
            continue
        assigned = _SIGN.match(text, at, lookup.start()) and "," not in text[at : lookup.start()]
        if (lookup.start() < at or assigned) and is_secret(name, fallback["value"]):
            yield fallback.span("value")


def _starts_next_item(lead: str, field: str) -> bool:
    """Return whether a `- value:` begins the next item of a YAML list, and is no removed line of a diff."""
    row, start = _NAME_ROW.fullmatch(lead), field.rpartition("\n")[2]
    return row is not None and not row["indent"].strip() and start.startswith(f"{row['indent'][2:]}- value")


def _read_siblings(text: str, lead: str, name: str, start: int) -> Iterator[TextSpan]:
    """Yield the secret `value` of the mapping whose `name` begins here, in whatever order its fields are."""
    first = max(0, start - _AFTER)
    if before := _VALUE_BEFORE.search(text, first, start):
        yield from _read_value(text, name, before.start("value"), _IN_LIST)
    if not (name_row := _NAME_ROW.fullmatch(lead)):
        return
    column, line = len(name_row["indent"]), start - len(lead)
    above = [] if "-" in name_row["indent"] else list(_FIELD_ROW.finditer(text, first, line))
    below = _FIELD_ROW.finditer(text, start, start + _AFTER)
    for rows, upwards in ((reversed(above), True), (below, False)):
        for row in rows:
            depth, begins = len(row["indent"]), "-" in row["indent"][:column]
            if depth < column or (begins and not upwards):
                break
            if depth == column and row["value"]:
                block = _BLOCK.match(text, row.end(), row.end() + _AFTER)
                yield from (
                    _read_block(text, name, block, column) if block else _read_value(text, name, row.end(), _REST)
                )
            if begins:
                break


def _read_parts(text: str, lead: str, name: str, at: int) -> list[TextSpan] | None:
    """Return the secrets of a value that has parts: a list, or several lines. None for any other."""
    if (items := _LIST.match(text, at)) and not is_placeholder(items[0][:_AFTER]):
        parts = _LIST_ITEM.finditer(text, *items.span())
        return [part.span() for part in parts if is_secret(name, part[0].strip("\"'\\ "))]
    if (string := _LONG_STRING.match(text, at)) and "\n" in string["text"]:
        return [part.span() for part in _PIECE.finditer(text, *string.span("text")) if is_secret(name, part[0])]
    if not lead.strip() and (lines := _CONTINUED.match(text, at)):
        pieces = list(_PIECE.finditer(text, *lines.span()))
        if is_secret(name, "".join(piece[0] for piece in pieces)):
            return [piece.span() for piece in pieces]
        return [] if text.startswith("\\", at) else None
    return None


def _read_assigned(text: str, lead: str, name: str, sign: re.Match[str]) -> Iterator[TextSpan]:
    """Yield the secrets after `=` or `:`. What stands before the name says where a value without quotes ends."""
    at, colon = sign.end(), sign["sign"].strip() == ":"
    quoted = _QUOTED.match(text, at, at + _AFTER) is not None
    unspaced = sign["sign"] == ":" and not quoted and text[at : at + 1].strip()
    if unspaced and ("/" in name or lead.endswith(":") or not _looks_like_credential(text, at)):
        return  # an image, an address or an ARN
    if sign["sign"].startswith("= ") and lead.strip():
        return  # an empty value, and then the next word
    if _LINE_START.fullmatch(lead) and (not name.startswith("-") or lead.strip() == "-"):
        if colon and (block := _BLOCK.match(text, at, at + _AFTER)):
            yield from _read_block(text, name, block, len(lead))
        elif not (name == "passwd" and _NSSWITCH.match(text, at)):
            yield from _read_value(text, name, at, _REST)
    elif not colon:
        value_pattern = (
            _IN_QUERY if lead.endswith(("?", "&", "&amp;")) else _IN_CONNECTION if lead.endswith(";") else _BARE
        )
        yield from _read_value(text, name, at, value_pattern)
    elif "{" in lead and lead.rstrip("\"'\\ ").endswith(("{", ",")):
        yield from _read_value(text, name, at, _IN_BRACES)
    elif quoted or _looks_like_credential(
        text, at
    ):  # in a sentence a colon says little: "anonymous token: unexpected status"
        yield from _read_value(text, name, at, _BARE)


def _read_value(text: str, name: str, at: int, value_pattern: re.Pattern[str]) -> Iterator[TextSpan]:
    """Yield the value that begins here if it is a secret. `value_pattern` matches one without quotes."""
    limit = at + _AFTER
    quoted = _QUOTED.match(text, at, limit)
    match = quoted or value_pattern.match(text, at, limit)
    if match is None:
        return
    value = match[0].strip("\"'\\") if quoted else _ANCHOR.sub("", _COMMENT.sub("", match[0])).rstrip("\"',; ")
    if is_secret(name, value) and (quoted or not _ALIAS.fullmatch(value)):
        yield at, _find_match_end(_REST, text, at) if value_pattern is _REST or match.end() == limit else match.end()


def _read_block(text: str, name: str, header: re.Match[str], indent: int) -> Iterator[TextSpan]:
    """Yield the secret lines below a YAML key: its text, or the items of its list."""
    literal, at = header[0].startswith(("|", ">")), header.end()
    if literal and not is_secret_name(name):
        return
    while row := _ROW.match(text, at):
        at, value = row.end(), row["value"].strip()
        if not value:
            continue
        if len(row["indent"]) + bool(row["item"]) <= indent or (not literal and _MAPPING.match(value)):
            return
        if not is_secret(name, value.strip("\"'")):
            return
        yield row.span("value")


def _read_children(text: str, name: str, at: int) -> Iterator[TextSpan]:
    """Yield the secrets of a YAML mapping, judged by their full names: `db` below `credentials` is `credentials.db`."""
    if not (first := _FIRST_CHILD.match(text, at, at + _AFTER)):
        return
    line = text[max(0, at - _BEFORE) : at].rpartition("\n")[2]
    indent = len(first["indent"])
    if indent <= len(line) - len(line.lstrip(" -")):
        return
    for row in _CHILD.finditer(text, at, at + _AFTER):
        if len(row["indent"]) < indent:
            return
        if len(row["indent"]) == indent:
            child = "key" if row["key"] == "key" else f"{name}.{row['key']}"  # `key` is part of a reference
            yield from _read_value(text, child, row.end(), _REST)


def _is_directive(text: str, lead: str, name: str, at: int) -> bool:
    """Return whether the word after a name and a space is its value, as in `requirepass x`, rather than prose."""
    word = text[at : _find_match_end(_BARE, text, at, _AFTER)]
    if name.startswith("-") or name in _DIRECTIVES or _SETTER.search(lead):
        return not word.startswith("-")
    if "/" in name or not word:
        return False
    plain = name.lower() in _PLAIN_WORDS
    password = classify_name(name) is NameClass.PASSWORD
    if word[0] in "\"'":
        return password or (not plain and not lead.strip())
    whole_line = (
        _LINE_START.fullmatch(lead) and not text[at + len(word) : _find_match_end(_REST, text, at, _AFTER)].strip()
    )
    if whole_line and (name.isupper() or "-" not in name) and (not plain or (password and lead.isspace())):
        return True
    # Not after what may be the name of an app: its version would be taken for a secret.
    app = name.islower() and "_" not in name and name != "password"
    return not app and (password or not plain) and _looks_like_credential(text, at)


def _looks_like_credential(text: str, at: int) -> bool:
    """Return whether the word here is unlike prose: it mixes letters and digits."""
    word = text[at : _find_match_end(_BARE, text, at, _GUESSED)].rstrip(".")
    return len(word) >= _SHORTEST_GUESS and (_GUESS.fullmatch(word) is not None or looks_generated(word, shortest=16))


def _find_match_end(pattern: re.Pattern[str], text: str, at: int, max_length: int | None = None) -> int:
    match = pattern.match(text, at, len(text) if max_length is None else at + max_length)
    return match.end() if match else at
