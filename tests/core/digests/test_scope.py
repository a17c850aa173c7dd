"""Digests of one app and of several places, typed as people type them."""

from collections.abc import AsyncIterator
from dataclasses import replace

import pytest
from rigs.bots.whole_bot import WholeBot, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually
from rigs.clusters.health import format_time

from bot.core.ledger import ActionState
from bot.core.policy.rules import Grant
from bot.core.reply import Tone
from bot.demo import admission
from bot.demo.field_sets import FieldManager
from bot.demo.policy import build_demo_policy


@pytest.fixture
async def whole_bot() -> AsyncIterator[WholeBot]:
    """Eve may read one namespace of dev."""
    policy = build_demo_policy()
    policy = replace(policy, grants=(*policy.grants, Grant(("eve",), "viewer", ("dev",), ("data",))))
    async with run_small_world("myapp", "cart") as world, run_whole_bot(world, policy=policy) as made:
        yield made


async def test_a_digest_of_an_app_tells_nothing_of_its_neighbours(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("deploy cart v-bad")

    of_all, of_cart, of_myapp = [
        await whole_bot.bot.says(line) for line in ("digest", "digest cart", "digest for myapp")
    ]

    assert "`deploy/cart`: image cannot be pulled" in of_all.text
    assert "Deploy cart v-bad" in of_all.text
    assert "`deploy/cart`: image cannot be pulled" in of_cart.text
    assert "Deploy cart v-bad" in of_cart.text
    assert of_myapp.text == "[good] myapp in dev/shop All is well: the one workload has all replicas."


async def test_a_digest_of_two_clusters_names_the_one_that_needs_attention(whole_bot: WholeBot) -> None:
    assert (await whole_bot.bot.says("digest on dev and prod")).reply.headline == "All is well at 2 places."
    await whole_bot.bot.says("deploy cart v-bad on dev")

    answer = await whole_bot.bot.says("digest on prod and dev")

    assert answer.reply.place == "prod/shop and dev/shop"
    assert answer.reply.headline == "1 of 2 places needs attention."
    assert "dev/shop: 1 problem" in answer.text
    assert "prod/shop: All is well: all 2 workloads have all replicas." in answer.text
    namespace_answer = await whole_bot.bot.clicks("Show dev/shop")
    assert (namespace_answer.reply.place, namespace_answer.reply.tone) == ("dev/shop", answer.reply.tone)
    assert "dev/shop: Changed" in (await whole_bot.bot.says("digest on dev and prod --details")).text


async def test_changes_by_other_tools_are_reported_too(whole_bot: WholeBot) -> None:
    store = whole_bot.world.clusters["dev"].store
    cart = store.get("deployments.apps", "shop", "cart")
    changed = {**cart, "spec": {**cart["spec"], "replicas": 4}}
    by = FieldManager("kubectl-edit", "Update", "apps/v1", time=format_time(store.now))
    admission.update(store, "deployments.apps", changed, manager=by)

    assert "kubectl edit: changed deploy/cart" in (await whole_bot.bot.says("digest --details")).text


async def test_a_week_has_the_deploys_that_failed(whole_bot: WholeBot) -> None:
    for line in ("deploy cart v2", "deploy cart v-bad", "undo cart"):
        await whole_bot.bot.says(line)
    await eventually(lambda: ActionState.FAILED in whole_bot.ledger.states)

    answer = await whole_bot.bot.says("digest --week")

    assert "Failed deploys\n`cart`: 1 of 2 deploys" in answer.text


async def test_unreachable_cluster_is_named_along_with_the_others(whole_bot: WholeBot) -> None:
    await whole_bot.prod.down()

    answer = await whole_bot.bot.says("digest on dev and prod")

    assert answer.reply.tone is Tone.BAD
    assert "prod/shop: I could not read prod, so I do not know how it is." in answer.text
    assert "dev/shop: All is well" in answer.text


async def test_a_digest_of_several_places_is_set_up_changed_and_brought_back(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("digest daily 9:00 for myapp on dev and prod")
    await whole_bot.bot.says("digest daily 9:00")
    assert "There are several digests of dev/shop here." in (await whole_bot.bot.says("digest stop")).text

    stopped = await whole_bot.bot.clicks("myapp in dev/shop and prod/shop")

    assert "The digest of myapp in dev/shop and prod/shop is stopped" in stopped.text
    back = await whole_bot.bot.clicks("Undo")
    assert "The digest of myapp in dev/shop and prod/shop comes daily at 09:00" in back.text
    assert "This channel gets 2 digests." in (await whole_bot.bot.says("digests")).text


@pytest.mark.parametrize(
    ("line", "answer"),
    [
        ("digest on dev and nosuch", "There is no cluster or namespace `nosuch` that you may see."),
        ("digest nosuch", "There is no app `nosuch` in dev/shop."),
        ("digest nosuch daily 9:00", "There is no app `nosuch` in dev/shop."),
    ],
)
async def test_a_place_or_an_app_that_is_not_there_is_named(whole_bot: WholeBot, line: str, answer: str) -> None:
    assert answer in (await whole_bot.bot.says(line)).text


@pytest.mark.forbidden("impersonate users")
async def test_a_further_place_needs_the_same_right(whole_bot: WholeBot) -> None:
    answer = await whole_bot.bot.says("digest in data and shop", by="eve")

    assert "You may not see anything in dev/shop." in answer.text


async def test_a_digest_of_some_namespaces_does_not_say_that_all_is_well() -> None:
    policy = replace(build_demo_policy(), grants=(Grant(("carol",), "viewer", ("dev",), ("shop",)),))
    async with run_small_world("myapp") as world, run_whole_bot(world, policy=policy) as made:
        answer = await made.bot.says("digest on dev -A", by="carol")

    assert answer.reply.headline.startswith("No problem in what I could check.")
    assert "your roles cover only shop" in answer.text


async def test_alerts_of_a_selection_leave_out_the_settings_of_other_apps(whole_bot: WholeBot) -> None:
    for line in ('alerts ignore crash-loop 1d "known" for cart', "silence 2h for cart"):
        await whole_bot.bot.says(line)

    for line in ("alerts", "alerts for cart", "alerts -l app=cart"):
        text = (await whole_bot.bot.says(line)).text
        assert "is ignored until" in text, line
        assert "is silent until" in text, line
    for line in ("alerts for myapp", "alerts -l app=myapp"):
        assert "cart" not in (await whole_bot.bot.says(line)).text, line
