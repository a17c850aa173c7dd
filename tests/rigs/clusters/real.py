"""The real control plane as tests use it: its API as an administrator, the bot and kubectl on it, fresh namespaces.

A test that uses any of this carries the marker `real` (`rigs.controlplane.around_pytest`).
"""

import asyncio
import json
import os
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Sequence
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace
from functools import partial
from importlib import resources
from pathlib import Path
from string import Template
from typing import Final
from uuid import uuid4

import aiohttp
import yaml
from rigs.bots.chat import Bot
from rigs.bots.pipelines import build_services, open_pipeline
from rigs.controlplane.api import MERGE, ApiRefusal, Json, RealApiClient, build_manifest_path, build_path, login
from rigs.controlplane.credentials import ADMIN
from rigs.controlplane.location import SOCKET, Location, ask_rig, locate_cluster
from rigs.fakes.process_ledger import ProcessLedger
from rigs.network.tcp_proxy import TcpProxy
from rigs.oracle.kubectl import Kubectl

from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Gate
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.policy import build_demo_policy
from bot.demo.seed import APPS, KUBECTL
from bot.demo.seed_people import BOT
from bot.kube.clusters import ConnectionOptions, KubeClusters, connect
from bot.kube.credentials import Kubeconfig
from bot.runtime.wiring import SystemClock

DEV: Final = "dev"
PROD: Final = "prod"
LONE: Final = "lone"
"""A cluster for those who break it: its API server is killed while nobody else works there."""


@dataclass(frozen=True)
class RealCluster:
    """One real cluster; `folder` keeps what kubectl and the bot keep."""

    at: Location
    api: RealApiClient
    folder: Path

    def kubeconfig(self, user: str, namespace: str = "default") -> Path:
        """Write a kubeconfig with one context, named like the cluster, as one of those who log in."""
        return write_login(self.folder / f"{uuid4()}.kubeconfig", (self.at,), user, namespace)

    def kubectl(self, user: str = ADMIN, namespace: str = "default") -> Kubectl:
        """kubectl, logged in as `user`."""
        return Kubectl(self.kubeconfig(user, namespace), self.folder)

    async def namespace(self, **labels: str) -> str:
        """Make a namespace that nobody has used before and return its name."""
        name = f"case-{uuid4().hex[:8]}"
        await self.api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}})
        return name

    async def runs(self, namespace: str, *manifests: Json) -> None:
        """Create workloads in a namespace and wait until each has all its replicas ready."""
        for manifest in manifests:
            await self.api.create({**manifest, "metadata": {**manifest["metadata"], "namespace": namespace}})
        await eventually(lambda: self._are_all_ready(namespace))

    async def seed_myapp(self, *, recreate: bool = False) -> None:
        """Let the demo's `myapp:v1` stand in its namespace, `shop`; `recreate` discards its earlier changes."""
        if recreate:
            gone = {"propagationPolicy": "Foreground"}
            with suppress(ApiRefusal):
                await self.api.ask("DELETE", f"{build_path('deployments.apps', 'shop')}/myapp", gone)
            await eventually(self._is_myapp_gone)
        await self._apply("myapp", "v1", KUBECTL)
        await eventually(lambda: self._are_all_ready("shop"))

    async def seed_all_apps(self) -> None:
        """Let all of the demo's apps stand there, each at its newest release, with the demo's field managers."""
        await self.seed_myapp(recreate=True)
        for app in APPS:
            if self.at.cluster in app.clusters:
                await self._apply(app.file, app.releases[-1].version, app.manager)
        for namespace in ("shop", "payments", "data", "ops"):
            await eventually(partial(self._are_all_ready, namespace))

    async def _apply(self, seed: str, version: str, manager: str) -> None:
        text = (resources.files("bot.demo") / "seeds" / f"{seed}.yaml").read_text()
        for manifest in yaml.safe_load_all(Template(text).safe_substitute(version=version)):
            try:
                await self.api.create(manifest, manager)
            except ApiRefusal as refusal:
                if refusal.code != 409:
                    raise
                at = f"{build_manifest_path(manifest)}/{manifest['metadata']['name']}?fieldManager={manager}"
                await self.api.ask("PATCH", at, manifest, media=MERGE)

    async def _is_myapp_gone(self) -> bool:
        objects = [*await self.api.list("deployments.apps", "shop"), *await self.api.list("pods", "shop")]
        return not any(manifest["metadata"].get("labels", {}).get("app") == "myapp" for manifest in objects)

    async def _are_all_ready(self, namespace: str) -> bool:
        workloads = [
            *await self.api.list("deployments.apps", namespace),
            *await self.api.list("statefulsets.apps", namespace),
        ]
        return all(workload["status"].get("readyReplicas", 0) == workload["spec"]["replicas"] for workload in workloads)

    async def compact_etcd(self) -> None:
        """Let etcd drop every version but the present, as the API server asks of it every five minutes."""
        async with aiohttp.ClientSession(trust_env=False) as session:
            async with session.post(f"{self.at.etcd}/v3/kv/range", json={"key": "AA=="}) as answer:
                now = (await answer.json())["header"]["revision"]
            async with session.post(f"{self.at.etcd}/v3/kv/compaction", json={"revision": now}) as answer:
                assert answer.status == 200, await answer.text()

    async def compact_and_restart(self, namespace: str) -> None:
        """Let nobody remember a version from before: neither etcd nor the API server, which restarts."""
        meta = {"name": f"later-{uuid4()}", "namespace": namespace}
        await self.api.create({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta})
        await self.kill_apiserver()
        await self.compact_etcd()
        await self.revive_apiserver()

    def over(self, proxy: TcpProxy) -> "RealCluster":
        """The same cluster, for clients that connect over this line; `api` goes the direct way."""
        return replace(self, at=replace(self.at, url=proxy.url))

    async def kill_apiserver(self) -> None:
        await ask_rig(os.environ[SOCKET], "kill", self.at.cluster)

    async def revive_apiserver(self) -> None:
        await ask_rig(os.environ[SOCKET], "revive", self.at.cluster)

    def audit(self) -> list[Json]:
        """Every line of the audit log, oldest first."""
        return [json.loads(line) for line in Path(self.at.audit_log).read_text().splitlines()]


@asynccontextmanager
async def open_real_cluster(name: str, folder: Path) -> AsyncIterator[RealCluster]:
    """The real cluster of this name; the rig starts it when nobody has asked for it before."""
    at = await locate_cluster(os.environ[SOCKET], name)
    async with login(at.url, at.ca_pem, at.tokens[ADMIN]) as api:
        yield RealCluster(at, api, folder)


@asynccontextmanager
async def run_real_bot(
    clusters: Iterable[RealCluster],
    folder: Path,
    *,
    policy: Policy | None = None,
    kubeconfig: Path | None = None,
    ledger: ProcessLedger | None = None,
) -> AsyncIterator[Bot]:
    """The bot on real clusters, with the demo's policy and its own token unless told otherwise."""
    locations = [cluster.at for cluster in clusters]
    file = kubeconfig or write_login(folder / f"{uuid4()}.kubeconfig", locations, BOT, "default")
    names = {location.cluster for location in locations}
    rules = policy or build_demo_policy()
    rules = replace(rules, clusters=tuple(rule for rule in rules.clusters if rule.name in names))
    sources = {name: Kubeconfig(str(file), name) for name in names}
    async with open_pipeline(sources, PolicyDirectory(rules), build_services(ledger)) as pipeline:
        yield Bot(pipeline)


@asynccontextmanager
async def connect_to(cluster: RealCluster, user: str = ADMIN) -> AsyncIterator[KubeClusters]:
    """The Kubernetes client alone, as the kubeconfig's own user."""
    name = cluster.at.cluster
    options = ConnectionOptions(clock=SystemClock(), random=lambda: 0.0, agent="steersman/test")
    clusters = await connect({name: Kubeconfig(str(cluster.kubeconfig(user)), name)}, options)
    try:
        yield clusters
    finally:
        await clusters.close()


def with_confirmation(policy: Policy) -> Policy:
    """The same policy, but that every write waits for its requester."""
    return replace(policy, gates=(Gate(reason="Look first."),))


async def eventually(condition: Callable[[], Awaitable[bool]], within: float = 15.0) -> None:
    """Wait until a condition of the cluster holds; fails after a deadline (seconds)."""
    async with asyncio.timeout(within):
        while not await condition():  # noqa: ASYNC110  # a cluster has no event for an arbitrary condition
            await asyncio.sleep(0.05)


def write_login(file: Path, locations: Sequence[Location], user: str, namespace: str) -> Path:
    entries = [
        KubeconfigEntry(
            location.cluster, location.url, location.ca_pem, location.tokens[user], user.rpartition(":")[2], namespace
        )
        for location in locations
    ]
    write_kubeconfig(file, entries)
    return file
