"""All pods of a cluster watched, in a process of its own: `python -m benchmarks.pod_watch KUBECONFIG [pages]`.

It prints one line of JSON: how many pods, seconds until all were known, the megabytes that they add, at the most while
they came and afterwards, and the longest that the loop stood still. `pages` has the server refuse to stream the list.
"""

import asyncio
import gc
import json
import random
import sys
import time
from contextlib import aclosing
from typing import Final

import psutil
from benchmarks.full_list import LoopMonitor

from bot.core.cluster import NamespaceScope
from bot.core.people import KubeconfigUser
from bot.kube import watch
from bot.kube.clusters import ConnectionOptions, connect
from bot.kube.credentials import Kubeconfig
from bot.kube.pod_watch import PodsSynced
from bot.runtime.wiring import SystemClock

_WITHIN: Final = 60.0


async def _measure(kubeconfig: str) -> None:
    clusters = await connect({"dev": Kubeconfig(kubeconfig, "dev")}, ConnectionOptions(SystemClock(), random.random))
    me, everywhere = KubeconfigUser(), NamespaceScope(("*",))
    await clusters.get_reader("dev", me, everywhere).pods.list("shop")
    watched = clusters.create_pod_watch("dev", me, everywhere)
    gc.collect()
    ticks = LoopMonitor()
    ticking = asyncio.create_task(ticks.run())
    began = time.perf_counter()
    async with asyncio.timeout(_WITHIN), aclosing(watched.iter_updates()) as news:
        async for watch_event in news:
            if isinstance(watch_event, PodsSynced):
                break
        took = time.perf_counter() - began
        ticking.cancel()
        gc.collect()
        after = psutil.Process().memory_info().rss
    await clusters.close()
    print(  # noqa: T201 - its answer
        json.dumps(
            {
                "pods": len(watched.pods),
                "seconds": took,
                "megabytes": (after - ticks.before) / 2**20,
                "most": (ticks.most - ticks.before) / 2**20,
                "blocked": ticks.blocked,
            }
        )
    )


if __name__ == "__main__":
    if sys.argv[2:] == ["pages"]:
        watch._STREAMED_LIST = (("sendInitialEvents", "true"),)
    asyncio.run(_measure(sys.argv[1]))
