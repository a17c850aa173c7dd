"""Check before each message that a channel may still get the alerts of a place."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from typing import Final

from bot.core.alerts.settings import AlertRoute
from bot.core.cluster import Clusters, NamespaceScope, Reader
from bot.core.command import CommandRegistry
from bot.core.digests.subscriptions import check_readable, to_policy_place
from bot.core.errors import Forbidden, RefusedBy, TimedOut
from bot.core.outbox import ChannelCheck
from bot.core.people import Directory, Identity
from bot.core.policy.engine import Deny, Policy
from bot.core.policy.rules import get_min_risk

_ACCESS_CHECK_TIMEOUT: Final = 5.0  # seconds


class ChannelClosed(Forbidden):
    """Nothing may be posted to the channel, whoever owns its alerts."""


@dataclass(frozen=True, slots=True)
class RouteAccess:
    """Checks access for alert routes. `observer` is the identity for routes that the policy file declares."""

    policy: Callable[[], Policy]
    directory: Directory
    clusters: Clusters
    registry: CommandRegistry
    check_channel: ChannelCheck
    observer: Identity

    async def authorize_reader(self, route: AlertRoute, *, unreadable: bool = False) -> Reader:
        """Return a reader as the owner of a route, who may read all of its place.

        An `unreadable` cluster cannot be asked what it lets them read, so the policy alone decides. Raises
        ChannelClosed, Forbidden where the owner may not, and Unavailable where that cannot be found out now.
        """
        place = route.place
        if refusal := await self.check_channel(route.channel):
            raise ChannelClosed(refusal, refused_by=RefusedBy.POLICY)
        if route.declared:
            return self.clusters.get_reader(place.cluster, self.observer, NamespaceScope((place.namespace or "*",)))
        command = self.registry.find("digest")
        owner = await self.directory.get_person(route.owner.id, fresh=True)
        policy = self.policy()
        if command is None or isinstance(
            policy.decide(owner, command, to_policy_place(place), get_min_risk(command)), Deny
        ):
            raise Forbidden(
                f"The policy does not let @{owner.name} read all of {place} any more.", refused_by=RefusedBy.POLICY
            )
        identity = await self.directory.get_identity(owner, place.cluster)
        reader = self.clusters.get_reader(
            place.cluster, identity, policy.find_visible_namespaces(owner, place.cluster, command)
        )
        if not unreadable:
            try:
                async with asyncio.timeout(_ACCESS_CHECK_TIMEOUT):
                    await check_readable(reader, place)
            except TimeoutError:
                raise TimedOut(f"{place.cluster} did not answer within {_ACCESS_CHECK_TIMEOUT:.0f} s.") from None
        return reader
