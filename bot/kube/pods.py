"""Pods and their logs."""

from collections.abc import Callable, Mapping
from datetime import datetime
from functools import lru_cache, partial
from sys import intern
from typing import Final

import msgspec

from bot.core.diagnosis.faults import trim_message
from bot.core.errors import Invalid, NotFound, Refused, SteersmanError
from bot.core.masking import redact
from bot.core.objects.log_lines import keep_newest_lines
from bot.core.objects.quantity import parse_quantity
from bot.core.objects.revisions import TEMPLATE_HASH
from bot.core.pod import (
    IGNORE_ANNOTATION,
    ContainerState,
    LogRequest,
    OwnerReference,
    Pod,
    Terminated,
    Waiting,
    share_labels,
)
from bot.core.text.sanitize import sanitize
from bot.kube.meta import DEFAULT_CONTAINER, Meta
from bot.kube.namespaces import fetch_all_namespaces
from bot.kube.read_client import ReadClient
from bot.kube.request import ResourceAddress

# The kubelet cuts a log after its first `limitBytes`, so of long lines it would send the oldest. An answer of that size
# was cut: fewer lines are asked for then.
_MAX_LOG_BYTES: Final = 1024 * 1024
_TAIL_DIVISOR: Final = 4
_share_reference: Final = lru_cache(maxsize=1024)(OwnerReference)


class _Waiting(msgspec.Struct, gc=False):
    reason: str = ""
    message: str = ""


class _Terminated(msgspec.Struct, rename="camel", gc=False):
    reason: str = ""
    exit_code: int = 0
    message: str = ""
    started_at: datetime | None = None
    finished_at: datetime | None = None


class _Running(msgspec.Struct, rename="camel", gc=False):
    started_at: datetime | None = None


class _State(msgspec.Struct, gc=False):
    running: _Running | None = None
    waiting: _Waiting | None = None
    terminated: _Terminated | None = None


class ContainerStatus(msgspec.Struct, rename="camel", gc=False):
    name: str = ""
    ready: bool = False
    started: bool | None = None
    restart_count: int = 0
    image_id: str = msgspec.field(default="", name="imageID")
    state: _State = msgspec.field(default_factory=_State)
    last_state: _State = msgspec.field(default_factory=_State)


class _Named(msgspec.Struct, gc=False):
    name: str = ""


class _Amounts(msgspec.Struct, gc=False):
    cpu: str | float = ""
    memory: str | int = ""


class _Resources(msgspec.Struct, gc=False):
    limits: _Amounts | None = None
    requests: _Amounts | None = None


class _Probe(msgspec.Struct, rename="camel", gc=False):
    initial_delay_seconds: int = 0
    period_seconds: int = 10
    failure_threshold: int = 3

    @property
    def allowed_seconds(self) -> int:
        return self.initial_delay_seconds + self.period_seconds * self.failure_threshold


class _Container(msgspec.Struct, rename="camel", gc=False):
    name: str = ""
    image: str = ""
    restart_policy: str = ""
    volume_mounts: list[_Named] | None = None
    resources: _Resources | None = None
    startup_probe: _Probe | None = None


class _ImageSource(msgspec.Struct, gc=False):
    reference: str = ""


class _ClaimSource(msgspec.Struct, rename="camel", gc=False):
    claim_name: str = ""


class _Volume(msgspec.Struct, rename="camel", gc=False):
    name: str = ""
    persistent_volume_claim: _ClaimSource | None = None
    image: _ImageSource | None = None


class _Spec(msgspec.Struct, rename="camel", gc=False):
    node_name: str = ""
    restart_policy: str = ""
    priority: int = 0
    containers: list[_Container] | None = None
    init_containers: list[_Container] | None = None
    volumes: list[_Volume] | None = None
    scheduling_gates: list[_Named] | None = None


class Condition(msgspec.Struct, rename="camel", gc=False):
    type: str = ""
    status: str = ""
    reason: str = ""
    message: str = ""
    last_transition_time: datetime | None = None


class PodStatus(msgspec.Struct, rename="camel", gc=False):
    phase: str = ""
    reason: str = ""
    message: str = ""
    conditions: list[Condition] | None = None
    container_statuses: list[ContainerStatus] | None = None
    init_container_statuses: list[ContainerStatus] | None = None


class RawPod(msgspec.Struct, gc=False):
    """The fields of a pod's JSON that `decode_pod` reads."""

    metadata: Meta
    spec: _Spec = msgspec.field(default_factory=_Spec)
    status: PodStatus = msgspec.field(default_factory=PodStatus)


class ClusterPods:
    """`bot.core.cluster.Pods` on a cluster."""

    def __init__(self, client: ReadClient) -> None:
        self._client = client

    async def list(self, namespace: str, selector: str = "") -> tuple[Pod, ...]:
        if not namespace:
            raise ValueError("pods are listed in one namespace: without one, it would be all of them")
        query = (("labelSelector", selector),) if selector else ()
        return tuple(
            await self._client.map_items(ResourceAddress("v1", "pods", namespace), RawPod, decode_pod, query=query)
        )

    async def list_compact(self, namespace: str | None) -> tuple[Pod, ...]:
        async def list_in(namespace: str) -> tuple[Pod, ...]:
            address = ResourceAddress("v1", "pods", namespace)
            return tuple(await self._client.map_items(address, RawPod, partial(decode_pod, compact=True)))

        if namespace:
            return await list_in(namespace)
        return tuple(await fetch_all_namespaces(self._client, "pods", list_in, lambda pod: pod.namespace))

    async def get(self, namespace: str, name: str) -> Pod:
        return decode_pod(
            await self._client.read(ResourceAddress("v1", "pods", namespace).build_request("get", name), RawPod)
        )

    async def read_logs(self, namespace: str, request: LogRequest) -> str:
        """Return the newest lines, at most `limit` characters of them, as plain text.

        Raises NotFound for a container or a previous run that is not there, Refused where it has not started yet.
        """
        lines = request.tail
        while len(body := await self._fetch_log(namespace, request, lines)) >= _MAX_LOG_BYTES and lines > 1:
            lines = max(lines // _TAIL_DIVISOR, 1)
        return keep_newest_lines(sanitize(body.decode(errors="replace")), request.limit)

    async def _fetch_log(self, namespace: str, request: LogRequest, lines: int) -> bytes:
        query = [("container", request.container), ("tailLines", str(lines)), ("limitBytes", str(_MAX_LOG_BYTES))]
        if request.previous:
            query.append(("previous", "true"))
        if request.since is not None:
            query.append(("sinceSeconds", str(request.since)))
        if request.timestamps:
            query.append(("timestamps", "true"))
        api_request = ResourceAddress("v1", "pods", namespace).build_request(
            "get", request.pod, "log", query=query, accept="*/*"
        )
        try:
            return await self._client.read_bytes(api_request)
        except Invalid as error:
            raise _translate_log_error(error, request) from error


def _translate_log_error(error: Invalid, request: LogRequest) -> SteersmanError:
    """Tell apart what the API server calls a bad request (kubelet, `validateContainerLogStatus`)."""
    message = error.message
    if "previous terminated container" in message:
        return NotFound(f"The container {request.container} of {request.pod} has no previous run.")
    if "is not valid for pod" in message:
        return NotFound(f"The pod {request.pod} has no container {request.container}.")
    if message.endswith("is terminated"):
        return NotFound(f"The log of {request.container} in {request.pod} is gone: its node no longer has it.")
    if "is waiting to start" in message or "is not available" in message:
        reason = message.rpartition("is waiting to start")[2].lstrip(": ")
        return Refused(
            f"The container {request.container} of {request.pod} has not started yet"
            + (f": {reason}." if reason else ".")
        )
    return error


def decode_pod(raw: RawPod, *, compact: bool = False) -> Pod:
    """Return a pod as a value. A `compact` one takes about a kilobyte; strings that many pods have are shared."""
    meta, spec, status = raw.metadata, raw.spec, raw.status
    clean_message = _shorten_and_redact if compact else redact
    conditions = {condition.type: condition for condition in status.conditions or []}
    ready, scheduled, disruption = (
        conditions.get(name) or Condition() for name in ("Ready", "PodScheduled", "DisruptionTarget")
    )
    volumes = spec.volumes or []
    images = {volume.name: volume.image.reference for volume in volumes if volume.image}
    claims = (volume.persistent_volume_claim for volume in volumes)
    sidecars = (container for container in spec.init_containers or [] if container.restart_policy == "Always")
    resources = (container.resources for container in (*(spec.containers or []), *sidecars))
    requests = [amounts.requests for amounts in resources if amounts and amounts.requests]
    controller = _find_controller(meta)
    app_kind, app = _find_app(controller, meta)
    return Pod(
        name=meta.name,
        namespace=intern(meta.namespace),
        uid=meta.uid,
        created=meta.created,
        phase=intern(status.phase),
        node=intern(spec.node_name),
        owner=intern(meta.controller.name) if meta.controller else "",
        labels=share_labels(meta.labels or {}),
        containers=(
            *_build_container_states(spec.containers, status.container_statuses, images, clean_message, init=False),
            *_build_container_states(
                spec.init_containers, status.init_container_statuses, images, clean_message, init=True
            ),
        ),
        ready=ready.status == "True",
        deleting=meta.deletion_timestamp is not None,
        unschedulable=_get_unmet_message(scheduled, clean_message, "Unschedulable", "SchedulerError"),
        reason=intern(status.reason),
        message=clean_message(status.message),
        scheduling_gates=tuple(gate.name for gate in spec.scheduling_gates or []),
        readiness_gates=_get_unmet_message(ready, clean_message, "ReadinessGatesNotReady"),
        default_container=intern((meta.annotations or {}).get(DEFAULT_CONTAINER, "")),
        app_kind=intern(app_kind),
        app=intern(app),
        scheduled_at=scheduled.last_transition_time,
        ready_changed_at=ready.last_transition_time,
        deletion_deadline=meta.deletion_timestamp,
        disruption_reason=intern(disruption.reason) if disruption.status == "True" else "",
        claims=tuple(intern(claim.claim_name) for claim in claims if claim and claim.claim_name),
        controller=controller,
        is_run=spec.restart_policy in ("Never", "OnFailure") or app_kind == "Job",
        priority=spec.priority,
        cpu_request=sum(_parse_amount(request.cpu, 1000) for request in requests),
        memory_request=sum(_parse_amount(request.memory, 1) for request in requests),
        ignores=intern((meta.annotations or {}).get(IGNORE_ANNOTATION, "")),
    )


@lru_cache(maxsize=256)
def _parse_amount(quantity: str | float, scale: int) -> int:
    try:
        return int(parse_quantity(str(quantity)) * scale)
    except ValueError:
        return 0


def _shorten_and_redact(message: str) -> str:
    return redact(trim_message(message)) if message else ""


def _find_controller(meta: Meta) -> OwnerReference | None:
    """Not all operators mark their object as the controller."""
    owner = meta.controller or next(iter(meta.owner_references or ()), None)
    return _share_reference(owner.api_version, owner.kind, owner.name) if owner else None


def _find_app(owner: OwnerReference | None, meta: Meta) -> tuple[str, str]:
    """Return the kind and name of the controller, or of the Deployment behind a ReplicaSet named after it.

    A mirror pod of a static pod is controlled by its Node, which says nothing about whose it is.
    """
    if owner is None or owner.kind == "Node":
        return "", ""
    template_hash = (meta.labels or {}).get(TEMPLATE_HASH)
    if owner.kind == "ReplicaSet" and template_hash and owner.name.endswith(f"-{template_hash}"):
        return "Deployment", owner.name.removesuffix(f"-{template_hash}")
    return owner.unique_kind, owner.name


def _get_unmet_message(condition: Condition, clean_message: Callable[[str], str], *reasons: str) -> str:
    """Return the message of a condition that is not met for one of these reasons; else ""."""
    if condition.status != "False" or condition.reason not in reasons:
        return ""
    return intern(clean_message(condition.message) or condition.reason)


def _build_container_states(
    containers: list[_Container] | None,
    statuses: list[ContainerStatus] | None,
    images: Mapping[str, str],
    clean_message: Callable[[str], str],
    *,
    init: bool,
) -> tuple[ContainerState, ...]:
    """Return one state per container, also for those that the kubelet has not reported on yet."""
    status_by_name = {status.name: status for status in statuses or []}
    states = []
    for container in containers or []:
        status = status_by_name.get(container.name) or ContainerStatus()
        waiting, terminated = status.state.waiting, status.state.terminated
        limits = container.resources.limits if container.resources else None
        states.append(
            ContainerState(
                name=intern(container.name),
                image=intern(container.image),
                ready=status.ready,
                restarts=status.restart_count,
                waiting=Waiting(intern(waiting.reason), clean_message(waiting.message.strip())) if waiting else None,
                terminated=_convert_terminated(terminated, clean_message),
                last_termination=_convert_terminated(status.last_state.terminated, clean_message),
                init=init,
                image_id=intern(status.image_id),
                running_since=status.state.running.started_at if status.state.running else None,
                sidecar=init and container.restart_policy == "Always",
                started=status.started is True,
                volumes=tuple(images[mount.name] for mount in container.volume_mounts or [] if mount.name in images),
                memory_limit=intern(str(limits.memory)) if limits else "",
                startup_seconds=container.startup_probe.allowed_seconds if container.startup_probe else 0,
            )
        )
    return tuple(states)


def _convert_terminated(state: _Terminated | None, clean_message: Callable[[str], str]) -> Terminated | None:
    if state is None:
        return None
    return Terminated(
        intern(state.reason), state.exit_code, clean_message(state.message), state.finished_at, state.started_at
    )
