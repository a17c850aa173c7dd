"""Whether the bot's own login may do too much: asked of each cluster, as the bot itself, before it serves requests.

A cluster is blocked if it cannot be checked or grants too much. The other clusters are still served.
"""

import asyncio
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Final, Protocol, TypeAlias

from bot.core.clock import Clock
from bot.core.cluster import Clusters, NamespaceScope, Reader, Right
from bot.core.errors import Forbidden, RefusedBy, SteersmanError, Unavailable
from bot.core.people import KubeconfigUser
from bot.core.policy.engine import Policy

_RBAC: Final = "rbac.authorization.k8s.io"
_AUTHENTICATION: Final = "authentication.k8s.io"
_IMPERSONATE_VERB: Final = "impersonate:user-info"  # KEP-5284's verb, Kubernetes 1.36
_AT_ONCE: Final = 4  # each opens a connection of its own, and the questions are short
_CHECK_TIMEOUT: Final = 5.0  # seconds for one cluster: a start must not wait for one that is down
_RETRY_INTERVAL: Final = 30.0
_MAX_LISTED: Final = 4


@dataclass(frozen=True, slots=True)
class ExcessRight:
    """A right that the bot must not have, on one name where there is one, and what it would mean.

    `local`: a Role of one namespace may give it too. `namespace` "" asks for all of them.
    """

    right: Right
    name: str
    meaning: str
    local: bool = False
    namespace: str = ""

    def __str__(self) -> str:
        scope = f" in {self.namespace}" if self.namespace else ""
        return f"{self.meaning}{scope} ({f'{self.right} {self.name}'.strip()})"


EXCESS_RIGHTS: Final = (
    ExcessRight(Right("impersonate", "", "groups"), "system:masters", "impersonate an administrator of the cluster"),
    ExcessRight(Right("impersonate", "", "groups"), "", "impersonate any group"),
    ExcessRight(Right("impersonate", "", "users"), "system:admin", "impersonate a user of Kubernetes itself"),
    ExcessRight(Right("impersonate", "", "users"), "", "impersonate any user"),
    ExcessRight(Right("impersonate", "", "serviceaccounts"), "", "impersonate any ServiceAccount", local=True),
    ExcessRight(
        Right(_IMPERSONATE_VERB, _AUTHENTICATION, "groups"),
        "system:masters",
        "impersonate an administrator of the cluster",
    ),
    ExcessRight(Right(_IMPERSONATE_VERB, _AUTHENTICATION, "groups"), "", "impersonate any group"),
    ExcessRight(Right(_IMPERSONATE_VERB, _AUTHENTICATION, "users"), "", "impersonate any user"),
    ExcessRight(
        Right("impersonate:serviceaccount", _AUTHENTICATION, "serviceaccounts"),
        "",
        "impersonate any ServiceAccount",
        True,
    ),
    ExcessRight(Right("impersonate:arbitrary-node", _AUTHENTICATION, "nodes"), "", "impersonate any node"),
    ExcessRight(Right("get", "", "secrets"), "", "read Secrets", local=True),
    ExcessRight(Right("list", "", "secrets"), "", "list Secrets", local=True),
    ExcessRight(Right("patch", "apps", "deployments"), "", "change workloads as itself, without a person", local=True),
    ExcessRight(Right("create", "", "pods"), "", "start pods as itself", local=True),
    ExcessRight(Right("create", "", "pods", "exec"), "", "run commands in pods", local=True),
    ExcessRight(Right("create", "", "serviceaccounts", "token"), "", "create tokens for other accounts", local=True),
    ExcessRight(Right("escalate", _RBAC, "clusterroles"), "", "widen its own rights"),
    ExcessRight(Right("bind", _RBAC, "clusterroles"), "", "bind itself to wider rights"),
    ExcessRight(Right("create", _RBAC, "rolebindings"), "", "hand out rights", local=True),
)


class Blockable(Clusters, Protocol):
    """Clusters on which impersonation by the bot can be stopped."""

    def block(self, cluster: str, error: SteersmanError | None) -> None:
        """Refuse with `error` every call that is made as a person; None opens the cluster again."""
        ...


OnFinding: TypeAlias = Callable[[str, SteersmanError], None]
"""Is given a cluster and what was found there, for the operator's log."""


async def refuse_overprivileged(
    clusters: Blockable, namespaces: Collection[str], *, allowed: bool, on_finding: OnFinding
) -> tuple[str, ...]:
    """Ask every cluster at once, before serving requests. Return those that could not be asked, which are barred.

    Raises Forbidden where a login may do too much; with `allowed` that is only told, and nothing is barred.
    `namespaces` are asked besides, for rights that a Role gives (`list_named_namespaces`); at most five seconds a
    cluster.
    """
    errors = await _check_clusters(clusters, clusters.names, namespaces)
    excess = {cluster: error for cluster, error in errors.items() if isinstance(error, Forbidden)}
    if allowed:
        for cluster, excess_error in excess.items():
            on_finding(cluster, excess_error)
        return ()
    if excess:
        hint = next(iter(excess.values())).hint
        raise Forbidden(
            " ".join(error.message for error in excess.values()),
            refused_by=RefusedBy.CLUSTER,
            hint=f"{hint} {_OVERRIDE_HINT}",
        )
    for cluster, error in errors.items():
        clusters.block(cluster, error)
        on_finding(cluster, error)
    return tuple(errors)


async def recheck_blocked(
    clusters: Blockable,
    blocked_clusters: Collection[str],
    namespaces: Collection[str],
    *,
    clock: Clock,
    on_finding: OnFinding,
) -> None:
    """Ask the barred clusters every half minute and open each that turns out to be in order; ends when all are open."""
    remaining = list(blocked_clusters)
    while remaining:
        await clock.sleep(_RETRY_INTERVAL)
        errors = await _check_clusters(clusters, remaining, namespaces)
        for cluster in remaining:
            error = errors.get(cluster)
            clusters.block(cluster, error)
            if error is not None:
                on_finding(cluster, error)
        remaining = list(errors)


async def find_excess_rights(reader: Reader, namespaces: Collection[str] = ()) -> tuple[ExcessRight, ...]:
    """Those of `EXCESS_RIGHTS` that the cluster answers with yes: none, for a bot that only impersonates by name.

    Without a name it is asked for all names, without a namespace for all of them. The reader's errors propagate,
    because a failed check is not a pass.
    """
    wide = await _select_granted(reader, EXCESS_RIGHTS)
    local = [candidate for candidate in EXCESS_RIGHTS if candidate.local and candidate not in wide]
    inside = [replace(candidate, namespace=namespace) for namespace in sorted(set(namespaces)) for candidate in local]
    return (*wide, *await _select_granted(reader, inside))


def list_named_namespaces(policy: Policy) -> frozenset[str]:
    """The namespaces that a policy calls by name: in grants, for apps, and for channels."""
    granted_namespaces = {
        namespace for grant in policy.grants for namespace in grant.namespaces if "*" not in namespace
    }
    default_namespaces = {rule.namespace for rule in policy.apps} | {rule.place.namespace for rule in policy.channels}
    return frozenset(filter(None, granted_namespaces | default_namespaces))


_OVERRIDE_HINT: Final = "STEERSMAN_ALLOW_OVERPRIVILEGED=true starts it anyway."


async def _check_clusters(
    clusters: Clusters, names: Iterable[str], namespaces: Collection[str]
) -> Mapping[str, SteersmanError]:
    """Return each cluster's error: Forbidden for too many rights, Unavailable if it could not be checked."""
    cluster_names = list(names)
    answers = await asyncio.gather(*(_check_cluster(clusters, name, namespaces) for name in cluster_names))
    return {name: error for name, error in zip(cluster_names, answers, strict=True) if error is not None}


async def _check_cluster(clusters: Clusters, cluster: str, namespaces: Collection[str]) -> SteersmanError | None:
    try:
        async with asyncio.timeout(_CHECK_TIMEOUT):
            excess = await find_excess_rights(
                clusters.get_reader(cluster, KubeconfigUser(), NamespaceScope(("*",))), namespaces
            )
    except (SteersmanError, TimeoutError) as error:
        reason = (
            error.message if isinstance(error, SteersmanError) else f"It did not answer within {_CHECK_TIMEOUT:g} s."
        )
        return Unavailable(
            f"{cluster} is not served yet: the permissions of Steersman's own login could not be checked. {reason}",
            hint="The check is repeated every 30 seconds.",
        )
    return build_excess_error(cluster, excess) if excess else None


def build_excess_error(cluster: str, excess: Sequence[ExcessRight]) -> Forbidden:
    """Return the error for a login that has these rights."""
    first = ", ".join(map(str, excess[:_MAX_LISTED]))
    more = f", and {len(excess) - _MAX_LISTED} more" if len(excess) > _MAX_LISTED else ""
    return Forbidden(
        f"On {cluster} Steersman's own login has too many rights: {first}{more}.",
        refused_by=RefusedBy.CLUSTER,
        hint=f"Give it only the rights that `steersman rbac --cluster {cluster}` prints; "
        f"`steersman rbac --audit --context {cluster}` lists what is too much.",
    )


async def _select_granted(reader: Reader, candidates: Sequence[ExcessRight]) -> tuple[ExcessRight, ...]:
    gate = asyncio.Semaphore(_AT_ONCE)

    async def is_allowed(candidate: ExcessRight) -> bool:
        async with gate:
            return (await reader.review_access(candidate.right, candidate.namespace, candidate.name)).allowed

    answers = await asyncio.gather(*map(is_allowed, candidates))
    return tuple(candidate for candidate, answer in zip(candidates, answers, strict=True) if answer)
