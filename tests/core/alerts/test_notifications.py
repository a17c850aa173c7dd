"""One problem gets one message, regardless of pods, nodes and duration. Normal operation gets none."""

from datetime import timedelta

from rigs.clusters.health import create_app
from rigs.clusters.observed_cluster import HOUR, MINUTE, ObservedCluster
from rigs.clusters.virtual_cluster import DEPLOYMENTS, make_workload

from bot.core.alerts.incident import PrecedingChange
from bot.core.alerts.notifications import ThreadEvent
from bot.core.severity import Severity
from bot.demo.faults import set_faults


def make_running_cluster(*names: str, nodes: int = 3, replicas: int = 3) -> ObservedCluster:
    """Return a cluster in which these apps run well, and whose alerts a channel gets."""
    observed = ObservedCluster(nodes=nodes)
    for name in names:
        create_app(observed.cluster, name, f"{name}:v1", replicas)
    observed.cluster.wait(HOUR)
    observed.alerts()
    observed.observe()
    return observed


def test_ten_crashing_pods_of_one_workload_are_one_message() -> None:
    observed = make_running_cluster("web", replicas=10)

    observed.cluster.image(DEPLOYMENTS, "web", "web:v-crash")
    observed.advance(HOUR)

    (card,) = observed.messages
    assert [incident.incident.subject.label for incident in card.incidents] == ["deploy/web"]


def test_a_pod_that_runs_for_a_while_between_its_crashes_is_one_message_and_never_resolved() -> None:
    observed = make_running_cluster()
    observed.cluster.create(DEPLOYMENTS, make_workload("web:v-crash", replicas=1))

    observed.advance(HOUR)

    assert len(observed.messages) == 1
    assert ThreadEvent.RESOLVED not in observed.events


def test_a_rollout_with_a_wrong_image_is_one_message_with_its_cause() -> None:
    observed = make_running_cluster("web")

    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(HOUR)

    (card,) = observed.messages
    incident = observed.newest(card.key).incidents[0].incident
    assert [finding.rule for finding in incident.findings] == ["image-pull", "rollout-stuck"]


def test_a_lost_node_with_thirty_pods_is_one_message() -> None:
    observed = make_running_cluster(*(f"app{number}" for number in range(30)), nodes=3)
    on_it = [pod for pod in observed.cluster.pods() if pod["spec"]["nodeName"] == "lab-worker-1"]

    set_faults(observed.cluster.store, nodes=["lab-worker-1"])
    observed.advance(HOUR)

    assert len(on_it) == 30
    (card,) = observed.messages
    assert card.incidents[0].incident.subject.label == "node/lab-worker-1"


def test_forty_workloads_that_break_within_two_minutes_are_eleven_messages_at_most() -> None:
    observed = make_running_cluster(*(f"app{number}" for number in range(40)), nodes=6, replicas=1)

    for number in range(40):
        observed.cluster.image(DEPLOYMENTS, f"app{number}", "own:v-crash")
        observed.advance(3, every=3)
    observed.advance(HOUR)

    assert 1 <= len(observed.messages) <= 11
    notified_subjects = {
        incident.incident.subject for card in observed.messages for incident in observed.newest(card.key).incidents
    }
    assert len(notified_subjects) == 40


def test_unchanged_cluster_causes_no_message_after_a_restart() -> None:
    observed = make_running_cluster("web")
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(10 * MINUTE)
    before = len(observed.notifications)

    observed.observe()  # nothing but the state is kept between two looks, so a restart is one more look
    observed.observe()

    assert before == len(observed.notifications) == 1


def test_a_drain_and_a_cordon_are_no_alert() -> None:
    observed = make_running_cluster("api", "cart", "web", nodes=4)
    node = observed.cluster.store.get("nodes", "", "lab-worker-1")

    observed.cluster.store.update("nodes", {**node, "spec": {**node["spec"], "unschedulable": True}})
    for pod in observed.cluster.pods():
        if pod["spec"]["nodeName"] == "lab-worker-1":
            observed.cluster.delete("pods", pod["metadata"]["name"])
            observed.advance(MINUTE)
    observed.advance(HOUR)

    assert observed.notifications == []


def test_the_rollout_of_a_healthy_app_is_no_alert() -> None:
    observed = make_running_cluster("web", replicas=10)

    for version in ("v2", "v3-slow", "v4"):
        observed.cluster.image(DEPLOYMENTS, "web", f"web:{version}")
        observed.advance(5 * MINUTE, every=5)

    assert observed.notifications == []


def test_a_workload_that_is_scaled_to_zero_is_no_alert() -> None:
    observed = make_running_cluster("web")

    observed.cluster.change(DEPLOYMENTS, "web", replicas=0)
    observed.advance(HOUR)

    assert observed.notifications == []


def test_rollout_alert_is_attached_to_the_request_in_the_channel_that_deployed() -> None:
    observed = make_running_cluster("web")
    observed.alerts("team")
    observed.change = PrecedingChange(observed.cluster.now, "@alice: Deploy web v-bad", "team", "request1")

    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(10 * MINUTE)

    ops, team = observed.messages
    assert ops.key.startswith("alert-")
    assert team.key.startswith("request1~alert-")


def test_a_silenced_namespace_reads_nothing_of_a_node_that_takes_its_workloads_down() -> None:
    observed = make_running_cluster("web")
    observed.settings.clear()
    observed.alerts("team", "shop")
    observed.silence("", 3 * HOUR)

    set_faults(observed.cluster.store, nodes=["lab-worker-1"])
    observed.advance(HOUR)

    assert observed.open
    assert observed.notifications == []


def test_a_cluster_that_cannot_be_read_is_one_message_and_nothing_is_resolved_meanwhile() -> None:
    observed = make_running_cluster("api", "web")
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(10 * MINUTE)

    observed.read_error = "it does not answer."
    observed.advance(HOUR)
    first_incidents = [message.incidents[0].incident for message in observed.messages]
    assert [incident.subject.label for incident in first_incidents] == ["deploy/web", "cluster/lab"]
    assert ThreadEvent.RESOLVED not in observed.events

    observed.read_error = ""
    observed.advance(10 * MINUTE)
    resolved = [line.incident.subject.label for line in observed.lines if line.event is ThreadEvent.RESOLVED]
    assert resolved == ["cluster/lab"]
    assert [incident.subject.label for incident in observed.open] == ["deploy/web"]


def test_an_alert_is_resolved_once_the_workload_has_been_well_for_a_while() -> None:
    observed = make_running_cluster("web")
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(10 * MINUTE)

    observed.cluster.image(DEPLOYMENTS, "web", "web:v3")
    observed.advance(4 * MINUTE)
    assert observed.events == []

    observed.advance(3 * MINUTE)
    (card,) = observed.messages
    assert observed.events == [ThreadEvent.RESOLVED]
    assert observed.newest(card.key).incidents[0].incident.resolved


def test_problem_that_returns_within_half_an_hour_reuses_its_message() -> None:
    observed = make_running_cluster("web")
    for image in ("web:v-bad", "web:v3", "web:v-bad"):
        observed.cluster.image(DEPLOYMENTS, "web", image)
        observed.advance(15 * MINUTE)

    assert len(observed.messages) == 1
    assert observed.events == [ThreadEvent.RESOLVED, ThreadEvent.RETURNED]


def test_problems_older_than_the_subscription_are_one_message() -> None:
    observed = ObservedCluster()
    for name in ("api", "cart", "web"):
        create_app(observed.cluster, name, f"{name}:v-crash")
    observed.cluster.wait(HOUR)
    observed.alerts()

    observed.advance(HOUR)

    (card,) = observed.messages
    assert card.summary
    assert len(card.incidents) == 3


def test_problem_fixed_days_ago_alerts_again_though_it_shared_a_message_with_an_open_one() -> None:
    observed = ObservedCluster()
    for name in ("old", "web"):
        create_app(observed.cluster, name, f"{name}:v-crash")
    observed.cluster.wait(HOUR)
    observed.alerts()
    observed.advance(MINUTE)
    observed.cluster.image(DEPLOYMENTS, "web", "web:v2")
    observed.advance(3 * HOUR, every=60)

    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(HOUR)

    assert [card.summary for card in observed.messages] == [True, False]


def test_problem_that_gets_worse_notifies_the_channel() -> None:
    observed = make_running_cluster("web", replicas=2)
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-noready")
    observed.advance(HOUR)
    assert observed.messages[0].incidents[0].incident.severity is Severity.WARNING

    for pod in observed.cluster.pods():
        if pod["spec"]["containers"][0]["image"] == "web:v1":
            observed.cluster.delete("pods", pod["metadata"]["name"])
    observed.cluster.change(DEPLOYMENTS, "web", strategy={"type": "Recreate"})
    observed.advance(HOUR)

    worse = [line for line in observed.lines if line.event is ThreadEvent.WORSE]
    assert [line.is_broadcast for line in worse] == [True]


def test_silenced_workload_alerts_only_if_still_broken_after_the_silence() -> None:
    observed = make_running_cluster("api", "web")
    observed.silence("deploy/web", HOUR)
    observed.cluster.image(DEPLOYMENTS, "web", "web:v-bad")
    observed.advance(50 * MINUTE)
    assert observed.notifications == []

    observed.advance(20 * MINUTE)
    assert len(observed.messages) == 1


def test_a_critical_alert_that_no_one_takes_is_repeated_three_times() -> None:
    observed = make_running_cluster()
    observed.cluster.create(DEPLOYMENTS, make_workload("web:v-bad", replicas=1))

    observed.advance(24 * HOUR, every=120)

    assert observed.events == [ThreadEvent.REMINDER] * 3
    assert observed.cluster.now - observed.open[0].opened > timedelta(hours=23)


def test_flapping_alert_stays_open() -> None:
    observed = make_running_cluster("web")

    for number in range(5):
        for image, minutes in ((f"web:v-bad-{number}", 5), ("web:v3", 10)):
            observed.cluster.image(DEPLOYMENTS, "web", image)
            observed.advance(minutes * MINUTE)

    assert len(observed.messages) == 1
    assert observed.events.count(ThreadEvent.RESOLVED) == 3
    assert observed.open
