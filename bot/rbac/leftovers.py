"""Find the rights that an earlier policy left on a cluster, and the kubectl commands that remove only those.

`kubectl apply` replaces what is printed and deletes nothing. `kubectl apply --prune` would delete by label, and so
also the objects of a second installation.
"""

import json
import shlex
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.cluster import Right
from bot.core.json_values import Json, get_items, get_mapping, get_text
from bot.core.policy.rules import GROUP_PREFIX
from bot.rbac.gaps import list_rights
from bot.rbac.manifests import IMPERSONATOR, MANAGED, PRINTED_FOR, Account, RbacManifest
from bot.rbac.report import RbacObjects

_CLUSTER_PART: Final = ":cluster"


@dataclass(frozen=True, slots=True, order=True)
class RbacName:
    """A role or a binding. `kind` is in lower case, `namespace` is "" for those of the whole cluster."""

    namespace: str
    kind: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind}/{self.name}" + (f" in {self.namespace}" if self.namespace else "")


@dataclass(frozen=True, slots=True)
class Leftovers:
    """What a cluster grants beyond a policy."""

    too_wide: tuple[tuple[RbacName, tuple[tuple[Right, str], ...]], ...]
    """Printed roles with their surplus rights. Applying the printed rights again removes those."""
    unneeded: tuple[RbacName, ...]
    """This installation's roles and bindings that are no longer printed, and that nothing else uses."""
    joined: tuple[tuple[RbacName, int], ...]
    """Unneeded bindings to which other subjects were added, with the position of the bot's group among them."""
    foreign: tuple[RbacName, ...]
    """Bindings that give rights to a group of the policy, and that are not this installation's to remove."""


def find_leftovers(rbac_objects: RbacObjects, printed: Sequence[RbacManifest], account: Account) -> Leftovers:
    """Compare a cluster's roles and bindings with what `steersman rbac` prints for an account."""
    roles = _index_by_name("clusterrole", rbac_objects.cluster_roles) | _index_by_name("role", rbac_objects.roles)
    bindings = _index_by_name("clusterrolebinding", rbac_objects.cluster_role_bindings)
    bindings |= _index_by_name("rolebinding", rbac_objects.role_bindings)
    expected = {
        _identify(get_text(manifest.body, "kind").lower(), manifest.body): manifest.body for manifest in printed
    }
    shared = _find_shared_names(roles, bindings, account)
    own_names = {name for name, body in (roles | bindings).items() if _is_own_object(body, account, shared)}

    stale = {
        name: subjects
        for name, binding in bindings.items()
        if name in own_names and name not in expected and _name_group(name.name) in (subjects := _list_groups(binding))
    }
    unbound = {name for name, subjects in stale.items() if len(subjects) == 1}
    used = {_find_role(name, binding) for name, binding in bindings.items() if name not in unbound}
    unused = {name for name in roles if name in own_names and name not in expected and name not in used}
    surplus = {
        name: tuple(right for right in list_rights(roles[name]) if right not in needed)
        for name in sorted(own_names & roles.keys() & expected.keys())
        for needed in [set(list_rights(expected[name]))]
    }
    groups = {group for body in expected.values() for group in _list_groups(body) if group}
    return Leftovers(
        too_wide=tuple((name, rights) for name, rights in surplus.items() if rights),
        unneeded=tuple(sorted(unbound | unused)),
        joined=tuple((name, stale[name].index(_name_group(name.name))) for name in sorted(stale.keys() - unbound)),
        foreign=tuple(
            name
            for name in sorted(bindings.keys() - expected.keys() - stale.keys())
            if groups.intersection(_list_groups(bindings[name]))
        ),
    )


def write_removals(leftovers: Leftovers, context: str) -> Iterator[str]:
    """Yield the kubectl commands that remove what is unneeded. They name each object, and use no selector."""

    def write_command(namespace: str, *words: str) -> str:
        return shlex.join(["kubectl", "--context", context, *(("-n", namespace) if namespace else ()), *words])

    for namespace in dict.fromkeys(name.namespace for name in leftovers.unneeded):
        names = [f"{name.kind}/{name.name}" for name in leftovers.unneeded if name.namespace == namespace]
        yield write_command(namespace, "delete", "--ignore-not-found", *names)
    for name, position in leftovers.joined:
        path = f"/subjects/{position}"
        patch = [
            {"op": "test", "path": f"{path}/name", "value": _name_group(name.name)},
            {"op": "remove", "path": path},
        ]
        yield write_command(name.namespace, "patch", f"{name.kind}/{name.name}", "--type=json", "-p", json.dumps(patch))


def _is_own_object(body: Json, account: Account, shared: Collection[str]) -> bool:
    """Tell whether this installation printed an object and no other uses it. Earlier versions named no account."""
    name = get_text(body, "metadata.name")
    return (
        _is_managed(body)
        and (name.startswith(GROUP_PREFIX) or name == IMPERSONATOR)
        and get_mapping(body, "metadata.annotations").get(PRINTED_FOR, str(account)) == str(account)
        and _name_group(name) not in shared
    )


def _find_shared_names(roles: dict[RbacName, Json], bindings: dict[RbacName, Json], account: Account) -> set[str]:
    """Return the groups that the accounts of other installations may impersonate, and the roles that let them."""
    shared = set()
    for name, binding in bindings.items():
        accounts = {
            Account(get_text(subject, "namespace"), get_text(subject, "name"))
            for subject in get_items(binding, "subjects")
            if get_text(subject, "kind") == "ServiceAccount"
        }
        if accounts - {account}:
            role = _find_role(name, binding)
            rights = list_rights(roles.get(role, {}))
            groups = {group for right, group in rights if right.resource == "groups" and group.startswith(GROUP_PREFIX)}
            shared |= {*groups, role.name} if groups else set()
    return shared


def _is_managed(body: Json) -> bool:
    return MANAGED.items() <= get_mapping(body, "metadata.labels").items()


def _name_group(name: str) -> str:
    """Return the group that a printed role or binding of this name is for."""
    return name.removesuffix(_CLUSTER_PART)


def _list_groups(binding: Json) -> list[str]:
    """Return one entry for each subject: its name if it is a group, else ""."""
    return [
        get_text(subject, "name") if get_text(subject, "kind") == "Group" else ""
        for subject in get_items(binding, "subjects")
    ]


def _find_role(name: RbacName, binding: Json) -> RbacName:
    kind = get_text(binding, "roleRef.kind").lower()
    return RbacName(name.namespace if kind == "role" else "", kind, get_text(binding, "roleRef.name"))


def _identify(kind: str, body: Json) -> RbacName:
    return RbacName(get_text(body, "metadata.namespace"), kind, get_text(body, "metadata.name"))


def _index_by_name(kind: str, bodies: Sequence[Json]) -> dict[RbacName, Json]:
    return {_identify(kind, body): body for body in bodies}
