"""What the tests of the real control plane share: the cluster, a namespace of one's own, the bot, and one app."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.chat import Bot
from rigs.bots.whole_bot import InspectableLedger
from rigs.clusters.real import DEV, LONE, RealCluster, open_real_cluster, run_real_bot
from rigs.network.tcp_proxy import TcpProxy
from rigs.oracle.manifests import make_workload


@pytest.fixture
async def dev(tmp_path: Path) -> AsyncIterator[RealCluster]:
    async with open_real_cluster(DEV, tmp_path) as cluster:
        yield cluster


@pytest.fixture
async def web_namespace(dev: RealCluster) -> AsyncIterator[str]:
    """A namespace in which the Deployment `web` runs `web:v1` three times."""
    name = await dev.namespace()
    await dev.runs(name, make_workload("deploy", replicas=3))
    yield name
    await dev.api.clear(name)


@pytest.fixture
async def lone(tmp_path: Path) -> AsyncIterator[RealCluster]:
    """The cluster whose API server may be killed: only for tests of the group `lone`."""
    async with open_real_cluster(LONE, tmp_path) as cluster:
        yield cluster


@pytest.fixture
async def lone_namespace(lone: RealCluster) -> str:
    """As `space`, on `lone`."""
    name = await lone.namespace()
    await lone.runs(name, make_workload("deploy", replicas=3))
    return name


@pytest.fixture
async def line(lone: RealCluster) -> AsyncIterator[TcpProxy]:
    """A line to `lone` that can be held and cut."""
    async with TcpProxy(lone.at.url).listen() as proxy:
        yield proxy


@pytest.fixture
def ledger() -> InspectableLedger:
    return InspectableLedger()


@pytest.fixture
async def bot(dev: RealCluster, tmp_path: Path, ledger: InspectableLedger) -> AsyncIterator[Bot]:
    async with run_real_bot((dev,), tmp_path, ledger=ledger) as chat:
        yield chat
