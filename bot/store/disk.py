"""Whether a SQLite file can be written where it lies."""

import os
import shutil
from pathlib import Path

from bot.store.error_messages import build_unavailable_error


def check_disk(path: Path, min_free_bytes: int) -> bool:
    """Return whether the file exists. `min_free_bytes` is in bytes.

    Raises StoreUnavailable if it cannot be written or created there, or its disk has less space.
    """
    existing = next(candidate for candidate in (path, *path.parents) if candidate.exists())
    if not all(
        os.access(candidate, os.W_OK) for candidate in {existing, existing if existing.is_dir() else existing.parent}
    ):
        hint = "Correct its owner and rights, or mount it writable."
        raise build_unavailable_error(str(path), f"cannot be written: {existing} does not allow it", hint)
    free = shutil.disk_usage(existing).free
    if free < min_free_bytes:
        problem = f"has only {free / 1e6:.0f} MB left on its disk"
        raise build_unavailable_error(str(path), problem, "Make room, or enlarge the volume.")
    return existing == path
