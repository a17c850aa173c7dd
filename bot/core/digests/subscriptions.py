"""Digests as subscriptions of channels: what they are about, and who may have them."""

from collections.abc import Iterable
from datetime import datetime, timedelta
from typing import Final

from bot.core.args import AppRef, parse_owner
from bot.core.cluster import Reader
from bot.core.command import list_
from bot.core.digests.report import DAY, WEEK
from bot.core.digests.scope import DigestScope
from bot.core.errors import Forbidden, RefusedBy
from bot.core.json_values import Json, get_items, get_text
from bot.core.plan import Place
from bot.core.rights import find_denied_rights
from bot.core.schedules.subscriptions import Subscription

EVERY_NAMESPACE: Final = "*"
"""Stands for the namespace where a right must hold in all of them."""
_KIND: Final = "digest"
_DECLARED: Final = "declared"
_REQUIRED_RIGHTS: Final = (list_("deployments.apps"), list_("pods"))


def encode_scope(scope: DigestScope, *, declared: bool = False) -> Json:
    """Return the scope of a subscription to a digest. `declared`: it comes from the policy's file."""
    first, *more = scope.places
    return {
        _KIND: str(first),
        **({_DECLARED: True} if declared else {}),
        **({"also": [{"cluster": place.cluster, "namespace": place.namespace} for place in more]} if more else {}),
        **({"app": str(scope.app)} if scope.app else {}),
    }


def decode_scope(subscription: Subscription) -> DigestScope:
    """Return what a subscribed digest is about."""
    stored_scope = subscription.scope
    more = (
        Place(get_text(place, "cluster"), get_text(place, "namespace")) for place in get_items(stored_scope, "also")
    )
    app = get_text(stored_scope, "app")
    return DigestScope((subscription.place, *more), _parse_app(app) if app else None)


def _parse_app(text: str) -> AppRef:
    return owner if isinstance(owner := parse_owner(text), AppRef) else AppRef.parse(text)


def is_digest(subscription: Subscription) -> bool:
    """Tell whether a subscription is one to digests."""
    return _KIND in subscription.scope


def is_declared(subscription: Subscription) -> bool:
    """Tell whether a subscription comes from the policy's file."""
    return _DECLARED in subscription.scope


def list_channel_digests(subscriptions: Iterable[Subscription], channel: str) -> tuple[Subscription, ...]:
    """Return the digests that a channel gets."""
    return tuple(
        subscription for subscription in subscriptions if is_digest(subscription) and subscription.channel == channel
    )


def build_schedule_line(subscription: Subscription) -> str:
    """Return the line that sets a digest up again."""
    return f"digest schedule {subscription.schedule.command_text}{decode_scope(subscription).options}"


def to_policy_place(place: Place) -> Place:
    """Return the place to check in the policy for access to everything in this one."""
    return Place(place.cluster, place.namespace or EVERY_NAMESPACE)


def compute_period_start(subscription: Subscription, now: datetime) -> datetime:
    """Return the start of a digest's period: the last digest, but between one day and one week ago.

    The first digest starts at the schedule's previous slot. So does a weekly one, even if it was daily before.
    """
    schedule = subscription.schedule
    last_posted = None if schedule.is_weekly else subscription.last_posted
    last = last_posted or schedule.find_last_slot(schedule.find_last_slot(now) - timedelta(minutes=1))
    return max(min(last, now - DAY), now - WEEK)


async def check_readable(reader: Reader, place: Place) -> None:
    """Make sure that a person may read all that a digest tells, as the cluster itself sees them. Raises Forbidden."""
    if missing := await find_denied_rights(reader, _REQUIRED_RIGHTS, place.namespace):
        rights = " and ".join(sorted(map(str, missing)))
        raise Forbidden(f"The cluster does not let you {rights} in all of {place}.", refused_by=RefusedBy.CLUSTER)
