"""An embedded cluster in a process of its own, so that what the server costs is neither counted nor felt as the bot's.

`python -m benchmarks.server world FOLDER` runs the demo's two clusters; `crowd FOLDER NAMESPACES` one cluster with
5,000 pods and no controllers, `apps FOLDER NAMESPACES` one with 500 Deployments. All write kubeconfigs into the folder
(`bot`, and `alice` for kubectl), say so on standard output, and serve until their standard input ends.
"""

import asyncio
import os
import sys
import uuid
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import msgspec

from bot.demo import seed
from bot.demo.clusters import DemoClusters, SettableClock
from bot.demo.controllers.control_plane import ControlPlane
from bot.demo.controllers.delays import FAST, Delays
from bot.demo.controllers.logs import ContainerLogs
from bot.demo.controllers.usage import Measurements
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.objects import Json, deep_copy
from bot.demo.seed_people import BOT, PEOPLE
from bot.demo.server import EmbeddedCluster
from bot.demo.store import ObjectStore

ROOT: Final = Path(__file__).parents[2]
PODS: Final = 5_000
APPS: Final = 500
# The mean of 5,000 pods that were measured: 11.7 KiB each, 4.2 KiB of them metadata, most of that managedFields.
POD_BYTES: Final = 11_900
METADATA_BYTES: Final = 4_200
_READY: Final = b"ready\n"
_WITHIN: Final = 120.0


def make_child_environment() -> dict[str, str]:
    """What a child gets: nobody's settings and no proxy, bytecode as in an installation, and the way to this folder."""
    inherited = {name: os.environ[name] for name in ("PATH", "HOME", "LANG", "TMPDIR") if name in os.environ}
    return {**inherited, "PYTHONPATH": f"{ROOT / 'tests'}:{ROOT}", "PYTHONUNBUFFERED": "1"}


@asynccontextmanager
async def run_server(*arguments: str) -> AsyncIterator[Path]:
    """Run the server (`world`, or `crowd` and how many namespaces); the folder holds the kubeconfigs."""
    with TemporaryDirectory(prefix="steersman-bench-") as folder:
        process = await asyncio.create_subprocess_exec(
            sys.executable,
            "-m",
            "benchmarks.server",
            arguments[0],
            folder,
            *arguments[1:],
            cwd=ROOT,
            env=make_child_environment(),
            stdin=asyncio.subprocess.PIPE,
            stdout=asyncio.subprocess.PIPE,
        )
        if process.stdin is None or process.stdout is None:
            raise RuntimeError("the pipes were asked for")
        try:
            async with asyncio.timeout(_WITHIN):
                if await process.stdout.readline() != _READY:
                    raise RuntimeError(f"the benchmark's server ended with {await process.wait()}")
            yield Path(folder)
        finally:
            process.stdin.close()
            try:
                async with asyncio.timeout(10):
                    await process.wait()
            except TimeoutError:
                process.kill()
                await process.wait()


async def _serve_demo_clusters(folder: Path) -> None:
    async with DemoClusters(delays=Delays(), clock=_read_clock, new_uid=_make_uid) as world:
        world.write_kubeconfig(folder / "bot")
        world.write_kubeconfig(folder / "alice", "alice")
        await _wait_for_end_of_input()


async def _serve_large_cluster(folder: Path, namespaces: int, fill: Callable[[ObjectStore, int], None]) -> None:
    dial = SettableClock(_read_clock)
    store = ObjectStore(dial, _make_uid)
    seed.replay_releases(store, ControlPlane(store, FAST), "dev", FAST, dial.set_time)
    dial.release()
    fill(store, namespaces)
    logs, metrics = ContainerLogs(dial), Measurements(dial, lambda: store.list("pods"))
    async with EmbeddedCluster(
        "dev", clock=dial, new_uid=_make_uid, logs=logs, metrics=metrics, store=store
    ) as cluster:
        groups = {BOT: (), **{person.name: person.groups.get("dev", ()) for person in PEOPLE}}
        for file, user in (("bot", BOT), ("alice", "alice")):
            token = cluster.issue_token(user, groups[user])
            entry = KubeconfigEntry("dev", cluster.url, cluster.ca_pem, token, user.rpartition(":")[2], "shop")
            write_kubeconfig(folder / file, [entry])
        await _wait_for_end_of_input()


def _fill_with_pods(store: ObjectStore, namespaces: int, pods: int = PODS) -> None:
    """Put copies of a pod of myapp into the store, past admission and controllers, as large as real ones are."""
    pattern = _pad_pod(next(pod for pod in store.list("pods", "shop") if pod["metadata"]["name"].startswith("myapp")))
    _create_namespaces(store, namespaces)
    for number in range(pods):
        pod = deep_copy(pattern)
        pod["metadata"]["name"] = f"myapp-fcdc67657-{number:05}"
        pod["metadata"]["namespace"] = f"crowd-{number % namespaces:02}"
        store.create("pods", pod)


def _fill_with_apps(store: ObjectStore, namespaces: int) -> None:
    """Put copies of myapp's Deployment, ReplicaSet and pods into the store, the pods as large as real ones are."""
    _create_namespaces(store, namespaces)
    pattern = {
        resource: [
            manifest for manifest in store.list(resource, "shop") if manifest["metadata"]["name"].startswith("myapp")
        ]
        for resource in ("deployments.apps", "replicasets.apps", "pods")
    }
    pattern["pods"] = [_pad_pod(pod) | {"metadata": pod["metadata"]} for pod in pattern["pods"]]
    for number in range(APPS):
        for resource, objects in pattern.items():
            for manifest in objects:
                made = deep_copy(manifest)
                meta = made["metadata"]
                for key in ("uid", "resourceVersion"):
                    meta.pop(key, None)
                meta["namespace"] = f"crowd-{number % namespaces:02}"
                meta["name"] = _make_numbered_name(meta["name"], number)
                for owner in meta.get("ownerReferences", ()):
                    owner["name"] = _make_numbered_name(owner["name"], number)
                store.create(resource, made)


def _make_numbered_name(name: str, number: int) -> str:
    return name.replace("myapp", f"app{number:03}", 1)


def _create_namespaces(store: ObjectStore, namespaces: int) -> None:
    for number in range(namespaces):
        store.create("namespaces", {"metadata": {"name": f"crowd-{number:02}"}, "status": {"phase": "Active"}})


def _pad_pod(pod: Json) -> Json:
    """The pod without its identity, with ownership of fields and environment variables until it weighs enough."""
    new: Json = deep_copy(pod)
    meta = new["metadata"]
    for key in ("uid", "resourceVersion", "ownerReferences"):
        meta.pop(key, None)
    owned: Json = {}
    entry = {"manager": "kubelet", "operation": "Update", "apiVersion": "v1", "fieldsType": "FieldsV1"}
    meta["managedFields"] = [{**entry, "subresource": "status", "fieldsV1": {"f:status": owned}}]
    while len(msgspec.json.encode(meta)) < METADATA_BYTES:
        owned[f'k:{{"type":"Condition{len(owned):02}"}}'] = {".": {}, "f:type": {}, "f:status": {}, "f:message": {}}
    env = new["spec"]["containers"][0].setdefault("env", [])
    while len(msgspec.json.encode(new)) < POD_BYTES:
        env.append({"name": f"SETTING_{len(env):03}", "value": "x" * 64})
    return new


async def _wait_for_end_of_input() -> None:
    sys.stdout.buffer.write(_READY)
    sys.stdout.flush()
    await asyncio.to_thread(sys.stdin.buffer.read)


def _read_clock() -> datetime:
    return datetime.now(UTC)


def _make_uid() -> str:
    return str(uuid.uuid4())


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["world", folder]:
            asyncio.run(_serve_demo_clusters(Path(folder)))
        case ["crowd", folder, namespaces]:
            asyncio.run(_serve_large_cluster(Path(folder), int(namespaces), _fill_with_pods))
        case ["crowd", folder, namespaces, pods]:
            asyncio.run(_serve_large_cluster(Path(folder), int(namespaces), partial(_fill_with_pods, pods=int(pods))))
        case ["apps", folder, namespaces]:
            asyncio.run(_serve_large_cluster(Path(folder), int(namespaces), _fill_with_apps))
        case _:
            sys.exit(__doc__)
