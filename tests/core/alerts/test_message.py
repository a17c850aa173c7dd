"""An alert shows its cause, the preceding change and the fix, with safely escaped text."""

import re
from dataclasses import replace
from datetime import timedelta

from rigs.bots.chat import as_text, get_labels
from rigs.clusters.health import Objects, create_app
from rigs.clusters.observed_cluster import HOUR, MINUTE, ObservedCluster
from rigs.clusters.virtual_cluster import DEPLOYMENTS, PODS, SETS

from bot.core import codec
from bot.core.alerts.incident import PrecedingChange
from bot.core.alerts.message import render_card, render_thread_update
from bot.core.alerts.notifications import IncidentCard
from bot.core.alerts.settings import Acknowledgement
from bot.core.plan import Place
from bot.core.reply import Link
from bot.demo.faults import set_faults


def make_running_cluster(*names: str) -> ObservedCluster:
    observed = ObservedCluster()
    for name in names:
        create_app(observed.cluster, name, f"{name}:v1")
    observed.cluster.wait(HOUR)
    return observed


def list_message_texts(observed: ObservedCluster, channel: str = "ops") -> list[str]:
    """Return the messages of a channel as they are now."""
    keys = dict.fromkeys(
        notification.key
        for notification in observed.notifications
        if isinstance(notification, IncidentCard) and notification.channel == channel
    )
    return [as_text(render_card(observed.newest(key), observed.cluster.now)) for key in keys]


def test_a_message_has_the_cause_the_change_before_it_and_buttons_that_are_commands() -> None:
    observed = make_running_cluster("web")
    observed.alerts()
    observed.observe()
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(3 * MINUTE)
    (card,) = observed.messages

    change = PrecedingChange(observed.cluster.now - timedelta(minutes=3), "@alice: Deploy web v-bad")
    incident_view = replace(card.incidents[0], incident=replace(card.incidents[0].incident, change=change))
    reply = render_card(replace(card, incidents=(incident_view,)), observed.cluster.now)

    assert as_text(reply) == (
        "[warn] lab/shop deploy/web: image cannot be pulled.\n"
        "The registry has no image `web:v-bad`.\n"
        "Since: 10:00 UTC\n"
        "Just before: @alice: Deploy web v-bad (10:00 UTC)\n"
        "[Undo] [Acknowledge] [Silence 2 h] [Why]"
    )
    assert re.fullmatch(r"undo deploy/web --exactly deploy/web:\w+ --cluster lab -n shop", reply.buttons()[0].line)


def test_alert_links_to_the_change_message_in_another_channel() -> None:
    observed = make_running_cluster("web")
    observed.alerts("ops")
    observed.alerts("team")
    observed.observe()
    observed.change = PrecedingChange(observed.cluster.now, "@alice: Deploy web v-bad", "team", "request1")
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(3 * MINUTE)

    ops, team = (render_card(card, observed.cluster.now) for card in observed.messages)

    assert [part.key for part in ops.parts if isinstance(part, Link)] == ["request1"]
    assert [part.key for part in team.parts if isinstance(part, Link)] == []


def test_outage_in_the_thread_of_a_change_is_also_shown_in_the_channel() -> None:
    observed = make_running_cluster("web")
    observed.alerts()
    observed.observe()
    observed.change = PrecedingChange(observed.cluster.now, "@alice: Deploy web v-bad", "ops", "request1")
    observed.cluster.change(DEPLOYMENTS, "web", strategy={"type": "Recreate"})
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")

    observed.advance(10 * MINUTE)

    (card,), (line,) = observed.messages, observed.lines
    assert card.key.startswith("request1~")
    assert line.is_broadcast
    assert "Just before: @alice: Deploy web v-bad" in as_text(render_thread_update(line, observed.cluster.now))


def test_a_resolved_message_says_how_long_it_took_and_offers_nothing() -> None:
    observed = make_running_cluster("web")
    observed.alerts()
    observed.observe()
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(10 * MINUTE)
    observed.cluster.image(DEPLOYMENTS, "web", "web:v2")
    observed.advance(10 * MINUTE)

    assert list_message_texts(observed) == [
        "[good] lab/shop deploy/web: resolved after 10 min.\nIt was: image cannot be pulled\nSince: 10:00 UTC"
    ]
    (line,) = observed.lines
    assert render_thread_update(line, observed.cluster.now).headline == "deploy/web: resolved after 10 min."


def test_a_broken_workload_that_is_scaled_to_zero_is_not_called_resolved() -> None:
    observed = make_running_cluster("web")
    observed.alerts()
    observed.observe()
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(10 * MINUTE)
    scaled = {"manager": "kubectl", "operation": "Update", "subresource": "scale", "time": "2026-11-23T10:10:00Z"}
    fields = {"fieldsV1": {"f:spec": {"f:replicas": {}}}}
    observed.cluster.change(DEPLOYMENTS, "web", metadata={"managedFields": [scaled | fields]}, replicas=0)
    observed.advance(10 * MINUTE)

    (text,) = list_message_texts(observed)
    assert text.startswith(
        "[plain] lab/shop deploy/web was scaled to 0 by kubectl scale.\nIt was: image cannot be pulled"
    )
    (line,) = observed.lines
    assert render_thread_update(line, observed.cluster.now).headline == "deploy/web was scaled to 0 by kubectl scale."

    observed.cluster.change(DEPLOYMENTS, "web", replicas=3)
    observed.advance(10 * MINUTE)
    (text,) = list_message_texts(observed)
    assert "deploy/web: image cannot be pulled" in text


def test_a_broken_workload_that_is_deleted_is_not_called_resolved() -> None:
    observed = make_running_cluster("web")
    observed.alerts()
    observed.observe()
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(10 * MINUTE)

    observed.cluster.delete(DEPLOYMENTS, "web")
    for resource in (SETS, PODS):
        for manifest in observed.cluster.store.list(resource, "shop"):
            observed.cluster.delete(resource, manifest["metadata"]["name"])
    observed.advance(10 * MINUTE)

    (text,) = list_message_texts(observed)
    assert text.startswith("[plain] lab/shop deploy/web was deleted.")


def test_incident_shows_its_assignee() -> None:
    observed = make_running_cluster("web")
    observed.alerts()
    observed.observe()
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(5 * MINUTE)
    owner = observed.settings[0].owner
    observed.settings.append(Acknowledgement(observed.open[0].id, Place("lab", "shop"), owner, observed.cluster.now))

    observed.observe()

    reply = render_card(observed.newest(observed.messages[0].key), observed.cluster.now)
    assert "Acknowledged by: @alice" in as_text(reply)
    assert "Acknowledge" not in get_labels(reply.buttons())


def test_namespace_channel_gets_no_alert_of_another_namespace() -> None:
    observed = make_running_cluster("web")
    other = {"metadata": {"name": "vault"}}
    observed.cluster.create("namespaces", other, namespace="")
    labelled = {"app": "ledger"}
    pods = {"metadata": {"labels": labelled}, "spec": {"containers": [{"name": "main", "image": "ledger:v1"}]}}
    body = {"metadata": {"name": "ledger"}, "spec": {"replicas": 6, "selector": {"matchLabels": labelled}}}
    observed.cluster.create(DEPLOYMENTS, {**body, "spec": {**body["spec"], "template": pods}}, namespace="vault")
    observed.cluster.wait(MINUTE)
    observed.alerts("shop", "shop")
    observed.alerts("ops")
    observed.observe()

    set_faults(observed.cluster.store, nodes=["lab-worker-1"])
    observed.advance(HOUR)

    assert "vault deploy/ledger" in list_message_texts(observed, "ops")[0]
    (text,) = list_message_texts(observed, "shop")
    assert "Pods of deploy/web ran on this node. They do not serve until it is back or they start on another" in text
    assert "[Why deploy/web]" in text
    assert "vault" not in text
    assert "ledger" not in text


def test_no_secret_of_an_event_or_a_status_reaches_a_message() -> None:
    observed = make_running_cluster("web")
    observed.alerts()
    observed.observe()
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    login = "https://bob:canary-two@registry.example.com"  # pragma: allowlist secret
    leaky_text = f"login refused: password=canary-one {login} Bearer canary-three-of-three"

    def poison(objects: Objects) -> None:
        for pod in objects["pods"]:
            for status in pod["status"].get("containerStatuses") or ():
                if waiting := status["state"].get("waiting"):
                    waiting["message"] = leaky_text
        for event in objects["events"]:
            event["message"] = leaky_text

    observed.edit = poison
    observed.advance(HOUR)

    (text,) = list_message_texts(observed)
    assert "deploy/web: " in text
    assert "canary" not in text
    assert "canary" not in codec.dumps(observed.state)
