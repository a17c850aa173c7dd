"""`alerts 7d`: past alerts, as far as the reader may see them and the records reach."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.bots.lock_rig import LockRig
from rigs.fakes.planning import NOW
from rigs.samples.incidents import DEV, SHOP, make_alert_state, make_incident

from bot.core.alerts.incident import AlertSubject, PastAlert, Resolution
from bot.core.alerts.selection import Tags
from bot.core.plan import Place
from bot.core.severity import Severity

DAY = timedelta(days=1)
CART = AlertSubject(SHOP, "deploy/cart-web", (Tags(("cart", "cart-web"), {"team": "payments"}),))
SALARIES = AlertSubject(Place("dev", "payroll"), "deploy/salaries")


def make_record(subject: AlertSubject, title: str, days_ago: int, *affects: AlertSubject) -> PastAlert:
    since = NOW - days_ago * DAY
    return PastAlert("4fa91d", subject, Severity.WARNING, title, since, since + timedelta(minutes=20), affects=affects)


@pytest.fixture
async def chat() -> LockRig:
    """myapp crashes now. The records are ten days old."""
    chat = LockRig()
    past = (
        make_record(AlertSubject(DEV, "node/worker-1"), "node is not ready", 5, SALARIES, CART),
        make_record(SALARIES, "out of memory", 2),
        make_record(CART, "image cannot be pulled", 1),
    )
    state = replace(make_alert_state(make_incident()), past=past, recorded_since=NOW - 10 * DAY)
    await chat.alerts.save_state(state, [])
    return chat


@pytest.mark.parametrize("line", ["alerts 7d", "alerts last week", "alerts 7 days"])
async def test_past_alerts_are_listed_with_the_open_ones_newest_first(chat: LockRig, line: str) -> None:
    headline, _, *rows, note = (await chat.answer(line)).text.splitlines()[:6]

    assert headline.endswith("3 alerts in dev/shop since 2026-11-16 09:00 UTC, 1 critical.")
    assert [" ".join(row.split()) for row in rows] == [
        "deploy/myapp crashes on start 08:48 UTC 12 min critical, still open",
        "deploy/cart-web image cannot be pulled Sun 2026-11-22 09:00 UTC 20 min warning, resolved",
        "node/worker-1 (deploy/cart-web) node is not ready Wed 2026-11-18 09:00 UTC 20 min warning, resolved",
    ]
    assert note.endswith("My records of dev reach back to Fri 2026-11-13 09:00 UTC.")


@pytest.mark.parametrize(
    ("line", "headline"),
    [
        ("alerts yesterday", "1 alert in dev/shop from 2026-11-22 00:00 to 2026-11-23 00:00 UTC."),
        ("what alerts did we have yesterday", "1 alert in dev/shop from 2026-11-22 00:00"),
        ("alerts since yesterday", "2 alerts in dev/shop since 2026-11-22 00:00 UTC"),
        ("alerts 7d on dev", "4 alerts in dev since"),
        ("alerts 7d for cart", "2 alerts for cart in dev/shop since"),
        ("alerts 7d -l team=payments", "2 alerts in dev/shop with the label `team=payments` since"),
        ("alerts 2026-11-15", "There was no alert in dev/shop from 2026-11-15"),
        ("alerts 2026-11-01", "I have no record of an alert in dev/shop from 2026-11-01"),
        ("alerts 30d", "Alerts that ended before then are missing."),
        ("alerts 2099-01-01", "it must begin in the past"),
    ],
)
async def test_past_alerts_are_those_of_the_time_and_scope_that_was_asked(
    chat: LockRig, line: str, headline: str
) -> None:
    assert headline in await chat.says(line)


async def test_past_alerts_of_other_namespaces_and_of_nodes_are_hidden_from_a_namespace_reader(chat: LockRig) -> None:
    reply_text = await chat.says("alerts 7d on dev", by="dave")

    assert "3 alerts in dev" in reply_text
    assert "the namespaces that you may read" in reply_text
    assert not [word for word in ("salaries", "payroll", "out of memory", "worker-1") if word in reply_text]


async def test_past_alerts_list_an_outage_once_that_was_ignored_for_a_while() -> None:
    chat, incident = LockRig(), make_incident()
    until = incident.since + timedelta(minutes=3)
    ignored = PastAlert(
        incident.id, incident.subject, incident.severity, "crashes", incident.since, until, Resolution.IGNORED
    )
    await chat.alerts.save_state(replace(make_alert_state(incident), past=(ignored,)), [])

    assert "1 alert in dev/shop" in await chat.says("alerts 7d")
