"""kill -9 under load, at every named pipeline step and at random: nothing is lost, nothing happens twice.

Three replicas on PostgreSQL, and one on SQLite that is started again. 30 cases here; 500 with STEERSMAN_SOAK=1.
"""

import asyncio
import os
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from random import Random
from typing import Final

import pytest
from rigs.databases.postgres import get_shared_server
from rigs.replicas.crashes import CrashCase, draw_cases, inject_crashes
from rigs.replicas.fleet import FleetFactory
from rigs.replicas.main import POINTS
from rigs.replicas.random_commands import APPS, generate_commands
from rigs.replicas.records import find_inconsistencies, wait_until_quiet

ROUNDS: Final = range(1, 18 if os.environ.get("STEERSMAN_SOAK") else 2)
"""30 cases each: 24 points and 6 random moments, shared out between the databases by the seed."""


@asynccontextmanager
async def open_database(kind: str, fleets: FleetFactory) -> AsyncIterator[str]:
    if kind == "sqlite":
        yield fleets.sqlite
        return
    async with (await get_shared_server()).database() as url:
        yield url


@pytest.mark.slow
@pytest.mark.timeout(300)
@pytest.mark.parametrize("seed", ROUNDS)
@pytest.mark.parametrize(
    ("kind", "replicas"),
    [pytest.param("postgres", 3, marks=pytest.mark.postgres), pytest.param("sqlite", 1)],
)
async def test_crashes_lose_and_duplicate_no_request(kind: str, replicas: int, seed: int, fleets: FleetFactory) -> None:
    mine = draw_cases(seed, tuple(POINTS), 6, latest=3)[kind == "sqlite"]
    next_command = generate_commands(Random(seed), APPS)  # noqa: S311
    async with open_database(kind, fleets) as url, fleets.of(replicas, url, APPS, seed=seed) as fleet:

        async def die(place: int) -> None:
            async def load(_case: CrashCase) -> None:
                for _ in range(3):
                    line, who = next(next_command)
                    fleet.ask(line, by=who, first=place)

            await inject_crashes(fleet, place, mine[place::replicas], load)

        async with asyncio.TaskGroup() as lanes:
            for place in range(replicas):
                lanes.create_task(die(place))

        records = await wait_until_quiet(fleet)

        assert find_inconsistencies(fleet, records) == []
