"""How a command's cost grows with the pods and events of other apps in its namespace, on the real control plane."""

import statistics
import time
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Final

from benchmarks.chats import TimedUser, connect_user, record_response_sizes
from benchmarks.figures import format_markdown_table, print_progress
from benchmarks.real_cluster import (
    CLUSTER,
    NAMESPACE,
    create_running_pods,
    make_apps,
    make_events,
    run_real_cluster,
    wait_until_idle,
    write_kubeconfigs,
)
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
    async with run_real_cluster() as cluster:
        await cluster.seed_myapp()
        await make_apps(cluster.api, (NAMESPACE,), APPS, revisions=10)
        async with connect_user(write_kubeconfigs(cluster.at, cluster.folder / "logins") / "bot", CLUSTER) as alice:
            for there, wanted in pairwise((0, *EVENTS)):
                await make_events(cluster.api, there, wanted - there)
                events[f"{wanted:,} events"] = await _measure_column(alice, AMONG_EVENTS)
            for there, wanted in pairwise((0, *PODS)):
                await create_running_pods(cluster.api, (NAMESPACE,), there, wanted - there)
                pods[f"{wanted:,} pods"] = await _measure_column(alice, AMONG_PODS)
    return f"{_format_table(AMONG_EVENTS, events)}\n\n{_format_table(AMONG_PODS, pods)}"


async def _measure_column(alice: TimedUser, lines: Sequence[str]) -> list[str]:
    await wait_until_idle()
    return [await _measure_cost(alice, line) for line in lines]


async def _measure_cost(alice: TimedUser, line: str) -> str:
    """Return the time to the answer, the bot's own processor time, and what it read."""
    await alice.send_line(line)
    with record_response_sizes() as sizes:
        before = time.process_time()
        wall = statistics.median([(await alice.send_line(line)).last for _ in range(ROUNDS)])
        own = (time.process_time() - before) / ROUNDS
    cost = f"{wall * 1000:,.0f} ({own * 1000:,.0f}) ms, {sum(sizes) / ROUNDS / 1024:,.0f} kB in {len(sizes) // ROUNDS}"
    print_progress(f"growth: `{line}` {cost}")
    return cost


def _format_table(lines: Sequence[str], columns: Mapping[str, Sequence[str]]) -> str:
    return format_markdown_table(
        ("command", *columns), zip((f"`{line}`" for line in lines), *columns.values(), strict=True)
    )
