"""Whole processes: how soon they are ready, and how much memory they take."""

import asyncio
import re
import statistics
import subprocess
import sys
import time
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path
from typing import Final

import psutil
from benchmarks.figures import Figure, Unit, format_spread
from benchmarks.server import make_child_environment, run_server

ROUNDS: Final = 3
STEERSMAN: Final = str(Path(sys.executable).with_name("steersman"))
_WITHIN: Final = 120.0
_AFTER: Final = ("get pods -A", "show deploy/myapp", "logs myapp", "versions", "deploy myapp v2", "deploy myapp v-bad")


class _Process:
    """`steersman` with a script that is written line by line."""

    def __init__(self, process: asyncio.subprocess.Process) -> None:
        self._process = process

    async def send_line(self, line: str) -> None:
        if self._process.stdin is None:
            raise RuntimeError("the pipe was asked for")
        self._process.stdin.write(f"/k8s {line}\n".encode())
        await self._process.stdin.drain()

    async def wait_for_answer(self) -> None:
        """Until the next answer, which begins with its place."""
        await self._read_until(re.compile(rb"dev/"))

    async def wait_until_settled(self) -> None:
        """Until everything that was typed has ended: a script runs one line after the other."""
        await self.send_line("help deploy")
        await self._read_until(re.compile(rb".*/k8s help deploy"))

    async def _read_until(self, wanted: re.Pattern[bytes]) -> None:
        """Until a line that begins like this. Raises AssertionError where the process ends before it comes."""
        if self._process.stdout is None:
            raise RuntimeError("the pipe was asked for")
        async with asyncio.timeout(_WITHIN):
            while line := await self._process.stdout.readline():
                if wanted.match(line):
                    return
        raise AssertionError(f"steersman ended before it said {wanted.pattern!r}")

    @property
    def cpu_seconds(self) -> float:
        return sum(psutil.Process(self._process.pid).cpu_times()[:2])

    @property
    def megabytes(self) -> float:
        return psutil.Process(self._process.pid).memory_info().rss / 2**20


@asynccontextmanager
async def _run_steersman(home: Path, *arguments: str) -> AsyncIterator[_Process]:
    process = await asyncio.create_subprocess_exec(
        STEERSMAN,
        *arguments,
        env={**make_child_environment(), "HOME": str(home)},
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
    )
    try:
        yield _Process(process)
        await asyncio.wait_for(process.communicate(b"\n"), _WITHIN)
    finally:
        if process.returncode is None:
            process.kill()
        await process.wait()


async def measure() -> AsyncIterator[Figure]:
    yield _measure_help()
    async with run_server("world") as folder:
        console = ("console", "--kubeconfig", str(folder / "alice"), "--context", "dev", "--yes")
        yield await _measure_start("start to first answer, `steersman console` on one cluster", folder, console, 1.5)
        yield await _measure_memory("memory of the whole process: `steersman console`", folder, console)
        yield await _measure_start(
            "start to first answer, `steersman demo` with both clusters", folder, ("demo",), None
        )
        yield await _measure_memory(
            "memory of the whole process: `steersman demo` with both clusters", folder, ("demo",)
        )


def _measure_help() -> Figure:
    taken = []
    for _ in range(ROUNDS + 1):
        began = time.perf_counter()
        subprocess.run([STEERSMAN, "--help"], env=make_child_environment(), capture_output=True, timeout=60, check=True)
        taken.append(time.perf_counter() - began)
    # The first run of a new tree writes its bytecode.
    warm = taken[1:]
    what = "`steersman --help`, median"
    return Figure(what, Unit.SECONDS, statistics.median(warm), 0.2, format_spread(warm, Unit.MILLISECONDS))


async def _measure_start(what: str, home: Path, arguments: tuple[str, ...], budget: float | None) -> Figure:
    taken = []
    for _ in range(ROUNDS + 1):
        began = time.perf_counter()
        async with _run_steersman(home, *arguments) as process:
            await process.send_line("pods")
            await process.wait_for_answer()
            taken.append(time.perf_counter() - began)
            worked = process.cpu_seconds
    detail = f"{worked:.2f} s of processor time; the very first start, without a database: {taken[0]:.2f} s"
    return Figure(f"{what}, median", Unit.SECONDS, statistics.median(taken[1:]), budget, detail)


async def _measure_memory(what: str, home: Path, arguments: tuple[str, ...]) -> Figure:
    async with _run_steersman(home, *arguments) as process:
        await process.send_line("pods")
        await process.wait_for_answer()
        fresh = process.megabytes
        for line in _AFTER:
            await process.send_line(line)
        await process.wait_until_settled()
        used = process.megabytes
    detail = f"{fresh:.0f} MB after the first answer, {used:.0f} MB after {len(_AFTER)} more commands"
    return Figure(what, Unit.MEGABYTES, used, 150, detail)
