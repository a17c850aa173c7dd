"""Incidents as a look at a cluster would find them."""

from dataclasses import replace
from datetime import timedelta
from typing import Final

from rigs.fakes.planning import NOW

from bot.core.alerts.incident import AlertFinding, AlertState, AlertSubject, Incident, PrecedingChange
from bot.core.alerts.message import render_incident
from bot.core.alerts.settings import Acknowledgement, IncidentView
from bot.core.people import Actor
from bot.core.plan import Place
from bot.core.reply import Reply
from bot.core.severity import Severity

SHOP: Final = Place("dev", "shop")
DEV: Final = Place("dev", "")
CRASHES: Final = "3fa91c"
NODE: Final = "77aa01"


def make_incident(
    name: str = CRASHES,
    label: str = "deploy/myapp",
    place: Place = SHOP,
    severity: Severity = Severity.CRITICAL,
    **more: object,
) -> Incident:
    """Something that crashes for 12 minutes."""
    since = NOW - timedelta(minutes=12)
    sentence, values = f"{label} crashes: exit code 1.", (("restarts", "17"),)
    finding = AlertFinding(
        "crash-loop", severity, "crashes on start", sentence, f"logs {label}", since, timedelta(minutes=2), values
    )
    return Incident(name, AlertSubject(place, label), severity, (finding,), since, since, **more)


def make_alert_state(*incidents: Incident) -> AlertState:
    """What is known of dev since yesterday."""
    return AlertState("dev", incidents, first_observed=NOW - timedelta(days=1))


def make_open_and_resolved_replies() -> tuple[Reply, Reply]:
    """The message of an alert as it is while someone takes care of it, and after its end."""
    since = NOW - timedelta(minutes=4)
    sentence = "The registry has no image `web:v42`. v41 still serves 3 of 3 pods."
    finding = AlertFinding("image-pull", Severity.WARNING, "image cannot be pulled", sentence, "undo web", since)
    change = PrecedingChange(since, "@alice: Deploy web v42")
    failing_incident = Incident(
        CRASHES, AlertSubject(SHOP, "deploy/web"), Severity.WARNING, (finding,), since, since, change=change
    )
    acknowledged = IncidentView(failing_incident, Acknowledgement(CRASHES, SHOP, Actor("bob", "bob"), NOW))
    resolved = IncidentView(replace(failing_incident, resolved=NOW + timedelta(minutes=9)))
    replies = (
        render_incident(acknowledged, "ops", (SHOP,), NOW),
        render_incident(resolved, "ops", (SHOP,), NOW + timedelta(minutes=9)),
    )
    begun, ended = (reply.with_buttons(lambda button: replace(button, id=f"b-{button.label}")) for reply in replies)
    return begun, ended
