"""Reload the policy when its file changes. An invalid file is reported, and the old policy stays in force."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path
from typing import Final, Self, TypeAlias

from bot.core.clock import Clock
from bot.core.command import CommandRegistry
from bot.core.policy.engine import Policy
from bot.policyfile.load import load_policy
from bot.policyfile.problem import BadPolicy, PolicyProblem
from bot.policyfile.yaml_reader import MAX_POLICY_SIZE

_POLL_INTERVAL: Final = 2.0
_READ_TIMEOUT: Final = 10.0
"""Seconds between two looks, and for one of them: the file may lie on a network's disk."""

_Signature: TypeAlias = tuple[int, int, int]


@dataclass(slots=True)
class PolicySource:
    """Watches one file. `on_change` is given each new policy, `on_error` each reason why a new file does not count.

    Each is called once per change. A file is loaded only after two polls in a row find it unchanged, so that a
    half-written one is skipped. A ConfigMap's symlinks are followed.
    """

    path: Path
    registry: CommandRegistry
    clock: Clock
    policy: Policy
    on_change: Callable[[Policy], None]
    on_error: Callable[[BadPolicy], None]
    _last_signature: _Signature | None = None
    _loaded_signature: _Signature | None = None

    @classmethod
    async def from_file(
        cls,
        path: Path,
        registry: CommandRegistry,
        clock: Clock,
        *,
        on_change: Callable[[Policy], None],
        on_error: Callable[[BadPolicy], None],
    ) -> Self:
        """Read the file for the first time. Raises BadPolicy: there is no older policy to go on with."""
        try:
            signature, raw = await _read_with_timeout(path)
        except OSError as error:
            raise _build_read_error(path, error) from error
        return cls(path, registry, clock, load_policy(raw, registry), on_change, on_error, signature, signature)

    async def watch(self) -> None:
        """Poll the file until cancelled."""
        while True:
            await self.clock.sleep(_POLL_INTERVAL)
            await self.poll()

    async def poll(self) -> None:
        """Poll once: load a changed file if it is valid, and report it otherwise."""
        try:
            signature, raw = await _read_with_timeout(self.path)
        except OSError as error:
            # A missing file is reported once, like an invalid one.
            if self._last_signature is not None:
                self._last_signature = self._loaded_signature = None
                self.on_error(_build_read_error(self.path, error))
            return
        stable, self._last_signature = signature == self._last_signature, signature
        if not stable or signature == self._loaded_signature:
            return
        self._loaded_signature = signature
        try:
            policy = await asyncio.to_thread(load_policy, raw, self.registry)  # a large file takes a second
        except BadPolicy as error:
            self.on_error(error)
            return
        if policy != self.policy:
            self.policy = policy
            self.on_change(policy)


async def _read_with_timeout(path: Path) -> tuple[_Signature, bytes]:
    """The file with its signature. Raises OSError, and TimeoutError (which is one) when the disk does not answer."""
    async with asyncio.timeout(_READ_TIMEOUT):
        return await asyncio.to_thread(_read_file, path)


def _read_file(path: Path) -> tuple[_Signature, bytes]:
    with path.open("rb") as file:
        stat = path.stat()
        return (stat.st_ino, stat.st_mtime_ns, stat.st_size), file.read(MAX_POLICY_SIZE + 1)


def _build_read_error(path: Path, error: OSError) -> BadPolicy:
    return BadPolicy([PolicyProblem(0, f"{path.name} cannot be read: {error.strerror or 'the disk does not answer'}")])
