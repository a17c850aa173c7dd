"""Only current members of our organisation who are in the policy may use the bot."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest
from rigs.slack.faults import Fault, ratelimited
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, BOT_TOKEN, GONE, GUEST, ROBOT, SINGLE, SRE, STRANGER, TEAM
from rigs.slack.workspace import Person as SlackPerson

from bot.core.errors import Forbidden, Unavailable
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ClusterRule, Environment, Grant, Person, Role, UserGroup
from bot.slack.api_client import web
from bot.slack.directory import Organisation, SlackDirectory

EVERYBODY = (ALICE, BOB, GUEST, SINGLE, GONE, ROBOT, STRANGER)
POLICY = Policy(
    "acme",
    (ClusterRule("dev", Environment.DEVELOPMENT),),
    (*(Person(one.id, one.name, one.name) for one in EVERYBODY), Person("carl", "carl", "carl")),
    (Role("viewer"),),
    (Grant((ALICE.id,), "viewer"),),
)
REVOKED_IN = timedelta(seconds=60)


class Hour:
    """An hour that a test moves."""

    def __init__(self) -> None:
        self.at = datetime(2026, 11, 24, 9, 0, tzinfo=UTC)

    def now(self) -> datetime:
        return self.at

    async def sleep(self, seconds: float) -> None:
        self.at += timedelta(seconds=seconds)


@pytest.fixture
def hour() -> Hour:
    return Hour()


@pytest.fixture
def known() -> PolicyDirectory:
    return PolicyDirectory(POLICY)


@pytest.fixture
async def directory(slack: SlackRig, hour: Hour, known: PolicyDirectory) -> AsyncIterator[SlackDirectory]:
    async with web(BOT_TOKEN, within=timedelta(seconds=2), base_url=slack.api_url) as line:
        yield SlackDirectory(line, known, Organisation(TEAM), hour)


async def test_a_member_whom_the_policy_names_is_known(directory: SlackDirectory) -> None:
    actor = await directory.person(ALICE.id)

    assert actor == Actor(ALICE.id, "alice")
    assert str(await directory.identity(actor, "dev")) == "alice"


@pytest.mark.parametrize(
    ("who", "why"),
    [
        (GUEST, "is a guest"),
        (SINGLE, "is a guest"),
        (GONE, "is deactivated"),
        (ROBOT, "is a bot"),
        (STRANGER, "another organisation"),
    ],
)
async def test_whoever_is_not_one_of_us_is_refused_with_a_sentence(
    directory: SlackDirectory, who: SlackPerson, why: str
) -> None:
    with pytest.raises(Forbidden, match=why):
        await directory.person(who.id)


async def test_whoever_the_policy_does_not_name_is_refused_without_a_question_to_slack(
    slack: SlackRig, directory: SlackDirectory
) -> None:
    with pytest.raises(Forbidden, match="not in the policy"):
        await directory.person("U99NOBODY")
    with pytest.raises(Forbidden, match="no valid Slack member id"):
        await directory.person("carl")

    assert slack.record.called("users.info") == []


async def test_somebody_of_another_workspace_of_our_enterprise_is_one_of_us(slack: SlackRig, hour: Hour) -> None:
    slack.installation.change(replace(BOB, team="T02SISTER", enterprise="E01ACME"))
    async with web(BOT_TOKEN, within=timedelta(seconds=2), base_url=slack.api_url) as line:
        ours = SlackDirectory(line, PolicyDirectory(POLICY), Organisation(TEAM, "E01ACME"), hour)
        without = SlackDirectory(line, PolicyDirectory(POLICY), Organisation(TEAM), hour)

        with pytest.raises(Forbidden, match="another organisation"):
            await without.person(BOB.id)
        # Slack tells us less of people of other workspaces, and what it does not tell counts against them.
        with pytest.raises(Forbidden, match="is a guest"):
            await ours.person(BOB.id)


async def test_who_is_deactivated_is_refused_within_a_minute_and_at_a_decision_at_once(
    slack: SlackRig, directory: SlackDirectory, hour: Hour
) -> None:
    await directory.person(BOB.id)
    slack.installation.change(replace(BOB, deactivated=True))

    assert (await directory.person(BOB.id)).name == "bob"
    with pytest.raises(Forbidden, match="deactivated"):
        await directory.person(BOB.id, fresh=True)

    slack.installation.change(BOB)
    await directory.person(BOB.id, fresh=True)
    slack.installation.change(replace(BOB, deactivated=True))
    hour.at += REVOKED_IN
    with pytest.raises(Forbidden, match="deactivated"):
        await directory.person(BOB.id)


@pytest.mark.parametrize(
    "fault", [Fault(status=500), Fault(error="internal_error"), ratelimited(1), Fault(lost="before")]
)
async def test_while_slack_does_not_answer_nobody_is_known(
    slack: SlackRig, directory: SlackDirectory, fault: Fault
) -> None:
    slack.fault("users.info", fault, times=9)

    with pytest.raises(Unavailable):
        await directory.person(ALICE.id)


async def test_without_the_scope_nobody_is_known(slack: SlackRig, directory: SlackDirectory) -> None:
    slack.installation.scopes -= {"users:read"}

    with pytest.raises(Unavailable, match="missing_scope"):
        await directory.person(ALICE.id)


async def test_many_who_ask_at_once_ask_slack_once(slack: SlackRig, directory: SlackDirectory) -> None:
    await asyncio.gather(*(directory.person(ALICE.id) for _ in range(50)))

    assert len(slack.record.called("users.info")) == 1


async def test_who_gives_up_waiting_takes_the_answer_from_nobody_else(
    slack: SlackRig, directory: SlackDirectory
) -> None:
    slack.fault("users.info", Fault(delay=0.2))
    impatient, patient = (asyncio.create_task(directory.person(ALICE.id)) for _ in range(2))
    await slack.until(lambda: slack.record.called("users.info"))
    impatient.cancel()

    assert (await patient).name == "alice"


def in_groups(policy: Policy) -> Policy:
    """The SREs are anyone in Slack's group: they hold the role."""
    return replace(policy, grants=(Grant((SRE.id,), "viewer"),), user_groups=(UserGroup(SRE.id, "sre"),))


async def test_the_policy_is_filled_with_who_is_in_a_user_group(
    slack: SlackRig, directory: SlackDirectory, known: PolicyDirectory, hour: Hour
) -> None:
    known.adopt(in_groups(POLICY))
    assert known.policy.grants_of(BOB.id, Place("dev", "")) == ()

    await directory.person(ALICE.id)
    assert known.policy.grants_of(BOB.id, Place("dev", ""))

    slack.installation.change(replace(SRE, users=(ALICE.id,)))
    await directory.person(BOB.id)
    assert known.policy.grants_of(BOB.id, Place("dev", "")), "it is kept for a minute"
    hour.at += REVOKED_IN
    await directory.person(BOB.id)
    assert known.policy.grants_of(BOB.id, Place("dev", "")) == ()
    assert known.policy.grants_of(ALICE.id, Place("dev", ""))


async def test_at_a_decision_a_user_group_is_read_anew(
    slack: SlackRig, directory: SlackDirectory, known: PolicyDirectory, hour: Hour
) -> None:
    known.adopt(in_groups(POLICY))
    await directory.person(BOB.id)
    slack.installation.change(replace(SRE, users=()))
    hour.at += timedelta(seconds=5)

    await directory.person(BOB.id, fresh=True)

    assert known.policy.grants_of(BOB.id, Place("dev", "")) == ()


async def test_while_slack_does_not_say_who_is_in_a_user_group_nobody_is_known(
    slack: SlackRig, directory: SlackDirectory, known: PolicyDirectory
) -> None:
    known.adopt(in_groups(POLICY))
    slack.fault("usergroups.list", Fault(error="fatal_error"), times=9)

    with pytest.raises(Unavailable):
        await directory.person(BOB.id)


async def test_without_user_groups_in_the_workspace_nobody_is_in_one_and_the_others_are_served(
    slack: SlackRig, directory: SlackDirectory, known: PolicyDirectory
) -> None:
    known.adopt(in_groups(POLICY))
    slack.installation.workspace = replace(slack.installation.workspace, paid=False)

    assert (await directory.person(BOB.id)).name == "bob"
    assert known.policy.grants_of(BOB.id, Place("dev", "")) == ()
