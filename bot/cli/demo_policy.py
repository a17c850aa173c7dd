"""The demo with a user's own policy file: it decides, and the embedded clusters get the rights that follow from it."""

import asyncio
from collections.abc import Collection
from dataclasses import replace
from pathlib import Path
from typing import TextIO

import structlog

from bot.cli.chat import Demo, build_chat_session, maintain_leases, open_demo_bot, read_script_lines
from bot.console.chat import Chat
from bot.console.script import run_script
from bot.console.session import ChatSetup
from bot.core.command import CommandRegistry
from bot.core.errors import NotFound, SteersmanError
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Admission
from bot.core.policy.user_groups import map_people, with_everyone_in_groups
from bot.core.text.suggest import join_names
from bot.demo.clusters import ADMIN, DemoClusters
from bot.demo.controllers.delays import Delays
from bot.demo.login_file import create_login_file, format_usage_hint
from bot.demo.policy import CHANNEL
from bot.demo.seed_people import CLUSTERS
from bot.policyfile.reloader import PolicySource
from bot.rbac.manifests import build_manifests
from bot.runtime.wiring import SystemClock, load_registry, log_to_stderr, run_in_background
from bot.settings import Settings


def run_trial(settings: Settings, path: Path, script: TextIO | None, kubeconfig: Path | None = None) -> int:
    """Run the demo's chat, or a script against it, by the policy of a file. Returns the exit code.

    `kubeconfig` is as in `run_demo`. Raises BadPolicy, Refused.
    """
    with create_login_file(kubeconfig):
        return asyncio.run(_run_trial_chat(settings, path, script, kubeconfig))


def adapt_policy_to_console(policy: Policy, clusters: Collection[str]) -> Policy:
    """Adapt the policy to the console, where people are identified by name instead of id.

    Raises NotFound where it knows none of the clusters.
    """
    if not {rule.name for rule in policy.clusters} & set(clusters):
        policy_clusters = join_names([rule.name for rule in policy.clusters])
        raise NotFound(
            f"The demo has the clusters {join_names(list(clusters))}, and the policy only {policy_clusters}.",
            hint="To try the policy, rename one of its clusters to a cluster of the demo.",
        )
    quorum = max((gate.approval_rule.quorum for gate in policy.gates if gate.approval_rule), default=0)
    policy = with_everyone_in_groups(policy, quorum + 1)  # only Slack knows the members
    names_by_id = {person.id: person.name for person in policy.people}
    by_name = map_people(policy, lambda ids: tuple(names_by_id[key] for key in ids if key in names_by_id))
    people = tuple(replace(person, id=person.name, listed=True) for person in policy.people)
    return replace(by_name, people=people, user_groups=(), admission=Admission())


def grant_policy_rights(demo_clusters: DemoClusters, policy: Policy, registry: CommandRegistry) -> None:
    """Give the embedded clusters the rights of a policy, and none where it does not know a cluster."""
    cluster_names = [rule.name for rule in policy.clusters]
    for name in demo_clusters.clusters:
        rbac_manifests = build_manifests(policy, registry, name) if name in cluster_names else ()
        demo_clusters.grant(name, (dict(manifest.body) for manifest in rbac_manifests))


async def _run_trial_chat(settings: Settings, path: Path, script: TextIO | None, kubeconfig: Path | None) -> int:
    log_to_stderr(settings)
    registry = load_registry()
    log = structlog.get_logger()

    def adopt_policy(policy: Policy) -> None:
        try:
            adapted = adapt_policy_to_console(policy, CLUSTERS)
        except SteersmanError as error:
            log_refusal(error)
            return
        # Update the cluster rights first, so that the new policy never runs with the old rights.
        grant_policy_rights(demo_clusters, adapted, registry)
        directory.set_policy(adapted)
        log.warning("policy changed", policy=policy.name)

    def log_refusal(error: SteersmanError) -> None:
        log.warning("policy refused, the old one stays in force", problems=error.message)

    source = await PolicySource.from_file(path, registry, SystemClock(), on_change=adopt_policy, on_error=log_refusal)
    directory = PolicyDirectory(adapt_policy_to_console(source.policy, CLUSTERS))
    async with open_demo_bot(settings, Delays(), directory) as demo:
        demo_clusters = demo.clusters
        grant_policy_rights(demo_clusters, directory.policy, registry)
        if kubeconfig is not None:
            demo_clusters.write_kubeconfig(kubeconfig, ADMIN)
        async with run_in_background(source.watch):
            await _run_chat(settings, demo, directory.policy, script, format_usage_hint(kubeconfig))
    return 0


async def _run_chat(settings: Settings, demo: Demo, policy: Policy, script: TextIO | None, header_suffix: str) -> None:
    people = tuple(person.name for person in policy.people)
    channel = next((rule.channel for rule in policy.channels), CHANNEL)
    session = build_chat_session(demo.pipeline, ChatSetup(people, channel, settings.command), script)
    async with maintain_leases(demo.pipeline, session), demo.digests.post_to(session.output):
        if script is not None:
            await run_script(session, read_script_lines(script))
            return
        await Chat(session, f"#{channel} · {policy.name} · you are @{people[0]} · ? help{header_suffix}").run()
