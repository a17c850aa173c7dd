"""Situations of real clusters: what opens an alert, whose it is, and what stays quiet."""

import pytest
from rigs.clusters.health import make_condition, make_event
from rigs.samples.owned_pods import (
    CRASHING,
    ago,
    get_first_sentence,
    list_alerts,
    make_end,
    make_node,
    make_object,
    make_pod,
    make_running,
    make_waiting,
    make_workload,
)

from bot.demo.objects import Json

RUN = {"restartPolicy": "Never"}
UNREADY = make_running(ready=False)
DONE = {"state": make_end(0, 50, 49, "Completed")}
NO_IMAGE = make_waiting("ImagePullBackOff", "not found")
CREATING = make_waiting("ContainerCreating")
NEVER_BEGAN = {"terminated": make_end(128, 2, 2, "StartError")["terminated"] | {"startedAt": "1970-01-01T00:00:00Z"}}
WEB = "Deployment/web"
OWN_LIMIT = "Pod ephemeral local storage usage exceeds the total limit of containers 1Gi. "
OUTDATED = {"currentRevision": "r1", "updateRevision": "r2", "updatedReplicas": 1}
ROLLING = {"updatedReplicas": 1, "replicas": 3, "conditions": []}


def make_web(ready: int, desired: int = 1, **rest) -> Json:
    return make_workload("Deployment", "web", desired, ready, **rest)


def make_rollout(replicas: int, *conditions: Json, **rest) -> Json:
    status = {"conditions": list(conditions)}
    return make_object("ReplicaSet", "pay-7b9", "Rollout/pay", spec={"replicas": replicas}, status=status, **rest)


def make_ignore(rules: str) -> Json:
    return {"annotations": {"steersman.dev/ignore": rules}}


def make_restarted(restarts: int, last: Json, since: float) -> list[Json]:
    return [make_web(1), make_pod("web-1", WEB, make_running(since, restarts=restarts, last=last))]


def make_scaled_from_zero(minutes: float, *reasons: str) -> list[Json]:
    pod = make_pod("web-1", WEB, age=minutes, node="")
    events = (make_event(pod, reason, "", ago(minutes - 0.1 * order)) for order, reason in enumerate(reasons))
    return [make_web(0, since=minutes), pod, *events]


def make_agents(node: Json) -> list[Json]:
    objects = [node, *(make_node(f"n{number}") for number in range(1, 7))]
    for name in ("logs", "network"):
        pod = make_pod(f"{name}-7", f"DaemonSet/{name}", node="n7", ready=False, turned=20)
        objects += [make_workload("DaemonSet", name, 7, 6), pod]
    return objects


def make_evicted(name: str, owner: str, message: str, minutes: float = 3) -> Json:
    return make_pod(name, owner, DONE, turned=minutes, phase="Failed", reason="Evicted", message=message)


ALERTS = {
    "all pods of an operator crash": (
        [make_pod(f"db-{number}", "Cluster/db", CRASHING) for number in range(3)],
        "critical cluster/db crash-loop",
    ),
    "one pod of an operator crashes": (
        [make_pod("db-1", "Cluster/db", CRASHING), make_pod("db-2", "Cluster/db")],
        "warning cluster/db crash-loop",
    ),
    "no pod of an operator is ready for three minutes": (
        [make_pod("db-1", "Cluster/db", UNREADY, turned=3)],
        "critical cluster/db not-ready",
    ),
    "the last pod of an operator was evicted": (
        [make_evicted("db-1", "Cluster/db", "The node was low on resource: memory.")],
        "critical cluster/db unavailable",
    ),
    "a Rollout crashes": (
        [make_rollout(1), make_pod("pay-1", "ReplicaSet/pay-7b9", CRASHING)],
        "critical rollout/pay crash-loop",
    ),
    "a ReplicaSet may not be read": (
        [make_pod("pay-1", "ReplicaSet/pay-7b9", CRASHING)],
        "critical replicaset/pay-7b9 crash-loop",
    ),
    "the pods of a Rollout are refused": (
        [make_rollout(3, make_condition("ReplicaFailure", "True", ago(40), "FailedCreate", "admission webhook no"))],
        "critical rollout/pay pods-refused",
    ),
    "a Rollout lacks pods": (
        [make_rollout(3), make_pod("pay-1", "ReplicaSet/pay-7b9")],
        "warning rollout/pay unavailable",
    ),
    "a custom kind is called StatefulSet": (
        [make_pod("db-0", "apps.kruise.io/v1/StatefulSet/db", CRASHING)],
        "critical statefulset.apps.kruise.io/db crash-loop",
    ),
    "a driver's executor has no image": (
        [make_pod("driver", "Spark/etl", spec=RUN), make_pod("executor", "Pod/driver", NO_IMAGE, spec=RUN)],
        "warning spark/etl image-pull",
    ),
    "an operator's Job has no image": (
        [make_object("Job", "mail-x", "ScaledJob/mail"), make_pod("mail-x-1", "Job/mail-x", NO_IMAGE)],
        "warning scaledjob/mail image-pull",
    ),
    "pods own each other": ([make_pod("a", "Pod/a", CRASHING)], "warning pod/a crash-loop"),
    "a run waits for long": ([make_pod("ci", age=20, node="", spec=RUN)], "warning pod/ci unschedulable"),
    "no scheduler takes a pod": ([make_pod("solo", node="", conditions=[])], "warning pod/solo unschedulable"),
    "a bare pod crashes": ([make_pod("solo", "", CRASHING)], "warning pod/solo crash-loop"),
    "the only static pod crashes": ([make_pod("etcd-n1", "Node/n1", CRASHING)], "critical pod/etcd-n1 crash-loop"),
    "one static pod of two crashes": (
        [make_pod("etcd-n1", "Node/n1", CRASHING), make_pod("etcd-n2", "Node/n2", node="n2")],
        "warning pod/etcd-n1 crash-loop",
    ),
    "a crash every 12 minutes": (make_restarted(118, make_end(1, 16, 4), 4), "warning deploy/web crash-loop"),
    "a crash every two hours": (make_restarted(500, make_end(1, 170, 50), 50), "warning deploy/web crash-loop"),
    "crashes at uneven intervals": (make_restarted(90, make_end(1, 7, 5), 4), "warning deploy/web crash-loop"),
    "a command does not exist": (
        [make_web(0), make_pod("web-1", WEB, make_waiting("CrashLoopBackOff", "", 7, NEVER_BEGAN))],
        "critical deploy/web cannot-start",
    ),
    "a sidecar crashes": (
        [
            make_web(0),
            make_pod(
                "web-1",
                WEB,
                ready=False,
                spec={"initContainers": [{"name": "proxy", "restartPolicy": "Always"}]},
                initContainerStatuses=[{"name": "proxy", **CRASHING}],
            ),
        ],
        "critical deploy/web crash-loop",
    ),
    "the promised node does not come": (
        make_scaled_from_zero(11, "TriggeredScaleUp"),
        "critical deploy/web unschedulable",
    ),
    "the autoscaler gives up": (
        make_scaled_from_zero(3, "TriggeredScaleUp", "NotTriggerScaleUp"),
        "critical deploy/web unschedulable",
    ),
    "a paused Deployment loses its pods": (
        [make_web(0, 2, spec={"paused": True}, status=ROLLING)],
        "critical deploy/web unavailable",
    ),
    "a pod stays unready while others come and go": (
        [make_web(1, 2, status=ROLLING), make_pod("web-1", WEB, UNREADY, turned=40), make_pod("web-2", WEB, age=1)],
        "warning deploy/web not-ready",
    ),
    "an OnDelete StatefulSet is down": (
        [make_workload("StatefulSet", "db", 3, 0, spec={"updateStrategy": {"type": "OnDelete"}}, status=OUTDATED)],
        "critical sts/db unavailable",
    ),
    "a node is lost": (make_agents(make_node("n7", down_for=20)), "warning node/n7 node-not-ready"),
    "another cause than the ignored one": (
        [make_web(0, 2, meta=make_ignore("crash-loop")), make_pod("a", WEB, CRASHING), make_pod("b", WEB, NO_IMAGE)],
        "critical deploy/web image-pull",
    ),
    "only one of two pods is ignored": (
        [make_pod("db-1", "Cluster/db", CRASHING, meta=make_ignore("*")), make_pod("db-2", "Cluster/db", CRASHING)],
        "critical cluster/db crash-loop",
    ),
    "a pod breaks its storage limit": (
        [make_web(1), make_evicted("web-1", WEB, OWN_LIMIT)],
        "warning deploy/web evicted",
    ),
    "a volume breaks its limit": (
        [make_web(1), make_evicted("web-1", WEB, 'Usage of EmptyDir volume "tmp" exceeds the limit "1Gi". ')],
        "warning deploy/web evicted",
    ),
}
QUIET = {
    "a CI run has finished its first step": [make_pod("ci", "TaskRun/ci", DONE, make_running(50), age=50, spec=RUN)],
    "a CI run has failed": [make_pod("ci", "Workflow/ci", DONE, spec=RUN, phase="Failed")],
    "a run clones for long": [
        make_pod(
            "ci",
            "",
            make_waiting("PodInitializing"),
            phase="Pending",
            spec={**RUN, "initContainers": [{"name": "clone"}]},
            initContainerStatuses=[{"name": "clone", **make_running(30, ready=False)}],
        )
    ],
    "a run queues": [make_pod("ci", age=8, node="", spec=RUN)],
    "a run succeeded at its fourth attempt": [
        make_pod("a", "Job/a", {**DONE, "restartCount": 3, "lastState": make_end(1, 51, 50.5)}, make_running())
    ],
    "a Rollout was just scaled up": [make_rollout(3, meta={"managedFields": [{"time": ago(0.1)}]})],
    "a Rollout is at 0": [make_rollout(0)],
    "placeholders wait": [make_web(0), make_pod("web-1", WEB, node="", spec={"priority": -10})],
    "a gate holds the pods": [make_web(0), make_pod("a", WEB, node="", spec={"schedulingGates": [{"name": "queue"}]})],
    "the cluster autoscaler adds a node": make_scaled_from_zero(9, "TriggeredScaleUp"),
    "Karpenter adds a node": make_scaled_from_zero(6, "Nominated"),
    "the first pod pulls a large image": [make_web(0, since=7), make_pod("a", WEB, CREATING, age=7, phase="Pending")],
    "a drained node is switched off": make_agents(make_node("n7", down_for=20, unschedulable=True)),
    "a spot node is taken away": make_agents(make_node("n7", down_for=20, taints=[{"key": "karpenter.sh/disrupted"}])),
    "a node shutdown left a pod behind": [make_web(1), make_pod("a", WEB, DONE, phase="Failed", reason="Terminated")],
    "a worker ends after a fixed time": make_restarted(118, make_end(0, 34, 4, "Completed"), 4),
    "a node restarted twice": make_restarted(6, make_end(255, 34, 4, "Unknown"), 4),
    "slow crashes have stopped": make_restarted(118, make_end(1, 42, 30), 30),
    "one kill for memory is over": make_restarted(1, make_end(137, 900, 40, "OOMKilled"), 40),
    "an eviction is over": [make_web(1), make_evicted("web-1", WEB, OWN_LIMIT, 40)],
    "the cause is ignored": [make_web(0, meta=make_ignore("crash-loop, not-ready")), make_pod("a", WEB, CRASHING)],
    "the pod is ignored": [make_pod("db-1", "Cluster/db", CRASHING, meta=make_ignore("*"))],
    "a partition holds pods back": [
        make_workload(
            "StatefulSet",
            "db",
            3,
            3,
            spec={"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 2}}},
            status=OUTDATED,
        )
    ],
    "OnDelete holds pods back": [
        make_workload("StatefulSet", "db", 3, 3, spec={"updateStrategy": {"type": "OnDelete"}}, status=OUTDATED)
    ],
    "a rollout is paused": [make_web(2, 2, spec={"paused": True}, status=ROLLING)],
    "a slow rollout is within its deadline": [
        make_web(2, 2, spec={"progressDeadlineSeconds": 3600}, status=ROLLING),
        make_pod("web-1", WEB, UNREADY, age=25),
    ],
    "a rollout waits for minReadySeconds": [
        make_web(2, 2, spec={"minReadySeconds": 1800}, status=ROLLING),
        make_pod("web-1", WEB, age=25),
    ],
}


@pytest.mark.parametrize("situation", ALERTS)
def test_a_fault_opens_one_alert(situation: str) -> None:
    objects, alert = ALERTS[situation]

    assert list_alerts(*objects) == [alert]


@pytest.mark.parametrize("situation", QUIET)
def test_an_ordinary_situation_opens_no_alert(situation: str) -> None:
    assert list_alerts(*QUIET[situation]) == []


def test_an_eviction_names_the_limit_or_the_shortage() -> None:
    assert get_first_sentence(make_evicted("a", "Job/a", OWN_LIMIT)).endswith("total limit of containers 1Gi.")
    low = make_evicted("a", "Job/a", "The node was low on resource: ephemeral-storage. Threshold quantity: 1Gi.")
    assert get_first_sentence(low) == "Node n1 ran short of disk space and evicted 1 pod."


def test_a_pod_on_a_switched_off_node_names_the_node() -> None:
    node = make_node("n1", down_for=20, unschedulable=True)
    pod = make_pod("db-1", "Cluster/db", CRASHING, turned=20)

    assert get_first_sentence(node, pod) == "Pod db-1 is on node n1, which is not ready."


def test_a_stateful_set_of_an_operator_names_its_owner() -> None:
    stateful_set = make_workload("StatefulSet", "logs-es", 1, 0, owner="Elasticsearch/logs")
    pod = make_pod("logs-es-0", "StatefulSet/logs-es", CRASHING)

    assert get_first_sentence(stateful_set, pod).endswith("It is part of elasticsearch/logs.")


@pytest.mark.parametrize(("limits", "words"), [({"memory": "64Mi"}, "limit of 64Mi"), ({}, "has no memory limit")])
def test_a_kill_for_memory_names_the_limit_of_the_pod(limits: Json, words: str) -> None:
    killed = make_running(1, restarts=1, last=make_end(137, 90, 1, "OOMKilled"))
    spec = {"containers": [{"name": "c0", "resources": {"limits": limits}}]}

    assert words in get_first_sentence(make_pod("db-1", "Cluster/db", killed, spec=spec))


@pytest.mark.parametrize("repository", ["tls-proxy", "team/401", "timeout", "app@sha256:ab429cd"])
def test_a_name_in_a_registry_error_is_not_taken_for_its_answer(repository: str) -> None:
    message = f'failed to resolve reference "registry.example.com/{repository}": mirror:5031/{repository}: not found'

    sentence = get_first_sentence(make_pod("solo", "", make_waiting("ErrImagePull", message)))

    assert sentence == "The registry has no image `app:v1`."


def test_a_container_that_keeps_ending_with_0_is_not_said_to_crash() -> None:
    sentence = get_first_sentence(*make_restarted(150, make_end(0, 10, 3, "Completed"), 2))

    assert "ended 150 times; its last exit code is 0" in sentence
