"""The oracle on a real cluster: the bot in one namespace, kubectl (the administrator's) in another.

One control plane stands in for two equal ones: each side says the case's namespace and gets its own, and what it reads
back says the case's again.
"""

import itertools
import os
from collections.abc import AsyncIterator, Iterator, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass, field
from pathlib import Path

from rigs.bots.chat import Bot
from rigs.clusters.real import DEV, open_real_cluster, run_real_bot
from rigs.controlplane.api import RealApiClient
from rigs.oracle.compare import CommandOutput, Json
from rigs.oracle.embedded import PERSON
from rigs.oracle.kubectl import Kubectl

# Several workers share the cluster: each has names of its own.
_WORKER = "PYTEST_XDIST_WORKER"


class _Side:
    poll_seconds = 0.2

    def __init__(self, api: RealApiClient, prefix: str) -> None:
        self._api = api
        self._prefix = prefix

    async def create(self, manifest: Json) -> None:
        meta = manifest["metadata"]
        key = "namespace" if "namespace" in meta else "name"
        await self._api.create({**manifest, "metadata": {**meta, key: self._prefix_namespace(meta[key])}})

    async def patch(self, resource: str, namespace: str, name: str, body: Json) -> None:
        await self._api.patch(resource, self._prefix_namespace(namespace), name, body)

    async def list(self, resource: str, namespace: str) -> Sequence[Json]:
        objects = await self._api.list(resource, self._prefix_namespace(namespace))
        return [{**obj, "metadata": {**obj["metadata"], "namespace": namespace}} for obj in objects]

    async def drop(self, namespace: str) -> None:
        await self._api.clear(self._prefix_namespace(namespace))

    def _prefix_namespace(self, namespace: str) -> str:
        return f"{self._prefix}-{namespace}"


class RealBotSide(_Side):
    def __init__(self, api: RealApiClient, bot: Bot) -> None:
        super().__init__(api, "bot")
        self._bot = bot

    async def act(self, line: str, namespace: str) -> CommandOutput:
        return await self._send_line(f"{line} -n {self._prefix_namespace(namespace)} --cluster {DEV}")

    async def _send_line(self, line: str) -> CommandOutput:
        answer = await self._bot.says(line, by=PERSON)
        text = answer.all_text
        if any(button.label == "Confirm" for button in answer.reply.buttons()):
            answer = await self._bot.clicks("Confirm", by=PERSON)
            text = f"{text}\n{answer.all_text}"
        return CommandOutput(text)


class RealKubectlSide(_Side):
    def __init__(self, api: RealApiClient, kubectl: Kubectl) -> None:
        super().__init__(api, "kubectl")
        self._kubectl = kubectl

    async def act(self, line: str, namespace: str) -> CommandOutput:
        printed = await self._kubectl.run(f"{line} -n {self._prefix_namespace(namespace)}", code=None)
        return CommandOutput(printed.text, printed.code)


@dataclass(frozen=True)
class RealTwins:
    bot: RealBotSide
    kubectl: RealKubectlSide
    _numbers: Iterator[int] = field(default_factory=lambda: itertools.count(1))

    def namespace(self) -> str:
        return f"{os.environ.get(_WORKER, 'gw')}-case-{next(self._numbers)}"


@asynccontextmanager
async def run_real_twins(folder: Path) -> AsyncIterator[RealTwins]:
    """Two sides of the real `dev`; what the bot and kubectl keep goes into `folder`."""
    async with open_real_cluster(DEV, folder) as cluster, run_real_bot((cluster,), folder) as bot:
        yield RealTwins(RealBotSide(cluster.api, bot), RealKubectlSide(cluster.api, cluster.kubectl()))
