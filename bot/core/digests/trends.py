"""Compare a stretch of time with the one before it, from the samples of both."""

from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from fractions import Fraction
from typing import Final

from bot.core.samples import DAY, SAMPLE_INTERVAL, Counts, SampledHour, SampledProblem, floor_to_hour

_MIN_COVERAGE: Final = Fraction(1, 2)  # of the samples of both stretches; with fewer, a difference may be chance
_MIN_RESTART_RISE: Final = Fraction(1, 5)
_MIN_RESTARTS: Final = 3
_MIN_AVAILABILITY_DROP: Final = Fraction(1, 200)


@dataclass(frozen=True, slots=True)
class SampleWindow:
    """The samples of some hours. `coverage` is the part of the time that they cover, `days` their sums by day."""

    coverage: Fraction
    total: Counts
    workloads: Mapping[str, Counts]
    problems: tuple[SampledProblem, ...]
    days: tuple[Counts, ...]

    @property
    def availability(self) -> Fraction | None:
        """Return the part of all wanted replicas that was ready; None where none was wanted."""
        return Fraction(self.total.ready, self.total.desired) if self.total.desired else None


@dataclass(frozen=True, slots=True)
class RestartRise:
    """A workload (`deploy/web` in a namespace) that restarted more often than in the stretch before."""

    namespace: str
    label: str
    counts: Counts
    before: int


@dataclass(frozen=True, slots=True)
class Trends:
    """What samples say. `before` is None while there is not enough history to compare with."""

    now: SampleWindow
    before: SampleWindow | None
    restarts: tuple[RestartRise, ...] = ()

    @property
    def availability_drop(self) -> tuple[Fraction, Fraction] | None:
        """Return the availability and that of before, where it fell so far that it matters."""
        now, before = self.now.availability, self.before and self.before.availability
        return (now, before) if now is not None and before and before - now >= _MIN_AVAILABILITY_DROP else None


def compute_trends(
    hours: Sequence[SampledHour], since: datetime, now: datetime, is_included: Callable[[str, str], bool]
) -> Trends | None:
    """Return what the hours say of the time since then; None where there is no sample of it.

    `is_included` tells whether an object of a namespace (`deploy/web`) is asked about, "" for all of the namespace.
    """
    begin = floor_to_hour(since)
    window = _build_window(hours, begin, now, is_included)
    if window is None:
        return None
    before = _build_window(hours, floor_to_hour(begin - (now - begin)), begin, is_included)
    if before is None or min(before.coverage, window.coverage) < _MIN_COVERAGE:
        return Trends(window, None)
    return Trends(window, before, tuple(_find_restart_rises(window, before)))


def _build_window(
    hours: Iterable[SampledHour], begin: datetime, end: datetime, is_included: Callable[[str, str], bool]
) -> SampleWindow | None:
    window_hours = [hour for hour in hours if begin <= hour.hour < end]
    samples = sum(hour.samples for hour in window_hours)
    if not samples:
        return None
    total = Counts()
    days = [Counts()] * max((end - begin) // DAY, 1)
    workloads: dict[str, Counts] = {}
    problems: dict[tuple[str, str, str], SampledProblem] = {}
    for hour in window_hours:
        for namespace, counts in hour.namespaces.items():
            if is_included(namespace, ""):
                total += counts
                day = min((hour.hour - begin) // DAY, len(days) - 1)
                days[day] += counts
        for name, counts in hour.workloads.items():
            namespace, _, label = name.partition("/")
            if is_included(namespace, label):
                workloads[name] = workloads.get(name, Counts()) + counts
        for problem in hour.problems:
            if is_included(problem.namespace, problem.label):
                key = (problem.namespace, problem.label, problem.rule)
                problems[key] = merge_sampled_problems(problems[key], problem) if key in problems else problem
    expected = (end - begin) / SAMPLE_INTERVAL
    coverage = min(Fraction(samples) / Fraction(expected), Fraction(1))
    return SampleWindow(coverage, total, workloads, tuple(problems.values()), tuple(days))


def merge_sampled_problems(earlier: SampledProblem, later: SampledProblem) -> SampledProblem:
    """Merge two sightings of the same problem."""
    return replace(
        later,
        severity=max(earlier.severity, later.severity),
        first=earlier.first,
        samples=earlier.samples + later.samples,
    )


def _find_restart_rises(now: SampleWindow, before: SampleWindow) -> Iterator[RestartRise]:
    """Yield the workloads whose restarts rose by enough to matter, the most first."""
    rising = Counter({name: counts.restarts for name, counts in now.workloads.items()})
    for name, restarts in rising.most_common():
        earlier = before.workloads.get(name, Counts()).restarts
        if restarts >= _MIN_RESTARTS and restarts - earlier >= max(Fraction(1), _MIN_RESTART_RISE * earlier):
            namespace, _, label = name.partition("/")
            yield RestartRise(namespace, label, now.workloads[name], earlier)


def format_percent(part: Fraction) -> str:
    """Return a percentage, rounded down so that only all is 100 %."""
    tenths = int(part * 1000)
    return f"{tenths // 10} %" if tenths % 10 == 0 else f"{tenths // 10}.{tenths % 10} %"
