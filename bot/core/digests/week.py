"""The weekly form of a digest: this week beside the one before, the noisiest workloads, and deploys that failed."""

from collections.abc import Iterator
from datetime import timedelta
from typing import Final
from zoneinfo import ZoneInfo

from bot.core.digests.report import DigestReport
from bot.core.digests.trends import SampleWindow, Trends, format_percent
from bot.core.health.problem import Severity
from bot.core.listing import pluralize
from bot.core.reply import Chart, Part, Table
from bot.core.samples import DAY, SAMPLE_INTERVAL, Counts, floor_to_hour
from bot.core.text.durations import format_rounded_duration

_WEEK: Final = timedelta(days=6, hours=12)  # the days on which clocks change are shorter
_MAX_NOISY: Final = 10


def is_weekly(report: DigestReport) -> bool:
    """Tell whether a report is about a week."""
    return report.now - report.since >= _WEEK


def compare_weeks(report: DigestReport) -> Iterator[str]:
    """Yield what this week was like, each with the week before."""
    if report.trends is None:
        return
    now, before = report.trends.now, report.trends.before
    if (ready := now.availability) is not None:
        previous = before and before.availability
        yield (
            f"{format_percent(ready)} of all replicas were ready on "
            f"average{_format_before(previous and format_percent(previous))}"
        )
    yield f"{pluralize(now.total.restarts, 'restart')}{_format_before(before and before.total.restarts)}"
    if now.total.oom_kills or (before and before.total.oom_kills):
        yield f"{now.total.oom_kills} of them for lack of memory{_format_before(before and before.total.oom_kills)}"
    yield (
        f"{pluralize(_count_unhealthy_objects(now), 'object')} had "
        f"problems{_format_before(before and _count_unhealthy_objects(before))}"
    )


def describe_failed_deploys(report: DigestReport) -> Iterator[str]:
    """Yield the apps whose deploys failed, the most first."""
    for app, deploys in sorted(report.deploys.items(), key=lambda entry: (-entry[1].failed, entry[0])):
        if deploys.failed:
            yield f"`{app}`: {deploys.failed} of {pluralize(deploys.total, 'deploy')}"


def render_weekly_metrics(report: DigestReport, zone: ZoneInfo) -> Iterator[Part]:
    """Yield the noisiest workloads as a table, and the restarts of each day as a chart."""
    if report.trends is None:
        return
    if noisy := _list_noisiest(report, report.trends.now):
        rows = tuple(
            (name, format_rounded_duration(unhealthy_time) if unhealthy_time else "", str(counts.restarts))
            for name, unhealthy_time, counts in noisy[:_MAX_NOISY]
        )
        yield Table(("Noisiest", "In trouble", "Restarts"), rows, len(noisy))
    if chart := _build_restart_chart(report, report.trends, zone):
        yield chart


def _format_before(value: object) -> str:
    return "" if value is None else f" (before: {value})"


def _list_noisiest(report: DigestReport, week: SampleWindow) -> list[tuple[str, timedelta, Counts]]:
    """Return what was in trouble or restarted, for how long and how often, the longest first.

    Of several problems of one object at a time the longest counts.
    """
    unhealthy_times = {name: timedelta() for name, counts in week.workloads.items() if counts.restarts}
    for problem in week.problems:
        if problem.severity > Severity.INFO:
            name = f"{problem.namespace}/{problem.label}"
            unhealthy_times[name] = max(unhealthy_times.get(name, timedelta()), problem.samples * SAMPLE_INTERVAL)
    noisy = [(name, lasted, week.workloads.get(name, Counts())) for name, lasted in unhealthy_times.items()]
    noisy.sort(key=lambda entry: (-entry[1], -entry[2].restarts, entry[0]))
    single_namespace = bool(report.place.namespace)
    return [(name.partition("/")[2] if single_namespace else name, lasted, counts) for name, lasted, counts in noisy]


def _count_unhealthy_objects(week: SampleWindow) -> int:
    return len({(problem.namespace, problem.label) for problem in week.problems if problem.severity > Severity.INFO})


def _build_restart_chart(report: DigestReport, trends: Trends, zone: ZoneInfo) -> Chart | None:
    """Return the restarts of each day beside those of the week before; None where there were none."""
    begin = floor_to_hour(report.since).astimezone(zone)
    weeks = (("This week", trends.now), ("Week before", trends.before))
    series = tuple((name, tuple(day.restarts for day in week.days)) for name, week in weeks if week)
    if not any(any(values) for _, values in series):
        return None
    return Chart("Restarts by day", tuple(f"{begin + day * DAY:%a}" for day in range(len(trends.now.days))), series)
