"""Embedded clusters under alerting: a database, the observer, network faults, and a clock that a test moves."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import timedelta
from pathlib import Path

from rigs.chat import as_text
from rigs.faulty_proxy import Weather
from rigs.whole_bot import AGENT, Ahead

import commands
from bot.app import new_uid
from bot.core.alerts.settings import Route, put
from bot.core.cluster import Reach
from bot.core.command import CommandRegistry
from bot.core.health.alerting.access import RouteAccess
from bot.core.health.alerting.observer import AlertObserver
from bot.core.health.alerting.writer import AlertWriter
from bot.core.message import Message, Notice
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.rules import THE_OBSERVER, ClusterRule, Environment
from bot.core.reply import Mention
from bot.demo.clusters import DemoClusters
from bot.demo.kubeconfig import Entry, write_kubeconfig
from bot.demo.policy import demo_policy
from bot.demo.seed_people import BOT
from bot.kube.clusters import Options, connect
from bot.kube.credentials import Kubeconfig
from bot.store.engine import Store, open_store

ALICE = Actor("alice", "alice")


@dataclass
class Watched:
    """`look` is one look at the cluster after some time; `said` is set when
    messages wait; `objections` are why nothing may be posted to a channel."""

    cluster: str
    store: Store
    observer: AlertObserver
    clock: Ahead
    people: PolicyDirectory
    said: asyncio.Event
    bugs: list[tuple[str, Exception]] = field(default_factory=list)
    objections: dict[str, str] = field(default_factory=dict)
    messages: dict[str, Message] = field(default_factory=dict)
    posted: list[Message] = field(default_factory=list)
    world: DemoClusters | None = None
    weather: Weather | None = None

    async def subscribe(self, channel: str = "ops", place: Place | None = None, owner: Actor = ALICE) -> None:
        route = Route(f"{channel}1", place or Place(self.cluster, "shop"), owner, self.clock.now(), channel)
        await self.store.alerts.apply(put(route), f"subscribe {channel}")

    async def look(self, after: timedelta = timedelta()) -> None:
        self.clock.by += after
        await self.observer.look(self.cluster)
        await self.observer.settled()
        while due := await self.store.outbox.due(50):
            for outgoing in due:
                self.posted.append(outgoing.message)
                self.messages[outgoing.message.key] = outgoing.message
                await self.store.outbox.posted(outgoing, f"{len(self.posted)} {outgoing.message.key}")

    def texts(self, channel: str = "ops") -> Sequence[str]:
        """Return the messages that a channel shows now, without those in threads."""
        return [
            as_text(one.reply)
            for one in self.messages.values()
            if one.channel == channel and ("~" not in one.key or one.notice is Notice.CHANNEL)
        ]

    def thread(self, word: str) -> str:
        """Return the newest message in a thread whose key ends so."""
        return next(as_text(one.reply) for one in reversed(self.posted) if one.key.endswith(word))


@asynccontextmanager
async def watched(world: DemoClusters, folder: Path) -> AsyncIterator[Watched]:
    """Look at dev of a world through weather."""
    async with Weather(world.clusters["dev"]) as weather:
        login = Entry("dev", weather.url, weather.ca_pem, world.clusters["dev"].token(BOT), "steersman")
        write_kubeconfig(folder / "weather", [login])
        async with watching(folder / "weather", "dev", folder) as seen:
            yield replace(seen, world=world, weather=weather)


@asynccontextmanager
async def watching(kubeconfig: Path, cluster: str, folder: Path) -> AsyncIterator[Watched]:
    """Look at the cluster of this context."""
    async with AsyncExitStack() as stack:
        policy = demo_policy()
        clock, people = (
            Ahead(),
            PolicyDirectory(replace(policy, clusters=(ClusterRule(cluster, Environment.DEVELOPMENT),))),
        )
        options = Options(clock=clock, random=lambda: 0.0, agent=AGENT, deadline=5.0)
        clusters = await connect({cluster: Kubeconfig(str(kubeconfig), cluster)}, options)
        stack.push_async_callback(clusters.close)
        database = f"sqlite:///{folder}/steersman.db"
        lease = timedelta(days=1)
        store = await stack.enter_async_context(
            open_store(database, owner=new_uid(), lease=lease, outbox=True, clock=clock)
        )
        said = asyncio.Event()
        objections: dict[str, str] = {}
        bugs: list[tuple[str, Exception]] = []

        async def objection(channel: str) -> str:
            return objections.get(channel, "")

        access = RouteAccess(
            lambda: people.policy, people, clusters, CommandRegistry.of(commands), objection, observer=THE_OBSERVER
        )
        observer = AlertObserver(
            clusters=clusters,
            alerts=store.alerts,
            ledger=store.ledger,
            outbox=store.outbox,
            access=access,
            writer=AlertWriter(store.ledger, lambda group: Mention((), (group,))),
            clock=clock,
            said=said.set,
            report=lambda what, error: bugs.append((what, error)),
            follow=lambda name: clusters.pod_watch(name, THE_OBSERVER, Reach(("*",))),
        )
        yield Watched(cluster, store, observer, clock, people, said, bugs, objections)
