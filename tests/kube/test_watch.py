"""A watch survives network and server faults, reports each version once, and backs off between retries."""

import asyncio
import json
from collections.abc import AsyncIterator
from contextlib import aclosing
from typing import Any

import pytest
from aiohttp import web
from rigs.network.recording_server import (
    Handler,
    RecordingServer,
    make_status,
    reset_connection,
    stay_silent,
    stream_lines,
)

from bot.core.cluster import Gone, NamespaceScope
from bot.core.errors import Forbidden, NotFound
from bot.core.json_values import get_path
from bot.core.people import KubeconfigUser
from bot.core.plan import Place
from bot.core.workload import Workload, WorkloadKind
from bot.kube.clusters import KubeClusters
from bot.kube.read_client import ReadClient
from bot.kube.watch import WatchTimeouts
from bot.kube.workloads import ClusterWorkloads

PATH = "/apis/apps/v1/namespaces/shop/deployments"
VERSION = "metadata.resourceVersion"
REF = WorkloadKind.DEPLOYMENT.ref(Place("prod", "shop"), "web")


def make_workload(version: int, uid: str = "u1") -> dict[str, Any]:
    return {"metadata": {"name": "web", "namespace": "shop", "uid": uid, "resourceVersion": str(version)}}


def encode_event(kind: str, version: int, **more: Any) -> bytes:
    return json.dumps({"type": kind, "object": {**make_workload(version), **more}}).encode() + b"\n"


ERROR_410 = json.dumps({"type": "ERROR", "object": {"kind": "Status", "code": 410, "reason": "Expired"}}).encode()


def make_list_handler(version: int, *, items: int = 1, uid: str = "u1") -> Handler:
    async def answer(_: web.BaseRequest) -> web.StreamResponse:
        workloads = [make_workload(version, uid)] * items
        return web.json_response({"metadata": {"resourceVersion": str(version)}, "items": workloads})

    return answer


async def answer_html_503(_: web.BaseRequest) -> web.StreamResponse:
    return web.Response(status=503, body=b"<html>upstream</html>")


async def answer_gone_410(_: web.BaseRequest) -> web.StreamResponse:
    return make_status(410, "Expired", "too old resource version")


def script_answers(wire: RecordingServer, clusters: KubeClusters, lists: list[Handler], watches: list[Handler]) -> None:
    """Script lists and watches apart; the last of each is answered again and again."""

    async def answer(request: web.BaseRequest) -> web.StreamResponse:
        queue = watches if "watch" in request.query else lists
        return await (queue.pop(0) if len(queue) > 1 else queue[0])(request)

    wire.routes[PATH] = answer


async def collect_versions(stream: AsyncIterator[Workload | Gone]) -> list[str]:
    """All that a watch tells until the object is gone."""
    return ["gone" if isinstance(update, Gone) else str(get_path(update.manifest, VERSION)) async for update in stream]


def start_watch(
    wire: RecordingServer, clusters: KubeClusters, *, silence: float = 60.0
) -> AsyncIterator[Workload | Gone]:
    read_client = ReadClient(
        clusters.get_writer("prod", KubeconfigUser()).transport, KubeconfigUser(), NamespaceScope(("*",))
    )
    return ClusterWorkloads(read_client, WatchTimeouts(wire.clock, lambda: 0.0, silence=silence)).watch(REF)


async def test_a_watch_tells_the_object_now_and_each_change_until_it_is_gone(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    lines = (
        encode_event("MODIFIED", 2),
        encode_event("BOOKMARK", 9),
        b"\n",
        encode_event("MODIFIED", 12),
        encode_event("DELETED", 13),
    )
    script_answers(recording_server, clusters, [make_list_handler(1)], [stream_lines(*lines)])

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "2", "12", "gone"]
    assert recording_server.received[0].query == {"fieldSelector": "metadata.name=web", "limit": "500"}
    asked = recording_server.received[1].query
    assert (asked["resourceVersion"], asked["allowWatchBookmarks"], asked["timeoutSeconds"]) == ("1", "true", "50")
    assert recording_server.clock.slept == []


async def test_an_object_that_is_not_there_is_gone(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    script_answers(recording_server, clusters, [make_list_handler(5, items=0)], [answer_html_503])

    assert await collect_versions(start_watch(recording_server, clusters)) == ["gone"]


async def test_after_a_clean_end_the_watch_goes_on_where_it_was(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(1)],
        [
            stream_lines(encode_event("MODIFIED", 2), encode_event("BOOKMARK", 7)),
            stream_lines(encode_event("DELETED", 8)),
        ],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "2", "gone"]
    assert [heard.query.get("resourceVersion") for heard in recording_server.received] == [None, "1", "7"]
    assert recording_server.clock.slept == [1.0]


@pytest.mark.parametrize(
    "fault",
    [
        stream_lines(encode_event("MODIFIED", 2), encode_event("MODIFIED", 3)[:40], then=reset_connection),
        stream_lines(encode_event("MODIFIED", 2), encode_event("MODIFIED", 3)[:40]),
        stream_lines(encode_event("MODIFIED", 2), b"<html>\n"),
        stream_lines(encode_event("MODIFIED", 2), b'{"type": 3}\n'),
        stream_lines(encode_event("MODIFIED", 2), b'{"type": "ERROR", "object": {"kind": "Status", "code": 500}}\n'),
    ],
    ids=["reset mid-line", "cut mid-line", "HTML", "another shape", "500 as an event"],
)
async def test_broken_stream_resumes_where_it_was(
    recording_server: RecordingServer, clusters: KubeClusters, fault: Handler
) -> None:
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(1)],
        [fault, stream_lines(encode_event("MODIFIED", 3), encode_event("DELETED", 5))],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "2", "3", "gone"]
    assert [heard.query.get("resourceVersion") for heard in recording_server.received] == [None, "1", "2"]
    assert recording_server.clock.slept == [1.0]


async def test_a_version_too_old_in_the_middle_loses_no_change_and_repeats_none(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    expired = stream_lines(encode_event("MODIFIED", 2), ERROR_410)
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(1), make_list_handler(2), make_list_handler(4)],
        [expired, expired, stream_lines(encode_event("DELETED", 5))],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "2", "4", "gone"]
    assert [("watch" in heard.query) for heard in recording_server.received] == [False, True] * 3


@pytest.mark.parametrize(
    ("refusal", "asked"),
    [(answer_gone_410, "list watch list watch list watch"), (answer_html_503, "list watch watch list watch")],
    ids=["410", "503 with HTML"],
)
async def test_a_watch_that_brings_nothing_leads_to_a_new_list(
    recording_server: RecordingServer, clusters: KubeClusters, refusal: Handler, asked: str
) -> None:
    script_answers(
        recording_server, clusters, [make_list_handler(1)], [refusal, refusal, stream_lines(encode_event("DELETED", 5))]
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "gone"]
    assert [("watch" if "watch" in heard.query else "list") for heard in recording_server.received] == asked.split()
    assert recording_server.clock.slept == [1.0, 2.0]


async def test_a_server_that_closes_at_once_is_asked_ever_less_often(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(1)],
        [*[stream_lines()] * 8, stream_lines(encode_event("DELETED", 5))],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "gone"]
    assert recording_server.clock.slept == [1.0, 2.0, 4.0, 8.0, 16.0, 30.0, 30.0, 30.0]


async def test_cluster_restored_from_a_backup_is_listed_again(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    """It counts from an older version: to a watch from a later one it says nothing until it has come that far."""
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(100), make_list_handler(40), make_list_handler(41)],
        [
            stream_lines(encode_event("MODIFIED", 101), then=reset_connection),
            stream_lines(),
            stream_lines(encode_event("DELETED", 42)),
        ],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["100", "101", "41", "gone"]
    asked = [
        heard.query.get("resourceVersion") or f"list {heard.query['limit']}" for heard in recording_server.received
    ]
    assert asked == ["list 500", "100", "101", "list 1", "list 500", "41"]


async def test_quiet_watch_of_a_healthy_cluster_is_not_listed_again(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(7)],
        [stream_lines(), stream_lines(), stream_lines(), stream_lines(encode_event("DELETED", 8))],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["7", "gone"]
    assert [heard.query["limit"] for heard in recording_server.received if "limit" in heard.query] == ["500", "1", "1"]


async def test_a_server_that_is_away_is_waited_for(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(1), answer_html_503, answer_html_503, make_list_handler(2)],
        [stream_lines(then=reset_connection), answer_gone_410, stream_lines(encode_event("DELETED", 5))],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "2", "gone"]
    assert len([heard for heard in recording_server.received if "watch" not in heard.query]) == 4


async def test_silent_connection_counts_as_dead(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(1)],
        [stream_lines(then=stay_silent), stream_lines(encode_event("DELETED", 5))],
    )

    async with asyncio.timeout(3):
        assert await collect_versions(start_watch(recording_server, clusters, silence=0.2)) == ["1", "gone"]


async def test_a_busy_server_names_the_pause(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    async def busy(_: web.BaseRequest) -> web.StreamResponse:
        return make_status(429, "TooManyRequests", "slow down", retryAfterSeconds=17)

    script_answers(recording_server, clusters, [make_list_handler(1)], [busy, stream_lines(encode_event("DELETED", 5))])

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "gone"]
    assert recording_server.clock.slept == [17.0]


async def test_recreated_object_with_the_same_name_is_a_different_object(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    script_answers(
        recording_server,
        clusters,
        [make_list_handler(1), make_list_handler(9, uid="u2")],
        [stream_lines(then=reset_connection)],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "gone"]


async def test_a_lost_right_ends_the_watch(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    async def forbidden(_: web.BaseRequest) -> web.StreamResponse:
        message = 'User "alice" cannot watch resource "deployments" in API group "apps" in the namespace "shop"'
        return make_status(403, "Forbidden", message)

    script_answers(recording_server, clusters, [make_list_handler(1)], [forbidden])

    with pytest.raises(Forbidden, match="may not watch deployments"):
        await collect_versions(start_watch(recording_server, clusters))


async def test_brief_refusal_is_treated_as_an_api_server_starting(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    async def forbidden(_: web.BaseRequest) -> web.StreamResponse:
        return make_status(403, "Forbidden", 'User "alice" cannot watch resource "deployments"')

    script_answers(
        recording_server,
        clusters,
        [make_list_handler(1)],
        [stream_lines(then=reset_connection), forbidden, stream_lines(encode_event("DELETED", 2))],
    )

    assert await collect_versions(start_watch(recording_server, clusters)) == ["1", "gone"]


async def test_an_api_that_is_not_served_ends_the_watch(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    with pytest.raises(NotFound, match="prod does not serve deployments"):
        await collect_versions(start_watch(recording_server, clusters))


async def test_leaving_a_watch_closes_its_connection(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    ended = asyncio.Event()

    async def until_left(request: web.BaseRequest) -> None:
        while request.transport is not None and not request.transport.is_closing():  # noqa: ASYNC110  # aiohttp has no event for it
            await asyncio.sleep(0.01)
        ended.set()

    script_answers(
        recording_server, clusters, [make_list_handler(1)], [stream_lines(encode_event("MODIFIED", 2), then=until_left)]
    )
    stream = start_watch(recording_server, clusters)
    async with aclosing(stream):
        await anext(stream)
        await anext(stream)

    async with asyncio.timeout(3):
        await ended.wait()
