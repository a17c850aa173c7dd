"""Digests of one app and of several places, typed as people type them."""

from collections.abc import AsyncIterator
from dataclasses import replace

import pytest
from rigs.apiserver import eventually
from rigs.assessed_health import stamp
from rigs.whole_bot import Whole, small_world, whole_bot

from bot.core.ledger import State
from bot.core.policy.rules import Grant
from bot.core.reply import Tone
from bot.demo import admission
from bot.demo.field_sets import Manager
from bot.demo.policy import demo_policy


@pytest.fixture
async def whole() -> AsyncIterator[Whole]:
    """Eve may read one namespace of dev."""
    policy = demo_policy()
    policy = replace(policy, grants=(*policy.grants, Grant(("eve",), "viewer", ("dev",), ("data",))))
    async with small_world("myapp", "cart") as world, whole_bot(world, policy=policy) as made:
        yield made


async def test_a_digest_of_an_app_tells_nothing_of_its_neighbours(whole: Whole) -> None:
    await whole.bot.says("deploy cart v-bad")

    of_all, of_cart, of_myapp = [await whole.bot.says(line) for line in ("digest", "digest cart", "digest for myapp")]

    assert "`deploy/cart`: image cannot be pulled" in of_all.text
    assert "Deploy cart v-bad" in of_all.text
    assert "`deploy/cart`: image cannot be pulled" in of_cart.text
    assert "Deploy cart v-bad" in of_cart.text
    assert of_myapp.text == "[good] myapp in dev/shop All is well: the one workload has all replicas."


async def test_a_digest_of_two_clusters_names_the_one_that_needs_attention(whole: Whole) -> None:
    assert (await whole.bot.says("digest on dev and prod")).reply.headline == "All is well at 2 places."
    await whole.bot.says("deploy cart v-bad on dev")

    shown = await whole.bot.says("digest on prod and dev")

    assert shown.reply.place == "prod/shop and dev/shop"
    assert shown.reply.headline == "1 of 2 places needs attention."
    assert "dev/shop: 1 problem" in shown.text
    assert "prod/shop: All is well: all 2 workloads have all replicas." in shown.text
    alone = await whole.bot.clicks("Show dev/shop")
    assert (alone.reply.place, alone.reply.tone) == ("dev/shop", shown.reply.tone)
    assert "dev/shop: Changed" in (await whole.bot.says("digest on dev and prod --details")).text


async def test_what_other_tools_changed_is_told_too(whole: Whole) -> None:
    store = whole.world.clusters["dev"].store
    cart = store.get("deployments.apps", "shop", "cart")
    changed = {**cart, "spec": {**cart["spec"], "replicas": 4}}
    by = Manager("kubectl-edit", "Update", "apps/v1", time=stamp(store.now))
    admission.update(store, "deployments.apps", changed, by=by)

    assert "kubectl edit: changed deploy/cart" in (await whole.bot.says("digest --details")).text


async def test_a_week_has_the_deploys_that_failed(whole: Whole) -> None:
    for line in ("deploy cart v2", "deploy cart v-bad", "undo cart"):
        await whole.bot.says(line)
    await eventually(lambda: State.FAILED in whole.ledger.states)

    shown = await whole.bot.says("digest --week")

    assert "Failed deploys\n`cart`: 1 of 2 deploys" in shown.text


async def test_a_cluster_that_does_not_answer_is_named_beside_the_others(whole: Whole) -> None:
    await whole.prod.down()

    shown = await whole.bot.says("digest on dev and prod")

    assert shown.reply.tone is Tone.BAD
    assert "prod/shop: I could not read prod, so I do not know how it is." in shown.text
    assert "dev/shop: All is well" in shown.text


async def test_a_digest_of_several_places_is_set_up_changed_and_brought_back(whole: Whole) -> None:
    await whole.bot.says("digest daily 9:00 for myapp on dev and prod")
    await whole.bot.says("digest daily 9:00")
    assert "There are several digests of dev/shop here." in (await whole.bot.says("digest stop")).text

    stopped = await whole.bot.clicks("myapp in dev/shop and prod/shop")

    assert "The digest of myapp in dev/shop and prod/shop is stopped" in stopped.text
    back = await whole.bot.clicks("Undo")
    assert "The digest of myapp in dev/shop and prod/shop comes daily at 09:00" in back.text
    assert "This channel gets 2 digests." in (await whole.bot.says("digests")).text


@pytest.mark.parametrize(
    ("line", "answer"),
    [
        ("digest on dev and nosuch", "There is no cluster or namespace `nosuch` that you may see."),
        ("digest nosuch", "There is no app `nosuch` in dev/shop."),
        ("digest nosuch daily 9:00", "There is no app `nosuch` in dev/shop."),
    ],
)
async def test_a_place_or_an_app_that_is_not_there_is_named(whole: Whole, line: str, answer: str) -> None:
    assert answer in (await whole.bot.says(line)).text


@pytest.mark.forbidden("impersonate users")
async def test_a_further_place_needs_the_same_right(whole: Whole) -> None:
    told = await whole.bot.says("digest in data and shop", by="eve")

    assert "You may not see anything in dev/shop." in told.text
