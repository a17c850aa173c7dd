"""A real control plane for a benchmark, in processes of its own, with as many pods as it takes."""

import asyncio
import sys
from collections.abc import AsyncIterator, Iterable, Sequence
from contextlib import asynccontextmanager
from datetime import UTC, datetime
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Final

import psutil
from benchmarks.server import POD_BYTES, ROOT, make_child_environment
from rigs.clusters.real import RealCluster, eventually, write_login
from rigs.controlplane.api import MERGE, Json, RealApiClient, login
from rigs.controlplane.credentials import ADMIN
from rigs.controlplane.location import Location, locate_cluster
from rigs.network.tcp_proxy import TcpProxy

from bot.demo.seed_people import BOT
from bot.kube.concurrency import fetch_each

CLUSTER: Final = "dev"
NAMESPACE: Final = "shop"
_OTHER: Final = "checkout-recommendation-worker"
_STORY: Final = (
    ("Normal", "Scheduled", "Successfully assigned shop/{pod} to worker-1"),
    ("Normal", "Pulling", 'Pulling image "registry.example.com/shop/worker:v{number}"'),
    ("Normal", "Pulled", 'Successfully pulled image "registry.example.com/shop/worker:v{number}" in 1.2s'),
    ("Normal", "Created", "Created container: worker"),
    ("Normal", "Started", "Started container worker"),
    ("Warning", "Unhealthy", 'Readiness probe failed: Get "http://{pod}:8080/ready": connection refused'),
    ("Normal", "Killing", "Stopping container worker"),
)
_AT_ONCE: Final = 20
_IDLE_CPU_SECONDS: Final = 0.15  # seconds of processors in one second; a cluster with nothing to do takes 0.03
_LONGEST_WAIT: Final = 30
# What the server writes into a new pod by itself weighs about this much.
_SERVER_BYTES: Final = 2_300


@asynccontextmanager
async def run_real_cluster() -> AsyncIterator[RealCluster]:
    """A fresh cluster `dev`; raises RigFailed where it does not start."""
    with TemporaryDirectory(prefix="steersman-bench-") as folder:
        socket = str(Path(folder) / "socket")
        rig = await asyncio.create_subprocess_exec(
            *(sys.executable, "-m", "rigs.controlplane", socket),
            cwd=ROOT,
            env=make_child_environment(),
            stdin=asyncio.subprocess.PIPE,
        )
        if rig.stdin is None:
            raise RuntimeError("the pipe was asked for")
        try:
            at = await locate_cluster(socket, CLUSTER)
            async with login(at.url, at.ca_pem, at.tokens[ADMIN]) as api:
                yield RealCluster(at, api, Path(folder))
        finally:
            rig.stdin.close()
            await rig.wait()


def write_kubeconfigs(at: Location, folder: Path) -> Path:
    """Write the kubeconfigs `bot`, `alice` and `admin` into a folder; returns it."""
    folder.mkdir(exist_ok=True)
    for file, user in (("bot", BOT), ("alice", "alice"), ("admin", ADMIN)):
        write_login(folder / file, (at,), user, NAMESPACE)
    return folder


@asynccontextmanager
async def run_counting_proxy(cluster: RealCluster) -> AsyncIterator[tuple[Path, TcpProxy]]:
    """Kubeconfigs whose way is a line that counts what the cluster says: bytes of TLS, compressed as they come."""
    async with TcpProxy(cluster.at.url).listen() as line:
        yield write_kubeconfigs(cluster.over(line).at, cluster.folder / "weighed"), line


async def create_running_pods(api: RealApiClient, namespaces: Iterable[str], first: int, count: int) -> None:
    """Let pods that run stand there, in turn over the namespaces, each as large as real ones are.

    They wait for a scheduler that nobody has, so that the rig's kubelets leave them alone.
    """
    places = tuple(namespaces)

    async def create_numbered(number: int) -> None:
        namespace = places[number % len(places)]
        await api.create(_make_pod(namespace, _make_pod_name(number)))
        await api.patch("pods", namespace, f"{_make_pod_name(number)}/status", {"status": _make_pod_status()}, MERGE)

    await fetch_each(range(first, first + count), create_numbered, at_once=_AT_ONCE)


async def make_events(api: RealApiClient, first: int, count: int) -> None:
    """Add the events of another app's pods to the namespace of myapp: seven for each pod, one of them a warning."""
    await fetch_each(range(first, first + count), lambda number: api.create(_make_event(number)), at_once=_AT_ONCE)


async def make_apps(api: RealApiClient, namespaces: Sequence[str], count: int, *, revisions: int) -> None:
    """Add copies of myapp's Deployment without replicas, each with so many ReplicaSets."""
    pod = (await api.get("deployments.apps", NAMESPACE, "myapp"))["spec"]["template"]["spec"]

    async def create_numbered(number: int) -> None:
        name, namespace = f"{_OTHER}-{number:03}", namespaces[number % len(namespaces)]
        labels = {"app": name}

        async def observed() -> bool:
            deployment = await api.get("deployments.apps", namespace, name)
            return deployment["status"].get("observedGeneration") == deployment["metadata"]["generation"]

        for revision in range(revisions):
            template = {"metadata": {"labels": labels, "annotations": {"build": str(revision)}}, "spec": pod}
            spec = {"replicas": 0, "selector": {"matchLabels": labels}, "template": template}
            meta = {"name": name, "namespace": namespace, "labels": labels}
            await api.ensure({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": meta, "spec": spec})
            await eventually(observed)

    await fetch_each(range(count), create_numbered)


async def wait_until_idle() -> None:
    """Wait until the cluster has digested what was done to it, half a minute at most."""
    before = _read_child_cpu_time()
    for _ in range(_LONGEST_WAIT):
        await asyncio.sleep(1)
        now = _read_child_cpu_time()
        if now - before < _IDLE_CPU_SECONDS:
            return
        before = now


def _read_child_cpu_time() -> float:
    """Seconds of processors that our children have used, which are the rig and its programs."""
    times = [child.cpu_times() for child in psutil.Process().children(recursive=True)]
    return sum(time.user + time.system for time in times)


async def make_namespaces(api: RealApiClient, names: Iterable[str]) -> None:
    for name in names:
        await api.create({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}})


def _make_pod_name(number: int) -> str:
    return f"{_OTHER}-fcdc67657-{number:05}"


def _make_event(number: int) -> Json:
    of_pod, step = divmod(number, len(_STORY))
    pod, now = _make_pod_name(of_pod), f"{datetime.now(UTC):%Y-%m-%dT%H:%M:%SZ}"
    kind, reason, message = _STORY[step]
    return {
        "apiVersion": "v1",
        "kind": "Event",
        "metadata": {"name": f"{pod}.{number:016x}", "namespace": NAMESPACE},
        "involvedObject": {"apiVersion": "v1", "kind": "Pod", "namespace": NAMESPACE, "name": pod},
        "type": kind,
        "reason": reason,
        "message": message.format(pod=pod, number=of_pod),
        "source": {"component": "kubelet", "host": "worker-1"},
        "firstTimestamp": now,
        "lastTimestamp": now,
        "count": 1,
    }


def _make_pod(namespace: str, name: str) -> Json:
    # Half of the weight is what the server notes down about each field (managedFields): one entry makes two.
    env = [{"name": f"SETTING_{number:03}", "value": "x" * 64} for number in range((POD_BYTES - _SERVER_BYTES) // 196)]
    container = {"name": "myapp", "image": "myapp:v1", "env": env}
    return {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {
            "name": name,
            "namespace": namespace,
            "labels": {"app": _OTHER, "pod-template-hash": "fcdc67657"},
        },
        "spec": {"schedulerName": "nobody-at-all", "containers": [container]},
    }


def _make_pod_status() -> Json:
    began = "2026-11-23T08:00:00Z"
    kinds = ("Initialized", "Ready", "ContainersReady", "PodScheduled")
    return {
        "phase": "Running",
        "startTime": began,
        "podIP": "10.244.0.7",
        "conditions": [{"type": kind, "status": "True", "lastTransitionTime": began} for kind in kinds],
        "containerStatuses": [
            {
                "name": "myapp",
                "ready": True,
                "restartCount": 0,
                "image": "myapp:v1",
                "imageID": "docker.io/library/myapp@sha256:" + "0" * 64,
                "containerID": "containerd://" + "0" * 64,
                "started": True,
                "state": {"running": {"startedAt": began}},
            }
        ],
    }
