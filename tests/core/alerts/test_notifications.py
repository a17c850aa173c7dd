"""One problem gets one message, regardless of pods, nodes and duration. Normal operation gets none."""

from datetime import timedelta

from rigs.clusters.health import create_app
from rigs.clusters.observed_cluster import HOUR, MINUTE, ObservedCluster
from rigs.clusters.virtual_cluster import DEPLOYMENTS, make_workload

from bot.core.alerts.incident import PrecedingChange
from bot.core.alerts.notifications import ThreadEvent
from bot.core.severity import Severity
from bot.demo.faults import set_faults


def running(*names: str, nodes: int = 3, replicas: int = 3) -> ObservedCluster:
    """Return a cluster in which these apps run well, and whose alerts a channel gets."""
    seen = ObservedCluster(nodes=nodes)
    for name in names:
        create_app(seen.cluster, name, f"{name}:v1", replicas)
    seen.cluster.wait(HOUR)
    seen.alerts()
    seen.observe()
    return seen


def test_ten_crashing_pods_of_one_workload_are_one_message() -> None:
    seen = running("web", replicas=10)

    seen.cluster.image(DEPLOYMENTS, "web", "web:v-crash")
    seen.advance(HOUR)

    (card,) = seen.messages
    assert [incident.incident.subject.label for incident in card.incidents] == ["deploy/web"]


def test_a_pod_that_runs_for_a_while_between_its_crashes_is_one_message_and_never_resolved() -> None:
    seen = running()
    seen.cluster.create(DEPLOYMENTS, make_workload("web:v-crash", replicas=1))

    seen.advance(HOUR)

    assert len(seen.messages) == 1
    assert ThreadEvent.RESOLVED not in seen.events


def test_a_rollout_with_a_wrong_image_is_one_message_with_its_cause() -> None:
    seen = running("web")

    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(HOUR)

    (card,) = seen.messages
    incident = seen.newest(card.key).incidents[0].incident
    assert [finding.rule for finding in incident.findings] == ["image-pull", "rollout-stuck"]


def test_a_lost_node_with_thirty_pods_is_one_message() -> None:
    seen = running(*(f"app{number}" for number in range(30)), nodes=3)
    on_it = [pod for pod in seen.cluster.pods() if pod["spec"]["nodeName"] == "lab-worker-1"]

    set_faults(seen.cluster.store, nodes=["lab-worker-1"])
    seen.advance(HOUR)

    assert len(on_it) == 30
    (card,) = seen.messages
    assert card.incidents[0].incident.subject.label == "node/lab-worker-1"


def test_forty_workloads_that_break_within_two_minutes_are_eleven_messages_at_most() -> None:
    seen = running(*(f"app{number}" for number in range(40)), nodes=6, replicas=1)

    for number in range(40):
        seen.cluster.image(DEPLOYMENTS, f"app{number}", "own:v-crash")
        seen.advance(3, every=3)
    seen.advance(HOUR)

    assert 1 <= len(seen.messages) <= 11
    told = {incident.incident.subject for card in seen.messages for incident in seen.newest(card.key).incidents}
    assert len(told) == 40


def test_unchanged_cluster_causes_no_message_after_a_restart() -> None:
    seen = running("web")
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(10 * MINUTE)
    before = len(seen.notifications)

    seen.observe()  # nothing but the state is kept between two looks, so a restart is one more look
    seen.observe()

    assert before == len(seen.notifications) == 1


def test_a_drain_and_a_cordon_are_no_alert() -> None:
    seen = running("api", "cart", "web", nodes=4)
    node = seen.cluster.store.get("nodes", "", "lab-worker-1")

    seen.cluster.store.update("nodes", {**node, "spec": {**node["spec"], "unschedulable": True}})
    for pod in seen.cluster.pods():
        if pod["spec"]["nodeName"] == "lab-worker-1":
            seen.cluster.delete("pods", pod["metadata"]["name"])
            seen.advance(MINUTE)
    seen.advance(HOUR)

    assert seen.notifications == []


def test_the_rollout_of_a_healthy_app_is_no_alert() -> None:
    seen = running("web", replicas=10)

    for version in ("v2", "v3-slow", "v4"):
        seen.cluster.image(DEPLOYMENTS, "web", f"web:{version}")
        seen.advance(5 * MINUTE, every=5)

    assert seen.notifications == []


def test_a_workload_that_is_scaled_to_zero_is_no_alert() -> None:
    seen = running("web")

    seen.cluster.change(DEPLOYMENTS, "web", replicas=0)
    seen.advance(HOUR)

    assert seen.notifications == []


def test_rollout_alert_is_attached_to_the_request_in_the_channel_that_deployed() -> None:
    seen = running("web")
    seen.alerts("team")
    seen.change = PrecedingChange(seen.cluster.now, "@alice: Deploy web v-bad", "team", "request1")

    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(10 * MINUTE)

    ops, team = seen.messages
    assert ops.key.startswith("alert-")
    assert team.key.startswith("request1~alert-")


def test_a_silenced_namespace_reads_nothing_of_a_node_that_takes_its_workloads_down() -> None:
    seen = running("web")
    seen.settings.clear()
    seen.alerts("team", "shop")
    seen.silence("", 3 * HOUR)

    set_faults(seen.cluster.store, nodes=["lab-worker-1"])
    seen.advance(HOUR)

    assert seen.open
    assert seen.notifications == []


def test_a_cluster_that_cannot_be_read_is_one_message_and_nothing_is_resolved_meanwhile() -> None:
    seen = running("api", "web")
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(10 * MINUTE)

    seen.read_error = "it does not answer."
    seen.advance(HOUR)
    blind = [message.incidents[0].incident for message in seen.messages]
    assert [incident.subject.label for incident in blind] == ["deploy/web", "cluster/lab"]
    assert ThreadEvent.RESOLVED not in seen.events

    seen.read_error = ""
    seen.advance(10 * MINUTE)
    resolved = [line.incident.subject.label for line in seen.lines if line.event is ThreadEvent.RESOLVED]
    assert resolved == ["cluster/lab"]
    assert [incident.subject.label for incident in seen.open] == ["deploy/web"]


def test_an_alert_is_resolved_once_the_workload_has_been_well_for_a_while() -> None:
    seen = running("web")
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(10 * MINUTE)

    seen.cluster.image(DEPLOYMENTS, "web", "web:v3")
    seen.advance(4 * MINUTE)
    assert seen.events == []

    seen.advance(3 * MINUTE)
    (card,) = seen.messages
    assert seen.events == [ThreadEvent.RESOLVED]
    assert seen.newest(card.key).incidents[0].incident.resolved


def test_problem_that_returns_within_half_an_hour_reuses_its_message() -> None:
    seen = running("web")
    for image in ("web:v-bad", "web:v3", "web:v-bad"):
        seen.cluster.image(DEPLOYMENTS, "web", image)
        seen.advance(15 * MINUTE)

    assert len(seen.messages) == 1
    assert seen.events == [ThreadEvent.RESOLVED, ThreadEvent.RETURNED]


def test_problems_older_than_the_subscription_are_one_message() -> None:
    seen = ObservedCluster()
    for name in ("api", "cart", "web"):
        create_app(seen.cluster, name, f"{name}:v-crash")
    seen.cluster.wait(HOUR)
    seen.alerts()

    seen.advance(HOUR)

    (card,) = seen.messages
    assert card.summary
    assert len(card.incidents) == 3


def test_problem_fixed_days_ago_alerts_again_though_it_shared_a_message_with_an_open_one() -> None:
    seen = ObservedCluster()
    for name in ("old", "web"):
        create_app(seen.cluster, name, f"{name}:v-crash")
    seen.cluster.wait(HOUR)
    seen.alerts()
    seen.advance(MINUTE)
    seen.cluster.image(DEPLOYMENTS, "web", "web:v2")
    seen.advance(3 * HOUR, every=60)

    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(HOUR)

    assert [card.summary for card in seen.messages] == [True, False]


def test_problem_that_gets_worse_notifies_the_channel() -> None:
    seen = running("web", replicas=2)
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-noready")
    seen.advance(HOUR)
    assert seen.messages[0].incidents[0].incident.severity is Severity.WARNING

    for pod in seen.cluster.pods():
        if pod["spec"]["containers"][0]["image"] == "web:v1":
            seen.cluster.delete("pods", pod["metadata"]["name"])
    seen.cluster.change(DEPLOYMENTS, "web", strategy={"type": "Recreate"})
    seen.advance(HOUR)

    worse = [line for line in seen.lines if line.event is ThreadEvent.WORSE]
    assert [line.is_broadcast for line in worse] == [True]


def test_silenced_workload_alerts_only_if_still_broken_after_the_silence() -> None:
    seen = running("api", "web")
    seen.silence("deploy/web", HOUR)
    seen.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    seen.advance(50 * MINUTE)
    assert seen.notifications == []

    seen.advance(20 * MINUTE)
    assert len(seen.messages) == 1


def test_a_critical_alert_that_no_one_takes_is_repeated_three_times() -> None:
    seen = running()
    seen.cluster.create(DEPLOYMENTS, make_workload("web:v-bad", replicas=1))

    seen.advance(24 * HOUR, every=120)

    assert seen.events == [ThreadEvent.REMINDER] * 3
    assert seen.cluster.now - seen.open[0].opened > timedelta(hours=23)


def test_flapping_alert_stays_open() -> None:
    seen = running("web")

    for number in range(5):
        for image, minutes in ((f"web:v-bad-{number}", 5), ("web:v3", 10)):
            seen.cluster.image(DEPLOYMENTS, "web", image)
            seen.advance(minutes * MINUTE)

    assert len(seen.messages) == 1
    assert seen.events.count(ThreadEvent.RESOLVED) == 3
    assert seen.open
