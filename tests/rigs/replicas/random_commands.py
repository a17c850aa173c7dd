"""A random mix of commands: good, bad and slow deploys, scalings, undos, reads, and requests from a guest.

There is also a mix for changes that need approval.
"""

from collections.abc import Iterator, Sequence
from random import Random
from typing import Final

APPS: Final = tuple(f"app{number}" for number in range(10))

_GUEST_SHARE: Final = 0.05  # of all; eve may nothing


def generate_commands(rng: Random, apps: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Without end: a line, and who asks. A version is never asked for twice, unless it is bad or slow."""
    version = 100
    while True:
        version += 1
        app = rng.choice(apps)
        if rng.random() < _GUEST_SHARE:
            yield f"deploy {app} v{version}", "eve"
            continue
        lines = {
            f"deploy {app} v{version}": 6,
            f"deploy {app} v-slow": 1,
            f"deploy {app} v-bad": 1,
            f"scale {app} {rng.randint(1, 4)}": 4,
            f"scale {app} 0": 2,
            f"undo {app}": 3,
            f"restart {app}": 2,
            f"status {app}": 2,
            f"pods {app}": 2,
        }
        (line,) = rng.choices(list(lines), list(lines.values()))
        yield line, rng.choice(("alice", "bob"))


def generate_gated_commands(rng: Random, apps: Sequence[str]) -> Iterator[tuple[str, str]]:
    """Without end, as `generate_commands`: most need approval, some break the glass, a few ask what waits."""
    version = 100
    while True:
        version += 1
        app = rng.choice(apps)
        lines = {
            f"deploy {app} v{version}": 8,
            f"deploy {app} v-bad": 1,
            f"deploy {app} v-slow": 1,
            f"scale {app} {rng.randint(1, 4)}": 2,
            f"scale {app} 0": 2,
            f"undo {app}": 2,
            f"restart {app}": 1,
            f"deploy {app} v{version} --break-glass 'they cannot pay'": 2,
            "approvals": 1,
            "approvals --review": 2,
        }
        (line,) = rng.choices(list(lines), list(lines.values()))
        yield line, "bob" if line.startswith("approvals") else rng.choice(("alice", "alice", "dora", "bob"))
