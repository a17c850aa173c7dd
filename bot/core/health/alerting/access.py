"""Check before each message that a channel may still get the alerts of a place."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import Final, TypeAlias

from bot.core.alerts.settings import Route
from bot.core.cluster import Clusters, Reach, Reader
from bot.core.command import CommandRegistry
from bot.core.errors import Forbidden, Judge, TimedOut
from bot.core.health.digest.subscribed import check_readable, whole
from bot.core.people import Directory, Identity
from bot.core.policy.engine import Deny, Policy
from bot.core.policy.rules import least_risk

_ASKED_WITHIN: Final = 5.0  # seconds

ChannelCheck: TypeAlias = Callable[[str], Awaitable[str]]
"""Says why nothing may be posted to a channel, "" where it may. Raises Unavailable where that cannot be found out."""


@dataclass(frozen=True, slots=True)
class RouteAccess:
    """Checks access for alert routes. `observer` is the identity for routes that the policy file declares."""

    policy: Callable[[], Policy]
    directory: Directory
    clusters: Clusters
    registry: CommandRegistry
    objection: ChannelCheck
    observer: Identity

    async def reader(self, route: Route, *, blind: bool = False) -> Reader:
        """Return a reader as the owner of a route, who may read all of its place.

        A `blind` cluster cannot be asked what it lets them read, so the policy alone decides. Raises Forbidden where
        the channel may not be told any more, Unavailable where that cannot be found out now.
        """
        place = route.place
        if why := await self.objection(route.channel):
            raise Forbidden(why, judge=Judge.POLICY)
        if route.declared:
            return self.clusters.reader(place.cluster, self.observer, Reach((place.namespace or "*",)))
        command = self.registry.find("digest")
        owner = await self.directory.person(route.owner.id, fresh=True)
        policy = self.policy()
        if command is None or isinstance(policy.decide(owner, command, whole(place), least_risk(command)), Deny):
            raise Forbidden(f"The policy does not let @{owner.name} read all of {place} any more.", judge=Judge.POLICY)
        identity = await self.directory.identity(owner, place.cluster)
        reader = self.clusters.reader(place.cluster, identity, policy.reach(owner, place.cluster, command))
        if not blind:
            try:
                async with asyncio.timeout(_ASKED_WITHIN):
                    await check_readable(reader, place)
            except TimeoutError:
                raise TimedOut(f"{place.cluster} did not answer within {_ASKED_WITHIN:.0f} s.") from None
        return reader
