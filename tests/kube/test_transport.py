"""What goes over the wire, and what happens when the wire breaks."""

import asyncio
import socket
from dataclasses import replace
from pathlib import Path

import pytest
from aiohttp import web
from rigs.network.recording_server import RecordingServer, make_reader, write_config

from bot.core.cluster import NamespaceScope, WriteIds
from bot.core.errors import Refused, TimedOut, TooManyRequests, Unavailable
from bot.core.people import Impersonated, KubeconfigUser
from bot.core.plan import Absent, ClusterWrite, ObjectRef, PatchType, Verb
from bot.kube.clusters import ConnectionOptions, KubeClusters, connect
from bot.kube.credentials import Kubeconfig
from bot.kube.impersonation import build_impersonation_headers
from bot.kube.request import KubeRequest

PODS = "/api/v1/namespaces/shop/pods"
WEB = "/apis/apps/v1/namespaces/shop/deployments/web"
EMPTY = {"kind": "PodList", "metadata": {}, "items": []}
PATCH = ClusterWrite(
    target=ObjectRef("prod", "apps/v1", "Deployment", "deployments", "shop", "web"),
    verb=Verb.PATCH,
    body={"spec": {"paused": True}},
    patch_type=PatchType.MERGE,
    expects=Absent(),
)


async def hang_up(request: web.BaseRequest) -> web.StreamResponse:
    assert request.transport is not None
    request.transport.abort()
    return web.Response()


async def answer_no_pods(_: web.BaseRequest) -> web.StreamResponse:
    return web.json_response(EMPTY)


async def send_patch(clusters: KubeClusters, *, dry_run: bool = False) -> None:
    writer = clusters.get_writer("prod", KubeconfigUser())
    await writer.send(PATCH, resource_version="7", write_ids=WriteIds("a1", "audit-1"), dry_run=dry_run)


async def test_an_impersonated_call_carries_each_group_on_its_own_line(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.serve(PODS, EMPTY)
    alice = Impersonated("alice@corp", ("viewer", "steersman:sre"), {"Slack/User": ("U1", "U2")})

    await make_reader(clusters, alice).pods.list("shop")

    headers = recording_server.received[0].headers
    assert headers.getall("Impersonate-User") == ["alice@corp"]
    assert headers.getall("Impersonate-Group") == ["viewer", "steersman:sre"]
    assert headers.getall("Impersonate-Extra-slack%2Fuser") == ["U1", "U2"]
    assert headers["Authorization"] == "Bearer sesame"


async def test_the_kubeconfigs_own_user_is_not_impersonated(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.serve(PODS, EMPTY)

    await make_reader(clusters, KubeconfigUser()).pods.list("shop")

    assert not [name for name in recording_server.received[0].headers if name.lower().startswith("impersonate")]


async def test_barred_cluster_gets_no_impersonated_request_or_stream(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.serve(PODS, EMPTY)
    transport, watching = clusters._get_transport("prod"), KubeRequest("watch", PODS, "pods")
    clusters.block("prod", Unavailable("Not yet."))

    with pytest.raises(Unavailable, match="Not yet"):
        await make_reader(clusters, Impersonated("alice")).pods.list("shop")
    with pytest.raises(Unavailable, match="Not yet"):
        await anext(transport.stream_lines(watching, Impersonated("alice"), silence=5))
    assert recording_server.received == []

    clusters.block("prod", None)
    assert await make_reader(clusters, Impersonated("alice")).pods.list("shop") == ()


@pytest.mark.parametrize("user", ["alice ", "al\nice", "al\u202eice", "\tbob"])
def test_a_name_that_a_header_would_change_on_its_way_is_refused(user: str) -> None:
    with pytest.raises(Refused, match="cannot be sent"):
        build_impersonation_headers(Impersonated(user))


async def test_cookies_of_a_balancer_are_not_carried_into_the_next_request(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    async def with_cookie(_: web.BaseRequest) -> web.StreamResponse:
        response = web.json_response(EMPTY)
        response.set_cookie("session", "of-alice")
        return response

    recording_server.script(PODS, with_cookie)
    await make_reader(clusters).pods.list("shop")
    await make_reader(clusters).pods.list("shop")

    assert "Cookie" not in recording_server.received[1].headers
    assert recording_server.received[1].headers["User-Agent"] == "steersman/test"
    assert "gzip" in recording_server.received[1].headers["Accept-Encoding"]


async def test_a_read_is_repeated_once_over_a_dropped_connection(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.script(PODS, hang_up, answer_no_pods)

    assert await make_reader(clusters).pods.list("shop") == ()
    assert len(recording_server.received) == 2


async def test_a_read_that_is_dropped_twice_says_so(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    recording_server.script(PODS, hang_up)

    with pytest.raises(Unavailable, match="connection to prod broke"):
        await make_reader(clusters).pods.list("shop")
    assert len(recording_server.received) == 2


async def test_unanswered_write_has_an_unknown_outcome_and_is_not_repeated(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.script(WEB, hang_up)

    with pytest.raises(TimedOut, match="deployments/web in prod/shop was changed is not known"):
        await send_patch(clusters)
    assert [heard.method for heard in recording_server.received] == ["PATCH"]


async def test_even_a_delete_goes_over_the_wire_once(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    recording_server.script(WEB, hang_up)
    delete = replace(PATCH, verb=Verb.DELETE, body={}, patch_type=None)

    with pytest.raises(TimedOut):
        await clusters.get_writer("prod", KubeconfigUser()).send(
            delete, resource_version="7", write_ids=None, dry_run=False
        )
    assert [heard.method for heard in recording_server.received] == ["DELETE"]


async def test_an_error_behind_a_write_leaves_it_in_doubt_but_a_dry_run_does_not(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.refuse(WEB, 503, "ServiceUnavailable", "etcd is away")

    with pytest.raises(TimedOut, match="etcd is away"):
        await send_patch(clusters)
    with pytest.raises(Unavailable) as raised:
        await send_patch(clusters, dry_run=True)
    assert not isinstance(raised.value, TimedOut)


async def test_a_busy_server_is_given_the_time_that_it_asks_for(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    async def busy(_: web.BaseRequest) -> web.StreamResponse:
        return web.Response(status=429, text="Too many requests", headers={"Retry-After": "4"})

    recording_server.script(PODS, busy, busy, answer_no_pods)

    assert await make_reader(clusters).pods.list("shop") == ()
    assert recording_server.clock.slept == [4.0, 4.0]


@pytest.mark.parametrize(("retry_after", "requests"), [("3", 4), ("120", 1)])
async def test_retries_of_a_busy_server_are_bounded(
    recording_server: RecordingServer, clusters: KubeClusters, retry_after: str, requests: int
) -> None:
    async def busy(_: web.BaseRequest) -> web.StreamResponse:
        return web.Response(status=429, headers={"Retry-After": retry_after})

    recording_server.script(PODS, busy)

    with pytest.raises(TooManyRequests) as raised:
        await make_reader(clusters).pods.list("shop")
    assert raised.value.retry_after == float(retry_after)
    assert len(recording_server.received) == requests


async def test_a_write_that_is_throttled_is_handed_back_at_once(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.refuse(WEB, 429, "TooManyRequests", "slow down", retryAfterSeconds=7)

    with pytest.raises(TooManyRequests) as raised:
        await send_patch(clusters)
    assert raised.value.retry_after == 7
    assert recording_server.clock.slept == []
    assert len(recording_server.received) == 1


async def test_a_server_that_says_nothing_times_out(recording_server: RecordingServer, tmp_path: Path) -> None:
    released = asyncio.Event()

    async def silent(_: web.BaseRequest) -> web.StreamResponse:
        await released.wait()
        return web.Response()

    recording_server.script(PODS, silent)
    async with recording_server.connect(tmp_path, deadline=0.1) as clusters:
        with pytest.raises(TimedOut, match="prod did not answer in time"):
            await make_reader(clusters).pods.list("shop")
    released.set()


async def test_a_redirect_is_not_followed(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    async def to_login(_: web.BaseRequest) -> web.StreamResponse:
        raise web.HTTPFound("/login")

    recording_server.script(PODS, to_login)

    with pytest.raises(Unavailable, match="not a Kubernetes API server"):
        await make_reader(clusters).pods.list("shop")
    assert [heard.path for heard in recording_server.received] == [PODS]


@pytest.mark.parametrize("body", [b"<html>Log in</html>", b"{", b"\xff\xfe", b"[]", b'{"items": 3}'])
async def test_non_kubernetes_success_is_reported_without_quoting_it(
    recording_server: RecordingServer, clusters: KubeClusters, body: bytes
) -> None:
    async def page(_: web.BaseRequest) -> web.StreamResponse:
        return web.Response(body=body)

    recording_server.script(PODS, page)

    with pytest.raises(Unavailable, match="not what the Kubernetes API sends for pods"):
        await make_reader(clusters).pods.list("shop")


async def test_a_warning_of_the_server_reaches_the_writer(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    async def warned(_: web.BaseRequest) -> web.StreamResponse:
        response = web.json_response({"metadata": {"name": "web"}})
        response.headers.add("Warning", '299 - "spec.x is \\"old\\""')
        response.headers.add("Warning", '199 - "not for us"')
        response.headers.add("Warning", '299 - "and another"')
        return response

    recording_server.script(WEB, warned)
    write_result = await clusters.get_writer("prod", KubeconfigUser()).send(
        PATCH, resource_version="7", write_ids=None, dry_run=True
    )

    assert write_result.warnings == ('spec.x is "old"', "and another")


async def test_a_refused_connection_is_one_sentence_and_the_others_go_on(
    recording_server: RecordingServer, tmp_path: Path
) -> None:
    with socket.socket() as free:
        free.bind(("127.0.0.1", 0))
        nobody = f"http://127.0.0.1:{free.getsockname()[1]}"
    recording_server.serve(PODS, EMPTY)
    sources = {
        "down": Kubeconfig(str(write_config(tmp_path / "down", nobody))),
        "lost": Kubeconfig(str(tmp_path / "missing")),
        "prod": Kubeconfig(str(write_config(tmp_path / "prod", recording_server.url))),
    }
    clusters = await connect(sources, ConnectionOptions(recording_server.clock, lambda: 0.0))
    try:
        assert list(clusters.failures) == ["lost"]
        with pytest.raises(Unavailable, match=r"down cannot be reached: 127\.0\.0\.1:\d+ refuses"):
            await clusters.get_reader("down", KubeconfigUser(), NamespaceScope(("*",))).pods.list("shop")
        with pytest.raises(Unavailable, match="No kubeconfig was found"):
            await clusters.get_reader("lost", KubeconfigUser(), NamespaceScope(("*",))).pods.list("shop")
        assert await make_reader(clusters).pods.list("shop") == ()
    finally:
        await clusters.close()


async def test_a_cluster_that_could_not_be_opened_is_tried_again_after_a_while(
    recording_server: RecordingServer, tmp_path: Path
) -> None:
    recording_server.serve(PODS, EMPTY)
    clusters = await connect(
        {"prod": Kubeconfig(str(tmp_path / "config"))}, ConnectionOptions(recording_server.clock, lambda: 0.0)
    )
    try:
        write_config(tmp_path / "config", recording_server.url)
        with pytest.raises(Unavailable):
            await make_reader(clusters).pods.list("shop")
        await recording_server.clock.sleep(11)
        assert await make_reader(clusters).pods.list("shop") == ()
    finally:
        await clusters.close()


async def test_closed_client_says_that_it_is_closed(recording_server: RecordingServer, tmp_path: Path) -> None:
    async with recording_server.connect(tmp_path) as clusters:
        pass

    with pytest.raises(Unavailable, match="Steersman is stopping"):
        await make_reader(clusters).pods.list("shop")


async def test_an_unknown_cluster_is_answered_with_the_nearest_name(clusters: KubeClusters) -> None:
    with pytest.raises(Exception, match="no cluster 'prdo'") as raised:
        clusters.get_writer("prdo", KubeconfigUser())
    assert "prod" in getattr(raised.value, "hint", "")


async def test_many_watches_leave_room_for_reads(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    released = asyncio.Event()

    async def list_or_wait(request: web.BaseRequest) -> web.StreamResponse:
        if "watch" not in request.query:
            item = {"metadata": {"name": "web", "namespace": "shop", "uid": "u", "resourceVersion": "1"}}
            return web.json_response({"metadata": {"resourceVersion": "1"}, "items": [item]})
        await released.wait()
        return web.json_response({})

    recording_server.routes["/apis/apps/v1/namespaces/shop/deployments"] = list_or_wait
    recording_server.serve(PODS, EMPTY)

    async def follow() -> None:
        async for _ in make_reader(clusters).workloads.watch(PATCH.target):
            pass

    watches = [asyncio.create_task(follow()) for _ in range(150)]
    try:
        async with asyncio.timeout(10):
            while sum("watch" in heard.query for heard in recording_server.received) < 150:  # noqa: ASYNC110  # the rig has no event for it
                await asyncio.sleep(0.01)
        assert await make_reader(clusters).pods.list("shop") == ()
    finally:
        for watch in watches:
            watch.cancel()
        await asyncio.gather(*watches, return_exceptions=True)
        released.set()
