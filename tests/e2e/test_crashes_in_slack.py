"""kill -9 while people work in Slack: what was acknowledged happens once, and each message comes to its last word.

20 times a database here, 200 with STEERSMAN_SOAK=1. The process that is killed is the whole bot, behind real sockets.
"""

import asyncio
import os
from collections import deque
from pathlib import Path
from random import Random
from typing import Final

import pytest
from rigs.bots.operated_bot import find_wrong_messages, get_request_key
from rigs.bots.whole_bot import run_small_world
from rigs.databases.stores import create_database
from rigs.replicas.main import ReplicaConfig
from rigs.replicas.process import Replica
from rigs.replicas.records import check_endings, check_writes, wait_until_settled
from rigs.samples.audit_chains import verify_chain
from rigs.slack.envelopes import Delivery
from rigs.slack.record import SlackMessage
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import prepare_world
from rigs.slack.workspace import ALICE, BOB, CAROL, OPS, SHOP

KILLS: Final = 200 if os.environ.get("STEERSMAN_SOAK") else 20
APPS: Final = tuple(f"app{number}" for number in range(6))
LEASE: Final = 2.0


class Crowd:
    """People who type and press; `typed` is all that came of it."""

    def __init__(self, slack: SlackRig) -> None:
        self._slack = slack
        self._chance = Random(5)  # noqa: S311 - the same wishes at every run
        self._version = 100
        self.typed: list[Delivery] = []

    async def send_commands(self) -> None:
        """A few wishes at once, and a decision on what waits."""
        commands = [self._type_line(line) for line in (self._generate_command() for _ in range(4))]
        await asyncio.gather(*commands, self.approve_cards())

    async def approve_cards(self) -> None:
        """Press a button on each of the cards that wait."""
        for card in self.list_waiting_cards():
            if "Approve" not in card.words.splitlines():
                continue  # decided while the one before it was
            self.typed.append(await self._slack.users.click("Approve", BOB.id, card.channel, card.ts))

    def list_waiting_cards(self) -> list[SlackMessage]:
        return [post for post in self._slack.record.posts() if "Approve" in post.words.splitlines()]

    def _generate_command(self) -> str:
        self._version += 1
        app = self._chance.choice(APPS)
        return self._chance.choice(
            (
                f"deploy {app} v{self._version}",
                f"deploy {app} v{self._version} to prod",
                f"scale {app} {self._chance.randint(1, 3)}",
                f"status {app}",
            )
        )

    async def _type_line(self, line: str) -> None:
        by, channel = self._chance.choice((ALICE, CAROL)), self._chance.choice((SHOP, OPS))
        full_line = line if " to " in line else f"{line} in dev/shop"
        self.typed.append(await self._slack.users.command(full_line, by.id, channel.id))


@pytest.mark.slow
@pytest.mark.timeout(120 + 6 * KILLS)
@pytest.mark.parametrize("kind", [pytest.param("postgres", marks=pytest.mark.postgres), "sqlite"])
async def test_slack_shows_the_true_result_of_every_acknowledged_request_after_a_kill(
    kind: str, slack: SlackRig, nursery: Path, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    slack.installation.scopes |= {"channels:history"}  # so it can look whether a message is there already
    slack.deliveries.ack_within = 0.5  # whom the dead do not answer need not wait for Slack's three seconds
    moments, crowd = Random(7), Crowd(slack)  # noqa: S311 - the same moments at every run
    async with create_database(kind, tmp_path) as database, run_small_world(*APPS, replicas=1) as world:
        prepare_world(world, tmp_path)
        for cluster in world.clusters.values():
            cluster.audit = deque(cluster.audit)
        config = ReplicaConfig(
            database=database,
            kubeconfig=str(tmp_path / "kubeconfig"),
            clusters=tuple(world.clusters),
            policy=str(tmp_path / "policy.yaml"),
            posts=os.devnull,
            log=str(tmp_path / "bot.log"),
            lease=LEASE,
            follow_limit=15.0,
            slack=slack.api_url,
        )
        for _ in range(KILLS):
            replica = await start_replica(nursery, config, slack)
            crowd_task = asyncio.create_task(crowd.send_commands())
            await asyncio.sleep(moments.uniform(0.0, 0.8))
            await replica.kill()
            await crowd_task

        last = await start_replica(nursery, config, slack)
        while any(action.state.is_undecided for action in (await wait_until_settled(database, undecided=True)).actions):
            await crowd.approve_cards()
        records = await wait_until_settled(database)
        await last.stop()

        acknowledged = {get_request_key(delivery) for delivery in crowd.typed if delivery.acked}
        wrong = [
            *(f"{request_id} was acknowledged and is lost" for request_id in acknowledged - set(records.inbox)),
            *check_endings(records),
            *(line for cluster in world.clusters.values() for line in check_writes(cluster, APPS, records)),
            *find_wrong_messages(slack, records),
        ]
        assert wrong == []
        assert verify_chain(records.entries).findings == ()
    with capsys.disabled():
        count = len(acknowledged), len(crowd.typed), len(records.actions)
        print(f"\n{kind}: killed {KILLS} times; {count[0]} of {count[1]} acknowledged, {count[2]} actions")  # noqa: T201 - figures


async def start_replica(nursery: Path, config: ReplicaConfig, slack: SlackRig) -> Replica:
    replica = await Replica.spawn(nursery, config)
    async with asyncio.timeout(20):
        await replica.ready.wait()
    await slack.sockets.wait_until_open(1)
    return replica
