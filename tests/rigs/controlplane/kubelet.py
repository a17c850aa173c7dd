"""The nodes of a real control plane without machines: their objects, and the port where their logs are asked for.

What their pods do is the embedded cluster's own kubelet over a `Mirror`. Here is what only a real API server needs: it
fetches logs from the node's address over TLS, with a client certificate, and so it does from this stand-in.
"""

from __future__ import annotations

import ssl
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from datetime import datetime
from typing import Final

from aiohttp import web
from rigs.controlplane.api import MERGE, RealApiClient
from rigs.controlplane.credentials import PlaneCredentials

from bot.demo import container_logs
from bot.demo.controllers.logs import ContainerLogs
from bot.demo.kinds import BY_RESOURCE
from bot.demo.listening import Listener
from bot.demo.request_info import ApiRequest
from bot.demo.seed_nodes import build_node
from bot.demo.status import ApiError
from bot.demo.store import ObjectStore

WORKERS: Final = 2
"""As the embedded `dev` has."""

_CAPACITY: Final = {"cpu": "400", "memory": "1600Gi", "pods": "20000", "ephemeral-storage": "8000Gi"}


async def create_nodes(api: RealApiClient, cluster: str, port: int, now: datetime) -> None:
    """Create the nodes, ready and roomy, with the stand-in as the place where their kubelets listen."""
    for number in range(1, WORKERS + 1):
        manifest = build_node(cluster, number, now)
        status = manifest.pop("status") | {
            "capacity": _CAPACITY,
            "allocatable": _CAPACITY,
            "addresses": [{"type": "InternalIP", "address": "127.0.0.1"}],
            "daemonEndpoints": {"kubeletEndpoint": {"Port": port}},
        }
        await api.create(manifest)
        name = manifest["metadata"]["name"]
        await api.patch("nodes", "", f"{name}/status", {"status": status}, MERGE)
        # Admission taints every new node; the controller that would take the taint away watches real heartbeats.
        await api.patch("nodes", "", name, {"spec": {"taints": None}}, MERGE)


@asynccontextmanager
async def serve_logs(
    port: int, credentials: PlaneCredentials, store: ObjectStore, clock: Callable[[], datetime]
) -> AsyncIterator[None]:
    """Serve `/containerLogs` on a loopback port, to the API server alone."""
    trust = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=credentials.ca)
    trust.load_cert_chain(credentials.certificate, credentials.key)
    trust.verify_mode = ssl.CERT_REQUIRED
    source = ContainerLogs(clock)

    async def handle_logs(request: web.Request) -> web.StreamResponse:
        route = request.match_info
        query = {**request.query, "container": route["container"]}
        try:
            pod, options = container_logs.parse_log_request(
                store, ApiRequest("get", BY_RESOURCE["pods"], route["namespace"], route["pod"], "log", query)
            )
        except ApiError as error:
            return web.Response(status=error.code, text=error.message)
        answer = web.StreamResponse(headers={"Content-Type": "text/plain"})
        await answer.prepare(request)
        if options.follow:
            async for piece in container_logs.follow_log(store, source, pod, options):
                await answer.write(piece)
        else:
            lines = source.read_lines(pod, options.container, previous=options.previous)
            await answer.write(container_logs.render_log(lines, options))
        return answer

    app = web.Application()
    app.router.add_get("/containerLogs/{namespace}/{pod}/{container}", handle_logs)
    runner = web.AppRunner(app, access_log=None, shutdown_timeout=0.5)
    await runner.setup()
    listener = Listener(runner, port=port, tls=trust)
    try:
        await listener.start()
        yield
    finally:
        await listener.stop()
