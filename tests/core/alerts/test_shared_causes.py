"""An alert that several apps share names them all, and notifies those whom a further outage concerns."""

from dataclasses import replace
from datetime import timedelta

from rigs.bots.chat import as_text
from rigs.clusters.health import Objects, create_app
from rigs.clusters.observed_cluster import ALICE, MINUTE, ObservedCluster
from rigs.clusters.virtual_cluster import DEPLOYMENTS

from bot.core.alerts.message import render_card, render_thread_update
from bot.core.alerts.notifications import ThreadEvent
from bot.core.alerts.selection import Selection
from bot.core.alerts.settings import AlertRoute, Silence
from bot.core.plan import Place
from bot.demo.faults import set_faults

SHOP = Place("lab", "shop")


def refuse_pulls(objects: Objects) -> None:
    for pod in objects["pods"]:
        for status in pod["status"].get("containerStatuses") or ():
            if (waiting := status["state"].get("waiting")) and "Pull" in waiting["reason"]:
                waiting["message"] = "failed to authorize: unexpected status: 401 Unauthorized"
    objects["events"] = []


def make_registry_outage() -> ObservedCluster:
    """Three apps cannot pull their images; `web` still runs. Channels follow all, `api` and `web`."""
    observed = ObservedCluster()
    create_app(observed.cluster, "web", "registry.example.com/web:v1", 1)
    observed.cluster.wait(10 * MINUTE)
    observed.alerts("shop", "shop")
    observed.settings += (
        AlertRoute(app, SHOP, ALICE, observed.cluster.now, app, selection=Selection(app)) for app in ("api", "web")
    )
    observed.observe()
    observed.edit = refuse_pulls
    set_faults(observed.cluster.store, images=["registry.example.com"])
    for app in ("search", "api", "cart"):
        create_app(observed.cluster, app, f"registry.example.com/{app}:v1", 1)
    observed.advance(4 * MINUTE)
    return observed


def lose_pods(observed: ObservedCluster, app: str) -> None:
    for pod in observed.cluster.pods():
        if pod["metadata"]["labels"]["app"] == app:
            observed.cluster.store.delete("pods", "shop", pod["metadata"]["name"])
    observed.advance(6 * MINUTE)


def test_shared_alert_tells_a_namespace_what_its_pods_report_and_can_be_acknowledged() -> None:
    observed = make_registry_outage()

    text = as_text(render_card(observed.newest(observed.messages[0].key), observed.cluster.now))

    assert "deploy/api, deploy/cart, deploy/search are in trouble because of it." in text
    assert "registry.example.com/api:v1" in text
    assert "[Acknowledge] [Silence 2 h]" in text


def test_outage_that_joins_a_shared_alert_notifies_once_each_channel_that_follows_the_app() -> None:
    observed = make_registry_outage()

    lose_pods(observed, "web")

    (line,) = observed.lines
    assert (line.channel, line.event, line.is_broadcast) == ("shop", ThreadEvent.SPREAD, True)
    assert render_thread_update(line, observed.cluster.now).headline == (
        "deploy/web is down too, because of registry/registry.example.com: image cannot be pulled."
    )
    assert [card.channel for card in observed.messages] == ["shop", "api", "web"]


def test_outage_that_joins_a_shared_alert_waits_for_the_end_of_its_silence() -> None:
    observed = make_registry_outage()
    observed.silence("deploy/web", 8 * MINUTE)

    lose_pods(observed, "web")
    assert observed.events == []
    assert [card.channel for card in observed.messages] == ["shop", "api"]

    observed.advance(3 * MINUTE)
    assert observed.events == [ThreadEvent.SPREAD]


def test_silence_of_a_shared_cause_covers_the_apps_that_it_takes_down() -> None:
    observed = make_registry_outage()
    now, (incident,) = observed.cluster.now, observed.open
    silence = Silence("quiet", incident.subject.place, ALICE, now, now + timedelta(hours=1))
    observed.settings.append(replace(silence, label=incident.subject.label))

    lose_pods(observed, "web")

    assert observed.events == []
    assert [card.channel for card in observed.messages] == ["shop", "api"]


def test_app_that_leaves_a_shared_alert_for_a_new_cause_is_told_before_that_alert_ends() -> None:
    observed = make_registry_outage()

    set_faults(observed.cluster.store)
    for app, version in (("api", "v-crash"), ("cart", "v2"), ("search", "v2")):
        observed.cluster.image(DEPLOYMENTS, app, f"{app}:{version}")
    observed.advance(4 * MINUTE)

    assert [incident.subject.label for incident in observed.open] == ["registry/registry.example.com", "deploy/api"]
