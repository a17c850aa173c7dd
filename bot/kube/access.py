"""Access reviews: asking the cluster what a person may do, as that person, so that the whole chain is tried."""

import msgspec

from bot.core.cluster import Access, Right
from bot.core.text.sanitize import to_one_line
from bot.kube.read_client import ReadClient
from bot.kube.request import ResourceAddress


class _Status(msgspec.Struct, rename="camel", gc=False):
    allowed: bool = False
    reason: str = ""
    evaluation_error: str = ""


class _Review(msgspec.Struct, gc=False):
    status: _Status = msgspec.field(default_factory=_Status)


class _User(msgspec.Struct, gc=False):
    username: str = ""


class _Login(msgspec.Struct, rename="camel", gc=False):
    user_info: _User = msgspec.field(default_factory=_User)


class _SelfReview(msgspec.Struct, gc=False):
    status: _Login = msgspec.field(default_factory=_Login)


async def fetch_user(client: ReadClient) -> str:
    """Return the caller's user name, by a SelfSubjectReview. Raises NotFound before Kubernetes 1.28."""
    body = msgspec.json.encode({"apiVersion": "authentication.k8s.io/v1", "kind": "SelfSubjectReview"})
    request = ResourceAddress("authentication.k8s.io/v1", "selfsubjectreviews").build_request("create", body=body)
    return (await client.read(request, _SelfReview)).status.user_info.username


async def review_access(client: ReadClient, right: Right, namespace: str, name: str) -> Access:
    """A SelfSubjectAccessReview; `namespace` "" asks for the whole cluster.

    This checks only RBAC: admission may still refuse, and the rights may change before they are used.
    """
    attributes = {
        "verb": right.verb,
        "group": right.group,
        "resource": right.resource,
        "subresource": right.subresource,
        "namespace": namespace,
        "name": name,
    }
    body = {
        "apiVersion": "authorization.k8s.io/v1",
        "kind": "SelfSubjectAccessReview",
        "spec": {"resourceAttributes": {key: value for key, value in attributes.items() if value}},
    }
    # A POST that stores nothing: it may be repeated like a read.
    request = ResourceAddress("authorization.k8s.io/v1", "selfsubjectaccessreviews").build_request(
        "create", body=msgspec.json.encode(body)
    )
    status = (await client.read(request, _Review)).status
    return Access(status.allowed, to_one_line(status.reason or status.evaluation_error, 200))
