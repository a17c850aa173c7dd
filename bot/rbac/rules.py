"""Merge rights into as few RBAC rules as possible, in a stable order."""

from collections.abc import Collection, Iterable, Mapping, Sequence
from typing import Final

from bot.core.checks.reading import INVENTORY_RIGHTS
from bot.core.cluster import Right
from bot.core.command import CommandRegistry, get, list_, watch
from bot.core.health.reading import SNAPSHOT_RIGHTS
from bot.core.json_values import Json
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Role
from bot.core.rights import ANY_KIND, PODS, READING, REVISIONS, is_cluster_scoped, list_guard_reads
from bot.core.workload import WORKLOAD_RESOURCES, WorkloadKind
from bot.rbac.kinds import CLUSTER_KINDS, NAMESPACED_KINDS

_ALERT_DETAILS: Final = (*map(get, WORKLOAD_RESOURCES), *REVISIONS, *PODS)
_SHOW_WORKLOADS: Final = (
    *(verb(resource) for resource in WORKLOAD_RESOURCES for verb in (get, list_)),
    *(get(f"{kind.full_name}/scale") for kind in WorkloadKind if kind.scalable),
)
"""To add the cause and the last log lines to an alert. They are read as the person who typed `alerts here`."""

OBSERVER_RIGHTS: Final = frozenset((*SNAPSHOT_RIGHTS, *INVENTORY_RIGHTS, *_ALERT_DETAILS, watch("pods")))
"""The observer's rights: for digests, samples, the daily checks and alerts. `doctor` lists roles and bindings too."""


def collect_role_rights(
    role: Role, policy: Policy, registry: CommandRegistry, namespaces: Collection[str]
) -> frozenset[Right]:
    """Return what a role's commands need in these namespaces, with the kinds of `get` and `show` spelled out.

    `namespaces` are names and patterns. Only a role for all of them changes what belongs to the whole cluster, such as
    a node. A role for certain namespaces sees of that only what its commands name.
    """
    patterns = any("*" in pattern for pattern in namespaces)  # RBAC has no patterns, so the role is cluster-wide
    covered = [command for command in registry if role.covers(command)]
    rights = {right for command in covered for right in command.needs if right not in ANY_KIND}
    rights |= {right for command in covered for right in list_guard_reads(command)}
    if any(right in ANY_KIND for command in covered for right in command.needs):
        rights |= {*_list_read_rights(NAMESPACED_KINDS), *_SHOW_WORKLOADS}
        rights |= {verb(kind) for kind in policy.kinds for verb in (get, list_)}
        rights |= set(_list_read_rights(CLUSTER_KINDS)) if patterns else set()
    if any(command.name == "alerts here" for command in covered):
        rights |= set(_ALERT_DETAILS)
    changes = "*" in namespaces
    return frozenset(right for right in rights if changes or right.verb in READING or not is_cluster_scoped(right))


def build_rules(rights: Iterable[Right], verb: str = "{}") -> list[Json]:
    """RBAC rules; `verb` words each verb (`impersonate-on:user-info:{}`)."""
    verbs: dict[tuple[str, str], set[str]] = {}
    for right in rights:
        name = f"{right.resource}/{right.subresource}" if right.subresource else right.resource
        verbs.setdefault((right.group, name), set()).add(verb.format(right.verb))
    grouped: dict[tuple[str, tuple[str, ...]], list[str]] = {}
    for (group, name), resource_verbs in sorted(verbs.items()):
        grouped.setdefault((group, tuple(sorted(resource_verbs))), []).append(name)
    return [build_rule(group, names, resource_verbs) for (group, resource_verbs), names in sorted(grouped.items())]


def build_rule(group: str, resources: Sequence[str], verbs: Sequence[str], names: Sequence[str] = ()) -> Json:
    """One rule; without `names` it holds for all of the resources."""
    only: Json = {"resourceNames": list(names)} if names else {}
    return {"apiGroups": [group], "resources": list(resources), **only, "verbs": list(verbs)}


def _list_read_rights(kinds: Mapping[str, tuple[str, ...]]) -> Iterable[Right]:
    for group, resources in kinds.items():
        for resource in resources:
            yield Right("get", group, resource)
            yield Right("list", group, resource)
