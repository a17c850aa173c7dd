"""Alerts that the policy's file declares, kept as settings like those that people set up in the chat."""

from contextlib import suppress
from datetime import datetime

from bot.core.alerts.settings import AlertRoute, build_delete_write, build_put_write, build_setting_id
from bot.core.alerts.store import AlertStore
from bot.core.errors import Stale
from bot.core.json_values import compute_digest
from bot.core.people import Actor
from bot.core.plan import StateWrite
from bot.core.policy.engine import Policy
from bot.core.policy.rules import AlertRule

_POLICY_ACTOR = Actor("", "policy.yaml")


async def sync_policy_routes(policy: Policy, alerts: AlertStore, now: datetime) -> None:
    """Sync the declared routes with the policy, leaving the others unchanged. Raises StoreUnavailable.

    Any replica may do it, and at the same time as others.
    """
    stored_routes = {
        setting.id: setting
        for setting in await alerts.list_settings()
        if isinstance(setting, AlertRoute) and setting.declared
    }
    policy_routes = {alert_route.id: alert_route for alert_route in (_build_route(rule, now) for rule in policy.alerts)}
    writes: list[StateWrite] = [
        build_delete_write(alert_route) for name, alert_route in stored_routes.items() if name not in policy_routes
    ]
    for name, alert_route in policy_routes.items():
        stored = stored_routes.get(name)
        if stored is None or (stored.min_severity, stored.mention) != (alert_route.min_severity, alert_route.mention):
            writes.append(build_put_write(alert_route, stored))
    for write in writes:
        with suppress(Stale):  # another replica was faster
            await alerts.apply(write, compute_digest([write.target.name, write.body, now.isoformat()]))


def _build_route(rule: AlertRule, now: datetime) -> AlertRoute:
    name = build_setting_id("declared", rule.channel, str(rule.place))
    return AlertRoute(
        name, rule.place, _POLICY_ACTOR, now, rule.channel, rule.min_severity, rule.mention, declared=True
    )
