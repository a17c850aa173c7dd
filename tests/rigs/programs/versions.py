"""The versions of the programs that tests find on a machine, and a mark for tests that need a newer one."""

import os
import re
import subprocess
from functools import cache
from pathlib import Path

import pytest
from packaging.version import Version

_VERSION_ARGUMENTS = {
    "kubectl": ("version", "--client"),
    "helm": ("version", "--short"),
    "helm3": ("version", "--short"),
}


@cache
def read_version(program: str | Path | None) -> Version | None:
    """Ask a program for its version. Return None if it is missing or names none."""
    if program is None:
        return None
    arguments = _VERSION_ARGUMENTS.get(Path(program).name.partition(".")[0], ("--version",))
    # Some distributions' kubectl asks the current cluster which version to be.
    environment = os.environ | {"KUBECONFIG": os.devnull}
    try:
        result = subprocess.run([program, *arguments], env=environment, capture_output=True, text=True, check=False)
    except OSError:
        return None
    number = re.search(r"\d+(\.\d+)+", result.stdout) or re.search(r"\d+", result.stdout)
    return Version(number[0]) if number else None


def has_version(program: str | Path | None, oldest: str) -> bool:
    """Return whether a program is there, in this version or a newer one."""
    version = read_version(program)
    return version is not None and version >= Version(oldest)


def require_version(program: str | Path | None, oldest: str, feature: str) -> pytest.MarkDecorator:
    """Return a mark that leaves a test out, with the reason, if the program is too old to have a feature."""
    return pytest.mark.skipif(
        not has_version(program, oldest),
        reason=f"{feature} needs version {oldest} or newer, and this machine has {read_version(program) or 'none'}.",
    )
