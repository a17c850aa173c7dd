"""The demo with a user's own policy file: it decides, and the embedded clusters get the rights that follow from it."""

import asyncio
from collections.abc import Collection
from dataclasses import replace
from pathlib import Path
from typing import TextIO

import structlog

from bot.app import SystemClock, beside, load_registry, log_to_stderr
from bot.cli.chat import chat_session, demo_pipeline, script_lines
from bot.console.chat import Chat
from bot.console.script import run_script
from bot.console.session import Speaking
from bot.core.command import CommandRegistry
from bot.core.errors import NotFound, SteersmanError
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.user_groups import map_people, widest
from bot.core.requests.pipeline import Pipeline
from bot.core.text.suggest import listed
from bot.demo.clusters import ADMIN, DemoClusters
from bot.demo.controllers.tempo import Tempo
from bot.demo.login_file import how_to_use, login_file
from bot.demo.policy import CHANNEL
from bot.demo.seed_people import CLUSTERS
from bot.policyfile.reloader import PolicySource
from bot.rbac.manifests import manifests
from bot.settings import Settings


def run_trial(settings: Settings, path: Path, script: TextIO | None, kubeconfig: Path | None = None) -> int:
    """Run the demo's chat, or a script against it, by the policy of a file. Returns the exit code.

    `kubeconfig` is as in `run_demo`. Raises BadPolicy, Refused.
    """
    with login_file(kubeconfig):
        return asyncio.run(_trial(settings, path, script, kubeconfig))


def spoken(policy: Policy, clusters: Collection[str]) -> Policy:
    """Adapt the policy to the console, where people are identified by name instead of id.

    Raises NotFound where it knows none of the clusters.
    """
    if not {rule.name for rule in policy.clusters} & set(clusters):
        theirs = listed([rule.name for rule in policy.clusters])
        raise NotFound(
            f"The demo has the clusters {listed(list(clusters))}, and the policy only {theirs}.",
            hint="To try the policy, rename one of its clusters to a cluster of the demo.",
        )
    called = {person.id: person.name for person in policy.people}
    named = map_people(widest(policy), lambda ids: tuple(called[one] for one in ids))  # only Slack knows the members
    people = tuple(replace(person, id=person.name) for person in policy.people)
    return replace(named, people=people, user_groups=())


def give(world: DemoClusters, policy: Policy, registry: CommandRegistry) -> None:
    """Give the embedded clusters the rights of a policy, and none where it does not know a cluster."""
    known = [rule.name for rule in policy.clusters]
    for name in world.clusters:
        made = manifests(policy, registry, name) if name in known else ()
        world.grant(name, (dict(one.body) for one in made))


async def _trial(settings: Settings, path: Path, script: TextIO | None, kubeconfig: Path | None) -> int:
    log_to_stderr(settings)
    registry = load_registry()
    log = structlog.get_logger()

    def adopt(policy: Policy) -> None:
        try:
            tried = spoken(policy, CLUSTERS)
        except SteersmanError as error:
            refuse(error)
            return
        # Update the cluster rights first, so that the new policy never runs with the old rights.
        give(world, tried, registry)
        directory.adopt(tried)
        log.warning("policy changed", policy=policy.name)

    def refuse(error: SteersmanError) -> None:
        log.warning("policy refused, the old one stays in force", problems=error.message)

    source = await PolicySource.opened(path, registry, SystemClock(), changed=adopt, refused=refuse)
    directory = PolicyDirectory(spoken(source.policy, CLUSTERS))
    async with demo_pipeline(settings, Tempo(), directory) as (pipeline, world):
        give(world, directory.policy, registry)
        if kubeconfig is not None:
            world.write_kubeconfig(kubeconfig, ADMIN)
        async with beside(source.watch):
            await _chat(settings, pipeline, directory.policy, script, how_to_use(kubeconfig))
    return 0


async def _chat(settings: Settings, pipeline: Pipeline, policy: Policy, script: TextIO | None, more: str) -> None:
    people = tuple(person.name for person in policy.people)
    channel = next((rule.channel for rule in policy.channels), CHANNEL)
    session = chat_session(pipeline, Speaking(people, channel, settings.command), script)
    if script is not None:
        await run_script(session, script_lines(script))
        return
    await Chat(session, f"#{channel} · {policy.name} · you are @{people[0]} · ? help{more}").run()
