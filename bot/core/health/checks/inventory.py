"""What checks look at: the workloads of a namespace, each with the objects that belong to it."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from bot.core.autoscaling.vertical import VerticalAutoscaler, vertical_autoscaler
from bot.core.json_values import Json, JsonValue, items, mapping, number, pick, text
from bot.core.objects.label_selectors import Requirement, requirements
from bot.core.workload import Workload


@dataclass(frozen=True, slots=True)
class Objects:
    """The objects of a namespace and of its cluster, by resource. `missing` resources could not be read."""

    lists: Mapping[str, Sequence[Json]]
    missing: Collection[str] = ()

    def __getitem__(self, resource: str) -> Sequence[Json]:
        return self.lists.get(resource, ())

    def named(self, resource: str) -> Mapping[str, Json]:
        """Return the objects of a resource by their names."""
        return {text(one, "metadata.name"): one for one in self[resource]}


@dataclass(frozen=True, slots=True)
class Application:
    """A workload with what selects and scales its pods. `autoscaler` is empty where it has none.

    `claims` are those that all its pods share; `least` and `most` replicas are what it may have. `monitored`: a
    ServiceMonitor or a PodMonitor selects it.
    """

    workload: Workload
    pod: Json
    annotations: Json
    services: tuple[Json, ...]
    autoscaler: Json
    verticals: tuple[VerticalAutoscaler, ...]
    budgets: tuple[Json, ...]
    policies: tuple[Json, ...]
    claims: tuple[Json, ...]
    least: int
    most: int
    monitored: bool

    @property
    def label(self) -> str:
        return self.workload.label

    @property
    def containers(self) -> tuple[Json, ...]:
        return items(self.pod, "containers")

    @property
    def all_containers(self) -> tuple[Json, ...]:
        return (*self.containers, *items(self.pod, "initContainers"))

    @property
    def account(self) -> str:
        return text(self.pod, "serviceAccountName") or "default"

    @property
    def storage_classes(self) -> tuple[str, ...]:
        return tuple(text(claim, "spec.storageClassName") for claim in self.claims)

    @property
    def service_names(self) -> tuple[str, ...]:
        return tuple(text(one, "metadata.name") for one in self.services)


@dataclass(frozen=True, slots=True)
class Inventory:
    """The workloads to check, and all objects of their namespace. `alerted`: a channel gets its alerts."""

    applications: tuple[Application, ...]
    objects: Objects
    now: datetime
    alerted: bool = False

    @property
    def by_label(self) -> Mapping[str, Application]:
        return {app.label: app for app in self.applications}

    def users(self, names: Callable[[Application], Iterable[str]]) -> Mapping[str, tuple[str, ...]]:
        """Return the workloads by the `names` of what they use."""
        found: defaultdict[str, dict[str, None]] = defaultdict(dict)
        for app in self.applications:
            for name in names(app):
                found[name][app.label] = None
        return {name: tuple(labels) for name, labels in found.items()}


def inventory(workloads: Sequence[Workload], objects: Objects, now: datetime) -> Inventory:
    """Return workloads with the objects that belong to each."""
    services = _selecting(objects["services"], _service_selector)
    budgets, pod_monitors, service_monitors = (
        _selecting(objects[resource], lambda one: pick(one, "spec.selector"))
        for resource in ("poddisruptionbudgets", "podmonitors", "servicemonitors")
    )
    policies = _selecting(objects["networkpolicies"], lambda one: mapping(one, "spec.podSelector"))
    autoscalers = _by_target(objects["horizontalpodautoscalers"], "spec.scaleTargetRef")
    verticals = _by_target(objects["verticalpodautoscalers"], "spec.targetRef")
    claims = objects.named("persistentvolumeclaims")

    def application(workload: Workload) -> Application:
        template, target = mapping(workload.manifest, "spec.template"), (workload.kind.kind, workload.name)
        shared = [text(one, "persistentVolumeClaim.claimName") for one in items(template, "spec.volumes")]
        autoscaler, served = autoscalers.get(target, [{}])[0], services(template)
        return Application(
            workload=workload,
            pod=mapping(template, "spec"),
            annotations=mapping(template, "metadata.annotations"),
            services=served,
            autoscaler=autoscaler,
            verticals=tuple(filter(None, (vertical_autoscaler(one, workload) for one in verticals.get(target, ())))),
            budgets=budgets(template),
            policies=policies(template),
            claims=tuple(claims[name] for name in shared if name in claims),
            least=number(autoscaler, "spec.minReplicas") or 1 if autoscaler else workload.replicas,
            most=number(autoscaler, "spec.maxReplicas") if autoscaler else workload.replicas,
            monitored=bool(pod_monitors(template)) or any(map(service_monitors, served)),
        )

    return Inventory(tuple(map(application, workloads)), objects, now)


def _service_selector(service: Json) -> Json | None:
    labels = mapping(service, "spec.selector")
    return {"matchLabels": labels} if labels else None


def _selecting(objects: Iterable[Json], selector: Callable[[Json], JsonValue]) -> Callable[[Json], tuple[Json, ...]]:
    """Return a lookup of the objects that select another one. An empty selector selects all, a missing one nothing."""
    # Each is filed under one label that it asks for, so that a lookup does not try them all.
    filed: defaultdict[tuple[str, str] | None, list[tuple[Json, tuple[Requirement, ...]]]] = defaultdict(list)
    for one in objects:
        if (wanted := selector(one)) is not None:
            label = next(((key, text(value)) for key, value in mapping(wanted, "matchLabels").items()), None)
            filed[label].append((one, requirements(mapping(wanted))))

    def lookup(labelled: Json) -> tuple[Json, ...]:
        labels = {key: text(value) for key, value in mapping(labelled, "metadata.labels").items()}
        candidates = (entry for label in (None, *labels.items()) for entry in filed.get(label, ()))
        return tuple(one for one, terms in candidates if all(term.holds(labels) for term in terms))

    return lookup


def _by_target(objects: Iterable[Json], path: str) -> Mapping[tuple[str, str], Sequence[Json]]:
    found: defaultdict[tuple[str, str], list[Json]] = defaultdict(list)
    for one in objects:
        found[text(one, f"{path}.kind"), text(one, f"{path}.name")].append(one)
    return found
