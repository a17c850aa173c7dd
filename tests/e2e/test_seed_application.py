"""One application with all that belongs to it, served from chat: read in every part, changed, and taken back."""

from collections.abc import AsyncIterator
from contextlib import suppress
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from rigs.bots.chat import Bot
from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.clusters.both_clusters import EMBEDDED_AND_REAL
from rigs.clusters.real import DEV, eventually, open_real_cluster, run_real_bot
from rigs.controlplane.api import ApiRefusal, Json, RealApiClient, login
from rigs.oracle.snapshot import REVISION

from bot.core.json_values import get_path
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.objects.revisions import RESTARTED_AT
from bot.demo import admission
from bot.demo.access import MASTERS
from bot.demo.clusters import ADMIN
from bot.demo.controllers.delays import FAST

MANIFESTS = tuple(yaml.safe_load_all(Path(__file__).parents[1].joinpath("rigs/data/seed_application.yaml").read_text()))
RESOURCES = {
    "ConfigMap": "configmaps",
    "Secret": "secrets",  # pragma: allowlist secret
    "StorageClass": "storageclasses.storage.k8s.io",
    "PersistentVolumeClaim": "persistentvolumeclaims",
    "Deployment": "deployments.apps",
    "Service": "services",
    "Ingress": "ingresses.networking.k8s.io",
    "HorizontalPodAutoscaler": "horizontalpodautoscalers.autoscaling",
}
AT = "-n prod --cluster dev"
CHANGES = {
    "deploy myapp v2": "image: myapp:v2",
    "scale myapp 5": "replicas: 5",
    "env set myapp LEVEL=debug": "value: debug",
    "config set myapp feature.beta-api=true": "feature.beta-api=true",
    "config set myapp server.port=9090": "server.port=9090",
    "resources myapp cpu=200m/1 memory=256Mi/1Gi": "cpu: 200m",
    "autoscale myapp --min 2 --max 12": "maxReplicas: 12",
    "autoscale myapp --down-after 10m --down-by 1/m": "stabilizationWindowSeconds: 600",
}
PARTS = {
    "deploy/myapp": ("Image: myapp:latest", "all of configmap/myapp-config", "GET /health", "away from pods with app"),
    "svc/myapp": ("Type: LoadBalancer", "http  80/TCP", "ClientIP for 10800 s", "yes  myapp-"),
    "ing/myapp": ("myapp.example.com  /  Prefix  service/myapp:http", "TLS: myapp.example.com by secret/myapp-tls"),
    "cm/myapp-config": ("feature.beta-api=false", "logging.level.root=INFO", "proxy_pass http://backend;"),
    "pvc/myapp-data": ("Capacity: 10Gi", "Class: gp2", "Used by: myapp-"),
    "sc/gp2": ("May grow: yes", "Reclaim policy: Retain"),
    "hpa/myapp": ("Bounds: 3 to 10 replicas", "looks back 300 s"),
}


_NOISE = ("uid", "resourceVersion", "generation", "creationTimestamp", "managedFields")
_VOLATILE_ANNOTATIONS = (ACTION_ANNOTATION, REVISION, RESTARTED_AT)


@pytest.fixture(params=EMBEDDED_AND_REAL)
async def served(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[tuple[Bot, RealApiClient]]:
    """The bot before a cluster that the application runs on, and the cluster's API."""
    if request.param == "real":
        async with open_real_cluster(DEV, tmp_path) as dev, run_real_bot((dev,), tmp_path) as bot:
            await dev.api.ensure({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "prod"}})
            await _install_manifests(dev.api)
            yield bot, dev.api
            for manifest in MANIFESTS:
                if place := manifest["metadata"].get("namespace"):  # other tests use the storage class
                    await dev.api.delete(RESOURCES[manifest["kind"]], place, manifest["metadata"]["name"])
        return
    delays = replace(FAST, autoscale=600.0)  # the autoscaler looks at the start, and lets the test scale
    async with run_small_world(delays=delays) as world:
        cluster = world.clusters["dev"]
        admission.create(cluster.store, "namespaces", {"metadata": {"name": "prod"}})
        async with (
            login(cluster.url, cluster.ca_pem, cluster.issue_token(ADMIN, (MASTERS,))) as api,
            run_whole_bot(world) as whole_bot,
        ):
            await _install_manifests(api)
            yield whole_bot.bot, api


async def test_the_application_is_read_changed_and_taken_back_from_chat(
    served: tuple[Bot, RealApiClient], request: pytest.FixtureRequest
) -> None:
    bot, api = served
    for part, words in PARTS.items():
        reply_text = (await bot.says(f"show {part} {AT}", by="bob")).text
        assert [word for word in words if word not in reply_text] == [], reply_text
    if request.node.callspec.params["served"] == "real":
        # This autoscaler looks every second, and would scale between a change and its undo.
        never = {"selectPolicy": "Disabled"}
        autoscaler_patch = {"spec": {"behavior": {"scaleUp": never, "scaleDown": never}}}
        await api.patch(RESOURCES["HorizontalPodAutoscaler"], "prod", "myapp", autoscaler_patch)
    start = await _read_specs(api)

    for line, change in CHANGES.items():
        changed = await bot.says(f"{line} {AT}", by="bob")
        assert change in changed.all_text
        assert await _read_specs(api) != start
        undone = await bot.clicks("Undo", by="bob")
        assert undone.reply.tone == "good", undone.text
        assert await _read_specs(api) == start, line

    # No storage driver serves the real control plane, so there the volume is asked for and does not come.
    driver = request.node.callspec.params["served"] == "embedded"
    grown = await bot.says(f"expand myapp-data 20Gi {AT}", by="bob", settle=driver)
    assert "+ storage: 20Gi" in grown.all_text
    claim = await api.get("persistentvolumeclaims", "prod", "myapp-data")
    assert get_path(claim, "spec.resources.requests.storage") == "20Gi"
    assert get_path(claim, "status.capacity.storage") == "20Gi" or not driver


async def _install_manifests(api: RealApiClient) -> None:
    for manifest in sorted(
        MANIFESTS, key=lambda resource: resource["kind"] == "Deployment"
    ):  # last: its pods read the others
        with suppress(ApiRefusal):  # a real cluster has the storage class already
            await api.create(manifest)

    async def ready() -> bool:
        return get_path(await api.get(RESOURCES["Deployment"], "prod", "myapp"), "status.availableReplicas") == 3

    await eventually(ready, within=60)


async def _read_specs(api: RealApiClient) -> dict[str, Json]:
    """All objects of the application without what the cluster keeps for itself, and without the last restart's time."""
    specs: dict[str, Json] = {}
    for manifest in MANIFESTS:
        kind, meta = manifest["kind"], manifest["metadata"]
        resource = await api.get(RESOURCES[kind], meta.get("namespace", ""), meta["name"])
        resource.pop("status", None)
        for name in _NOISE:
            resource["metadata"].pop(name, None)
        for holder in (resource["metadata"], get_path(resource, "spec.template.metadata") or {}):
            annotations = holder.pop("annotations", {})
            holder["annotations"] = {
                name: text for name, text in annotations.items() if name not in _VOLATILE_ANNOTATIONS
            }
        specs[kind] = resource
    return specs
