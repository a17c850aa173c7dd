"""The rights that `steersman rbac` prints, on a real cluster: applied by kubectl, for a login of a test's own."""

import shlex
from pathlib import Path

from rigs.clusters.real import RealCluster
from rigs.controlplane.api import Json

from bot.core.command import CommandRegistry
from bot.core.policy.engine import Policy
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.rbac.manifests import IMPERSONATOR, Account, build_manifests
from bot.rbac.render import render_manifests


async def create_account(
    cluster: RealCluster,
    namespace: str,
    policy: Policy,
    registry: CommandRegistry,
    *,
    constrained: bool = False,
    name: str = "bot",
) -> Path:
    """Apply the rights of a policy for a new account in `namespace`, and write its kubeconfig.

    The bot's own ClusterRole gets the account's name: other tests have one as well.
    """
    cluster_name = cluster.at.cluster
    rights_yaml = render_manifests(
        build_manifests(policy, registry, cluster_name, Account(namespace, name), constrained=constrained), "Rights."
    )
    file = cluster.folder / f"{namespace}-{name}.yaml"
    file.write_text(rights_yaml.replace(IMPERSONATOR, f"{IMPERSONATOR}-{namespace}-{name}"))
    meta = {"name": name, "namespace": namespace}
    await cluster.api.create({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": meta})
    await cluster.kubectl().run(f"apply -f {shlex.quote(str(file))}")
    return await write_account_kubeconfig(cluster, namespace, name)


async def write_account_kubeconfig(cluster: RealCluster, namespace: str, name: str) -> Path:
    """A kubeconfig with a token of a ServiceAccount, for an hour."""
    token_request: Json = {
        "apiVersion": "authentication.k8s.io/v1",
        "kind": "TokenRequest",
        "spec": {"expirationSeconds": 3600},
    }
    response = await cluster.api.ask(
        "POST", f"/api/v1/namespaces/{namespace}/serviceaccounts/{name}/token", token_request
    )
    path = cluster.folder / f"{namespace}-{name}.kubeconfig"
    cluster_name = cluster.at.cluster
    write_kubeconfig(
        path,
        [
            KubeconfigEntry(
                cluster_name, cluster.at.url, cluster.at.ca_pem, response["status"]["token"], name, namespace
            )
        ],
    )
    return path
