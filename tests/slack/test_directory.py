"""Only current members of our organisation who are in the policy may use the bot."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.fakes.clock import FakeClock
from rigs.slack.faults import Fault, make_rate_limit_fault
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, BOT_TOKEN, GONE, GUEST, ROBOT, SINGLE, SRE, STRANGER, TEAM
from rigs.slack.workspace import Person as SlackPerson

from bot.core.errors import Forbidden, Unavailable
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ClusterRule, Environment, Grant, Person, Role, UserGroup
from bot.slack.api_client import open_slack_api
from bot.slack.directory import Organisation, SlackDirectory

EVERYBODY = (ALICE, BOB, GUEST, SINGLE, GONE, ROBOT, STRANGER)
POLICY = Policy(
    "acme",
    (ClusterRule("dev", Environment.DEVELOPMENT),),
    (*(Person(person.id, person.name, person.name) for person in EVERYBODY), Person("carl", "carl", "carl")),
    (Role("viewer"),),
    (Grant((ALICE.id,), "viewer"),),
)
REVOKED_IN = timedelta(seconds=60)


@pytest.fixture
def hour() -> FakeClock:
    return FakeClock()


@pytest.fixture
def policy_directory() -> PolicyDirectory:
    return PolicyDirectory(POLICY)


@pytest.fixture
async def directory(
    slack: SlackRig, hour: FakeClock, policy_directory: PolicyDirectory
) -> AsyncIterator[SlackDirectory]:
    async with open_slack_api(BOT_TOKEN, time_limit=timedelta(seconds=2), base_url=slack.api_url) as line:
        yield SlackDirectory(line, policy_directory, Organisation(TEAM), hour)


async def test_member_named_in_the_policy_is_known(directory: SlackDirectory) -> None:
    actor = await directory.get_person(ALICE.id)

    assert actor == Actor(ALICE.id, "alice")
    assert str(await directory.get_identity(actor, "dev")) == "alice"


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
async def test_user_who_is_no_current_member_is_refused_with_a_reason(
    directory: SlackDirectory, who: SlackPerson, why: str
) -> None:
    with pytest.raises(Forbidden, match=why):
        await directory.get_person(who.id)


async def test_user_missing_from_the_policy_is_refused_without_calling_slack(
    slack: SlackRig, directory: SlackDirectory
) -> None:
    with pytest.raises(Forbidden, match="not in the policy"):
        await directory.get_person("U99NOBODY")
    with pytest.raises(Forbidden, match="no valid Slack member id"):
        await directory.get_person("carl")

    assert slack.record.called("users.info") == []


async def test_user_of_another_workspace_of_our_enterprise_is_a_member(slack: SlackRig, hour: FakeClock) -> None:
    slack.installation.change(replace(BOB, team="T02SISTER", enterprise="E01ACME"))
    async with open_slack_api(BOT_TOKEN, time_limit=timedelta(seconds=2), base_url=slack.api_url) as line:
        org_directory = SlackDirectory(line, PolicyDirectory(POLICY), Organisation(TEAM, "E01ACME"), hour)
        without = SlackDirectory(line, PolicyDirectory(POLICY), Organisation(TEAM), hour)

        with pytest.raises(Forbidden, match="another organisation"):
            await without.get_person(BOB.id)
        assert (await org_directory.get_person(BOB.id)).name == "bob"


async def test_deactivated_user_is_refused_within_a_minute_and_at_once_for_decisions(
    slack: SlackRig, directory: SlackDirectory, hour: FakeClock
) -> None:
    await directory.get_person(BOB.id)
    slack.installation.change(replace(BOB, deactivated=True))

    assert (await directory.get_person(BOB.id)).name == "bob"
    with pytest.raises(Forbidden, match="deactivated"):
        await directory.get_person(BOB.id, fresh=True)

    slack.installation.change(BOB)
    await directory.get_person(BOB.id, fresh=True)
    slack.installation.change(replace(BOB, deactivated=True))
    hour.at += REVOKED_IN
    with pytest.raises(Forbidden, match="deactivated"):
        await directory.get_person(BOB.id)


@pytest.mark.parametrize(
    "fault", [Fault(status=500), Fault(error="internal_error"), make_rate_limit_fault(1), Fault(lost="before")]
)
async def test_all_users_are_refused_while_slack_does_not_answer(
    slack: SlackRig, directory: SlackDirectory, fault: Fault
) -> None:
    slack.fault("users.info", fault, times=9)

    with pytest.raises(Unavailable):
        await directory.get_person(ALICE.id)


async def test_all_users_are_refused_without_the_scope(slack: SlackRig, directory: SlackDirectory) -> None:
    slack.installation.scopes -= {"users:read"}

    with pytest.raises(Unavailable, match="missing_scope"):
        await directory.get_person(ALICE.id)


async def test_concurrent_lookups_share_one_slack_call(slack: SlackRig, directory: SlackDirectory) -> None:
    await asyncio.gather(*(directory.get_person(ALICE.id) for _ in range(50)))

    assert len(slack.record.called("users.info")) == 1


async def test_cancelled_lookup_does_not_affect_other_callers(slack: SlackRig, directory: SlackDirectory) -> None:
    slack.fault("users.info", Fault(delay=0.2))
    impatient, patient = (asyncio.create_task(directory.get_person(ALICE.id)) for _ in range(2))
    await slack.until(lambda: slack.record.called("users.info"))
    impatient.cancel()

    assert (await patient).name == "alice"


def grant_to_user_group(policy: Policy) -> Policy:
    """The SREs are anyone in Slack's group: they hold the role."""
    return replace(policy, grants=(Grant((SRE.id,), "viewer"),), user_groups=(UserGroup(SRE.id, "sre"),))


async def test_policy_is_filled_with_user_group_members(
    slack: SlackRig, directory: SlackDirectory, policy_directory: PolicyDirectory, hour: FakeClock
) -> None:
    policy_directory.set_policy(grant_to_user_group(POLICY))
    assert policy_directory.policy.list_grants(BOB.id, Place("dev", "")) == ()

    await directory.get_person(ALICE.id)
    assert policy_directory.policy.list_grants(BOB.id, Place("dev", ""))

    slack.installation.change(replace(SRE, users=(ALICE.id,)))
    await directory.get_person(BOB.id)
    assert policy_directory.policy.list_grants(BOB.id, Place("dev", "")), "it is kept for a minute"
    hour.at += REVOKED_IN
    await directory.get_person(BOB.id)
    assert policy_directory.policy.list_grants(BOB.id, Place("dev", "")) == ()
    assert policy_directory.policy.list_grants(ALICE.id, Place("dev", ""))


async def test_user_group_is_read_again_for_a_decision(
    slack: SlackRig, directory: SlackDirectory, policy_directory: PolicyDirectory, hour: FakeClock
) -> None:
    policy_directory.set_policy(grant_to_user_group(POLICY))
    await directory.get_person(BOB.id)
    slack.installation.change(replace(SRE, users=()))
    hour.at += timedelta(seconds=5)

    await directory.get_person(BOB.id, fresh=True)

    assert policy_directory.policy.list_grants(BOB.id, Place("dev", "")) == ()


async def test_all_users_are_refused_while_user_groups_cannot_be_read(
    slack: SlackRig, directory: SlackDirectory, policy_directory: PolicyDirectory
) -> None:
    policy_directory.set_policy(grant_to_user_group(POLICY))
    slack.fault("usergroups.list", Fault(error="fatal_error"), times=9)

    with pytest.raises(Unavailable):
        await directory.get_person(BOB.id)


async def test_workspace_without_user_groups_has_empty_groups_and_serves_other_users(
    slack: SlackRig, directory: SlackDirectory, policy_directory: PolicyDirectory
) -> None:
    policy_directory.set_policy(grant_to_user_group(POLICY))
    slack.installation.workspace = replace(slack.installation.workspace, paid=False)

    assert (await directory.get_person(BOB.id)).name == "bob"
    assert policy_directory.policy.list_grants(BOB.id, Place("dev", "")) == ()
