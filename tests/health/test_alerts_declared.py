"""Alerts that the policy's file declares: they follow the file, and whom they mention is notified."""

from dataclasses import replace
from pathlib import Path

import pytest
from rigs.memory_alerts import MemoryAlerts
from rigs.planning import NOW

import commands
from bot.core.alerts.settings import Route, put
from bot.core.command import CommandRegistry
from bot.core.health.alerting.declared import declare
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.engine import Policy
from bot.core.policy.user_groups import with_members
from bot.core.severity import Severity
from bot.policyfile.load import load

FILE = (Path(__file__).parents[2] / "deploy/policy.yaml").read_text()
REGISTRY = CommandRegistry.of(commands)


@pytest.fixture
def policy() -> Policy:
    """The example policy, which declares alerts for one channel."""
    return load(FILE.encode(), REGISTRY)


async def test_the_channels_of_the_file_get_their_alerts_and_lose_them_with_it(policy: Policy) -> None:
    alerts = MemoryAlerts()
    own = Route("r1", Place("dev", "data"), Actor("U1", "alice"), NOW, "C0SHOPDEV")
    await alerts.apply(put(own), "a1")

    for _ in range(2):  # any replica may do it again
        await declare(policy, alerts, NOW)

    [declared] = [one for one in await alerts.settings() if one.id != "r1"]
    assert isinstance(declared, Route)
    assert (declared.channel, declared.place, declared.declared) == ("C0SHOPDEV", Place("dev", "shop"), True)
    assert (declared.least, declared.mention, declared.version) == (Severity.WARNING, "oncall", 1)
    critical = load(FILE.replace("alerts: warning", "alerts: critical").encode(), REGISTRY)
    await declare(critical, alerts, NOW)
    assert (await alerts.kept(declared.id)).setting == replace(declared, least=Severity.CRITICAL, version=2)
    await declare(replace(policy, alerts=()), alerts, NOW)
    assert [one.id for one in await alerts.settings()] == ["r1"]


def test_a_group_of_people_is_mentioned_by_its_people(policy: Policy) -> None:
    mention = policy.mention("oncall", "look here.")

    assert ([one.name for one in mention.people], mention.groups, mention.text) == (["dave"], ("oncall",), "look here.")
    assert policy.mention("nobody").people == ()


def test_a_user_group_is_mentioned_as_one(policy: Policy) -> None:
    there = load(FILE.replace("oncall: [U0DAVE004]", "oncall: S0ONCALL1").encode(), REGISTRY)

    mention = with_members(there, {"S0ONCALL1": frozenset({"U0DAVE004"})}).mention("oncall")

    assert (mention.people, mention.groups, [one.name for one in mention.members]) == ((), ("S0ONCALL1",), ["dave"])
