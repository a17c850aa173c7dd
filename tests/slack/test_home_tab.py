"""The Home tab as Slack received it: the person's rights, pending approvals, and running changes."""

from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Final

import pytest
from rigs.slack.block_kit import texts
from rigs.slack.faults import Fault
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, BOT_TOKEN, EVE, GUEST, TEAM

import commands
from bot.app import SystemClock
from bot.core.command import CommandRegistry
from bot.core.ledger import ActionRecord, Record, State
from bot.core.people import Actor
from bot.core.plan import Place, Risk
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ClusterRule, Consent, Environment, Gate, Grant, Person, Role
from bot.slack.api_client import web
from bot.slack.directory import Organisation, SlackDirectory
from bot.slack.home_tab import HomeTab
from bot.store.engine import Store, open_store

PROD: Final = Place("prod", "shop")
POLICY: Final = Policy(
    "acme",
    (ClusterRule("prod", Environment.PRODUCTION),),
    tuple(Person(one.id, one.name, one.name) for one in (ALICE, BOB, EVE, GUEST)),
    (Role("deployer", ("deploy", "scale")),),
    (Grant((ALICE.id, BOB.id), "deployer"),),
    (Gate(consent=Consent((BOB.id,)), reason="It is production."),),
)


@pytest.fixture
async def store(tmp_path: Path) -> AsyncIterator[Store]:
    lease = timedelta(seconds=15)
    address = f"sqlite:///{tmp_path}/home.db"
    async with open_store(address, owner="me", lease=lease, outbox=True, clock=SystemClock()) as store:
        yield store


@pytest.fixture
async def home(slack: SlackRig, store: Store) -> AsyncIterator[HomeTab]:
    clock = SystemClock()
    async with web(BOT_TOKEN, within=timedelta(seconds=2), base_url=slack.api_url) as line:
        directory = SlackDirectory(line, PolicyDirectory(POLICY), Organisation(TEAM), clock)
        yield HomeTab(line, directory, store.ledger, lambda: POLICY, CommandRegistry.of(commands), clock, "/k8s")


def deploy(action: str, state: State) -> ActionRecord:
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


def started(action: ActionRecord) -> Record:
    return Record(action.created, "STARTED", action.id, action.actor, "alice", action.line, PROD)


async def opened(slack: SlackRig, home: HomeTab, person: str) -> str:
    """What this person reads on their Home."""
    await home.publish(person)
    view = await slack.until(lambda: slack.record.homes.get(person))
    return "\n".join(texts(view["blocks"]))


async def test_it_says_what_one_may_do(slack: SlackRig, home: HomeTab) -> None:
    words = await opened(slack, home, ALICE.id)

    assert words.startswith("white_check_mark\n \nNothing waits for your approval.")
    assert "prod (production)\n  with approval or confirmation: deploy, scale" in words
    assert "/k8s help" in words


async def test_it_says_so_to_whoever_may_do_nothing(slack: SlackRig, home: HomeTab) -> None:
    assert "You hold no role yet" in await opened(slack, home, EVE.id)


async def test_what_waits_for_ones_word_stands_there_with_its_buttons(
    slack: SlackRig, home: HomeTab, store: Store
) -> None:
    await store.ledger.begin(deploy("a1", State.PENDING))

    words = await opened(slack, home, BOB.id)

    assert "Deploy myapp v2 (a1)" in words
    buttons = [
        element
        for block in slack.record.homes[BOB.id]["blocks"]
        if block["type"] == "actions"
        for element in block["elements"]
    ]
    assert [button["text"]["text"] for button in buttons] == ["Approve", "Deny"]
    assert (await store.ledger.button(buttons[0]["value"])).line == "approve a1"


async def test_what_waits_for_others_does_not(slack: SlackRig, home: HomeTab, store: Store) -> None:
    await store.ledger.begin(deploy("a1", State.PENDING))

    assert "Nothing waits for your approval" in await opened(slack, home, ALICE.id)


async def test_however_much_waits_the_page_is_one_that_slack_takes(
    slack: SlackRig, home: HomeTab, store: Store
) -> None:
    for number in range(30):
        await store.ledger.begin(deploy(f"a{number:02}", State.PENDING))

    words = await opened(slack, home, BOB.id)

    assert "25 more wait for your approval" in words
    assert "approvals a07" in words


async def test_what_is_under_way_stands_there_until_it_ends(slack: SlackRig, home: HomeTab, store: Store) -> None:
    action = deploy("a1", State.EXECUTING)
    entered = await store.ledger.begin(action, started(action))
    assert "deploy myapp v2 --reason a1" in await opened(slack, home, BOB.id)
    assert "Nothing is under way" in await opened(slack, home, EVE.id)

    await store.ledger.advance(entered, State.DONE, replace(started(action), kind="DONE"))

    assert "Nothing is under way" in await opened(slack, home, BOB.id)


async def test_whoever_is_refused_reads_why(slack: SlackRig, home: HomeTab) -> None:
    assert "is a guest" in await opened(slack, home, GUEST.id)


async def test_when_slack_does_not_say_who_one_is_that_is_said(slack: SlackRig, home: HomeTab) -> None:
    slack.fault("users.info", Fault(status=503), times=9)

    assert "Slack" in await opened(slack, home, ALICE.id)


async def test_changes_under_way_are_shown_only_where_one_may_read(
    slack: SlackRig, home: HomeTab, store: Store
) -> None:
    action = deploy("a1", State.EXECUTING)
    await store.ledger.begin(action, started(action))

    assert "--reason a1" in await opened(slack, home, BOB.id)
    assert "Nothing is under way where you may read." in await opened(slack, home, EVE.id)
