"""Digests that the policy's file declares, kept as subscriptions like those that people set up in the chat."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from datetime import datetime

from bot.core.digests.scope import DigestScope
from bot.core.digests.subscriptions import encode_scope, is_declared
from bot.core.errors import Stale
from bot.core.json_values import compute_digest
from bot.core.people import Actor
from bot.core.plan import Absent, StateWrite
from bot.core.policy.engine import Policy
from bot.core.policy.rules import DigestRule
from bot.core.schedules.subscriptions import (
    Subscription,
    Subscriptions,
    build_delete_write,
    build_put_write,
    make_subscription_id,
)

_POLICY_ACTOR = Actor("", "policy.yaml")


async def sync_policy_digests(policy: Policy, subscriptions: Subscriptions, now: datetime) -> None:
    """Sync the declared subscriptions with the policy, leaving the others unchanged. Raises StoreUnavailable.

    Any replica may do it, and at the same time as others.
    """
    stored_by_id = {
        subscription.id: subscription for subscription in await subscriptions.list_active() if is_declared(subscription)
    }
    declared_by_id = {subscription.id: subscription for subscription in _build_subscriptions(policy.digests, now)}
    writes: list[StateWrite] = [
        build_delete_write(subscription) for name, subscription in stored_by_id.items() if name not in declared_by_id
    ]
    for name, subscription in declared_by_id.items():
        current = stored_by_id.get(name)
        if current is None or current.schedule != subscription.schedule:
            writes.append(build_put_write(subscription, current.precondition if current else Absent()))
    for write in writes:
        with suppress(Stale):  # another replica was faster
            await subscriptions.apply(write, compute_digest([write.target.name, write.body, now.isoformat()]))


def _build_subscriptions(rules: Sequence[DigestRule], now: datetime) -> Iterator[Subscription]:
    for at, rule in enumerate(rules):
        scope = encode_scope(DigestScope((rule.place,)), declared=True)
        name = make_subscription_id(rule.channel, scope, sum(earlier.channel == rule.channel for earlier in rules[:at]))
        yield Subscription(name, rule.channel, _POLICY_ACTOR, rule.place, scope, rule.schedule, created=now, since=now)
