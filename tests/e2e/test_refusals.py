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
async def small() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as world:
        yield world


def writes(whole: WholeBot) -> int:
    return sum(sky.count(is_mutating) for sky in whole.proxies.values())


async def kinds(whole: WholeBot) -> list[str]:
    return [record.kind for record in await whole.ledger.list_records()]


@pytest.mark.forbidden
async def test_cluster_refuses_a_right_that_only_the_policy_grants(small: DemoClusters) -> None:
    unbind_groups(small, DEPLOYER)
    async with run_whole_bot(small, policy=make_policy_with_grants(Grant(("carol",), "deployer", ("dev",)))) as whole:
        answer = await whole.bot.says("deploy myapp v2", by="carol")

        assert answer.reply.headline == "The cluster refused: carol may not patch deployments myapp in dev/shop."
        assert "can grant it: patch deployments.apps in the namespace shop." in answer.text
        assert whole.dev.count(is_dry_run) == 1  # the dry run asked, and nothing after it
        assert writes(whole) == 0
        assert whole.ledger.actions == ()


@pytest.mark.forbidden("patch deployments/scale")
async def test_right_revoked_between_preview_and_write_is_reported(small: DemoClusters) -> None:
    async with run_whole_bot(small) as whole:
        await whole.bot.says("scale myapp 0")
        unbind_groups(small, DEPLOYER)

        answer = await whole.bot.clicks("Confirm")

        assert answer.reply.headline == (
            "Scale myapp from 3 to 0: @alice may no longer do this. "
            "alice may not patch deployments/scale myapp in dev/shop."
        )
        assert writes(whole) == 0


@pytest.mark.forbidden("impersonate users")
async def test_refused_impersonation_names_the_role_that_lacks_the_right(small: DemoClusters) -> None:
    async with run_whole_bot(small, policy=make_policy_with_grants(Grant(("eve",), "viewer"))) as whole:
        answer = await whole.bot.says("pods", by="eve")

        assert answer.reply.headline.startswith("The cluster refused: dev does not let Steersman act as eve")
        assert "Steersman's own role there lacks: impersonate users" in answer.text


async def test_a_namespace_that_the_policy_denies_stays_closed_to_reads_and_writes(small: DemoClusters) -> None:
    base = build_demo_policy()
    policy = replace(base, grants=(Grant(("carol",), "sre", ("dev",), ("shop",)), Grant(("bob",), "sre")))
    async with run_whole_bot(small, policy=policy) as whole:
        for line in ("pods -n payments", "deploy myapp v2 -n payments", "apps in payments", "get secrets -n payments"):
            answer = await whole.bot.says(line, by="carol")

            assert "payments" in answer.reply.headline, line
            assert "may" in answer.reply.headline, line
            assert "\n" in answer.text, line
        assert "payments" not in [proxied_call.path.split("/")[-2] for proxied_call in whole.dev.calls]
        assert writes(whole) == 0


async def test_change_that_needs_approval_waits_and_writes_nothing(small: DemoClusters) -> None:
    gate = Gate(
        ("dev",), from_risk=Risk.CHANGE, approval_rule=ApprovalRule(("bob",)), reason="Shop is closed on Mondays."
    )
    async with run_whole_bot(small, policy=replace(build_demo_policy(), gates=(gate,))) as whole:
        answer = await whole.bot.says("deploy myapp v2")

        assert answer.reply.headline == "Deploy myapp v2 needs approval"
        assert "Waits for: @bob" in answer.text
        assert "Shop is closed on Mondays." in answer.text
        assert whole.ledger.states == [ActionState.PENDING]
        assert await kinds(whole) == ["ASKED"]
        assert writes(whole) == 0


async def test_gate_added_while_a_confirmation_waited_applies(small: DemoClusters) -> None:
    async with run_whole_bot(small) as whole:
        await whole.bot.says("scale myapp 0")
        gate = Gate(from_risk=Risk.DANGER, approval_rule=ApprovalRule(("bob",)), reason="It is Monday.")
        whole.people.set_policy(replace(build_demo_policy(), gates=(gate,)))

        answer = await whole.bot.clicks("Confirm")

        told = "Scale myapp from 3 to 0: your confirmation is no longer enough: it needs @bob now."
        assert answer.reply.headline == told
        assert "Nothing was written." in answer.text
        assert whole.ledger.states == [ActionState.REFUSED]
        assert await kinds(whole) == ["REFUSED"]
        assert writes(whole) == 0


async def test_person_without_a_role_learns_who_has_one(small: DemoClusters) -> None:
    async with run_whole_bot(small) as whole:
        answer = await whole.bot.says("deploy myapp v2", by="carol")

        assert answer.reply.headline == "You may not `deploy` in dev/shop."
        assert "The role deployer or sre may: ask @alice or @bob." in answer.text
        assert [(record.kind, record.line) for record in await whole.ledger.list_records()] == [
            ("DENIED", "deploy myapp v2")
        ]
        assert writes(whole) == 0
