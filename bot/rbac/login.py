"""The ServiceAccount that the bot logs in as from outside of a cluster, with a token that does not expire."""

from bot.core.json_values import Json
from bot.rbac.manifests import MANAGED, Account, RbacManifest


def build_login_manifests(account: Account) -> tuple[RbacManifest, ...]:
    """The namespace, the ServiceAccount, and the Secret that Kubernetes writes its token into (`name_login_secret`)."""
    inside: Json = {"namespace": account.namespace, "labels": dict(MANAGED)}
    owner: Json = {"annotations": {"kubernetes.io/service-account.name": account.name}}
    return (
        RbacManifest(
            {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": account.namespace, "labels": dict(MANAGED)}}
        ),
        RbacManifest({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": {"name": account.name, **inside}}),
        RbacManifest(
            {
                "apiVersion": "v1",
                "kind": "Secret",
                "type": "kubernetes.io/service-account-token",
                "metadata": {"name": name_login_secret(account), **inside, **owner},
            },
            "Kubernetes writes the token into it. Delete it to revoke the login.",
        ),
    )


def name_login_secret(account: Account) -> str:
    return f"{account.name}-login"
