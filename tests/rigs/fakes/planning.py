"""Plans without a cluster: workloads and revisions built as values, a Reader that holds them, lines read as typed."""

from collections.abc import AsyncIterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime, timedelta
from typing import cast

from rigs.bots.pipelines import build_services
from rigs.fakes.process_ledger import ProcessLedger

from bot.core.cluster import Gone, Reader
from bot.core.command import Action, CommandRegistry, Context, Decision, Permissions, Query
from bot.core.errors import Choice, Forbidden, NotFound, RefusedBy, SteersmanError
from bot.core.json_values import Json, JsonValue
from bot.core.parsing.command_parser import CommandParser
from bot.core.people import Actor, Impersonated
from bot.core.plan import ObjectRef, Place, Plan
from bot.core.pod import Event, Pod
from bot.core.reply import Reply
from bot.core.workload import (
    App,
    Autoscaler,
    Container,
    Owner,
    Revision,
    Strategy,
    Workload,
    WorkloadKind,
    WorkloadStatus,
)
from commands import deploy, history, rollout, scale, status, undo

NOW = datetime(2026, 11, 23, 9, 0, tzinfo=UTC)
DEV = Place("dev", "shop")
ALICE = Actor("U1", "alice")
PARSER = CommandParser(
    CommandRegistry(
        [
            deploy.deploy,
            scale.scale,
            undo.undo,
            rollout.rollout_undo,
            rollout.restart,
            rollout.pause,
            rollout.resume,
            history.history,
            status.rollout_status,
        ]
    )
)


def make_workload(
    name: str = "myapp",
    images: Mapping[str, str] | None = None,
    *,
    kind: WorkloadKind = WorkloadKind.DEPLOYMENT,
    init: Mapping[str, str] | None = None,
    replicas: int = 3,
    place: Place = DEV,
    paused: bool = False,
    strategy: Strategy | None = None,
    owner: Owner | None = None,
    annotations: Mapping[str, str] | None = None,
    template_annotations: Mapping[str, str] | None = None,
    observed: bool = True,
    unready: int = 0,
    status: WorkloadStatus | None = None,
    spec: Json | None = None,
) -> Workload:
    """A workload that has rolled out; `images` are by container, the first named like the workload by default."""
    images = images or {name: "myapp:v1"}
    template = make_pod_template(images, init or {}, template_annotations or {})
    manifest: dict[str, JsonValue] = {
        "apiVersion": "apps/v1",
        "kind": kind.kind,
        "metadata": {"name": name, "namespace": place.namespace, "annotations": dict(annotations or {})},
        "spec": {"replicas": replicas, "template": template, **({"paused": True} if paused else {}), **(spec or {})},
    }
    return Workload(
        kind=kind,
        ref=kind.ref(place, name),
        uid=f"uid-{place.cluster}-{kind.short}-{name}",
        generation=4,
        created=NOW - timedelta(days=30),
        labels={},
        annotations=dict(annotations or {}),
        selector=f"app={name}",
        replicas=replicas,
        containers=_make_containers(images, init or {}),
        strategy=strategy or Strategy(),
        status=status
        or WorkloadStatus(4 if observed else 3, replicas, replicas, replicas - unready, replicas - unready),
        paused=paused,
        owner=owner,
        edits=(),
        manifest=manifest,
        default_container=(template_annotations or {}).get("kubectl.kubernetes.io/default-container", ""),
    )


def make_revision(
    of: Workload,
    number: int,
    images: Mapping[str, str] | str,
    *,
    days: float = 0,
    cause: str = "",
    annotations: Mapping[str, str] | None = None,
    template_annotations: Mapping[str, str] | None = None,
) -> Revision:
    """A revision of a workload, `days` old. An image alone is that of the container named like the workload."""
    images = {of.name: images} if isinstance(images, str) else images
    template = make_pod_template(images, {}, template_annotations or {})
    name = f"{of.name}-{number}"
    payload: Json = {"spec": {"template": {**template, "$patch": "replace"}}}
    if of.kind is WorkloadKind.DEPLOYMENT:
        metadata = template["metadata"]
        labels = {"app": "x", "pod-template-hash": name}
        payload = {**template, "metadata": {**(metadata if isinstance(metadata, Mapping) else {}), "labels": labels}}
    return Revision(
        number=number,
        name=name,
        uid=f"uid-{name}",
        created=NOW - timedelta(days=days),
        containers=_make_containers(images, {}),
        change_cause=cause,
        annotations=dict(annotations or {}),
        payload=payload,
    )


def make_pod_template(images: Mapping[str, str], init: Mapping[str, str], annotations: Mapping[str, str]) -> Json:
    return {
        "metadata": {"labels": {"app": "x"}, **({"annotations": dict(annotations)} if annotations else {})},
        "spec": {
            "containers": [{"name": name, "image": image} for name, image in images.items()],
            **({"initContainers": [{"name": name, "image": image} for name, image in init.items()]} if init else {}),
        },
    }


def make_autoscaler(minimum: int, maximum: int) -> Autoscaler:
    return Autoscaler("myapp", minimum, maximum, minimum, minimum, "Deployment", "myapp")


@dataclass
class PlanningReader:
    """A Reader of one cluster that answers from what it was given. `fails` is raised by every list."""

    cluster: str = "dev"
    all_workloads: Sequence[Workload] = ()
    history: Mapping[str, Sequence[Revision]] = field(default_factory=dict)
    scaler: Autoscaler | None = None
    may_see_scalers: bool = True
    scale_replicas: int | None = None
    later: Workload | None = None
    fails: SteersmanError | None = None
    running: Sequence[Pod] = ()
    may_see_pods: bool = True

    @property
    def workloads(self) -> "PlanningReader":
        return self

    @property
    def objects(self) -> "PlanningReader":
        return self

    @property
    def pods(self) -> "PlanningPods":
        return PlanningPods(self)

    @property
    def events(self) -> "PlanningEvents":
        return PlanningEvents()

    async def list_by_name(self, kind, namespace, name) -> tuple[Workload, ...]:
        return tuple(
            workload for workload in await self.list(namespace) if (workload.kind, workload.name) == (kind, name)
        )

    async def list(self, namespace: str | None, *, manifest_if=None, on_listed=None) -> tuple[Workload, ...]:
        if self.fails:
            raise self.fails
        return tuple(workload for workload in self.all_workloads if namespace in (None, workload.place.namespace))

    async def list_revisions(self, of: Workload) -> tuple[Revision, ...]:
        return tuple(self.history.get(of.name, ()))

    async def find_autoscaler(self, of: Workload) -> Autoscaler | None:
        if not self.may_see_scalers:
            raise Forbidden("You may not list autoscalers.", refused_by=RefusedBy.CLUSTER)
        return self.scaler

    async def get(self, ref: ObjectRef) -> Json:
        """The Scale of a workload; like the API server it leaves out a 0."""
        if ref.subresource != "scale":
            raise NotFound(f"{ref} is not there.")
        replicas = next(
            workload.replicas for workload in self.all_workloads if workload.ref == replace(ref, subresource="")
        )
        count = replicas if self.scale_replicas is None else self.scale_replicas
        return {"kind": "Scale", "spec": {"replicas": count} if count else {}}

    async def watch(self, ref: ObjectRef) -> AsyncIterator[Workload | Gone]:
        if self.later is None:
            yield Gone()
        else:
            yield self.later


@dataclass
class PlanningPods:
    of: PlanningReader

    async def list(self, namespace: str, selector: str = "") -> tuple[Pod, ...]:
        if not self.of.may_see_pods:
            raise Forbidden("You may not list pods.", refused_by=RefusedBy.CLUSTER)
        return tuple(self.of.running)


class PlanningEvents:
    async def list(
        self, namespace: str | None, subjects: Sequence[tuple[str, str]] = (), **_: object
    ) -> tuple[Event, ...]:
        return ()


@dataclass
class Planner:
    """Where lines are planned: the workloads at dev/shop, what is known of them, and a ledger."""

    reader: PlanningReader
    others: Sequence[PlanningReader] = ()
    ledger: ProcessLedger = field(default_factory=ProcessLedger)

    async def plans(self, line: str, app: str = "myapp") -> Plan:
        """The plan behind a line. The app is all workloads, or the one that a `deploy/web` names."""
        answer = await self._run_line(line, app)
        assert isinstance(answer, Plan), answer
        return answer

    async def answers(self, line: str, app: str = "myapp") -> Reply:
        answer = await self._run_line(line, app)
        assert isinstance(answer, Reply), answer
        return answer

    async def _run_line(self, line: str, app: str) -> Plan | Reply:
        parsed = PARSER.parse(line)
        context = Context(
            actor=ALICE,
            identity=Impersonated("alice"),
            place=DEV,
            target=App(app, DEV, tuple(self.reader.all_workloads)),
            reader=cast(Reader, self.reader),
            everywhere=tuple(cast(Reader, reader) for reader in (self.reader, *self.others)),
            services=build_services(self.ledger),
            permissions=cast(Permissions, None),
            registry=PARSER.registry,
            now=NOW,
        )
        match parsed.command:
            case Action():
                return await parsed.command.plan(context, parsed.args)
            case Query():
                return await parsed.command.run(context, parsed.args)
            case Decision():
                raise AssertionError("no command here decides")


def make_planner(*workloads: Workload, revisions: Mapping[str, Sequence[Revision]] | None = None) -> Planner:
    return Planner(PlanningReader(all_workloads=workloads, history=revisions or {}))


def join_notes(plan: Plan) -> str:
    return "\n".join(note.text for note in plan.notes)


def get_choice_lines(choices: Sequence[Choice]) -> list[str]:
    """The lines behind choices; each must be one that the grammar reads."""
    for choice in choices:
        PARSER.parse(choice.line)
    return [choice.line for choice in choices]


def _make_containers(images: Mapping[str, str], init: Mapping[str, str]) -> tuple[Container, ...]:
    return (
        *(Container(name, image) for name, image in images.items()),
        *(Container(name, image, init=True) for name, image in init.items()),
    )
