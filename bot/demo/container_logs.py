"""A pod's /log: which container, which run, which of its lines."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from bot.demo import faults
from bot.demo.objects import Json, get_name, parse_time
from bot.demo.request_info import ApiRequest
from bot.demo.sources import LogLineLike, LogSource
from bot.demo.status import ApiError, BadRequest
from bot.demo.store import ObjectStore

_POLL_SECONDS = 0.5  # seconds between two looks for new lines of a followed log


@dataclass(frozen=True, slots=True)
class LogOptions:
    """What of a log is asked for; times in the server's clock, ``limit`` in bytes."""

    container: str
    previous: bool
    follow: bool
    timestamps: bool
    tail: int | None
    since: datetime | None
    limit: int | None


def parse_log_request(store: ObjectStore, request: ApiRequest) -> tuple[Json, LogOptions]:
    """Return the pod and what is asked of its log.

    Raises NotFound, BadRequest in the kubelet's words, and ApiError when the pod's node does not answer.
    """
    pod = store.get("pods", request.namespace, request.name)
    container = _choose_container(pod, request.query.get("container", ""))
    previous = request.get_flag("previous")
    if not pod["spec"].get("nodeName"):
        raise BadRequest(f"pod {request.name} does not have a host assigned")
    if faults.is_node_down(store, pod["spec"]["nodeName"]):
        address = f"{pod.get('status', {}).get('hostIP', '')}:10250"
        path = f"https://{address}/containerLogs/{request.namespace}/{request.name}/{container}"
        raise ApiError(f'Get "{path}": dial tcp {address}: connect: no route to host')
    _check_run(pod, container, previous=previous)
    seconds, exact = request.get_int("sinceSeconds"), request.query.get("sinceTime")
    if seconds is not None and exact:
        raise BadRequest("at most one of `sinceTime` or `sinceSeconds` may be specified")
    if seconds is not None and seconds < 1:
        raise BadRequest(f"sinceSeconds: Invalid value: {seconds}: must be greater than 0")
    tail, limit = request.get_int("tailLines"), request.get_int("limitBytes")
    if tail is not None and tail < 0:
        raise BadRequest(f"tailLines: Invalid value: {tail}: must be greater than or equal to 0")
    if limit is not None and limit < 1:
        raise BadRequest(f"limitBytes: Invalid value: {limit}: must be greater than 0")
    try:
        since = parse_time(exact) if exact else None
    except ValueError:
        raise BadRequest(f'sinceTime: Invalid value: "{exact}": not an RFC 3339 time') from None
    if seconds is not None:
        since = store.now - timedelta(seconds=seconds)
    return pod, LogOptions(
        container, previous, request.get_flag("follow"), request.get_flag("timestamps"), tail, since, limit
    )


def _choose_container(pod: Json, requested_name: str) -> str:
    spec = pod["spec"]
    names = [container["name"] for container in spec.get("containers") or ()]
    others = [container["name"] for container in spec.get("initContainers") or ()]
    if requested_name:
        if requested_name not in (*names, *others):
            raise BadRequest(f"container {requested_name} is not valid for pod {get_name(pod)}")
        return requested_name
    if len(names) == 1:
        return str(names[0])
    names_text = f"[{' '.join(names)}]"
    inits = f" or one of the init containers: [{' '.join(others)}]" if others else ""
    raise BadRequest(f"a container name must be specified for pod {get_name(pod)}, choose one of: {names_text}{inits}")


_STARTING = {
    "ErrImagePull": "image can't be pulled",
    "ImagePullBackOff": "trying and failing to pull image",
}


def _check_run(pod: Json, container: str, *, previous: bool) -> None:
    """A container that has not run has no log (kubelet, validateContainerLogStatus)."""
    status = pod.get("status") or {}
    statuses = [*(status.get("containerStatuses") or ()), *(status.get("initContainerStatuses") or ())]
    container_status = next((entry for entry in statuses if entry["name"] == container), None)
    name = get_name(pod)
    if container_status is None:
        raise BadRequest(f'container "{container}" in pod "{name}" is not available')
    state, last = container_status.get("state") or {}, (container_status.get("lastState") or {}).get("terminated")
    if previous and last is None:
        raise BadRequest(f'previous terminated container "{container}" in pod "{name}" not found')
    if previous or "running" in state or "terminated" in state or last is not None:
        return
    reason = (state.get("waiting") or {}).get("reason") or "ContainerCreating"
    raise BadRequest(f'container "{container}" in pod "{name}" is waiting to start: {_STARTING.get(reason, reason)}')


def render_log(lines: Sequence[LogLineLike], options: LogOptions) -> bytes:
    """Return the lines that are asked for, cut at the limit as the kubelet cuts: in the middle of a line if need be."""
    chosen = [line for line in lines if options.since is None or line.at >= options.since]
    if options.tail is not None:
        chosen = chosen[len(chosen) - min(options.tail, len(chosen)) :]
    output = b"".join(_encode_lines(chosen, timestamps=options.timestamps))
    return output if options.limit is None else output[: options.limit]


def _encode_lines(lines: Sequence[LogLineLike], *, timestamps: bool) -> Iterator[bytes]:
    for line in lines:
        at = f"{line.at.astimezone(UTC):%Y-%m-%dT%H:%M:%S}.{line.at.microsecond:06d}000Z " if timestamps else ""
        yield f"{at}{line.text}\n".encode()


async def follow_log(store: ObjectStore, source: LogSource, pod: Json, options: LogOptions) -> AsyncIterator[bytes]:
    """Yield the log and then what comes, until the run has ended or the limit is reached."""
    namespace, name, uid = pod["metadata"]["namespace"], get_name(pod), pod["metadata"]["uid"]
    started = _identify_run(pod, options.container)
    lines = source.read_lines(pod, options.container, previous=options.previous)
    output = render_log(lines, options)
    yield output
    bytes_left = None if options.limit is None else options.limit - len(output)
    last_line_at = lines[-1].at if lines else None
    while not options.previous and (bytes_left is None or bytes_left > 0):
        await asyncio.sleep(_POLL_SECONDS)
        current = store.find("pods", namespace, name)
        if current is None or current["metadata"]["uid"] != uid or _identify_run(current, options.container) != started:
            return
        lines = source.read_lines(current, options.container, previous=False)
        fresh = [line for line in lines if last_line_at is None or line.at > last_line_at]
        if fresh:
            piece = b"".join(_encode_lines(fresh, timestamps=options.timestamps))
            piece = piece if bytes_left is None else piece[:bytes_left]
            yield piece
            bytes_left = None if bytes_left is None else bytes_left - len(piece)
            last_line_at = fresh[-1].at


def _identify_run(pod: Json, container: str) -> object:
    """Return what tells a container's runs apart; it changes when the run that is followed ends."""
    status = pod.get("status") or {}
    statuses = [*(status.get("containerStatuses") or ()), *(status.get("initContainerStatuses") or ())]
    container_status: Json = next((entry for entry in statuses if entry["name"] == container), {})
    return container_status.get("restartCount"), (container_status.get("state") or {}).get("running")
