"""Checks of availability: what happens to an app when a pod, a node or a zone is lost, or a rollout goes wrong."""

from collections.abc import Iterator
from typing import Final

from bot.core.checks.check import Category, Check, ObjectResult, build_container_check, build_workload_check
from bot.core.checks.inventory import Application, Inventory
from bot.core.config.maps.uses import list_config_uses
from bot.core.image import Image
from bot.core.json_values import Json, get_int, get_items, get_mapping, get_path, get_strings, get_text
from bot.core.severity import Severity

_HOST: Final = "kubernetes.io/hostname"
_ZONE: Final = "topology.kubernetes.io/zone"
_SINGLE_NODE_MODES: Final = frozenset({"ReadWriteOnce", "ReadWriteOncePod"})
_SHORT_DELAY_SECONDS: Final = 30
CONTROL_PLANE: Final = frozenset({"node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"})


def _check_single_replica(app: Application) -> str | None:
    if app.workload.kind.per_node or not app.services or app.workload.replicas == 0:
        return None
    return "it runs a single pod" if app.min_replicas < 2 else ""


def _check_spread(app: Application, key: str) -> str | None:
    if app.workload.kind.per_node or app.max_replicas < 2:
        return None
    anti_affinity = get_mapping(app.pod, "affinity.podAntiAffinity")
    terms = (
        *get_items(anti_affinity, "requiredDuringSchedulingIgnoredDuringExecution"),
        *(
            get_mapping(preference, "podAffinityTerm")
            for preference in get_items(anti_affinity, "preferredDuringSchedulingIgnoredDuringExecution")
        ),
        *get_items(app.pod, "topologySpreadConstraints"),
    )
    return "" if any(get_text(term, "topologyKey") == key for term in terms) else "nothing keeps its pods apart"


def _check_zone_spread(inventory: Inventory) -> Iterator[ObjectResult]:
    if len({get_text(node, f'metadata.labels."{_ZONE}"') for node in inventory.objects["nodes"]} - {""}) > 1:
        yield from build_workload_check(
            lambda app: _check_spread(app, _ZONE), "spec.template.spec.topologySpreadConstraints"
        )(inventory)


def _check_disruption_budget(app: Application) -> str | None:
    if app.workload.kind.per_node or app.min_replicas < 2:
        return None
    return "" if app.budgets else "a drain may stop all its pods at once"


def _check_blocking_budgets(inventory: Inventory) -> Iterator[ObjectResult]:
    """A budget counts the pods of all workloads that it selects."""
    min_replicas = {app.label: app.min_replicas for app in inventory.applications}
    budgets = inventory.objects.index_by_name("poddisruptionbudgets")
    for name, users in inventory.index_users(
        lambda app: (get_text(budget, "metadata.name") for budget in app.budgets)
    ).items():
        budget, field = budgets[name], ""
        pods, needed = sum(min_replicas[user] for user in users), get_text(budget, "spec.minAvailable")
        if get_text(budget, "spec.maxUnavailable") in ("0", "0%"):
            field = "spec.maxUnavailable"
        elif needed == "100%" or (needed.isdecimal() and int(needed) >= pods > 0):
            field = "spec.minAvailable"
        yield ObjectResult(f"pdb/{name}", field, "it never lets a pod go" if field else "", users)


def _check_readiness_probe(app: Application) -> str | None:
    if not app.services:
        return None
    without = [get_text(container, "name") for container in app.containers if not container.get("readinessProbe")]
    return f"{', '.join(without)} has none" if len(without) == len(app.containers) else ""


def _check_probe_timing(container: Json) -> str:
    live, ready = get_mapping(container, "livenessProbe"), get_mapping(container, "readinessProbe")
    if live and live == ready:
        return "liveness and readiness are the same probe"
    if live and not container.get("startupProbe") and get_int(live, "initialDelaySeconds") < _SHORT_DELAY_SECONDS:
        allowed = get_int(live, "initialDelaySeconds") + (get_int(live, "periodSeconds") or 10) * (
            get_int(live, "failureThreshold") or 3
        )
        return (
            f"it is restarted if it needs more than {allowed} s to start" if allowed < 2 * _SHORT_DELAY_SECONDS else ""
        )
    return ""


def _check_probe_port(container: Json) -> str:
    """A port may be open without being declared, but a name must be declared."""
    names = {get_text(port, "name") for port in get_items(container, "ports")}
    for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
        port = get_text(container, f"{probe}.httpGet.port") or get_text(container, f"{probe}.tcpSocket.port")
        if port and not port.isdecimal() and port not in names:
            return f"its {probe} asks the port {port}, which it does not have"
    return ""


def _check_long_pause(inventory: Inventory) -> Iterator[ObjectResult]:
    for app in inventory.applications:
        progress = app.workload.status.find_condition("Progressing")
        if app.workload.paused and progress and progress.since and (inventory.now - progress.since).days > 0:
            yield ObjectResult(app.label, "spec.paused", f"it has been paused since {progress.since:%Y-%m-%d}")


def _check_shared_volume(app: Application) -> str | None:
    if not app.workload.kind.has_replica_sets or not app.claims:
        return None
    fixed = [claim for claim in app.claims if set(get_strings(claim, "spec.accessModes")) <= _SINGLE_NODE_MODES]
    surge = app.workload.strategy.type != "Recreate"
    if not fixed or (app.max_replicas < 2 and not surge):
        return ""
    pods = f"{app.max_replicas} pods share" if app.max_replicas > 1 else "the old and the new pod of a rollout share"
    return f"{pods} {get_text(fixed[0], 'metadata.name')}, which one node can mount"


def _check_moving_tag(container: Json) -> str:
    try:
        image = Image.parse(get_text(container, "image"))
    except ValueError:
        return ""
    return "" if image.digest or image.tag not in ("", "latest") else f"the image is {get_text(container, 'image')}"


def _check_revision_history(app: Application) -> str | None:
    return "no earlier version is kept" if get_path(app.workload.manifest, "spec.revisionHistoryLimit") == 0 else ""


def _check_storage_classes(inventory: Inventory) -> Iterator[ObjectResult]:
    users = inventory.index_users(lambda app: app.storage_classes)
    for storage_class in inventory.objects["storageclasses"]:
        name, provisioner = get_text(storage_class, "metadata.name"), get_text(storage_class, "provisioner")
        if name not in users:
            continue
        field = problem = ""
        if storage_class.get("allowVolumeExpansion") is not True:
            field, problem = "allowVolumeExpansion", "its volumes cannot grow"
        elif provisioner.startswith("kubernetes.io/"):
            field, problem = "provisioner", f"{provisioner} is no longer part of Kubernetes"
        yield ObjectResult(f"storageclass/{name}", field, problem, users[name])


def _check_control_plane_toleration(app: Application) -> str | None:
    tolerated = [
        get_text(toleration, "key")
        for toleration in get_items(app.pod, "tolerations")
        if get_text(toleration, "key") in CONTROL_PLANE
    ]
    return f"it tolerates {tolerated[0]}" if tolerated and not app.workload.kind.per_node else ""


def _check_env_files(app: Application, maps: dict[str, tuple[str, ...]]) -> str:
    names = [
        config_use.config_map
        for config_use in list_config_uses(app.workload)
        if config_use.method == "environment variables" and not config_use.keys
    ]
    file_keys = [key for name in names for key in maps.get(name, ())]
    return f"envFrom makes variables of {', '.join(file_keys)}" if file_keys else ""


def _check_files_as_variables(inventory: Inventory) -> Iterator[ObjectResult]:
    maps = {
        name: get_strings(config_map, "files")
        for name, config_map in inventory.objects.index_by_name("configmaps").items()
    }
    yield from build_workload_check(lambda app: _check_env_files(app, maps), "spec.template.spec.containers")(inventory)


CHECKS: Final = (
    Check(
        "single-replica",
        Category.AVAILABILITY,
        Severity.WARNING,
        "A single pod serves it",
        "It is down during each node drain, crash and eviction.",
        "`scale <app> 2`, or an autoscaler with a minimum of 2.",
        build_workload_check(_check_single_replica, "spec.replicas"),
        ("services",),
    ),
    Check(
        "spread-over-nodes",
        Category.AVAILABILITY,
        Severity.WARNING,
        "All pods may run on one node",
        "One lost node takes the whole app down.",
        f"Add a topology spread constraint on `{_HOST}`.",
        build_workload_check(lambda app: _check_spread(app, _HOST), "spec.template.spec.topologySpreadConstraints"),
    ),
    Check(
        "spread-over-zones",
        Category.AVAILABILITY,
        Severity.WARNING,
        "All pods may run in one zone",
        "One lost zone takes the whole app down.",
        f"Add a topology spread constraint on `{_ZONE}`.",
        _check_zone_spread,
        ("nodes",),
    ),
    Check(
        "disruption-budget",
        Category.AVAILABILITY,
        Severity.WARNING,
        "No disruption budget",
        "Maintenance of the nodes may stop all pods at the same time.",
        "Create a PodDisruptionBudget with `maxUnavailable: 1`.",
        build_workload_check(_check_disruption_budget, "spec"),
        ("poddisruptionbudgets",),
    ),
    Check(
        "disruption-budget-blocks",
        Category.AVAILABILITY,
        Severity.CRITICAL,
        "Disruption budget blocks every drain",
        "Nodes with these pods cannot be updated.",
        "Set `maxUnavailable: 1`.",
        _check_blocking_budgets,
        ("poddisruptionbudgets",),
    ),
    Check(
        "readiness-probe",
        Category.AVAILABILITY,
        Severity.CRITICAL,
        "No readiness probe",
        "Requests reach pods that cannot answer yet, at each rollout.",
        "`check fix <app> readiness-probe` adds one that asks for a page of the app.",
        build_workload_check(_check_readiness_probe, "spec.template.spec.containers"),
        ("services",),
    ),
    Check(
        "liveness-probe",
        Category.AVAILABILITY,
        Severity.INFO,
        "No liveness probe",
        "A container that hangs is never restarted.",
        "Add a `livenessProbe` if the app can hang. It must not test other services.",
        build_container_check(
            lambda container: "" if container.get("livenessProbe") else "none is set", "livenessProbe"
        ),
    ),
    Check(
        "probe-timing",
        Category.AVAILABILITY,
        Severity.WARNING,
        "Probes may restart a healthy container",
        "A slow start or a busy moment ends in a restart.",
        "Add a `startupProbe`, and let liveness wait longer than readiness.",
        build_container_check(_check_probe_timing, "livenessProbe"),
    ),
    Check(
        "shared-volume",
        Category.AVAILABILITY,
        Severity.CRITICAL,
        "Pods on several nodes share a volume of one node",
        "New pods wait for the volume, and a rollout can hang.",
        "Use a StatefulSet with a claim for each pod, a `ReadWriteMany` volume, or one replica with `Recreate`.",
        build_workload_check(_check_shared_volume, "spec.template.spec.volumes"),
        ("persistentvolumeclaims",),
    ),
    Check(
        "moving-tag",
        Category.AVAILABILITY,
        Severity.CRITICAL,
        "The image has no fixed version",
        "Pods of one revision may run different code, and `undo` has nothing to go back to.",
        "`deploy` a version; `image pin <app>` keeps the image that runs.",
        build_container_check(_check_moving_tag, "image", init=True),
    ),
    Check(
        "revision-history",
        Category.AVAILABILITY,
        Severity.WARNING,
        "No earlier version is kept",
        "`undo` cannot bring it back.",
        "Remove `revisionHistoryLimit: 0`.",
        build_workload_check(_check_revision_history, "spec.revisionHistoryLimit"),
    ),
    Check(
        "storage-class",
        Category.AVAILABILITY,
        Severity.WARNING,
        "Storage class with limits",
        "A full volume cannot grow, or needs a driver that is gone.",
        "Use a class of a CSI driver with `allowVolumeExpansion: true` for new claims.",
        _check_storage_classes,
        ("persistentvolumeclaims", "storageclasses"),
    ),
    Check(
        "control-plane-toleration",
        Category.AVAILABILITY,
        Severity.WARNING,
        "May run on the control plane",
        "Its load can slow down the API server.",
        "Remove the toleration.",
        build_workload_check(_check_control_plane_toleration, "spec.template.spec.tolerations"),
    ),
    Check(
        "files-as-variables",
        Category.AVAILABILITY,
        Severity.WARNING,
        "Files of a ConfigMap become variables",
        "Variables hold a whole file that the app does not read there, and it restarts for each change.",
        "Mount the files, and keep the variables in a ConfigMap of their own.",
        _check_files_as_variables,
        ("configmaps",),
    ),
    Check(
        "probe-port",
        Category.AVAILABILITY,
        Severity.WARNING,
        "A probe asks an unknown port",
        "The probe cannot run, so it says nothing about the app.",
        "Use the name or the number of a port of the container.",
        build_container_check(_check_probe_port, "ports"),
    ),
    Check(
        "long-pause",
        Category.AVAILABILITY,
        Severity.WARNING,
        "Rollouts are paused for more than a day",
        "No deploy and no undo reaches its pods.",
        "`rollout resume <app>` ends the pause.",
        _check_long_pause,
    ),
)
