"""Find the rights that the bot's requests needed, from the cluster's audit log, and make users who lack one."""

from copy import deepcopy
from urllib.parse import urlsplit

from bot.core.cluster import Right
from bot.demo.audit import AuditEntry
from bot.demo.seed_people import VIEWER
from bot.demo.store import ObjectStore

# What the bot asks about itself and about what is served: every person may (system:discovery, system:basic-user).
PUBLIC_RESOURCES = frozenset({"selfsubjectaccessreviews", "selfsubjectrulesreviews", "selfsubjectreviews"})
_ROLES = "clusterroles.rbac.authorization.k8s.io"


def find_needed_right(entry: AuditEntry) -> Right | None:
    """The right that a request needs; None for discovery and for what everybody may."""
    if not entry.impersonated_user:
        return None
    parts = urlsplit(entry.uri).path.strip("/").split("/")
    group, rest = ("", parts[2:]) if parts[0] == "api" else (parts[1] if len(parts) > 1 else "", parts[3:])
    if rest[:1] == ["namespaces"] and len(rest) > 2:
        rest = rest[2:]
    if not rest or rest[0] in PUBLIC_RESOURCES:
        return None
    return Right(entry.verb, group, rest[0], rest[2] if len(rest) > 2 else "")


def revoke_from_viewers(store: ObjectStore, right: Right) -> None:
    """Let the role that all people have lack one right."""
    role = deepcopy(store.get(_ROLES, "", VIEWER))
    resource = f"{right.resource}/{right.subresource}" if right.subresource else right.resource
    role["rules"] = [
        {"apiGroups": [group], "resources": [rule_resource], "verbs": verbs}
        for rule in role["rules"]
        for group in rule["apiGroups"]
        for rule_resource in rule["resources"]
        if (
            verbs := [
                verb for verb in rule["verbs"] if (verb, group, rule_resource) != (right.verb, right.group, resource)
            ]
        )
    ]
    store.update(_ROLES, role)
