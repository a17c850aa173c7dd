"""All commands agree on what was requested, what was decided and what was carried out."""

from collections.abc import AsyncIterator
from dataclasses import replace

import pytest
from rigs.bots.chat import Answer, Bot
from rigs.bots.whole_bot import run_small_world, run_whole_bot

from bot.core.plan import Risk
from bot.core.policy.rules import ApprovalRule, Gate
from bot.core.reply import Table
from bot.demo.policy import build_demo_policy

GATE = Gate(
    commands=("deploy",), from_risk=Risk.CHANGE, approval_rule=ApprovalRule(("alice", "bob"), undo_alone=("bob",))
)


@pytest.fixture
async def gated_bot() -> AsyncIterator[Bot]:
    """The bot where alice and bob approve each other's deploys."""
    async with (
        run_small_world("myapp") as world,
        run_whole_bot(world, policy=replace(build_demo_policy(), gates=(GATE,))) as whole_bot,
    ):
        yield whole_bot.bot


def list_rows(answer: Answer) -> list[tuple[str, ...]]:
    return [row[1:] for part in answer.reply.parts if isinstance(part, Table) for row in part.rows]


async def test_the_audit_of_a_person_shows_requests_and_decisions_each_with_its_outcome(gated_bot: Bot) -> None:
    await gated_bot.says("deploy myapp v2")
    await gated_bot.clicks("Approve", by="bob")
    await gated_bot.says("deploy myapp v3")
    await gated_bot.clicks("Deny", by="bob", filled="not today")

    alice = list_rows(await gated_bot.says("audit @alice"))
    bob = list_rows(await gated_bot.says("audit @bob"))

    assert [row[:2] for row in alice] == [("@alice", "deploy myapp v3"), ("@alice", "deploy myapp v2")]
    assert alice[0][3] == "denied by @bob: not today"
    assert alice[1][3].startswith("done: myapp v2 rolled out")
    assert alice[1][3].endswith("approved by @bob")
    assert [row[:2] for row in bob] == [
        ("@bob", "denied @alice's deploy myapp v3"),
        ("@bob", "approved @alice's deploy myapp v2"),
    ]
    assert [row[3] for row in bob] == [row[3] for row in alice]


async def test_the_last_change_is_the_one_that_ran_last(gated_bot: Bot) -> None:
    await gated_bot.says("deploy myapp v2")
    await gated_bot.says("restart myapp", by="bob")
    await gated_bot.clicks("Approve", by="bob")

    card, why = await gated_bot.says("myapp"), await gated_bot.says("why myapp")

    assert "by @alice: Deploy myapp v2" in card.text
    assert why.reply.headline.startswith("@alice changed deploy/myapp last")
    assert "approved by @bob" in why.reply.headline


async def test_denied_or_cancelled_requests_changed_nothing(gated_bot: Bot) -> None:
    await gated_bot.says("deploy myapp v2")
    await gated_bot.clicks("Deny", by="bob", filled="not today")
    await gated_bot.says("deploy myapp v3")
    await gated_bot.clicks("Cancel")

    card, why = await gated_bot.says("myapp"), await gated_bot.says("why myapp")

    assert "@alice" not in card.text
    assert "@alice" not in why.text


async def test_undone_stuck_deploy_is_shown_as_undone_everywhere(gated_bot: Bot) -> None:
    await gated_bot.says("deploy myapp v-bad")
    await gated_bot.clicks("Approve", by="bob")
    undone = await gated_bot.says("undo myapp", by="bob")
    expected_text = "myapp v-bad failed and was rolled back to v1 by @bob"

    why, audit = await gated_bot.says("why myapp"), await gated_bot.says("audit myapp")
    history = await gated_bot.says("history myapp")

    assert "runs v1 again" in undone.reply.headline
    assert expected_text in why.text
    assert expected_text in audit.text
    assert "rolled back by @bob" in history.text


async def test_the_same_deploy_requested_twice_is_one_request(gated_bot: Bot) -> None:
    first = await gated_bot.says("deploy myapp v2")
    again, bob = await gated_bot.says("deploy myapp v2"), await gated_bot.says("deploy myapp v2", by="bob")

    assert "You have requested this already." in again.text
    assert "@alice has requested this already." in bob.text
    assert {answer.reply.buttons()[0].line for answer in (first, again, bob)} == {first.reply.buttons()[0].line}


async def test_old_approval_does_not_redeploy_an_undone_change(gated_bot: Bot) -> None:
    await gated_bot.says("deploy myapp v2 --reason 'the cart'")
    old = gated_bot.button("Approve")
    await gated_bot.says("deploy myapp v2")
    await gated_bot.clicks("Approve", by="bob")
    await gated_bot.says("undo myapp", by="bob")

    late = await gated_bot.presses(old.id, by="bob")

    assert late.reply.headline == "Deploy myapp v2: @alice has made this change since it was requested."
    assert "v1" in (await gated_bot.says("myapp")).reply.headline
