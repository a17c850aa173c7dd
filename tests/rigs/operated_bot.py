"""`steersman run` as an operator has it: processes with a probe and a log, and people who type meanwhile."""

import asyncio
import json
import sys
from collections import deque
from collections.abc import AsyncIterator, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, suppress
from dataclasses import dataclass, field
from itertools import count
from pathlib import Path
from time import monotonic
from typing import Final

import aiohttp
from rigs.audit_chains import verify
from rigs.faulty_proxy import Weather
from rigs.postgres import free_port
from rigs.replica_records import Books, endings, settled, writes
from rigs.slack.envelopes import Delivery
from rigs.slack.record import Message
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, CAROL, SHOP
from rigs.slack_bot import environment_for, prepare
from rigs.whole_bot import small_world

from bot.core.reply import Tone
from bot.demo.clusters import DemoClusters
from bot.demo.kubeconfig import Entry, write_kubeconfig
from bot.demo.seed_people import BOT

CHECKOUT: Final = Path(__file__).parents[2]
APPS: Final = tuple(f"app{number}" for number in range(6))
_MOST_COMMANDS: Final = 6_000


@dataclass
class BotProcess:
    process: asyncio.subprocess.Process
    port: int
    log: Path
    source: Path

    async def until(self, readiness: str) -> float:
        """Wait until `/readyz` says this, and return the seconds that it took."""
        began = monotonic()
        while (said := await self.readiness()) != readiness:
            assert self.process.returncode is None, self.log.read_text()
            assert monotonic() < began + 180, said
            await asyncio.sleep(0.2)
        return monotonic() - began

    async def readiness(self) -> str:
        with suppress(aiohttp.ClientError):
            async with aiohttp.request("GET", f"http://127.0.0.1:{self.port}/readyz") as answer:
                return (await answer.text()).strip()
        return ""

    async def stop(self) -> float:
        """Send SIGTERM, and return the seconds until it has ended."""
        began = monotonic()
        self.process.terminate()
        assert await self.process.wait() == 0, self.log.read_text()
        return monotonic() - began

    def logged_about(self, what: str) -> list[str]:
        return [
            line["event"] for line in map(json.loads, self.log.read_text().splitlines()) if line.get("what") == what
        ]


@dataclass
class Site:
    """One Slack, one database and two clusters, with every process that has served them."""

    slack: SlackRig
    world: DemoClusters
    weather: dict[str, Weather]
    folder: Path
    database: str
    processes: list[BotProcess] = field(default_factory=list)
    typed: list[Delivery] = field(default_factory=list)
    _versions: Iterator[int] = field(default_factory=lambda: count(100))

    async def start(self, source: Path = CHECKOUT) -> BotProcess:
        """Start the version in this folder, and wait until it is ready."""
        port, log = free_port(), self.folder / f"bot-{len(self.processes)}.log"
        environment = environment_for(self.slack, self.folder) | {
            "PYTHONPATH": str(source),
            "STEERSMAN_DATABASE_URL": self.database,
            "STEERSMAN_HEALTH_PORT": str(port),
            "STEERSMAN_LOG_FORMAT": "json",
        }
        if source != CHECKOUT:
            del environment["STEERSMAN_COMMANDS_PER_MINUTE"]  # a setting that it does not know stops its start
        line = (sys.executable, "-m", "bot", "run", "--policy", str(self.folder / "policy.yaml"))
        with log.open("w") as told:
            process = await asyncio.create_subprocess_exec(
                *line, cwd=source, env=environment, stdout=told, stderr=told, start_new_session=True
            )
        self.processes.append(started := BotProcess(process, port, log, source))
        await started.until("ready")
        return started

    async def types(self, line: str, by: str = ALICE.id) -> None:
        self.typed.append(await self.slack.hands.command(line, by, SHOP.id))

    @asynccontextmanager
    async def load(self, a_second: float, *, deploy_every: int) -> AsyncIterator[None]:
        """People type at a steady rate, whether they are answered or not."""

        async def type_steadily() -> None:
            began = monotonic()
            for number in range(_MOST_COMMANDS):
                await asyncio.sleep(began + number / a_second - monotonic())
                line = ("status app0", "whoami", "locks", "pods app1")[number % 4]
                if number % deploy_every == 0:
                    version = next(self._versions)
                    line = f"deploy {APPS[version % len(APPS)]} v{version}"
                people.create_task(self.types(line, (ALICE, BOB, CAROL)[number % 3].id))

        async with asyncio.TaskGroup() as people:
            typing = people.create_task(type_steadily())
            yield
            typing.cancel()

    @property
    def accepted(self) -> set[str]:
        """The commands that were acknowledged without a refusal."""
        return {key(one) for one in self.typed if one.acked and not one.payload}

    async def until_accepted(self, more: int) -> None:
        enough = len(self.accepted) + more
        await self.slack.until(lambda: len(self.accepted) >= enough, within=120)

    async def lost_or_doubled(self) -> list[str]:
        """Wait until all work has ended, then compare the database with Slack and the clusters."""
        found = await settled(self.database, within=900)
        private, shown = sum(said.private for said, _, _ in found.said.values()), len(self.slack.record.ephemerals())
        again = shown - private - sum(bool(one.payload) for one in self.typed)
        print(f"{len(found.actions)} actions; {again} of {private} private answers sent again")  # noqa: T201 - figures
        return [
            *(f"{one} was accepted and has no answer" for one in self.accepted - set(found.said)),
            *([f"{private} private answers are shown as {shown}"] if again else []),
            *endings(found),
            *(line for cluster in self.world.clusters.values() for line in writes(cluster, APPS, found)),
            *told_otherwise(self.slack, found),
            *map(str, verify(found.entries).found),
            *(
                f"{one.log} tells of a bug"
                for one in self.processes
                if one.source == CHECKOUT and "Traceback" in one.log.read_text()
            ),
        ]

    def figures(self) -> str:
        refused, unheard = sum(bool(one.payload) for one in self.typed), sum(not one.acked for one in self.typed)
        return (
            f"{len(self.typed)} commands: {len(self.accepted)} accepted, {refused} refused, {unheard} not acknowledged"
        )


@asynccontextmanager
async def site_with(slack: SlackRig, folder: Path, database: str, *, proxied: bool = False) -> AsyncIterator[Site]:
    """With `proxied` the clusters are reached through `weather`, which can cut them off."""
    slack.installation.scopes |= {"channels:history"}  # so it can look whether a message is there already
    async with small_world(*APPS, replicas=1) as world, AsyncExitStack() as stack:
        prepare(world, folder)
        weather, entries = {}, []
        for name, cluster in world.clusters.items():
            cluster.audit = deque(cluster.audit)
            weather[name] = sky = await stack.enter_async_context(Weather(cluster))
            entries.append(Entry(name, sky.url, sky.ca_pem, cluster.token(BOT), "steersman"))
        if proxied:
            write_kubeconfig(folder / "kubeconfig", entries)
        site = Site(slack, world, weather, folder, database)
        try:
            yield site
        finally:
            for one in site.processes:
                if one.process.returncode is None:
                    one.process.kill()
                await one.process.wait()


def key(delivery: Delivery) -> str:
    """By which the bot knows it."""
    return f"tr:{delivery.envelope.payload['trigger_id']}"


def told_otherwise(slack: SlackRig, found: Books) -> Iterator[str]:
    """Messages that stand in Slack twice, or do not say what was said last."""
    shown: dict[str, list[Message]] = {}
    for (channel, ts), metadata in slack.record.metadata.items():
        message = slack.record.message(channel, ts)
        if message is not None and not message.seen_by:
            shown.setdefault(metadata["event_payload"]["key"], []).append(message)
    for name, (said, _, _) in found.said.items():
        if said.private:
            continue
        there = shown.get(name, [])
        if len(there) != 1:
            yield f"{name} ({said.reply.headline}) stands in Slack {len(there)} times"
        elif said.reply.headline not in there[0].words:
            yield f"{name} says {there[0].text!r}, not {said.reply.headline!r}"
        elif said.reply.tone is Tone.WAIT:
            yield f"the last word of {name} is {said.reply.headline!r}"
