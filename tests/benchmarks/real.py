"""The bot and kubectl on the real control plane, in one run: reads, rollouts, many pods, and what crosses the wire."""

import asyncio
import statistics
import time
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from benchmarks import kubectl, listing, reads
from benchmarks.answers import is_rollout_complete
from benchmarks.chats import TimedUser, connect_user
from benchmarks.figures import Figure, Unit
from benchmarks.real_cluster import (
    CLUSTER,
    create_running_pods,
    make_apps,
    make_events,
    make_namespaces,
    run_counting_proxy,
    run_real_cluster,
    wait_until_idle,
    write_kubeconfigs,
)
from benchmarks.server import PODS
from rigs.clusters.real import RealCluster
from rigs.controlplane.api import RealApiClient
from rigs.controlplane.programs import find_binaries, read_kubernetes_version

from bot.core.reply import Tone

ROUNDS: Final = 3
SLOW_ROUNDS: Final = 2
EVENTS: Final = 2_500
APPS: Final = 100
WATCHED: Final = 10_000
ON: Final = f"real {read_kubernetes_version()}: "
_VERSIONS: Final = count(2)
_SLOW: Final = "three replicas that take 1.5 s each to become ready"
_QUICK: Final = "three replicas that are ready at once"
_NOISE: Final = (
    "No budget: with pods that are ready after 50 ms the figure is how long the controllers take, which differs by a "
    "factor of three between equal runs on a machine of two cores."
)
_COMPRESSED: Final = (
    "As they cross the wire. An API server compresses what is above 128 KiB: kubectl's tables, which carry every pod's "
    "metadata, are 24 MB before that, and the bot's are sent as they are."
)
_IN_PAGES: Final = (
    "As from a server that cannot stream the list: pages of 500, each of which stands in memory as a whole."
)


async def measure() -> AsyncIterator[Figure]:
    built = find_binaries()
    if built is None:
        why = "the real control plane is not built (make controlplane)"
        yield Figure("all of this on the real control plane", Unit.RATIO, None, None, why)
        return
    binary = str(built / "kubectl")
    async with run_real_cluster() as cluster:
        await cluster.seed_myapp()
        await wait_until_idle()
        folder = write_kubeconfigs(cluster.at, cluster.folder / "logins")
        for stage in (_measure_quiet_cluster, _measure_among_events, _measure_among_pods):
            async for figure in stage(cluster, folder, binary):
                yield figure


async def _measure_quiet_cluster(cluster: RealCluster, folder: Path, binary: str) -> AsyncIterator[Figure]:
    async for figure in reads.compare_with_kubectl(folder, (CLUSTER,), binary, on=ON):
        yield figure
    async for figure in _measure_rollouts(cluster, folder, binary, ON, 1.1):
        yield figure


async def _measure_among_events(cluster: RealCluster, folder: Path, binary: str) -> AsyncIterator[Figure]:
    await make_events(cluster.api, 0, EVENTS)
    await wait_until_idle()
    on = f"{ON}{EVENTS:,} events: "
    card = [("myapp", "describe deployment/myapp -n shop")]
    async for figure in reads.compare_with_kubectl(folder, (CLUSTER,), binary, on=on, pairs=card, budget=0.5):
        yield figure
    async for figure in _measure_rollouts(cluster, folder, binary, on, 1.05):
        yield figure


async def _measure_among_pods(cluster: RealCluster, folder: Path, binary: str) -> AsyncIterator[Figure]:
    namespaces = [f"crowd-{number:02}" for number in range(listing.NAMESPACES)]
    await make_namespaces(cluster.api, namespaces)
    await make_apps(cluster.api, namespaces, APPS, revisions=3)
    await create_running_pods(cluster.api, namespaces, 0, PODS)
    await wait_until_idle()
    on, apps = f"{ON}{APPS} apps, {PODS:,} pods: ", [("apps -A", "get deploy,sts,ds -A")]
    async for figure in reads.compare_with_kubectl(folder, (CLUSTER,), binary, on=on, pairs=apps):
        yield figure
    for figure in await listing.measure_tables(folder, binary, on=ON):
        yield figure
    for figure in await listing.measure_objects(folder, f"{listing.NAMESPACES} namespaces", on=ON):
        yield figure
    yield await _measure_bytes(cluster, binary)
    await create_running_pods(cluster.api, namespaces, PODS, WATCHED - PODS)
    for figure in await _measure_pod_watch(folder):
        yield figure


class _Completions:
    """When the API said that the rollout of myapp was complete, by its generation."""

    def __init__(self, api: RealApiClient) -> None:
        self._api = api
        self._last = 0
        self.at: dict[int, float] = {}

    async def watch(self) -> None:
        async for change, deployment in self._api.watch("deployments.apps"):
            if change != "BOOKMARK" and deployment["metadata"]["name"] == "myapp":
                self._last = max(self._last, deployment["metadata"]["generation"])
                if is_rollout_complete(deployment):
                    self.at.setdefault(deployment["metadata"]["generation"], time.perf_counter())

    async def newest(self) -> float:
        """The second (of `time.perf_counter`) at which the newest rollout was complete."""
        async with asyncio.timeout(5):
            while self._last not in self.at:  # noqa: ASYNC110  # whoever saw it complete may have been quicker
                await asyncio.sleep(0.01)
        return self.at[self._last]


@dataclass(frozen=True, slots=True)
class _RolloutTimes:
    """Seconds of each rollout: from Enter to the verdict, and of these how many after the API had it complete."""

    taken: list[float] = field(default_factory=list)
    late: list[float] = field(default_factory=list)

    async def add(self, began: float, ended: float, completions: _Completions) -> None:
        self.taken.append(ended - began)
        self.late.append(ended - await completions.newest())


async def _measure_rollouts(
    cluster: RealCluster, folder: Path, binary: str, on: str, most: float
) -> AsyncIterator[Figure]:
    completions = _Completions(cluster.api)
    watching = asyncio.create_task(completions.watch())
    try:
        async with connect_user(folder / "bot", CLUSTER) as alice:
            with TemporaryDirectory(prefix="steersman-bench-") as home:
                other = kubectl.Kubectl(folder / "alice", Path(home), binary)
                await _time_alternating_rollouts(alice, other, completions, "v-warm", 1)
                slow = await _time_alternating_rollouts(alice, other, completions, "v-slow", SLOW_ROUNDS)
                quick = await _time_alternating_rollouts(alice, other, completions, "v", ROUNDS)
    finally:
        watching.cancel()
        await asyncio.gather(watching, return_exceptions=True)
    what = "`deploy` to its verdict / `kubectl set image && kubectl rollout status`"
    for pods, budget, note, (bot_rollouts, kubectl_rollouts) in (
        (_SLOW, most, "", slow),
        (_QUICK, None, _NOISE, quick),
    ):
        mine, its = statistics.median(bot_rollouts.taken), statistics.median(kubectl_rollouts.taken)
        bot_delay, kubectl_delay = (
            Unit.MILLISECONDS.show(statistics.median(rollouts.late)) for rollouts in (bot_rollouts, kubectl_rollouts)
        )
        detail = (
            f"{mine:.2f} s, the preview included, against {its:.2f} s, medians of {len(bot_rollouts.taken)}; "
            f"said {bot_delay} after the API had it complete, by kubectl {kubectl_delay}"
        )
        yield Figure(f"{on}{what}, {pods}", Unit.RATIO, mine / its, budget, detail, note)


async def _time_alternating_rollouts(
    alice: TimedUser, other: kubectl.Kubectl, completions: _Completions, tag: str, rounds: int
) -> tuple[_RolloutTimes, _RolloutTimes]:
    """By turns, so that both meet the same cluster; each version is new to it."""
    bot_rollouts, kubectl_rollouts = _RolloutTimes(), _RolloutTimes()
    for _ in range(rounds):
        heard = await alice.send_line(f"deploy myapp {tag}{next(_VERSIONS)}")
        if heard.reply.tone is not Tone.GOOD:
            raise AssertionError(f"the deploy ended with: {heard.reply.headline}")
        await bot_rollouts.add(heard.began, heard.messages[-1][0], completions)
        change = f"set image deployment/myapp myapp=myapp:{tag}{next(_VERSIONS)} -n shop"
        began = time.perf_counter()
        await asyncio.to_thread(other.time_command, change, "rollout status deployment/myapp -n shop")
        await kubectl_rollouts.add(began, time.perf_counter(), completions)
    return bot_rollouts, kubectl_rollouts


async def _measure_bytes(cluster: RealCluster, binary: str) -> Figure:
    """What both read over the wire for the same table, the connection and kubectl's discovery included."""
    async with run_counting_proxy(cluster) as (folder, line):
        async with connect_user(folder / "bot", CLUSTER) as alice:
            await alice.send_line("pods -A")
            own = line.bytes_received
        with TemporaryDirectory(prefix="steersman-bench-") as home:
            other = kubectl.Kubectl(folder / "alice", Path(home), binary)
            await asyncio.to_thread(other.time_command, "get nodes")
            before = line.bytes_received
            await asyncio.to_thread(other.time_command, "get pods -A")
            its = line.bytes_received - before
    detail = f"{own / 2**20:.2f} MB against {its / 2**20:.2f} MB"
    what = f"{ON}bytes read for `pods -A` / `kubectl get pods -A`"
    return Figure(what, Unit.RATIO, own / its, None, detail, _COMPRESSED)


async def _measure_pod_watch(folder: Path) -> list[Figure]:
    watch = ("benchmarks.pod_watch", str(folder / "admin"))
    streamed = await listing.run_benchmark_module(*watch, pods=WATCHED)
    paged = await listing.run_benchmark_module(*watch, "pages", pods=WATCHED)
    what = f"{ON}{WATCHED:,} watched pods"
    return [
        Figure(f"{what}: extra memory", Unit.MEGABYTES, streamed["megabytes"], 25, _describe_run(streamed)),
        Figure(f"{what}: loop blocked at a stretch", Unit.MILLISECONDS, streamed["blocked"], 0.05, "processor time"),
        Figure(
            f"{what}, read in pages: extra memory",
            Unit.MEGABYTES,
            paged["megabytes"],
            25,
            _describe_run(paged),
            _IN_PAGES,
        ),
    ]


def _describe_run(run: dict[str, float]) -> str:
    most = Unit.MEGABYTES.show(run["most"])
    return f"at the most {most} while they came; all {run['pods']:,.0f} known after {run['seconds']:.2f} s"
