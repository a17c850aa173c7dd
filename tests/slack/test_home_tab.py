"""The Home tab as Slack received it: the person's rights, pending approvals, and running changes."""

from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Final

import pytest
from rigs.slack.block_kit import iter_texts
from rigs.slack.faults import Fault
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, BOT_TOKEN, EVE, GUEST, TEAM

import commands
from bot.core.command import CommandRegistry
from bot.core.ledger import ActionRecord, ActionState, AuditRecord
from bot.core.people import Actor
from bot.core.plan import Place, Risk
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ApprovalRule, ClusterRule, Environment, Gate, Grant, Person, Role
from bot.runtime.wiring import SystemClock
from bot.slack.api_client import open_slack_api
from bot.slack.directory import Organisation, SlackDirectory
from bot.slack.home_tab import HomeTab
from bot.store.engine import Store, open_store

PROD: Final = Place("prod", "shop")
POLICY: Final = Policy(
    "acme",
    (ClusterRule("prod", Environment.PRODUCTION),),
    tuple(Person(person.id, person.name, person.name) for person in (ALICE, BOB, EVE, GUEST)),
    (Role("deployer", ("deploy", "scale")),),
    (Grant((ALICE.id, BOB.id), "deployer"),),
    (Gate(approval_rule=ApprovalRule((BOB.id,)), reason="It is production."),),
)


@pytest.fixture
async def store(tmp_path: Path) -> AsyncIterator[Store]:
    lease = timedelta(seconds=15)
    address = f"sqlite:///{tmp_path}/home.db"
    async with open_store(address, owner="me", lease=lease, outbox=True, clock=SystemClock()) as store:
        yield store


@pytest.fixture
def policy() -> Policy:
    return POLICY


@pytest.fixture
async def home(slack: SlackRig, store: Store, policy: Policy) -> AsyncIterator[HomeTab]:
    clock = SystemClock()
    async with open_slack_api(BOT_TOKEN, time_limit=timedelta(seconds=2), base_url=slack.api_url) as line:
        directory = SlackDirectory(line, PolicyDirectory(policy), Organisation(TEAM), clock)
        yield HomeTab(line, directory, store.ledger, lambda: policy, CommandRegistry.of(commands), clock, "/k8s")


def make_deploy_action(action: str, state: ActionState) -> ActionRecord:
    now, alice = SystemClock().now(), Actor(ALICE.id, ALICE.name)
    return ActionRecord(
        action,
        f"deploy myapp v2 --reason {action}",
        "deploy",
        alice,
        PROD,
        state,
        now,
        summary=f"Deploy myapp v2 ({action})",
        risk=Risk.CHANGE,
        names=("myapp",),
        approvers="@bob",
        expires=now + timedelta(minutes=30),
    )


def make_started_record(action: ActionRecord) -> AuditRecord:
    return AuditRecord(action.created, "STARTED", action.id, action.actor, "alice", action.line, PROD)


async def read_home(slack: SlackRig, home: HomeTab, person: str) -> str:
    """What this person reads on their Home."""
    await home.publish(person)
    view = await slack.until(lambda: slack.record.homes.get(person))
    return "\n".join(iter_texts(view["blocks"]))


async def test_home_tab_lists_the_users_rights(slack: SlackRig, home: HomeTab) -> None:
    words = await read_home(slack, home, ALICE.id)

    assert words.startswith("white_check_mark\n \nNothing waits for your approval.")
    assert "prod\n  changes need approval" in words
    assert "deploy <app> <version>" in words
    assert "undo <app>" not in words


async def test_home_tab_tells_a_user_without_rights(slack: SlackRig, home: HomeTab) -> None:
    assert "You hold no role yet" in await read_home(slack, home, EVE.id)


async def test_pending_approvals_are_shown_with_their_buttons(slack: SlackRig, home: HomeTab, store: Store) -> None:
    await store.ledger.add_action(make_deploy_action("a1", ActionState.PENDING))

    words = await read_home(slack, home, BOB.id)

    assert "Deploy myapp v2 (a1)" in words
    buttons = [
        element
        for block in slack.record.homes[BOB.id]["blocks"]
        if block["type"] == "actions"
        for element in block["elements"]
    ]
    assert [button["text"]["text"] for button in buttons][:3] == ["Approve", "Deny", "Release"]
    assert (await store.ledger.get_button(buttons[0]["value"])).line == "approve a1"


async def test_approvals_pending_for_others_are_not_shown(slack: SlackRig, home: HomeTab, store: Store) -> None:
    await store.ledger.add_action(make_deploy_action("a1", ActionState.PENDING))

    assert "Nothing waits for your approval" in await read_home(slack, home, ALICE.id)


async def test_home_tab_fits_slacks_limits_with_many_approvals(slack: SlackRig, home: HomeTab, store: Store) -> None:
    for number in range(30):
        await store.ledger.add_action(make_deploy_action(f"a{number:02}", ActionState.PENDING))

    words = await read_home(slack, home, BOB.id)

    assert "25 more wait for your approval" in words
    assert "approvals a07" in words


async def test_running_change_is_shown_until_it_ends(slack: SlackRig, home: HomeTab, store: Store) -> None:
    action = make_deploy_action("a1", ActionState.EXECUTING)
    entered = await store.ledger.add_action(action, make_started_record(action))
    assert "deploy myapp v2 --reason a1" in await read_home(slack, home, BOB.id)
    assert "Nothing is under way" in await read_home(slack, home, EVE.id)

    await store.ledger.advance_action(entered, ActionState.DONE, replace(make_started_record(action), kind="DONE"))

    assert "Nothing is under way" in await read_home(slack, home, BOB.id)


async def test_refused_user_sees_the_reason(slack: SlackRig, home: HomeTab) -> None:
    assert "is a guest" in await read_home(slack, home, GUEST.id)


async def test_failed_user_lookup_is_reported(slack: SlackRig, home: HomeTab) -> None:
    slack.fault("users.info", Fault(status=503), times=9)

    assert "Slack" in await read_home(slack, home, ALICE.id)


async def test_changes_under_way_are_shown_only_where_one_may_read(
    slack: SlackRig, home: HomeTab, store: Store
) -> None:
    action = make_deploy_action("a1", ActionState.EXECUTING)
    await store.ledger.add_action(action, make_started_record(action))

    assert "--reason a1" in await read_home(slack, home, BOB.id)
    assert "Nothing is under way where you may read." in await read_home(slack, home, EVE.id)


async def test_home_tab_without_waiting_work_fits_a_phone(slack: SlackRig, home: HomeTab) -> None:
    await home.publish(ALICE.id)

    view = slack.record.homes[ALICE.id]
    texts = [block for block in view["blocks"] if block["type"] == "rich_text"]
    assert len(texts) + sum(text.count("\n") for text in iter_texts(texts)) <= 20
    assert "Release" in iter_texts(view["blocks"])


@pytest.mark.parametrize(
    ("policy", "terms"),
    [
        (replace(POLICY, gates=gates, grants=(Grant((ALICE.id,), "deployer", namespaces=namespaces),)), terms)
        for gates, namespaces, terms in [
            ((), ("*",), "changes run at once"),
            ((Gate(from_risk=Risk.DANGER),), ("*",), "some changes need confirmation"),
            ((Gate(from_risk=Risk.DANGER),), ("team-*",), "some changes need confirmation"),
            ((Gate(apps=("payments",)),), ("*",), "some changes need confirmation"),
            ((Gate(namespaces=("payments",)),), ("*",), "some changes need confirmation"),
            ((Gate(namespaces=("payments",)),), ("payments",), "changes need confirmation"),
            ((Gate(namespaces=("payments",)),), ("shop",), "changes run at once"),
            ((Gate(exempt=(ALICE.id,)),), ("*",), "changes run at once"),
            ((Gate(), replace(POLICY.gates[0], commands=("scale",))), ("*",), "changes need approval or confirmation"),
        ]
    ],
)
async def test_terms_of_a_cluster_hold_for_every_change(slack: SlackRig, home: HomeTab, terms: str) -> None:
    assert f"prod\n  {terms}" in await read_home(slack, home, ALICE.id)


async def test_own_waiting_requests_are_shown_in_a_few_lines(slack: SlackRig, home: HomeTab, store: Store) -> None:
    await store.ledger.add_action(make_deploy_action("a0", ActionState.PENDING))
    words = await read_home(slack, home, ALICE.id)
    assert "Your request waits for approval:" in words
    assert "Deploy myapp v2 (a0) in prod/shop" in words
    assert "Nothing is under way" not in words
    assert "Your request" not in await read_home(slack, home, BOB.id)

    for number in range(1, 9):
        await store.ledger.add_action(make_deploy_action(f"a{number}", ActionState.PENDING))

    words = await read_home(slack, home, ALICE.id)
    assert "Your 9 requests wait" in words
    assert "and 6 more" in words
    assert words.count("Deploy myapp v2") == 3
