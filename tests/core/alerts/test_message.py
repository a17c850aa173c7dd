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


def running(*names: str) -> ObservedCluster:
    seen = ObservedCluster()
    for name in names:
        create_app(seen.cluster, name, f"{name}:v1")
    seen.cluster.wait(HOUR)
    return seen


def texts(seen: ObservedCluster, channel: str = "ops") -> list[str]:
    """Return the messages of a channel as they are now."""
    keys = dict.fromkeys(
        notification.key
        for notification in seen.notifications
        if isinstance(notification, IncidentCard) and notification.channel == channel
    )
    return [as_text(render_card(seen.newest(key), seen.cluster.now)) for key in keys]


def test_a_message_has_the_cause_the_change_before_it_and_buttons_that_are_commands() -> None:
    seen = running("web")
    seen.alerts()
    seen.observe()
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(3 * MINUTE)
    (card,) = seen.messages

    change = PrecedingChange(seen.cluster.now - timedelta(minutes=3), "@alice: Deploy web v-bad")
    incident_view = replace(card.incidents[0], incident=replace(card.incidents[0].incident, change=change))
    reply = render_card(replace(card, incidents=(incident_view,)), seen.cluster.now)

    assert as_text(reply) == (
        "[warn] lab/shop deploy/web: image cannot be pulled.\n"
        "The registry has no image `web:v-bad`.\n"
        "Since: 10:00 UTC\n"
        "Just before: @alice: Deploy web v-bad (10:00 UTC)\n"
        "[Undo] [Acknowledge] [Silence 2 h] [Why]"
    )
    assert re.fullmatch(r"undo deploy/web --exactly deploy/web:\w+ --cluster lab -n shop", reply.buttons()[0].line)


def test_alert_links_to_the_change_message_in_another_channel() -> None:
    seen = running("web")
    seen.alerts("ops")
    seen.alerts("team")
    seen.observe()
    seen.change = PrecedingChange(seen.cluster.now, "@alice: Deploy web v-bad", "team", "request1")
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(3 * MINUTE)

    ops, team = (render_card(card, seen.cluster.now) for card in seen.messages)

    assert [part.key for part in ops.parts if isinstance(part, Link)] == ["request1"]
    assert [part.key for part in team.parts if isinstance(part, Link)] == []


def test_a_resolved_message_says_how_long_it_took_and_offers_nothing() -> None:
    seen = running("web")
    seen.alerts()
    seen.observe()
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(10 * MINUTE)
    seen.cluster.image(DEPLOYMENTS, "web", "web:v2")
    seen.advance(10 * MINUTE)

    assert texts(seen) == [
        "[good] lab/shop deploy/web: resolved after 13 m.\nIt was: image cannot be pulled\nSince: 10:00 UTC"
    ]
    (line,) = seen.lines
    assert render_thread_update(line, seen.cluster.now).headline == "deploy/web: resolved after 13 m."


def test_a_broken_workload_that_is_scaled_to_zero_is_not_called_resolved() -> None:
    seen = running("web")
    seen.alerts()
    seen.observe()
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(10 * MINUTE)
    scaled = {"manager": "kubectl", "operation": "Update", "subresource": "scale", "time": "2026-11-23T10:10:00Z"}
    fields = {"fieldsV1": {"f:spec": {"f:replicas": {}}}}
    seen.cluster.change(DEPLOYMENTS, "web", metadata={"managedFields": [scaled | fields]}, replicas=0)
    seen.advance(10 * MINUTE)

    (text,) = texts(seen)
    assert text.startswith(
        "[plain] lab/shop deploy/web was scaled to 0 by kubectl scale.\nIt was: image cannot be pulled"
    )
    (line,) = seen.lines
    assert render_thread_update(line, seen.cluster.now).headline == "deploy/web was scaled to 0 by kubectl scale."

    seen.cluster.change(DEPLOYMENTS, "web", replicas=3)
    seen.advance(10 * MINUTE)
    (text,) = texts(seen)
    assert "deploy/web: image cannot be pulled" in text


def test_a_broken_workload_that_is_deleted_is_not_called_resolved() -> None:
    seen = running("web")
    seen.alerts()
    seen.observe()
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(10 * MINUTE)

    seen.cluster.delete(DEPLOYMENTS, "web")
    for resource in (SETS, PODS):
        for one in seen.cluster.store.list(resource, "shop"):
            seen.cluster.delete(resource, one["metadata"]["name"])
    seen.advance(10 * MINUTE)

    (text,) = texts(seen)
    assert text.startswith("[plain] lab/shop deploy/web was deleted.")


def test_incident_shows_its_assignee() -> None:
    seen = running("web")
    seen.alerts()
    seen.observe()
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(5 * MINUTE)
    owner = seen.settings[0].owner
    seen.settings.append(Acknowledgement(seen.open[0].id, Place("lab", "shop"), owner, seen.cluster.now))

    seen.observe()

    reply = render_card(seen.newest(seen.messages[0].key), seen.cluster.now)
    assert "Acknowledged by: @alice" in as_text(reply)
    assert "Acknowledge" not in get_labels(reply.buttons())


def test_namespace_channel_gets_no_alert_of_another_namespace() -> None:
    seen = running("web")
    other = {"metadata": {"name": "vault"}}
    seen.cluster.create("namespaces", other, namespace="")
    labelled = {"app": "ledger"}
    pods = {"metadata": {"labels": labelled}, "spec": {"containers": [{"name": "main", "image": "ledger:v1"}]}}
    body = {"metadata": {"name": "ledger"}, "spec": {"replicas": 6, "selector": {"matchLabels": labelled}}}
    seen.cluster.create(DEPLOYMENTS, {**body, "spec": {**body["spec"], "template": pods}}, namespace="vault")
    seen.cluster.wait(MINUTE)
    seen.alerts("shop", "shop")
    seen.alerts("ops")
    seen.observe()

    set_faults(seen.cluster.store, nodes=["lab-worker-1"])
    seen.advance(HOUR)

    assert "vault deploy/ledger" in texts(seen, "ops")[0]
    (text,) = texts(seen, "shop")
    assert "deploy/web" in text
    assert "vault" not in text
    assert "ledger" not in text


def test_no_secret_of_an_event_or_a_status_reaches_a_message() -> None:
    seen = running("web")
    seen.alerts()
    seen.observe()
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    login = "https://bob:canary-two@registry.example.com"  # pragma: allowlist secret
    said = f"login refused: password=canary-one {login} Bearer canary-three-of-three"

    def poison(found: Objects) -> None:
        for pod in found["pods"]:
            for status in pod["status"].get("containerStatuses") or ():
                if waiting := status["state"].get("waiting"):
                    waiting["message"] = said
        for event in found["events"]:
            event["message"] = said

    seen.edit = poison
    seen.advance(HOUR)

    (text,) = texts(seen)
    assert "deploy/web: " in text
    assert "canary" not in text
    assert "canary" not in codec.dumps(seen.state)
