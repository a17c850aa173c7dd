"""The form of nginx's configuration: blocks in balanced braces, and directives that end with `;`."""

import re
from collections.abc import Iterator
from typing import Final

from bot.core.config.files.entries import FileProblem
from bot.core.config.files.lines import build_line_lookup, find_line_start

_TOKEN: Final = re.compile(
    r"""(?P<gap>(?:\s++|\#[^\r\n]*+)++)|(?P<mark>[;{}])|"(?:[^"\\]++|\\[\s\S])*+"|'(?:[^'\\]++|\\[\s\S])*+'|(?P<open>["'])|"""
    r"""(?P<word>(?:\\[\s\S]|\$\{|[^\s;{\\])++|\\)"""
)
_LUA: Final = re.compile(
    r"""--\[\[[\s\S]*?(?:\]\]|\Z)|--[^\r\n]*+|\[\[[\s\S]*?(?:\]\]|\Z)|"""
    r""""(?:[^"\\]++|\\[\s\S])*+"?|'(?:[^'\\]++|\\[\s\S])*+'?|(?P<brace>[{}])"""
)
# Where one of these begins a line, the directive before it has no `;`: none of them is ever an argument.
_DIRECTIVES: Final = re.compile(
    "access_log|add_header|client_max_body_size|error_log|error_page|expires|gzip|include|keepalive_timeout|listen|"
    "location|proxy_(?:buffering|http_version|pass|read_timeout|redirect|set_header)|return|rewrite|root|sendfile|"
    "server_name|ssl_(?:certificate|certificate_key|protocols)|try_files|upstream|worker_(?:connections|processes)"
)
_NAME: Final = re.compile(r"[a-z][a-z0-9_]{1,40}")
_TABLES: Final = frozenset({"map", "geo", "types", "split_clients"})  # their lines begin with anything


def find_problems(text: str) -> Iterator[FileProblem]:
    """Yield each directive without its `;`, and each brace or quote without its partner."""
    line = build_line_lookup(text)
    blocks: list[tuple[str, int]] = []  # the directives that opened them, and where
    directive, end, at = "", 0, 0
    while match := _TOKEN.match(text, at):
        start, at = at, match.end()
        match match["mark"]:
            case None if match["gap"]:
                continue
            case None if match["open"]:
                yield FileProblem(line(start), "A quote is not closed.", "Write it at the end of the text.")
                return
            case None:
                if (
                    directive
                    and _DIRECTIVES.fullmatch(match[0])
                    and _is_line_start(text, start)
                    and not _is_in_table(blocks)
                ):
                    yield _report_missing_semicolon(line(end), directive)
                    directive = ""
                directive, end = directive or match[0], at
                continue
            case "{":
                blocks.append((directive, start))
                at = _find_lua_end(text, at) if directive.endswith("_by_lua_block") else at
            case "}" if directive:
                yield _report_missing_semicolon(line(end), directive)
        if match["mark"] == "}" and not blocks:
            yield FileProblem(line(start), "This `}` closes nothing.", "Remove it, or write the `{` of its block.")
        elif match["mark"] == "}":
            blocks.pop()
        elif not directive:
            yield FileProblem(
                line(start), f"Nothing is before this `{match['mark']}`.", "Remove it, or write the directive."
            )
        directive = ""
    if directive:
        yield _report_missing_semicolon(line(end), directive)
    for name, start in blocks:
        yield FileProblem(line(start), f"The block `{name}` is not closed.", "Write `}` at its end.")


def _report_missing_semicolon(line: int, directive: str) -> FileProblem:
    name = f"`{directive}`" if _NAME.fullmatch(directive) else "This directive"  # anything else could be a value
    return FileProblem(line, f"{name} does not end with `;`.", "Write `;` at the end of this line.")


def _is_line_start(text: str, at: int) -> bool:
    return not text[find_line_start(text, at) : at].strip()


def _is_in_table(blocks: list[tuple[str, int]]) -> bool:
    return bool(blocks) and blocks[-1][0] in _TABLES


def _find_lua_end(text: str, at: int) -> int:
    """The place of the brace that ends a block of Lua, which has quotes and comments of its own."""
    depth = 1
    for match in _LUA.finditer(text, at):
        depth += {"{": 1, "}": -1}.get(match["brace"], 0)
        if depth == 0:
            return match.start()
    return len(text)
