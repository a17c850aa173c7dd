"""What is under way when a process stops or dies goes on at the next start, in the same message."""

import signal

import pytest
from rigs.replicas.fleet import Fleet, FleetFactory, Post
from rigs.replicas.main import Crash
from rigs.replicas.process import wait_until
from rigs.replicas.records import find_inconsistencies, wait_until_quiet

pytestmark = [pytest.mark.slow, pytest.mark.timeout(120)]


def list_posts(fleet: Fleet, request_id: str) -> list[Post]:
    """The versions of one message as they were posted."""
    return [post for post in fleet.posts if post["key"] == request_id]


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL])
async def test_follow_resumes_in_its_original_message(how: signal.Signals, fleets: FleetFactory) -> None:
    async with fleets.of(1, fleets.sqlite, ["web"]) as fleet:
        request_id = fleet.ask("deploy web v-slow")
        await wait_until(
            lambda: any(post["headline"].startswith("Rolling out") for post in list_posts(fleet, request_id))
        )

        fleet.replicas[0].signal(how)
        await fleet.replicas[0].ends()
        before = list_posts(fleet, request_id)
        await fleet.start(0)

        assert find_inconsistencies(fleet, await wait_until_quiet(fleet)) == []
        after = list_posts(fleet, request_id)[len(before) :]
        assert after[-1]["headline"].startswith("web v-slow rolled out (")
        assert {post["handle"] for post in (*before, *after)} == {before[0]["handle"]}
        assert {post["pid"] for post in after} == {fleet.replicas[0].pid}


@pytest.mark.parametrize("after", [False, True])
async def test_a_stop_in_the_middle_of_a_write_is_picked_up_where_it_was(after: bool, fleets: FleetFactory) -> None:
    async with fleets.of(1, fleets.sqlite, ["web"]) as fleet:
        await fleet.replicas[0].arm(Crash("writer.send", after=after, signal=signal.SIGTERM))
        request_id = fleet.ask("deploy web v2")
        await fleet.replicas[0].ends()
        await fleet.start(0)

        assert find_inconsistencies(fleet, await wait_until_quiet(fleet)) == []
        assert list_posts(fleet, request_id)[-1]["headline"].startswith("web v2 rolled out")
        assert len({post["handle"] for post in list_posts(fleet, request_id)}) == 1
