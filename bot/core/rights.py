"""The rights that commands share, and whether a cluster gives them: finding an app, following it to its verdict.

Also describes who may use the commands that need no rights.
"""

import asyncio
from collections.abc import Iterable
from typing import Final, assert_never

from bot.core.cluster import Reader, Right
from bot.core.command import Action, Command, Decision, DecisionKind, create, delete_, get, list_, patch, watch
from bot.core.errors import Forbidden, RefusedBy, Unavailable
from bot.core.plan import Place
from bot.core.unread import RefusedReads
from bot.core.workload import WORKLOAD_RESOURCES, Workload, WorkloadKind

READING: Final = frozenset({"get", "list", "watch"})

FIND: Final[tuple[Right, ...]] = (*(list_(kind) for kind in WORKLOAD_RESOURCES), list_("namespaces"))
"""To resolve an app and its place."""

REVISIONS: Final[tuple[Right, ...]] = (list_("replicasets.apps"), list_("controllerrevisions.apps"))
"""To read what a workload was before."""

PODS: Final[tuple[Right, ...]] = (list_("pods"), list_("events"), get("pods/log"))
"""To see why a rollout does not move."""

LIST_REPLICA_SETS: Final = list_("replicasets.apps")
FIND_OWNERS: Final = (list_("pods"), LIST_REPLICA_SETS, list_("jobs.batch"), list_("cronjobs.batch"))
"""To resolve the name of any other owner of pods. Without one of these, fewer owners are known."""

FOLLOW: Final[tuple[Right, ...]] = (
    *FIND,
    *(right for kind in WORKLOAD_RESOURCES for right in (get(kind), watch(kind))),
    *REVISIONS,
    *PODS,
)
"""To find an app, and to watch it to its verdict."""

CHANGE_PODS: Final[tuple[Right, ...]] = (*FOLLOW, *(patch(kind) for kind in WORKLOAD_RESOURCES))
"""To change the pod template of an app, and to follow that."""

ANY_KIND: Final[tuple[Right, ...]] = (get("*"), list_("*"))
"""To show any kind that the person names, Secrets excepted. Nobody can be asked for it: it is granted kind by kind."""

WRITE_STORAGE_CLASSES: Final = tuple(verb("storageclasses.storage.k8s.io") for verb in (create, patch, delete_))
"""Only roles for the whole cluster get these. For other roles, a command that names them does the rest of its work."""

OPTIONAL_HEALTH_READS: Final = (
    list_("persistentvolumes"),
    *(verb("apiservices.apiregistration.k8s.io") for verb in (get, list_)),
)
"""Without one of these, only the health rule that reads it is left out."""

USED_BY_PODS: Final = frozenset({"", "policy", "networking.k8s.io"})
"""The API groups of the objects that pods read or mount, or that select pods."""

_CLUSTER_WIDE: Final = frozenset(
    {
        ("", "namespaces"),
        ("", "nodes"),
        ("", "persistentvolumes"),
        ("apiregistration.k8s.io", "apiservices"),
        ("metrics.k8s.io", "nodes"),
        ("storage.k8s.io", "storageclasses"),
        ("networking.k8s.io", "ingressclasses"),
    }
)


def is_cluster_scoped(right: Right) -> bool:
    """Return whether a right is on a cluster-scoped resource, which a Role cannot grant."""
    return (right.group, right.resource) in _CLUSTER_WIDE


def changes_cluster(command: Command) -> bool:
    """Tell whether a command changes what belongs to the whole cluster, such as a node."""
    writes = (right for right in command.needs if right.verb not in READING)
    return any(is_cluster_scoped(right) and right not in WRITE_STORAGE_CLASSES for right in writes)


def find_granted_place(command: Command, place: Place) -> Place:
    """Return the place that a grant must cover: a change without a namespace takes all of them, a read any."""
    return Place(place.cluster, place.namespace or "*") if isinstance(command, Action) else place


def is_secret_command(command: Command) -> bool:
    """Tell whether this is one of the `secret` commands. A role has it only by name, not by `*` or `reads`."""
    return command.name.startswith("secret ")


def writes_to_cluster(command: Command) -> bool:
    """Tell whether a command changes objects on a cluster, so that locks and freezes stop it."""
    return any(right.verb not in READING for right in command.needs)


def list_guard_reads(command: Command) -> tuple[Right, ...]:
    """Return the rights with which the pipeline finds the apps that a command's change concerns."""
    if all(right.verb in READING or is_cluster_scoped(right) for right in command.needs):
        return ()
    write_rights = (right for right in command.needs if right.verb not in READING and right.resource != "pods")
    used = any(right.group in USED_BY_PODS and not is_cluster_scoped(right) for right in write_rights)
    running = (list_("pods"), list_("jobs.batch")) if used else ()
    return (*map(list_, WORKLOAD_RESOURCES), list_("cronjobs.batch"), list_("services"), *running)


def list_required_rights(command: Command) -> tuple[Right, ...]:
    """Return the distinct rights that a command needs regardless of its arguments."""
    optional = (
        *ANY_KIND,
        *WRITE_STORAGE_CLASSES,
        *OPTIONAL_HEALTH_READS,
        *(() if isinstance(command, Decision) else command.optional),
    )
    return tuple(dict.fromkeys(right for right in command.needs if right not in optional))


def describe_who_may_decide(decision: Decision) -> str:
    """Describe who may use a decision command, such as `approve`. These need no role."""
    match decision.kind:
        case DecisionKind.CONFIRM | DecisionKind.CANCEL:
            people = "the requester of a waiting action"
        case DecisionKind.APPROVE | DecisionKind.DENY:
            people = "the approvers of a waiting action"
        case DecisionKind.REVIEW:
            people = "reviewers of a break-glass change, other than the person who made it"
        case _:
            assert_never(decision.kind)
    return f"`{decision.name}` is for {people}; no role is needed."


_MAX_CONCURRENT_REVIEWS: Final = 8


async def find_denied_rights(reader: Reader, rights: Iterable[Right], namespace: str) -> frozenset[Right]:
    """Return the rights that RBAC denies in a namespace; cluster-scoped ones are checked on the cluster.

    Admission may still refuse what RBAC allows. The reader's errors propagate.
    """
    semaphore = asyncio.Semaphore(_MAX_CONCURRENT_REVIEWS)

    async def review_right(right: Right) -> tuple[Right, bool]:
        async with semaphore:
            answer = await reader.review_access(right, "" if is_cluster_scoped(right) else namespace)
        return right, answer.allowed

    answers = await asyncio.gather(*(review_right(right) for right in dict.fromkeys(rights)))
    return frozenset(right for right, allowed in answers if not allowed)


async def explain_unlisted(
    reader: Reader,
    workloads: Iterable[Workload],
    namespace: str,
    unread: RefusedReads,
    listed_kinds: Iterable[WorkloadKind] = (),
) -> Forbidden | None:
    """Explain what a list of workloads left out: the namespaces that it reported as `unread`, else whole kinds."""
    if unread.namespaces - {""} or (reader.cluster, "namespaces") in unread.refused:
        return Forbidden(unread.describe(), refused_by=RefusedBy.CLUSTER)
    return await explain_unlisted_kinds(reader, workloads, namespace, listed_kinds)


async def explain_unlisted_kinds(
    reader: Reader, workloads: Iterable[Workload], namespace: str, listed_kinds: Iterable[WorkloadKind] = ()
) -> Forbidden | None:
    """Explain which workload kinds this person may not list; None if there are none.

    Lists skip such kinds silently. Kinds that have a result or were `listed_kinds` are not checked; "" is the whole
    cluster.
    """
    readable_kinds = {*listed_kinds, *(workload.kind for workload in workloads)}
    absent = {list_(kind.full_name): kind.resource for kind in WorkloadKind if kind not in readable_kinds}
    try:
        denied = await find_denied_rights(reader, absent, namespace)
    except Unavailable:
        return None
    if not denied:
        return None
    kinds = " or ".join(resource for right, resource in absent.items() if right in denied)
    rights = ", ".join(str(right) for right in absent if right in denied)
    where = f"in the namespace {namespace}" if namespace else "in the whole cluster"
    return Forbidden(
        f"You may not list {kinds} {'in' if namespace else 'on all of'} {Place(reader.cluster, namespace)}.",
        refused_by=RefusedBy.CLUSTER,
        hint=f"The people who run {reader.cluster} can grant it: {rights} {where}.",
    )


# Former names, which command files may import.
of_no_namespace = is_cluster_scoped
named_needs = list_required_rights
for_whom = describe_who_may_decide
