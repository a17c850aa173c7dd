"""`steersman doctor`: run all startup checks without serving, and print each result with its fix."""

import asyncio
import shlex
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import timedelta
from enum import StrEnum
from pathlib import Path
from typing import Final

from prometheus_client import CollectorRegistry

from bot.app import load_registry, log_to_stderr, open_clusters, read_policy
from bot.cli.rbac import granted
from bot.cli.start_checks import Keys, find_clusters, find_missing, read_keys
from bot.core.clock import Clock
from bot.core.cluster import Reach, Right
from bot.core.command import CommandRegistry
from bot.core.errors import Forbidden, NotFound, SteersmanError, TooManyRequests, UsageError
from bot.core.listing import counted
from bot.core.people import KubeconfigUser
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import THE_OBSERVER
from bot.core.rights import named_needs
from bot.core.text.suggest import listed
from bot.kube.clusters import KubeClusters
from bot.policyfile.problem import BadPolicy
from bot.probes import Readiness, answers, probes
from bot.rbac.gaps import Gap, find_gaps, is_constrained
from bot.rbac.leftovers import Leftovers, find_leftovers, write_removals
from bot.rbac.manifests import Account, manifests
from bot.rbac.selfaudit import named_namespaces, self_audit, too_much
from bot.settings import Settings, SlackMode, read_settings
from bot.signing import signer
from bot.slack.api_client import SlackApi, web
from bot.slack.channel_check import channel_objection
from bot.slack.directory import Organisation, SlackDirectory
from bot.slack.token_check import Granted, check_granted, fetch_installation, socket_urls
from bot.store.check import check_database

_FOUND: Final = 2
_CLOCK_TOLERANCE: Final = timedelta(seconds=60)
_SLACK_WITHIN: Final = timedelta(seconds=10)
_MOST_PEOPLE: Final = 100  # Slack answers about so many people a minute
_MOST_NAMED: Final = 4


class State(StrEnum):
    """The outcome of a check."""

    OK = "ok"
    NOTE = "note"
    WRONG = "WRONG"


@dataclass(frozen=True, slots=True)
class Finding:
    """One check's subject and result, with the fix."""

    state: State
    about: str
    words: str

    def __str__(self) -> str:
        return f"{self.state:<6} {self.about:<9} {' '.join(self.words.split())}"


def run_doctor(policy_file: Path, clock: Clock, say: Callable[[str], object]) -> int:
    """Say each finding. Returns 0 if a start would succeed and each role has exactly its rights, else 2."""
    return asyncio.run(_run(policy_file, clock, say))


async def _run(policy_file: Path, clock: Clock, say: Callable[[str], object]) -> int:
    wrong = 0
    async for finding in examine(policy_file, clock):
        say(str(finding))
        wrong += finding.state is State.WRONG
    say(f"{counted(wrong, 'thing')} to correct." if wrong else "Everything is in order.")
    return _FOUND if wrong else 0


async def examine(policy_file: Path, clock: Clock) -> AsyncIterator[Finding]:
    """Check everything, also after something was found wrong."""
    try:
        settings = read_settings()
    except UsageError as error:
        yield _wrong("settings", error)
        return
    log_to_stderr(settings)
    policy, registry = None, load_registry()
    try:
        policy = read_policy(policy_file, registry)
        people, clusters = counted(len(policy.people), "person", "people"), [rule.name for rule in policy.clusters]
        yield Finding(State.OK, "policy", f"{policy_file} is valid: {people}, on {listed(clusters)}.")
    except BadPolicy as error:
        for problem in error.problems:
            told = f"{policy_file}, {problem} (docs/policy.md explains each key)" if problem.line else str(problem)
            yield Finding(State.WRONG, "policy", told)
    async for finding in _check_slack(settings, policy, clock):
        yield finding
    if policy is not None:
        async for finding in _check_clusters(settings, policy_file, policy, registry):
            yield finding
    yield await _tried("database", check_database(settings.database_url.get_secret_value(), clock))
    if settings.checkpoint_key is not None:
        yield await _tried("audit", _check_key(settings.checkpoint_key))
    yield await _tried("probes", _check_port(settings))


async def _check_slack(settings: Settings, policy: Policy | None, clock: Clock) -> AsyncIterator[Finding]:
    try:
        keys = read_keys(settings)
        found = await fetch_installation(keys.bot_token, settings.slack_api_url)
    except SteersmanError as error:
        yield _wrong("slack", error)
        return
    yield await _tried("slack", _check_tokens(settings, keys, found))
    if found.at is not None:
        yield _check_clock(clock.now() - found.at)
    if policy is None:
        return
    async with web(keys.bot_token, within=_SLACK_WITHIN, base_url=settings.slack_api_url) as line:
        for missing in await find_missing(settings, found, (), line, policy):
            yield Finding(State.NOTE, "without", missing)
        for channel in dict.fromkeys(rule.channel for rule in policy.channels):
            yield await _tried("channel", _check_channel(line, channel))
        async for finding in _check_people(line, found, policy, clock):
            yield finding


async def _check_tokens(settings: Settings, keys: Keys, found: Granted) -> str:
    check_granted(found, workspace=settings.slack_workspace, app=settings.slack_app)
    if settings.slack_mode is SlackMode.SOCKET:
        await socket_urls(keys.app_token, settings.slack_api_url)()
    ours = found.installed
    return f"The tokens and scopes are right: @{ours.bot_name} in {ours.workspace_name} ({ours.workspace})."


def _check_clock(off: timedelta) -> Finding:
    if abs(off) <= _CLOCK_TOLERANCE:
        return Finding(State.OK, "clock", "It agrees with Slack's.")
    way = "ahead of" if off > timedelta() else "behind"
    told = f"This machine's clock is {abs(off).total_seconds():.0f} seconds {way} Slack's."
    return Finding(State.WRONG, "clock", f"{told} Synchronise it: `timedatectl set-ntp true`.")


async def _check_channel(line: SlackApi, channel: str) -> str:
    if objection := await channel_objection(line, channel):
        raise UsageError(
            f"{channel}: {objection}",
            hint="Type `/invite @steersman` there, or take it out of the policy's `channels`.",
        )
    return f"{channel} can be posted to."


async def _check_people(line: SlackApi, found: Granted, policy: Policy, clock: Clock) -> AsyncIterator[Finding]:
    ours = Organisation(found.installed.workspace, found.installed.enterprise)
    directory, known = SlackDirectory(line, PolicyDirectory(policy), ours, clock), 0
    for person in policy.people[:_MOST_PEOPLE]:
        try:
            await directory.person(person.id)
            known += 1
        except TooManyRequests:
            break
        except SteersmanError as error:
            yield Finding(State.WRONG, "people", f"{person.name}: {_sentence(error)}")
    yield Finding(State.OK, "people", f"Slack knows {known} of {len(policy.people)} as members who may use the bot.")


async def _check_clusters(
    settings: Settings, policy_file: Path, policy: Policy, registry: CommandRegistry
) -> AsyncIterator[Finding]:
    try:
        sources, unreached = find_clusters(settings, policy)
        clusters = await open_clusters(settings, sources)
    except SteersmanError as error:
        yield _wrong("cluster", error)
        return
    for name in unreached:
        yield Finding(
            State.WRONG,
            "cluster",
            f"{name}: the kubeconfig has no context of that name. Add it, or rename one: "
            f"`kubectl config rename-context NAME {name}`.",
        )
    try:
        for name in clusters.names:
            async for finding in _check_cluster(clusters, name, settings, policy_file, policy, registry):
                yield finding
    finally:
        await clusters.close()


async def _check_cluster(
    clusters: KubeClusters, name: str, settings: Settings, policy_file: Path, policy: Policy, registry: CommandRegistry
) -> AsyncIterator[Finding]:
    bot = clusters.reader(name, KubeconfigUser(), Reach(("*",)))
    try:
        excess = await self_audit(bot, named_namespaces(policy))
        account, constrained = await _find_account(clusters, name), await is_constrained(bot)
        printed = manifests(policy, registry, name, account, constrained=constrained)
        gaps = await find_gaps(clusters, name, printed)
    except SteersmanError as error:
        yield _wrong("cluster", error)
        return
    if excess:
        state = State.NOTE if settings.allow_overprivileged else State.WRONG
        yield Finding(state, "cluster", _sentence(too_much(name, excess)))
    apply = _write_apply(policy_file, name, account, constrained=constrained)
    for gap in gaps:
        problem = _lacking(name, gap, registry)
        yield Finding(State.WRONG, "rights", f"{problem} Apply the policy's rights: `{apply}`")
    if not excess and not gaps:
        yield Finding(State.OK, "cluster", f"{name} answers, and gives each role what its commands need.")
    try:  # the bot's own login may read nothing, but the observer lists roles and bindings for the checks
        existing = await granted(clusters.reader(name, THE_OBSERVER, Reach(("*",))))
    except SteersmanError as error:
        yield Finding(State.NOTE, "rights", f"{name} was not checked for rights that are left over: {error.message}")
        return
    for finding in _describe_leftovers(find_leftovers(existing, printed, account), name, apply):
        yield finding


async def _find_account(clusters: KubeClusters, cluster: str) -> Account:
    """Return the ServiceAccount that the bot logs in as; the default one if the cluster names none."""
    try:
        user = await clusters.reader(cluster, KubeconfigUser(), Reach(("*",))).fetch_user()
    except (NotFound, Forbidden):
        return Account()
    match user.split(":"):
        case ["system", "serviceaccount", namespace, name]:
            return Account(namespace, name)
        case _:
            return Account()


def _write_apply(policy_file: Path, cluster: str, account: Account, *, constrained: bool) -> str:
    """Return the command that applies the policy's rights to this login, in the form that it has them now."""
    words = ["steersman", "rbac", "--policy", str(policy_file), "--cluster", cluster]
    words += ["--account", str(account)] if account != Account() else []
    words += ["--constrained"] if constrained else []
    return f"{shlex.join(words)} | kubectl --context {shlex.quote(cluster)} apply -f -"


def _describe_leftovers(leftovers: Leftovers, cluster: str, apply: str) -> Iterator[Finding]:
    for role, rights in leftovers.too_wide:
        told = f"{role} on {cluster} allows more than the policy needs: {_name_rights(rights)}."
        yield Finding(State.WRONG, "rights", f"{told} Apply the policy's rights: `{apply}`")
    if names := [*leftovers.unneeded, *(binding for binding, _ in leftovers.joined)]:
        # Apply first: until then, the people of a narrowed role have only the binding that is removed.
        cure = " && ".join([apply, *write_removals(leftovers, cluster)])
        told = f"{cluster} has rights that the policy no longer needs: {_first([str(name) for name in names])}."
        yield Finding(State.WRONG, "rights", f"{told} Remove them: `{cure}`")
    for binding in leftovers.foreign:
        told = f"{binding} on {cluster} gives a role of the policy more rights than `steersman rbac` prints."
        yield Finding(State.NOTE, "rights", f"{told} It was made by hand, or another installation uses it.")
    if not names and not leftovers.too_wide:
        yield Finding(State.OK, "rights", f"{cluster} has no rights left over from an earlier policy.")


def _name_rights(rights: Sequence[tuple[Right, str]]) -> str:
    return _first([f"{right} {name}".strip() for right, name in rights])


def _lacking(cluster: str, gap: Gap, registry: CommandRegistry) -> str:
    where = f"in {gap.namespace} on {cluster}" if gap.namespace else f"on {cluster}"
    who = f"The role {gap.role}" if gap.role else "The bot"
    told = f"{who} lacks rights {where}: {_name_rights(gap.rights)}."
    lacking = {right for right, _ in gap.rights}
    refused = [command.name for command in registry if lacking.intersection(named_needs(command))]
    return f"{told} The cluster refuses {_first(refused)}." if refused and gap.role else told


def _first(names: Sequence[str]) -> str:
    """`a, b and c`; of many the first, and how many more."""
    more = [f"{len(names) - _MOST_NAMED} more"] if len(names) > _MOST_NAMED else []
    *front, last = [*names[:_MOST_NAMED], *more]
    return f"{', '.join(front)} and {last}" if front else last


async def _check_key(path: Path) -> str:
    signer(path)
    return f"{path} can sign the audit's checkpoints."


async def _check_port(settings: Settings) -> str:
    host, port = settings.listen_host, settings.health_port
    if await answers(host, port):
        return f"A Steersman runs here: port {port} answers."
    async with probes(host, port, Readiness(), CollectorRegistry()):
        return f"Port {port} of {host} is free for /healthz, /readyz and /metrics."


async def _tried(about: str, check: Awaitable[str]) -> Finding:
    try:
        return Finding(State.OK, about, await check)
    except SteersmanError as error:
        return _wrong(about, error)


def _wrong(about: str, error: SteersmanError) -> Finding:
    return Finding(State.WRONG, about, _sentence(error))


def _sentence(error: SteersmanError) -> str:
    return f"{error.message} {error.hint}"
