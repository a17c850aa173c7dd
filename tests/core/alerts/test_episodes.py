"""A channel is notified when an incident begins, gets worse or gets a new cause, and of nothing else."""

from dataclasses import replace
from pathlib import Path

import pytest
from rigs.clusters.scripted_apps import ALICE, MINUTE, ScriptedApp, ScriptedCluster
from rigs.fakes.clock import START

from bot.core import codec
from bot.core.alerts.incident import AlertState
from bot.core.alerts.settings import Acknowledgement
from bot.core.alerts.timing import AlertTiming
from bot.core.plan import Place
from bot.core.severity import Severity

NO_IMAGE = "image cannot be pulled"


async def make_cluster(*names: str, timing: AlertTiming | None = None, **route) -> ScriptedCluster:
    cluster = ScriptedCluster(*map(ScriptedApp, names), timing=timing)
    cluster.subscribe(**route)
    await cluster.wait()
    return cluster


async def make_old_warning(**route) -> ScriptedCluster:
    cluster = await make_cluster("web", **route)
    cluster.break_app("web", "autoscaler")
    await cluster.wait(90)
    return cluster


async def make_shared_message(*names: str) -> ScriptedCluster:
    cluster = ScriptedCluster(*map(ScriptedApp, names))
    for name in names:
        cluster.break_app(name, "autoscaler")
    await cluster.wait(11)
    cluster.subscribe(mention="oncall")
    assert await cluster.hear(1) == [f"{len(names)} problems."]
    return cluster


def acknowledge(cluster: ScriptedCluster) -> None:
    incident = cluster.state.incidents[0]
    cluster.settings["ack"] = Acknowledgement(incident.id, Place("lab", "shop"), ALICE, cluster.now)


async def test_remark_opens_no_incident_and_keeps_none_open() -> None:
    cluster = await make_cluster("web")
    cluster.break_app("web", "budget")
    assert await cluster.wait(20) == []

    for _ in range(2):
        cluster.break_app("web", "image")
        assert await cluster.hear(5) == [f"deploy/web: {NO_IMAGE}."]
        cluster.repair_app("web", "image")
        assert "resolved after" in (await cluster.wait(40))[-1].text


async def test_each_outage_beside_an_old_warning_notifies_and_is_told_to_be_over() -> None:
    cluster = await make_old_warning()

    for _ in range(3):
        cluster.break_app("web", "image")
        assert await cluster.hear(10) == [f"deploy/web got worse: {NO_IMAGE}."]
        assert cluster.state.incidents[0].since == cluster.now - 10 * MINUTE
        cluster.repair_app("web", "image")
        line = (await cluster.wait(10))[-1]
        assert "deploy/web is no longer critical. Still open: autoscaler does not work." in line.text
        assert not line.is_loud


async def test_new_cause_notifies_with_its_sentence() -> None:
    cluster = await make_cluster("web")
    cluster.break_app("web", "config")
    await cluster.wait(5)

    cluster.repair_app("web", "config")
    cluster.break_app("web", "image")

    (line,) = [seen for seen in await cluster.wait(20) if seen.is_loud]
    assert f"deploy/web has a new problem: {NO_IMAGE}.\nThe registry has no image `web:v1`." in line.text


async def test_reminders_count_from_the_outage_though_the_warning_before_it_was_acknowledged() -> None:
    cluster = await make_old_warning()
    acknowledge(cluster)

    cluster.break_app("web", "image")

    assert await cluster.hear(61) == [f"deploy/web got worse: {NO_IMAGE}."]
    assert await cluster.hear(1) == [f"deploy/web: {NO_IMAGE}, for 60 min now."]
    acknowledge(cluster)
    assert await cluster.hear(200) == []


async def test_outage_in_a_shared_message_notifies_mentions_and_reminds() -> None:
    cluster = await make_shared_message("api", "web")

    cluster.break_app("web", "image")

    worse, reminder = [seen for seen in await cluster.wait(65) if seen.is_loud]
    assert f"deploy/web got worse: {NO_IMAGE}." in worse.text
    assert "oncall" in worse.text
    assert f"deploy/web: {NO_IMAGE}, for 60 min now." in reminder.text


async def test_outages_in_a_shared_message_share_their_lines() -> None:
    cluster = await make_shared_message("api", "cart", "web")

    cluster.break_app("api", "image")
    cluster.break_app("cart", "image")
    await cluster.wait()
    cluster.break_app("web", "image")

    assert await cluster.hear(70) == [
        "2 problems got worse.",
        f"deploy/web got worse: {NO_IMAGE}.",
        "3 problems are still critical, and no one has acknowledged them.",
    ]


async def test_outages_that_join_a_storm_are_announced_together() -> None:
    timing = replace(AlertTiming(), storm_threshold=1, storm_pause=3 * MINUTE)
    cluster = await make_cluster("a", "b", "c", "d", timing=timing)
    cluster.break_app("a", "image")
    headlines = []

    for name in ("b", "c", "d"):
        cluster.break_app(name, "image")
        headlines += await cluster.hear(1)

    assert headlines + await cluster.hear(10) == ["2 problems.", "2 more problems began."]


async def test_outage_that_begins_in_a_silence_notifies_at_its_end() -> None:
    cluster = await make_old_warning()
    cluster.silence("web", 30)
    cluster.break_app("web", "image")

    assert await cluster.hear(29) == []
    assert await cluster.hear(10) == [f"deploy/web got worse: {NO_IMAGE}."]


async def test_critical_channel_hears_of_outages_but_not_of_the_warning_beside_them() -> None:
    cluster = await make_old_warning(least=Severity.CRITICAL)
    headlines = []

    for _ in range(2):
        cluster.break_app("web", "image")
        headlines += await cluster.hear(5)
        cluster.repair_app("web", "image")
        headlines += await cluster.hear(10)

    assert headlines == [f"deploy/web: {NO_IMAGE}.", f"deploy/web got worse: {NO_IMAGE}."]


@pytest.mark.parametrize("unlisted", ["pods", "workloads"])
async def test_missing_list_makes_no_outage_milder(unlisted: str) -> None:
    cluster = await make_old_warning()
    cluster.break_app("web", "image")
    await cluster.wait(5)

    cluster.unlisted = (unlisted,)
    messages = await cluster.wait(20)
    assert cluster.state.incidents[0].severity is Severity.CRITICAL
    cluster.unlisted = ()

    assert [seen.text for seen in messages + await cluster.wait(5) if seen.is_new and seen.apps] == []


def load_released_cluster() -> ScriptedCluster:
    """Return incidents as the released version stored them. `ledger` was repaired, but a remark kept it open."""
    later = START + 12 * MINUTE
    faults = {
        "shared1": {"image": START},
        "shared2": {"autoscaler": START},
        "down": {"image": later},
        "warned": {"autoscaler": later},
        "ledger": {"budget": later},
        "fixed": {},
    }
    cluster = ScriptedCluster(*(ScriptedApp(name, faults=app_faults) for name, app_faults in faults.items()))
    cluster.subscribe()
    cluster.state = codec.loads(AlertState, Path(__file__).with_name("released_state.json").read_text())
    cluster.now = START + 122 * MINUTE
    keys = (post.key for incident in cluster.state.incidents for post in incident.posts)
    cluster.messages = dict.fromkeys(keys)
    return cluster


async def test_incidents_of_the_released_version_notify_no_one_after_the_upgrade() -> None:
    cluster = load_released_cluster()
    ids = [incident.id for incident in cluster.state.incidents]

    (edit,) = await cluster.wait(10)

    assert not edit.is_new
    assert "deploy/ledger: resolved" in edit.text
    assert [incident.id for incident in cluster.state.incidents] == ids
    assert await cluster.hear(45) == []


@pytest.mark.parametrize("app", ["shared2", "warned", "ledger", "fixed"])
async def test_outage_of_an_incident_of_the_released_version_notifies(app: str) -> None:
    cluster = load_released_cluster()

    cluster.break_app(app, "image")

    (headline,) = await cluster.hear(10)
    assert headline.startswith(f"deploy/{app}")
    assert NO_IMAGE in headline
