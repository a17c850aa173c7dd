"""Routes and hold times that the policy's file declares, kept as settings like those that people set up in the chat."""

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from bot.core.alerts.settings import (
    AlertRoute,
    HoldTimes,
    build_delete_write,
    build_put_write,
    build_route_id,
    build_setting_id,
)
from bot.core.alerts.store import AlertStore
from bot.core.errors import Stale
from bot.core.json_values import compute_digest
from bot.core.people import Actor
from bot.core.plan import Place, StateWrite
from bot.core.policy.engine import Policy
from bot.core.policy.rules import matches_any

_POLICY_ACTOR = Actor("", "policy.yaml")


async def sync_policy_routes(policy: Policy, alerts: AlertStore, now: datetime) -> None:
    """Sync the declared settings with the policy, leaving the others unchanged. Raises StoreUnavailable.

    Any replica may do it, and at the same time as others.
    """
    stored_settings = {
        setting.id: setting
        for setting in await alerts.list_settings()
        if isinstance(setting, HoldTimes) or (isinstance(setting, AlertRoute) and setting.declared)
    }
    declared_settings = {setting.id: setting for setting in _build_settings(policy, now)}
    writes: list[StateWrite] = [
        build_delete_write(setting) for name, setting in stored_settings.items() if name not in declared_settings
    ]
    for name, setting in declared_settings.items():
        stored = stored_settings.get(name)
        if stored is None or replace(stored, since=now, version=0) != setting:
            writes.append(build_put_write(setting, stored))
    for write in writes:
        with suppress(Stale):  # another replica was faster
            await alerts.apply(write, compute_digest([write.target.name, write.body, now.isoformat()]))


def _build_settings(policy: Policy, now: datetime) -> Iterator[AlertRoute | HoldTimes]:
    for rule in policy.alerts:
        yield AlertRoute(
            build_route_id("declared", rule.channel, rule.place, rule.selection),
            rule.place,
            _POLICY_ACTOR,
            now,
            rule.channel,
            rule.min_severity,
            rule.mention,
            declared=True,
            selection=rule.selection,
        )
    for cluster in policy.clusters:
        if holds := tuple(hold for hold in policy.holds if matches_any(hold.clusters, cluster.name)):
            yield HoldTimes(build_setting_id("holds", cluster.name), Place(cluster.name, ""), _POLICY_ACTOR, now, holds)
