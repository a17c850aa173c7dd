"""Looks at a cluster for alerts, in a process of its own: `python -m benchmarks.alert_looks KUBECONFIG`.

It prints one line of JSON: how many pods, seconds a look, the megabytes that looking adds, at the most and afterwards,
and the longest that the loop stood still.
"""

import asyncio
import gc
import json
import random
import sys
import time
from contextlib import aclosing
from datetime import UTC, datetime
from typing import Final

import psutil
from benchmarks.full_list import LoopMonitor

from bot.core.alerts.observation import observe
from bot.core.cluster import NamespaceScope
from bot.core.health.reading import read_snapshot
from bot.core.policy.rules import OBSERVER_IDENTITY
from bot.kube.clusters import ConnectionOptions, connect
from bot.kube.credentials import Kubeconfig
from bot.kube.pod_watch import PodsSynced
from bot.runtime.wiring import SystemClock

_LOOKS: Final = 4


async def _measure(kubeconfig: str) -> None:
    clusters = await connect({"dev": Kubeconfig(kubeconfig, "dev")}, ConnectionOptions(SystemClock(), random.random))
    everywhere = NamespaceScope(("*",))
    reader = clusters.get_reader("dev", OBSERVER_IDENTITY, everywhere)
    observe(await read_snapshot(reader, "shop"), datetime.now(UTC))
    gc.collect()
    ticks = LoopMonitor()
    ticking = asyncio.create_task(ticks.run())
    watched = clusters.create_pod_watch("dev", OBSERVER_IDENTITY, everywhere)
    async with aclosing(watched.iter_updates()) as news:
        async for watch_event in news:
            if isinstance(watch_event, PodsSynced):
                break
        began = time.perf_counter()
        for _ in range(_LOOKS):
            snapshot = await read_snapshot(reader, None, tuple(watched.pods.values()))
            await asyncio.to_thread(observe, snapshot, datetime.now(UTC))
        took = (time.perf_counter() - began) / _LOOKS
        ticking.cancel()
        gc.collect()
        after = psutil.Process().memory_info().rss
    await clusters.close()
    measurements = {
        "pods": len(watched.pods),
        "seconds": took,
        "megabytes": (after - ticks.before) / 2**20,
        "most": (ticks.most - ticks.before) / 2**20,
        "blocked": ticks.blocked,
    }
    print(json.dumps(measurements))  # noqa: T201 - its answer


if __name__ == "__main__":
    asyncio.run(_measure(sys.argv[1]))
