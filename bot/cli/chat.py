"""The chats at a terminal: the demo on embedded clusters, and the operator's console on a real one."""

from __future__ import annotations

import asyncio
import getpass
from collections.abc import AsyncIterator
from contextlib import AbstractAsyncContextManager, asynccontextmanager, suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TYPE_CHECKING, Final, TextIO
from urllib.parse import quote

from bot.app import (
    SystemClock,
    beside,
    clusters_on,
    context_place,
    kubeconfig_path,
    load_registry,
    log_to_stderr,
    new_id,
    new_uid,
    pipeline_with,
)
from bot.cli.chat_digests import LEASE, ChatDigests
from bot.cli.process import importing
from bot.console.output import TerminalOutput
from bot.console.script import run_script
from bot.console.session import Session, Speaking
from bot.console.tour import END, TOUR
from bot.core.alerts.timing import Timing
from bot.core.args import name_cluster
from bot.core.cluster import Reach
from bot.core.errors import StoreUnavailable
from bot.core.health.checks.history import take_scores
from bot.core.people import Actor, Identity, KubeconfigUser
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ChannelRule, ClusterRule, Environment, Gate, Grant, Person, Role
from bot.core.requests.pipeline import Pipeline
from bot.core.samples import SampledHour, hour_of
from bot.demo.controllers.tempo import Tempo
from bot.demo.login_file import how_to_use, login_file
from bot.demo.policy import CHANNEL, demo_policy
from bot.demo.seed_people import PEOPLE
from bot.kube.credentials import Kubeconfig, Source
from bot.settings import Settings
from bot.store.engine import Store, open_store

# The simulated clusters and the line editor are imported where they are used: they take a fifth of a start.
if TYPE_CHECKING:
    from bot.demo.clusters import DemoClusters

_DEMO_REQUESTS: Final = 2
"""Requests at once to a simulated cluster. It runs in this event loop, so more connections only cost memory."""
_HASTY: Final = replace(Timing().shortened(30), every=timedelta(seconds=5))
"""The demo's alerts come after seconds where others wait for minutes."""


class OwnDirectory(PolicyDirectory):
    """The operator's console: one person, who acts as whatever the kubeconfig logs in as."""

    async def identity(self, actor: Actor, cluster: str) -> Identity:
        await self.person(actor.id)
        return KubeconfigUser()


def run_demo(settings: Settings, script: TextIO | None, kubeconfig: Path | None = None) -> int:
    """Run the demo's chat, or a script against it. Returns the exit code.

    `kubeconfig` is a new file for an administrator's login to the clusters. Raises Refused if it exists already.
    """
    with login_file(kubeconfig):
        return asyncio.run(_demo(settings, script, kubeconfig))


def run_console(
    settings: Settings, context: str | None, namespace: str | None, assume_yes: bool, script: TextIO | None
) -> int:
    """Run the same chat on one context of a kubeconfig, as its own user. Returns the exit code."""
    path = kubeconfig_path(settings)
    state = settings.console_state.expanduser()
    return asyncio.run(_console(settings, path, state, context, namespace, assume_yes=assume_yes, script=script))


@dataclass(frozen=True, slots=True)
class Demo:
    """The whole bot on the embedded clusters."""

    pipeline: Pipeline
    world: DemoClusters
    digests: ChatDigests
    store: Store


@asynccontextmanager
async def demo_pipeline(
    settings: Settings, tempo: Tempo, directory: PolicyDirectory | None = None
) -> AsyncIterator[tuple[Pipeline, DemoClusters]]:
    """The pipeline of the demo, and its clusters."""
    async with demo_bot(settings, tempo, directory) as demo:
        yield demo.pipeline, demo.world


@asynccontextmanager
async def demo_bot(settings: Settings, tempo: Tempo, directory: PolicyDirectory | None = None) -> AsyncIterator[Demo]:
    """The whole bot on the embedded clusters, by the demo's policy or that of another directory."""
    from bot.demo.clusters import DemoClusters

    clock, registry = SystemClock(), load_registry()
    async with DemoClusters(tempo=tempo, clock=clock.now, new_uid=new_uid) as world:
        with TemporaryDirectory(prefix="steersman-") as folder:
            kubeconfig = Path(folder) / "kubeconfig"
            world.write_kubeconfig(kubeconfig)
            sources = {name: Kubeconfig(str(kubeconfig), name) for name in world.clusters}
            people = directory or PolicyDirectory(demo_policy())
            async with (
                local_store(Path(folder) / "demo.db") as store,
                clusters_on(settings, sources, people.policy, at_once=_DEMO_REQUESTS) as clusters,
                pipeline_with(settings, registry, clusters, lambda: people.policy, people, store.services) as pipeline,
            ):
                digests = ChatDigests(store, registry, clusters, people, lambda: people.policy, timing=_HASTY)
                yield Demo(pipeline, world, digests, store)


async def _keep_scores(demo: Demo, now: datetime) -> None:
    """Store the scores at the start, for digests and `check` to compare with."""
    for name in demo.world.clusters:
        scores = await take_scores(demo.digests.clusters.reader(name, demo.digests.observer, Reach(("*",))), now)
        await demo.store.samples.keep(SampledHour(name, hour_of(now), now, scores=scores))


async def _demo(settings: Settings, script: TextIO | None, kubeconfig: Path | None) -> int:
    with importing():
        from bot.demo.clusters import ADMIN
        from bot.demo.past import sampled_past

    log_to_stderr(settings)
    async with demo_bot(settings, Tempo()) as demo:
        pipeline, world = demo.pipeline, demo.world
        for hour in sampled_past(world, datetime.now(UTC)):
            await demo.store.samples.keep(hour)
        await _keep_scores(demo, datetime.now(UTC))
        if kubeconfig is not None:
            world.write_kubeconfig(kubeconfig, ADMIN)
        people = tuple(person.name for person in PEOPLE)
        session = chat_session(pipeline, Speaking(people, CHANNEL, settings.command), script)
        async with keeping(pipeline, session), demo.digests.posted_to(session.board):
            if script is not None:
                await run_script(session, script_lines(script))
                return 0
            from bot.console.chat import Chat

            clusters = ", ".join(world.clusters)
            header = f"#{CHANNEL} · {clusters} (simulated) · you are @{people[0]} · Tab: become @{people[1]} · ? help"
            await Chat(session, header + how_to_use(kubeconfig), TOUR, END).run()
    return 0


async def _console(
    settings: Settings,
    path: str,
    state: Path,
    context: str | None,
    namespace: str | None,
    *,
    assume_yes: bool,
    script: TextIO | None,
) -> int:
    log_to_stderr(settings)
    place = context_place(path, context)
    context, cluster = place.cluster, name_cluster(place.cluster)
    place = replace(place, cluster=cluster, namespace=namespace or place.namespace)
    me = getpass.getuser()
    policy = Policy(
        name="your own kubeconfig",
        clusters=(ClusterRule(cluster, environment=Environment.PRODUCTION),),
        people=(Person(me, me, me),),
        roles=(Role("operator", ("*", "secret *")),),
        grants=(Grant((me,), "operator"),),
        gates=() if assume_yes else (Gate(reason="Nothing has been written yet."),),
        channels=(ChannelRule("console", place),),
    )
    sources: dict[str, Source] = {cluster: Kubeconfig(path, context)}
    people, registry = OwnDirectory(policy), load_registry()
    async with (
        local_store(state / f"{quote(context, safe='')}.db") as store,
        clusters_on(settings, sources, None) as clusters,
        pipeline_with(settings, registry, clusters, lambda: policy, people, store.services) as pipeline,
        keeping(pipeline, session := chat_session(pipeline, Speaking((me,), "console", settings.command), script)),
        ChatDigests(store, registry, clusters, people, lambda: policy, KubeconfigUser()).posted_to(session.board),
    ):
        if script is not None:
            await run_script(session, script_lines(script), confirms=not assume_yes)
            return 0
        writes = "writes need no confirmation (--yes)" if assume_yes else "every write is confirmed"
        header = f"{place} · as the kubeconfig's own user · {writes} · ? help"
        from bot.console.chat import Chat

        await Chat(session, header, confirms=not assume_yes).run()
    return 0


def local_store(path: Path) -> AbstractAsyncContextManager[Store]:
    """The database of a chat at a terminal: several may share it, and what they say is not kept.

    Raises StoreUnavailable.
    """
    clock = SystemClock()
    return open_store(f"sqlite:///{path}", owner=new_uid(), lease=LEASE, outbox=False, shared=True, clock=clock)


@asynccontextmanager
async def keeping(pipeline: Pipeline, session: Session) -> AsyncIterator[None]:
    """While the chat runs, renew its leases and resume the actions that an earlier chat left unfinished."""

    async def keep() -> None:
        while True:
            with suppress(StoreUnavailable):  # the next command reports it; the next round retries
                await pipeline.keep(session.board)
            await asyncio.sleep(LEASE.total_seconds() / 5)

    async with beside(keep):
        yield


def chat_session(pipeline: Pipeline, speaking: Speaking, script: TextIO | None) -> Session:
    return Session(
        pipeline, TerminalOutput.on_terminal() if script is None else TerminalOutput.on_pipe(), speaking, new_id
    )


async def script_lines(script: TextIO) -> AsyncIterator[str]:
    while line := await asyncio.to_thread(script.readline):
        yield line
