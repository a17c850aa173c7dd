"""The people of the demo, and the groups that each is in on each cluster: what a directory would know."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field

CLUSTERS = ("dev", "prod")

BOT = "system:serviceaccount:steersman:steersman"
"""The bot's own user: it may only speak for people (``seeds/rights-*.yaml``)."""

VIEWER = "steersman:viewer"  # sees all but Secrets
DEPLOYER = "steersman:deployer"  # changes workloads, where the role is bound
SRE = "steersman:sre"  # changes workloads and nodes, everywhere


@dataclass(frozen=True, slots=True)
class DemoPerson:
    """A person, and their Kubernetes groups by cluster; the user's name is the person's.

    `login_groups` are the groups of their own login, if it has fewer: some groups are available only through the bot.
    """

    name: str
    groups: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    login_groups: Mapping[str, tuple[str, ...]] = field(default_factory=dict)

    def get_login_groups(self, cluster: str) -> tuple[str, ...]:
        """The groups of their own login, without the bot."""
        return self.login_groups.get(cluster, self.groups.get(cluster, ()))


PEOPLE = (
    DemoPerson("alice", {"dev": (VIEWER, DEPLOYER), "prod": (VIEWER, DEPLOYER)}, login_groups={"prod": (VIEWER,)}),
    DemoPerson("bob", {"dev": (VIEWER, SRE), "prod": (VIEWER, SRE)}),
    DemoPerson("carol", {"dev": (VIEWER,), "prod": (VIEWER,)}),
    DemoPerson("eve"),  # on no cluster at all
)
