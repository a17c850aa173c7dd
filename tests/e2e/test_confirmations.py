"""Confirmations that come late, twice, from others or after a change; and what the apps' own state has to say."""

import asyncio
from collections.abc import AsyncIterator
from datetime import timedelta

import pytest
from rigs.bots.chat import as_text
from rigs.bots.whole_bot import WholeBot, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually
from rigs.network.faulty_proxy import is_mutating

from bot.core.actions.submitter import CONFIRM_TIMEOUT
from bot.core.ledger import ActionState
from bot.demo import admission
from bot.demo.objects import Json, deep_copy


@pytest.fixture
async def whole_bot() -> AsyncIterator[WholeBot]:
    async with run_small_world("myapp", "search") as world, run_whole_bot(world) as whole_bot:
        yield whole_bot
        assert whole_bot.bugs == []


def get_deployment(whole_bot: WholeBot, name: str = "myapp") -> Json:
    return whole_bot.world.clusters["dev"].store.get("deployments.apps", "shop", name)


def edit_deployment(whole_bot: WholeBot, **spec: object) -> None:
    """Somebody else's kubectl."""
    changed = deep_copy(get_deployment(whole_bot))
    changed["spec"] |= spec
    admission.update(whole_bot.world.clusters["dev"].store, "deployments.apps", changed)


def get_replicas(whole_bot: WholeBot) -> int:
    count: int = get_deployment(whole_bot)["spec"]["replicas"]
    return count


async def test_confirmation_by_another_person_is_always_refused(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")

    pressed = await whole_bot.bot.clicks("Confirm", by="bob")
    typed = await whole_bot.bot.says(f"confirm {whole_bot.ledger.last.id}", by="bob")
    cancelled = await whole_bot.bot.says(f"cancel {whole_bot.ledger.last.id}", by="bob")

    assert pressed.reply.headline == "This button is for the person who asked."
    assert typed.reply.headline == "Only @alice, who asked for it, can decide on this."
    assert cancelled.reply.headline == typed.reply.headline
    assert whole_bot.ledger.last.state is ActionState.WAITING
    assert whole_bot.dev.count(is_mutating) == 0
    assert [(record.kind, record.actor.id) for record in await whole_bot.ledger.list_records()] == [
        ("DENIED", "bob")
    ] * 3


async def test_a_confirmation_expires(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")
    whole_bot.clock.by = CONFIRM_TIMEOUT + timedelta(seconds=1)

    late = await whole_bot.bot.clicks("Confirm")
    again = await whole_bot.bot.clicks("Confirm")

    assert "request has expired" in late.reply.headline
    assert "Run it again: scale myapp 0 --cluster dev -n shop" in late.text
    assert "expired already" in again.reply.headline
    assert whole_bot.ledger.states == [ActionState.EXPIRED]
    assert whole_bot.dev.count(is_mutating) == 0


async def test_object_changed_since_its_preview_is_not_confirmed(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")
    edit_deployment(whole_bot, replicas=5)

    answer = await whole_bot.bot.clicks("Confirm")

    assert answer.reply.headline == ("Scale myapp from 3 to 0: the change is no longer the one that was shown.")
    assert "Nothing was written." in answer.text
    assert "[Ask again]" in answer.text
    assert whole_bot.ledger.states == [ActionState.STALE]
    assert get_replicas(whole_bot) == 5
    assert whole_bot.dev.count(is_mutating) == 0


async def test_confirmation_does_not_apply_to_a_recreated_app(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")
    store = whole_bot.world.clusters["dev"].store
    old = deep_copy(get_deployment(whole_bot))
    store.delete("deployments.apps", "shop", "myapp")
    admission.create(
        store,
        "deployments.apps",
        {
            **{key: old[key] for key in ("apiVersion", "kind", "spec")},
            "metadata": {key: old["metadata"][key] for key in ("name", "namespace", "labels")},
        },
    )

    answer = await whole_bot.bot.clicks("Confirm")

    assert "no longer the one that was shown" in answer.reply.headline
    assert whole_bot.dev.count(is_mutating) == 0


async def test_object_deleted_since_its_preview_is_reported_gone(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")
    whole_bot.world.clusters["dev"].store.delete("deployments.apps", "shop", "myapp")

    answer = await whole_bot.bot.clicks("Confirm")

    assert answer.reply.headline == "Scale myapp from 3 to 0: There is no app `myapp` in dev/shop."
    assert whole_bot.dev.count(is_mutating) == 0


async def test_double_click_runs_the_action_once(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")

    answers = await asyncio.gather(*(whole_bot.bot.clicks("Confirm") for _ in range(8)))

    done = [answer for answer in answers if "0 replicas" in answer.reply.headline]
    assert len(done) == 1
    assert all("already" in answer.reply.headline for answer in answers if answer not in done)
    assert whole_bot.dev.count(is_mutating) == 1
    assert [record.kind for record in await whole_bot.ledger.list_records()] == ["STARTED", "DONE"]


async def test_concurrent_confirm_and_cancel_have_one_outcome(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")

    await asyncio.gather(whole_bot.bot.clicks("Confirm"), whole_bot.bot.clicks("Cancel"))

    done = whole_bot.ledger.last.state is ActionState.DONE
    assert whole_bot.ledger.last.state in (ActionState.DONE, ActionState.CANCELLED)
    assert whole_bot.dev.count(is_mutating) == int(done)


async def test_the_button_of_an_old_message_still_does_what_it_says(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("deploy myapp v2")
    undo = whole_bot.bot.button("Undo")
    await whole_bot.bot.says("deploy search v2")

    answer = await whole_bot.bot.presses(undo.id)

    assert "runs v1 again" in answer.reply.headline.lower()


async def test_overtaking_deploy_is_reported_in_both_messages(whole_bot: WholeBot) -> None:
    first = asyncio.ensure_future(whole_bot.bot.says("deploy myapp v-slow"))
    await eventually(lambda: ActionState.FOLLOWING in whole_bot.ledger.states)

    second = await whole_bot.bot.says("deploy myapp v3", by="bob")
    overtaken = (await first).reply

    assert "v3 rolled out" in second.reply.headline
    assert "changed again" in overtaken.headline.lower() or "v3" in overtaken.headline
    assert whole_bot.ledger.states[1] is ActionState.DONE
    assert all(state.is_final for state in whole_bot.ledger.states)


async def test_a_deploy_to_a_paused_app_says_that_it_waits(whole_bot: WholeBot) -> None:
    edit_deployment(whole_bot, paused=True)

    answer = await whole_bot.bot.says("deploy myapp v2")

    assert "paused" in answer.text
    assert "rollout resume" in answer.text
    assert whole_bot.ledger.last.state.is_final


async def test_quota_that_stops_a_rollout_is_reported_with_the_servers_message(whole_bot: WholeBot) -> None:
    store = whole_bot.world.clusters["dev"].store
    admission.create(
        store,
        "resourcequotas",
        {
            "apiVersion": "v1",
            "kind": "ResourceQuota",
            "metadata": {"name": "few-apps", "namespace": "shop"},
            "spec": {"hard": {"pods": "12"}},
        },
    )
    answer = await whole_bot.bot.says("scale myapp 30", settle=False)
    await eventually(lambda: any("exceeded quota" in as_text(reply) for reply in answer.versions), 10)

    assert "few-apps" in answer.text


async def test_a_cancelled_action_cannot_be_confirmed(whole_bot: WholeBot) -> None:
    await whole_bot.bot.says("scale myapp 0")
    confirm = whole_bot.bot.button("Confirm")
    await whole_bot.bot.clicks("Cancel")

    answer = await whole_bot.bot.presses(confirm.id)

    assert "cancelled already" in answer.reply.headline
    assert whole_bot.ledger.states == [ActionState.CANCELLED]
    assert whole_bot.dev.count(is_mutating) == 0
