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
from rigs.bots.whole_bot import run_small_world
from rigs.databases.postgres import find_free_port
from rigs.network.faulty_proxy import FaultyProxy
from rigs.replicas.records import Records, check_endings, check_writes, wait_until_settled
from rigs.samples.audit_chains import verify_chain
from rigs.slack.envelopes import Delivery
from rigs.slack.record import SlackMessage
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import make_environment, prepare_world
from rigs.slack.workspace import ALICE, BOB, CAROL, SHOP

from bot.core.reply import Tone
from bot.demo.clusters import DemoClusters
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.seed_people import BOT

CHECKOUT: Final = Path(__file__).parents[3]
APPS: Final = tuple(f"app{number}" for number in range(6))
_MAX_COMMANDS: Final = 6_000


@dataclass
class BotProcess:
    process: asyncio.subprocess.Process
    port: int
    log: Path
    source: Path

    async def until(self, readiness: str) -> float:
        """Wait until `/readyz` says this, and return the seconds that it took."""
        began = monotonic()
        while (status := await self.readiness()) != readiness:
            assert self.process.returncode is None, self.log.read_text()
            assert monotonic() < began + 180, status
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

    def list_logged_events(self, subject: str) -> list[str]:
        return [
            line["event"] for line in map(json.loads, self.log.read_text().splitlines()) if line.get("what") == subject
        ]


@dataclass
class Site:
    """One Slack, one database and two clusters, with every process that has served them."""

    slack: SlackRig
    world: DemoClusters
    proxies: dict[str, FaultyProxy]
    folder: Path
    database: str
    processes: list[BotProcess] = field(default_factory=list)
    typed: list[Delivery] = field(default_factory=list)
    _versions: Iterator[int] = field(default_factory=lambda: count(100))

    async def start(self, source: Path = CHECKOUT) -> BotProcess:
        """Start the version in this folder, and wait until it is ready."""
        port, log = find_free_port(), self.folder / f"bot-{len(self.processes)}.log"
        environment = make_environment(self.slack, self.folder) | {
            "PYTHONPATH": str(source),
            "STEERSMAN_DATABASE_URL": self.database,
            "STEERSMAN_HEALTH_PORT": str(port),
            "STEERSMAN_LOG_FORMAT": "json",
        }
        if source != CHECKOUT:
            del environment["STEERSMAN_COMMANDS_PER_MINUTE"]  # a setting that it does not know stops its start
        line = (sys.executable, "-m", "bot", "run", "--policy", str(self.folder / "policy.yaml"))
        with log.open("w") as log_file:
            process = await asyncio.create_subprocess_exec(
                *line, cwd=source, env=environment, stdout=log_file, stderr=log_file, start_new_session=True
            )
        self.processes.append(started := BotProcess(process, port, log, source))
        await started.until("ready")
        return started

    async def types(self, line: str, by: str = ALICE.id) -> None:
        self.typed.append(await self.slack.users.command(line, by, SHOP.id))

    @asynccontextmanager
    async def load(self, per_second: float, *, deploy_every: int) -> AsyncIterator[None]:
        """People type at a steady rate, whether they are answered or not."""

        async def type_steadily() -> None:
            began = monotonic()
            for number in range(_MAX_COMMANDS):
                await asyncio.sleep(began + number / per_second - monotonic())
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
        return {get_request_key(delivery) for delivery in self.typed if delivery.acked and not delivery.payload}

    async def wait_until_accepted(self, more: int) -> None:
        enough = len(self.accepted) + more
        await self.slack.until(lambda: len(self.accepted) >= enough, within=120)

    async def find_inconsistencies(self) -> list[str]:
        """Wait until all work has ended, then compare the database with Slack and the clusters."""
        records = await wait_until_settled(self.database, within=900)
        private, ephemerals = (
            sum(stored.private for stored, _, _ in records.messages.values()),
            len(self.slack.record.ephemerals()),
        )
        again = ephemerals - private - sum(bool(delivery.payload) for delivery in self.typed)
        print(f"{len(records.actions)} actions; {again} of {private} private answers sent again")  # noqa: T201 - figures
        return [
            *(f"{request_key} was accepted and has no answer" for request_key in self.accepted - set(records.messages)),
            *([f"{private} private answers are shown as {ephemerals}"] if again else []),
            *check_endings(records),
            *(line for cluster in self.world.clusters.values() for line in check_writes(cluster, APPS, records)),
            *find_wrong_messages(self.slack, records),
            *map(str, verify_chain(records.entries).findings),
            *(
                f"{process.log} tells of a bug"
                for process in self.processes
                if process.source == CHECKOUT and "Traceback" in process.log.read_text()
            ),
        ]

    def format_counts(self) -> str:
        refused, unheard = (
            sum(bool(delivery.payload) for delivery in self.typed),
            sum(not delivery.acked for delivery in self.typed),
        )
        return (
            f"{len(self.typed)} commands: {len(self.accepted)} accepted, {refused} refused, {unheard} not acknowledged"
        )


@asynccontextmanager
async def run_site(slack: SlackRig, folder: Path, database: str, *, proxied: bool = False) -> AsyncIterator[Site]:
    """With `proxied` the clusters are reached through `proxies`, which can cut them off."""
    slack.installation.scopes |= {"channels:history"}  # so it can look whether a message is there already
    async with run_small_world(*APPS, replicas=1) as world, AsyncExitStack() as stack:
        prepare_world(world, folder)
        proxies, entries = {}, []
        for name, cluster in world.clusters.items():
            cluster.audit = deque(cluster.audit)
            proxies[name] = proxy = await stack.enter_async_context(FaultyProxy(cluster))
            entries.append(KubeconfigEntry(name, proxy.url, proxy.ca_pem, cluster.issue_token(BOT), "steersman"))
        if proxied:
            write_kubeconfig(folder / "kubeconfig", entries)
        site = Site(slack, world, proxies, folder, database)
        try:
            yield site
        finally:
            for process in site.processes:
                if process.process.returncode is None:
                    process.process.kill()
                await process.process.wait()


def get_request_key(delivery: Delivery) -> str:
    """By which the bot knows it."""
    return f"tr:{delivery.envelope.payload['trigger_id']}"


def find_wrong_messages(slack: SlackRig, records: Records) -> Iterator[str]:
    """Messages that stand in Slack twice, or do not say what was said last."""
    by_key: dict[str, list[SlackMessage]] = {}
    for (channel, ts), metadata in slack.record.metadata.items():
        message = slack.record.message(channel, ts)
        if message is not None and not message.seen_by:
            by_key.setdefault(metadata["event_payload"]["key"], []).append(message)
    for name, (stored, _, _) in records.messages.items():
        if stored.private:
            continue
        copies = by_key.get(name, [])
        if len(copies) != 1:
            yield f"{name} ({stored.reply.headline}) stands in Slack {len(copies)} times"
        elif stored.reply.headline not in copies[0].words:
            yield f"{name} says {copies[0].text!r}, not {stored.reply.headline!r}"
        elif stored.reply.tone is Tone.WAIT:
            yield f"the last word of {name} is {stored.reply.headline!r}"
