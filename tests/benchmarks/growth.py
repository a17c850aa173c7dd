"""How a command's cost grows with the pods and events of other apps in its namespace, on the real control plane."""

import statistics
import time
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final

from benchmarks.chats import Typist, connected, traffic
from benchmarks.figures import markdown, progress
from benchmarks.real_cluster import CLUSTER, NAMESPACE, calm, crowd, logins, make_apps, make_events, real_cluster
from rigs.controlplane.programs import find_binaries

ROUNDS: Final = 5
APPS: Final = 30
PODS: Final = (10, 100, 1_000, 10_000)
EVENTS: Final = (10, 100, 1_000, 5_000)
AMONG_PODS: Final = ("myapp", "status myapp", "pods myapp", "logs myapp", "apps -A", "pods")
AMONG_EVENTS: Final = (
    "myapp",
    "status myapp",
    "show deploy/myapp",
    "show myapp",
    "events myapp",
    "events -w",
    "events",
)


async def measure() -> str:
    """Return two tables, with a column for each size."""
    if find_binaries() is None:
        return "Growth is not measured: the real control plane is not built (make controlplane)."
    events, pods = {}, {}
    async with real_cluster() as cluster:
        await cluster.seed_myapp()
        await make_apps(cluster.api, (NAMESPACE,), APPS, revisions=10)
        async with connected(logins(cluster.at, cluster.folder / "logins") / "bot", CLUSTER) as alice:
            for there, wanted in pairwise((0, *EVENTS)):
                await make_events(cluster.api, there, wanted - there)
                events[f"{wanted:,} events"] = await _column(alice, AMONG_EVENTS)
            for there, wanted in pairwise((0, *PODS)):
                await crowd(cluster.api, (NAMESPACE,), there, wanted - there)
                pods[f"{wanted:,} pods"] = await _column(alice, AMONG_PODS)
    return f"{_table(AMONG_EVENTS, events)}\n\n{_table(AMONG_PODS, pods)}"


async def _column(alice: Typist, lines: Sequence[str]) -> list[str]:
    await calm()
    return [await _cost(alice, line) for line in lines]


async def _cost(alice: Typist, line: str) -> str:
    """Return the time to the answer, the bot's own processor time, and what it read."""
    await alice.types(line)
    with traffic() as sizes:
        before = time.process_time()
        wall = statistics.median([(await alice.types(line)).last for _ in range(ROUNDS)])
        own = (time.process_time() - before) / ROUNDS
    cost = f"{wall * 1000:,.0f} ({own * 1000:,.0f}) ms, {sum(sizes) / ROUNDS / 1024:,.0f} kB in {len(sizes) // ROUNDS}"
    progress(f"growth: `{line}` {cost}")
    return cost


def _table(lines: Sequence[str], columns: Mapping[str, Sequence[str]]) -> str:
    return markdown(("command", *columns), zip((f"`{line}`" for line in lines), *columns.values(), strict=True))
