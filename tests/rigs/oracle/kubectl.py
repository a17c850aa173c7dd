"""kubectl, run as a person would run it: with a kubeconfig and without anybody's settings.

It is the one that the variable KUBECTL names, else the one that was built with the real control plane, else the
machine's own. A test of something recent says so: `require_version(KUBECTL, …)`.
"""

import asyncio
import os
import shlex
import shutil
from collections.abc import AsyncIterator, Awaitable, Callable
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path

from rigs.controlplane.programs import find_binaries
from rigs.programs.versions import require_version

_BUILT = find_binaries()
KUBECTL = shutil.which(os.environ.get("KUBECTL") or ("kubectl" if _BUILT is None else str(_BUILT / "kubectl")))

# The oldest that all these tests are known to pass with. 1.27, for one, prints and writes several things otherwise.
needs_kubectl = require_version(KUBECTL, "1.32", "A comparison with kubectl")

_TIMEOUT_SECONDS = 30.0


@dataclass(frozen=True)
class KubectlOutput:
    """What kubectl wrote and how it ended."""

    code: int
    out: str
    err: str

    @property
    def text(self) -> str:
        return f"{self.out}{self.err}"


class Kubectl:
    """One login. Everything that kubectl keeps (its caches) goes into `home`."""

    def __init__(self, kubeconfig: Path, home: Path, context: str = "") -> None:
        self._start = [str(KUBECTL), *([f"--context={context}"] if context else [])]
        self._env = {
            "PATH": os.environ.get("PATH", ""),
            "HOME": str(home),
            "KUBECONFIG": str(kubeconfig),
            "GOGC": "off",  # it ends too soon to need a garbage collector
            # A diff is compared as text: the same one everywhere.
            "KUBECTL_EXTERNAL_DIFF": "diff -u -N",
        }

    async def run(self, line: str, *, text: str = "", code: int | None = 0) -> KubectlOutput:
        """Run a line as a shell would read it, with `text` on its standard input.

        Any exit code but `code` fails the test; None takes every one.
        """
        async with self._start_process(line) as process, asyncio.timeout(_TIMEOUT_SECONDS):
            out, err = await process.communicate(text.encode())
        printed = KubectlOutput(process.returncode or 0, out.decode(), err.decode())
        assert code is None or printed.code == code, f"kubectl {line}\n{printed.text}"
        return printed

    @asynccontextmanager
    async def stream(self, line: str) -> AsyncIterator[Callable[[str], Awaitable[str]]]:
        """Run a line that does not end by itself; inside, wait until it prints a line that holds what is given."""
        async with self._start_process(line) as process:
            if process.stdout is None:
                raise RuntimeError("its output was asked for")
            out = process.stdout

            async def until(expected: str) -> str:
                async with asyncio.timeout(_TIMEOUT_SECONDS):
                    while expected not in (printed := (await out.readline()).decode()):
                        assert printed, f"kubectl {line} ended before it printed {expected!r}"
                return printed

            yield until

    @asynccontextmanager
    async def _start_process(self, line: str) -> AsyncIterator[asyncio.subprocess.Process]:
        process = await asyncio.create_subprocess_exec(
            *self._start,
            *shlex.split(line),
            env=self._env,
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
            stderr=asyncio.subprocess.PIPE,
        )
        try:
            yield process
        finally:
            if process.returncode is None:
                process.kill()
            await process.communicate()
