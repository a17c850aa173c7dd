"""How soon a person hears something: the first message of a read and of a plan, and the verdict after the fact."""

import asyncio
import time
from collections.abc import AsyncIterator
from itertools import cycle, islice
from typing import Final

from benchmarks.chats import TimedUser
from benchmarks.figures import Figure, Unit, compute_percentile, format_spread

from bot.cli.chat import open_demo_pipeline
from bot.core.reply import Tone
from bot.demo.controllers.delays import FAST
from bot.demo.objects import Json
from bot.demo.store import ObjectStore
from bot.settings import Settings

READS: Final = (
    "pods", "", "myapp", "status myapp", "get deploy", "get pods -A", "show deploy/myapp", "logs myapp", "events",
    "rollout history myapp", "images", "versions", "top", "nodes",
)  # fmt: skip
READ_COUNT: Final = 140
DEPLOY_COUNT: Final = 20
_SERVER: Final = "The embedded clusters share this process and its loop: their work, all in Python, is in the figure."


class _Completions:
    """When the API itself said that the rollout of a deployment was complete, by its generation."""

    def __init__(self, store: ObjectStore, name: str) -> None:
        self._events = store.subscribe("deployments.apps")
        self._name = name
        self.at: dict[int, float] = {}

    async def watch(self) -> None:
        async for event in self._events:
            meta = event.object["metadata"]
            if (meta["namespace"], meta["name"]) == ("shop", self._name) and is_rollout_complete(event.object):
                self.at.setdefault(meta["generation"], time.perf_counter())


def is_rollout_complete(deployment: Json) -> bool:
    """As `kubectl rollout status` decides it (k8s.io/kubectl/pkg/polymorphichelpers/rollout_status.go)."""
    meta, status, wanted = deployment["metadata"], deployment.get("status", {}), deployment["spec"]["replicas"]
    counts = [status.get(name, 0) for name in ("replicas", "updatedReplicas", "availableReplicas")]
    return bool(status.get("observedGeneration") == meta["generation"] and counts == [wanted] * len(counts))


async def measure() -> AsyncIterator[Figure]:
    async with open_demo_pipeline(Settings.model_construct(), FAST) as (pipeline, world):
        alice = TimedUser(pipeline)
        for line in READS:
            await alice.send_line(line)
        reads = [(await alice.send_line(line)).first for line in islice(cycle(READS), READ_COUNT)]
        store = world.clusters["dev"].store
        completions = _Completions(store, "myapp")
        watching = asyncio.create_task(completions.watch())
        plans, verdicts = [], []
        try:
            for number in range(2, DEPLOY_COUNT + 2):
                heard = await alice.send_line(f"deploy myapp v{number}")
                if heard.reply.tone is not Tone.GOOD:
                    raise AssertionError(f"deploy v{number} ended with: {heard.reply.headline}")
                plans.append(heard.first)
                generation = store.get("deployments.apps", "shop", "myapp")["metadata"]["generation"]
                verdicts.append(heard.messages[-1][0] - completions.at[generation])
        finally:
            watching.cancel()
            await asyncio.gather(watching, return_exceptions=True)
    unit = Unit.MILLISECONDS
    yield Figure(
        "Enter → first visible message of a read, p95",
        Unit.SECONDS,
        compute_percentile(reads, 95),
        1.0,
        f"{len(reads)} reads; {format_spread(reads, unit)}",
        _SERVER,
    )
    yield Figure(
        "Enter → first visible message of a plan with preview, p95",
        Unit.SECONDS,
        compute_percentile(plans, 95),
        1.0,
        f"{len(plans)} deploys; {format_spread(plans, unit)}",
        _SERVER,
    )
    yield Figure(
        "rollout complete in the API → verdict said, p95",
        Unit.SECONDS,
        compute_percentile(verdicts, 95),
        None,
        f"{len(verdicts)} rollouts; {format_spread(verdicts, unit)}",
        _SERVER,
    )
