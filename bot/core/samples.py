"""Samples of clusters: small values taken every few minutes and added up by the hour, and the store that keeps them."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from types import MappingProxyType
from typing import Final, Protocol

from bot.core.json_values import ADDED, stored_as

SAMPLE_INTERVAL: Final = timedelta(minutes=5)
HOUR: Final = timedelta(hours=1)
DAY: Final = timedelta(days=1)
SAMPLE_RETENTION: Final = timedelta(days=15)
"""Two weeks, the newer to be compared with the older, and a day."""


@dataclass(frozen=True, slots=True)
class Counts:
    """Totals over samples: replicas wanted and ready, container restarts, and OOM kills.

    The cluster reports only the last termination between two samples, so `oom_kills` is a lower bound.
    """

    desired: int = field(default=0, metadata=stored_as("wanted"))
    ready: int = 0
    restarts: int = 0
    oom_kills: int = field(default=0, metadata=stored_as("killed"))

    def __add__(self, other: "Counts") -> "Counts":
        return Counts(
            self.desired + other.desired,
            self.ready + other.ready,
            self.restarts + other.restarts,
            self.oom_kills + other.oom_kills,
        )


@dataclass(frozen=True, slots=True)
class SampledProblem:
    """A problem that samples found: of what (`deploy/web`, in a namespace or in none), how bad, when, and how often."""

    namespace: str
    label: str
    rule: str
    title: str
    severity: int
    first: datetime
    last: datetime
    samples: int = 1


@dataclass(frozen=True, slots=True)
class Points:
    """One category of a score: the points that `passed` of those `possible`, and how many `checks` gave them."""

    passed: int
    possible: int
    dangers: int
    checks: int


@dataclass(frozen=True, slots=True)
class Score:
    """What `check` says of a namespace, or of an `app` in it. `fixable` count, by check, the workloads with a fix."""

    namespace: str
    app: str
    points: tuple[Points, ...]
    fixable: tuple[tuple[str, int], ...] = field(default=(), metadata=stored_as("wins"))


@dataclass(frozen=True, slots=True)
class SampledHour:
    """The samples of one cluster in one hour.

    `namespaces` count all workloads, `workloads` (`shop/deploy/web`) only those that missed replicas or restarted.
    The next sample compares with what only the newest hour has: the restart counters of containers, and by the uids of
    workloads the revisions that ran well (`healthy_revisions`) when the newest sample was taken (`at`).

    `scores` are taken once an hour. The newest hour has all; an earlier one keeps those that changed after it.
    """

    cluster: str
    hour: datetime
    at: datetime
    samples: int = 0
    namespaces: Mapping[str, Counts] = field(default_factory=lambda: MappingProxyType({}))
    workloads: Mapping[str, Counts] = field(default_factory=lambda: MappingProxyType({}))
    problems: tuple[SampledProblem, ...] = ()
    restarts: Mapping[str, int] = field(default_factory=lambda: MappingProxyType({}))
    healthy_revisions: Mapping[str, str] = field(
        default_factory=lambda: MappingProxyType({}), metadata=stored_as("well")
    )
    scores: tuple[Score, ...] = field(default=(), metadata=ADDED)


class SamplesReader(Protocol):
    """The samples, for digests. Raises StoreUnavailable."""

    async def list_hours(self, cluster: str, since: datetime) -> tuple[SampledHour, ...]:
        """Return the hours of a cluster from this one on, oldest first."""
        ...


class SampleStore(SamplesReader, Protocol):
    """Every method is one transaction, and raises StoreUnavailable."""

    async def save_hour(self, hour: SampledHour) -> None:
        """Store an hour's samples, replacing the earlier version."""
        ...


class _NoSamples(SamplesReader):
    async def list_hours(self, cluster: str, since: datetime) -> tuple[SampledHour, ...]:
        return ()


NO_SAMPLES: Final[SamplesReader] = _NoSamples()
"""Stands where nobody takes samples: in the console on a cluster."""


def floor_to_hour(moment: datetime) -> datetime:
    """Return the beginning of the hour that a moment is in."""
    return moment.replace(minute=0, second=0, microsecond=0)
