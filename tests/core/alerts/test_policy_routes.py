"""Alerts that the policy's file declares: they follow the file, and whom they mention is notified."""

from dataclasses import replace
from pathlib import Path

import pytest
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.planning import NOW

import commands
from bot.core.alerts.policy_routes import sync_policy_routes
from bot.core.alerts.settings import AlertRoute, build_put_write
from bot.core.command import CommandRegistry
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.user_groups import with_members
from bot.core.severity import Severity
from bot.policyfile.load import load_policy

FILE = (Path(__file__).parents[3] / "deploy/policy.yaml").read_text()
REGISTRY = CommandRegistry.of(commands)


@pytest.fixture
def policy() -> Policy:
    """The example policy, which declares alerts for one channel."""
    return load_policy(FILE.encode(), REGISTRY)


async def test_the_channels_of_the_file_get_their_alerts_and_lose_them_with_it(policy: Policy) -> None:
    alerts = MemoryAlerts()
    own = AlertRoute("r1", Place("dev", "data"), Actor("U1", "alice"), NOW, "C0SHOPDEV")
    await alerts.apply(build_put_write(own), "a1")

    for _ in range(2):  # any replica may do it again
        await sync_policy_routes(policy, alerts, NOW)

    [declared] = [setting for setting in await alerts.list_settings() if setting.id != "r1"]
    assert isinstance(declared, AlertRoute)
    assert (declared.channel, declared.place, declared.declared) == ("C0SHOPDEV", Place("dev", "shop"), True)
    assert (declared.min_severity, declared.mention, declared.version) == (Severity.WARNING, "oncall", 1)
    critical = load_policy(FILE.replace("alerts: warning", "alerts: critical").encode(), REGISTRY)
    await sync_policy_routes(critical, alerts, NOW)
    assert (await alerts.get(declared.id)).setting == replace(declared, min_severity=Severity.CRITICAL, version=2)
    await sync_policy_routes(replace(policy, alerts=()), alerts, NOW)
    assert [setting.id for setting in await alerts.list_settings()] == ["r1"]


def test_a_group_of_people_is_mentioned_by_its_people(policy: Policy) -> None:
    mention = policy.build_group_mention("oncall", "look here.")

    assert ([actor.name for actor in mention.people], mention.groups, mention.text) == (
        ["dave"],
        ("oncall",),
        "look here.",
    )
    assert policy.build_group_mention("nobody").people == ()


def test_a_user_group_is_mentioned_as_one(policy: Policy) -> None:
    there = load_policy(FILE.replace("oncall: [U0DAVE004]", "oncall: S0ONCALL1").encode(), REGISTRY)

    mention = with_members(there, {"S0ONCALL1": frozenset({"U0DAVE004"})}).build_group_mention("oncall")

    assert (mention.people, mention.groups, [member.name for member in mention.members]) == (
        (),
        ("S0ONCALL1",),
        ["dave"],
    )
