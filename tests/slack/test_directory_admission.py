"""Whom the directory admits without a member id in the policy: members of user groups, and e-mail addresses."""

import asyncio
from collections.abc import AsyncIterator, Callable
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import TypeAlias

import pytest
from rigs.fakes.clock import FakeClock
from rigs.samples.team_policy import load_text
from rigs.slack.faults import Fault, make_rate_limit_fault
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import (
    ALICE,
    BOB,
    BOT_TOKEN,
    CAROL,
    DEVELOPERS,
    EVE,
    GONE,
    GUEST,
    ROBOT,
    SINGLE,
    STRANGER,
    TEAM,
    Person,
)

from bot.cli.doctor_people import check_people
from bot.core.errors import Forbidden, Unavailable
from bot.core.people import Actor
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.pins import Pins
from bot.policyfile.problem import BadPolicy
from bot.slack.api_client import SlackApi, open_slack_api
from bot.slack.directory import Organisation, SlackDirectory
from bot.store.engine import open_store

BASE = """\
version: 1
name: acme
owner: "#platform"
identity: role
clusters: {dev: {}}
roles: {viewer: {commands: [reads]}}
grants: [{groups: [team], role: viewer, clusters: ["*"], namespaces: ["*"]}]
"""
BY_GROUP = f"{BASE}members: slack\ngroups: {{team: {DEVELOPERS.id}}}\n"
BY_WORKSPACE = f"{BASE}members: slack\ngroups: {{team: workspace}}\n"
BY_ADDRESS = f"{BASE}email-domains: [acme.example]\ngroups: {{team: [{ALICE.email}, kim@acme.example]}}\n"
ORGANISATION = Organisation(TEAM, "E01ACME")

Start: TypeAlias = Callable[[str], SlackDirectory]


@pytest.fixture
def hour() -> FakeClock:
    return FakeClock()


@pytest.fixture
async def api(slack: SlackRig) -> AsyncIterator[SlackApi]:
    slack.installation.scopes |= {"users:read.email"}
    async with open_slack_api(BOT_TOKEN, time_limit=timedelta(seconds=10), base_url=slack.api_url) as slack_api:
        yield slack_api


@pytest.fixture
def database(tmp_path: Path) -> str:
    return f"sqlite:///{tmp_path}/steersman.db"


@pytest.fixture
async def pins(database: str, hour: FakeClock) -> AsyncIterator[Pins]:
    async with open_store(database, owner="test", lease=timedelta(seconds=6), outbox=False, clock=hour) as store:
        yield Pins(store.ledger, hour)


@pytest.fixture
def start(api: SlackApi, pins: Pins, hour: FakeClock) -> Start:
    """Each call is another process with the same database."""
    return lambda text: SlackDirectory(api, PolicyDirectory(load_text(text), pins), ORGANISATION, hour)


async def test_joining_counts_at_once_and_leaving_within_seconds(
    slack: SlackRig, start: Start, hour: FakeClock
) -> None:
    directory = start(BY_GROUP)
    with pytest.raises(Forbidden, match="@eve is in no Slack group") as refusal:
        await directory.get_person(EVE.id)
    assert "#platform" in refusal.value.hint

    slack.installation.change(replace(DEVELOPERS, users=(EVE.id,)))
    assert str(await directory.get_identity(await directory.get_person(EVE.id), "dev")) == "steersman:viewer"

    slack.installation.change(DEVELOPERS)
    hour.at += timedelta(seconds=10)
    with pytest.raises(Forbidden, match="no Slack group"):
        await directory.get_person(EVE.id)


async def test_former_member_does_not_return_from_the_cache_after_a_decision(slack: SlackRig, start: Start) -> None:
    directory = start(BY_GROUP)
    await directory.get_person(ALICE.id)
    slack.installation.change(replace(DEVELOPERS, users=(CAROL.id,)))
    await directory.get_decider(CAROL.id)

    with pytest.raises(Forbidden):
        await directory.get_person(ALICE.id)


async def test_decider_is_judged_by_groups_that_were_read_after_the_click(slack: SlackRig, start: Start) -> None:
    directory = start(BY_GROUP)
    await directory.get_decider(ALICE.id)
    slack.installation.change(replace(DEVELOPERS, users=(CAROL.id,)))

    with pytest.raises(Forbidden, match="no Slack group"):
        await directory.get_decider(ALICE.id)
    await directory.get_person(CAROL.id, fresh=True)
    assert len(slack.record.called("usergroups.list")) == 2, "the other people of a decision share its read"


async def test_slow_answer_about_groups_brings_no_former_member_back(
    api: SlackApi, hour: FakeClock, monkeypatch: pytest.MonkeyPatch
) -> None:
    asked, answered = asyncio.Event(), asyncio.Event()

    async def fetch_slowly_once(_: SlackApi) -> dict[str, frozenset[str]]:
        if asked.is_set():
            return {DEVELOPERS.id: frozenset({CAROL.id})}
        asked.set()
        await answered.wait()
        return {DEVELOPERS.id: frozenset({ALICE.id, CAROL.id})}

    monkeypatch.setattr("bot.slack.directory.fetch_user_groups", fetch_slowly_once)
    directory = SlackDirectory(api, PolicyDirectory(load_text(BY_GROUP)), ORGANISATION, hour)
    earlier = asyncio.create_task(directory.get_person(ALICE.id))
    await asked.wait()

    await directory.get_decider(CAROL.id)
    answered.set()

    with pytest.raises(Forbidden, match="no Slack group"):
        await earlier


@pytest.mark.parametrize(
    ("method", "task"), [("usergroups.list", "check the user groups"), ("users.info", "find out who you are")]
)
async def test_failure_of_slack_is_told_with_its_effect(slack: SlackRig, start: Start, method: str, task: str) -> None:
    slack.fault(method, Fault(status=500), times=9)

    with pytest.raises(Unavailable, match=f"I cannot {task} now: Slack does not answer") as failure:
        await start(BY_GROUP).get_person(ALICE.id)
    assert failure.value.hint == "Nothing was changed. Try again in a moment."


@pytest.mark.parametrize("cause", ["scope", "disabled"])
async def test_member_of_an_unreadable_group_is_told_so(slack: SlackRig, start: Start, cause: str) -> None:
    if cause == "scope":
        slack.installation.scopes -= {"usergroups:read"}
    else:
        slack.installation.change(replace(DEVELOPERS, enabled=False))

    with pytest.raises(Forbidden, match="I cannot see who is in the Slack group team, and @alice has no other role"):
        await start(BY_GROUP).get_person(ALICE.id)


async def test_refused_guest_is_named_but_never_like_a_listed_person(start: Start) -> None:
    directory = start(BY_GROUP + "people: {U02BOB: {name: sam, user: bob}}")

    for person, name in ((GUEST, GUEST.name), (SINGLE, f"sam.{SINGLE.id.lower()}"), (STRANGER, STRANGER.id)):
        with pytest.raises(Forbidden, match=f"from @{name}, who"):
            await directory.get_person(person.id)


async def test_doctor_says_that_guests_of_a_trusted_group_do_not_count(
    api: SlackApi, database: str, hour: FakeClock
) -> None:
    policy = load_text(BY_GROUP + "trusted-groups: [team]")

    [(_, text)] = [finding async for finding in check_people(api, ORGANISATION, policy, database, hour)]

    assert "Only full members are trusted" in text


@pytest.mark.parametrize("policy", [BY_GROUP, BY_WORKSPACE, BY_ADDRESS], ids=["group", "workspace", "address"])
async def test_outsiders_never_count_and_are_not_told_the_owner(
    slack: SlackRig, start: Start, pins: Pins, policy: str
) -> None:
    outsiders = [replace(person, email="kim@acme.example") for person in (GUEST, SINGLE, GONE, ROBOT, STRANGER)]
    slack.installation.change(*outsiders, replace(DEVELOPERS, users=(ALICE.id, *(person.id for person in outsiders))))
    directory = start(policy)
    await directory.get_person(ALICE.id)

    for person in outsiders:
        with pytest.raises(Forbidden, match="I cannot accept commands") as refusal:
            await directory.get_person(person.id)
        assert "#platform" not in refusal.value.hint
    assert await pins.read_id("kim@acme.example") == ""


async def test_workspace_needs_no_user_groups_and_leaves_out_sibling_workspaces(slack: SlackRig, start: Start) -> None:
    slack.installation.change(replace(BOB, team="T02SISTER", enterprise="E01ACME"))
    directory = start(BY_WORKSPACE)

    assert await directory.get_person(EVE.id) == Actor(EVE.id, "eve")
    with pytest.raises(Forbidden):
        await directory.get_person(BOB.id)
    assert not slack.record.called("usergroups.list")


async def test_person_listed_by_their_enterprise_id_is_no_second_person(slack: SlackRig, start: Start) -> None:
    slack.installation.change(replace(BOB, enterprise="E01ACME"))

    actor = await start(BY_WORKSPACE + "people: {W02BOB: {name: robert, user: robert}}").get_person(BOB.id)

    assert actor == Actor("W02BOB", "robert")


async def test_unlisted_person_cannot_have_the_name_of_a_listed_one(start: Start) -> None:
    directory = start(BY_WORKSPACE + "people: {U02BOB: {name: eve, user: bob}}")

    assert (await directory.get_person(EVE.id)).name == "eve.u04eve"


async def test_policy_without_the_new_keys_admits_no_member_of_its_group(slack: SlackRig, start: Start) -> None:
    directory = start(BY_GROUP.replace("members: slack", "people: {U03CAROL: {name: carol, user: carol}}"))

    assert (await directory.get_person(CAROL.id)).name == "carol"
    with pytest.raises(Forbidden, match="not in the policy yet"):
        await directory.get_person(ALICE.id)


async def test_strangers_do_not_use_up_the_rate_limit_of_groups(slack: SlackRig, start: Start) -> None:
    directory = start(BY_GROUP)
    for _ in range(30):
        with pytest.raises(Forbidden):
            await directory.get_person(EVE.id)

    assert len(slack.record.called("usergroups.list")) == 6


async def test_members_are_served_through_a_rate_limit_for_a_minute_only(
    slack: SlackRig, start: Start, hour: FakeClock
) -> None:
    directory = start(BY_GROUP)
    await directory.get_person(ALICE.id)
    slack.fault("usergroups.list", make_rate_limit_fault(1), times=9)
    hour.at += timedelta(seconds=30)

    assert (await directory.get_person(ALICE.id)).name == "alice"
    with pytest.raises(Unavailable):
        await directory.get_person(ALICE.id, fresh=True)
    hour.at += timedelta(seconds=30)
    with pytest.raises(Unavailable):
        await directory.get_person(ALICE.id)


@pytest.mark.parametrize(
    ("policy", "scope"), [(BY_GROUP, "usergroups:read"), (BY_ADDRESS, "users:read.email")], ids=["group", "address"]
)
async def test_missing_scope_admits_nobody_unlisted(slack: SlackRig, start: Start, policy: str, scope: str) -> None:
    slack.installation.scopes -= {scope}
    listed = "people: {U02BOB: {name: bob, user: bob}}"
    directory = start(policy + listed)

    assert (await directory.get_person(BOB.id)).name == "bob"
    with pytest.raises(Forbidden):
        await directory.get_person(ALICE.id)


async def test_address_counts_in_any_case(slack: SlackRig, start: Start, pins: Pins) -> None:
    slack.installation.change(replace(EVE, email="Kim@ACME.example"))

    assert await start(BY_ADDRESS).get_person(EVE.id) == Actor(EVE.id, "kim")
    assert await pins.read_id("kim@acme.example") == EVE.id


@pytest.mark.parametrize(
    "eve",
    [
        replace(EVE, email="kim@acme.example", email_confirmed=False),
        replace(EVE, email="\N{KELVIN SIGN}im@acme.example"),
        replace(EVE, email="kim+ops@acme.example"),
        replace(EVE, email="kim@acme.example.org"),
        replace(EVE, email=ALICE.email),
    ],
    ids=["unconfirmed", "kelvin", "tag", "domain", "shared"],
)
async def test_address_that_is_not_exact_confirmed_and_unique_does_not_count(
    slack: SlackRig, start: Start, pins: Pins, eve: Person
) -> None:
    slack.installation.change(eve)
    directory = start(BY_ADDRESS)

    with pytest.raises(Forbidden):
        await directory.get_person(EVE.id)
    await directory.get_person(ALICE.id)
    assert [await pins.read_id(address) for address in (ALICE.email, "kim@acme.example")] == [ALICE.id, ""]


@pytest.mark.parametrize("more", ["", "members: slack"])
async def test_changed_match_is_refused_after_a_restart_until_the_id_is_listed(
    slack: SlackRig, start: Start, more: str
) -> None:
    await start(BY_ADDRESS + more).get_person(ALICE.id)
    slack.installation.change(replace(ALICE, email="other@acme.example"), replace(EVE, email=ALICE.email))
    directory = start(BY_ADDRESS + more)

    with pytest.raises(Forbidden, match="which was another account's"):
        await directory.get_person(EVE.id)
    with pytest.raises(Forbidden, match="no longer has the address"):
        await directory.get_person(ALICE.id)
    by_id = BY_ADDRESS.replace(ALICE.email, EVE.id) + "people: {U04EVE: {name: alice, user: alice}}"
    assert await start(by_id).get_person(EVE.id) == Actor(EVE.id, "alice")


async def test_alert_can_notify_people_by_address_who_never_typed(api: SlackApi, pins: Pins, hour: FakeClock) -> None:
    people = PolicyDirectory(load_text(BY_ADDRESS), pins)

    await SlackDirectory(api, people, ORGANISATION, hour).pin_addresses()

    assert Actor(ALICE.id, "alice") in people.policy.build_group_mention("team").people


async def test_pins_written_at_once_agree(pins: Pins) -> None:
    ids = await asyncio.gather(*(pins.pin_address(ALICE.email, Actor(person.id, "alice")) for person in (ALICE, EVE)))

    assert ids[0] == ids[1] == await pins.read_id(ALICE.email)


async def test_address_of_a_listed_person_is_that_person(start: Start) -> None:
    directory = start(BY_ADDRESS + "people: {U09FIRST: {name: ali, user: ali, accounts: [U01ALICE]}}")

    actor = await directory.get_person(ALICE.id)

    assert (actor.id, str(await directory.get_identity(actor, "dev"))) == ("U09FIRST", "steersman:viewer")


async def test_address_is_not_pinned_while_slack_fails(slack: SlackRig, start: Start, pins: Pins) -> None:
    slack.fault("users.lookupByEmail", Fault(error="fatal_error"), times=9)

    with pytest.raises(Unavailable):
        await start(BY_ADDRESS).get_person(ALICE.id)
    assert await pins.read_id(ALICE.email) == ""


async def test_doctor_names_changed_and_unknown_addresses(
    slack: SlackRig, api: SlackApi, start: Start, database: str, hour: FakeClock
) -> None:
    await start(BY_ADDRESS).get_person(ALICE.id)
    slack.installation.change(replace(ALICE, deactivated=True), replace(EVE, email=ALICE.email))

    findings = [finding async for finding in check_people(api, ORGANISATION, load_text(BY_ADDRESS), database, hour)]

    changed, unknown = (text for is_right, text in findings if not is_right)
    assert f"pinned to {ALICE.id}, but now belongs to {EVE.id}" in changed
    assert "No active account in Slack has the address kim@acme.example" in unknown


async def test_doctor_names_missing_groups_and_gates_without_approvers(
    api: SlackApi, database: str, hour: FakeClock
) -> None:
    policy = load_text(
        BY_GROUP.replace("{team:", "{gone: S77GONE, team:")
        + "people: {U02BOB: {name: bob, user: bob}}\ngates: [{ask: {groups: [team]}, reason: Ask.}]"
    )

    findings = [finding async for finding in check_people(api, ORGANISATION, policy, database, hour)]

    assert (True, "team: Slack has 2 members in it.") in findings
    missing, gate = (text for is_right, text in findings if not is_right)
    assert "no user group S77GONE" in missing
    assert "too few approvers" in gate


@pytest.mark.parametrize("members", ["members: slack", ""])
@pytest.mark.parametrize("other", [GONE, GUEST, ROBOT, STRANGER], ids=lambda person: person.name)
@pytest.mark.parametrize("is_first", [True, False])
async def test_refused_account_lends_no_group_to_the_other_one(
    slack: SlackRig, start: Start, members: str, other: Person, is_first: bool
) -> None:
    slack.installation.change(replace(DEVELOPERS, users=(other.id,)))
    first, second = (other, EVE) if is_first else (EVE, other)
    people = f"people: {{{first.id}: {{name: kim, user: kim, accounts: [{second.id}]}}}}"
    directory = start(BY_GROUP.replace("members: slack", members) + people)

    identity = await directory.get_identity(await directory.get_person(EVE.id), "dev")

    assert "viewer" not in str(identity)
    with pytest.raises(Forbidden, match=f"the account {other.id} of @kim, which"):
        await directory.get_person(other.id)


async def test_second_account_lends_its_groups_only_while_it_is_active(slack: SlackRig, start: Start) -> None:
    directory = start(BY_GROUP + f"people: {{{EVE.id}: {{name: kim, user: kim, accounts: [{ALICE.id}]}}}}")

    for deactivated in (False, True, False):
        slack.installation.change(replace(ALICE, deactivated=deactivated))
        identity = await directory.get_identity(await directory.get_decider(EVE.id), "dev")
        assert ("viewer" in str(identity)) is not deactivated


async def test_doctor_names_a_deactivated_second_account(api: SlackApi, database: str, hour: FakeClock) -> None:
    policy = load_text(BY_GROUP + f"people: {{{EVE.id}: {{name: kim, user: kim, accounts: [{GONE.id}]}}}}")

    [fault] = [text async for is_right, text in check_people(api, ORGANISATION, policy, database, hour) if not is_right]

    assert f"the account {GONE.id} of @kim, which is deactivated" in fault


async def test_group_member_of_a_sibling_workspace_is_told_to_get_listed(slack: SlackRig, start: Start) -> None:
    slack.installation.change(replace(ALICE, team="T02SISTER", enterprise="E01ACME"))

    with pytest.raises(Forbidden, match="@alice, who belongs to another workspace") as refusal:
        await start(BY_GROUP).get_person(ALICE.id)
    assert "must be listed" in refusal.value.hint
    listed = start(BY_GROUP + f"people: {{{ALICE.id}: {{name: ali, user: ali}}}}")
    assert (await listed.get_person(ALICE.id)).name == "ali"


async def test_cure_for_a_changed_address_admits_the_person(slack: SlackRig, start: Start) -> None:
    await start(BY_ADDRESS).get_person(ALICE.id)
    slack.installation.change(replace(ALICE, email="other@acme.example"))
    with pytest.raises(Forbidden) as refused:
        await start(BY_ADDRESS).get_person(ALICE.id)
    entry, by_id = refused.value.hint.split("`")[-2], BY_ADDRESS.replace(ALICE.email, ALICE.id)

    with pytest.raises(BadPolicy, match="A member id needs an entry under `people`"):
        start(by_id)
    assert await start(f"{by_id}people: {{{entry}}}").get_person(ALICE.id) == Actor(ALICE.id, "alice")
