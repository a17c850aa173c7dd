"""Pods by their image's tag: what the kubelet and the scheduler say of each fate."""

from datetime import datetime

import pytest
from rigs.clusters.virtual_cluster import (
    DEPLOYMENTS,
    NAMESPACE,
    VirtualCluster,
    deploy_web,
    make_container,
    make_template,
    make_workload,
)

from bot.demo.controllers.behaviour import BEHAVIOURS, find_behaviour, qualify_image
from bot.demo.controllers.logs import ContainerLogs
from bot.demo.objects import Json, deep_copy, get_name


@pytest.fixture
def lab() -> VirtualCluster:
    return VirtualCluster()


def create_solo_pod(lab: VirtualCluster, image: str = "myapp:v1", *, spec: Json | None = None, **more: object) -> None:
    """Create one pod of its own; ``more`` goes into its container."""
    body = {"containers": [make_container(image, **more)], **(spec or {})}
    lab.create("pods", {"metadata": {"name": "solo", "labels": {"app": "web"}}, "spec": body})
    lab.wait()


def get_container_status(lab: VirtualCluster) -> Json:
    container_status: Json = lab.pod()["status"]["containerStatuses"][0]
    return container_status


def read_log_lines(lab: VirtualCluster, *, previous: bool = False) -> list[str]:
    lines = ContainerLogs(lambda: lab.now).read_lines(lab.pod(), "main", previous=previous)
    return [line.text for line in lines]


@pytest.mark.parametrize(
    ("image", "word"),
    [
        ("myapp:v2", ""),
        ("myapp", ""),
        ("registry.example.com:5000/bad/myapp:v2", ""),
        ("registry.example.com:5000/bad/myapp", ""),
        ("bad/crash:v1-noready", "noready"),
        ("myapp:v-bad", "bad"),
        ("myapp:2.0-oom", "oom"),
        ("myapp@sha256:" + "bad0" * 16, ""),
    ],
)
def test_only_the_tag_decides(image: str, word: str) -> None:
    assert find_behaviour(image).word == word


@pytest.mark.parametrize(
    ("image", "full"),
    [
        ("nginx", "docker.io/library/nginx:latest"),
        ("grafana/grafana:11", "docker.io/grafana/grafana:11"),
        ("registry.example.com/a/b:1", "registry.example.com/a/b:1"),
        ("localhost:5000/a", "localhost:5000/a:latest"),
    ],
)
def test_the_runtime_spells_image_names_out(image: str, full: str) -> None:
    assert qualify_image(image) == full


def test_every_behaviour_tag_is_recognised() -> None:
    assert len({behaviour.word for behaviour in BEHAVIOURS}) == len(BEHAVIOURS)
    assert all(find_behaviour(f"myapp:v-{behaviour.word}") is behaviour for behaviour in BEHAVIOURS)


def test_an_ordinary_pod_becomes_ready_with_everything_a_kubelet_reports(lab: VirtualCluster) -> None:
    create_solo_pod(lab)
    status = lab.pod()["status"]
    assert status["phase"] == "Running"
    assert [(condition["type"], condition["status"]) for condition in status["conditions"]] == [
        ("PodReadyToStartContainers", "True"),
        ("Initialized", "True"),
        ("Ready", "True"),
        ("ContainersReady", "True"),
        ("PodScheduled", "True"),
    ]
    assert status["podIP"].startswith("10.244.")
    assert status["hostIP"].startswith("10.0.")
    assert get_container_status(lab)["imageID"].startswith("docker.io/library/myapp@sha256:")
    assert lab.reasons("solo") == {"Scheduled", "Pulling", "Pulled", "Created", "Started"}


def test_bad_image_is_reported_within_two_seconds(lab: VirtualCluster) -> None:
    lab.create("pods", {"metadata": {"name": "solo"}, "spec": {"containers": [make_container("myapp:v-bad")]}})
    lab.wait(0.9)
    assert lab.waiting()[0] == "ErrImagePull"
    lab.wait(1)
    reason, message = lab.waiting()
    assert reason == "ImagePullBackOff"
    assert message.startswith('Back-off pulling image "myapp:v-bad": ErrImagePull: ')
    assert message.endswith("docker.io/library/myapp:v-bad: not found")
    assert ("Failed", "Error: ErrImagePull") in lab.events("solo")
    assert ("BackOff", 'Back-off pulling image "myapp:v-bad"') in lab.events("solo")
    assert lab.pod()["status"]["phase"] == "Pending"


def test_crashing_container_backs_off_with_its_last_log(lab: VirtualCluster) -> None:
    create_solo_pod(lab, "myapp:v-crash")
    uid = lab.pod()["metadata"]["uid"]
    reason, message = lab.waiting()
    assert reason == "CrashLoopBackOff"
    assert message.endswith(f"restarting failed container=main pod=solo_{NAMESPACE}({uid})")
    last = get_container_status(lab)["lastState"]["terminated"]
    assert (last["exitCode"], last["reason"]) == (1, "Error")
    assert get_container_status(lab)["restartCount"] >= 2
    assert read_log_lines(lab, previous=True)[-1] == "    ... 3 more"
    assert any(line.startswith("java.lang.IllegalStateException") for line in read_log_lines(lab))
    assert lab.pod()["status"]["phase"] == "Running"


def test_restarts_keep_growing(lab: VirtualCluster) -> None:
    create_solo_pod(lab, "myapp:v-crash")
    before = get_container_status(lab)["restartCount"]
    lab.wait(120)
    assert get_container_status(lab)["restartCount"] > before


def test_out_of_memory_is_reported(lab: VirtualCluster) -> None:
    create_solo_pod(lab, "myapp:v-oom")
    last = get_container_status(lab)["lastState"]["terminated"]
    assert (last["exitCode"], last["reason"]) == (137, "OOMKilled")
    assert "after full collection" in read_log_lines(lab, previous=True)[-1]


def test_slow_pod_becomes_ready_late(lab: VirtualCluster) -> None:
    lab.create("pods", {"metadata": {"name": "solo"}, "spec": {"containers": [make_container("myapp:v-slow")]}})
    lab.wait(10)
    assert (lab.pod()["status"]["phase"], get_container_status(lab)["ready"]) == ("Running", False)
    lab.wait(15)
    assert get_container_status(lab)["ready"] is True


def test_unready_pod_reports_its_probe_failure(lab: VirtualCluster) -> None:
    create_solo_pod(lab, "myapp:v-noready", readinessProbe={"httpGet": {"path": "/ready", "port": 8080}})
    assert (lab.pod()["status"]["phase"], get_container_status(lab)["ready"]) == ("Running", False)
    assert ("Unhealthy", "Readiness probe failed: HTTP probe failed with statuscode: 503") in lab.events("solo")
    ready = next(condition for condition in lab.pod()["status"]["conditions"] if condition["type"] == "Ready")
    assert (ready["reason"], ready["message"]) == ("ContainersNotReady", "containers with unready status: [main]")


@pytest.mark.parametrize(
    ("more", "said"),
    [
        ({"envFrom": [{"configMapRef": {"name": "cfg"}}]}, 'configmap "cfg" not found'),
        ({"envFrom": [{"secretRef": {"name": "pw"}}]}, 'secret "pw" not found'),
        (
            {"env": [{"name": "A", "valueFrom": {"configMapKeyRef": {"name": "cfg", "key": "a"}}}]},
            'configmap "cfg" not found',
        ),
        (
            {"env": [{"name": "A", "valueFrom": {"secretKeyRef": {"name": "there", "key": "a"}}}]},
            f"couldn't find key a in Secret {NAMESPACE}/there",
        ),
    ],
)
def test_missing_configuration_keeps_the_container_from_being_created(
    lab: VirtualCluster, more: Json, said: str
) -> None:
    lab.create("secrets", {"metadata": {"name": "there"}, "stringData": {"b": "1"}})
    create_solo_pod(lab, **more)
    assert lab.waiting() == ("CreateContainerConfigError", said)
    assert ("Failed", f"Error: {said}") in lab.events("solo")


def test_optional_configuration_may_be_missing(lab: VirtualCluster) -> None:
    create_solo_pod(lab, envFrom=[{"configMapRef": {"name": "cfg", "optional": True}}])
    assert get_container_status(lab)["ready"] is True


def test_a_container_starts_as_soon_as_its_configuration_is_there(lab: VirtualCluster) -> None:
    create_solo_pod(lab, envFrom=[{"configMapRef": {"name": "cfg"}}])
    lab.create("configmaps", {"metadata": {"name": "cfg"}, "data": {"a": "1"}})
    lab.wait()
    assert get_container_status(lab)["ready"] is True


def test_the_tag_noconfig_misses_a_configmap(lab: VirtualCluster) -> None:
    create_solo_pod(lab, "myapp:v-noconfig")
    assert lab.waiting() == ("CreateContainerConfigError", 'configmap "main-settings" not found')


def test_a_volume_of_a_missing_configmap_cannot_be_mounted(lab: VirtualCluster) -> None:
    create_solo_pod(lab, spec={"volumes": [{"name": "config", "configMap": {"name": "cfg"}}]})
    assert lab.waiting() == ("ContainerCreating", "")
    message = 'MountVolume.SetUp failed for volume "config" : configmap "cfg" not found'
    assert ("FailedMount", message) in lab.events("solo")
    lab.create("configmaps", {"metadata": {"name": "cfg"}})
    lab.wait()
    assert get_container_status(lab)["ready"] is True


def test_init_containers_run_first_and_one_after_the_other(lab: VirtualCluster) -> None:
    first = [{"name": "one", "image": "a:1"}, {"name": "two", "image": "b:1"}]
    lab.create(
        "pods", {"metadata": {"name": "solo"}, "spec": {"containers": [make_container()], "initContainers": first}}
    )
    lab.wait(0.7)
    states = [container_status["state"] for container_status in lab.pod()["status"]["initContainerStatuses"]]
    assert [next(iter(state)) for state in states] == ["running", "waiting"]
    assert lab.waiting()[0] == "PodInitializing"
    lab.wait()
    done = [
        container_status["state"]["terminated"]["reason"]
        for container_status in lab.pod()["status"]["initContainerStatuses"]
    ]
    assert done == ["Completed", "Completed"]
    assert get_container_status(lab)["ready"] is True


def test_failing_init_container_blocks_the_pod(lab: VirtualCluster) -> None:
    create_solo_pod(lab, spec={"initContainers": [{"name": "one", "image": "a:crash"}]})
    assert lab.pod()["status"]["initContainerStatuses"][0]["state"]["waiting"]["reason"] == "CrashLoopBackOff"
    initialized = next(
        condition for condition in lab.pod()["status"]["conditions"] if condition["type"] == "Initialized"
    )
    assert initialized["message"] == "containers with incomplete status: [one]"


@pytest.mark.parametrize(("image", "ready"), [("proxy:1", "True"), ("proxy:1-noready", "False")])
def test_sidecar_runs_with_other_containers_and_counts_for_readiness(
    lab: VirtualCluster, image: str, ready: str
) -> None:
    create_solo_pod(lab, spec={"initContainers": [{"name": "proxy", "image": image, "restartPolicy": "Always"}]})

    conditions = {condition["type"]: condition["status"] for condition in lab.pod()["status"]["conditions"]}
    assert (conditions["Initialized"], conditions["Ready"]) == ("True", ready)


def test_a_pod_that_must_not_restart_fails_for_good(lab: VirtualCluster) -> None:
    create_solo_pod(lab, "myapp:v-crash", spec={"restartPolicy": "Never"})
    assert lab.pod()["status"]["phase"] == "Failed"
    assert get_container_status(lab)["state"]["terminated"]["exitCode"] == 1


def test_a_pod_that_asks_for_more_than_any_node_has_stays_pending(lab: VirtualCluster) -> None:
    create_solo_pod(lab, resources={"requests": {"cpu": "64"}})
    scheduled = next(
        condition for condition in lab.pod()["status"]["conditions"] if condition["type"] == "PodScheduled"
    )
    message = "0/2 nodes are available: 2 Insufficient cpu."
    assert (scheduled["status"], scheduled["reason"], scheduled["message"]) == ("False", "Unschedulable", message)
    assert ("FailedScheduling", message) in lab.events("solo")


def test_nodes_fill_up_and_freed_room_is_taken(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=2)
    lab.change(DEPLOYMENTS, "web", template=make_template(resources={"requests": {"cpu": "3"}}))
    lab.change(DEPLOYMENTS, "web", strategy={"type": "Recreate", "rollingUpdate": None}, replicas=3)
    lab.wait()
    placed = [pod["spec"].get("nodeName") for pod in lab.pods()]
    assert sorted(filter(None, placed)) == ["lab-worker-1", "lab-worker-2"]
    lab.delete("pods", get_name(next(pod for pod in lab.pods() if pod["spec"].get("nodeName"))))
    lab.wait()
    assert len([pod for pod in lab.pods() if pod["status"]["phase"] == "Running"]) == 2


def test_replicas_are_spread_over_the_nodes(lab: VirtualCluster) -> None:
    deploy_web(lab, replicas=4)
    nodes = sorted(pod["spec"]["nodeName"] for pod in lab.pods())
    assert nodes == ["lab-worker-1"] * 2 + ["lab-worker-2"] * 2


def test_a_cordoned_cluster_schedules_nothing(lab: VirtualCluster) -> None:
    for node in lab.store.list("nodes"):
        cordoned = deep_copy(node)
        cordoned["spec"]["unschedulable"] = True
        lab.store.update("nodes", cordoned)
    create_solo_pod(lab)
    assert ("FailedScheduling", "0/2 nodes are available: 2 node(s) were unschedulable.") in lab.events("solo")


def test_a_missing_claim_is_named(lab: VirtualCluster) -> None:
    create_solo_pod(lab, spec={"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "gone"}}]})
    message = '0/2 nodes are available: persistentvolumeclaim "gone" not found.'
    assert ("FailedScheduling", message) in lab.events("solo")


def test_deleted_pod_terminates_gracefully(lab: VirtualCluster) -> None:
    create_solo_pod(lab)
    lab.delete("pods", "solo")
    assert lab.pod()["metadata"]["deletionGracePeriodSeconds"] == 30
    lab.wait()
    assert lab.pods() == []
    assert ("Killing", "Stopping container main") in lab.events("solo")


def test_changing_the_image_in_place_restarts_the_container(lab: VirtualCluster) -> None:
    create_solo_pod(lab)
    changed = deep_copy(lab.pod())
    changed["spec"]["containers"][0]["image"] = "myapp:v2"
    lab.store.update("pods", changed)
    lab.wait()
    assert (get_container_status(lab)["image"], get_container_status(lab)["restartCount"]) == (
        "docker.io/library/myapp:v2",
        1,
    )


def test_logs_grow_and_never_change_their_past(lab: VirtualCluster) -> None:
    create_solo_pod(lab)
    before = read_log_lines(lab)
    lab.wait(60)
    after = read_log_lines(lab)
    assert len(after) > len(before)
    assert after[: len(before)] == before
    timestamps = [datetime.fromisoformat(line[:23]) for line in after]
    assert timestamps == sorted(timestamps)


def test_events_are_forgotten_after_an_hour(lab: VirtualCluster) -> None:
    create_solo_pod(lab)
    lab.wait(3500)
    assert lab.events("solo")
    lab.wait(200)
    assert lab.events("solo") == []


def test_a_repeated_event_is_counted_not_repeated(lab: VirtualCluster) -> None:
    lab.create(DEPLOYMENTS, make_workload("myapp:v-bad"))
    lab.wait(120)
    pod = get_name(lab.pod())
    pod_events = [event for event in lab.store.list("events", NAMESPACE) if event["involvedObject"]["name"] == pod]
    errors = [event for event in pod_events if event["message"] == "Error: ErrImagePull"]
    assert len(errors) == 1
    assert errors[0]["count"] > 2
    assert errors[0]["lastTimestamp"] > errors[0]["firstTimestamp"]
