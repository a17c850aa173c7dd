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
async def whole() -> AsyncIterator[WholeBot]:
    """alice and bob change dev; in prod alice needs bob; both may break the glass."""
    asks = Gate(clusters=("prod",), commands=("deploy", "scale"), approval_rule=ApprovalRule(("bob",)), exempt=("bob",))
    policy = replace(build_demo_policy(), gates=(asks,), break_glass=(BreakGlassRule(("alice", "bob")),))
    async with run_small_world("myapp", "search", replicas=1) as world, run_whole_bot(world, policy=policy) as whole:
        yield whole


async def says(whole: WholeBot, text: str, by: str = "alice") -> str:
    return (await whole.bot.says(text, by=by)).all_text


async def clicks(whole: WholeBot, label: str, by: str) -> str:
    return (await whole.bot.clicks(label, by=by)).all_text


def image(whole: WholeBot, app: str = "myapp", cluster: str = "dev") -> str:
    deployment = whole.world.clusters[cluster].store.get("deployments.apps", "shop", app)
    return str(deployment["spec"]["template"]["spec"]["containers"][0]["image"])


async def test_lock_refusal_names_owner_expiry_reason_and_who_can_unlock(whole: WholeBot) -> None:
    await says(whole, "lock myapp --reason 'database migration'")

    said = await says(whole, "deploy myapp v2", by="bob")

    assert "myapp in dev/shop is locked by @alice until " in said
    assert "UTC: database migration." in said
    assert "Nothing was changed." in said
    assert "@alice" in said.partition("Nothing was changed.")[2]
    assert whole.ledger.last.state is ActionState.REFUSED
    assert image(whole) == "myapp:v1"


async def test_a_lock_stops_neither_its_owner_nor_the_change_of_another_app(whole: WholeBot) -> None:
    await says(whole, "lock myapp --reason 'database migration'")

    assert "rolled out" in await says(whole, "deploy myapp v2")
    assert "rolled out" in await says(whole, "deploy search v2", by="bob")
    assert (image(whole), image(whole, "search")) == ("myapp:v2", "search:v2")


async def test_a_lock_of_the_namespace_stops_every_app_in_it(whole: WholeBot) -> None:
    await says(whole, "lock in shop --reason 'moving house'")

    for line in ("deploy myapp v2", "scale search 2", "restart search", "undo myapp", "rollout pause myapp"):
        said = await says(whole, line, by="bob")
        assert "dev/shop is locked by @alice" in said or "Nothing to undo" in said or "no rollout history" in said, line
    assert (image(whole), image(whole, "search")) == ("myapp:v1", "search:v1")


async def test_an_unlocked_app_is_free_for_everybody(whole: WholeBot) -> None:
    await says(whole, "lock myapp --reason 'database migration'")
    await says(whole, "unlock myapp")

    assert "rolled out" in await says(whole, "deploy myapp v2", by="bob")


async def test_blocked_person_queues_and_deploys_after_getting_the_lock(whole: WholeBot) -> None:
    await says(whole, "lock myapp --reason 'database migration'")
    await says(whole, "lock myapp --queue --reason hotfix", by="bob")
    assert "locked by @alice" in await says(whole, "deploy myapp v2", by="bob")

    told = await says(whole, "unlock myapp")

    assert "@bob you are next" in told
    assert "rolled out" in await says(whole, "deploy myapp v2", by="bob")
    assert "locked by @bob" in await says(whole, "deploy myapp v1")


async def test_a_freeze_stops_everybody_its_own_author_too_until_it_is_lifted(whole: WholeBot) -> None:
    await says(whole, "freeze -A --for 2h --reason 'the sale'")

    mine, theirs = await says(whole, "deploy myapp v2"), await says(whole, "scale search 2", by="bob")

    for said in (mine, theirs):
        assert "dev is frozen by @alice until " in said
        assert ": the sale." in said
    await clicks(whole, "Undo", by="alice")
    assert "rolled out" in await says(whole, "deploy myapp v2")


async def test_a_freeze_says_nothing_about_another_cluster_or_a_time_to_come(whole: WholeBot) -> None:
    await says(whole, "freeze -A on prod --for 2h --reason 'the sale'", by="bob")
    await says(whole, "freeze --from 2099-12-24T12:00 --until 2099-12-27T08:00 --reason holidays")

    assert "rolled out" in await says(whole, "deploy myapp v2")


async def test_reads_and_locks_work_during_a_freeze(whole: WholeBot) -> None:
    await says(whole, "freeze --for 2h --reason 'the sale'")

    assert "rolled out" in await says(whole, "status myapp")
    assert "is yours until" in await says(whole, "lock myapp --reason 'after the sale'")


async def test_locked_change_asks_no_approver(whole: WholeBot) -> None:
    await says(whole, "lock myapp on prod --reason 'hands off'", by="bob")

    said = await says(whole, "deploy myapp v2 to prod")

    assert "myapp in prod/shop is locked by @bob" in said
    assert whole.ledger.last.state is ActionState.REFUSED


async def test_change_locked_while_awaiting_approval_runs_only_after_unlock(whole: WholeBot) -> None:
    await says(whole, "deploy myapp v2 to prod")
    await says(whole, "lock myapp on prod --reason 'hands off'", by="bob")

    refused = await clicks(whole, "Approve", by="bob")

    assert "myapp in prod/shop is locked by @bob" in refused
    assert image(whole, cluster="prod") == "myapp:v1"
    await says(whole, "unlock myapp on prod", by="bob")
    assert "rolled out" in await clicks(whole, "Approve", by="bob")
    assert image(whole, cluster="prod") == "myapp:v2"


async def test_emergency_override_passes_a_lock_and_is_announced_and_audited(whole: WholeBot) -> None:
    await says(whole, "lock myapp --reason 'load test'", by="bob")

    said = await says(whole, "deploy myapp v2 --break-glass 'customers are down'")

    assert "BREAK-GLASS by @alice" in said
    assert "is locked by @bob" in said
    assert "@bob please look at this afterwards" in said
    assert image(whole) == "myapp:v2"
    assert "BREAK-GLASS" in [line.kind for line in await whole.ledger.list_records()]


async def test_lock_and_unlock_are_audited_with_person_and_reason(whole: WholeBot) -> None:
    await says(whole, "lock myapp --reason 'database migration'")
    await says(whole, "unlock myapp --reason 'she went home'", by="bob")

    records = await whole.ledger.list_records()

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
        run_whole_bot(world, policy=replace(build_demo_policy(), gates=(gate,))) as whole,
    ):
        admission.create(world.clusters["dev"].store, "deployments.apps", chart)

        for name in ("deploy/rel-payments", "payments", "store"):
            assert "needs approval" in await says(whole, f"deploy {name} v2")
        await says(whole, "lock payments --reason audit", by="bob")
        assert "is locked by @bob" in await says(whole, "restart deploy/rel-payments")
