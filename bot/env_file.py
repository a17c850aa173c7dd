"""Check a `.env` file before its settings are used: a line that cannot be read is refused, not skipped."""

import re
from io import StringIO
from pathlib import Path

from dotenv.parser import Binding, parse_stream

from bot.core.errors import UsageError

_SYNTAX_HINT = "Write NAME=value, and close each quote on the line where it opens."


def check_env_file(path: Path, prefix: str) -> None:
    """Raise UsageError for a file that cannot be read, and for a line with `prefix` that sets nothing.

    Lines for other programs are ignored. So is a folder named `.env`, which is usually a virtual environment.
    """
    for line, binding in _read_bindings(path):
        has_prefix = prefix in binding.original.string.upper()
        # A quote that stays open takes the following lines, and the settings in them.
        _, *swallowed = binding.original.string.strip().splitlines() or [""]
        if has_prefix and binding.error:
            raise UsageError(
                f"Line {line} of {path.absolute()} cannot be read: a quote is not closed.", hint=_SYNTAX_HINT
            )
        if any(
            re.match(rf"\s*(export\s+)?{prefix}\w+\s*=", swallowed_line, re.IGNORECASE) for swallowed_line in swallowed
        ):
            raise UsageError(f"The quote in line {line} of {path.absolute()} is not closed.", hint=_SYNTAX_HINT)
        if has_prefix and binding.key and binding.value is None:
            raise UsageError(f"Line {line} of {path.absolute()} has no `=`.", hint=_SYNTAX_HINT)


def find_line(path: Path, name: str) -> int | None:
    """Return the number of the last line that sets a name, which is the one in effect."""
    lines = [line for line, binding in _read_bindings(path) if binding.key and binding.key.upper() == name.upper()]
    return lines[-1] if lines else None


def read_value(path: Path, name: str) -> str:
    """Return a name's value in the file, or "". Lines that cannot be parsed are skipped."""
    try:
        text = path.read_text(encoding="utf-8", errors="replace")
    except OSError:
        return ""
    values = [
        binding.value for binding in parse_stream(StringIO(text)) if binding.key and binding.key.upper() == name.upper()
    ]
    return (values[-1] if values else "") or ""


def _read_bindings(path: Path) -> list[tuple[int, Binding]]:
    """Each binding with its line."""
    try:
        raw = path.read_bytes()
    except (FileNotFoundError, IsADirectoryError, NotADirectoryError):
        return []
    except OSError as error:
        raise UsageError(
            f"{path.absolute()} cannot be read: {error.strerror}.",
            hint="Correct its owner and rights, or start Steersman in another folder.",
        ) from error
    text = raw.decode(errors="replace")
    if invalid_char := re.search("[\0\N{REPLACEMENT CHARACTER}]", text):
        line = text.count("\n", 0, invalid_char.start()) + 1
        raise UsageError(f"Line {line} of {path.absolute()} is not UTF-8 text.", hint="Save the file as UTF-8.")
    bindings = []
    for binding in parse_stream(StringIO(text)):
        original = binding.original.string
        blank = original[: len(original) - len(original.lstrip())]
        bindings.append((binding.original.line + blank.count("\n"), binding))
    return bindings
