"""The kubelets: they run the pods bound to their nodes, tell their status, and end those that are deleted."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import partial
from ipaddress import ip_network

from bot.demo import faults
from bot.demo.controllers.conditions import Conditions, set_condition_in_place
from bot.demo.controllers.container import ContainerEvent, ContainerStage, SimulatedContainer
from bot.demo.controllers.container_status import build_container_status
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.events import EventRecorder
from bot.demo.controllers.loop import Key
from bot.demo.controllers.podstate import get_phase, is_terminating
from bot.demo.objects import Json, format_time, get_name, get_namespace
from bot.demo.store import ObjectStore, StoreEvent


@dataclass(slots=True)
class PodRun:
    """What a kubelet remembers of one pod."""

    uid: str
    ip: str
    started: datetime
    init: list[SimulatedContainer]  # init containers: one after the other
    main: list[SimulatedContainer]
    stopping: datetime | None = None

    @property
    def containers(self) -> list[SimulatedContainer]:
        return [*self.init, *self.main]

    @property
    def is_initialized(self) -> bool:
        return all(simulated_container.lets_others_start for simulated_container in self.init)


class Kubelet:
    """All nodes' kubelets in one; it keeps what a container runtime would know."""

    def __init__(self, store: ObjectStore, delays: Delays) -> None:
        self._store = store
        self._delays = delays
        self._events = EventRecorder(store, "kubelet")
        self._runs: dict[Key, PodRun] = {}
        self._addresses: Counter[str] = Counter()
        self._images: set[tuple[str, str]] = set()  # node, image

    def map_to_keys(self, event: StoreEvent) -> Iterable[Key]:
        if event.resource == "pods":
            yield get_namespace(event.object), get_name(event.object)
        elif faults.is_fault_change(event):
            yield from ((get_namespace(pod), get_name(pod)) for pod in self._store.list("pods"))

    def reconcile(self, key: Key) -> float | None:
        pod = self._store.find("pods", *key)
        if pod is None or not pod["spec"].get("nodeName"):
            self._runs.pop(key, None)
            return None
        if get_phase(pod) in {"Succeeded", "Failed"} and not is_terminating(pod):
            return None
        if faults.is_node_down(self._store, pod["spec"]["nodeName"]):
            return None
        run = self._runs.get(key)
        if run is None or run.uid != pod["metadata"]["uid"]:
            run = self._runs[key] = self._admit_pod(pod)
        if is_terminating(pod):
            return self._stop_pod(key, pod, run)
        self._apply_image_changes(pod, run)
        unmounted = self._find_missing_volume(pod) if not any(container.run for container in run.containers) else None
        if unmounted is not None:
            self._events.with_host(pod["spec"]["nodeName"]).record(pod, "Warning", "FailedMount", unmounted)
        else:
            self._advance_containers(pod, run)
        self._write_status(pod, run)
        return self._delays.retry if unmounted is not None else self._compute_next_wait(run)

    # -- running -------------------------------------------------------------------------------------------------------

    def _admit_pod(self, pod: Json) -> PodRun:
        node = self._store.find("nodes", "", pod["spec"]["nodeName"])
        pod_network = (
            ip_network(node["spec"].get("podCIDR", "10.244.0.0/16"))
            if node is not None
            else ip_network("10.244.0.0/16")
        )
        self._addresses[str(pod_network)] += 1
        address = pod_network[2 + self._addresses[str(pod_network)] % (pod_network.num_addresses - 3)]
        ip = _get_host_ip(node) if pod["spec"].get("hostNetwork") else str(address)
        return PodRun(
            uid=pod["metadata"]["uid"],
            ip=ip,
            started=self._store.now,
            init=[
                self._create_container(pod, ip, spec, is_init=True) for spec in pod["spec"].get("initContainers") or ()
            ],
            main=[self._create_container(pod, ip, spec) for spec in pod["spec"]["containers"]],
        )

    def _create_container(
        self, pod: Json, ip: str, spec: Json, *, is_init: bool = False, restarts: int = 0
    ) -> SimulatedContainer:
        return SimulatedContainer(
            spec,
            pod,
            ip=ip,
            delays=self._delays,
            find_missing_config=partial(self._find_missing_config, get_namespace(pod)),
            is_present=partial(self._has_image, pod["spec"]["nodeName"]),
            is_pullable=self._is_pullable,
            is_init=is_init,
            restarts=restarts,
        )

    def _has_image(self, node: str, image: str) -> bool:
        return (node, image) in self._images and self._is_pullable(image)

    def _is_pullable(self, image: str) -> bool:
        return not faults.is_unpullable(self._store, image)

    def _apply_image_changes(self, pod: Json, run: PodRun) -> None:
        """Restart a container whose image was changed in place (``kubectl set image pod/…``)."""
        for specs, containers in (
            (pod["spec"].get("initContainers") or (), run.init),
            (pod["spec"]["containers"], run.main),
        ):
            for position, spec in enumerate(specs):
                if containers[position].image != spec["image"]:
                    is_init, restarts = containers[position].is_init, containers[position].restarts + 1
                    containers[position] = self._create_container(pod, run.ip, spec, is_init=is_init, restarts=restarts)
                    changed = f"Container {spec['name']} definition changed, will be restarted"
                    self._record_events(pod, containers[position], [ContainerEvent("Normal", "Killing", changed)])

    def _advance_containers(self, pod: Json, run: PodRun) -> None:
        now = self._store.now
        for position, simulated_container in enumerate(run.init):
            if all(earlier.lets_others_start for earlier in run.init[:position]):
                self._record_events(
                    pod, simulated_container, [*simulated_container.advance(now), *simulated_container.begin(now)]
                )
        if run.is_initialized:
            for simulated_container in run.main:
                self._record_events(
                    pod, simulated_container, [*simulated_container.advance(now), *simulated_container.begin(now)]
                )
        if all(simulated_container.is_finished for simulated_container in run.main):
            for simulated_container in run.init:
                simulated_container.stop(now)

    def _record_events(self, pod: Json, container: SimulatedContainer, notices: Sequence[ContainerEvent]) -> None:
        node = pod["spec"]["nodeName"]
        if container.run is not None:
            self._images.add((node, container.image))
        part = "initContainers" if container.is_init else "containers"
        for notice in notices:
            field = f"spec.{part}{{{container.name}}}"
            self._events.with_host(node).record(pod, notice.kind, notice.reason, notice.message, field=field)

    def _compute_next_wait(self, run: PodRun) -> float | None:
        now = self._store.now
        waits = [(container.due - now).total_seconds() for container in run.containers if container.due is not None]
        return max(0.0, min(waits)) if waits else None

    def _stop_pod(self, key: Key, pod: Json, run: PodRun) -> float | None:
        now = self._store.now
        if run.stopping is None:
            grace = pod["metadata"].get("deletionGracePeriodSeconds", 0)
            run.stopping = now + timedelta(seconds=min(self._delays.stop, grace))
            for container in run.containers:
                if container.stage is ContainerStage.RUNNING:
                    self._record_events(
                        pod, container, [ContainerEvent("Normal", "Killing", f"Stopping container {container.name}")]
                    )
        seconds_left = (run.stopping - now).total_seconds()
        if seconds_left > 0:
            return seconds_left
        if pod["metadata"].get("deletionGracePeriodSeconds") or not pod["metadata"].get("finalizers"):
            self._store.delete("pods", *key, uid=run.uid, grace=0)
        return None

    # -- what it needs -------------------------------------------------------------------------------------------------

    def _find_missing_config(self, namespace: str, spec: Json) -> str | None:
        """Return the kubelet's sentence for the first ConfigMap, Secret or key the container's env lacks."""
        for source in spec.get("envFrom") or ():
            for resource, kind, ref in _iter_references(source, "configMapRef", "secretRef"):
                if not ref.get("optional") and self._store.find(resource, namespace, ref["name"]) is None:
                    return f'{kind} "{ref["name"]}" not found'
        for variable in spec.get("env") or ():
            for resource, kind, ref in _iter_references(
                variable.get("valueFrom") or {}, "configMapKeyRef", "secretKeyRef"
            ):
                referenced = self._store.find(resource, namespace, ref["name"])
                if ref.get("optional"):
                    continue
                if referenced is None:
                    return f'{kind} "{ref["name"]}" not found'
                if ref["key"] not in {**(referenced.get("data") or {}), **(referenced.get("binaryData") or {})}:
                    name = "ConfigMap" if kind == "configmap" else "Secret"
                    return f"couldn't find key {ref['key']} in {name} {namespace}/{ref['name']}"
        return None

    def _find_missing_volume(self, pod: Json) -> str | None:
        """Return the kubelet's sentence for the first volume whose ConfigMap or Secret is missing."""
        namespace = get_namespace(pod)
        for volume in pod["spec"].get("volumes") or ():
            for resource, kind, ref in _iter_references(volume, "configMap", "secret"):
                name = ref.get("name") or ref.get("secretName", "")
                if not ref.get("optional") and self._store.find(resource, namespace, name) is None:
                    return f'MountVolume.SetUp failed for volume "{volume["name"]}" : {kind} "{name}" not found'
        return None

    # -- status --------------------------------------------------------------------------------------------------------

    def _write_status(self, pod: Json, run: PodRun) -> None:
        node = self._store.find("nodes", "", pod["spec"]["nodeName"])
        host = _get_host_ip(node)
        initializing = not run.is_initialized
        status: Json = {
            **pod.get("status", {}),
            "phase": self._compute_phase(run),
            "conditions": self._build_conditions(pod, run),
            **({"hostIP": host, "hostIPs": [{"ip": host}]} if host else {}),
            "startTime": format_time(run.started),
            "containerStatuses": [
                build_container_status(simulated_container, initializing=initializing)
                for simulated_container in run.main
            ],
        }
        if any(
            container.stage is not ContainerStage.WAITING and container.stage is not ContainerStage.PULLING
            for container in run.containers
        ):
            status |= {"podIP": run.ip, "podIPs": [{"ip": run.ip}]}
        if run.init:
            status["initContainerStatuses"] = [
                build_container_status(simulated_container, initializing=initializing)
                for simulated_container in run.init
            ]
        self._store.update("pods", {**pod, "status": status}, subresource="status")

    @staticmethod
    def _compute_phase(run: PodRun) -> str:
        if any(
            simulated_container.is_finished and not simulated_container.has_succeeded
            for simulated_container in run.init
        ):
            return "Failed"
        if all(simulated_container.is_finished for simulated_container in run.main):
            return (
                "Succeeded" if all(simulated_container.has_succeeded for simulated_container in run.main) else "Failed"
            )
        if run.is_initialized and all(simulated_container.run is not None for simulated_container in run.main):
            return "Running"
        return "Pending"

    def _build_conditions(self, pod: Json, run: PodRun) -> list[Json]:
        now = self._store.now
        incomplete = [
            simulated_container.name for simulated_container in run.init if not simulated_container.lets_others_start
        ]
        unready = [
            container.name
            for container in run.containers
            if (container.is_sidecar or not container.is_init) and not container.ready
        ]
        begun = any(container.run is not None for container in run.containers)
        conditions: Conditions = pod.get("status", {}).get("conditions") or ()
        conditions = set_condition_in_place(conditions, "PodReadyToStartContainers", _format_status(begun), now)
        conditions = set_condition_in_place(
            conditions,
            "Initialized",
            _format_status(not incomplete),
            now,
            reason="ContainersNotInitialized" if incomplete else "",
            message=f"containers with incomplete status: [{' '.join(incomplete)}]" if incomplete else "",
        )
        end_reason = {"Succeeded": "PodCompleted", "Failed": "PodFailed"}.get(self._compute_phase(run))
        message = f"containers with unready status: [{' '.join(unready)}]" if unready and end_reason is None else ""
        for kind in ("Ready", "ContainersReady"):
            reason = end_reason or "ContainersNotReady" if unready else ""
            conditions = set_condition_in_place(
                conditions, kind, _format_status(not unready), now, reason=reason, message=message
            )
        order = ("PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady", "PodScheduled")
        return sorted(
            conditions,
            key=lambda condition: order.index(condition["type"]) if condition["type"] in order else len(order),
        )


def _format_status(is_true: bool) -> str:
    return "True" if is_true else "False"


def _get_host_ip(node: Json | None) -> str:
    addresses = node.get("status", {}).get("addresses") or () if node is not None else ()
    return next((address["address"] for address in addresses if address["type"] == "InternalIP"), "")


def _iter_references(source: Json, config: str, secret: str) -> Iterable[tuple[str, str, Json]]:
    """Return (resource, the kubelet's word for it, the reference) of what a source names."""
    if source.get(config):
        yield "configmaps", "configmap", source[config]
    if source.get(secret):
        yield "secrets", "secret", source[secret]
