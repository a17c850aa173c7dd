"""An alert shows its cause, the preceding change and the fix, with safely escaped text."""

import re
from dataclasses import replace
from datetime import timedelta

from rigs.assessed_health import Objects, app
from rigs.chat import as_text, labels
from rigs.observed_cluster import HOUR, MINUTE, Observed
from rigs.virtual_cluster import DEPLOYMENTS, PODS, SETS

from bot.core import codec
from bot.core.alerts.incident import Change
from bot.core.alerts.settings import Acknowledgement
from bot.core.alerts.telling import Card
from bot.core.health.alerting.message import card_reply, line_reply
from bot.core.plan import Place
from bot.core.reply import Link
from bot.demo.faults import set_faults


def running(*names: str) -> Observed:
    seen = Observed()
    for name in names:
        app(seen.lab, name, f"{name}:v1")
    seen.lab.wait(HOUR)
    return seen


def texts(seen: Observed, channel: str = "ops") -> list[str]:
    """Return the messages of a channel as they are now."""
    keys = dict.fromkeys(one.key for one in seen.tellings if isinstance(one, Card) and one.channel == channel)
    return [as_text(card_reply(seen.newest(key), seen.lab.now)) for key in keys]


def test_a_message_has_the_cause_the_change_before_it_and_buttons_that_are_commands() -> None:
    seen = running("web")
    seen.alerts()
    seen.look()
    seen.lab.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.live(3 * MINUTE)
    (card,) = seen.messages

    change = Change(seen.lab.now - timedelta(minutes=3), "@alice: Deploy web v-bad")
    shown = replace(card.incidents[0], incident=replace(card.incidents[0].incident, change=change))
    reply = card_reply(replace(card, incidents=(shown,)), seen.lab.now)

    assert as_text(reply) == (
        "[warn] lab/shop deploy/web: image cannot be pulled.\n"
        "The registry has no image `web:v-bad`.\n"
        "Since: 10:00 UTC\n"
        "Just before: @alice: Deploy web v-bad (10:00 UTC)\n"
        "[Undo] [Acknowledge] [Silence 2 h] [Why]"
    )
    assert re.fullmatch(r"undo deploy/web --exactly deploy/web:\w+ --cluster lab -n shop", reply.buttons()[0].line)


def test_an_alert_in_another_channel_than_the_change_leads_to_the_message_of_that() -> None:
    seen = running("web")
    seen.alerts("ops")
    seen.alerts("team")
    seen.look()
    seen.change = Change(seen.lab.now, "@alice: Deploy web v-bad", "team", "request1")
    seen.lab.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.live(3 * MINUTE)

    ops, team = (card_reply(card, seen.lab.now) for card in seen.messages)

    assert [part.key for part in ops.parts if isinstance(part, Link)] == ["request1"]
    assert [part.key for part in team.parts if isinstance(part, Link)] == []


def test_a_resolved_message_says_how_long_it_took_and_offers_nothing() -> None:
    seen = running("web")
    seen.alerts()
    seen.look()
    seen.lab.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.live(10 * MINUTE)
    seen.lab.image(DEPLOYMENTS, "web", "web:v2")
    seen.live(10 * MINUTE)

    assert texts(seen) == [
        "[good] lab/shop deploy/web: resolved after 13 m.\nIt was: image cannot be pulled\nSince: 10:00 UTC"
    ]
    (line,) = seen.lines
    assert line_reply(line, seen.lab.now).headline == "deploy/web: resolved after 13 m."


def test_a_broken_workload_that_is_scaled_to_zero_is_not_called_resolved() -> None:
    seen = running("web")
    seen.alerts()
    seen.look()
    seen.lab.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.live(10 * MINUTE)
    scaled = {"manager": "kubectl", "operation": "Update", "subresource": "scale", "time": "2026-11-23T10:10:00Z"}
    fields = {"fieldsV1": {"f:spec": {"f:replicas": {}}}}
    seen.lab.change(DEPLOYMENTS, "web", metadata={"managedFields": [scaled | fields]}, replicas=0)
    seen.live(10 * MINUTE)

    (text,) = texts(seen)
    assert text.startswith(
        "[plain] lab/shop deploy/web was scaled to 0 by kubectl scale.\nIt was: image cannot be pulled"
    )
    (line,) = seen.lines
    assert line_reply(line, seen.lab.now).headline == "deploy/web was scaled to 0 by kubectl scale."

    seen.lab.change(DEPLOYMENTS, "web", replicas=3)
    seen.live(10 * MINUTE)
    (text,) = texts(seen)
    assert "deploy/web: image cannot be pulled" in text


def test_a_broken_workload_that_is_deleted_is_not_called_resolved() -> None:
    seen = running("web")
    seen.alerts()
    seen.look()
    seen.lab.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.live(10 * MINUTE)

    seen.lab.delete(DEPLOYMENTS, "web")
    for resource in (SETS, PODS):
        for one in seen.lab.store.list(resource, "shop"):
            seen.lab.delete(resource, one["metadata"]["name"])
    seen.live(10 * MINUTE)

    (text,) = texts(seen)
    assert text.startswith("[plain] lab/shop deploy/web was deleted.")


def test_who_takes_care_of_an_incident_stands_on_it() -> None:
    seen = running("web")
    seen.alerts()
    seen.look()
    seen.lab.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.live(5 * MINUTE)
    owner = seen.settings[0].owner
    seen.settings.append(Acknowledgement(seen.open[0].id, Place("lab", "shop"), owner, seen.lab.now))

    seen.look()

    reply = card_reply(seen.newest(seen.messages[0].key), seen.lab.now)
    assert "Acknowledged by: @alice" in as_text(reply)
    assert "Acknowledge" not in labels(reply.buttons())


def test_the_channel_of_one_namespace_reads_nothing_of_another() -> None:
    seen = running("web")
    other = {"metadata": {"name": "vault"}}
    seen.lab.create("namespaces", other, namespace="")
    labelled = {"app": "ledger"}
    pods = {"metadata": {"labels": labelled}, "spec": {"containers": [{"name": "main", "image": "ledger:v1"}]}}
    body = {"metadata": {"name": "ledger"}, "spec": {"replicas": 6, "selector": {"matchLabels": labelled}}}
    seen.lab.create(DEPLOYMENTS, {**body, "spec": {**body["spec"], "template": pods}}, namespace="vault")
    seen.lab.wait(MINUTE)
    seen.alerts("shop", "shop")
    seen.alerts("ops")
    seen.look()

    set_faults(seen.lab.store, nodes=["lab-worker-1"])
    seen.live(HOUR)

    assert "vault deploy/ledger" in texts(seen, "ops")[0]
    (text,) = texts(seen, "shop")
    assert "deploy/web" in text
    assert "vault" not in text
    assert "ledger" not in text


def test_no_secret_of_an_event_or_a_status_reaches_a_message() -> None:
    seen = running("web")
    seen.alerts()
    seen.look()
    seen.lab.image(DEPLOYMENTS, "web", "web:v-bad")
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
    seen.live(HOUR)

    (text,) = texts(seen)
    assert "deploy/web: " in text
    assert "canary" not in text
    assert "canary" not in codec.dumps(seen.state)
