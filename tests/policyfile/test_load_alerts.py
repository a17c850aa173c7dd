"""Routes by app and label, hold times and several digests in the policy's file."""

from datetime import timedelta
from pathlib import Path

import pytest
from rigs.bots.pipelines import REGISTRY
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.planning import NOW
from rigs.fakes.subscriptions import MemorySubscriptions

from bot.core.alerts.policy_routes import sync_policy_routes
from bot.core.alerts.selection import HoldRule, Selection
from bot.core.digests.policy_digests import sync_policy_digests
from bot.core.policy.engine import Policy
from bot.policyfile.load import load_policy
from bot.policyfile.problem import BadPolicy

BASE = Path(__file__).parents[2].joinpath("deploy/policy.yaml").read_text().partition("\nchannels:")[0]


def load(channel: str = "alerts: warning", holds: str = "") -> Policy:
    text = f"{BASE}\nchannels:\n  C1: {{cluster: dev, namespace: shop, {channel}}}\nholds: [{holds}]\n"
    return load_policy(text.encode(), REGISTRY)


async def test_channel_gets_several_routes_and_keeps_the_id_of_its_plain_one() -> None:
    alerts = MemoryAlerts()
    await sync_policy_routes(load(), alerts, NOW)
    [plain] = await alerts.list_settings()
    routes = '[{}, {app: myapp}, {labels: team=payments, namespace: "*", severity: critical, mention: oncall}]'

    await sync_policy_routes(load(f"alerts: {routes}"), alerts, NOW)

    assert plain in await alerts.list_settings()
    assert {(route.description, route.mention) for route in await alerts.list_settings()} == {
        ("alerts of dev/shop", ""),
        ("alerts of myapp in dev/shop", ""),
        ("critical alerts of dev with the label `team=payments`", "oncall"),
    }


async def test_hold_times_follow_the_file() -> None:
    alerts = MemoryAlerts()
    policy = load("digest: daily 9:00", "{rules: [crash-loop], for: 15m, clusters: [dev], app: batch}")

    for _ in range(2):
        await sync_policy_routes(policy, alerts, NOW)

    [stored] = await alerts.list_settings()
    hold = HoldRule(("crash-loop",), timedelta(minutes=15), ("dev",), selection=Selection("batch"))
    assert (stored.place.cluster, stored.holds, stored.version) == ("dev", (hold,), 1)
    await sync_policy_routes(load("digest: daily 9:00"), alerts, NOW)
    assert await alerts.list_settings() == ()


async def test_channel_gets_a_daily_and_a_weekly_digest() -> None:
    subscriptions = MemorySubscriptions()
    await sync_policy_digests(load("digest: weekdays 9:00"), subscriptions, NOW)
    [daily] = await subscriptions.list_active()

    await sync_policy_digests(load("digest: [weekdays 9:00, monday 8:00]"), subscriptions, NOW)

    [weekly] = [subscription for subscription in await subscriptions.list_active() if subscription != daily]
    assert weekly.schedule.description == "Mondays at 08:00, UTC"


@pytest.mark.parametrize(
    ("channel", "holds", "words"),
    [
        ("alerts: info", "", "must be 'critical' or 'warning', or a list"),
        ("alerts: [{label: a=b}]", "", "Did you mean `labels`?"),
        ("alerts: [{labels: 'a:b'}]", "", "is not a label selector"),
        ("alerts: [{app: a}, {app: a, severity: critical}]", "", "an earlier entry selects the same alerts"),
        ("alerts: [{mention: oncal}]", "", "oncall"),
        ("digest: [daily 9:00, daily 09:00]", "", "names one schedule twice"),
        ("digest: [daily 9:00, monday]", "", "names no time"),
        ("alerts: warning", "{rules: [crashloop], for: 5m}", "such as `crash-loop`"),
        ("alerts: warning", "{rules: [crash-loop], for: 2d}", "must be 1d at most"),
        ("alerts: warning", "{rules: [crash-loop], for: 5}", "must be a time"),
        ("alerts: warning", "{rules: [crash-loop], for: 5m, clusters: [dve]}", "dve"),
    ],
)
def test_mistake_in_the_file_is_explained(channel: str, holds: str, words: str) -> None:
    with pytest.raises(BadPolicy) as caught:
        load(channel, holds)

    assert words in caught.value.message
