"""Refusals: the policy's names who may, the cluster's names the missing right, and nothing is changed."""

from collections.abc import AsyncIterator
from dataclasses import replace

import pytest
from rigs.bots.whole_bot import WholeBot, make_policy_with_grants, run_small_world, run_whole_bot, unbind_groups
from rigs.network.faulty_proxy import is_dry_run, is_mutating

from bot.core.ledger import ActionState
from bot.core.plan import Risk
from bot.core.policy.rules import ApprovalRule, Gate, Grant
from bot.demo.clusters import DemoClusters
from bot.demo.policy import build_demo_policy
from bot.demo.seed_people import DEPLOYER


@pytest.fixture
async def small_world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as world:
        yield world


def count_writes(whole_bot: WholeBot) -> int:
    return sum(sky.count(is_mutating) for sky in whole_bot.proxies.values())


async def list_record_kinds(whole_bot: WholeBot) -> list[str]:
    return [record.kind for record in await whole_bot.ledger.list_records()]


@pytest.mark.forbidden
async def test_cluster_refuses_a_right_that_only_the_policy_grants(small_world: DemoClusters) -> None:
    unbind_groups(small_world, DEPLOYER)
    async with run_whole_bot(
        small_world, policy=make_policy_with_grants(Grant(("carol",), "deployer", ("dev",)))
    ) as whole_bot:
        answer = await whole_bot.bot.says("deploy myapp v2", by="carol")

        assert answer.reply.headline == "The cluster refused: carol may not patch deployments myapp in dev/shop."
        assert "can grant it: patch deployments.apps in the namespace shop." in answer.text
        assert whole_bot.dev.count(is_dry_run) == 1  # the dry run asked, and nothing after it
        assert count_writes(whole_bot) == 0
        assert whole_bot.ledger.actions == ()


@pytest.mark.forbidden("patch deployments/scale")
async def test_right_revoked_between_preview_and_write_is_reported(small_world: DemoClusters) -> None:
    async with run_whole_bot(small_world) as whole_bot:
        await whole_bot.bot.says("scale myapp 0")
        unbind_groups(small_world, DEPLOYER)

        answer = await whole_bot.bot.clicks("Confirm")

        assert answer.reply.headline == (
            "Scale myapp from 3 to 0: @alice may no longer do this. "
            "alice may not patch deployments/scale myapp in dev/shop."
        )
        assert count_writes(whole_bot) == 0


@pytest.mark.forbidden("impersonate users")
async def test_refused_impersonation_names_the_role_that_lacks_the_right(small_world: DemoClusters) -> None:
    async with run_whole_bot(small_world, policy=make_policy_with_grants(Grant(("eve",), "viewer"))) as whole_bot:
        answer = await whole_bot.bot.says("pods", by="eve")

        assert answer.reply.headline.startswith("The cluster refused: dev does not let Steersman act as eve")
        assert "Steersman's own role there lacks: impersonate users" in answer.text


async def test_a_namespace_that_the_policy_denies_stays_closed_to_reads_and_writes(small_world: DemoClusters) -> None:
    base = build_demo_policy()
    policy = replace(base, grants=(Grant(("carol",), "sre", ("dev",), ("shop",)), Grant(("bob",), "sre")))
    async with run_whole_bot(small_world, policy=policy) as whole_bot:
        for line in ("pods -n payments", "deploy myapp v2 -n payments", "apps in payments", "get secrets -n payments"):
            answer = await whole_bot.bot.says(line, by="carol")

            assert "payments" in answer.reply.headline, line
            assert "may" in answer.reply.headline, line
            assert "\n" in answer.text, line
        assert "payments" not in [proxied_call.path.split("/")[-2] for proxied_call in whole_bot.dev.calls]
        assert count_writes(whole_bot) == 0


async def test_change_that_needs_approval_waits_and_writes_nothing(small_world: DemoClusters) -> None:
    gate = Gate(
        ("dev",), from_risk=Risk.CHANGE, approval_rule=ApprovalRule(("bob",)), reason="Shop is closed on Mondays."
    )
    async with run_whole_bot(small_world, policy=replace(build_demo_policy(), gates=(gate,))) as whole_bot:
        answer = await whole_bot.bot.says("deploy myapp v2")

        assert answer.reply.headline == "Deploy myapp v2 needs approval"
        assert "Waits for: @bob" in answer.text
        assert "Shop is closed on Mondays." in answer.text
        assert whole_bot.ledger.states == [ActionState.PENDING]
        assert await list_record_kinds(whole_bot) == ["ASKED"]
        assert count_writes(whole_bot) == 0


async def test_gate_added_while_a_confirmation_waited_applies(small_world: DemoClusters) -> None:
    async with run_whole_bot(small_world) as whole_bot:
        await whole_bot.bot.says("scale myapp 0")
        gate = Gate(from_risk=Risk.DANGER, approval_rule=ApprovalRule(("bob",)), reason="It is Monday.")
        whole_bot.people.set_policy(replace(build_demo_policy(), gates=(gate,)))

        answer = await whole_bot.bot.clicks("Confirm")

        expected_text = "Scale myapp from 3 to 0: your confirmation is no longer enough: it needs @bob now."
        assert answer.reply.headline == expected_text
        assert "Nothing was written." in answer.text
        assert whole_bot.ledger.states == [ActionState.REFUSED]
        assert await list_record_kinds(whole_bot) == ["REFUSED"]
        assert count_writes(whole_bot) == 0


async def test_person_without_a_role_learns_who_has_one(small_world: DemoClusters) -> None:
    async with run_whole_bot(small_world) as whole_bot:
        answer = await whole_bot.bot.says("deploy myapp v2", by="carol")

        assert answer.reply.headline == "You may not `deploy` in dev/shop."
        assert "The role deployer or sre may: ask @alice or @bob." in answer.text
        assert [(record.kind, record.line) for record in await whole_bot.ledger.list_records()] == [
            ("DENIED", "deploy myapp v2")
        ]
        assert count_writes(whole_bot) == 0
