"""`check` of a namespace with 500 workloads: its time, and the memory that it takes in a fresh process."""

import asyncio
import json
import statistics
import sys
import time
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Final

import psutil
from benchmarks.chats import connect_user
from benchmarks.figures import Figure, Unit
from benchmarks.server import APPS, ROOT, make_child_environment, run_server

from bot.runtime.wiring import run_in_background

ROUNDS: Final = 5


async def measure() -> AsyncIterator[Figure]:
    async with run_server("apps", "1") as folder:
        child = await asyncio.create_subprocess_exec(
            sys.executable,
            "-m",
            "benchmarks.checks",
            folder / "bot",
            cwd=ROOT,
            env=make_child_environment(),
            stdout=asyncio.subprocess.PIPE,
        )
        seconds, processor, megabytes = json.loads((await child.communicate())[0])
    what = f"check of {APPS} workloads"
    yield Figure(what, Unit.SECONDS, seconds, 3.0, f"{Unit.SECONDS.show(processor)} of the bot's own processor time")
    yield Figure(f"{what}: more memory", Unit.MEGABYTES, megabytes, 50, f"the peak of {ROUNDS} checks")


async def _measure_check(kubeconfig: Path) -> tuple[float, float, float]:
    sizes, walls = [], []

    async def weigh() -> None:
        while True:
            sizes.append(psutil.Process().memory_info().rss)
            await asyncio.sleep(0.02)

    async with connect_user(kubeconfig, "dev") as alice:
        await alice.send_line("apps")
        began = time.process_time()
        async with run_in_background(weigh):
            for _ in range(ROUNDS):
                heard = await alice.send_line("check in crowd-00")
                walls.append(heard.last)
    assert f"({APPS} objects)" in str(heard.reply), heard.reply
    return statistics.median(walls), (time.process_time() - began) / ROUNDS, (max(sizes) - sizes[0]) / 2**20


if __name__ == "__main__":
    print(json.dumps(asyncio.run(_measure_check(Path(sys.argv[1])))))  # noqa: T201 - its answer
