"""Alerts: how soon a broken pod is told once its rule's hold is over, and what looking at many pods costs."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

from benchmarks.figures import Figure, Unit, compute_percentile, format_spread
from benchmarks.listing import run_benchmark_module
from benchmarks.server import run_server
from rigs.bots.whole_bot import make_deployment, run_small_world
from rigs.clusters.watched_clusters import watch_world

from bot.core.alerts.incident import AlertState
from bot.core.alerts.timing import AlertTiming
from bot.demo import admission
from bot.store.alerts import SqlAlertStore

PODS: Final = 10_000
BROKEN_APPS: Final = 20
_SPEEDUP: Final = 24  # an image that cannot be pulled is told after 5 s then, instead of 2 minutes
_APART: Final = 1.5  # seconds
_WITHIN: Final = 120.0


async def measure() -> AsyncIterator[Figure]:
    lateness = await _measure_lateness()
    async with run_server("crowd", "20", str(PODS)) as folder:
        looks = await run_benchmark_module("benchmarks.alert_looks", str(folder / "bot"), pods=PODS)
    detail = f"{looks['seconds']:.1f} s a look, at the most {looks['most']:.0f} MB during one"
    yield Figure(
        "pod breaks → alert queued, after the hold, p95",
        Unit.SECONDS,
        compute_percentile(lateness, 95),
        1,
        format_spread(lateness, Unit.SECONDS),
    )
    yield Figure(f"{PODS:,} pods watched for alerts: extra memory", Unit.MEGABYTES, looks["megabytes"], 25, detail)
    yield Figure("the same: loop blocked at a stretch", Unit.MILLISECONDS, looks["blocked"], 0.05, "processor time")


async def _measure_lateness() -> list[float]:
    """Break apps one after the other, and return how late each is told."""
    notified_at: dict[str, float] = {}
    all_notified = asyncio.Event()
    advance = SqlAlertStore.save_state

    async def timed(alerts: SqlAlertStore, state: AlertState, messages: object) -> None:
        await advance(alerts, state, messages)  # type: ignore[arg-type]  # as it was called
        for incident in state.incidents:
            due = incident.main.since + incident.main.pending_for if incident.main.since else incident.opened
            notified_at.setdefault(incident.subject.label, (observed.clock.now() - due).total_seconds())
        if len(notified_at) == BROKEN_APPS:
            all_notified.set()

    SqlAlertStore.save_state = timed  # type: ignore[method-assign,assignment]  # for as long as this measures
    try:
        with TemporaryDirectory(prefix="steersman-bench-") as folder:
            async with run_small_world() as world, watch_world(world, Path(folder)) as observed:
                await observed.subscribe()
                timing = replace(AlertTiming().speed_up(_SPEEDUP), storm_threshold=2 * BROKEN_APPS)
                looking = asyncio.create_task(replace(observed.observer, timing=timing).run())
                for number in range(BROKEN_APPS):
                    broken = make_deployment(f"app{number:02}", replicas=1)
                    broken["spec"]["template"]["spec"]["containers"][0]["image"] = "app:v-bad"
                    admission.create(world.clusters["dev"].store, "deployments.apps", broken)
                    await asyncio.sleep(_APART)
                async with asyncio.timeout(_WITHIN):
                    await all_notified.wait()
                looking.cancel()
    finally:
        SqlAlertStore.save_state = advance  # type: ignore[method-assign]  # as above
    return list(notified_at.values())
