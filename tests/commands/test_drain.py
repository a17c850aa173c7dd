"""`drain`: a node is emptied within disruption budgets, each eviction is on record, and it can be stopped."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.bots.whole_bot import make_budget, make_deployment, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually

from bot.core.policy.rules import ApprovalRule, Gate, Grant
from bot.demo import admission
from bot.demo.policy import build_demo_policy

NODE = "dev-worker-1"
UNGATED_POLICY = replace(build_demo_policy(), gates=())


@pytest.fixture
async def whole_bot():
    async with run_small_world("web", replicas=4) as world, run_whole_bot(world, policy=UNGATED_POLICY) as made:
        assert len(list_pods_on_node(made)) == 2
        yield made
        assert made.bugs == []


def get_store(whole_bot):
    return whole_bot.world.clusters["dev"].store


def list_pods_on_node(whole_bot):
    return [pod for pod in get_store(whole_bot).list("pods") if pod["spec"].get("nodeName") == NODE]


async def start_blocked_drain(whole_bot):
    admission.create(get_store(whole_bot), "poddisruptionbudgets.policy", make_budget("web", 4))
    answer = await whole_bot.bot.says(f"drain {NODE}", settle=False)
    await eventually(lambda: "[Stop]" in answer.text and "needs 4 healthy pods" in answer.text)
    return answer


async def test_each_eviction_is_in_both_audits_and_its_workload_is_silenced(whole_bot):
    admission.create(get_store(whole_bot), "poddisruptionbudgets.policy", make_budget("web", 3))

    answer = await whole_bot.bot.says(f"drain {NODE}")

    assert answer.reply.headline == f"{NODE} is drained: 2 pods evicted."
    assert list_pods_on_node(whole_bot) == []
    recorded_ids = {audit_id for record in await whole_bot.ledger.list_records() for audit_id in record.audit_ids}
    assert len(recorded_ids) == 3
    assert recorded_ids <= {entry.audit_id for entry in whole_bot.world.clusters["dev"].audit}
    assert "deploy/web is silent" in (await whole_bot.bot.says("alerts")).text
    assert "is drained already" in (await whole_bot.bot.says(f"drain {NODE}")).text


async def test_the_audit_of_a_namespace_shows_how_the_drain_of_its_pods_ended(bot):
    await bot.says(f"drain {NODE}")
    await bot.clicks("Confirm")

    assert f"{NODE} is drained" in (await bot.says("audit in shop")).text


async def test_approval_covers_pods_that_came_after_the_request(whole_bot):
    whole_bot.people.set_policy(
        replace(UNGATED_POLICY, gates=(Gate(commands=("drain",), approval_rule=ApprovalRule(("bob",))),))
    )
    await whole_bot.bot.says(f"drain {NODE}")
    await whole_bot.bot.says("scale web 6")

    answer = await whole_bot.bot.clicks("Approve", by="bob")

    assert "3 pods evicted" in answer.text
    assert list_pods_on_node(whole_bot) == []


async def test_long_blocking_budget_is_reported_with_its_owner_and_the_drain_continues_afterwards(whole_bot):
    answer = await start_blocked_drain(whole_bot)

    whole_bot.clock.by = timedelta(seconds=61)
    await eventually(lambda: whole_bot.bot.recorder.notices)
    assert "protects deploy/web in shop and belongs to checkout" in whole_bot.bot.recorder.notices[0].reply.headline
    assert len(list_pods_on_node(whole_bot)) == 2
    get_store(whole_bot).delete("poddisruptionbudgets.policy", "shop", "web")

    await eventually(lambda: "is drained" in answer.text)


async def test_stop_needs_the_right_to_drain_and_no_approval(whole_bot):
    answer = await start_blocked_drain(whole_bot)
    whole_bot.people.set_policy(replace(UNGATED_POLICY, gates=(Gate(approval_rule=ApprovalRule(("carol",))),)))

    viewer = await whole_bot.bot.clicks("Stop", by="carol")
    await whole_bot.bot.clicks("Stop", by="bob")

    await eventually(lambda: "was stopped by @bob: 0 pods evicted, 2 left. The node stays cordoned" in answer.text)
    assert "Only people who may drain" in viewer.text
    assert len(list_pods_on_node(whole_bot)) == 2


@pytest.mark.parametrize(
    ("line", "says"), [(f"uncordon {NODE}", "was uncordoned"), ("freeze on dev --for 1h --reason x", "frozen by @bob")]
)
async def test_uncordon_or_freeze_stops_the_drain(whole_bot, line, says):
    answer = await start_blocked_drain(whole_bot)

    await whole_bot.bot.says(line, by="bob")

    await eventually(lambda: says in answer.text)
    assert len(list_pods_on_node(whole_bot)) == 2


async def test_a_pod_that_would_be_lost_is_named_before_anything_changes(whole_bot):
    spec = {"nodeName": NODE, "containers": [{"name": "x", "image": "x:1"}], "volumes": [{"name": "x", "emptyDir": {}}]}
    admission.create(get_store(whole_bot), "pods", {"metadata": {"name": "bare", "namespace": "shop"}, "spec": spec})

    asked = await whole_bot.bot.says(f"drain {NODE}")
    assert "shop/bare: no controller starts it again; its emptyDir data would be deleted" in asked.text
    assert not get_store(whole_bot).get("nodes", "", NODE)["spec"].get("unschedulable")
    await whole_bot.bot.clicks("Drain anyway")

    assert list_pods_on_node(whole_bot) == []


async def test_a_role_for_one_namespace_cannot_drain(whole_bot):
    whole_bot.people.set_policy(replace(UNGATED_POLICY, grants=(Grant(("alice",), "deployer", namespaces=("shop",)),)))

    answer = await whole_bot.bot.says(f"drain {NODE}")

    assert "You may not" in answer.text
    assert len(list_pods_on_node(whole_bot)) == 2


async def test_a_pod_that_may_come_back_is_named_before_and_a_second_drain_does_not_call_the_node_drained(whole_bot):
    sticky = make_deployment("sticky", 1)
    tolerations = [{"key": "node.kubernetes.io/unschedulable", "operator": "Exists"}]
    sticky["spec"]["template"]["spec"] |= {"nodeName": NODE, "tolerations": tolerations}
    admission.create(get_store(whole_bot), "deployments.apps", sticky)
    await eventually(lambda: len(list_pods_on_node(whole_bot)) == 3)

    first, second = await whole_bot.bot.says(f"drain {NODE}"), await whole_bot.bot.says(f"drain {NODE}")

    assert "Pods of deploy/sticky tolerate the cordon and may come back." in first.text
    assert first.text.startswith(f"[warn] dev {NODE} is not empty: 3 pods evicted, but 1 pod came back.")
    assert "1 pod evicted, but 1 pod came back" in second.text
    assert [record.kind for record in await whole_bot.ledger.list_records()].count("EVICTING") == 4
