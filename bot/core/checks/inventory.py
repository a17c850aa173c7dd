"""What checks look at: the workloads of a namespace, each with the objects that belong to it."""

from collections import defaultdict
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from bot.core.autoscaling.vertical import VerticalAutoscaler, parse_vertical_autoscaler
from bot.core.json_values import Json, JsonValue, get_int, get_items, get_mapping, get_path, get_text
from bot.core.objects.label_selectors import Requirement, parse_requirements
from bot.core.workload import Workload


@dataclass(frozen=True, slots=True)
class ObjectLists:
    """The objects of a namespace and of its cluster, by resource. `missing` resources could not be read."""

    lists: Mapping[str, Sequence[Json]]
    missing: Collection[str] = ()

    def __getitem__(self, resource: str) -> Sequence[Json]:
        return self.lists.get(resource, ())

    def index_by_name(self, resource: str) -> Mapping[str, Json]:
        """Return the objects of a resource by their names."""
        return {get_text(manifest, "metadata.name"): manifest for manifest in self[resource]}


@dataclass(frozen=True, slots=True)
class Application:
    """A workload with what selects and scales its pods. `autoscaler` is empty where it has none.

    `claims` are those that all its pods share; `min_replicas` and `max_replicas` bound its replicas.
    `monitored`: a ServiceMonitor or a PodMonitor selects it.
    """

    workload: Workload
    pod: Json
    annotations: Json
    services: tuple[Json, ...]
    autoscaler: Json
    vertical_autoscalers: tuple[VerticalAutoscaler, ...]
    budgets: tuple[Json, ...]
    policies: tuple[Json, ...]
    claims: tuple[Json, ...]
    min_replicas: int
    max_replicas: int
    monitored: bool

    @property
    def label(self) -> str:
        return self.workload.label

    @property
    def containers(self) -> tuple[Json, ...]:
        return get_items(self.pod, "containers")

    @property
    def all_containers(self) -> tuple[Json, ...]:
        return (*self.containers, *get_items(self.pod, "initContainers"))

    @property
    def account(self) -> str:
        return get_text(self.pod, "serviceAccountName") or "default"

    @property
    def storage_classes(self) -> tuple[str, ...]:
        return tuple(get_text(claim, "spec.storageClassName") for claim in self.claims)

    @property
    def service_names(self) -> tuple[str, ...]:
        return tuple(get_text(service, "metadata.name") for service in self.services)


@dataclass(frozen=True, slots=True)
class Inventory:
    """The workloads to check, and all objects of their namespace. A channel gets the alerts of those in `alerted`."""

    applications: tuple[Application, ...]
    objects: ObjectLists
    now: datetime
    alerted: frozenset[str] = frozenset()

    @property
    def by_label(self) -> Mapping[str, Application]:
        return {app.label: app for app in self.applications}

    def index_users(self, names: Callable[[Application], Iterable[str]]) -> Mapping[str, tuple[str, ...]]:
        """Return the workloads by the `names` of what they use."""
        labels_by_name: defaultdict[str, dict[str, None]] = defaultdict(dict)
        for app in self.applications:
            for name in names(app):
                labels_by_name[name][app.label] = None
        return {name: tuple(labels) for name, labels in labels_by_name.items()}


def build_inventory(workloads: Sequence[Workload], objects: ObjectLists, now: datetime) -> Inventory:
    """Return workloads with the objects that belong to each."""
    services = _index_by_selector(objects["services"], _get_service_selector)
    budgets, pod_monitors, service_monitors = (
        _index_by_selector(objects[resource], lambda manifest: get_path(manifest, "spec.selector"))
        for resource in ("poddisruptionbudgets", "podmonitors", "servicemonitors")
    )
    policies = _index_by_selector(objects["networkpolicies"], lambda policy: get_mapping(policy, "spec.podSelector"))
    autoscalers = _index_by_target(objects["horizontalpodautoscalers"], "spec.scaleTargetRef")
    verticals = _index_by_target(objects["verticalpodautoscalers"], "spec.targetRef")
    claims = objects.index_by_name("persistentvolumeclaims")

    def build_application(workload: Workload) -> Application:
        template, target = get_mapping(workload.manifest, "spec.template"), (workload.kind.kind, workload.name)
        shared = [get_text(volume, "persistentVolumeClaim.claimName") for volume in get_items(template, "spec.volumes")]
        autoscaler, app_services = autoscalers.get(target, [{}])[0], services(template)
        return Application(
            workload=workload,
            pod=get_mapping(template, "spec"),
            annotations=get_mapping(template, "metadata.annotations"),
            services=app_services,
            autoscaler=autoscaler,
            vertical_autoscalers=tuple(
                filter(None, (parse_vertical_autoscaler(vertical, workload) for vertical in verticals.get(target, ())))
            ),
            budgets=budgets(template),
            policies=policies(template),
            claims=tuple(claims[name] for name in shared if name in claims),
            min_replicas=get_int(autoscaler, "spec.minReplicas") or 1 if autoscaler else workload.replicas,
            max_replicas=get_int(autoscaler, "spec.maxReplicas") if autoscaler else workload.replicas,
            monitored=bool(pod_monitors(template)) or any(map(service_monitors, app_services)),
        )

    return Inventory(tuple(map(build_application, workloads)), objects, now)


def _get_service_selector(service: Json) -> Json | None:
    labels = get_mapping(service, "spec.selector")
    return {"matchLabels": labels} if labels else None


def _index_by_selector(
    objects: Iterable[Json], selector: Callable[[Json], JsonValue]
) -> Callable[[Json], tuple[Json, ...]]:
    """Return a lookup of the objects that select another one. An empty selector selects all, a missing one nothing."""
    # Each is filed under one label that it asks for, so that a lookup does not try them all.
    by_label: defaultdict[tuple[str, str] | None, list[tuple[Json, tuple[Requirement, ...]]]] = defaultdict(list)
    for manifest in objects:
        if (label_selector := selector(manifest)) is not None:
            label = next(
                ((key, get_text(value)) for key, value in get_mapping(label_selector, "matchLabels").items()), None
            )
            by_label[label].append((manifest, parse_requirements(get_mapping(label_selector))))

    def find_selecting(labelled: Json) -> tuple[Json, ...]:
        labels = {key: get_text(value) for key, value in get_mapping(labelled, "metadata.labels").items()}
        candidates = (entry for label in (None, *labels.items()) for entry in by_label.get(label, ()))
        return tuple(manifest for manifest, terms in candidates if all(term.matches(labels) for term in terms))

    return find_selecting


def _index_by_target(objects: Iterable[Json], path: str) -> Mapping[tuple[str, str], Sequence[Json]]:
    by_target: defaultdict[tuple[str, str], list[Json]] = defaultdict(list)
    for manifest in objects:
        by_target[get_text(manifest, f"{path}.kind"), get_text(manifest, f"{path}.name")].append(manifest)
    return by_target
