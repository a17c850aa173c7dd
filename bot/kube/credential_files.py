"""Read certificates, keys and tokens, as whatever encoding an editor or a Windows shell saved them in."""

import base64
import codecs
from pathlib import Path

from bot.core.errors import Refused


def read_text_file(file: Path) -> str:
    """Return the text of a file. Raises OSError."""
    content = file.read_bytes()
    wide = content.startswith((codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE))
    return content.decode("utf-16" if wide else "utf-8-sig", "replace")


def read_data_or_file(data: str, file: str, folder: Path, label: str, owner: str) -> str:
    """Return what a kubeconfig's `…-data` field holds, else what its file does, else "". Raises Refused."""
    try:
        if data:
            return base64.b64decode("".join(data.split()), validate=True).decode(errors="replace")
        return read_text_file(folder / file) if file else ""
    except (OSError, ValueError):
        # Not chained: an error of a decoder holds what it could not decode.
        raise build_damaged_error(label, owner) from None


def build_damaged_error(label: str, owner: str) -> Refused:
    """Return the error for a file or field that is missing, empty or no credential."""
    return Refused(
        f"The {label} of the {owner} is missing or damaged.", hint="`kubectl` with the same context says more."
    )
