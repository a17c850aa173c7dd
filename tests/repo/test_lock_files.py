"""The lock files: every package pinned with its hashes, nowhere to fetch it from, all that pyproject.toml asks for."""

import re
import tomllib
from pathlib import Path

import pytest
from packaging.requirements import Requirement
from packaging.utils import canonicalize_name

ROOT = Path(__file__).parents[2]
PROJECT = tomllib.loads((ROOT / "pyproject.toml").read_text())
LOCKS = ["requirements.lock", "requirements-dev.lock", "requirements-build.lock"]


def parse_lock_file(lock: str) -> dict[str, tuple[str, int]]:
    """Each package's version and how many hashes stand under it; any line of another form fails."""
    packages: dict[str, tuple[str, int]] = {}
    name = ""
    for line in (ROOT / lock).read_text().splitlines():
        if requirement_match := re.fullmatch(r"([a-z0-9.-]+)==([^ ]+)( ; [^\\]+)? \\", line):
            name = canonicalize_name(requirement_match[1])
            packages[name] = (requirement_match[2], 0)
        elif re.fullmatch(r"    --hash=sha256:[0-9a-f]{64}( \\)?", line):
            packages[name] = (packages[name][0], packages[name][1] + 1)
        else:
            pytest.fail(f"{lock} holds more than pins and hashes: {line}")
    return packages


def parse_requirements(lines: list[str]) -> list[Requirement]:
    return [Requirement(line) for line in lines]


@pytest.mark.parametrize("lock", LOCKS)
def test_every_pin_has_a_hash(lock: str) -> None:
    locked_versions = parse_lock_file(lock)

    assert locked_versions
    assert not [name for name, (_, hashes) in locked_versions.items() if hashes == 0]


@pytest.mark.parametrize("lock", LOCKS)
def test_a_lock_names_no_host_and_no_index(lock: str) -> None:
    text = (ROOT / lock).read_text()

    assert "://" not in text
    assert "index" not in text


@pytest.mark.parametrize(
    ("lock", "lines"),
    [
        ("requirements.lock", PROJECT["project"]["dependencies"]),
        ("requirements-dev.lock", PROJECT["project"]["dependencies"]),
        ("requirements-dev.lock", PROJECT["dependency-groups"]["dev"]),
        ("requirements-dev.lock", PROJECT["dependency-groups"]["build"]),
        ("requirements-build.lock", PROJECT["dependency-groups"]["build"]),
        ("requirements-build.lock", PROJECT["build-system"]["requires"]),
    ],
)
def test_project_requirements_are_locked_at_matching_versions(lock: str, lines: list[str]) -> None:
    locked_versions = parse_lock_file(lock)

    for requirement in parse_requirements(lines):
        version, _ = locked_versions[canonicalize_name(requirement.name)]
        assert requirement.specifier.contains(version), f"make lock: {requirement} is locked as {version}"


def test_the_locks_agree_with_one_another() -> None:
    development = parse_lock_file("requirements-dev.lock")

    assert parse_lock_file("requirements.lock").items() <= development.items()
    assert parse_lock_file("requirements-build.lock").items() <= development.items()
