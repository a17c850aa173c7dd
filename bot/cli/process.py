"""Process startup: imports and standard input. This module imports nothing heavy."""

import gc
import io
import os
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from typing import TextIO


@contextmanager
def pause_gc_for_imports() -> Iterator[None]:
    """Disable the garbage collector during imports, then freeze what was imported.

    Modules are never freed. Scanning them took a tenth of the startup time, and caused a running bot's longest pauses.
    """
    gc.disable()
    try:
        yield
    finally:
        gc.freeze()
        gc.enable()


def get_script_input() -> TextIO | None:
    """Return standard input if it is a script, or None on an interactive terminal.

    Invalid characters are replaced on input and output, so that they cannot abort a script.
    """
    for stream in (sys.stdin, sys.stdout):
        if isinstance(stream, io.TextIOWrapper):
            stream.reconfigure(errors="replace")
    if sys.stdin is None:
        return io.StringIO()
    drawable = sys.stdout.isatty() and os.environ.get("TERM", "dumb") != "dumb"
    return None if sys.stdin.isatty() and drawable else sys.stdin
