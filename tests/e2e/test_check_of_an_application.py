"""An application as guides write it: `check` finds its faults, and approved fixes raise its score while it runs."""

import re
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from rigs.bots.chat import Bot
from rigs.bots.check_results import read_csv_rows, read_score
from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.clusters.both_clusters import EMBEDDED_AND_REAL
from rigs.clusters.real import PROD, eventually, open_real_cluster, run_real_bot
from rigs.controlplane.api import RealApiClient, login

from bot.core.json_values import get_path
from bot.demo import admission
from bot.demo.access import MASTERS
from bot.demo.clusters import ADMIN
from bot.demo.controllers.delays import FAST

# In a namespace and with a storage class of its own, and with a placeholder that was not filled in.
MANIFESTS = (
    Path(__file__)
    .parents[1]
    .joinpath("rigs/data/seed_application.yaml")
    .read_text()
    .replace("namespace: prod", "namespace: checked")
    .replace("gp2", "checked")
    .replace("not-a-real-key-id", "${KMS_KEY_ID}")
)
AT = "in prod/checked"
POD = "spec.template.spec"
CONTAINER = f"{POD}.containers[name=myapp]"
EXPECTED_FINDINGS = {
    ("danger", "shared-volume", "deploy/myapp", f"{POD}.volumes"),
    ("danger", "moving-tag", "deploy/myapp", f"{CONTAINER}.image"),
    ("danger", "placeholder", "storageclass/checked", "parameters.kmsKeyId"),
    ("warning", "autoscaler-fixed-replicas", "deploy/myapp", "spec.replicas"),
    ("warning", "autoscaler-by-memory", "hpa/myapp", "spec.metrics"),
    ("warning", "spread-over-zones", "deploy/myapp", f"{POD}.topologySpreadConstraints"),
    ("warning", "disruption-budget", "deploy/myapp", "spec"),
    ("warning", "storage-class", "storageclass/checked", "provisioner"),
    ("warning", "control-plane-toleration", "deploy/myapp", f"{POD}.tolerations"),
    ("warning", "files-as-variables", "deploy/myapp", f"{POD}.containers"),
    ("warning", "privilege-escalation", "deploy/myapp", f"{CONTAINER}.securityContext.allowPrivilegeEscalation"),
    ("warning", "writable-root", "deploy/myapp", f"{CONTAINER}.securityContext.readOnlyRootFilesystem"),
    ("warning", "capabilities", "deploy/myapp", f"{CONTAINER}.securityContext.capabilities"),
    ("warning", "seccomp", "deploy/myapp", f"{POD}.securityContext.seccompProfile"),
    ("warning", "service-token", "deploy/myapp", f"{POD}.automountServiceAccountToken"),
    ("warning", "network-policy", "deploy/myapp", "spec.template.metadata.labels"),
    ("warning", "ingress-class", "ingress/myapp", "metadata.annotations"),
    ("warning", "ingress-controller", "ingress/myapp", "spec.ingressClassName"),
    ("warning", "two-ways-in", "service/myapp", "spec.type"),
    ("warning", "owner", "deploy/myapp", "metadata.labels"),
}


@pytest.fixture(params=EMBEDDED_AND_REAL)
async def bot_and_api(request: pytest.FixtureRequest, tmp_path: Path) -> AsyncIterator[tuple[Bot, RealApiClient]]:
    namespace = {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "checked"}}
    if request.param == "real":
        async with open_real_cluster(PROD, tmp_path) as prod, run_real_bot((prod,), tmp_path) as bot:
            await prod.api.ensure(namespace)
            yield bot, prod.api
            await prod.api.delete("deployments.apps", "checked", "myapp")
            await prod.api.delete("namespaces", "", "checked")
            await prod.api.delete("storageclasses.storage.k8s.io", "", "checked")
        return
    async with run_small_world(delays=replace(FAST, autoscale=600.0)) as world:
        cluster = world.clusters["prod"]
        admission.create(cluster.store, "namespaces", namespace)
        async with (
            login(cluster.url, cluster.ca_pem, cluster.issue_token(ADMIN, (MASTERS,))) as api,
            run_whole_bot(world) as whole_bot,
        ):
            yield whole_bot.bot, api


async def test_check_finds_faults_and_approved_fixes_raise_the_score(bot_and_api: tuple[Bot, RealApiClient]) -> None:
    bot, api = bot_and_api

    async def runs() -> bool:
        now = await api.get("deployments.apps", "checked", "myapp")
        counts = {get_path(now, f"status.{count}") for count in ("replicas", "updatedReplicas", "availableReplicas")}
        return counts == {3} and get_path(now, "status.observedGeneration") == get_path(now, "metadata.generation")

    for manifest in sorted(yaml.safe_load_all(MANIFESTS), key=lambda entry: entry["kind"] == "Deployment"):
        if manifest["kind"] == "HorizontalPodAutoscaler":
            scaler = manifest  # after its workload, and without scaling, which would take `replicas` over
            scaler["spec"]["behavior"]["scaleUp"]["selectPolicy"] = "Disabled"
        else:
            await api.ensure(manifest)
    await eventually(runs, within=60)
    await api.ensure(scaler)

    before = await bot.says(f"check myapp --csv {AT}")
    card = await bot.says(f"check fix myapp {AT}")
    approved = await bot.clicks("Approve", by="bob")
    await eventually(runs, within=60)
    after = await bot.says(f"check myapp {AT}")

    findings = {(row["severity"], row["check"], row["object"], row["field"]) for row in read_csv_rows(before)}
    assert {entry for entry in findings if entry[0] != "remark"} == EXPECTED_FINDINGS
    was, promised = map(int, re.search(r"rises from (\d+) to (\d+) or more", card.all_text).groups())
    assert read_score(before) == was < promised <= read_score(after)
    assert "myapp passes" in approved.text
