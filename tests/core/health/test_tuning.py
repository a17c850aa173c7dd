"""Routes by app and label, ignored rules and hold times: from a broken cluster to what each channel is told."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.clusters.health import HOUR, MINUTE, build_snapshot, copy_objects, create_app, format_time, lose_node
from rigs.clusters.virtual_cluster import DEPLOYMENTS, NAMESPACE, VirtualCluster
from rigs.fakes.store_values import BOB
from rigs.samples.digests import SHOP, build_digest, build_report, make_healthy_cluster
from rigs.samples.incidents import make_incident

from bot.core.alerts.evaluate import evaluate_incidents
from bot.core.alerts.incident import AlertState, Resolution
from bot.core.alerts.notifications import IncidentCard, plan_notifications
from bot.core.alerts.observation import observe
from bot.core.alerts.selection import EVERYTHING, HoldRule, Selection
from bot.core.alerts.settings import AlertRoute, HoldTimes, IgnoredRule, IncidentView
from bot.core.alerts.timing import AlertTiming
from bot.core.digests.hourly_sample import add_sample
from bot.core.digests.report import compute_health
from bot.core.plan import Place
from bot.core.reply import Tone
from bot.slack.render.plain_text import format_reply

PAYMENTS = Selection(selector="team=payments")


@pytest.fixture
def cluster() -> VirtualCluster:
    """`pay`, of the team payments, and `search` have had no pod for 20 minutes; `web` is healthy."""
    cluster = make_healthy_cluster("web")
    for name in ("pay", "search"):
        create_app(cluster, name, f"{name}:v-bad")
    cluster.change(DEPLOYMENTS, "pay", metadata={"labels": {"team": "payments", "app.kubernetes.io/part-of": "money"}})
    cluster.wait(20 * 60)
    return cluster


def make_ignored(cluster, selection, rule="image-pull", place=SHOP) -> IgnoredRule:
    return IgnoredRule("i1", place, BOB, cluster.now, cluster.now + HOUR, rule, selection, "the registry moves")


def make_holds(cluster, *holds) -> HoldTimes:
    return HoldTimes("h1", Place("lab", ""), BOB, cluster.now, holds)


def look(cluster, *settings, state=None, objects=None) -> AlertState:
    observation = observe(build_snapshot(objects or copy_objects(cluster.store)), cluster.now, 1, settings)
    return evaluate_incidents(state or AlertState("lab"), observation, cluster.now, AlertTiming())


def list_open(state) -> list[str]:
    return sorted(incident.subject.label for incident in state.incidents if incident.resolved is None)


def list_posted(cluster, state, *selections) -> list[str]:
    routes = [
        AlertRoute(f"r{at}", SHOP, BOB, cluster.now - HOUR, "C1", selection=selection)
        for at, selection in enumerate(selections)
    ]
    cards = plan_notifications(state, routes, cluster.now, AlertTiming()).notifications
    return sorted(
        view.incident.subject.label for card in cards if isinstance(card, IncidentCard) for view in card.incidents
    )


def test_route_posts_only_what_it_selects_and_each_alert_once(cluster: VirtualCluster) -> None:
    state = look(cluster)

    for selection in (PAYMENTS, Selection("pay"), Selection("money"), Selection("deploy/pay")):
        assert list_posted(cluster, state, selection) == ["deploy/pay"]
    assert list_posted(cluster, state, Selection(selector="app=search")) == ["deploy/search"]  # a label of its pods
    assert list_posted(cluster, state, Selection("web"), Selection("sts/pay")) == []
    assert list_posted(cluster, state, PAYMENTS, Selection("pay"), EVERYTHING) == ["deploy/pay", "deploy/search"]


def test_route_of_an_app_gets_the_lost_node_under_it() -> None:
    cluster = make_healthy_cluster("web")
    objects = copy_objects(cluster.store)
    node = objects["pods"][0]["spec"]["nodeName"]
    lose_node(objects, node, cluster.now)
    cluster.now += 20 * MINUTE

    state = look(cluster, objects=objects)

    assert list_posted(cluster, state, Selection("web")) == [f"node/{node}"]
    assert list_posted(cluster, state, Selection("other")) == []


def test_certificate_is_routed_to_each_app_behind_it_and_ignored_for_none_alone() -> None:
    cluster = make_healthy_cluster("api", "web", "other")
    objects = copy_objects(cluster.store)
    meta = {"namespace": NAMESPACE, "creationTimestamp": format_time(cluster.now - HOUR)}
    objects["services"] = [
        {"metadata": {**meta, "name": f"{app}-http"}, "spec": {"selector": {"app": app}, "ports": [{"port": 80}]}}
        for app in ("api", "web")
    ]
    paths = [
        {"path": "/", "backend": {"service": {"name": f"{app}-http", "port": {"number": 80}}}} for app in ("api", "web")
    ]
    rules = [{"host": "shop.example.com", "http": {"paths": paths}}]
    objects["ingresses"] = [{"metadata": {**meta, "name": "shop"}, "spec": {"rules": rules}}]
    status = {"notAfter": format_time(cluster.now + HOUR), "renewalTime": format_time(cluster.now - 48 * HOUR)}
    objects["certificates"] = [
        {"metadata": {**meta, "name": "tls"}, "spec": {"dnsNames": ["shop.example.com"]}, "status": status}
    ]

    state = look(cluster, make_ignored(cluster, Selection("api"), "certificate-expires"), objects=objects)

    assert "certificate/tls" in list_posted(cluster, state, Selection("web"))
    assert list_posted(cluster, state, Selection("other")) == []


def test_ignored_rule_takes_its_symptoms_along_and_spares_other_apps(cluster: VirtualCluster) -> None:
    for selection in (PAYMENTS, Selection("pay")):
        assert list_open(look(cluster, make_ignored(cluster, selection))) == ["deploy/search"]
    assert list_open(look(cluster, make_ignored(cluster, EVERYTHING, place=Place("lab", "")))) == []


def test_ignored_rule_counts_only_for_its_rule_place_and_time(cluster: VirtualCluster) -> None:
    settings = (
        make_ignored(cluster, PAYMENTS, "crash-loop"),
        make_ignored(cluster, PAYMENTS, "unavailable"),
        make_ignored(cluster, PAYMENTS, place=Place("lab", "data")),
        make_ignored(cluster, PAYMENTS, place=Place("prod", NAMESPACE)),
        replace(make_ignored(cluster, PAYMENTS), until=cluster.now),
    )

    assert list_open(look(cluster, *settings)) == ["deploy/pay", "deploy/search"]


def test_open_alert_ends_as_ignored_and_returns_when_the_time_is_over(cluster: VirtualCluster) -> None:
    ignored = make_ignored(cluster, PAYMENTS)

    state = look(cluster, ignored, state=look(cluster))

    assert [incident.resolution for incident in state.incidents if incident.resolved] == [Resolution.IGNORED]
    cluster.wait(3600)
    assert list_open(look(cluster, ignored, state=state)) == ["deploy/pay", "deploy/search"]


def test_digest_names_an_ignored_problem_apart_and_is_not_green(cluster: VirtualCluster) -> None:
    snapshot, settings = build_snapshot(copy_objects(cluster.store)), [make_ignored(cluster, EVERYTHING)]

    digest = build_digest(
        build_report(cluster, health=compute_health(snapshot, cluster.now, {NAMESPACE}, None, settings))
    )

    assert digest.main.tone is Tone.PLAIN
    assert digest.main.headline == "No problem except 2 that are ignored. 1 of 3 workloads has all replicas."
    assert "`deploy/pay`: image cannot be pulled; ignored until 12:20 by @Bob: the registry moves" in format_reply(
        digest.main
    )
    assert add_sample(None, snapshot, cluster.now, settings).problems == ()


def test_digest_counts_a_problem_at_once_while_its_alert_is_open() -> None:
    cluster = make_healthy_cluster("web")
    create_app(cluster, "pay", "pay:v-bad")
    cluster.wait(45)
    alert = IncidentView(make_incident(label="deploy/pay", place=SHOP))

    without, with_alert = (build_digest(build_report(cluster, alerts=alerts)).main for alerts in ((), (alert,)))

    assert without.headline.startswith("1 problem just began.")
    assert with_alert.headline.startswith("1 critical problem.")


def test_hold_time_delays_a_rule_and_its_symptoms(cluster: VirtualCluster) -> None:
    holds = make_holds(cluster, HoldRule(("image-pull",), 30 * MINUTE, selection=PAYMENTS))

    assert list_open(look(cluster, holds)) == ["deploy/search"]
    cluster.wait(11 * 60)
    assert list_open(look(cluster, holds)) == ["deploy/pay", "deploy/search"]


def test_hold_time_of_the_first_matching_entry_applies_and_may_be_shorter() -> None:
    cluster = make_healthy_cluster("web")
    create_app(cluster, "pay", "pay:v-bad")
    cluster.wait(45)
    short, long = (HoldRule(("image-pull",), timedelta(seconds=seconds), namespaces=("sh*",)) for seconds in (10, 600))

    assert list_open(look(cluster)) == []
    assert list_open(look(cluster, make_holds(cluster, short, long))) == ["deploy/pay"]
    assert list_open(look(cluster, make_holds(cluster, replace(short, namespaces=("data",)), long))) == []


def test_hold_time_of_a_crash_loop_ends_although_the_pod_restarts() -> None:
    cluster = make_healthy_cluster("web")
    create_app(cluster, "pay", "pay:v-crash")
    holds = make_holds(cluster, HoldRule(("crash-loop",), 30 * MINUTE))
    opened = []

    for _ in range(12):
        cluster.wait(170)
        opened.append(bool(list_open(look(cluster, holds))))

    assert opened == [False] * 10 + [True] * 2
