"""What the end-to-end tests of one worker share: two equal clusters for kubectl as the oracle, and a newcomer's own."""

import os
from collections.abc import AsyncIterator, Iterator
from pathlib import Path

import pytest
import pytest_asyncio
from rigs.oracle.compare import Twins
from rigs.oracle.embedded import run_embedded_twins
from rigs.oracle.newcomer import Newcomer, run_newcomer
from rigs.oracle.real import run_real_twins
from rigs.replicas.fleet import FleetFactory
from rigs.replicas.process import run_fork_server

# A rollout takes seconds on the real control plane: one case in so many runs there, spread over all kinds and verbs.
_ON_REAL = 1 if os.environ.get("STEERSMAN_SOAK") else 3


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    cases = [
        item
        for item in items
        if isinstance(item, pytest.Function) and "twins" in item.fixturenames and item.get_closest_marker("real")
    ]
    deselected = {item for index, item in enumerate(cases) if index % _ON_REAL}
    for item in items:
        if isinstance(item, pytest.Function) and "nursery" in item.fixturenames:
            item.add_marker(pytest.mark.xdist_group("fleets"))  # several processes each: two at once starve each other
    if deselected:
        items[:] = [item for item in items if item not in deselected]
        config.hook.pytest_deselected(items=list(deselected))


@pytest_asyncio.fixture(
    scope="session", loop_scope="session", params=["embedded", pytest.param("real", marks=pytest.mark.real)]
)
async def twins(request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Twins]:
    folder = tmp_path_factory.mktemp("oracle")
    if request.param == "real":
        async with run_real_twins(folder) as both:
            yield both
        return
    async with run_embedded_twins(folder) as worlds:
        yield worlds
        assert [world.failures for world in worlds.worlds] == [0, 0]


@pytest_asyncio.fixture(scope="session", loop_scope="session")
async def newcomer(tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Newcomer]:
    async with run_newcomer(tmp_path_factory.mktemp("newcomer")) as user:
        yield user
        assert user.world.failures == 0


@pytest.fixture(scope="session")
def nursery() -> Iterator[Path]:
    with run_fork_server() as socket:
        yield socket


@pytest.fixture
def fleets(nursery: Path, tmp_path: Path) -> FleetFactory:
    return FleetFactory(nursery, tmp_path)
