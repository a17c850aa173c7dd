"""The format of a file, told by its name and, for `*.conf` and `*.cfg`, also by its text."""

import re
from collections.abc import Callable, Iterator, Sequence
from typing import Final

from bot.core.config.files import env_file, ini_file, json_file, nginx_file, properties_file, toml_file, yaml_file
from bot.core.config.files.entries import MAX_FILE_SIZE, FileEntry, FileProblem, Format, Malformed

LAST_KEY_WINS: Final[tuple[Format, ...]] = (properties_file, env_file)
"""Formats in which the last of several equal keys is the one that programs use."""

_FORMATS: Final[dict[str, Format]] = {
    "properties": properties_file,
    "env": env_file,
    "yaml": yaml_file,
    "yml": yaml_file,
    "json": json_file,
    "toml": toml_file,
    "ini": ini_file,
    "cnf": ini_file,
    "cfg": ini_file,
    "conf": ini_file,
}
_BLOCK: Final = re.compile(r"""^[^#;=:'"{\r\n]*\{""", re.MULTILINE)
_PLACEHOLDER: Final = re.compile(r"[$%]\{[^{}\r\n]*+\}|\{\{[^{}\r\n]*+\}\}")
_FIRST_SECTION: Final = re.compile(r"\ufeff?(?:\s++|[#;@][^\r\n]*+)*+\[[^\]\r\n]++\]")  # `@`: Fluent Bit's commands
_STATEMENT: Final = re.compile(r"^[ \t]*+\w++[ \t]++[^=:;#\s][^;#\r\n]*+;[ \t]*+(?:[#\r]|$)", re.MULTILINE)
_DIRECTIVE: Final = re.compile(r";[ \t]*(?:[}#\r]|$)", re.MULTILINE)
_NO_NGINX: Final = re.compile(r"^[ \t]*\}[ \t]*;", re.MULTILINE)  # BIND ends blocks so
_NO_INI: Final = re.compile(r"^(?:[ \t]*<\w|(?:global|defaults|frontend|backend)\b[^=\r\n]*$)", re.MULTILINE)


def detect_format(name: str, text: str) -> Format | None:
    """Return the format in which single properties can be read and changed, if it is known."""
    extension = "env" if name.startswith(".env.") else name.rpartition(".")[2].lower()
    file_format = _FORMATS.get(extension)
    if file_format is ini_file and (name.lower() == "nginx.conf" or not _is_ini(text)):
        return None
    return file_format


def read_entries(name: str, text: str) -> Sequence[FileEntry]:
    """Return the entries of a text; none if it cannot be read."""
    file_format = detect_format(name, text) if len(text) <= MAX_FILE_SIZE else None
    try:
        return file_format.read(text) if file_format else ()
    except Malformed:
        return ()


def find_checker(name: str, text: str) -> Callable[[str], Iterator[FileProblem]] | None:
    """Return the function that finds what is wrong in a file, if its format is known."""
    plain = name.lower().removesuffix(".template")
    has_blocks = plain.endswith(".conf") and _has_blocks(text)
    if plain == "nginx.conf" or (has_blocks and _DIRECTIVE.search(text) and not _NO_NGINX.search(text)):
        return nginx_file.find_problems
    file_format = detect_format(name, text)
    return file_format.find_problems if file_format else None


def _is_ini(text: str) -> bool:
    """Tell INI files from those with blocks, tags, or statements that end with `;`."""
    if _FIRST_SECTION.match(text):
        return True
    return not (_has_blocks(text) or _NO_INI.search(text) or _STATEMENT.search(text))


def _has_blocks(text: str) -> bool:
    """Tell whether a brace opens a block. Those of `${NAME}` do not, nor any in a file that begins with a section."""
    return not _FIRST_SECTION.match(text) and _BLOCK.search(_PLACEHOLDER.sub("x", text)) is not None
