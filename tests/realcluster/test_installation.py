"""What installs Steersman, on the real API server: it is taken, also where Pod Security is `restricted`."""

import asyncio
import os
import shutil
import subprocess
from typing import Any

import pytest
import yaml
from rigs.clusters.real import RealCluster
from rigs.controlplane.credentials import ADMIN
from rigs.programs.helm import CHART, REPOSITORY, REQUIRED, needs_helm, render_chart

from bot.rbac.login import build_login_manifests
from bot.rbac.manifests import Account

pytestmark = pytest.mark.real

RESTRICTED = {"pod-security.kubernetes.io/enforce": "restricted", "pod-security.kubernetes.io/warn": "restricted"}


async def check_is_taken(dev: RealCluster, objects: list[dict[str, Any]]) -> None:
    """Let the server check every object, and the pod that the Deployment would make."""
    space = await dev.namespace(**RESTRICTED)
    for manifest in objects:
        manifest["metadata"]["namespace"] = space
    spec = next(manifest for manifest in objects if manifest["kind"] == "Deployment")["spec"]["template"]["spec"]
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "pod", "namespace": space}, "spec": spec}

    for manifest in objects:
        if manifest["kind"] == "ServiceAccount":  # a pod needs it; the rest is only checked
            await dev.api.create(manifest)
    checked = yaml.safe_dump_all([*objects, pod])
    kubectl_output = await dev.kubectl().run(
        "apply --server-side --dry-run=server --validate=strict --filename -", text=checked
    )

    assert kubectl_output.out.count("serverside-applied") == len(objects) + 1
    assert "Warning" not in kubectl_output.err


async def test_the_file_for_people_without_helm_is_taken(dev: RealCluster) -> None:
    await check_is_taken(dev, list(yaml.safe_load_all((REPOSITORY / "deploy" / "install.yaml").read_text())))


@needs_helm
@pytest.mark.parametrize("slack", ["socket", "http"])
@pytest.mark.parametrize("database", ["sqlite", "postgresql"])
async def test_the_chart_is_taken_in_every_shape(dev: RealCluster, database: str, slack: str) -> None:
    options = f"database={database},slackMode={slack},networkPolicy.enabled=true,kubeconfig=true"

    await check_is_taken(dev, list(render_chart("--set", options)))


@pytest.mark.parametrize("helm", ["helm", "helm3"])
@pytest.mark.parametrize("has_login", [True, False])
async def test_chart_installs_and_upgrades_with_or_without_the_account_of_init(
    dev: RealCluster, helm: str, has_login: bool
) -> None:
    if shutil.which(helm) is None and "CI" not in os.environ:
        pytest.skip(f"There is no {helm} on this machine.")
    space = await dev.namespace()
    if has_login:
        await dev.api.create(build_login_manifests(Account(space))[1].body)
    words = [helm, "upgrade", "--install", "steersman", CHART, "--namespace", space, *REQUIRED]
    words += ["--kubeconfig", str(dev.kubeconfig(ADMIN))]

    for _ in range(2):
        ran = await asyncio.to_thread(subprocess.run, words, cwd=REPOSITORY, capture_output=True, text=True)
        assert ran.returncode == 0, ran.stderr

    assert "steersman" in [account["metadata"]["name"] for account in await dev.api.list("serviceaccounts", space)]
    assert "the policy has 2 clusters, and a pod reaches only its own without a kubeconfig" in ran.stdout
    assert f"--cluster 'prod' --account {space}/steersman | kubectl --context 'prod' apply -f -" in ran.stdout
    await dev.api.clear(space)
