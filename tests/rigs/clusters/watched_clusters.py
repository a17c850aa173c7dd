"""Embedded clusters under alerting: a database, the observer, network faults, and a clock that a test moves."""

import asyncio
from collections.abc import AsyncIterator, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, field, replace
from datetime import timedelta
from pathlib import Path

from rigs.bots.chat import as_text
from rigs.bots.whole_bot import AGENT
from rigs.fakes.clock import ShiftedClock
from rigs.network.faulty_proxy import FaultyProxy

import commands
from bot.core.alerts.channel_access import RouteAccess
from bot.core.alerts.message_writer import AlertWriter
from bot.core.alerts.observer import AlertObserver
from bot.core.alerts.settings import AlertRoute, build_put_write
from bot.core.cluster import NamespaceScope
from bot.core.command import CommandRegistry
from bot.core.outbox import Message, Notice
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.rules import OBSERVER_IDENTITY, ClusterRule, Environment
from bot.core.reply import Mention
from bot.demo.clusters import DemoClusters
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.policy import build_demo_policy
from bot.demo.seed_people import BOT
from bot.kube.clusters import ConnectionOptions, connect
from bot.kube.credentials import Kubeconfig
from bot.runtime.wiring import new_uid
from bot.store.engine import Store, open_store

ALICE = Actor("alice", "alice")


@dataclass
class WatchedCluster:
    """`observe` is one look at the cluster after some time; `outbox_woken` is set when
    messages wait; `channel_errors` are why nothing may be posted to a channel."""

    cluster: str
    store: Store
    observer: AlertObserver
    clock: ShiftedClock
    people: PolicyDirectory
    outbox_woken: asyncio.Event
    bugs: list[tuple[str, Exception]] = field(default_factory=list)
    channel_errors: dict[str, str] = field(default_factory=dict)
    messages: dict[str, Message] = field(default_factory=dict)
    posted: list[Message] = field(default_factory=list)
    world: DemoClusters | None = None
    proxy: FaultyProxy | None = None

    async def subscribe(self, channel: str = "ops", place: Place | None = None, owner: Actor = ALICE) -> None:
        route = AlertRoute(f"{channel}1", place or Place(self.cluster, "shop"), owner, self.clock.now(), channel)
        await self.store.alerts.apply(build_put_write(route), f"subscribe {channel}")

    async def observe(self, after: timedelta = timedelta()) -> None:
        self.clock.by += after
        await self.observer.poll(self.cluster)
        await self.observer.wait_for_details()
        while due := await self.store.outbox.claim_due(50):
            for outgoing in due:
                self.posted.append(outgoing.message)
                self.messages[outgoing.message.key] = outgoing.message
                await self.store.outbox.mark_posted(outgoing, f"{len(self.posted)} {outgoing.message.key}")

    def texts(self, channel: str = "ops") -> Sequence[str]:
        """Return the messages that a channel shows now, without those in threads."""
        return [
            as_text(message.reply)
            for message in self.messages.values()
            if message.channel == channel and ("~" not in message.key or message.notice is Notice.CHANNEL)
        ]

    def thread(self, word: str) -> str:
        """Return the newest message in a thread whose key ends so."""
        return next(as_text(message.reply) for message in reversed(self.posted) if message.key.endswith(word))


@asynccontextmanager
async def watch_world(world: DemoClusters, folder: Path) -> AsyncIterator[WatchedCluster]:
    """Watch the demo's dev through a faulty proxy."""
    async with FaultyProxy(world.clusters["dev"]) as proxy:
        login = KubeconfigEntry("dev", proxy.url, proxy.ca_pem, world.clusters["dev"].issue_token(BOT), "steersman")
        write_kubeconfig(folder / "weather", [login])
        async with watch_cluster(folder / "weather", "dev", folder) as watched:
            yield replace(watched, world=world, proxy=proxy)


@asynccontextmanager
async def watch_cluster(kubeconfig: Path, cluster: str, folder: Path) -> AsyncIterator[WatchedCluster]:
    """Look at the cluster of this context."""
    async with AsyncExitStack() as stack:
        policy = build_demo_policy()
        clock, people = (
            ShiftedClock(),
            PolicyDirectory(replace(policy, clusters=(ClusterRule(cluster, Environment.DEVELOPMENT),))),
        )
        options = ConnectionOptions(clock=clock, random=lambda: 0.0, agent=AGENT, deadline=5.0)
        clusters = await connect({cluster: Kubeconfig(str(kubeconfig), cluster)}, options)
        stack.push_async_callback(clusters.close)
        database = f"sqlite:///{folder}/steersman.db"
        lease = timedelta(days=1)
        store = await stack.enter_async_context(
            open_store(database, owner=new_uid(), lease=lease, outbox=True, clock=clock)
        )
        outbox_woken = asyncio.Event()
        channel_errors: dict[str, str] = {}
        bugs: list[tuple[str, Exception]] = []

        async def check_channel(channel: str) -> str:
            return channel_errors.get(channel, "")

        access = RouteAccess(
            lambda: people.policy,
            people,
            clusters,
            CommandRegistry.of(commands),
            check_channel,
            observer=OBSERVER_IDENTITY,
        )
        observer = AlertObserver(
            clusters=clusters,
            alerts=store.alerts,
            ledger=store.ledger,
            outbox=store.outbox,
            access=access,
            writer=AlertWriter(store.ledger, lambda group: Mention((), (group,))),
            clock=clock,
            wake_outbox=outbox_woken.set,
            report_error=lambda subject, error: bugs.append((subject, error)),
            follow_pods=lambda name: clusters.create_pod_watch(name, OBSERVER_IDENTITY, NamespaceScope(("*",))),
        )
        yield WatchedCluster(cluster, store, observer, clock, people, outbox_woken, bugs, channel_errors)
