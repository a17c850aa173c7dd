"""The places whose records one person may read: the one rule behind every read of the bot's own records."""

from dataclasses import dataclass
from itertools import product
from typing import Final

from bot.core.command import Command, CommandRegistry
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Policy, is_holder
from bot.core.policy.rules import Grant, matches_any

_ALL: Final = "*"


@dataclass(frozen=True, slots=True)
class Visibility:
    """A reader, and the grants that let them read. Their own records are visible to them anywhere."""

    actor: Actor
    grants: tuple[Grant, ...]

    @property
    def is_unlimited(self) -> bool:
        return any(_ALL in grant.clusters and _ALL in grant.namespaces for grant in self.grants)

    def covers(self, place: Place) -> bool:
        """Tell whether all of a place may be read. A whole cluster takes a grant for all its namespaces."""
        patterns = self.list_namespaces(place.cluster)
        return _ALL in patterns or (bool(place.namespace) and matches_any(patterns, place.namespace))

    def overlaps(self, place: Place) -> bool:
        """Tell whether any of a place may be read: a freeze of a cluster concerns each of its namespaces."""
        return any(grant.covers_place(place) for grant in self.grants)

    def list_namespaces(self, cluster: str) -> tuple[str, ...]:
        """Return the names and patterns of the namespaces that may be read on a cluster."""
        grants = (grant for grant in self.grants if matches_any(grant.clusters, cluster))
        return tuple(dict.fromkeys(pattern for grant in grants for pattern in grant.namespaces))

    def narrow_places(self, places: tuple[Place, ...]) -> tuple[Place, ...]:
        """Return what may be read of these places, or of all if none is given, as patterns for an `AuditQuery`."""
        if not places:
            pairs = (pair for grant in self.grants for pair in product(grant.clusters, grant.namespaces))
            return tuple(dict.fromkeys(Place(*pair) for pair in pairs))
        visible: list[Place] = []
        for place in places:
            if self.covers(place):
                visible.append(place)
            elif not place.namespace:
                visible += (Place(place.cluster, pattern) for pattern in self.list_namespaces(place.cluster))
        return tuple(dict.fromkeys(visible))


def find_visibility(
    policy: Policy, actor: Actor, registry: CommandRegistry, command: Command | None = None
) -> Visibility:
    """Return where a person may read records: where they may use `audit`, or the command that they are running.

    A command that needs no cluster right is about no place, so being allowed to run it opens none.
    """
    commands = [
        candidate for candidate in (registry.find("audit"), command) if candidate is not None and candidate.needs
    ]
    roles = {role.name for role in policy.roles if any(map(role.covers, commands))}
    grants = tuple(grant for grant in policy.grants if is_holder(actor.id, grant) and grant.role in roles)
    return Visibility(actor, grants)
