"""Reading without a cluster: readers that hold what a test gives them, behind the real pipeline and grammar."""

import asyncio
from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta

from rigs.bots.chat import Bot
from rigs.bots.pipelines import build_pipeline, build_services
from rigs.fakes.clock import FakeClock
from rigs.fakes.planning import NOW, make_workload
from rigs.fakes.process_ledger import ProcessLedger

from bot.core.cluster import Access, Gone, NamespaceScope, Right, ServedKind, ServerTable, TableColumn, Writer
from bot.core.errors import NotFound, SteersmanError
from bot.core.json_values import Json
from bot.core.listing import NODES, PODS, SLICES, qualified_name
from bot.core.people import Identity
from bot.core.plan import ClusterWrite, ObjectRef, Place
from bot.core.pod import ContainerState, Event, LogRequest, Pod, Terminated, Usage, Waiting
from bot.core.policy.directory import PolicyDirectory
from bot.core.policy.engine import Policy
from bot.core.policy.rules import ChannelRule, ClusterRule, Environment, Grant, Person, Role
from bot.core.workload import Autoscaler, Revision, Workload, WorkloadKind, WorkloadStatus

KINDS = (
    PODS,
    NODES,
    SLICES,
    ServedKind("v1", "Service", "services", "service", ("svc",), True, ("get", "list")),
    ServedKind("v1", "Secret", "secrets", "secret", (), True, ("get", "list")),
    ServedKind("networking.k8s.io/v1", "Ingress", "ingresses", "ingress", ("ing",), True, ("get", "list")),
    ServedKind("example.com/v1", "Widget", "widgets", "widget", (), True, ("get", "list")),
)
LABELS = {"myapp": {"app": "myapp"}, "cart-web": {"app": "cart"}, "cart-worker": {"app": "cart"}}


@dataclass
class FakeCluster:
    """A cluster that answers reads from what it was given. `fails` is raised by everything, `denied` by its nouns."""

    name: str = "dev"
    all_workloads: Sequence[Workload] = ()
    namespaces: Sequence[str] = ("shop", "data")
    all_pods: Sequence[Pod] = ()
    tables: Mapping[tuple[str, str], Sequence[tuple[str, ...]]] = field(default_factory=dict)
    columns: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    manifests: Mapping[str, Json] = field(default_factory=dict)
    all_events: Sequence[Event] = ()
    used: Sequence[Usage] = ()
    log: str = ""
    log_error: SteersmanError | None = None
    scaler: Autoscaler | None = None
    history: Sequence[Revision] = ()
    fails: SteersmanError | None = None
    denied: Mapping[str, SteersmanError] = field(default_factory=dict)
    slow: bool = False
    log_requests: list[LogRequest] = field(default_factory=list)

    async def raise_or_hang(self, noun: str = "") -> None:
        if self.slow:
            await asyncio.Event().wait()
        if error := self.fails or self.denied.get(noun):
            raise error


@dataclass
class FakeWorkloads:
    fake: FakeCluster

    async def get(self, kind: WorkloadKind, namespace: str, name: str) -> Workload:
        return next(workload for workload in self.fake.all_workloads if (workload.kind, workload.name) == (kind, name))

    async def list_by_name(self, kind, namespace, name) -> tuple[Workload, ...]:
        return tuple(
            workload for workload in await self.list(namespace) if (workload.kind, workload.name) == (kind, name)
        )

    async def list(self, namespace: str | None, *, manifest_if=None, on_listed=None) -> tuple[Workload, ...]:
        await self.fake.raise_or_hang("workloads")
        return tuple(workload for workload in self.fake.all_workloads if namespace in (None, workload.place.namespace))

    async def list_revisions(self, workload: Workload) -> tuple[Revision, ...]:
        return tuple(self.fake.history)

    async def find_autoscaler(self, workload: Workload) -> Autoscaler | None:
        await self.fake.raise_or_hang("autoscalers")
        return self.fake.scaler

    async def watch(self, ref: ObjectRef) -> AsyncIterator[Workload | Gone]:
        yield Gone()


@dataclass
class FakePods:
    fake: FakeCluster

    async def list(self, namespace: str, selector: str = "") -> tuple[Pod, ...]:
        await self.fake.raise_or_hang("pods")
        app = selector.removeprefix("app=")
        return tuple(pod for pod in self.fake.all_pods if not selector or pod.labels.get("app") == app)

    async def list_compact(self, namespace: str | None) -> tuple[Pod, ...]:
        return tuple(pod for pod in await self.list("") if namespace in (None, pod.namespace))

    async def get(self, namespace: str, name: str) -> Pod:
        pods = [pod for pod in self.fake.all_pods if pod.name == name]
        if not pods:
            raise NotFound(f"There is no pod {name}.")
        return pods[0]

    async def read_logs(self, namespace: str, request: LogRequest) -> str:
        self.fake.log_requests.append(request)
        if self.fake.log_error:
            raise self.fake.log_error
        return self.fake.log


@dataclass
class FakeObjects:
    fake: FakeCluster

    async def list_kinds(self) -> tuple[ServedKind, ...]:
        return KINDS

    async def find_kind(self, word: str) -> ServedKind:
        for kind in KINDS:
            if word.lower() in (
                kind.resource,
                qualified_name(kind),
                kind.singular,
                kind.kind.lower(),
                *kind.short_names,
            ):
                return kind
        raise NotFound(f"{self.fake.name} serves no kind {word!r}.")

    async def fetch_table(
        self, kind: ServedKind, namespace: str | None, *, name: str = "", selector: str = "", fields: str = ""
    ) -> ServerTable:
        await self.fake.raise_or_hang(kind.resource)
        titles = self.fake.columns.get(kind.resource, ("Name", "Age"))
        columns = tuple(TableColumn(title.strip("*"), title.startswith("*")) for title in titles)
        if namespace is None and kind.namespaced:
            rows = [
                (space, *row)
                for (resource, space), table_rows in self.fake.tables.items()
                for row in table_rows
                if resource == kind.resource
            ]
            return ServerTable((TableColumn("Namespace", False), *columns), tuple(rows))
        all_rows = self.fake.tables.get((kind.resource, namespace or ""), ())
        rows = [row for row in all_rows if not name or row[0] == name]
        if name and not rows:
            raise NotFound(f"There is no {kind.resource}/{name}.")
        return ServerTable(columns, tuple(rows))

    async def list_names(self, kind: ServedKind, namespace: str) -> tuple[str, ...]:
        return tuple(row[0] for row in self.fake.tables.get((kind.resource, namespace), ()))

    async def map_objects(self, kind: ServedKind, namespace: str | None, convert, *, fields="", selector="") -> tuple:
        await self.fake.raise_or_hang(kind.resource)
        return tuple(convert(body) for key, body in self.fake.manifests.items() if key.startswith(f"{kind.resource}/"))

    async def get(self, ref: ObjectRef) -> Json:
        await self.fake.raise_or_hang(ref.resource)
        try:
            return self.fake.manifests[f"{ref.resource}/{ref.name}"]
        except KeyError:
            raise NotFound(f"There is no {ref}.") from None


@dataclass
class FakeEvents:
    fake: FakeCluster

    async def list(
        self,
        namespace: str | None,
        subjects: Sequence[tuple[str, str]] = (),
        *,
        skip_reasons: Sequence[str] = (),
        warnings: bool = False,
        skip=None,
    ) -> tuple[Event, ...]:
        await self.fake.raise_or_hang("events")
        chosen = (
            event
            for event in self.fake.all_events
            if event.reason not in skip_reasons and (event.is_warning or not warnings)
        )
        return tuple(event for event in chosen if not subjects or (event.kind, event.name) in subjects)


@dataclass
class FakeMetrics:
    fake: FakeCluster

    async def list_pod_usage(self, namespace: str | None, selector: str = "") -> tuple[Usage, ...]:
        await self.fake.raise_or_hang("metrics")
        return tuple(self.fake.used)

    async def list_node_usage(self) -> tuple[Usage, ...]:
        await self.fake.raise_or_hang("metrics")
        return tuple(self.fake.used)


@dataclass
class FakeReader:
    fake: FakeCluster

    @property
    def cluster(self) -> str:
        return self.fake.name

    @property
    def workloads(self) -> FakeWorkloads:
        return FakeWorkloads(self.fake)

    @property
    def pods(self) -> FakePods:
        return FakePods(self.fake)

    @property
    def objects(self) -> FakeObjects:
        return FakeObjects(self.fake)

    @property
    def events(self) -> FakeEvents:
        return FakeEvents(self.fake)

    @property
    def metrics(self) -> FakeMetrics:
        return FakeMetrics(self.fake)

    async def list_namespaces(self) -> tuple[str, ...]:
        await self.fake.raise_or_hang()
        return tuple(self.fake.namespaces)

    async def review_access(self, right: Right, namespace: str, name: str = "") -> Access:
        return Access(True, "")


@dataclass
class FakeClusters:
    """`bot.core.cluster.Clusters` over fake clusters. Nobody may write."""

    fakes: Mapping[str, FakeCluster]

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(self.fakes)

    def get_reader(self, cluster: str, identity: Identity, visible_namespaces: NamespaceScope) -> FakeReader:
        return FakeReader(self.fakes[cluster])

    def get_writer(self, cluster: str, identity: Identity) -> Writer:
        raise AssertionError(f"a reading command asked to write to {cluster}: {ClusterWrite}")


def make_reading_bot(*shelves: FakeCluster, ledger: ProcessLedger | None = None) -> Bot:
    """A chat over these clusters; alice may do everything, the channel speaks of the first cluster's `shop`."""
    names = tuple(cluster.name for cluster in shelves)
    policy = Policy(
        "the test's",
        clusters=tuple(ClusterRule(name, Environment.DEVELOPMENT) for name in names),
        people=(Person("alice", "alice", "alice"),),
        roles=(Role("keeper", ("*",)),),
        grants=(Grant(("alice",), "keeper"),),
        channels=(ChannelRule("shop", Place(names[0], "shop")),),
    )
    clusters = FakeClusters({cluster.name: cluster for cluster in shelves})
    return Bot(build_pipeline(PolicyDirectory(policy), clusters, FakeClock(NOW), build_services(ledger)))


def make_app_workload(name: str = "myapp", *, status: WorkloadStatus | None = None, **more: object) -> Workload:
    """A workload with the labels of its app, rolled out unless `status` says otherwise."""
    workload = replace(make_workload(name, **more), labels=LABELS.get(name, {"app": name}))
    return replace(workload, status=status) if status else workload


def make_pod(
    name: str = "myapp-1",
    *states: ContainerState,
    app: str = "myapp",
    ready: bool = True,
    minutes: float = 60,
    deleting: bool = False,
    unschedulable: str = "",
    phase: str = "Running",
    node: str = "node-1",
    reason: str = "",
    default_container: str = "",
) -> Pod:
    """A pod of an app, `minutes` old; one container named like the app, unless states are given."""
    return Pod(
        name=name,
        namespace="shop",
        uid=f"uid-{name}",
        created=NOW - timedelta(minutes=minutes),
        phase=phase,
        node=node,
        owner="myapp-rs",
        labels={"app": app},
        containers=states or (make_container(app, ready=ready),),
        ready=ready,
        deleting=deleting,
        unschedulable=unschedulable,
        reason=reason,
        default_container=default_container,
    )


def make_container(
    name: str = "myapp",
    *,
    ready: bool = True,
    image: str = "myapp:v1",
    image_id: str = "",
    waiting: str = "",
    message: str = "",
    exit_code: int | None = None,
    restarts: int = 0,
    init: bool = False,
    sidecar: bool = False,
) -> ContainerState:
    """A container's state: running, or `waiting` for a reason; with restarts it has a last run that failed."""
    ended = Terminated("Error", 1, "", NOW)
    return ContainerState(
        name=name,
        image=image,
        ready=ready and not waiting,
        restarts=restarts,
        waiting=Waiting(waiting, message) if waiting else None,
        terminated=Terminated("Completed", exit_code, "", NOW) if exit_code is not None else None,
        last_termination=ended if restarts else None,
        init=init or sidecar,
        image_id=image_id,
        sidecar=sidecar,
        started=not waiting and exit_code is None,
    )


def make_event(
    reason: str, name: str = "myapp-1", *, kind: str = "Pod", minutes: float = 5, warning: bool = False
) -> Event:
    at = NOW - timedelta(minutes=minutes)
    return Event(kind, name, "Warning" if warning else "Normal", reason, f"{reason} happened", at, at, 1, "", "shop")
