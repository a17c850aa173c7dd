"""Find who can make the policy's changes directly, without the bot, from a cluster's roles and bindings."""

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.cluster import Right
from bot.core.command import Action, CommandRegistry
from bot.core.json_values import Json, JsonValue, get_path
from bot.core.policy.engine import Policy
from bot.core.policy.rules import GROUP_PREFIX
from bot.core.rights import READING, list_required_rights
from bot.rbac.manifests import Account

_OF_KUBERNETES: Final = "system:"
_EVERYWHERE: Final = "everywhere"
_ESCALATION_RIGHTS: Final = (
    Right("impersonate", "", "groups"),
    Right("impersonate", "", "users"),
    Right("escalate", "rbac.authorization.k8s.io", "clusterroles"),
    Right("bind", "rbac.authorization.k8s.io", "clusterroles"),
)
"""Rights that lead to all others: to impersonate the bot's groups, or to widen roles, makes approvals pointless."""


@dataclass(frozen=True, slots=True)
class RbacObjects:
    """What a cluster holds: its ClusterRoles and Roles, and the bindings of both."""

    cluster_roles: Sequence[Json]
    roles: Sequence[Json]
    cluster_role_bindings: Sequence[Json]
    role_bindings: Sequence[Json]


@dataclass(frozen=True, slots=True, order=True)
class DirectAccess:
    """A subject who could do some of it directly. `person` is the policy's name for them, "" if they are not in it."""

    subject: str
    scope: str
    abilities: tuple[str, ...]
    role: str
    person: str = ""


def find_direct_access(
    rbac_objects: RbacObjects, policy: Policy, registry: CommandRegistry, account: Account
) -> tuple[DirectAccess, ...]:
    """Every binding of a subject other than the bot that gives a right to change what some command changes.

    Group members are known only to the cluster's authenticator. Control plane subjects (`system:`) are left out, as are
    users without a binding, such as holders of a `system:masters` certificate.
    """
    people = {person.user: person.name for person in policy.people}
    rules = {
        ("ClusterRole", "", _read_text(role, "metadata.name")): _read_rules(role) for role in rbac_objects.cluster_roles
    }
    rules |= {
        ("Role", _read_text(role, "metadata.namespace"), _read_text(role, "metadata.name")): _read_rules(role)
        for role in rbac_objects.roles
    }
    accesses = []
    for binding in (*rbac_objects.cluster_role_bindings, *rbac_objects.role_bindings):
        namespace = _read_text(binding, "metadata.namespace")
        kind, name = _read_text(binding, "roleRef.kind"), _read_text(binding, "roleRef.name")
        role_rules = rules.get((kind, namespace if kind == "Role" else "", name), ())
        if not (abilities := tuple(_list_abilities(role_rules, registry))):
            continue
        for subject in _list_other_subjects(binding, account):
            person = people.get(subject.partition(" ")[2], "") if subject.startswith("User ") else ""
            accesses.append(DirectAccess(subject, namespace or _EVERYWHERE, abilities, f"{kind} {name}", person))
    return tuple(sorted(set(accesses)))


def _list_abilities(rules: Sequence[Json], registry: CommandRegistry) -> Iterator[str]:
    """Return the commands for which a write right is granted, and the rights that allow escalation to all."""
    for command in registry:
        if isinstance(command, Action):
            changes = [right for right in list_required_rights(command) if right.verb not in READING]
            if any(_grants_right(rule, right) for rule in rules for right in changes):
                yield command.name
    yield from (str(right) for right in _ESCALATION_RIGHTS if any(_grants_right(rule, right) for rule in rules))


def _grants_right(rule: Json, right: Right) -> bool:
    resource = f"{right.resource}/{right.subresource}" if right.subresource else right.resource
    # A rule on some names only (resourceNames) gives the right on those: enough to be told.
    return (
        bool({"*", right.verb} & set(_read_strings(rule, "verbs")))
        and bool({"*", right.group} & set(_read_strings(rule, "apiGroups")))
        and bool(
            {"*", resource, f"*/{right.subresource}" if right.subresource else "*"}
            & set(_read_strings(rule, "resources"))
        )
    )


def _list_other_subjects(binding: Json, account: Account) -> Iterator[str]:
    for subject in _read_objects(binding, "subjects"):
        kind, name = _read_text(subject, "kind"), _read_text(subject, "name")
        if kind == "ServiceAccount":
            namespace = _read_text(subject, "namespace")
            if namespace != "kube-system" and (namespace, name) != (account.namespace, account.name):
                yield f"ServiceAccount {namespace}/{name}"
        elif not name.startswith((GROUP_PREFIX, _OF_KUBERNETES)) or name in ("system:authenticated", "system:masters"):
            yield f"{kind} {name}"


def _read_rules(role: Json) -> tuple[Json, ...]:
    return tuple(_read_objects(role, "rules"))


def _read_objects(value: Json, path: str) -> list[Json]:
    return [item for item in _as_list(get_path(value, path)) if isinstance(item, Mapping)]


def _read_strings(value: Json, path: str) -> list[str]:
    return [item for item in _as_list(get_path(value, path)) if isinstance(item, str)]


def _as_list(value: JsonValue) -> Sequence[JsonValue]:
    return value if isinstance(value, Sequence) and not isinstance(value, str) else ()


def _read_text(value: Json, path: str) -> str:
    field_value = get_path(value, path)
    return field_value if isinstance(field_value, str) else ""
