"""The pod watch lists all pods, then reports each change once, despite network and server faults."""

import asyncio
import json
from collections.abc import Callable
from contextlib import aclosing
from pathlib import Path
from typing import Any

import pytest
from aiohttp import web
from rigs.bots.chat import Bot
from rigs.network.recording_server import (
    Handler,
    RecordingServer,
    make_status,
    reset_connection,
    stay_silent,
    stream_lines,
)

from bot.core.cluster import NamespaceScope
from bot.core.errors import Forbidden
from bot.core.people import KubeconfigUser
from bot.demo.clusters import ADMIN, DemoClusters
from bot.kube.clusters import ConnectionOptions, KubeClusters, connect
from bot.kube.credentials import Kubeconfig
from bot.kube.pod_watch import PodsSynced, PodWatch, PodWatchEvent
from bot.kube.read_client import ReadClient
from bot.kube.watch import WatchTimeouts
from bot.runtime.wiring import SystemClock

PATH = "/api/v1/pods"
LIST = "list"
STREAMED = "streamed list"


def make_pod(name: str, version: int, *, uid: str = "", namespace: str = "shop", **status: Any) -> dict[str, Any]:
    meta = {"name": name, "namespace": namespace, "uid": uid or f"uid-{name}", "resourceVersion": str(version)}
    return {"metadata": meta, "spec": {"nodeName": "n1"}, "status": {"phase": "Running", **status}}


def encode_event(kind: str, manifest: dict[str, Any]) -> bytes:
    return json.dumps({"type": kind, "object": manifest}).encode() + b"\n"


def encode_bookmark(version: int, *, end: bool = False) -> bytes:
    meta: dict[str, Any] = {"resourceVersion": str(version)}
    if end:
        meta["annotations"] = {"k8s.io/initial-events-end": "true"}
    return encode_event("BOOKMARK", {"kind": "Pod", "apiVersion": "v1", "metadata": meta})


def encode_initial_events(version: int, *pods: dict[str, Any]) -> bytes:
    """The beginning of a streamed list: what there is, and that this was all."""
    return b"".join(encode_event("ADDED", pod) for pod in pods) + encode_bookmark(version, end=True)


TOO_OLD = encode_event("ERROR", {"kind": "Status", "code": 410, "reason": "Expired"})


def make_refusing_handler(code: int, reason: str = "", message: str = "") -> Handler:
    async def answer(_: web.BaseRequest) -> web.StreamResponse:
        return make_status(code, reason, message)

    return answer


def make_page_handler(version: int, *pods: dict[str, Any], more: str = "") -> Handler:
    async def answer(_: web.BaseRequest) -> web.StreamResponse:
        return web.json_response({"metadata": {"resourceVersion": str(version), "continue": more}, "items": pods})

    return answer


def make_pod_watch(
    wire: RecordingServer,
    clusters: KubeClusters,
    *answers: Handler,
    namespace_pattern: str = "*",
    patience: float = 60.0,
) -> PodWatch:
    """A watch of a server that answers as it is told; the last answer is a line that stays open."""
    wire.script(PATH, *answers, stream_lines(then=stay_silent))
    read_client = ReadClient(clusters._get_transport("prod"), KubeconfigUser(), NamespaceScope((namespace_pattern,)))
    return PodWatch(read_client, WatchTimeouts(wire.clock, lambda: 0.0, silence=patience))


async def collect_events_until(watch: PodWatch, done: Callable[[list[str]], bool]) -> list[str]:
    """What is told until that is enough: `+web`, `~web`, `-web`, and `all` when everything is known."""
    events: list[str] = []
    async with asyncio.timeout(5), aclosing(watch.iter_updates()) as news:
        async for watch_event in news:
            events.append(abbreviate_event(watch_event))
            if done(events):
                break
    return events


def abbreviate_event(news: PodWatchEvent) -> str:
    if isinstance(news, PodsSynced):
        return "all"
    pod = news.now or news.before
    assert pod is not None
    return f"{'-' if news.now is None else '+' if news.before is None else '~'}{pod.name}"


def list_pod_names(watch: PodWatch) -> list[str]:
    return sorted(pod.name for pod in watch.pods.values())


def list_request_kinds(wire: RecordingServer) -> list[str]:
    """How the server was asked, one word a request: by list, by streamed list, or from a version on."""
    return [
        LIST
        if "watch" not in heard.query
        else STREAMED
        if "sendInitialEvents" in heard.query
        else heard.query["resourceVersion"]
        for heard in wire.received
    ]


async def test_watch_reports_all_pods_then_synced_then_each_change(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    web_now, web_then = make_pod("web", 3), make_pod("web", 12, phase="Failed", reason="Evicted")
    watch = make_pod_watch(
        recording_server,
        clusters,
        stream_lines(
            encode_initial_events(10, web_now, make_pod("db", 7)),
            encode_event("MODIFIED", web_then),
            encode_event("DELETED", make_pod("db", 13)),
            then=stay_silent,
        ),
    )

    assert await collect_events_until(watch, lambda events: "-db" in events) == ["+web", "+db", "all", "~web", "-db"]

    assert list_pod_names(watch) == ["web"]
    assert watch.pods["uid-web"].reason == "Evicted"
    query = recording_server.received[0].query
    assert query == {
        "watch": "true",
        "allowWatchBookmarks": "true",
        "sendInitialEvents": "true",
        "resourceVersionMatch": "NotOlderThan",
        "timeoutSeconds": "50",
    }


async def test_watch_is_synced_only_after_all_pods_were_reported(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    watch = make_pod_watch(
        recording_server, clusters, stream_lines(encode_initial_events(10, make_pod("web", 3)), then=stay_silent)
    )
    before = (watch.synced, watch.last_event_at)

    states = []
    async with asyncio.timeout(5), aclosing(watch.iter_updates()) as news:
        async for watch_event in news:
            states.append((abbreviate_event(watch_event), watch.synced))
            if isinstance(watch_event, PodsSynced):
                break

    assert before == (False, None)
    assert states == [("+web", False), ("all", True)]
    assert watch.last_event_at == recording_server.clock.now()


async def test_a_cluster_without_pods_is_known_as_such(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    watch = make_pod_watch(recording_server, clusters, stream_lines(encode_initial_events(10), then=stay_silent))

    assert await collect_events_until(watch, lambda events: "all" in events) == ["all"]
    assert watch.synced
    assert not watch.pods


@pytest.mark.parametrize("code", [400, 422])
async def test_a_server_that_does_not_stream_lists_is_read_in_pages(
    recording_server: RecordingServer, clusters: KubeClusters, code: int
) -> None:
    watch = make_pod_watch(
        recording_server,
        clusters,
        make_refusing_handler(
            code, "Invalid", "sendInitialEvents: Forbidden: sendInitialEvents is forbidden for watch"
        ),
        make_page_handler(5, make_pod("web", 3), more="next"),
        make_page_handler(5, make_pod("db", 4)),
        stream_lines(encode_event("MODIFIED", make_pod("web", 6, phase="Failed"))),
        stream_lines(TOO_OLD),
        make_page_handler(9, make_pod("web", 6, phase="Failed")),
    )

    events = await collect_events_until(watch, lambda events: events.count("all") == 2)

    assert events == ["+web", "+db", "all", "~web", "-db", "all"]
    assert list_request_kinds(recording_server) == [STREAMED, LIST, LIST, "5", "6", LIST]
    assert recording_server.received[1].query == {"limit": "500"}
    assert recording_server.received[2].query == {"limit": "500", "continue": "next"}


async def test_incomplete_initial_stream_falls_back_to_pages(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    watch = make_pod_watch(
        recording_server,
        clusters,
        stream_lines(encode_event("ADDED", make_pod("web", 3))),
        make_page_handler(5, make_pod("web", 3)),
    )

    assert await collect_events_until(watch, lambda events: "all" in events) == ["+web", "all"]
    assert list_request_kinds(recording_server) == [STREAMED, LIST]


@pytest.mark.parametrize(
    "fault",
    [
        stream_lines(
            encode_initial_events(10, make_pod("web", 3)),
            encode_event("MODIFIED", make_pod("db", 11)),
            b'{"type": "MODI',
            then=reset_connection,
        ),
        stream_lines(
            encode_initial_events(10, make_pod("web", 3)), encode_event("MODIFIED", make_pod("db", 11)), b"<html>\n"
        ),
        stream_lines(
            encode_initial_events(10, make_pod("web", 3)),
            encode_event("MODIFIED", make_pod("db", 11)),
            b'{"type":"ADDED","object":[]}\n',
        ),
        stream_lines(encode_initial_events(10, make_pod("web", 3)), encode_event("MODIFIED", make_pod("db", 11))),
        stream_lines(
            encode_initial_events(10, make_pod("web", 3)), encode_event("ADDED", make_pod("db", 8)), encode_bookmark(11)
        ),
        stream_lines(
            encode_initial_events(10, make_pod("web", 3)),
            encode_event("MODIFIED", make_pod("db", 11)),
            then=stay_silent,
        ),
    ],
    ids=["reset mid-line", "HTML", "another shape", "an end", "an end after a bookmark", "silence"],
)
async def test_broken_stream_resumes_where_it_was(
    recording_server: RecordingServer, clusters: KubeClusters, fault: Handler
) -> None:
    watch = make_pod_watch(
        recording_server, clusters, fault, stream_lines(encode_event("DELETED", make_pod("web", 14))), patience=0.2
    )

    assert await collect_events_until(watch, lambda events: "-web" in events) == ["+web", "all", "+db", "-web"]
    assert list_request_kinds(recording_server)[:2] == [STREAMED, "11"]
    assert list_pod_names(watch) == ["db"]


async def test_break_before_sync_restarts_without_duplicates(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    watch = make_pod_watch(
        recording_server,
        clusters,
        stream_lines(
            encode_event("ADDED", make_pod("web", 3)), encode_event("ADDED", make_pod("old", 4)), then=reset_connection
        ),
        stream_lines(encode_initial_events(20, make_pod("web", 3), make_pod("db", 15)), then=stay_silent),
    )

    assert await collect_events_until(watch, lambda events: "all" in events) == ["+web", "+old", "+db", "-old", "all"]
    assert list_request_kinds(recording_server) == [STREAMED, STREAMED]
    assert list_pod_names(watch) == ["db", "web"]


@pytest.mark.parametrize(
    "refusal", [make_refusing_handler(410, "Expired"), stream_lines(TOO_OLD)], ids=["at the door", "within"]
)
async def test_a_version_too_old_is_answered_by_a_new_list_that_tells_the_difference(
    recording_server: RecordingServer, clusters: KubeClusters, refusal: Handler
) -> None:
    watch = make_pod_watch(
        recording_server,
        clusters,
        stream_lines(encode_initial_events(10, make_pod("web", 3), make_pod("db", 4), make_pod("same", 5))),
        refusal,
        stream_lines(
            encode_initial_events(
                90, make_pod("web", 80, phase="Failed"), make_pod("db", 85, uid="another"), make_pod("same", 5)
            ),
            then=stay_silent,
        ),
    )

    events = await collect_events_until(watch, lambda events: events.count("all") == 2)

    assert events[4:] == ["~web", "+db", "-db", "all"]
    assert sorted(watch.pods) == ["another", "uid-same", "uid-web"]
    assert list_request_kinds(recording_server) == [STREAMED, "10", STREAMED]


async def test_disconnected_watch_reports_why_and_keeps_its_pods(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    watch = make_pod_watch(
        recording_server,
        clusters,
        stream_lines(encode_initial_events(10, make_pod("web", 3)), then=reset_connection),
        make_refusing_handler(503, "ServiceUnavailable", "etcd is away"),
        make_refusing_handler(503, "ServiceUnavailable", "etcd is away"),
        stream_lines(encode_initial_events(30, make_pod("web", 3), make_pod("db", 25)), then=stay_silent),
    )
    during: list[tuple[str, bool, list[str]]] = []
    sleep = recording_server.clock.sleep

    async def looked_at(seconds: float) -> None:
        during.append((str(watch.error), watch.synced, list_pod_names(watch)))
        await sleep(seconds)

    recording_server.clock.sleep = looked_at

    events = await collect_events_until(watch, lambda events: "+db" in events)

    assert events == ["+web", "all", "+db"]
    assert [why for why, _, _ in during] == [
        "The connection to prod broke before its answer came.",
        *["prod failed (HTTP 503): etcd is away"] * 2,
    ]
    assert {(synced, *known) for _, synced, known in during} == {(True, "web")}
    assert watch.error is None
    assert recording_server.clock.slept == [1.0, 2.0, 4.0]


async def test_lost_right_ends_the_watch(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    forbidden = make_refusing_handler(
        403, "Forbidden", 'User "bot" cannot watch resource "pods" in API group "" at the cluster scope'
    )
    watch = make_pod_watch(recording_server, clusters, stream_lines(encode_initial_events(10)), *[forbidden] * 10)

    with pytest.raises(Forbidden, match="bot may not watch pods on prod"):
        await collect_events_until(watch, lambda events: False)


async def test_pods_out_of_reach_are_neither_requested_nor_kept(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    watch = make_pod_watch(
        recording_server,
        clusters,
        stream_lines(
            encode_initial_events(10, make_pod("web", 3), make_pod("key", 4, namespace="vault")),
            encode_event("DELETED", make_pod("key", 12, namespace="vault")),
            encode_event("ADDED", make_pod("db", 13)),
            then=stay_silent,
        ),
        namespace_pattern="sh*",
    )
    assert await collect_events_until(watch, lambda events: "+db" in events) == ["+web", "all", "+db"]

    elsewhere = clusters.create_pod_watch("prod", KubeconfigUser(), NamespaceScope(("shop",)), "vault")
    heard = len(recording_server.received)
    with pytest.raises(Forbidden, match="does not open the namespace vault"):
        await collect_events_until(elsewhere, lambda events: False)
    assert len(recording_server.received) == heard
    assert isinstance(elsewhere.error, Forbidden)  # so that nobody takes its pods for current


async def test_the_pods_of_a_whole_cluster_are_known_through_a_rollout(
    demo: tuple[Bot, DemoClusters], tmp_path: Path
) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    world.write_kubeconfig(tmp_path / "config", ADMIN)
    doors = await connect(
        {"dev": Kubeconfig(str(tmp_path / "config"), "dev")}, ConnectionOptions(SystemClock(), lambda: 0.0)
    )
    watch = doors.create_pod_watch("dev", KubeconfigUser(), NamespaceScope(("*",)))

    async def known(pods: int) -> str:
        """The one ReplicaSet of myapp's pods once it has so many, and the watch knows all there is and no more."""
        async for _ in news:
            there = {pod["metadata"]["uid"] for pod in store.list("pods")}
            mine = [pod.owner for pod in watch.pods.values() if pod.name.startswith("myapp-")]
            if watch.synced and watch.pods.keys() == there and len(mine) == pods and len(set(mine)) == 1:
                return mine[0]
        raise AssertionError("the watch ended")

    try:
        async with asyncio.timeout(20), aclosing(watch.iter_updates()) as news:
            before = await known(3)
            await bot.says("deploy myapp v2")
            await bot.says("scale myapp 5")
            after = await known(5)
    finally:
        await doors.close()

    assert before != after
