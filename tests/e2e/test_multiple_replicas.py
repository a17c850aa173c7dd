"""Two replicas on one PostgreSQL: they share the work, take over from each other, and follow the policy's file."""

from collections import Counter
from typing import Final

import pytest
from rigs.databases.postgres import get_shared_server
from rigs.replicas.approvers import POLICY as APPROVAL_POLICY
from rigs.replicas.fleet import POLICY, Fleet, FleetFactory, Post, grant_rights
from rigs.replicas.process import wait_until
from rigs.replicas.records import find_inconsistencies, wait_until_quiet

from bot.core.ledger import ActionState

pytestmark = [pytest.mark.slow, pytest.mark.postgres, pytest.mark.timeout(120)]

APPS: Final = tuple(f"app{number}" for number in range(8))


async def test_the_work_is_shared_and_nothing_is_answered_twice(fleets: FleetFactory) -> None:
    async with (await get_shared_server()).database() as url, fleets.of(2, url, APPS, seed=2, lease=60.0) as fleet:
        looks = [fleet.ask(f"{verb} {app}") for _ in range(11) for app in APPS for verb in ("pods", "status")]
        changes = [
            fleet.ask(f"{command_name} {app}{to}")
            for app in APPS
            for command_name, to in (("deploy", " v2"), ("restart", ""))
        ]

        records = await wait_until_quiet(fleet)

        assert find_inconsistencies(fleet, records) == []
        assert len(records.inbox) == len(looks) + len(changes) == 192
        # Each look is one message, posted once; each change one message, edited.
        times = Counter(post["key"] for post in fleet.posts)
        assert [post for post in fleet.posts if post["key"] in looks and times[post["key"]] != 1] == []
        assert Counter(post["key"] for post in fleet.posts if post["anew"]).most_common(1)[0][1] == 1
        answered_by = Counter(post["pid"] for post in fleet.posts if post["key"] in looks)
        assert min(answered_by[replica.pid] for replica in fleet.replicas.values()) > len(looks) / 10


async def test_replica_resumes_anothers_work_in_the_same_message(fleets: FleetFactory) -> None:
    async with (await get_shared_server()).database() as url, fleets.of(2, url, ["web"], seed=2) as fleet:
        request_id = fleet.ask("deploy web v-slow")
        await wait_until(lambda: any(post["headline"].startswith("Rolling out") for post in fleet.posts))
        at_work = next(replica for replica in fleet.replicas.values() if replica.pid == fleet.posts[-1]["pid"])

        await at_work.stop()
        fleet.replicas = {place: replica for place, replica in fleet.replicas.items() if replica is not at_work}

        assert find_inconsistencies(fleet, await wait_until_quiet(fleet)) == []
        assert [post["key"] for post in fleet.posts if post["anew"]] == [request_id]
        assert fleet.posts[-1]["headline"].startswith("web v-slow rolled out (")
        assert fleet.posts[-1]["pid"] in {replica.pid for replica in fleet.replicas.values()}


async def test_a_new_policy_counts_and_a_wrong_one_does_not(fleets: FleetFactory) -> None:
    async with (await get_shared_server()).database() as url, fleets.of(1, url, ["web"], seed=2) as fleet:

        async def tone(line: str, by: str) -> str:
            request_id = fleet.ask(line, by=by)
            await wait_until_quiet(fleet)
            return str(next(post["tone"] for post in reversed(fleet.posts) if post["key"] == request_id))

        assert await tone("pods web", "eve") == "bad"
        wider = POLICY.replace("people: [alice, bob], role", "people: [alice, bob, eve], role")
        grant_rights(fleet.world, wider)
        fleet.write_policy(wider)
        await wait_until(lambda: "policy changed" in fleet.logs)
        assert await tone("pods web", "eve") == "plain"

        fleet.write_policy("version: 1\nnonsense: true\n")
        await wait_until(lambda: "policy refused" in fleet.logs)
        assert await tone("pods web", "eve") == "plain"


async def test_approval_received_by_another_process_runs_at_once(fleets: FleetFactory) -> None:
    """Long before a lease ends."""
    async with (
        (await get_shared_server()).database() as url,
        fleets.of(2, url, ["app0"], policy=APPROVAL_POLICY, confirmed=False, lease=60.0) as fleet,
    ):
        for version in range(2, 8):  # by chance each of the two has asked, and each has heard the answer
            fleet.ask(f"deploy app0 v{version}", by="alice")
            await wait_until(lambda: bool(list_waiting_cards(fleet)))
            fleet.ask(by="bob", button=list_waiting_cards(fleet)[0]["buttons"]["Approve"])
            await wait_until_quiet(fleet, within=20.0)
        records = await wait_until_quiet(fleet)

        assert find_inconsistencies(fleet, records) == []
        assert {action.state for action in records.actions} == {ActionState.DONE}


def list_waiting_cards(fleet: Fleet) -> list[Post]:
    """The cards that still ask somebody."""
    return [post for post in {post["key"]: post for post in fleet.posts}.values() if "Approve" in post["buttons"]]
