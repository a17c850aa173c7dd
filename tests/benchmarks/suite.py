"""The benchmarks in their order. Each row goes to standard error when it is measured, the table to standard output."""

import asyncio
import gc
import os
import platform
import sys
import tempfile
import time
import timeit
from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from pathlib import Path
from typing import Final

from benchmarks import (
    alerts,
    answers,
    blocks,
    burst,
    checks,
    digests,
    growth,
    listing,
    pipeline,
    policies,
    processes,
    reads,
    real,
    slack_load,
)
from benchmarks.figures import Figure, format_report, print_progress
from rigs.controlplane.programs import find_binaries

BENCHMARKS: Final[Mapping[str, Callable[[], AsyncIterator[Figure]]]] = {
    "pipeline": pipeline.measure,
    "blocks": blocks.measure,
    "policies": policies.measure,
    "answers": answers.measure,
    "reads": reads.measure,
    "listing": listing.measure,
    "digests": digests.measure,
    "checks": checks.measure,
    "alerts": alerts.measure,
    "burst": burst.measure,
    "slack": slack_load.measure,
    "processes": processes.measure,
    "real": real.measure,
    "memory": slack_load.measure_memory,
}
GROWTH: Final = "growth"
"""Runs only when it is named, and has a table of its own."""
_LONG: Final = ("memory",)
_REPEATED_BY_REAL: Final = ("reads", "listing")


def main(names: Sequence[str]) -> None:
    """Run the named benchmarks, or the usual ones, and print Markdown. Exits 1 for an unknown name."""
    known = [*BENCHMARKS, GROWTH]
    if unknown := [name for name in names if name not in known]:
        sys.exit(f"There is no benchmark {', '.join(unknown)}; there are {', '.join(known)}.")
    left_out = (*_LONG, *(_REPEATED_BY_REAL if find_binaries() else ()))
    chosen = names or [name for name in BENCHMARKS if name not in left_out]
    began, load, speed = time.monotonic(), os.getloadavg()[0], _time_reference_work()
    # One folder for this process and its children, so that what a killed child leaves is removed too.
    with tempfile.TemporaryDirectory(prefix="bench-") as folder:
        Path(folder).chmod(0o711)  # PostgreSQL may run as another user
        tempfile.tempdir = os.environ["TMPDIR"] = folder
        figures = [figure for name in chosen if name != GROWTH for figure in asyncio.run(_run_benchmark(name))]
        tables = [format_report(figures)] if figures else []
        if GROWTH in chosen:
            gc.freeze()
            tables.append(asyncio.run(growth.measure()))
    machine = f"{os.cpu_count()} cores ({platform.machine()}), {platform.system()}, Python {platform.python_version()}"
    run = f"load {load:.1f} before and {os.getloadavg()[0]:.1f} after; {(time.monotonic() - began) / 60:.1f} minutes"
    loop = f"The reference loop took {speed:.1f} ms before and {_time_reference_work():.1f} ms after."
    print(f"Measured on {machine}; {run}. {loop}", *tables, sep="\n\n")  # noqa: T201 - a program that prints


def _time_reference_work() -> float:
    """Milliseconds of processor time for fixed work. The speed of a virtual machine varies, and no load shows that."""
    return 10 * timeit.timeit("sorted({str(i): [i] for i in range(10_000)})", number=100, timer=time.process_time)


async def _run_benchmark(name: str) -> list[Figure]:
    gc.collect()
    gc.freeze()  # as the bot does after its imports
    began, figures = time.monotonic(), []
    async for figure in BENCHMARKS[name]():
        print_progress(
            f"{name}, {time.monotonic() - began:.0f} s, load {os.getloadavg()[0]:.1f}: {' | '.join(figure.cells)}"
        )
        figures.append(figure)
    return figures
