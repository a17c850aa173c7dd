"""Alerts against a live API: subscribe, break something, read the alert, fix it, and see it resolved."""

import asyncio
from collections.abc import AsyncIterator
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually
from rigs.clusters.watched_clusters import WatchedCluster, watch_world
from rigs.slack.mentions import find_live_elements

from bot.core.alerts.timing import AlertTiming
from bot.demo import admission
from bot.demo.controllers import logs
from bot.demo.objects import deep_copy
from bot.runtime.wiring import run_in_background
from bot.slack.render.render import render

MINUTE = timedelta(minutes=1)


@pytest.fixture
async def seen(tmp_path: Path) -> AsyncIterator[WatchedCluster]:
    async with run_small_world("cart", "myapp") as world, watch_world(world, tmp_path) as made:
        await made.subscribe()
        await made.observe()
        yield made


async def deploy(seen: WatchedCluster, image: str, app: str = "myapp") -> None:
    """Set an image as kubectl does, and wait until its pods are in trouble or ready."""
    store = seen.world.clusters["dev"].store
    body = deep_copy(store.get("deployments.apps", "shop", app))
    body["spec"]["template"]["spec"]["containers"][0]["image"] = image
    admission.update(store, "deployments.apps", body)

    def settled() -> bool:
        pods = [pod for pod in store.list("pods", "shop") if pod["spec"]["containers"][0]["image"] == image]
        states = [one["state"] for pod in pods for one in pod["status"].get("containerStatuses") or ()]
        if "bad" in image or "crash" in image:
            return any(state.get("waiting", {}).get("reason", "").endswith("BackOff") for state in states)
        status = store.get("deployments.apps", "shop", app)["status"]
        return len(pods) == status.get("updatedReplicas") == status.get("readyReplicas") == status["replicas"] == 3

    await eventually(settled)


async def crashing(seen: WatchedCluster) -> None:
    store = seen.world.clusters["dev"].store
    await eventually(
        lambda: any(
            one["restartCount"] >= 3 and "waiting" in one["state"]
            for pod in store.list("pods", "shop")
            for one in pod["status"].get("containerStatuses") or ()
        )
    )


async def look_until(seen: WatchedCluster, word: str, every: timedelta) -> None:
    """Look up to five times: on a busy machine the watch of pods lags behind the cluster."""
    for _ in range(5):
        await seen.observe(every)
        if any(word in text for text in seen.texts()):
            return


async def test_a_broken_app_is_one_message_that_ends_well(seen: WatchedCluster) -> None:
    await deploy(seen, "myapp:v-bad")
    await seen.observe()
    assert seen.texts() == []

    await seen.observe(3 * MINUTE)
    (text,) = seen.texts()
    assert text.startswith("[warn] dev/shop deploy/myapp: image cannot be pulled.")
    assert "[Undo]" in text
    assert "the image changed from `myapp:v1` to `myapp:v-bad`" in seen.thread("~details")

    await deploy(seen, "myapp:v3")
    await seen.observe()
    await look_until(seen, "resolved", 6 * MINUTE)
    (text,) = seen.texts()
    assert "deploy/myapp: resolved after" in text


async def test_a_broken_app_that_a_person_scales_to_zero_ends_with_their_name(seen: WatchedCluster) -> None:
    async with run_whole_bot(seen.world) as whole:
        seen.observer = replace(seen.observer, ledger=whole.ledger)
        await deploy(seen, "myapp:v-bad")
        await seen.observe(3 * MINUTE)

        await whole.bot.says("scale myapp 0", by="alice")
        await whole.bot.clicks("Confirm", by="alice")
        await seen.observe()
        await seen.observe(6 * MINUTE)

    (text,) = seen.texts()
    assert "deploy/myapp was scaled to 0 by @alice." in text


async def test_a_cluster_that_does_not_answer_is_one_message_and_resolves_nothing(seen: WatchedCluster) -> None:
    await deploy(seen, "myapp:v-bad")
    await seen.observe(3 * MINUTE)

    await seen.proxy.down()
    for _ in range(4):
        await seen.observe(5 * MINUTE)
    broken, blind = seen.texts()
    assert "image cannot be pulled" in broken
    assert "cluster/dev: cluster cannot be read." in blind

    await seen.proxy.up()
    await seen.observe()
    await seen.observe(3 * MINUTE)
    broken, blind = seen.texts()
    assert "image cannot be pulled" in broken
    assert "cluster/dev: resolved" in blind


async def test_another_process_goes_on_where_this_one_stopped(seen: WatchedCluster, tmp_path: Path) -> None:
    await deploy(seen, "myapp:v-bad")
    await seen.observe(3 * MINUTE)
    before = len(seen.posted)

    again = replace(seen.observer, _unreadable_since={}, _refused_routes=set())
    await again.poll("dev")

    assert await seen.store.outbox.claim_due(10) == ()
    assert len(seen.posted) == before


async def test_channel_is_paused_and_its_owner_notified_when_the_owner_loses_read_access(seen: WatchedCluster) -> None:
    await deploy(seen, "myapp:v-bad")
    policy = seen.people.policy
    seen.people.set_policy(replace(policy, grants=()))

    await seen.observe(3 * MINUTE)

    (message,) = seen.posted
    assert message.private
    assert message.actor == "alice"
    assert "I paused the alerts of a channel." in message.reply.headline
    (route,) = await seen.store.alerts.list_settings()
    assert "does not let @alice read all of dev/shop" in route.paused


async def test_fault_is_noticed_at_once_and_reported_after_its_delay(seen: WatchedCluster) -> None:
    hasty = replace(
        seen.observer, timing=AlertTiming().speed_up(100)
    )  # an image that cannot be pulled counts after 1.2 s
    async with run_in_background(hasty.run):
        await deploy(seen, "myapp:v-bad")

        async with asyncio.timeout(20):
            await seen.outbox_woken.wait()

    (due,) = await seen.store.outbox.claim_due(10)
    assert due.message.reply.headline == "deploy/myapp: image cannot be pulled."
    assert seen.bugs == []


async def test_log_lines_reach_the_thread_without_secrets_and_notify_no_one(seen: WatchedCluster, monkeypatch) -> None:
    line, hostile = logs._format_line, "<!channel> <@U02BOB> <https://example.com|here> password=canary-of-the-log"
    monkeypatch.setattr(logs, "_format_line", lambda at, _: line(at, hostile))
    await deploy(seen, "myapp:v-crash")
    await crashing(seen)

    await look_until(seen, "deploy/myapp", 3 * MINUTE)

    assert "<!channel>" in seen.thread("~details")
    for rendered_message in (render(message.reply) for message in seen.posted):
        assert "canary" not in repr(rendered_message)
        assert (
            find_live_elements({"text": rendered_message.text, "blocks": rendered_message.blocks, "parse": "none"})
            == []
        )


async def test_a_crash_after_a_deploy_offers_to_take_that_deploy_back(seen: WatchedCluster) -> None:
    async with run_whole_bot(seen.world) as whole:
        seen.observer = replace(seen.observer, ledger=whole.ledger)
        await whole.bot.says("deploy myapp v-crash")
        await crashing(seen)
        await look_until(seen, "deploy/myapp", 3 * MINUTE)
        [undo] = {
            button.line for message in seen.posted for button in message.reply.buttons() if button.label == "Undo"
        }

        await whole.bot.says(undo)

    myapp = seen.world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")
    assert myapp["spec"]["template"]["spec"]["containers"][0]["image"] == "myapp:v1"
