"""PostgreSQL is killed and started again under load: what was acknowledged is not lost, and nothing happens twice."""

import asyncio
from random import Random

import pytest
from rigs.databases.postgres import migrate, run_own_server
from rigs.replicas.fleet import FleetFactory
from rigs.replicas.process import wait_until
from rigs.replicas.random_commands import APPS, generate_commands
from rigs.replicas.records import find_inconsistencies, wait_until_quiet


@pytest.mark.slow
@pytest.mark.postgres
@pytest.mark.timeout(240)
async def test_a_database_that_is_killed_under_load_loses_nothing_that_was_acknowledged(fleets: FleetFactory) -> None:
    next_command = generate_commands(Random(5), APPS)  # noqa: S311 - the same requests at every run
    with run_own_server() as server:
        await migrate(server.url())
        async with fleets.of(2, server.url(), APPS, seed=5) as fleet:
            for _ in range(2):
                posted = len(fleet.posts)
                for _ in range(12):
                    line, who = next(next_command)
                    fleet.ask(line, by=who)
                await wait_until(lambda: len(fleet.posts) > posted + 3)  # noqa: B023 - awaited here
                await asyncio.to_thread(server.kill)
                for _ in range(6):  # nobody can acknowledge these now: they are delivered again
                    line, who = next(next_command)
                    fleet.ask(line, by=who)
                assert fleet.unacknowledged >= 6
                await asyncio.to_thread(server.start)
                await wait_until_quiet(fleet)

            assert find_inconsistencies(fleet, await wait_until_quiet(fleet)) == []
