"""Reload the policy when its file changes. An invalid file is reported, and the old policy stays in force."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Self, TypeAlias

from bot.core.clock import Clock
from bot.core.command import CommandRegistry
from bot.core.policy.engine import Policy
from bot.policyfile.load import load
from bot.policyfile.problem import BadPolicy, Problem
from bot.policyfile.yaml_reader import LARGEST

_EVERY: Final = 2.0
_PATIENCE: Final = 10.0
"""Seconds between two looks, and for one of them: the file may lie on a network's disk."""

_Signature: TypeAlias = tuple[int, int, int]


@dataclass(slots=True)
class PolicySource:
    """Watches one file. `changed` is given each new policy, `refused` each reason why a new file does not count.

    Each is called once per change. A file is loaded only after two polls in a row find it unchanged, so that a
    half-written one is skipped. A ConfigMap's symlinks are followed.
    """

    path: Path
    registry: CommandRegistry
    clock: Clock
    policy: Policy
    changed: Callable[[Policy], None]
    refused: Callable[[BadPolicy], None]
    _seen: _Signature | None = None
    _judged: _Signature | None = None

    @classmethod
    async def opened(
        cls,
        path: Path,
        registry: CommandRegistry,
        clock: Clock,
        *,
        changed: Callable[[Policy], None],
        refused: Callable[[BadPolicy], None],
    ) -> Self:
        """Read the file for the first time. Raises BadPolicy: there is no older policy to go on with."""
        try:
            signature, raw = await _look(path)
        except OSError as error:
            raise _unreadable(path, error) from error
        return cls(path, registry, clock, load(raw, registry), changed, refused, signature, signature)

    async def watch(self) -> None:
        """Poll the file until cancelled."""
        while True:
            await self.clock.sleep(_EVERY)
            await self.look()

    async def look(self) -> None:
        """Poll once: load a changed file if it is valid, and report it otherwise."""
        try:
            signature, raw = await _look(self.path)
        except OSError as error:
            # A missing file is reported once, like an invalid one.
            if self._seen is not None:
                self._seen = self._judged = None
                self.refused(_unreadable(self.path, error))
            return
        settled, self._seen = signature == self._seen, signature
        if not settled or signature == self._judged:
            return
        self._judged = signature
        try:
            found = await asyncio.to_thread(load, raw, self.registry)  # a large file takes a second
        except BadPolicy as error:
            self.refused(error)
            return
        if found != self.policy:
            self.policy = found
            self.changed(found)


async def _look(path: Path) -> tuple[_Signature, bytes]:
    """The file with its signature. Raises OSError, and TimeoutError (which is one) when the disk does not answer."""
    async with asyncio.timeout(_PATIENCE):
        return await asyncio.to_thread(_read, path)


def _read(path: Path) -> tuple[_Signature, bytes]:
    with path.open("rb") as file:
        stat = path.stat()
        return (stat.st_ino, stat.st_mtime_ns, stat.st_size), file.read(LARGEST + 1)


def _unreadable(path: Path, error: OSError) -> BadPolicy:
    return BadPolicy([Problem(0, f"{path.name} cannot be read: {error.strerror or 'the disk does not answer'}")])
