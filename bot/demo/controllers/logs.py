"""What containers write: lines that fit their image's behaviour and grow with time, the same at every reading."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import lru_cache
from hashlib import sha256

from bot.demo.controllers.behaviour import Behaviour, find_behaviour, parse_tag
from bot.demo.controllers.container import ContainerRun
from bot.demo.objects import Json, parse_time

MAX_LINES = 2000  # as a kubelet rotates logs, only the newest lines of a long run are there

_LINE_INTERVAL = 4.0  # seconds between two lines of a running container
_PATHS = ("/api/orders", "/api/cart", "/api/items/17", "/api/items", "/health", "/ready", "/metrics", "/api/session")


@dataclass(frozen=True, slots=True)
class LogLine:
    at: datetime
    text: str


class ContainerLogs:
    """The logs of a cluster's pods: all that is needed is in the pod's own status."""

    def __init__(self, clock: Callable[[], datetime]) -> None:
        self._clock = clock

    def read_lines(self, pod: Json, container: str, *, previous: bool) -> Sequence[LogLine]:
        """Return what the container's run, or the one before it, has written by now, oldest first."""
        spec = _find_by_name(_concat_lists(pod["spec"], "initContainers", "containers"), container)
        status = _find_by_name(
            _concat_lists(pod.get("status", {}), "initContainerStatuses", "containerStatuses"), container
        )
        run = _find_run(status, previous=previous)
        if run is None:
            return ()
        return _generate_lines(spec["name"], spec["image"], pod["metadata"]["uid"], run, self._clock())


def _concat_lists(holder: Json, first: str, second: str) -> list[Json]:
    return [*(holder.get(first) or ()), *(holder.get(second) or ())]


def _find_by_name(entries: Sequence[Json], name: str) -> Json:
    return next((entry for entry in entries if entry["name"] == name), {})


def _find_run(status: Json, *, previous: bool) -> ContainerRun | None:
    """Return the run that is asked for: a container that waits for its next one still shows the last."""
    state, count = status.get("state") or {}, status.get("restartCount", 0)
    last = (status.get("lastState") or {}).get("terminated")
    if "running" in state and not previous:
        return ContainerRun(count, parse_time(state["running"]["startedAt"]))
    terminated = last if previous or "terminated" not in state else state["terminated"]
    if terminated is None:
        return None
    number = count - 1 if previous and "waiting" not in state else count
    return ContainerRun(number, parse_time(terminated["startedAt"]), parse_time(terminated["finishedAt"]))


def _generate_lines(name: str, image: str, seed: str, run: ContainerRun, now: datetime) -> list[LogLine]:
    behaviour = find_behaviour(image)
    lines = [*_generate_startup_lines(name, image, behaviour, run)]
    if behaviour.termination is not None:
        return [*lines, *(_generate_crash_lines(behaviour, run) if run.finished is not None else ())]
    end = run.finished or now
    count = int((end - run.started).total_seconds() / _LINE_INTERVAL)
    lines += (
        _generate_request_line(behaviour, seed, run, number) for number in range(max(1, count - MAX_LINES), count + 1)
    )
    if run.finished is not None:
        lines.append(_format_line(run.finished, "INFO  [main] Done"))
    return [line for line in lines if line.at <= now][-MAX_LINES:]


def _generate_startup_lines(name: str, image: str, behaviour: Behaviour, run: ContainerRun) -> Iterator[LogLine]:
    texts = [
        f"INFO  [main] Starting {name} {parse_tag(image) or 'pinned by digest'} with PID 1",
        "INFO  [main] Loaded configuration from environment",
        "INFO  [main] Listening on port 8080",
    ]
    if behaviour.termination is not None:
        texts = texts[:2]
    if behaviour.slow:
        texts = [*texts[:2], "INFO  [main] Warming caches, this takes a while"]
    for number, text in enumerate(texts):
        yield _format_line(run.started + timedelta(milliseconds=5 + 140 * number), text)


@lru_cache(maxsize=4 * MAX_LINES)  # a follow reads nearly the same lines again and again
def _generate_request_line(behaviour: Behaviour, seed: str, run: ContainerRun, number: int) -> LogLine:
    digest = sha256(f"{seed}/{run.number}/{number}".encode()).digest()
    at = run.started + timedelta(seconds=number * _LINE_INTERVAL, milliseconds=-int.from_bytes(digest[:2], "big") % 900)
    if not behaviour.passes_probe:
        text = "WARN  [http-1] GET /ready 503 waiting for dependency: inventory not reachable"
    elif digest[2] < 6:
        text = f"WARN  [http-{digest[3] % 8 + 1}] slow query, {700 + digest[4] * 4} ms"
    else:
        path = _PATHS[digest[5] % len(_PATHS)]
        text = f"INFO  [http-{digest[3] % 8 + 1}] GET {path} 200 {2 + digest[4] % 60} ms"
    return _format_line(at, text)


def _generate_crash_lines(behaviour: Behaviour, run: ContainerRun) -> Iterator[LogLine]:
    if behaviour.termination is not None and behaviour.termination.reason == "OOMKilled":
        texts = [  # a killed process logs nothing more
            "WARN  [gc] heap at 94 % after full collection",
            "WARN  [gc] heap at 99 % after full collection",
        ]
    else:
        texts = [
            "ERROR [main] Application failed to start",
            "java.lang.IllegalStateException: Failed to connect to db.example.com:5432: connection refused",
            "    at com.example.store.Database.connect(Database.java:87)",
            "    at com.example.store.Database.<init>(Database.java:41)",
            "    at com.example.Application.main(Application.java:23)",
            "Caused by: java.net.ConnectException: Connection refused",
            "    ... 3 more",
        ]
    # Status times are whole seconds, but the last lines must still come after the first.
    end = max(run.finished or run.started, run.started + timedelta(milliseconds=700))
    for number, text in enumerate(texts):
        at = end - timedelta(milliseconds=8 * (len(texts) - number))
        yield _format_line(at, text) if text.startswith(("ERROR", "WARN")) else LogLine(at, text)


def _format_line(at: datetime, text: str) -> LogLine:
    return LogLine(at, f"{at:%Y-%m-%d %H:%M:%S}.{at.microsecond // 1000:03d} {text}")
