"""What is over is recorded with its worst state, and the records say how far back they are complete."""

from datetime import timedelta

from rigs.clusters.scripted_apps import MINUTE, ScriptedApp, ScriptedCluster
from rigs.fakes.clock import START

from bot.core.alerts.history import record_past_alerts
from bot.core.alerts.incident import AlertState, AlertSubject, PastAlert
from bot.core.plan import Place
from bot.core.severity import Severity


def make_record(minute: int) -> PastAlert:
    subject = AlertSubject(Place("lab", "shop"), "deploy/web")
    return PastAlert("3fa91c", subject, Severity.WARNING, "crashes", START, START + minute * MINUTE)


async def test_outage_and_the_warning_around_it_are_each_recorded_with_their_own_times() -> None:
    cluster = ScriptedCluster(ScriptedApp("web"))
    cluster.break_app("web", "autoscaler")
    await cluster.wait(20)
    cluster.break_app("web", "image")
    await cluster.wait(9)
    cluster.repair_app("web", "image")
    await cluster.wait(20)
    cluster.repair_app("web", "autoscaler")

    await cluster.wait(60)

    assert [(past.severity, past.title, past.since, past.until) for past in cluster.state.past] == [
        (Severity.CRITICAL, "image cannot be pulled", START + 20 * MINUTE, START + 30 * MINUTE),
        (Severity.WARNING, "autoscaler does not work", START, START + 50 * MINUTE),
    ]


def test_records_that_are_dropped_move_the_start_of_the_records() -> None:
    state = record_past_alerts(AlertState("lab"), [], START)
    assert state.recorded_since == START

    state = record_past_alerts(state, [make_record(minute) for minute in range(1, 1004)], START + timedelta(days=1))
    assert (len(state.past), state.recorded_since) == (1000, START + 3 * MINUTE)

    state = record_past_alerts(state, [], START + timedelta(days=40))
    assert (state.past, state.recorded_since) == ((), START + 1003 * MINUTE)
