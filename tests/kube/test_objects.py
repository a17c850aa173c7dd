"""Logs, events, revisions and pods, from what the server sends."""

from datetime import UTC, datetime
from typing import Any

import pytest
from aiohttp import web
from rigs.network.recording_server import RecordingServer, make_reader

from bot.core.errors import NotFound, Refused
from bot.core.pod import LogRequest
from bot.core.workload import WorkloadKind
from bot.kube.clusters import KubeClusters


def make_pods_path(namespace: str) -> str:
    return f"/api/v1/namespaces/{namespace}/pods"


async def test_the_last_lines_of_a_log_are_kept_and_made_plain(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    lines = [f"\x1b[31mline {n}\x1b[0m \x07\u202e" for n in range(200)]

    async def log(_: web.BaseRequest) -> web.StreamResponse:
        return web.Response(body="\r\n".join([*lines, ""]).encode() + b"\xff end")

    recording_server.routes[f"{make_pods_path('shop')}/web-1/log"] = log
    request = LogRequest("web-1", "web", previous=True, tail=20, since=60, limit=200, timestamps=True)

    text = await make_reader(clusters).pods.read_logs("shop", request)

    assert text.splitlines()[-2:] == ["line 199 ", "\ufffd end"]
    assert all(line.startswith("line ") for line in text.splitlines()[:-1])
    assert recording_server.received[0].query == {
        "container": "web",
        "tailLines": "20",
        "limitBytes": str(1024 * 1024),
        "previous": "true",
        "sinceSeconds": "60",
        "timestamps": "true",
    }


async def test_the_newest_lines_survive_however_long_the_ones_before_are(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    """A kubelet sends the beginning of what it is asked for, up to `limitBytes`."""
    log_lines = [f"{n} password=hunter2 {'x' * 200_000}" for n in range(20)] + ["ERROR out of disk"]

    async def log(request: web.BaseRequest) -> web.StreamResponse:
        lines = log_lines[-int(request.query["tailLines"]) :]
        return web.Response(body="\n".join([*lines, ""]).encode()[: int(request.query["limitBytes"])])

    recording_server.routes[f"{make_pods_path('shop')}/web-1/log"] = log

    text = await make_reader(clusters).pods.read_logs("shop", LogRequest("web-1", "web", tail=100))

    *before, last = text.splitlines()
    assert last == "ERROR out of disk"
    assert before[-1].startswith("19 password=*** xxx")
    assert before[-1].endswith("x… (200,020 characters)")


@pytest.mark.parametrize(
    ("said", "kind", "words"),
    [
        ('previous terminated container "web" in pod "web-1" not found', NotFound, "has no previous run"),
        ("container x is not valid for pod web-1", NotFound, "has no container web"),
        ('container "web" in pod "web-1" is terminated', NotFound, "its node no longer has it"),
        (
            'container "web" in pod "web-1" is waiting to start: trying and failing to pull image',
            Refused,
            "has not started yet: trying and failing to pull image.",
        ),
    ],
)
async def test_a_log_that_is_not_there_says_why(
    recording_server: RecordingServer, clusters: KubeClusters, said: str, kind: type[Exception], words: str
) -> None:
    recording_server.refuse(f"{make_pods_path('shop')}/web-1/log", 400, "BadRequest", said)

    with pytest.raises(kind, match=words):
        await make_reader(clusters).pods.read_logs("shop", LogRequest("web-1", "web"))


async def test_events_are_in_the_order_of_kubectl_events(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    def happened(reason: str, **times: Any) -> dict[str, Any]:
        involved_object = {"kind": "Pod", "name": "web-1", "fieldPath": "spec.containers{web}"}
        return {
            "metadata": {"namespace": "shop"},
            "involvedObject": involved_object,
            "reason": reason,
            "message": "m\n",
            **times,
        }

    early, late, latest = (f"2026-11-23T09:0{n}:00Z" for n in (1, 2, 3))
    events = [
        happened("Series", lastTimestamp=early, series={"count": 7, "lastObservedTime": f"{latest[:-1]}.000001Z"}),
        happened("New", lastTimestamp=None, eventTime=early),
        happened("Old", firstTimestamp=early, lastTimestamp=late, count=3, type="Warning"),
    ]
    recording_server.serve("/api/v1/namespaces/shop/events", {"metadata": {}, "items": events})

    result = await make_reader(clusters).events.list("shop")

    assert [(event.reason, event.count) for event in result] == [("New", 1), ("Old", 3), ("Series", 7)]
    assert result[1].is_warning
    assert result[1].first == datetime(2026, 11, 23, 9, 1, tzinfo=UTC)
    assert (result[0].message, result[0].field, result[0].namespace) == ("m", "spec.containers{web}", "shop")


async def test_a_combined_event_keeps_its_own_words(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    """After ten similar events client-go writes one more, with words of its own before the newest message."""
    involved_object = {"kind": "Pod", "name": "web-1"}
    event = {
        "metadata": {},
        "involvedObject": involved_object,
        "message": "(combined from similar events): Liveness probe failed",
    }
    recording_server.serve("/api/v1/namespaces/shop/events", {"metadata": {}, "items": [event]})

    (result,) = await make_reader(clusters).events.list("shop")

    assert (result.message, result.combined) == ("Liveness probe failed", True)


async def test_refused_pod_is_reported_once_for_all_tried_names(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    def refused(name: str, minute: int, uid: str = "rs", why: str = "no such account") -> dict[str, Any]:
        at = f"2026-11-23T09:0{minute}:00Z"
        involved_object = {"kind": "ReplicaSet", "name": "web-5d8f", "uid": uid}
        message = f'Error creating: pods "{name}" is forbidden: {why}'
        times = {"firstTimestamp": at, "lastTimestamp": at, "count": minute}
        return {
            "metadata": {},
            "involvedObject": involved_object,
            "reason": "FailedCreate",
            "message": message,
            **times,
        }

    full = "exceeded quota: compute, requested: cpu=1, used: cpu={}, limited: cpu=8"
    quota = [
        refused("web-5d8f-x7k2p", 1, why=full.format(8)),
        refused("web-5d8f-9bqzt", 3, why=full.format("7500m")),
        refused("web-5d8f-q4wkc", 2, why=full.format(8)),
    ]
    others = [refused("web-5d8f-fffff", 4), refused("web-5d8f-ggggg", 5, uid="an earlier one")]
    recording_server.serve("/api/v1/namespaces/shop/events", {"metadata": {}, "items": [*quota, *others]})

    events = await make_reader(clusters).events.list("shop")

    assert [(event.count, event.last.minute) for event in events] == [(6, 3), (4, 4), (5, 5)]
    assert events[0].first == datetime(2026, 11, 23, 9, 1, tzinfo=UTC)
    assert '"web-5d8f-9bqzt"' in events[0].message


async def test_a_pod_tells_its_sidecars_its_gates_and_the_images_of_its_volumes(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    spec = {
        "initContainers": [
            {"name": "proxy", "image": "proxy:1", "restartPolicy": "Always"},
            {"name": "setup", "image": "setup:1"},
        ],
        "containers": [{"name": "web", "image": "web:1", "volumeMounts": [{"name": "data"}, {"name": "tmp"}]}],
        "volumes": [{"name": "tmp", "emptyDir": {}}, {"name": "data", "image": {"reference": "example/data:v1"}}],
        "schedulingGates": [{"name": "example.com/queue"}],
    }
    gate = {"type": "Ready", "status": "False", "reason": "ReadinessGatesNotReady", "message": "no target"}
    running = {"name": "proxy", "ready": True, "started": True, "state": {"running": {}}}
    ended = {"name": "setup", "ready": True, "started": False, "state": {"terminated": {"exitCode": 0}}}
    status = {"initContainerStatuses": [running, ended], "conditions": [gate], "message": "password=hunter2"}
    meta = {"name": "web-1", "annotations": {"kubectl.kubernetes.io/default-container": "web"}}
    recording_server.serve(f"{make_pods_path('shop')}/web-1", {"metadata": meta, "spec": spec, "status": status})

    pod = await make_reader(clusters).pods.get("shop", "web-1")

    web, proxy, setup = pod.containers
    assert web.volumes == ("example/data:v1",)
    assert [(container_state.sidecar, container_state.initialised) for container_state in (proxy, setup, web)] == [
        (True, True),
        (False, True),
        (False, False),
    ]
    assert (pod.scheduling_gates, pod.readiness_gates) == (("example.com/queue",), "no target")
    assert (pod.message, pod.default_container) == ("password=***", "web")


async def test_events_are_asked_for_once_by_what_their_objects_have_in_common(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    def of(name: str) -> dict[str, Any]:
        return {"metadata": {"namespace": "shop"}, "involvedObject": {"kind": "Pod", "name": name}}

    recording_server.serve(
        "/api/v1/namespaces/shop/events", {"metadata": {}, "items": [of("p1"), of("p2"), of("other")]}
    )
    events = make_reader(clusters).events

    pod_events = await events.list("shop", [("Pod", "p1")])
    pods = await events.list("shop", [("Pod", "p1"), ("Pod", "p2")], warnings=True)
    mixed = await events.list("shop", [("Pod", "p2"), ("Deployment", "other")], skip_reasons=["Pulled"])

    assert [[event.name for event in events] for events in (pod_events, pods, mixed)] == [["p1"], ["p1", "p2"], ["p2"]]
    assert [heard.query["fieldSelector"] for heard in recording_server.received] == [
        "involvedObject.kind=Pod,involvedObject.name=p1",
        "involvedObject.kind=Pod,type=Warning",
        "reason!=Pulled",
    ]


async def test_revisions_are_those_that_the_workload_controls_whatever_their_names(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    def replica_set(name: str, owner: str, number: str | None, *, controller: bool = True) -> dict[str, Any]:
        owners = [{"kind": "Deployment", "name": "web", "uid": owner, "controller": controller}]
        marks = {"kubernetes.io/change-cause": f"cause of {name}"}
        if number is not None:
            marks["deployment.kubernetes.io/revision"] = number
        metadata = {"name": name, "uid": name, "ownerReferences": owners, "annotations": marks}
        template = {"spec": {"containers": [{"name": "c", "image": f"app:{name}"}]}}
        return {"metadata": metadata, "spec": {"template": template}, "status": {"replicas": 2, "readyReplicas": 1}}

    selector = {
        "matchLabels": {"app": "web"},
        "matchExpressions": [
            {"key": "tier", "operator": "In", "values": ["b", "a"]},
            {"key": "old", "operator": "DoesNotExist"},
        ],
    }
    deployment = {
        "metadata": {"name": "web", "namespace": "shop", "uid": "u1"},
        "spec": {"selector": selector, "template": {"spec": {"containers": None}}},
    }
    recording_server.serve("/apis/apps/v1/namespaces/shop/deployments/web", deployment)
    sets = [
        replica_set("ten", "u1", "10"),
        replica_set("two", "u1", "2"),
        replica_set("foreign", "u2", "3"),
        replica_set("lent", "u1", "4", controller=False),
        replica_set("odd", "u1", "five"),
        replica_set("new", "u1", None),
    ]
    recording_server.serve("/apis/apps/v1/namespaces/shop/replicasets", {"metadata": {}, "items": sets})
    reader = make_reader(clusters).workloads
    workload = await reader.get(WorkloadKind.DEPLOYMENT, "shop", "web")

    revisions = await reader.list_revisions(workload)

    assert [(revision.number, revision.name) for revision in revisions] == [(0, "new"), (2, "two"), (10, "ten")]
    assert (revisions[1].change_cause, revisions[1].replicas, revisions[1].ready) == ("cause of two", 2, 1)
    assert revisions[1].containers[0].image == "app:two"
    assert recording_server.received[-1].query["labelSelector"] == "app=web,tier in (a,b),!old"
    assert (workload.replicas, workload.containers) == (1, ())


async def test_a_pod_that_the_kubelet_has_not_seen_yet_has_its_containers_all_the_same(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    unschedulable = {"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "no node fits"}
    pod = {
        "metadata": {"name": "web-1", "namespace": "shop", "creationTimestamp": None},
        "spec": {"containers": [{"name": "c", "image": "app:v1"}], "initContainers": [{"name": "i", "image": "init"}]},
        "status": {"phase": "Pending", "conditions": [unschedulable]},
    }
    recording_server.serve(f"{make_pods_path('shop')}/web-1", pod)

    result = await make_reader(clusters).pods.get("shop", "web-1")

    assert [(c.name, c.image, c.init, c.ready) for c in result.containers] == [
        ("c", "app:v1", False, False),
        ("i", "init", True, False),
    ]
    assert (result.unschedulable, result.ready, result.deleting) == ("no node fits", False, False)
