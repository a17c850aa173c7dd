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
async def watched_cluster(tmp_path: Path) -> AsyncIterator[WatchedCluster]:
    async with run_small_world("cart", "myapp") as world, watch_world(world, tmp_path) as made:
        await made.subscribe()
        await made.observe()
        yield made


async def deploy_image(watched_cluster: WatchedCluster, image: str, app: str = "myapp") -> None:
    """Set an image as kubectl does, and wait until its pods are in trouble or ready."""
    store = watched_cluster.world.clusters["dev"].store
    body = deep_copy(store.get("deployments.apps", "shop", app))
    body["spec"]["template"]["spec"]["containers"][0]["image"] = image
    admission.update(store, "deployments.apps", body)

    def is_settled() -> bool:
        pods = [pod for pod in store.list("pods", "shop") if pod["spec"]["containers"][0]["image"] == image]
        states = [
            container_status["state"]
            for pod in pods
            for container_status in pod["status"].get("containerStatuses") or ()
        ]
        if "bad" in image or "crash" in image:
            return any(state.get("waiting", {}).get("reason", "").endswith("BackOff") for state in states)
        status = store.get("deployments.apps", "shop", app)["status"]
        return len(pods) == status.get("updatedReplicas") == status.get("readyReplicas") == status["replicas"] == 3

    await eventually(is_settled)


async def wait_for_crash(watched_cluster: WatchedCluster) -> None:
    store = watched_cluster.world.clusters["dev"].store
    await eventually(
        lambda: any(
            container_status["restartCount"] >= 3 and "waiting" in container_status["state"]
            for pod in store.list("pods", "shop")
            for container_status in pod["status"].get("containerStatuses") or ()
        )
    )


async def observe_until(watched_cluster: WatchedCluster, word: str, every: timedelta) -> None:
    """Look up to five times: on a busy machine the watch of pods lags behind the cluster."""
    for _ in range(5):
        await watched_cluster.observe(every)
        if any(word in text for text in watched_cluster.texts()):
            return


async def test_a_broken_app_is_one_message_that_ends_well(watched_cluster: WatchedCluster) -> None:
    await deploy_image(watched_cluster, "myapp:v-bad")
    await watched_cluster.observe()
    assert watched_cluster.texts() == []

    await watched_cluster.observe(3 * MINUTE)
    (text,) = watched_cluster.texts()
    assert text.startswith("[warn] dev/shop deploy/myapp: image cannot be pulled.")
    assert "[Undo]" in text
    assert "the image changed from `myapp:v1` to `myapp:v-bad`" in watched_cluster.thread("~details")

    await deploy_image(watched_cluster, "myapp:v3")
    await watched_cluster.observe()
    await observe_until(watched_cluster, "resolved", 6 * MINUTE)
    (text,) = watched_cluster.texts()
    assert "deploy/myapp: resolved after" in text


async def test_a_broken_app_that_a_person_scales_to_zero_ends_with_their_name(watched_cluster: WatchedCluster) -> None:
    async with run_whole_bot(watched_cluster.world) as whole_bot:
        watched_cluster.observer = replace(watched_cluster.observer, ledger=whole_bot.ledger)
        await deploy_image(watched_cluster, "myapp:v-bad")
        await watched_cluster.observe(3 * MINUTE)

        await whole_bot.bot.says("scale myapp 0", by="alice")
        await whole_bot.bot.clicks("Confirm", by="alice")
        await watched_cluster.observe()
        await watched_cluster.observe(6 * MINUTE)

    (text,) = watched_cluster.texts()
    assert "deploy/myapp was scaled to 0 by @alice." in text


async def test_a_cluster_that_does_not_answer_is_one_message_and_resolves_nothing(
    watched_cluster: WatchedCluster,
) -> None:
    await deploy_image(watched_cluster, "myapp:v-bad")
    await watched_cluster.observe(3 * MINUTE)

    await watched_cluster.proxy.down()
    for _ in range(4):
        await watched_cluster.observe(5 * MINUTE)
    alert_text, outage_text = watched_cluster.texts()
    assert "image cannot be pulled" in alert_text
    assert "cluster/dev: cluster cannot be read." in outage_text

    await watched_cluster.proxy.up()
    await watched_cluster.observe()
    await watched_cluster.observe(3 * MINUTE)
    alert_text, outage_text = watched_cluster.texts()
    assert "image cannot be pulled" in alert_text
    assert "cluster/dev: resolved" in outage_text


async def test_another_process_goes_on_where_this_one_stopped(watched_cluster: WatchedCluster, tmp_path: Path) -> None:
    await deploy_image(watched_cluster, "myapp:v-bad")
    await watched_cluster.observe(3 * MINUTE)
    before = len(watched_cluster.posted)

    again = replace(watched_cluster.observer, _unreadable_since={}, _refused_routes=set())
    await again.poll("dev")

    assert await watched_cluster.store.outbox.claim_due(10) == ()
    assert len(watched_cluster.posted) == before


async def test_channel_is_asked_to_take_over_its_alerts_when_their_owner_loses_read_access(
    watched_cluster: WatchedCluster,
) -> None:
    await deploy_image(watched_cluster, "myapp:v-bad")
    policy = watched_cluster.people.policy
    watched_cluster.people.set_policy(replace(policy, grants=()))

    await watched_cluster.observe(3 * MINUTE)

    (message,) = watched_cluster.posted
    assert (message.channel, message.private) == ("ops", False)
    (text,) = watched_cluster.texts()
    assert "This channel no longer gets alerts of dev/shop." in text
    assert "[Take over]" in text
    assert "myapp" not in text
    (route,) = await watched_cluster.store.alerts.list_settings()
    assert route.paused == "@alice set this up and can no longer read all of dev/shop."


async def test_channel_learns_that_its_owner_left_before_anything_breaks(watched_cluster: WatchedCluster) -> None:
    policy = watched_cluster.people.policy
    others = tuple(person for person in policy.people if person.id != "alice")
    watched_cluster.people.set_policy(replace(policy, people=others))

    for _ in range(3):
        await watched_cluster.observe(15 * MINUTE)

    (message,) = watched_cluster.posted
    assert message.reply.headline == "This channel no longer gets alerts of dev/shop."


async def test_channel_that_is_shared_with_others_is_told_nothing_but_its_owner_is(
    watched_cluster: WatchedCluster,
) -> None:
    watched_cluster.channel_errors["ops"] = "Its channel is shared with another organisation."

    await watched_cluster.observe(15 * MINUTE)

    (message,) = watched_cluster.posted
    assert (message.channel, message.actor, message.private) == ("", "alice", True)
    assert message.reply.headline == "I paused the alerts of a channel."


async def test_fault_is_noticed_at_once_and_reported_after_its_delay(watched_cluster: WatchedCluster) -> None:
    hasty = replace(
        watched_cluster.observer, timing=AlertTiming().speed_up(100)
    )  # an image that cannot be pulled counts after 1.2 s
    async with run_in_background(hasty.run):
        await deploy_image(watched_cluster, "myapp:v-bad")

        async with asyncio.timeout(20):
            await watched_cluster.outbox_woken.wait()

    (due,) = await watched_cluster.store.outbox.claim_due(10)
    assert due.message.reply.headline == "deploy/myapp: image cannot be pulled."
    assert watched_cluster.bugs == []


async def test_log_lines_reach_the_thread_without_secrets_and_notify_no_one(
    watched_cluster: WatchedCluster, monkeypatch
) -> None:
    line, hostile = logs._format_line, "<!channel> <@U02BOB> <https://example.com|here> password=canary-of-the-log"
    monkeypatch.setattr(logs, "_format_line", lambda at, _: line(at, hostile))
    await deploy_image(watched_cluster, "myapp:v-crash")
    await wait_for_crash(watched_cluster)

    await observe_until(watched_cluster, "deploy/myapp", 3 * MINUTE)

    assert "<!channel>" in watched_cluster.thread("~details")
    for rendered_message in (render(message.reply) for message in watched_cluster.posted):
        assert "canary" not in repr(rendered_message)
        assert (
            find_live_elements({"text": rendered_message.text, "blocks": rendered_message.blocks, "parse": "none"})
            == []
        )


async def test_a_crash_after_a_deploy_offers_to_take_that_deploy_back(watched_cluster: WatchedCluster) -> None:
    async with run_whole_bot(watched_cluster.world) as whole_bot:
        watched_cluster.observer = replace(watched_cluster.observer, ledger=whole_bot.ledger)
        await whole_bot.bot.says("deploy myapp v-crash")
        await wait_for_crash(watched_cluster)
        await observe_until(watched_cluster, "deploy/myapp", 3 * MINUTE)
        [undo] = {
            button.line
            for message in watched_cluster.posted
            for button in message.reply.buttons()
            if button.label == "Undo"
        }

        await whole_bot.bot.says(undo)

    myapp = watched_cluster.world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")
    assert myapp["spec"]["template"]["spec"]["containers"][0]["image"] == "myapp:v1"


async def test_a_crash_beside_an_old_warning_notifies_with_its_log_and_its_own_change(
    watched_cluster: WatchedCluster,
) -> None:
    store = watched_cluster.world.clusters["dev"].store
    metric = {"metric": {"name": "queue"}, "target": {"type": "AverageValue", "averageValue": "10"}}
    spec = {"scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "myapp"}, "maxReplicas": 5}
    spec["metrics"] = [{"type": "External", "external": metric}]
    resource = "horizontalpodautoscalers.autoscaling"
    admission.create(store, resource, {"metadata": {"name": "myapp", "namespace": "shop"}, "spec": spec})
    await eventually(lambda: store.get(resource, "shop", "myapp").get("status", {}).get("conditions"))
    await observe_until(watched_cluster, "autoscaler does not work", 6 * MINUTE)
    async with run_whole_bot(watched_cluster.world) as whole_bot:
        watched_cluster.observer = replace(watched_cluster.observer, ledger=whole_bot.ledger)

        await whole_bot.bot.says("deploy myapp v-crash")
        await wait_for_crash(watched_cluster)
        await observe_until(watched_cluster, "new problem", MINUTE)

    _, line = watched_cluster.texts()
    assert "deploy/myapp has a new problem: container crashes." in line
    assert "Just before: @alice: Deploy myapp v-crash" in line
    assert "[Undo]" in line
    assert "Connection refused" in watched_cluster.thread("~details")


async def test_a_crash_of_a_pod_of_any_owner_has_its_log_in_the_thread(watched_cluster: WatchedCluster) -> None:
    store = watched_cluster.world.clusters["dev"].store
    stand_in = admission.create(store, "configmaps", {"metadata": {"name": "db", "namespace": "shop"}})
    owner = {
        "apiVersion": "v1",
        "kind": "ConfigMap",
        "name": "db",
        "uid": stand_in["metadata"]["uid"],
        "controller": True,
    }
    metadata = {"name": "db-1", "namespace": "shop", "ownerReferences": [owner]}
    pod = {"metadata": metadata, "spec": {"containers": [{"name": "db", "image": "db:v-crash"}]}}
    admission.create(store, "pods", pod)
    await wait_for_crash(watched_cluster)

    await observe_until(watched_cluster, "/db: container crashes", 3 * MINUTE)

    assert "Connection refused" in watched_cluster.thread("~details")
