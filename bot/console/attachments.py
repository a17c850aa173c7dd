"""The file of `apply -f FILE`: what Slack sends as an attachment is read from the disk here."""

import re
from pathlib import Path
from typing import Final

from bot.core.errors import Refused
from bot.core.manifests.pasted import decode_file
from bot.core.manifests.reader import LIMITS
from bot.core.requests.form_answers import takes_attachment

STANDARD_INPUT: Final = "-"
_OPTION: Final = re.compile(r"""\s(?:-f|--filename)[\s=]+(?:"([^"]+)"|'([^']+)'|(\S+))""")


def find_file_option(line: str) -> str:
    """Return the file that a line asks to attach, "" for none."""
    match = _OPTION.search(line) if takes_attachment(line) else None
    return "".join(match.groups("")) if match else ""


def read_attachment(name: str) -> str:
    """Return the text of a file. Raises Refused."""
    try:
        with Path(name).expanduser().open("rb") as file:
            content = file.read(LIMITS.size + 1)
        if len(content) > LIMITS.size:
            raise Refused(f"{name} is larger than {LIMITS.size // 1024} KiB.", hint="Apply it in parts.")
        return decode_file(content) or "\n"  # an empty file is still an attachment
    except UnicodeDecodeError:
        raise Refused(f"{name} is not UTF-8 text.", hint="Save it as UTF-8.") from None
    except (OSError, RuntimeError, ValueError) as error:
        reason = error.strerror if isinstance(error, OSError) else "this is not a valid path"
        raise Refused(f"{name} cannot be read: {reason}.", hint="Name one YAML file.") from None
