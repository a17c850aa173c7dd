"""The text of a first policy, from what `steersman init` asks."""

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Final

from bot.core.policy.rules import Environment

ROLES: Final[Mapping[str, str]] = {
    "viewer": "[reads]",
    "deployer": '[reads, deploy, scale, undo, "rollout *", lock, unlock, "digest *", "alerts *"]',
    "admin": '[reads, "*"]',
}
"""The commands of each role, from the narrowest to the widest."""


@dataclass(frozen=True, slots=True)
class Member:
    """A person by their member id in Slack, and one of `ROLES`."""

    id: str
    name: str
    role: str


def write_first_policy(clusters: Mapping[str, Environment], people: Sequence[Member]) -> str:
    """Write a policy for these people on all namespaces of these clusters, as YAML with comments.

    A change of production needs another admin, as soon as there are two; until then the requester confirms it.
    """
    ids_by_role = {role: [person.id for person in people if person.role == role] for role in ROLES}
    admins = ids_by_role["admin"]
    gates = ["{risk: danger, confirm: true, reason: This change is risky.}"]
    approval = f"ask: {{people: {_format_list(admins)}, within: 30m}}" if len(admins) > 1 else "confirm: true"
    if Environment.PRODUCTION in clusters.values():
        gates.append(f"{{environments: [production], risk: change, {approval}, reason: This changes production.}}")
    return "\n".join(
        [
            "# Who may do what, where. `steersman policy check policy.yaml` says what is wrong with it, and",
            "# docs/policy.md explains every key. A running bot reads each change at once.",
            "version: 1",
            "name: our policy",
            "identity: role # the clusters see the role and, in their audit log, the person",
            "",
            "clusters: # called like their contexts in the kubeconfig",
            *(f"  {json.dumps(name)}: {{environment: {kind.value}}}" for name, kind in clusters.items()),
            "",
            "people: # under the member id that Slack shows in a profile",
            *(
                f"  {member.id}: {{name: {json.dumps(member.name)}, user: {json.dumps(member.name)}}}"
                for member in people
            ),
            "",
            "roles:",
            *(f"  {role}: {{commands: {commands}}}" for role, commands in ROLES.items()),
            "",
            "grants:",
            *(
                f'  - {{people: {_format_list(ids)}, role: {role}, clusters: ["*"], namespaces: ["*"]}}'
                for role, ids in ids_by_role.items()
                if ids
            ),
            "",
            "gates:",
            *(f"  - {gate}" for gate in gates),
            "",
        ]
    )


def _format_list(ids: Sequence[str]) -> str:
    return f"[{', '.join(ids)}]"
