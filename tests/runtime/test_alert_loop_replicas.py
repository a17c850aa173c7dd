"""Several replicas on one database look at the same moment, as while a lease changes hands: a channel reads it once."""

import asyncio
from contextlib import AsyncExitStack
from dataclasses import replace
from datetime import timedelta
from functools import partial
from pathlib import Path

import pytest
from rigs.bots.whole_bot import make_deployment, run_small_world
from rigs.clusters.apiserver import eventually
from rigs.clusters.watched_clusters import watch_world
from rigs.databases.stores import create_database, open_test_store

from bot.core.errors import Superseded
from bot.demo import admission
from bot.demo.store import ObjectStore

REPLICAS = 3
APPS = ("cart", "myapp", "web")


@pytest.mark.parametrize("kind", ["sqlite", pytest.param("postgres", marks=pytest.mark.postgres)])
async def test_only_one_of_three_replicas_reports_each_problem(kind: str, tmp_path: Path) -> None:
    async with AsyncExitStack() as stack:
        world = await stack.enter_async_context(run_small_world())
        watched_cluster = await stack.enter_async_context(watch_world(world, tmp_path))
        url = await stack.enter_async_context(create_database(kind, tmp_path / "shared"))
        stores = [
            await stack.enter_async_context(open_test_store(url, f"replica{number}", shared=True))
            for number in range(REPLICAS)
        ]
        shared = replace(watched_cluster, store=stores[0])
        await shared.subscribe()
        observers = [
            replace(watched_cluster.observer, alerts=store.alerts, outbox=store.outbox, ledger=store.ledger)
            for store in stores
        ]

        cluster = world.clusters["dev"].store
        for app in APPS:
            broken_deployment = make_deployment(app)
            broken_deployment["spec"]["template"]["spec"]["containers"][0]["image"] = f"{app}:v-bad"
            admission.create(cluster, "deployments.apps", broken_deployment)
            await eventually(partial(_is_waiting_for_image, cluster, app))
            watched_cluster.clock.by += timedelta(minutes=5)
            results = await asyncio.gather(*(observer.poll("dev") for observer in observers), return_exceptions=True)
            assert {type(result) for result in results if isinstance(result, BaseException)} <= {Superseded}

        await observers[0].poll("dev")
        posted: list[str] = []
        while due := await stores[1].outbox.claim_due(50):
            for outgoing in due:
                posted.append(outgoing.message.key)
                await stores[1].outbox.mark_posted(outgoing, f"{len(posted)}.1")
        assert len([key for key in posted if "~" not in key]) == len(APPS)
        assert await stores[2].alerts.count_posted("ops", watched_cluster.clock.now() - timedelta(days=1)) == len(APPS)


def _is_waiting_for_image(cluster: ObjectStore, app: str) -> bool:
    """Whether all pods of an app are there and wait for their image."""
    pods = [pod for pod in cluster.list("pods", "shop") if pod["metadata"]["labels"]["app"] == app]
    states = [
        container_status["state"] for pod in pods for container_status in pod["status"].get("containerStatuses") or ()
    ]
    return len(states) == 3 and all("waiting" in state for state in states)
