"""A policy as RBAC manifests of one cluster: roles, bindings to the bot's groups, and the right to impersonate.

Pure and deterministic: one policy makes one text. Nothing is bound to a person; to the bot itself only the right to
impersonate, each user and group by its exact name.
"""

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from typing import Final

from bot.core.cluster import Right
from bot.core.command import CommandRegistry
from bot.core.errors import NotFound
from bot.core.json_values import Json, get_mapping
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.rules import GROUP_PREFIX, OBSERVER, PERSON_KEY, Grant, Mode, Role
from bot.core.policy.user_groups import with_everyone_in_groups
from bot.core.rights import is_cluster_scoped
from bot.core.text.suggest import find_nearest, format_did_you_mean
from bot.rbac.rules import OBSERVER_RIGHTS, build_rule, build_rules, collect_role_rights

_API: Final = "rbac.authorization.k8s.io"
_AUTHENTICATION: Final = "authentication.k8s.io"
IMPERSONATOR: Final = "steersman-impersonator"
"""The bot's own ClusterRole. Those of the policy's roles have a colon in their names, so none of them can be this."""
MANAGED: Final = {"app.kubernetes.io/managed-by": "steersman"}
PRINTED_FOR: Final = "steersman.dev/account"
"""The annotation that tells the objects of two installations on one cluster apart."""


@dataclass(frozen=True, slots=True)
class RbacManifest:
    """One object to apply, and what its reader should know ("" where it speaks for itself)."""

    body: Json
    note: str = ""


@dataclass(frozen=True, slots=True)
class Account:
    """The ServiceAccount that the bot logs in as."""

    namespace: str = "steersman"
    name: str = "steersman"

    def __str__(self) -> str:
        return f"{self.namespace}/{self.name}"


def build_manifests(
    policy: Policy, registry: CommandRegistry, cluster: str, account: Account = Account(), *, constrained: bool = False
) -> tuple[RbacManifest, ...]:
    """All the rights of one cluster. `constrained` limits by KEP-5284 what the bot may do as others (Kubernetes 1.36).

    Raises NotFound for a cluster that the policy does not know.
    """
    cluster_names = [cluster.name for cluster in policy.clusters]
    if cluster not in cluster_names:
        hint = format_did_you_mean(find_nearest(cluster, cluster_names) or cluster_names)
        raise NotFound(f"The policy knows no cluster `{cluster}`.", hint=hint)
    policy = with_everyone_in_groups(policy)
    grants_by_role = {role: grants for role in policy.roles if (grants := _list_grants(policy, role, cluster))}
    result = [
        manifest
        for role, grants in grants_by_role.items()
        for manifest in _build_role_manifests(policy, registry, cluster, role, grants)
    ]
    result += [
        _build_cluster_role(_name_group(OBSERVER), build_rules(OBSERVER_RIGHTS)),
        _build_binding(_name_group(OBSERVER), [_build_group_subject(OBSERVER)]),
    ]
    groups = sorted(_name_group(name) for name in (*(role.name for role in grants_by_role), OBSERVER))
    users = _list_users(policy, cluster, [role.name for role in grants_by_role])
    if constrained:
        used = OBSERVER_RIGHTS.union(*(collect_role_rights(role, policy, registry, "*") for role in grants_by_role))
        bot_rules = [
            *_build_impersonation_rules(policy.mode, users, groups, constrained=True),
            *_build_constrained_rules(used),
        ]
        note = "Not beside an unconstrained `impersonate`: the API server would fall back to that."
    else:
        bot_rules, note = _build_impersonation_rules(policy.mode, users, groups, constrained=False), ""
    bot = {"kind": "ServiceAccount", "name": account.name, "namespace": account.namespace}
    result += [_build_cluster_role(IMPERSONATOR, bot_rules, note), _build_binding(IMPERSONATOR, [bot])]
    return tuple(_add_account(manifest, account) for manifest in result)


def _add_account(manifest: RbacManifest, account: Account) -> RbacManifest:
    metadata: Json = {**get_mapping(manifest.body, "metadata"), "annotations": {PRINTED_FOR: str(account)}}
    return replace(manifest, body={**manifest.body, "metadata": metadata})


def _build_role_manifests(
    policy: Policy, registry: CommandRegistry, cluster: str, role: Role, grants: Sequence[Grant]
) -> Iterator[RbacManifest]:
    patterns = list(dict.fromkeys(pattern for grant in grants for pattern in grant.namespaces))
    rights = collect_role_rights(role, policy, registry, patterns)
    name = _name_group(role.name)
    if any("*" in pattern for pattern in patterns):  # RBAC has no namespace patterns
        cluster_wide_holders = {person_id for grant in grants if "*" in grant.namespaces for person_id in grant.people}
        yield _build_cluster_role(
            name,
            build_rules(rights),
            _describe_policy_only_limit(policy, grants, cluster_wide_holders, "to their namespaces"),
        )
        yield _build_binding(name, [_build_group_subject(role.name)])
        return
    inside = build_rules(right for right in rights if not is_cluster_scoped(right))
    for namespace in sorted(patterns):
        namespace_holders = {
            person_id for grant in grants if namespace in grant.namespaces for person_id in grant.people
        }
        note = _describe_policy_only_limit(policy, grants, namespace_holders, "out of here")
        yield RbacManifest(_build_object("Role", name, namespace, rules=inside), note)
        yield _build_binding(name, [_build_group_subject(role.name)], namespace)
    if outside := build_rules(right for right in rights if is_cluster_scoped(right)):
        yield _build_cluster_role(
            f"{name}:cluster", outside, "To read the cluster-scoped objects that its commands need."
        )
        yield _build_binding(f"{name}:cluster", [_build_group_subject(role.name)])


def _describe_policy_only_limit(
    policy: Policy, grants: Sequence[Grant], unrestricted: Collection[str], restriction: str
) -> str:
    """Return who may do more on the cluster than by the policy: a group is bound if any of its people hold the role."""
    holders = {person_id for grant in grants for person_id in grant.people}
    names = [person.name for person in policy.people if person.id in holders and person.id not in unrestricted]
    if not names:
        return ""
    return (
        f"The policy alone keeps {', '.join(names)} {restriction}: for the cluster, "
        "all who hold the role are one group."
    )


def _list_users(policy: Policy, cluster: str, role_names: Sequence[str]) -> list[str]:
    roles = {_name_group(name) for name in (*role_names, OBSERVER)}
    if policy.mode is Mode.ROLE:
        return sorted(roles)
    at = Place(cluster, "")
    return sorted(
        {person.user for person in policy.people if policy.list_grants(person.id, at)} | {_name_group(OBSERVER)}
    )


def _build_impersonation_rules(
    mode: Mode, users: Sequence[str], groups: Sequence[str], *, constrained: bool
) -> list[Json]:
    """Return the impersonation rules. The observer is always listed, because an empty name list would allow all."""
    group, verb = (_AUTHENTICATION, "impersonate:user-info") if constrained else ("", "impersonate")
    impersonation_rules = [build_rule(group, ["users"], [verb], users), build_rule(group, ["groups"], [verb], groups)]
    if mode is Mode.ROLE:
        # Any value: it names the person for the audit log, and no right hangs on it.
        impersonation_rules.append(build_rule(_AUTHENTICATION, [f"userextras/{PERSON_KEY}"], [verb]))
    return impersonation_rules


def _build_constrained_rules(rights: frozenset[Right]) -> list[Json]:
    """Return what may be done by impersonation: what any role may, and the access reviews of all people."""
    verb_template = "impersonate-on:user-info:{}"
    all_rights = rights | {
        Right("create", "authorization.k8s.io", "selfsubjectaccessreviews"),
        Right("create", _AUTHENTICATION, "selfsubjectreviews"),
    }
    return [
        *build_rules(all_rights, verb_template),
        {"nonResourceURLs": ["/api", "/api/*", "/apis", "/apis/*"], "verbs": [verb_template.format("get")]},
    ]


def _list_grants(policy: Policy, role: Role, cluster: str) -> tuple[Grant, ...]:
    """Return the grants of a role on a cluster."""
    at = Place(cluster, "")
    grants = (grant for person in policy.people for grant in policy.list_grants(person.id, at))
    return tuple(dict.fromkeys(grant for grant in grants if grant.role == role.name))


def _name_group(role: str) -> str:
    return f"{GROUP_PREFIX}{role}"


def _build_group_subject(role: str) -> Json:
    return {"apiGroup": _API, "kind": "Group", "name": _name_group(role)}


def _build_cluster_role(name: str, role_rules: Sequence[Json], note: str = "") -> RbacManifest:
    return RbacManifest(_build_object("ClusterRole", name, rules=list(role_rules)), note)


def _build_binding(name: str, subjects: Sequence[Json], namespace: str = "") -> RbacManifest:
    kind = "Role" if namespace else "ClusterRole"
    ref = {"apiGroup": _API, "kind": kind, "name": name}
    return RbacManifest(_build_object(f"{kind}Binding", name, namespace, roleRef=ref, subjects=list(subjects)))


def _build_object(kind: str, name: str, namespace: str = "", **content: Json | Sequence[Json]) -> Json:
    inside = {"namespace": namespace} if namespace else {}
    return {
        "apiVersion": f"{_API}/v1",
        "kind": kind,
        "metadata": {"name": name, **inside, "labels": dict(MANAGED)},
        **content,
    }
