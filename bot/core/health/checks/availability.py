"""Checks of availability: what happens to an app when a pod, a node or a zone is lost, or a rollout goes wrong."""

from collections.abc import Iterator
from typing import Final

from bot.core.config_maps.uses import config_uses
from bot.core.health.checks.check import Category, Check, Result, of_containers, of_pods
from bot.core.health.checks.inventory import Application, Inventory
from bot.core.image import Image
from bot.core.json_values import Json, items, mapping, number, pick, text, words
from bot.core.severity import Severity

_HOST: Final = "kubernetes.io/hostname"
_ZONE: Final = "topology.kubernetes.io/zone"
_ONE_NODE: Final = frozenset({"ReadWriteOnce", "ReadWriteOncePod"})
_SOON: Final = 30
CONTROL_PLANE: Final = frozenset({"node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master"})


def _alone(app: Application) -> str | None:
    if app.workload.kind.per_node or not app.services or app.workload.replicas == 0:
        return None
    return "it runs a single pod" if app.least < 2 else ""


def _spread(app: Application, key: str) -> str | None:
    if app.workload.kind.per_node or app.most < 2:
        return None
    apart = mapping(app.pod, "affinity.podAntiAffinity")
    terms = (
        *items(apart, "requiredDuringSchedulingIgnoredDuringExecution"),
        *(mapping(one, "podAffinityTerm") for one in items(apart, "preferredDuringSchedulingIgnoredDuringExecution")),
        *items(app.pod, "topologySpreadConstraints"),
    )
    return "" if any(text(one, "topologyKey") == key for one in terms) else "nothing keeps its pods apart"


def _across_zones(inventory: Inventory) -> Iterator[Result]:
    if len({text(node, f'metadata.labels."{_ZONE}"') for node in inventory.objects["nodes"]} - {""}) > 1:
        yield from of_pods(lambda app: _spread(app, _ZONE), "spec.template.spec.topologySpreadConstraints")(inventory)


def _no_budget(app: Application) -> str | None:
    if app.workload.kind.per_node or app.least < 2:
        return None
    return "" if app.budgets else "a drain may stop all its pods at once"


def _blocks(inventory: Inventory) -> Iterator[Result]:
    """A budget counts the pods of all workloads that it selects."""
    least = {app.label: app.least for app in inventory.applications}
    budgets = inventory.objects.named("poddisruptionbudgets")
    for name, users in inventory.users(lambda app: (text(one, "metadata.name") for one in app.budgets)).items():
        budget, field = budgets[name], ""
        pods, needed = sum(least[user] for user in users), text(budget, "spec.minAvailable")
        if text(budget, "spec.maxUnavailable") in ("0", "0%"):
            field = "spec.maxUnavailable"
        elif needed == "100%" or (needed.isdecimal() and int(needed) >= pods > 0):
            field = "spec.minAvailable"
        yield Result(f"pdb/{name}", field, "it never lets a pod go" if field else "", users)


def _not_ready(app: Application) -> str | None:
    if not app.services:
        return None
    without = [text(one, "name") for one in app.containers if not one.get("readinessProbe")]
    return f"{', '.join(without)} has none" if len(without) == len(app.containers) else ""


def _probes(container: Json) -> str:
    live, ready = mapping(container, "livenessProbe"), mapping(container, "readinessProbe")
    if live and live == ready:
        return "liveness and readiness are the same probe"
    if live and not container.get("startupProbe") and number(live, "initialDelaySeconds") < _SOON:
        allowed = number(live, "initialDelaySeconds") + (number(live, "periodSeconds") or 10) * (
            number(live, "failureThreshold") or 3
        )
        return f"it is restarted if it needs more than {allowed} s to start" if allowed < 2 * _SOON else ""
    return ""


def _probe_port(container: Json) -> str:
    """A port may be open without being declared, but a name must be declared."""
    names = {text(port, "name") for port in items(container, "ports")}
    for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
        port = text(container, f"{probe}.httpGet.port") or text(container, f"{probe}.tcpSocket.port")
        if port and not port.isdecimal() and port not in names:
            return f"its {probe} asks the port {port}, which it does not have"
    return ""


def _paused(inventory: Inventory) -> Iterator[Result]:
    for app in inventory.applications:
        progress = app.workload.status.condition("Progressing")
        if app.workload.paused and progress and progress.since and (inventory.now - progress.since).days > 0:
            yield Result(app.label, "spec.paused", f"it has been paused since {progress.since:%Y-%m-%d}")


def _shared_volume(app: Application) -> str | None:
    if not app.workload.kind.has_replica_sets or not app.claims:
        return None
    fixed = [one for one in app.claims if set(words(one, "spec.accessModes")) <= _ONE_NODE]
    surge = app.workload.strategy.type != "Recreate"
    if not fixed or (app.most < 2 and not surge):
        return ""
    pods = f"{app.most} pods share" if app.most > 1 else "the old and the new pod of a rollout share"
    return f"{pods} {text(fixed[0], 'metadata.name')}, which one node can mount"


def _moving_tag(container: Json) -> str:
    try:
        image = Image.parse(text(container, "image"))
    except ValueError:
        return ""
    return "" if image.digest or image.tag not in ("", "latest") else f"the image is {text(container, 'image')}"


def _no_history(app: Application) -> str | None:
    return "no earlier version is kept" if pick(app.workload.manifest, "spec.revisionHistoryLimit") == 0 else ""


def _classes(inventory: Inventory) -> Iterator[Result]:
    users = inventory.users(lambda app: app.storage_classes)
    for one in inventory.objects["storageclasses"]:
        name, provisioner = text(one, "metadata.name"), text(one, "provisioner")
        if name not in users:
            continue
        field = what = ""
        if one.get("allowVolumeExpansion") is not True:
            field, what = "allowVolumeExpansion", "its volumes cannot grow"
        elif provisioner.startswith("kubernetes.io/"):
            field, what = "provisioner", f"{provisioner} is no longer part of Kubernetes"
        yield Result(f"storageclass/{name}", field, what, users[name])


def _on_control_plane(app: Application) -> str | None:
    found = [text(one, "key") for one in items(app.pod, "tolerations") if text(one, "key") in CONTROL_PLANE]
    return f"it tolerates {found[0]}" if found and not app.workload.kind.per_node else ""


def _files(app: Application, maps: dict[str, tuple[str, ...]]) -> str:
    names = [one.config_map for one in config_uses(app.workload) if one.how == "environment variables" and not one.keys]
    found = [key for name in names for key in maps.get(name, ())]
    return f"envFrom makes variables of {', '.join(found)}" if found else ""


def _files_as_variables(inventory: Inventory) -> Iterator[Result]:
    maps = {name: words(one, "files") for name, one in inventory.objects.named("configmaps").items()}
    yield from of_pods(lambda app: _files(app, maps), "spec.template.spec.containers")(inventory)


CHECKS: Final = (
    Check(
        "single-replica",
        Category.AVAILABILITY,
        Severity.WARNING,
        "A single pod serves it",
        "It is down during each node drain, crash and eviction.",
        "`scale <app> 2`, or an autoscaler with a minimum of 2.",
        of_pods(_alone, "spec.replicas"),
        ("services",),
    ),
    Check(
        "spread-over-nodes",
        Category.AVAILABILITY,
        Severity.WARNING,
        "All pods may run on one node",
        "One lost node takes the whole app down.",
        f"Add a topology spread constraint on `{_HOST}`.",
        of_pods(lambda app: _spread(app, _HOST), "spec.template.spec.topologySpreadConstraints"),
    ),
    Check(
        "spread-over-zones",
        Category.AVAILABILITY,
        Severity.WARNING,
        "All pods may run in one zone",
        "One lost zone takes the whole app down.",
        f"Add a topology spread constraint on `{_ZONE}`.",
        _across_zones,
        ("nodes",),
    ),
    Check(
        "disruption-budget",
        Category.AVAILABILITY,
        Severity.WARNING,
        "No disruption budget",
        "Maintenance of the nodes may stop all pods at the same time.",
        "Create a PodDisruptionBudget with `maxUnavailable: 1`.",
        of_pods(_no_budget, "spec"),
        ("poddisruptionbudgets",),
    ),
    Check(
        "disruption-budget-blocks",
        Category.AVAILABILITY,
        Severity.CRITICAL,
        "Disruption budget blocks every drain",
        "Nodes with these pods cannot be updated.",
        "Set `maxUnavailable: 1`.",
        _blocks,
        ("poddisruptionbudgets",),
    ),
    Check(
        "readiness-probe",
        Category.AVAILABILITY,
        Severity.CRITICAL,
        "No readiness probe",
        "Requests reach pods that cannot answer yet, at each rollout.",
        "`check fix <app> readiness-probe` adds one that asks for a page of the app.",
        of_pods(_not_ready, "spec.template.spec.containers"),
        ("services",),
    ),
    Check(
        "liveness-probe",
        Category.AVAILABILITY,
        Severity.INFO,
        "No liveness probe",
        "A container that hangs is never restarted.",
        "Add a `livenessProbe` if the app can hang. It must not test other services.",
        of_containers(lambda one: "" if one.get("livenessProbe") else "none is set", "livenessProbe"),
    ),
    Check(
        "probe-timing",
        Category.AVAILABILITY,
        Severity.WARNING,
        "Probes may restart a healthy container",
        "A slow start or a busy moment ends in a restart.",
        "Add a `startupProbe`, and let liveness wait longer than readiness.",
        of_containers(_probes, "livenessProbe"),
    ),
    Check(
        "shared-volume",
        Category.AVAILABILITY,
        Severity.CRITICAL,
        "Pods on several nodes share a volume of one node",
        "New pods wait for the volume, and a rollout can hang.",
        "Use a StatefulSet with a claim for each pod, a `ReadWriteMany` volume, or one replica with `Recreate`.",
        of_pods(_shared_volume, "spec.template.spec.volumes"),
        ("persistentvolumeclaims",),
    ),
    Check(
        "moving-tag",
        Category.AVAILABILITY,
        Severity.CRITICAL,
        "The image has no fixed version",
        "Pods of one revision may run different code, and `undo` has nothing to go back to.",
        "`deploy` a version; `image pin <app>` keeps the image that runs.",
        of_containers(_moving_tag, "image", init=True),
    ),
    Check(
        "revision-history",
        Category.AVAILABILITY,
        Severity.WARNING,
        "No earlier version is kept",
        "`undo` cannot bring it back.",
        "Remove `revisionHistoryLimit: 0`.",
        of_pods(_no_history, "spec.revisionHistoryLimit"),
    ),
    Check(
        "storage-class",
        Category.AVAILABILITY,
        Severity.WARNING,
        "Storage class with limits",
        "A full volume cannot grow, or needs a driver that is gone.",
        "Use a class of a CSI driver with `allowVolumeExpansion: true` for new claims.",
        _classes,
        ("persistentvolumeclaims", "storageclasses"),
    ),
    Check(
        "control-plane-toleration",
        Category.AVAILABILITY,
        Severity.WARNING,
        "May run on the control plane",
        "Its load can slow down the API server.",
        "Remove the toleration.",
        of_pods(_on_control_plane, "spec.template.spec.tolerations"),
    ),
    Check(
        "files-as-variables",
        Category.AVAILABILITY,
        Severity.WARNING,
        "Files of a ConfigMap become variables",
        "Variables hold a whole file that the app does not read there, and it restarts for each change.",
        "Mount the files, and keep the variables in a ConfigMap of their own.",
        _files_as_variables,
        ("configmaps",),
    ),
    Check(
        "probe-port",
        Category.AVAILABILITY,
        Severity.WARNING,
        "A probe asks an unknown port",
        "The probe cannot run, so it says nothing about the app.",
        "Use the name or the number of a port of the container.",
        of_containers(_probe_port, "ports"),
    ),
    Check(
        "long-pause",
        Category.AVAILABILITY,
        Severity.WARNING,
        "Rollouts are paused for more than a day",
        "No deploy and no undo reaches its pods.",
        "`rollout resume <app>` ends the pause.",
        _paused,
    ),
)
