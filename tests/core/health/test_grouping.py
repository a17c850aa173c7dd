"""One entry for each workload or node, with its cause; and what could not be read is never called healthy."""

import itertools
import re
import uuid
from dataclasses import fields, replace
from datetime import UTC, datetime

import pytest
from rigs.clusters.health import (
    HOUR,
    MINUTE,
    Objects,
    build_snapshot,
    copy_objects,
    create_app,
    find_problems,
    lose_node,
)
from rigs.clusters.virtual_cluster import DEPLOYMENTS, VirtualCluster, deploy_web, make_workload

from bot.core.health.assess import REQUIRED_LISTS, assess_cluster
from bot.core.health.grouping import ProblemGroup, group_problems
from bot.core.health.problem import Rule, Severity
from bot.core.health.snapshots.cluster import ClusterSnapshot
from bot.demo.clusters import SettableClock, replay_history
from bot.demo.controllers.delays import Delays

NOW = datetime(2026, 11, 23, 9, 0, tzinfo=UTC)


def find_groups(objects: Objects, now: datetime) -> tuple[ProblemGroup, ...]:
    return group_problems(assess_cluster(build_snapshot(objects), now))


@pytest.mark.parametrize("cluster", ["dev", "prod"])
def test_a_healthy_cluster_has_no_problem_at_all(cluster: str) -> None:
    numbers = itertools.count(1)
    store, _ = replay_history(
        cluster, Delays(), SettableClock(lambda: NOW), lambda: str(uuid.UUID(int=next(numbers))), seeded=True
    )

    assessment = assess_cluster(build_snapshot(copy_objects(store)), NOW)

    assert len(store.list("pods")) > 15
    assert (assessment.problems, assessment.pending, assessment.unassessed) == ((), (), {})


def test_a_failed_rollout_is_one_entry_with_its_cause_first() -> None:
    lab = VirtualCluster()
    deploy_web(lab, "myapp:v1", replicas=3)
    lab.image(DEPLOYMENTS, "web", "myapp:v-bad")
    lab.wait(700)

    (group,) = find_groups(copy_objects(lab.store), lab.now)

    assert [problem.rule for problem in group.problems] == [Rule.IMAGE_PULL, Rule.ROLLOUT_STUCK]
    assert group.severity is Severity.WARNING
    assert re.fullmatch(r"undo deploy/web --exactly deploy/web:\w+ --cluster lab -n shop", "\n".join(group.lines))


def test_pending_problem_is_reported_only_to_explain_an_active_one() -> None:
    lab = VirtualCluster()
    lab.create(DEPLOYMENTS, make_workload("myapp:v-noready", replicas=3))
    lab.wait(700)
    objects = copy_objects(lab.store)
    (group,) = find_groups(objects, lab.now)
    assert [problem.rule for problem in group.problems] == [Rule.NOT_READY, Rule.ROLLOUT_STUCK]

    objects["deployments"][0]["status"]["conditions"] = []
    counts = {"expectedPods": 3, "currentHealthy": 3, "desiredHealthy": 3, "disruptionsAllowed": 0}
    selector = {"matchLabels": {"app": "web"}}
    meta = {"name": "web", "namespace": "shop"}
    objects["poddisruptionbudgets"] = [{"metadata": meta, "spec": {"selector": selector}, "status": counts}]
    (group,) = find_groups(objects, lab.now)
    assert [problem.rule for problem in group.problems] == [Rule.BUDGET_BLOCKS_DRAINS]


def test_a_lost_node_is_one_entry_with_the_workloads_that_it_takes_down() -> None:
    lab = VirtualCluster(nodes=4)
    for number in range(10):
        create_app(lab, f"app{number}", "myapp:v1", replicas=3 if number else 1)
    lab.wait(3600)
    objects = copy_objects(lab.store)
    node = next(pod["spec"]["nodeName"] for pod in objects["pods"] if pod["metadata"]["name"].startswith("app0-"))
    lose_node(objects, node, lab.now)

    # The only pod of app0 counts after two minutes, the node alone after five: the entry is the node's from the start.
    (early,) = find_groups(objects, lab.now + 2 * MINUTE)
    (late,) = find_groups(objects, lab.now + HOUR)

    assert early.subject.label == late.subject.label == f"node/{node}"
    assert early.main.rule is Rule.NODE_NOT_READY
    assert early.severity is late.severity is Severity.CRITICAL
    assert [group.subject.name for group in early.caused] == ["app0"]
    assert len(late.caused) > 5


def test_a_workload_with_a_fault_of_its_own_is_not_blamed_on_a_lost_node() -> None:
    lab = VirtualCluster(nodes=4)
    create_app(lab, "web", "myapp:v1")
    create_app(lab, "broken", "myapp:v-bad")
    lab.wait(3600)
    objects = copy_objects(lab.store)
    lose_node(objects, objects["nodes"][0]["metadata"]["name"], lab.now)

    labels = {group.subject.label for group in find_groups(objects, lab.now + HOUR)}

    assert labels == {"node/lab-worker-1", "deploy/broken"}


def test_workloads_that_fail_on_one_registry_are_one_entry() -> None:
    lab = VirtualCluster()
    for name in ("api", "cart", "web"):
        create_app(lab, name, f"registry.example.com/{name}:v-bad")
    lab.wait(300)
    objects = copy_objects(lab.store)
    for pod in objects["pods"]:
        waiting = pod["status"]["containerStatuses"][0]["state"]["waiting"]
        waiting |= {"reason": "ErrImagePull", "message": "dial tcp 192.0.2.1:443: i/o timeout"}
    objects["events"] = []

    (group,) = find_groups(objects, lab.now)

    assert group.subject.label == "registry/registry.example.com"
    assert group.main.sentence.startswith("api, cart, web have the same problem with registry registry.example.com.")
    assert len(group.caused) == 3


def test_three_wrong_images_are_three_faults_and_not_their_registry() -> None:
    lab = VirtualCluster()
    for name in ("api", "cart", "web"):
        create_app(lab, name, f"registry.example.com/{name}:v-bad")
    lab.wait(300)

    assert len(find_groups(copy_objects(lab.store), lab.now)) == 3


def test_the_worst_comes_first() -> None:
    lab = VirtualCluster()
    create_app(lab, "a", "myapp:v1")
    create_app(lab, "b", "myapp:v-bad")
    lab.wait(300)
    lab.image(DEPLOYMENTS, "a", "myapp:v-bad")
    lab.wait(300)

    problem_groups = find_groups(copy_objects(lab.store), lab.now)

    assert [(group.subject.name, group.severity.name) for group in problem_groups] == [
        ("b", "CRITICAL"),
        ("a", "WARNING"),
    ]


# -- what is not known, and what is not to be told ---------------------------------------------------------------------


def make_broken_snapshot() -> tuple[ClusterSnapshot, datetime]:
    lab = VirtualCluster()
    create_app(lab, "web", "myapp:v-bad")
    lab.wait(300)
    return build_snapshot(copy_objects(lab.store)), lab.now


def test_a_list_that_could_not_be_read_is_named_with_every_rule_that_needs_it() -> None:
    snapshot, now = make_broken_snapshot()

    unassessed = assess_cluster(replace(snapshot, nodes=None, events=None), now).unassessed

    assert unassessed[Rule.NODE_NOT_READY] == ("nodes",)
    assert unassessed[Rule.PODS_REFUSED] == ("events",)
    assert Rule.IMAGE_PULL not in unassessed


def test_a_cluster_that_could_not_be_read_is_neither_broken_nor_healthy() -> None:
    assessment = assess_cluster(ClusterSnapshot(cluster="prod"), NOW)

    assert not assessment.problems
    assert assessment.unassessed.keys() == set(Rule)


@pytest.mark.parametrize("name", [field.name for field in fields(ClusterSnapshot) if field.name != "cluster"])
def test_no_missing_list_makes_up_a_problem(name: str) -> None:
    snapshot, now = make_broken_snapshot()

    lists = {field.name: getattr(snapshot, field.name) for field in fields(snapshot)}
    partly = assess_cluster(ClusterSnapshot(**{**lists, name: None}), now)

    assert {problem.rule for problem in partly.problems} <= {
        problem.rule for problem in assess_cluster(snapshot, now).problems
    }


def test_every_rule_says_what_it_needs() -> None:
    assert REQUIRED_LISTS.keys() == set(Rule)


@pytest.mark.parametrize(("asked", "silent"), [("image-pull", True), ("*", True), ("crash-loop, not-ready", False)])
def test_an_annotation_of_a_workload_or_its_namespace_switches_rules_off(asked: str, silent: bool) -> None:
    lab = VirtualCluster()
    create_app(lab, "web", "myapp:v-bad")
    lab.wait(150)
    for resource in ("deployments", "namespaces"):
        objects = copy_objects(lab.store)
        objects[resource][0]["metadata"]["annotations"] = {"steersman.dev/ignore": asked}

        assert (Rule.IMAGE_PULL not in find_problems(objects, lab.now)) is silent


def test_a_channel_sees_its_namespaces_and_the_nodes_only() -> None:
    lab = VirtualCluster()
    create_app(lab, "web", "myapp:v-bad")
    lab.wait(300)
    objects = copy_objects(lab.store)
    lose_node(objects, "lab-worker-1", lab.now - HOUR)
    assessment = assess_cluster(build_snapshot(objects), lab.now)

    elsewhere = assessment.filter_by_namespaces(["pay"])

    assert {problem.subject.label for problem in elsewhere.problems} == {"node/lab-worker-1"}
    assert assessment.filter_by_namespaces(["shop"]) == assessment


def test_secrets_in_the_words_of_a_cluster_are_hidden() -> None:
    lab = VirtualCluster()
    create_app(lab, "web", "myapp:v-bad")
    lab.wait(300)
    objects = copy_objects(lab.store)
    for pod in objects["pods"]:
        waiting = pod["status"]["containerStatuses"][0]["state"]["waiting"]
        waiting |= {"reason": "RunContainerError", "message": "exec: DB_PASSWORD=hunter22 failed"}

    assert "hunter22" not in str(assess_cluster(build_snapshot(objects), lab.now))
