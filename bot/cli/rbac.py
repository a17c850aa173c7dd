"""`steersman rbac`: the rights that a policy needs, and what a cluster grants beside it, asked through a kubeconfig."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import replace
from pathlib import Path
from typing import Final

from bot.app import context_place, kubeconfig_path, load_registry, log_to_stderr, open_clusters, read_policy
from bot.console.output import TerminalOutput
from bot.core.args import label
from bot.core.cluster import Reach, Reader, ServedKind
from bot.core.command import CommandRegistry
from bot.core.errors import UsageError
from bot.core.listing import counted
from bot.core.people import KubeconfigUser
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Mode
from bot.core.reply import Note, Reply, Table, Tone
from bot.core.text.suggest import listed
from bot.kube.credentials import Kubeconfig
from bot.rbac.manifests import Account, manifests
from bot.rbac.report import Granted, report
from bot.rbac.selfaudit import self_audit
from bot.rbac.text import text
from bot.settings import Settings

_BAD: Final = 2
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
    return asyncio.run(_report(settings, read_policy(file, registry), registry, login(account), context))


def run_audit(settings: Settings, context: str | None) -> int:
    """Print what the login of a context may do that a bot should not. Returns the exit code."""
    return asyncio.run(_audit(settings, context))


async def granted(reader: Reader) -> Granted:
    """All roles and bindings of a cluster. Raises Forbidden where they may not be read."""
    kinds = (_CLUSTER_ROLES, _ROLES, _CLUSTER_BINDINGS, _BINDINGS)
    return Granted(*[await reader.objects.each(kind, None, lambda found: found) for kind in kinds])


async def _report(
    settings: Settings, policy: Policy, registry: CommandRegistry, account: Account, context: str | None
) -> int:
    async with _reading(settings, context) as reader:
        found = report(await granted(reader), policy, registry, account)
    note = Note("Not listed: the members of groups, and administrators who use a certificate (system:masters).")
    if not found:
        told = "Only the bot's groups have the rights to make these changes."
        await _say(Reply(told, Tone.GOOD, (note,), reader.cluster))
        return 0
    rows = tuple(
        (f"{one.subject} (@{one.person})" if one.person else one.subject, one.where, ", ".join(one.could), one.by)
        for one in found
    )
    subjects = counted(len({one.subject for one in found}), "subject")
    told = f"{subjects} could do it without the bot, and without its approvals."
    table = Table(("Who", "Where", "Could", "By"), rows)
    await _say(Reply(told, Tone.WARN, (table, note), reader.cluster))
    return 0


async def _audit(settings: Settings, context: str | None) -> int:
    async with _reading(settings, context) as reader:
        found = await self_audit(reader)
    if not found:
        await _say(Reply("This login has no rights that are unsafe for a bot.", Tone.GOOD, place=reader.cluster))
        return 0
    rows = tuple((asked.meaning, f"{asked.right} {asked.name}".strip()) for asked in found)
    note = Note("The bot needs to impersonate by exact names and nothing else: `steersman rbac` prints it.")
    told = f"This login may do {counted(len(found), 'thing')} that a bot should not."
    await _say(Reply(told, Tone.BAD, (Table(("It may", "By the right to"), rows), note), reader.cluster))
    return _BAD


@asynccontextmanager
async def _reading(settings: Settings, context: str | None) -> AsyncIterator[Reader]:
    """A reader on a context of the kubeconfig, as its own user."""
    log_to_stderr(settings)
    path = kubeconfig_path(settings)
    cluster = context_place(path, context).cluster
    clusters = await open_clusters(settings, {cluster: Kubeconfig(path, cluster)})
    try:
        yield clusters.reader(cluster, KubeconfigUser(), Reach(("*",)))
    finally:
        await clusters.close()


async def _say(reply: Reply) -> None:
    await TerminalOutput.on_pipe().say("survey", reply)


def login(account: str) -> Account:
    """The ServiceAccount that `namespace/name` says. Raises UsageError."""
    namespace, _, name = account.partition("/")
    try:
        return Account(label(namespace), label(name))
    except ValueError as error:
        raise UsageError(
            f"`{account}` is not a ServiceAccount.", hint="Say its namespace and name: bots/steersman"
        ) from error


def rights(path: Path, cluster: str | None, mode: str | None, account: str, *, constrained: bool) -> str:
    """The manifests of a policy's rights on one cluster, as YAML. Raises BadPolicy, NotFound, UsageError."""
    registry = load_registry()
    policy = read_policy(path, registry)
    if mode is not None:
        policy = replace(policy, mode=Mode(mode))
    names = [rule.name for rule in policy.clusters]
    if cluster is None and len(names) > 1:
        raise UsageError(f"The policy has the clusters {listed(names)}.", hint="Choose one with --cluster.")
    name = cluster or names[0]
    made = manifests(policy, registry, name, login(account), constrained=constrained)
    title = (
        f"Rights on {name} for {policy.name}: as each {policy.mode.value}. Made by `steersman rbac`; edit the policy. "
        "Applying deletes nothing: `steersman doctor` reports what an earlier policy left."
    )
    return text(made, title)
