"""The API server's sources for container logs and resource usage."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime
from typing import Protocol

from bot.demo.objects import Json


class LogLineLike(Protocol):
    """One line of a container's log."""

    @property
    def at(self) -> datetime: ...
    @property
    def text(self) -> str: ...


class LogSource(Protocol):
    def read_lines(self, pod: Json, container: str, *, previous: bool) -> Sequence[LogLineLike]:
        """Return all that the container's run (or the one before it) has written by now, oldest first.

        The server has checked that there is such a run, and cuts the lines to what was asked for.
        """
        ...


class UsageLike(Protocol):
    """CPU in thousandths of a core, memory in bytes."""

    @property
    def cpu(self) -> int: ...
    @property
    def memory(self) -> int: ...


class MetricsSource(Protocol):
    def measure_pod(self, pod: Json) -> Mapping[str, UsageLike]:
        """Return the usage by container name; empty when nothing of the pod runs."""
        ...

    def measure_node(self, node: Json) -> UsageLike: ...
