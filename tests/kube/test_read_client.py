"""What is asked for a list: pages, tables, and the namespaces that a person may see."""

from typing import Any

import pytest
from aiohttp import web
from rigs.network.recording_server import RecordingServer, make_reader, make_status

from bot.core.cluster import Right, ServedKind
from bot.core.errors import Expired, Forbidden, RefusedBy
from bot.core.people import Impersonated
from bot.core.workload import WorkloadKind
from bot.kube.clusters import KubeClusters

PODS = ServedKind("v1", "Pod", "pods", "pod", ("po",), namespaced=True, verbs=("get", "list"))
NODES = ServedKind("v1", "Node", "nodes", "node", ("no",), namespaced=False, verbs=("get", "list"))
COLUMNS = [{"name": "Name", "format": "name"}, {"name": "Ready"}, {"name": "IP", "priority": 1}]


def make_table(*rows: list[Any], then: str = "") -> dict[str, Any]:
    return {
        "kind": "Table",
        "metadata": {"continue": then} if then else {},
        "columnDefinitions": COLUMNS,
        "rows": [{"cells": row} for row in rows],
    }


def make_object_list(*names: str) -> dict[str, Any]:
    return {"metadata": {}, "items": [{"metadata": {"name": name}} for name in names]}


def make_forbidden_message(verb: str, resource: str) -> str:
    return f'User "alice" cannot {verb} resource "{resource}" in API group "" at the cluster scope'


def make_pods_path(namespace: str) -> str:
    return f"/api/v1/namespaces/{namespace}/pods"


async def test_a_long_list_is_read_page_by_page(recording_server: RecordingServer, clusters: KubeClusters) -> None:
    async def page(request: web.BaseRequest) -> web.StreamResponse:
        first = "continue" not in request.query
        object_list = make_object_list("a", "b") if first else make_object_list("c")
        object_list["metadata"] = {"continue": "c1"} if first else {}
        return web.json_response(object_list)

    recording_server.routes[make_pods_path("shop")] = page

    pods = await make_reader(clusters).pods.list("shop", "app=web")

    assert [pod.name for pod in pods] == ["a", "b", "c"]
    assert [heard.query for heard in recording_server.received] == [
        {"labelSelector": "app=web", "limit": "500"},
        {"labelSelector": "app=web", "limit": "500", "continue": "c1"},
    ]


async def test_a_list_that_expires_between_two_pages_is_read_again_in_one_piece(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    async def page(request: web.BaseRequest) -> web.StreamResponse:
        if "continue" in request.query:
            return make_status(410, "Expired", "too old")
        object_list = make_object_list("a")
        object_list["metadata"] = {"continue": "c1"} if "limit" in request.query else {}
        return web.json_response(object_list if "limit" in request.query else make_object_list("a", "b"))

    recording_server.routes[make_pods_path("shop")] = page

    assert [pod.name for pod in await make_reader(clusters).pods.list("shop")] == ["a", "b"]


async def test_a_list_that_has_expired_from_the_start_says_so(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.refuse(make_pods_path("shop"), 410, "Expired", "too old")

    with pytest.raises(Expired):
        await make_reader(clusters).pods.list("shop")


async def test_a_table_is_asked_for_without_objects_and_its_cells_are_plain_text(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.serve(
        make_pods_path("shop"), make_table(["web-1", None, True], ["a\x1b[31mb\n", 2, 0.5], [["x"], "", {"k": 1}])
    )

    server_table = await make_reader(clusters).objects.fetch_table(
        PODS, "shop", selector="app=web", fields="status.phase=Running"
    )

    assert [(column.name, column.wide) for column in server_table.columns] == [
        ("Name", False),
        ("Ready", False),
        ("IP", True),
    ]
    assert server_table.rows == (("web-1", "", "true"), ("ab", "2", "0.5"), ('["x"]', "", '{"k":1}'))
    asked = recording_server.received[0]
    assert asked.query == {
        "labelSelector": "app=web",
        "fieldSelector": "status.phase=Running",
        "includeObject": "None",
        "limit": "500",
    }
    assert asked.headers["Accept"].startswith("application/json;as=Table;v=v1;g=meta.k8s.io")


async def test_the_table_of_all_namespaces_is_one_table_a_namespace_within_reach(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.serve("/api/v1/namespaces", make_object_list("shop", "data", "kube-system"))
    recording_server.serve(make_pods_path("shop"), make_table(["web-1", "1/1", ""]))
    recording_server.serve(make_pods_path("data"), make_table(["db-0", "1/1", ""], ["db-1", "0/1", ""]))

    server_table = await make_reader(clusters, None, "shop", "da*").objects.fetch_table(PODS, None)

    assert server_table.columns[0].name == "Namespace"
    assert [row[:2] for row in server_table.rows] == [("data", "db-0"), ("data", "db-1"), ("shop", "web-1")]
    assert "/api/v1/namespaces/kube-system/pods" not in {heard.path for heard in recording_server.received}
    assert recording_server.received[0].query["resourceVersion"] == "0"  # names may be of a moment ago, rows may not
    assert all("resourceVersion" not in heard.query for heard in recording_server.received[1:])


async def test_reachable_namespaces_are_tried_when_listing_is_forbidden(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.refuse("/api/v1/namespaces", 403, "Forbidden", make_forbidden_message("list", "namespaces"))
    recording_server.serve(make_pods_path("shop"), make_table(["web-1", "1/1", ""]))
    recording_server.refuse(make_pods_path("data"), 403, "Forbidden", make_forbidden_message("list", "pods"))
    reader = make_reader(clusters, Impersonated("alice"), "shop", "data")

    assert await reader.list_namespaces() == ("data", "shop")
    assert [row[:2] for row in (await reader.objects.fetch_table(PODS, None)).rows] == [("shop", "web-1")]
    with pytest.raises(Forbidden, match="may not list namespaces"):
        await make_reader(clusters, None, "team-*").list_namespaces()


async def test_a_list_over_all_namespaces_shows_nothing_beyond_the_reach(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    def deployment(namespace: str, name: str) -> dict[str, Any]:
        return {"metadata": {"name": name, "namespace": namespace, "uid": name}}

    everything = [deployment("shop", "web"), deployment("secret-project", "x"), deployment("data", "api")]
    recording_server.serve("/apis/apps/v1/deployments", {"metadata": {}, "items": everything})
    recording_server.serve("/apis/apps/v1/statefulsets", {"metadata": {}, "items": None})
    recording_server.refuse("/apis/apps/v1/daemonsets", 403, "Forbidden", make_forbidden_message("list", "daemonsets"))
    recording_server.refuse(
        "/apis/apps/v1/namespaces/shop/daemonsets", 403, "Forbidden", make_forbidden_message("list", "daemonsets")
    )
    recording_server.serve("/api/v1/namespaces", make_object_list("shop", "secret-project"))

    workloads = await make_reader(clusters, None, "shop", "d*").workloads.list(None)

    assert [str(item.place) for item in workloads] == ["prod/data", "prod/shop"]


async def test_rights_in_some_namespaces_only_show_those_namespaces(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.refuse("/api/v1/events", 403, "Forbidden", make_forbidden_message("list", "events"))
    recording_server.serve("/api/v1/namespaces", make_object_list("shop", "data", "hidden"))
    recording_server.refuse(
        "/api/v1/namespaces/data/events", 403, "Forbidden", make_forbidden_message("list", "events")
    )
    recording_server.serve(
        "/api/v1/namespaces/shop/events", {"metadata": {}, "items": [{"metadata": {"namespace": "shop"}}]}
    )

    events = await make_reader(clusters, None, "s*", "d*").events.list(None)

    assert [event.namespace for event in events] == ["shop"]
    assert "/api/v1/namespaces/hidden/events" not in {heard.path for heard in recording_server.received}


async def test_a_cluster_scoped_kind_is_asked_for_once(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    recording_server.serve("/api/v1/nodes", make_table(["n1", "Ready", ""]))

    assert await make_reader(clusters).objects.list_names(NODES, "") == ("n1",)
    assert len(recording_server.received) == 1


async def test_an_api_that_prints_no_tables_is_still_shown(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    made = {"metadata": {"name": "x", "creationTimestamp": "2026-11-01T00:00:00Z"}}
    recording_server.serve("/api/v1/nodes", {"kind": "NodeList", "metadata": {}, "items": [made]})

    server_table = await make_reader(clusters).objects.fetch_table(NODES, None)

    assert server_table.rows == (("x", "2026-11-01T00:00:00+00:00"),)


async def test_an_access_review_is_sent_as_the_person(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews"
    recording_server.serve(path, {"status": {"allowed": False, "reason": "no role"}}, 201)

    access = await make_reader(clusters, Impersonated("alice")).review_access(
        Right("patch", "apps", "deployments", "scale"), "shop"
    )

    assert (access.allowed, access.reason) == (False, "no role")
    sent = recording_server.received[0]
    assert sent.headers["Impersonate-User"] == "alice"
    assert sent.json["spec"]["resourceAttributes"] == {
        "verb": "patch",
        "group": "apps",
        "resource": "deployments",
        "subresource": "scale",
        "namespace": "shop",
    }


async def test_a_namespace_beyond_the_reach_is_not_asked_for(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    reader = make_reader(clusters, None, "shop", "team-*")

    for ask in (
        reader.pods.list("payments"),
        reader.workloads.get(WorkloadKind.DEPLOYMENT, "payments", "web"),
        reader.workloads.list("payments"),
        reader.objects.fetch_table(PODS, "payments"),
        reader.events.list("payments"),
    ):
        with pytest.raises(Forbidden, match="policy does not open the namespace payments on prod") as raised:
            await ask
        assert raised.value.refused_by is RefusedBy.POLICY
    assert recording_server.received == []


async def test_no_namespace_means_all_within_reach_and_never_all_there_are(
    recording_server: RecordingServer, clusters: KubeClusters
) -> None:
    for path in (make_pods_path("shop"), "/api/v1/namespaces/shop/events"):
        recording_server.serve(path, {"kind": "Table", "metadata": {}, "items": [], "rows": []})
    recording_server.serve("/api/v1/namespaces", make_object_list("shop", "payments"))
    reader = make_reader(clusters, None, "shop")

    await reader.objects.fetch_table(PODS, "")
    await reader.events.list("")
    with pytest.raises(ValueError, match="one namespace"):
        await reader.pods.list("")

    assert {heard.path for heard in recording_server.received} == {
        "/api/v1/namespaces",
        make_pods_path("shop"),
        "/api/v1/namespaces/shop/events",
    }
