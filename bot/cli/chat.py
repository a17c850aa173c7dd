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

from bot.cli.chat_digests import LEASE, ChatDigests
from bot.cli.process import pause_gc_for_imports
from bot.console.output import TerminalOutput
from bot.console.script import run_script
from bot.console.session import ChatSetup, Session
from bot.console.tour import TOUR, TOUR_END
from bot.core.alerts.timing import AlertTiming
from bot.core.args import name_cluster
from bot.core.checks.history import compute_scores
from bot.core.cluster import NamespaceScope
from bot.core.errors import StoreUnavailable
from bot.core.people import Actor, Identity, KubeconfigUser
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ChannelRule, ClusterRule, Environment, Gate, Grant, Person, Role
from bot.core.requests.pipeline import Pipeline
from bot.core.samples import SampledHour, floor_to_hour
from bot.demo.controllers.delays import Delays
from bot.demo.login_file import create_login_file, format_usage_hint
from bot.demo.policy import CHANNEL, build_demo_policy
from bot.demo.seed_people import PEOPLE
from bot.kube.credentials import ClusterSource, Kubeconfig
from bot.runtime.wiring import (
    SystemClock,
    build_pipeline,
    connect_clusters,
    find_context_place,
    find_kubeconfig,
    load_registry,
    log_to_stderr,
    new_id,
    new_uid,
    run_in_background,
)
from bot.settings import Settings
from bot.store.engine import Store, open_store

# The simulated clusters and the line editor are imported where they are used: they take a fifth of a start.
if TYPE_CHECKING:
    from bot.demo.clusters import DemoClusters

_DEMO_REQUESTS: Final = 2
"""Requests at once to a simulated cluster. It runs in this event loop, so more connections only cost memory."""
_DEMO_ALERT_TIMING: Final = replace(AlertTiming().speed_up(30), poll_interval=timedelta(seconds=5))
"""The demo's alerts come after seconds where others wait for minutes."""


class KubeconfigUserDirectory(PolicyDirectory):
    """The operator's console: one person, who acts as whatever the kubeconfig logs in as."""

    async def get_identity(self, actor: Actor, cluster: str) -> Identity:
        await self.get_person(actor.id)
        return KubeconfigUser()


def run_demo(settings: Settings, script: TextIO | None, kubeconfig: Path | None = None) -> int:
    """Run the demo's chat, or a script against it. Returns the exit code.

    `kubeconfig` is a new file for an administrator's login to the clusters. Raises Refused if it exists already.
    """
    with create_login_file(kubeconfig):
        return asyncio.run(_run_demo_chat(settings, script, kubeconfig))


def run_console(
    settings: Settings, context: str | None, namespace: str | None, assume_yes: bool, script: TextIO | None
) -> int:
    """Run the same chat on one context of a kubeconfig, as its own user. Returns the exit code."""
    path = find_kubeconfig(settings)
    state = settings.console_state.expanduser()
    return asyncio.run(
        _run_console_chat(settings, path, state, context, namespace, assume_yes=assume_yes, script=script)
    )


@dataclass(frozen=True, slots=True)
class Demo:
    """The whole bot on the embedded clusters."""

    pipeline: Pipeline
    clusters: DemoClusters
    digests: ChatDigests
    store: Store


@asynccontextmanager
async def open_demo_pipeline(
    settings: Settings, delays: Delays, directory: PolicyDirectory | None = None
) -> AsyncIterator[tuple[Pipeline, DemoClusters]]:
    """The pipeline of the demo, and its clusters."""
    async with open_demo_bot(settings, delays, directory) as demo:
        yield demo.pipeline, demo.clusters


@asynccontextmanager
async def open_demo_bot(
    settings: Settings, delays: Delays, directory: PolicyDirectory | None = None
) -> AsyncIterator[Demo]:
    """The whole bot on the embedded clusters, by the demo's policy or that of another directory."""
    from bot.demo.clusters import DemoClusters

    clock, registry = SystemClock(), load_registry()
    async with DemoClusters(delays=delays, clock=clock.now, new_uid=new_uid) as demo_clusters:
        with TemporaryDirectory(prefix="steersman-") as folder:
            kubeconfig = Path(folder) / "kubeconfig"
            demo_clusters.write_kubeconfig(kubeconfig)
            sources = {name: Kubeconfig(str(kubeconfig), name) for name in demo_clusters.clusters}
            people = directory or PolicyDirectory(build_demo_policy())
            async with (
                open_local_store(Path(folder) / "demo.db") as store,
                connect_clusters(settings, sources, people.policy, concurrency=_DEMO_REQUESTS) as clusters,
                build_pipeline(settings, registry, clusters, lambda: people.policy, people, store.services) as pipeline,
            ):
                digests = ChatDigests(
                    store, registry, clusters, people, lambda: people.policy, timing=_DEMO_ALERT_TIMING
                )
                yield Demo(pipeline, demo_clusters, digests, store)


async def _store_scores(demo: Demo, now: datetime) -> None:
    """Store the scores at the start, for digests and `check` to compare with."""
    for name in demo.clusters.clusters:
        scores = await compute_scores(
            demo.digests.clusters.get_reader(name, demo.digests.observer, NamespaceScope(("*",))), now
        )
        await demo.store.samples.save_hour(SampledHour(name, floor_to_hour(now), now, scores=scores))


async def _run_demo_chat(settings: Settings, script: TextIO | None, kubeconfig: Path | None) -> int:
    with pause_gc_for_imports():
        from bot.demo.clusters import ADMIN
        from bot.demo.sample_history import generate_sample_history

    log_to_stderr(settings)
    async with open_demo_bot(settings, Delays()) as demo:
        pipeline, demo_clusters = demo.pipeline, demo.clusters
        for hour in generate_sample_history(demo_clusters, datetime.now(UTC)):
            await demo.store.samples.save_hour(hour)
        await _store_scores(demo, datetime.now(UTC))
        if kubeconfig is not None:
            demo_clusters.write_kubeconfig(kubeconfig, ADMIN)
        people = tuple(person.name for person in PEOPLE)
        session = build_chat_session(pipeline, ChatSetup(people, CHANNEL, settings.command), script)
        async with maintain_leases(pipeline, session), demo.digests.post_to(session.output):
            if script is not None:
                await run_script(session, read_script_lines(script))
                return 0
            from bot.console.chat import Chat

            clusters = ", ".join(demo_clusters.clusters)
            header = f"#{CHANNEL} · {clusters} (simulated) · you are @{people[0]} · Tab: become @{people[1]} · ? help"
            await Chat(session, header + format_usage_hint(kubeconfig), TOUR, TOUR_END).run()
    return 0


async def _run_console_chat(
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
    place = find_context_place(path, context)
    context, cluster = place.cluster, name_cluster(place.cluster)
    place = replace(place, cluster=cluster, namespace=namespace or place.namespace)
    username = getpass.getuser()
    policy = Policy(
        name="your own kubeconfig",
        clusters=(ClusterRule(cluster, environment=Environment.PRODUCTION),),
        people=(Person(username, username, username),),
        roles=(Role("operator", ("*", "secret *")),),
        grants=(Grant((username,), "operator"),),
        gates=() if assume_yes else (Gate(reason="Nothing has been written yet."),),
        channels=(ChannelRule("console", place),),
    )
    sources: dict[str, ClusterSource] = {cluster: Kubeconfig(path, context)}
    people, registry = KubeconfigUserDirectory(policy), load_registry()
    async with (
        open_local_store(state / f"{quote(context, safe='')}.db") as store,
        connect_clusters(settings, sources, None) as clusters,
        build_pipeline(settings, registry, clusters, lambda: policy, people, store.services) as pipeline,
        maintain_leases(
            pipeline,
            session := build_chat_session(pipeline, ChatSetup((username,), "console", settings.command), script),
        ),
        ChatDigests(store, registry, clusters, people, lambda: policy, KubeconfigUser()).post_to(session.output),
    ):
        if script is not None:
            await run_script(session, read_script_lines(script), needs_confirmation=not assume_yes)
            return 0
        writes = "writes need no confirmation (--yes)" if assume_yes else "every write is confirmed"
        header = f"{place} · as the kubeconfig's own user · {writes} · ? help"
        from bot.console.chat import Chat

        await Chat(session, header, prompts_to_confirm=not assume_yes).run()
    return 0


def open_local_store(path: Path) -> AbstractAsyncContextManager[Store]:
    """The database of a chat at a terminal: several may share it, and what they say is not kept.

    Raises StoreUnavailable.
    """
    clock = SystemClock()
    return open_store(f"sqlite:///{path}", owner=new_uid(), lease=LEASE, outbox=False, shared=True, clock=clock)


@asynccontextmanager
async def maintain_leases(pipeline: Pipeline, session: Session) -> AsyncIterator[None]:
    """While the chat runs, renew its leases and resume the actions that an earlier chat left unfinished."""

    async def renew_forever() -> None:
        while True:
            with suppress(StoreUnavailable):  # the next command reports it; the next round retries
                await pipeline.run_maintenance(session.output)
            await asyncio.sleep(LEASE.total_seconds() / 5)

    async with run_in_background(renew_forever):
        yield


def build_chat_session(pipeline: Pipeline, chat_setup: ChatSetup, script: TextIO | None) -> Session:
    return Session(
        pipeline, TerminalOutput.for_terminal() if script is None else TerminalOutput.for_pipe(), chat_setup, new_id
    )


async def read_script_lines(script: TextIO) -> AsyncIterator[str]:
    while line := await asyncio.to_thread(script.readline):
        yield line
