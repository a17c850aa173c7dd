"""A process that stood still for longer than its lease: when it wakes, it writes nothing and says nothing."""

import itertools
import signal
from contextlib import suppress
from typing import Final

import pytest
from rigs.databases.postgres import get_shared_server
from rigs.replicas.fleet import Fleet, FleetFactory
from rigs.replicas.main import Crash
from rigs.replicas.process import wait_until
from rigs.replicas.records import find_inconsistencies, wait_until_quiet

# Behind each the process would go on to say or write something that is another's by then.
POINTS: Final = (
    Crash("inbox.claim", after=True, signal=signal.SIGSTOP),
    Crash("ledger.begin", after=True, signal=signal.SIGSTOP),
    Crash("ledger.confirm_lease", after=True, signal=signal.SIGSTOP),
    Crash("writer.send", after=False, signal=signal.SIGSTOP),
    Crash("writer.send", after=True, signal=signal.SIGSTOP),
    Crash("outbox.due", after=True, signal=signal.SIGSTOP),
)


async def deploy_until_frozen(fleet: Fleet, app: str) -> str:
    """Ask until the first replica froze over it (the other may be quicker); returns the id of that request."""
    for version in itertools.count(2):
        request_id = fleet.ask(f"deploy {app} v{version}", first=0)
        with suppress(TimeoutError):
            await wait_until(lambda: fleet.replicas[0].frozen, seconds=2.0)
            return request_id
    raise AssertionError("it counts without end")


@pytest.mark.slow
@pytest.mark.postgres
@pytest.mark.timeout(240)
async def test_process_frozen_past_its_lease_writes_and_posts_nothing(fleets: FleetFactory) -> None:
    apps = tuple(f"app{number}" for number in range(len(POINTS)))
    async with (
        (await get_shared_server()).database() as url,
        fleets.of(2, url, apps, seed=1) as fleet,
    ):
        zombie = fleet.replicas[0]
        for app, strike in zip(apps, POINTS, strict=True):
            await zombie.arm(strike)
            request_id = await deploy_until_frozen(fleet, app)
            await wait_until_quiet(fleet)
            posts = [post for post in fleet.posts if post["key"] == request_id]
            assert "rolled out" in posts[-1]["headline"], strike

            zombie.signal(signal.SIGCONT)
            # It is awake when it answers, and through with what it was at when it has answered once more.
            for _ in range(2):
                query_id = fleet.ask(f"pods {app}", first=0)
                await wait_until_quiet(fleet)
                assert any(post["key"] == query_id for post in fleet.posts)

            assert [post for post in fleet.posts if post["key"] == request_id] == posts, strike
        assert zombie.is_alive
        assert find_inconsistencies(fleet, await wait_until_quiet(fleet)) == []
