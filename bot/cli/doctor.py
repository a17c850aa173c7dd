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

from bot.cli.doctor_people import check_people
from bot.cli.rbac import fetch_rbac_objects
from bot.cli.start_checks import SlackCredentials, find_clusters, find_missing, read_slack_credentials
from bot.core.clock import Clock
from bot.core.cluster import NamespaceScope, Right
from bot.core.command import CommandRegistry
from bot.core.errors import Forbidden, NotFound, SteersmanError, UsageError
from bot.core.listing import pluralize
from bot.core.people import KubeconfigUser
from bot.core.policy.engine import Policy
from bot.core.policy.explain import describe_cluster_names, describe_people
from bot.core.policy.rules import OBSERVER_IDENTITY
from bot.core.rights import OPTIONAL_HEALTH_READS, list_required_rights
from bot.core.text.suggest import join_names
from bot.kube.clusters import KubeClusters
from bot.policyfile.problem import BadPolicy
from bot.rbac.gaps import Gap, find_gaps, is_constrained
from bot.rbac.leftovers import Leftovers, find_leftovers, write_removals
from bot.rbac.manifests import Account, build_manifests
from bot.rbac.selfaudit import build_excess_error, find_excess_rights, list_named_namespaces
from bot.runtime.probes import Readiness, is_bot_listening, serve_probes
from bot.runtime.wiring import load_registry, log_to_stderr, open_clusters, read_policy
from bot.settings import Settings, SlackMode, read_settings
from bot.signing import load_signer
from bot.slack.api_client import SlackApi, open_slack_api
from bot.slack.channel_check import find_channel_problem
from bot.slack.directory import Organisation
from bot.slack.token_check import TokenInfo, build_socket_url_fetcher, check_token_info, fetch_installation
from bot.store.check import check_database

_EXIT_PROBLEMS: Final = 2
_CLOCK_TOLERANCE: Final = timedelta(seconds=60)
_SLACK_TIMEOUT: Final = timedelta(seconds=10)
_MAX_NAMES: Final = 4


class CheckStatus(StrEnum):
    """The outcome of a check."""

    OK = "ok"
    NOTE = "note"
    WRONG = "WRONG"


@dataclass(frozen=True, slots=True)
class CheckResult:
    """One check's subject and result, with the fix."""

    status: CheckStatus
    subject: str
    text: str

    def __str__(self) -> str:
        return f"{self.status:<6} {self.subject:<9} {' '.join(self.text.split())}"


def run_doctor(policy_file: Path, clock: Clock, print_line: Callable[[str], object]) -> int:
    """Say each finding. Returns 0 if a start would succeed and each role has exactly its rights, else 2."""
    return asyncio.run(print_results(run_checks(policy_file, clock), print_line))


async def print_results(results: AsyncIterator[CheckResult], print_line: Callable[[str], object]) -> int:
    """Print each result as it comes, and return the exit code."""
    failures = 0
    async for result in results:
        print_line(str(result))
        failures += result.status is CheckStatus.WRONG
    print_line(f"{pluralize(failures, 'thing')} to correct." if failures else "Everything is in order.")
    return _EXIT_PROBLEMS if failures else 0


async def run_checks(policy_file: Path, clock: Clock) -> AsyncIterator[CheckResult]:
    """Check everything, also after something was found wrong."""
    try:
        settings = read_settings()
    except UsageError as error:
        yield build_failure("settings", error)
        return
    log_to_stderr(settings)
    policy, registry = None, load_registry()
    try:
        policy = read_policy(policy_file, registry)
        people, clusters = describe_people(policy), [rule.name for rule in policy.clusters]
        yield CheckResult(CheckStatus.OK, "policy", f"{policy_file} is valid: {people}, on {join_names(clusters)}.")
        for advice in describe_cluster_names(policy):
            yield CheckResult(CheckStatus.NOTE, "policy", advice)
    except BadPolicy as error:
        for problem in error.problems:
            text = f"{policy_file}, {problem} (docs/policy.md explains each key)" if problem.line else str(problem)
            yield CheckResult(CheckStatus.WRONG, "policy", text)
    async for result in _check_slack(settings, policy, clock):
        yield result
    if policy is not None:
        async for result in _check_clusters(settings, policy_file, policy, registry):
            yield result
    yield await _run_check("database", check_database(settings.database_url.get_secret_value(), clock))
    if settings.checkpoint_key is not None:
        yield await _run_check("audit", _check_key(settings.checkpoint_key))
    yield await _run_check("probes", _check_port(settings))


async def _check_slack(settings: Settings, policy: Policy | None, clock: Clock) -> AsyncIterator[CheckResult]:
    try:
        keys = read_slack_credentials(settings)
        token_info = await fetch_installation(keys.bot_token, settings.slack_api_url)
    except SteersmanError as error:
        yield build_failure("slack", error)
        return
    yield await _run_check("slack", _check_tokens(settings, keys, token_info))
    if token_info.slack_time is not None:
        yield _check_clock(clock.now() - token_info.slack_time)
    if policy is None:
        return
    async with open_slack_api(keys.bot_token, time_limit=_SLACK_TIMEOUT, base_url=settings.slack_api_url) as api:
        for missing in await find_missing(settings, token_info, (), api, policy):
            yield CheckResult(CheckStatus.NOTE, "without", missing)
        for channel in dict.fromkeys(rule.channel for rule in policy.channels):
            yield await _run_check("channel", _check_channel(api, channel))
        organisation = Organisation(token_info.installation.workspace, token_info.installation.enterprise)
        database_url = settings.database_url.get_secret_value()
        async for is_right, text in check_people(api, organisation, policy, database_url, clock):
            yield CheckResult(CheckStatus.OK if is_right else CheckStatus.WRONG, "people", text)


async def _check_tokens(settings: Settings, keys: SlackCredentials, token_info: TokenInfo) -> str:
    check_token_info(token_info, workspace=settings.slack_workspace, app=settings.slack_app)
    if settings.slack_mode is SlackMode.SOCKET:
        await build_socket_url_fetcher(keys.app_token, settings.slack_api_url)()
    installation = token_info.installation
    return (
        f"The tokens and scopes are right: @{installation.bot_name} in {installation.workspace_name} "
        f"({installation.workspace})."
    )


def _check_clock(skew: timedelta) -> CheckResult:
    if abs(skew) <= _CLOCK_TOLERANCE:
        return CheckResult(CheckStatus.OK, "clock", "It agrees with Slack's.")
    direction = "ahead of" if skew > timedelta() else "behind"
    text = f"This machine's clock is {abs(skew).total_seconds():.0f} seconds {direction} Slack's."
    return CheckResult(CheckStatus.WRONG, "clock", f"{text} Synchronise it: `timedatectl set-ntp true`.")


async def _check_channel(api: SlackApi, channel: str) -> str:
    if refusal := await find_channel_problem(api, channel):
        raise UsageError(
            f"{channel}: {refusal}",
            hint="Type `/invite @steersman` there, or take it out of the policy's `channels`.",
        )
    return f"{channel} can be posted to."


async def _check_clusters(
    settings: Settings, policy_file: Path, policy: Policy, registry: CommandRegistry
) -> AsyncIterator[CheckResult]:
    try:
        sources, missing_contexts = find_clusters(settings, policy)
        clusters = await open_clusters(settings, sources)
    except SteersmanError as error:
        yield build_failure("cluster", error)
        return
    for name in missing_contexts:
        context = policy.get_context(name)
        yield CheckResult(
            CheckStatus.WRONG,
            "cluster",
            f"{name}: the kubeconfig has no context {'of that name' if context == name else context}. Add it, give the "
            f"cluster its `context` in the policy, or rename one: `kubectl config rename-context NAME {context}`.",
        )
    try:
        for name in clusters.names:
            async for result in _check_cluster(clusters, name, settings, policy_file, policy, registry):
                yield result
    finally:
        await clusters.close()


async def _check_cluster(
    clusters: KubeClusters, name: str, settings: Settings, policy_file: Path, policy: Policy, registry: CommandRegistry
) -> AsyncIterator[CheckResult]:
    bot = clusters.get_reader(name, KubeconfigUser(), NamespaceScope(("*",)))
    context = policy.get_context(name)
    try:
        excess = await find_excess_rights(bot, list_named_namespaces(policy))
        account, constrained = await _find_account(clusters, name), await is_constrained(bot)
        expected = build_manifests(policy, registry, name, account, constrained=constrained)
        gaps = await find_gaps(clusters, name, expected)
    except SteersmanError as error:
        yield build_failure("cluster", error)
        return
    if excess:
        state = CheckStatus.NOTE if settings.allow_overprivileged else CheckStatus.WRONG
        yield CheckResult(state, "cluster", _describe_error(build_excess_error(name, excess)))
    apply = _format_apply_command(policy_file, name, context, account, constrained=constrained)
    for gap in gaps:
        problem = _describe_gap(name, gap, registry)
        optional = all(right in OPTIONAL_HEALTH_READS for right, _ in gap.rights)
        state = CheckStatus.NOTE if optional else CheckStatus.WRONG
        yield CheckResult(state, "rights", f"{problem} Apply the policy's rights: `{apply}`")
    if not excess and not gaps:
        yield CheckResult(CheckStatus.OK, "cluster", f"{name} answers, and gives each role what its commands need.")
    try:  # the bot's own login may read nothing, but the observer lists roles and bindings for the checks
        existing = await fetch_rbac_objects(clusters.get_reader(name, OBSERVER_IDENTITY, NamespaceScope(("*",))))
    except SteersmanError as error:
        yield CheckResult(
            CheckStatus.NOTE, "rights", f"{name} was not checked for rights that are left over: {error.message}"
        )
        return
    for result in _describe_leftovers(find_leftovers(existing, expected, account), name, context, apply):
        yield result


async def _find_account(clusters: KubeClusters, cluster: str) -> Account:
    """Return the ServiceAccount that the bot logs in as; the default one if the cluster names none."""
    try:
        user = await clusters.get_reader(cluster, KubeconfigUser(), NamespaceScope(("*",))).fetch_user()
    except (NotFound, Forbidden):
        return Account()
    match user.split(":"):
        case ["system", "serviceaccount", namespace, name]:
            return Account(namespace, name)
        case _:
            return Account()


def _format_apply_command(policy_file: Path, cluster: str, context: str, account: Account, *, constrained: bool) -> str:
    """Return the command that applies the policy's rights to this login, in the form that it has them now."""
    words = ["steersman", "rbac", "--policy", str(policy_file), "--cluster", cluster]
    words += ["--account", str(account)] if account != Account() else []
    words += ["--constrained"] if constrained else []
    return f"{shlex.join(words)} | kubectl --context {shlex.quote(context)} apply -f -"


def _describe_leftovers(leftovers: Leftovers, cluster: str, context: str, apply: str) -> Iterator[CheckResult]:
    for role, rights in leftovers.too_wide:
        text = f"{role} on {cluster} allows more than the policy needs: {_format_rights(rights)}."
        yield CheckResult(CheckStatus.WRONG, "rights", f"{text} Apply the policy's rights: `{apply}`")
    if names := [*leftovers.unneeded, *(binding for binding, _ in leftovers.joined)]:
        # Apply first: until then, the people of a narrowed role have only the binding that is removed.
        fix = " && ".join([apply, *write_removals(leftovers, context)])
        text = (
            f"{cluster} has rights that the policy no longer needs: {_join_first_names([str(name) for name in names])}."
        )
        yield CheckResult(CheckStatus.WRONG, "rights", f"{text} Remove them: `{fix}`")
    for binding in leftovers.foreign:
        text = f"{binding} on {cluster} gives a role of the policy more rights than `steersman rbac` prints."
        yield CheckResult(CheckStatus.NOTE, "rights", f"{text} It was made by hand, or another installation uses it.")
    if not names and not leftovers.too_wide:
        yield CheckResult(CheckStatus.OK, "rights", f"{cluster} has no rights left over from an earlier policy.")


def _format_rights(rights: Sequence[tuple[Right, str]]) -> str:
    return _join_first_names([f"{right} {name}".strip() for right, name in rights])


def _describe_gap(cluster: str, gap: Gap, registry: CommandRegistry) -> str:
    location = f"in {gap.namespace} on {cluster}" if gap.namespace else f"on {cluster}"
    subject = f"The role {gap.role}" if gap.role else "The bot"
    text = f"{subject} lacks rights {location}: {_format_rights(gap.rights)}."
    missing_rights = {right for right, _ in gap.rights}
    refused = [command.name for command in registry if missing_rights.intersection(list_required_rights(command))]
    return f"{text} The cluster refuses {_join_first_names(refused)}." if refused and gap.role else text


def _join_first_names(names: Sequence[str]) -> str:
    """`a, b and c`; of many the first, and how many more."""
    more = [f"{len(names) - _MAX_NAMES} more"] if len(names) > _MAX_NAMES else []
    *front, last = [*names[:_MAX_NAMES], *more]
    return f"{', '.join(front)} and {last}" if front else last


async def _check_key(path: Path) -> str:
    load_signer(path)
    return f"{path} can sign the audit's checkpoints."


async def _check_port(settings: Settings) -> str:
    host, port = settings.listen_host, settings.health_port
    if await is_bot_listening(host, port):
        return f"A Steersman runs here: port {port} answers."
    async with serve_probes(host, port, Readiness(), CollectorRegistry()):
        return f"Port {port} of {host} is free for /healthz, /readyz and /metrics."


async def _run_check(subject: str, check: Awaitable[str]) -> CheckResult:
    try:
        return CheckResult(CheckStatus.OK, subject, await check)
    except SteersmanError as error:
        return build_failure(subject, error)


def build_failure(subject: str, error: SteersmanError) -> CheckResult:
    return CheckResult(CheckStatus.WRONG, subject, _describe_error(error))


def _describe_error(error: SteersmanError) -> str:
    return f"{error.message} {error.hint}"
