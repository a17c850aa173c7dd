"""The file of `steersman demo --kubeconfig FILE`: made before the clusters start, deleted when they have ended."""

from __future__ import annotations

import os
import shlex
import signal
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from bot.core.errors import Refused

_EXIT_SIGNALS = (signal.SIGHUP, signal.SIGTERM)  # a closed terminal and `kill`: by default nothing would be deleted


@contextmanager
def create_login_file(path: Path | None) -> Iterator[None]:
    """Create an empty file that only its owner can read, and delete it at the end, also after SIGTERM and SIGHUP.

    Without a path do nothing. Raises Refused when the file exists already or cannot be created.
    """
    if path is None:
        yield
        return
    try:
        os.close(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o600))
    except FileExistsError:
        hint = "Name a file that does not exist yet, or delete this one if an earlier demo left it."
        raise Refused(f"{path} exists already and was not changed.", hint=hint) from None
    except OSError as error:
        raise Refused(f"{path} cannot be created: {error.strerror}.", hint="Name another file.") from None

    def delete_and_exit(number: int, _frame: object) -> None:
        path.unlink(missing_ok=True)
        signal.signal(number, signal.SIG_DFL)
        signal.raise_signal(number)

    previous_handlers = {number: signal.signal(number, delete_and_exit) for number in _EXIT_SIGNALS}
    try:
        yield
    finally:
        for number, handler in previous_handlers.items():
            signal.signal(number, handler)
        path.unlink(missing_ok=True)


def format_usage_hint(path: Path | None) -> str:
    """Return the line that the chat shows under its header; "" without a path."""
    if path is None:
        return ""
    return f"\nkubectl --kubeconfig {shlex.quote(str(path))} get pods · works beside this chat, until it ends"
