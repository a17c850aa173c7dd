"""What installs Steersman, on the real API server: it is taken, also where Pod Security is `restricted`."""

from typing import Any

import pytest
import yaml
from rigs.clusters.real import RealCluster
from rigs.programs.helm import REPOSITORY, needs_helm, render_chart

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
