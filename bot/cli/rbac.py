"""`steersman rbac`: the rights that a policy needs, and what a cluster grants beside it, asked through a kubeconfig."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import Final

from bot.console.output import TerminalOutput
from bot.core.args import label
from bot.core.cluster import NamespaceScope, Reader, ServedKind
from bot.core.command import CommandRegistry
from bot.core.errors import UsageError
from bot.core.listing import pluralize
from bot.core.people import KubeconfigUser
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Mode
from bot.core.reply import Note, Reply, Table, Tone
from bot.core.text.suggest import join_names
from bot.kube.credentials import Kubeconfig
from bot.kube.kubeconfig import list_contexts
from bot.rbac.manifests import Account, build_manifests
from bot.rbac.render import render_manifests
from bot.rbac.report import RbacObjects, find_direct_access
from bot.rbac.selfaudit import find_excess_rights
from bot.runtime.wiring import (
    find_context_place,
    find_kubeconfig,
    load_registry,
    log_to_stderr,
    open_clusters,
    read_policy,
)
from bot.settings import Settings

_EXIT_OVERPRIVILEGED: Final = 2
_RBAC: Final = "rbac.authorization.k8s.io/v1"
_VERBS: Final = ("get", "list")
_CLUSTER_ROLES: Final = ServedKind(_RBAC, "ClusterRole", "clusterroles", "clusterrole", (), False, _VERBS)
_ROLES: Final = ServedKind(_RBAC, "Role", "roles", "role", (), True, _VERBS)
_CLUSTER_BINDINGS: Final = ServedKind(
    _RBAC, "ClusterRoleBinding", "clusterrolebindings", "clusterrolebinding", (), False, _VERBS
)
_BINDINGS: Final = ServedKind(_RBAC, "RoleBinding", "rolebindings", "rolebinding", (), True, _VERBS)


def run_report(settings: Settings, file: Path, account: str, context: str | None) -> int:
    """Print who can make the policy's changes directly, without the bot. Returns 0. Raises BadPolicy."""
    registry = load_registry()
    policy, context = read_policy(file, registry), _resolve_context(settings, file, context)
    return asyncio.run(_print_report(settings, policy, registry, parse_account(account), context))


def run_audit(settings: Settings, file: Path, context: str | None) -> int:
    """Print what the login of a context may do that a bot should not. Returns the exit code."""
    return asyncio.run(_print_audit(settings, _resolve_context(settings, file, context)))


def _resolve_context(settings: Settings, file: Path, name: str | None) -> str | None:
    """Accept the policy's name of a cluster where the kubeconfig has no context called so."""
    if (
        name is None
        or not file.is_file()
        or any(name == known.name for known in list_contexts(find_kubeconfig(settings)))
    ):
        return name
    return read_policy(file, load_registry()).get_context(name)


async def fetch_rbac_objects(reader: Reader) -> RbacObjects:
    """All roles and bindings of a cluster. Raises Forbidden where they may not be read."""
    kinds = (_CLUSTER_ROLES, _ROLES, _CLUSTER_BINDINGS, _BINDINGS)
    return RbacObjects(*[await reader.objects.map_objects(kind, None, lambda manifest: manifest) for kind in kinds])


async def _print_report(
    settings: Settings, policy: Policy, registry: CommandRegistry, account: Account, context: str | None
) -> int:
    async with _open_reader(settings, context) as reader:
        bypasses = find_direct_access(await fetch_rbac_objects(reader), policy, registry, account)
    note = Note("Not listed: the members of groups, and administrators who use a certificate (system:masters).")
    if not bypasses:
        headline = "Only the bot's groups have the rights to make these changes."
        await _print_reply(Reply(headline, Tone.GOOD, (note,), reader.cluster))
        return 0
    rows = tuple(
        (
            f"{bypass.subject} (@{bypass.person})" if bypass.person else bypass.subject,
            bypass.scope,
            ", ".join(bypass.abilities),
            bypass.role,
        )
        for bypass in bypasses
    )
    subjects = pluralize(len({bypass.subject for bypass in bypasses}), "subject")
    headline = f"{subjects} could do it without the bot, and without its approvals."
    table = Table(("Who", "Where", "Could", "By"), rows)
    await _print_reply(Reply(headline, Tone.WARN, (table, note), reader.cluster))
    return 0


async def _print_audit(settings: Settings, context: str | None) -> int:
    async with _open_reader(settings, context) as reader:
        excesses = await find_excess_rights(reader)
    if not excesses:
        await _print_reply(
            Reply("This login has no rights that are unsafe for a bot.", Tone.GOOD, place=reader.cluster)
        )
        return 0
    rows = tuple((excess.meaning, f"{excess.right} {excess.name}".strip()) for excess in excesses)
    note = Note("The bot needs to impersonate by exact names and nothing else: `steersman rbac` prints it.")
    headline = f"This login may do {pluralize(len(excesses), 'thing')} that a bot should not."
    await _print_reply(Reply(headline, Tone.BAD, (Table(("It may", "By the right to"), rows), note), reader.cluster))
    return _EXIT_OVERPRIVILEGED


@asynccontextmanager
async def _open_reader(settings: Settings, context: str | None) -> AsyncIterator[Reader]:
    """A reader on a context of the kubeconfig, as its own user."""
    log_to_stderr(settings)
    path = find_kubeconfig(settings)
    cluster = find_context_place(path, context).cluster
    clusters = await open_clusters(settings, {cluster: Kubeconfig(path, cluster)})
    try:
        yield clusters.get_reader(cluster, KubeconfigUser(), NamespaceScope(("*",)))
    finally:
        await clusters.close()


async def _print_reply(reply: Reply) -> None:
    await TerminalOutput.for_pipe().show_reply("survey", reply)


def parse_account(account: str) -> Account:
    """The ServiceAccount that `namespace/name` says. Raises UsageError."""
    namespace, _, name = account.partition("/")
    try:
        return Account(label(namespace), label(name))
    except ValueError as error:
        raise UsageError(
            f"`{account}` is not a ServiceAccount.", hint="Say its namespace and name: bots/steersman"
        ) from error


def render_rights(path: Path, cluster: str | None, mode: str | None, account: str, *, constrained: bool) -> str:
    """The manifests of a policy's rights on one cluster, as YAML. Raises BadPolicy, NotFound, UsageError."""
    registry = load_registry()
    policy = read_policy(path, registry)
    if mode is not None:
        policy = replace(policy, mode=Mode(mode))
    names = [rule.name for rule in policy.clusters]
    if cluster is None and len(names) > 1:
        raise UsageError(f"The policy has the clusters {join_names(names)}.", hint="Choose one with --cluster.")
    name = cluster or names[0]
    rbac_manifests = build_manifests(policy, registry, name, parse_account(account), constrained=constrained)
    title = (
        f"Rights on {name} for {policy.name}: as each {policy.mode.value}. Made by `steersman rbac`; edit the policy. "
        "Applying deletes nothing: `steersman doctor` reports what an earlier policy left."
    )
    return render_manifests(rbac_manifests, title)
