"""Protocols for cluster access: what commands may read, and what the executor may write.

A `Reader` is bound to one cluster and one identity. It has GETs, watches and access reviews only, so code that holds
one cannot write. Every method may raise `Forbidden`, `Unavailable` and their children; `get` also `NotFound`.
"""

from collections.abc import AsyncIterator, Callable, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from typing import Protocol, TypeVar

from bot.core.json_values import Json
from bot.core.people import Identity
from bot.core.plan import ClusterWrite, ObjectRef
from bot.core.pod import Event, LogRequest, Pod, Usage
from bot.core.workload import Autoscaler, Revision, Workload, WorkloadKind

T = TypeVar("T")


@dataclass(frozen=True, slots=True)
class NamespaceScope:
    """The namespaces of a cluster that the policy lets a person see: names, or patterns with `*`."""

    patterns: tuple[str, ...]

    def covers(self, namespace: str) -> bool:
        return any(fnmatchcase(namespace, pattern) for pattern in self.patterns)

    @property
    def names(self) -> tuple[str, ...]:
        """The names without wildcards: the fallback if the person may not list namespaces."""
        return tuple(pattern for pattern in self.patterns if "*" not in pattern)


@dataclass(frozen=True, slots=True)
class ServedKind:
    """A kind that the cluster serves. `api_version` is "v1" or "group/version"."""

    api_version: str
    kind: str
    resource: str
    singular: str
    short_names: tuple[str, ...]
    namespaced: bool
    verbs: tuple[str, ...]

    def ref(self, cluster: str, namespace: str, name: str) -> ObjectRef:
        return ObjectRef(
            cluster, self.api_version, self.kind, self.resource, namespace if self.namespaced else "", name
        )


@dataclass(frozen=True, slots=True)
class TableColumn:
    """A column of a server-printed table; `wide` columns are shown on demand (priority above 0)."""

    name: str
    wide: bool


@dataclass(frozen=True, slots=True)
class ServerTable:
    """What the API server prints for a list. Over several namespaces the first column is `Namespace`."""

    columns: tuple[TableColumn, ...]
    rows: tuple[tuple[str, ...], ...]


@dataclass(frozen=True, slots=True)
class Access:
    """The answer of an access review."""

    allowed: bool
    reason: str


@dataclass(frozen=True, slots=True)
class Right:
    """An API verb on a resource: `Right("patch", "apps", "deployments", "scale")`."""

    verb: str
    group: str
    resource: str
    subresource: str = ""

    def __str__(self) -> str:
        name = f"{self.resource}/{self.subresource}" if self.subresource else self.resource
        return f"{self.verb} {name}.{self.group}" if self.group else f"{self.verb} {name}"


@dataclass(frozen=True, slots=True)
class Gone:
    """The watched object was deleted (or replaced by one with another uid)."""


class Workloads(Protocol):
    async def get(self, kind: WorkloadKind, namespace: str, name: str) -> Workload: ...

    async def list(
        self,
        namespace: str | None,
        *,
        manifest_if: Callable[[Workload], bool] | None = None,
        on_listed: Callable[[WorkloadKind], None] | None = None,
    ) -> tuple[Workload, ...]:
        """All Deployments, StatefulSets and DaemonSets of a namespace; None = all within reach. Sorted by name.

        With `manifest_if`, only the workloads that it accepts get their `manifest`, which makes long lists faster.
        `on_listed` is told each kind that the cluster let this person list in the whole place, even if it has none.
        """
        ...

    async def list_by_name(self, kind: WorkloadKind, namespace: str, name: str) -> tuple[Workload, ...]:
        """The workload of this name, or none. Unlike `get`, it needs only the right to list."""
        ...

    async def list_revisions(self, workload: Workload) -> tuple[Revision, ...]:
        """The revisions that this workload controls (by uid, not by name), lowest number first."""
        ...

    async def find_autoscaler(self, workload: Workload) -> Autoscaler | None: ...

    def watch(self, ref: ObjectRef) -> AsyncIterator[Workload | Gone]:
        """The workload now, then after each change. Survives resets, 410, silence and a restarted API server.

        Ends after `Gone`. Raises `Forbidden` when the right is lost; other failures are retried with backoff.
        """
        ...


class Pods(Protocol):
    async def list(self, namespace: str, selector: str = "") -> tuple[Pod, ...]: ...

    async def list_compact(self, namespace: str | None) -> tuple[Pod, ...]:
        """Return compact pods (see `Pod`). None = all namespaces within reach."""
        ...

    async def get(self, namespace: str, name: str) -> Pod: ...

    async def read_logs(self, namespace: str, request: LogRequest) -> str: ...


class Objects(Protocol):
    """Any kind the cluster serves."""

    async def list_kinds(self) -> tuple[ServedKind, ...]: ...

    async def find_kind(self, word: str) -> ServedKind:
        """By plural, singular, short name, Kind or `plural.group`, any case. NotFound with the nearest names."""
        ...

    async def fetch_table(
        self, kind: ServedKind, namespace: str | None, *, name: str = "", selector: str = "", fields: str = ""
    ) -> ServerTable:
        """The server's own table, without objects. None = all namespaces within reach, a request each, many at once."""
        ...

    async def list_names(self, kind: ServedKind, namespace: str) -> tuple[str, ...]:
        """The names of the objects of a kind, for suggestions and completion."""
        ...

    async def get(self, ref: ObjectRef) -> Json: ...

    def watch(self, ref: ObjectRef) -> AsyncIterator[Json]:
        """Yield an object now and after each change, until it is gone. Fails and retries as `Workloads.watch` does."""
        ...

    async def get_masked_secret(self, ref: ObjectRef) -> Json:
        """Return a Secret without its values: in `data` each key has the names of its field managers."""
        ...

    async def map_objects(
        self,
        kind: ServedKind,
        namespace: str | None,
        convert: Callable[[Json], T],
        *,
        fields: str = "",
        selector: str = "",
    ) -> tuple[T, ...]:
        """Return what `convert` makes of every object of a kind; None = all namespaces within reach.

        The objects themselves are not kept, so a list of thousands costs little memory. `fields` is a field selector,
        `selector` one of labels.
        """
        ...


class Events(Protocol):
    async def list(
        self,
        namespace: str | None,
        subjects: Sequence[tuple[str, str]] = (),
        *,
        skip_reasons: Sequence[str] = (),
        warnings: bool = False,
        skip: Callable[[tuple[str, str]], bool] | None = None,
    ) -> tuple[Event, ...]:
        """Return the events of a namespace, newest last; for None, of all namespaces within reach.

        `subjects` keeps those of these (kind, name) pairs, `skip_reasons` skips these reasons, `warnings` keeps only
        warnings. `skip` is asked about the (kind, name) of each event as it arrives.
        """
        ...


class Metrics(Protocol):
    """metrics.k8s.io. Raises `NotFound` with a sentence where the cluster has no metrics API."""

    async def list_pod_usage(self, namespace: str | None, selector: str = "") -> tuple[Usage, ...]: ...

    async def list_node_usage(self) -> tuple[Usage, ...]: ...


class Reader(Protocol):
    @property
    def cluster(self) -> str: ...
    @property
    def workloads(self) -> Workloads: ...
    @property
    def pods(self) -> Pods: ...
    @property
    def objects(self) -> Objects: ...
    @property
    def events(self) -> Events: ...
    @property
    def metrics(self) -> Metrics: ...

    async def list_namespaces(self) -> tuple[str, ...]:
        """Return the namespaces within reach, sorted. If listing is forbidden, return those named in the reach."""
        ...

    async def review_access(self, right: Right, namespace: str, name: str = "") -> Access: ...


@dataclass(frozen=True, slots=True)
class WriteIds:
    """What a write carries so that it can be recognised afterwards: the action's id and the `Audit-ID` header."""

    action: str
    audit: str


@dataclass(frozen=True, slots=True)
class WriteResult:
    """The API server's answer to a write (or to its dry run): the object after it, and its warnings."""

    manifest: Json
    warnings: tuple[str, ...] = ()
    before: Json | None = None
    """The object that the write was sent for, where the executor knows it."""


class Writer(Protocol):
    """One cluster, one identity, for the executor alone. `read` raises `NotFound`; writes raise `Stale` on a 409."""

    @property
    def manager(self) -> str:
        """The field manager that the cluster records for these writes."""
        ...

    async def read(self, target: ObjectRef) -> Json: ...

    async def send(
        self, write: ClusterWrite, *, resource_version: str, write_ids: WriteIds | None, dry_run: bool
    ) -> WriteResult:
        """Send one write with field manager and strict field validation.

        `resource_version` locks the object where it is not empty. If `write_ids` names an action, the body carries the
        action-id annotation where possible (not on scale, delete, eviction).
        """
        ...


class Clusters(Protocol):
    """All configured clusters. One that fails never blocks the others."""

    @property
    def names(self) -> tuple[str, ...]: ...

    def get_reader(self, cluster: str, identity: Identity, visible_namespaces: NamespaceScope) -> Reader: ...

    def get_writer(self, cluster: str, identity: Identity) -> Writer: ...
