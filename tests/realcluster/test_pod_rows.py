"""What a real API server prints of pods in many states: the demo's printer is held to the same words."""

import asyncio

import pytest
from rigs.clusters.real import RealCluster
from rigs.controlplane.api import MERGE
from rigs.samples.pod_statuses import PODS, PodCase

pytestmark = pytest.mark.real


async def test_the_api_server_prints_each_pod_as_the_demo_does(dev: RealCluster) -> None:
    space = await dev.namespace()

    async def put(number: int, pod: PodCase) -> None:
        await dev.api.create(pod.manifest(f"pod-{number:02}", space))
        await dev.api.patch("pods", space, f"pod-{number:02}/status", {"status": pod.status}, MERGE)

    await asyncio.gather(*(put(number, pod) for number, pod in enumerate(PODS)))

    printed = (await dev.kubectl(namespace=space).run("get pods --no-headers")).out.splitlines()

    rows = [tuple(line.split()[1:4]) for line in printed]
    assert dict(zip([pod.title for pod in PODS], rows, strict=True)) == {pod.title: pod.cells for pod in PODS}
