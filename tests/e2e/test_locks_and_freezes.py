"""Locks and freezes in the pipeline: who is blocked, who is not, and what they are told."""

from collections.abc import AsyncIterator
from dataclasses import replace

import pytest
from rigs.bots.whole_bot import WholeBot, make_deployment, run_small_world, run_whole_bot

from bot.core.ledger import ActionState
from bot.core.plan import Risk
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Gate
from bot.demo import admission
from bot.demo.policy import build_demo_policy


@pytest.fixture
async def whole_bot() -> AsyncIterator[WholeBot]:
    """alice and bob change dev; in prod alice needs bob; both may break the glass."""
    asks = Gate(clusters=("prod",), commands=("deploy", "scale"), approval_rule=ApprovalRule(("bob",)), exempt=("bob",))
    policy = replace(build_demo_policy(), gates=(asks,), break_glass=(BreakGlassRule(("alice", "bob")),))
    async with (
        run_small_world("myapp", "search", replicas=1) as world,
        run_whole_bot(world, policy=policy) as whole_bot,
    ):
        yield whole_bot


async def send_line(whole_bot: WholeBot, text: str, by: str = "alice") -> str:
    return (await whole_bot.bot.says(text, by=by)).all_text


async def click_button(whole_bot: WholeBot, label: str, by: str) -> str:
    return (await whole_bot.bot.clicks(label, by=by)).all_text


def get_image(whole_bot: WholeBot, app: str = "myapp", cluster: str = "dev") -> str:
    deployment = whole_bot.world.clusters[cluster].store.get("deployments.apps", "shop", app)
    return str(deployment["spec"]["template"]["spec"]["containers"][0]["image"])


async def test_lock_refusal_names_owner_expiry_reason_and_who_can_unlock(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "lock myapp --reason 'database migration'")

    reply_text = await send_line(whole_bot, "deploy myapp v2", by="bob")

    assert "myapp in dev/shop is locked by @alice until " in reply_text
    assert "UTC: database migration." in reply_text
    assert "Nothing was changed." in reply_text
    assert "@alice" in reply_text.partition("Nothing was changed.")[2]
    assert whole_bot.ledger.last.state is ActionState.REFUSED
    assert get_image(whole_bot) == "myapp:v1"


async def test_a_lock_stops_neither_its_owner_nor_the_change_of_another_app(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "lock myapp --reason 'database migration'")

    assert "rolled out" in await send_line(whole_bot, "deploy myapp v2")
    assert "rolled out" in await send_line(whole_bot, "deploy search v2", by="bob")
    assert (get_image(whole_bot), get_image(whole_bot, "search")) == ("myapp:v2", "search:v2")


async def test_a_lock_of_the_namespace_stops_every_app_in_it(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "lock in shop --reason 'moving house'")

    for line in ("deploy myapp v2", "scale search 2", "restart search", "undo myapp", "rollout pause myapp"):
        reply_text = await send_line(whole_bot, line, by="bob")
        assert (
            "dev/shop is locked by @alice" in reply_text
            or "Nothing to undo" in reply_text
            or "no rollout history" in reply_text
        ), line
    assert (get_image(whole_bot), get_image(whole_bot, "search")) == ("myapp:v1", "search:v1")


async def test_an_unlocked_app_is_free_for_everybody(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "lock myapp --reason 'database migration'")
    await send_line(whole_bot, "unlock myapp")

    assert "rolled out" in await send_line(whole_bot, "deploy myapp v2", by="bob")


async def test_blocked_person_queues_and_deploys_after_getting_the_lock(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "lock myapp --reason 'database migration'")
    await send_line(whole_bot, "lock myapp --queue --reason hotfix", by="bob")
    assert "locked by @alice" in await send_line(whole_bot, "deploy myapp v2", by="bob")

    unlock_text = await send_line(whole_bot, "unlock myapp")

    assert "@bob you are next" in unlock_text
    assert "rolled out" in await send_line(whole_bot, "deploy myapp v2", by="bob")
    assert "locked by @bob" in await send_line(whole_bot, "deploy myapp v1")


async def test_a_freeze_stops_everybody_its_own_author_too_until_it_is_lifted(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "freeze -A --for 2h --reason 'the sale'")

    mine, theirs = await send_line(whole_bot, "deploy myapp v2"), await send_line(whole_bot, "scale search 2", by="bob")

    for reply_text in (mine, theirs):
        assert "dev is frozen by @alice until " in reply_text
        assert ": the sale." in reply_text
    await click_button(whole_bot, "Undo", by="alice")
    assert "rolled out" in await send_line(whole_bot, "deploy myapp v2")


async def test_a_freeze_says_nothing_about_another_cluster_or_a_time_to_come(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "freeze -A on prod --for 2h --reason 'the sale'", by="bob")
    await send_line(whole_bot, "freeze --from 2099-12-24T12:00 --until 2099-12-27T08:00 --reason holidays")

    assert "rolled out" in await send_line(whole_bot, "deploy myapp v2")


async def test_reads_and_locks_work_during_a_freeze(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "freeze --for 2h --reason 'the sale'")

    assert "rolled out" in await send_line(whole_bot, "status myapp")
    assert "is yours until" in await send_line(whole_bot, "lock myapp --reason 'after the sale'")


async def test_locked_change_asks_no_approver(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "lock myapp on prod --reason 'hands off'", by="bob")

    reply_text = await send_line(whole_bot, "deploy myapp v2 to prod")

    assert "myapp in prod/shop is locked by @bob" in reply_text
    assert whole_bot.ledger.last.state is ActionState.REFUSED


async def test_change_locked_while_awaiting_approval_runs_only_after_unlock(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "deploy myapp v2 to prod")
    await send_line(whole_bot, "lock myapp on prod --reason 'hands off'", by="bob")

    refused = await click_button(whole_bot, "Approve", by="bob")

    assert "myapp in prod/shop is locked by @bob" in refused
    assert get_image(whole_bot, cluster="prod") == "myapp:v1"
    await send_line(whole_bot, "unlock myapp on prod", by="bob")
    assert "rolled out" in await click_button(whole_bot, "Approve", by="bob")
    assert get_image(whole_bot, cluster="prod") == "myapp:v2"


async def test_emergency_override_passes_a_lock_and_is_announced_and_audited(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "lock myapp --reason 'load test'", by="bob")

    reply_text = await send_line(whole_bot, "deploy myapp v2 --break-glass 'customers are down'")

    assert "BREAK-GLASS by @alice" in reply_text
    assert "is locked by @bob" in reply_text
    assert "@bob please look at this afterwards" in reply_text
    assert get_image(whole_bot) == "myapp:v2"
    assert "BREAK-GLASS" in [line.kind for line in await whole_bot.ledger.list_records()]


async def test_lock_and_unlock_are_audited_with_person_and_reason(whole_bot: WholeBot) -> None:
    await send_line(whole_bot, "lock myapp --reason 'database migration'")
    await send_line(whole_bot, "unlock myapp --reason 'she went home'", by="bob")

    records = await whole_bot.ledger.list_records()

    assert [(line.kind, line.actor.name, line.line) for line in records if line.kind == "STARTED"] == [
        ("STARTED", "alice", 'lock myapp --reason "database migration" --cluster dev -n shop'),
        ("STARTED", "bob", 'unlock myapp --reason "she went home" --cluster dev -n shop'),
    ]
    assert '+ owner: "@alice"' in records[0].diff
    assert '- owner: "@alice"' in records[2].diff


async def test_gate_and_lock_apply_under_every_name_of_an_app() -> None:
    """As charts have it: a release, the app in it, and what that is part of."""
    gate = Gate(
        apps=("payments",),
        from_risk=Risk.CHANGE,
        approval_rule=ApprovalRule(("bob",)),
        reason="It is where the money is.",
    )
    chart = make_deployment("rel-payments", 1)
    chart["metadata"]["labels"] |= {"app.kubernetes.io/name": "payments", "app.kubernetes.io/part-of": "store"}
    async with (
        run_small_world() as world,
        run_whole_bot(world, policy=replace(build_demo_policy(), gates=(gate,))) as whole_bot,
    ):
        admission.create(world.clusters["dev"].store, "deployments.apps", chart)

        for name in ("deploy/rel-payments", "payments", "store"):
            assert "needs approval" in await send_line(whole_bot, f"deploy {name} v2")
        await send_line(whole_bot, "lock payments --reason audit", by="bob")
        assert "is locked by @bob" in await send_line(whole_bot, "restart deploy/rel-payments")
