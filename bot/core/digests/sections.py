"""What a digest tells of one place: the state in words, its sections, what was not looked at, and the next steps."""

import math
import re
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from fractions import Fraction
from itertools import filterfalse
from typing import Final
from zoneinfo import ZoneInfo

from bot.core.alerts.settings import IncidentView
from bot.core.args import AppRef
from bot.core.digests.practices import build_check_button, describe_practices
from bot.core.digests.report import DigestReport, PlaceHealth, ReportedChange
from bot.core.digests.scope import DigestScope
from bot.core.digests.trends import RestartRise, Trends, format_percent
from bot.core.digests.week import compare_weeks, describe_failed_deploys, is_weekly, render_weekly_metrics
from bot.core.health.assess import Assessment
from bot.core.health.grouping import ProblemGroup, group_problems
from bot.core.health.problem import Problem, Rule, Severity
from bot.core.listing import pluralize
from bot.core.lock_messages import format_lock_place
from bot.core.locks import describe_lock
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place
from bot.core.reply import Button, Note, Part, Tone
from bot.core.samples import HOUR, SAMPLE_INTERVAL, SampledProblem
from bot.core.text.durations import format_age, format_rounded_duration

_MAX_STEPS: Final = 3
_WEEKDAY_RANGE: Final = timedelta(days=6)  # beyond this, a weekday's name is ambiguous
_MANY_ALERTS: Final = 20  # messages a day
_MIN_COVERAGE: Final = Fraction(9, 10)
_DURATION: Final = re.compile(r"\b\d+ (?:s|min|h|d|y)\b")
_AT_MAXIMUM: Final = Rule.AUTOSCALER_AT_MAXIMUM
_LAST_PERSISTENT_RANK: Final = Rule.CRASH_LOOP.rank  # causes up to this one do not go away by waiting


@dataclass(frozen=True, slots=True)
class Section:
    """Lines under a title. `lines` are short, `details` say the same in full, or more.

    `topics` has, for each line that need not be repeated daily, what it says apart from times; "" for other lines.
    """

    title: str
    lines: Sequence[str]
    details: Sequence[str] = ()
    topics: Sequence[str] = ()


@dataclass(frozen=True, slots=True)
class PlaceSummary:
    """What there is to tell of one place, or of an app there. Sections without lines are left out.

    `changed` stands apart: a day with nothing but changes is a green one. `since` says from when on, and `history` that
    there was nothing to compare with. `line` shows it again, and `metrics` are those of a week.
    `practices` has the score as its title, and the cheapest wins; a green day tells them only if the score moved.
    `unchanged` is what the last digest said already: it stands in the details alone.
    """

    place: Place
    app: AppRef | None
    tone: Tone
    headline: str
    notes: tuple[Note, ...]
    sections: tuple[Section, ...] = ()
    changed: Section = Section("Changed", ())
    since: str = ""
    history: str = ""
    buttons: tuple[Button, ...] = ()
    metrics: tuple[Part, ...] = ()
    practices: Section = Section("", ())
    score_moved: bool = False
    unchanged: tuple[Section, ...] = ()

    @property
    def visible_sections(self) -> tuple[Section, ...]:
        """All sections that have lines."""
        practices = (self.practices,) if self.sections or self.score_moved else ()
        return tuple(section for section in (*self.sections, self.changed, *practices) if section.lines)

    @property
    def line(self) -> str:
        """The line that shows this place alone."""
        return DigestScope((self.place,), self.app).line


def summarize_report(report: DigestReport, zone: ZoneInfo, hint: str = "", *, whole: bool = True) -> PlaceSummary:
    """Put a report into words. `hint` says how the bot gets the rights that it misses.

    It is not of the `whole` place if the reader's roles cover only some namespaces.
    """
    if report.health is None:
        headline = f"I could not read {report.place.cluster}, so I do not know how it is."
        reason = f"{report.read_error} {hint}".strip() if report.denied else report.read_error
        return PlaceSummary(report.place, report.app, Tone.BAD, headline, (Note(reason, Tone.WARN),))
    health = replace(report.health, assessment=_count_alerted_problems(report.health.assessment, report.alerts))
    groups = group_problems(health.assessment)
    upcoming = [group for group in groups if _is_upcoming(group)]
    broken = [group for group in groups if not _is_upcoming(group)]
    new_problems = list(find_new_problems(health.assessment, groups))
    notes = tuple(_describe_gaps(report, health, hint))
    tone, headline = _describe_state(report, health, broken, len(new_problems), upcoming, complete=whole and not notes)
    weekly = is_weekly(report)
    history_lines = (
        {"Week over week": compare_weeks(report), "Failed deploys": describe_failed_deploys(report)}
        if weekly
        else {"Got worse": _describe_regressions(report), "Recovered": _describe_recoveries(report, groups, zone)}
    )
    sections = (
        Section("Broken now", *_describe_problems(report, broken)),
        Section("Just began", [_describe_new_problem(report, problem) for problem in new_problems]),
        *(Section(title, list(lines)) for title, lines in history_lines.items()),
        _build_upcoming_section(report, upcoming, groups),
        _build_ignored_section(report, health, zone),
        Section("Alerts", list(_describe_alerts(report, zone))),
        Section("Waiting", [f"{action.summary}, asked for by @{action.actor.name}" for action in report.waiting]),
        Section(
            "Locked",
            [describe_lock(lock if lock.week else replace(lock, zone=zone.key), report.now) for lock in report.locks],
        ),
    )
    practices_title, practices_lines = describe_practices(report)
    return PlaceSummary(
        report.place,
        report.app,
        tone,
        headline,
        (*notes, *_describe_alert_volume(report, zone)),
        tuple(section for section in sections if section.lines),
        Section("Changed", [_describe_change(change, report, zone) for change in reversed(report.changes)]),
        _format_period_start(report, zone),
        "" if report.trends and report.trends.before else "There is not enough history yet to compare with.",
        _build_buttons(report, broken or upcoming),
        tuple(render_weekly_metrics(report, zone)) if weekly else (),
        Section(practices_title, practices_lines, topics=practices_lines),
        bool(report.score_trend and report.score_trend.rise),
    )


def _count_alerted_problems(assessment: Assessment, alerts: Iterable[IncidentView]) -> Assessment:
    """Let a problem count at once if its object has an open alert: new pods begin their hold times anew."""
    alerted = {
        (subject.place, subject.label)
        for view in alerts
        if not view.incident.healthy_since
        for subject in (view.incident.subject, *view.incident.affects)
    }

    def is_alerted(problem: Problem) -> bool:
        return problem.severity > Severity.INFO and (problem.subject.place, problem.subject.label) in alerted

    problems = (*assessment.problems, *filter(is_alerted, assessment.pending))
    return replace(assessment, problems=problems, pending=tuple(filterfalse(is_alerted, assessment.pending)))


def _build_upcoming_section(
    report: DigestReport, upcoming: Sequence[ProblemGroup], groups: Sequence[ProblemGroup]
) -> Section:
    """A warning, such as a certificate in its last days, has no topic: it is repeated until it is fixed."""
    lines, details = _describe_problems(report, upcoming)
    autoscaler_lines = list(_describe_maxed_autoscalers(report, groups))
    topics = [
        f"{line} {[problem.rule.value for problem in group.problems]}" if group.severity is Severity.INFO else ""
        for group, line in zip(upcoming, lines, strict=True)
    ]
    return Section(
        "Coming up",
        lines + autoscaler_lines,
        details and details + autoscaler_lines,
        [_DURATION.sub("", topic) for topic in (*topics, *autoscaler_lines)],
    )


def _build_ignored_section(report: DigestReport, health: PlaceHealth, zone: ZoneInfo) -> Section:
    entries = {(entry.problem.subject, entry.setting.id): entry for entry in health.ignored}.values()
    lines = [
        f"{_format_object_name(report, entry.problem.subject.place.namespace, entry.problem.subject.label)}: "
        f"{entry.problem.title}; ignored until {_format_clock_time(entry.setting.until, report, zone)} "
        f"by @{entry.setting.owner.name}: {entry.setting.reason}"
        for entry in entries
    ]
    topics = [f"{entry.problem.subject.label} {entry.setting.id} {entry.setting.until}" for entry in entries]
    return Section("Ignored", lines, topics=topics)


def _is_upcoming(group: ProblemGroup) -> bool:
    """Tell whether something is not broken yet, but may be soon."""
    expires = group.main.rule is Rule.CERTIFICATE_EXPIRES and group.severity < Severity.CRITICAL
    return expires or group.severity is Severity.INFO


def _describe_state(
    report: DigestReport,
    health: PlaceHealth,
    broken: Sequence[ProblemGroup],
    new_count: int,
    upcoming: Sequence[ProblemGroup],
    *,
    complete: bool,
) -> tuple[Tone, str]:
    """Describe the overall state. What could not be checked is never reported as healthy."""
    critical = sum(group.severity is Severity.CRITICAL for group in broken)
    readiness = (
        f" {health.ready} of {pluralize(health.workloads, 'workload')} {_conjugate_have(health)} all replicas."
        if health.workloads
        else ""
    )
    if critical:
        critical_text = f", {critical} of them critical" if critical < len(broken) else ""
        kind = "problem" if critical_text else "critical problem"
        return Tone.BAD, f"{pluralize(len(broken), kind)}{critical_text}.{readiness}"
    if broken:
        return Tone.WARN, f"{pluralize(len(broken), 'problem')}.{readiness}"
    if new_count:
        return Tone.WARN, f"{pluralize(new_count, 'problem')} just began.{readiness}"
    if report.alerts:
        verb = "is" if len(report.alerts) == 1 else "are"
        return (
            Tone.WARN,
            f"Nothing is broken now, but {pluralize(len(report.alerts), 'alert')} {verb} open.{readiness}",
        )
    if ignored := {entry.problem.subject for entry in health.ignored if entry.problem.severity > Severity.INFO}:
        return (
            Tone.PLAIN,
            f"No problem except {len(ignored)} that {'is' if len(ignored) == 1 else 'are'} ignored.{readiness}",
        )
    if not complete:
        return Tone.PLAIN, f"No problem in what I could check.{readiness}"
    if upcoming:
        tone = Tone.WARN if any(group.severity > Severity.INFO for group in upcoming) else Tone.GOOD
        return tone, f"No problem now, {len(upcoming)} coming up.{readiness}"
    if health.ready < health.workloads:  # too new to count as a problem
        return Tone.GOOD, f"No problem now.{readiness}"
    if not health.workloads and report.app:
        return Tone.WARN, f"There is no app `{report.app}` here any more."
    if not health.workloads:
        return Tone.PLAIN, "Nothing runs here."
    return Tone.GOOD, f"All is well: {_phrase_all_workloads(health.workloads)} all replicas."


def _conjugate_have(health: PlaceHealth) -> str:
    return "has" if 1 in (health.ready, health.workloads) else "have"


def _phrase_all_workloads(workloads: int) -> str:
    return "the one workload has" if workloads == 1 else f"all {workloads} workloads have"


def _describe_problems(report: DigestReport, groups: Iterable[ProblemGroup]) -> tuple[list[str], list[str]]:
    """Return each group on one short line, and in full sentences."""
    short, full = [], []
    for group in groups:
        more = f"; {pluralize(len(group.caused), 'workload')} in trouble because of it" if group.caused else ""
        name = _format_object_name(report, group.subject.place.namespace, group.subject.label)
        short.append(
            f"{name}: {group.main.title if _is_upcoming(group) else _format_title_with_age(report, group.main)}{more}"
        )
        sentences = dict.fromkeys(problem.sentence for problem in group.problems)
        caused = [
            f"{_format_object_name(report, problem_group.subject.place.namespace, problem_group.subject.label)}"
            for problem_group in group.caused
        ]
        also = f" In trouble because of it: {', '.join(caused)}." if caused else ""
        full.append(f"{name}: {' '.join(sentences)}{also}")
    return short, full


def find_new_problems(assessment: Assessment, groups: Sequence[ProblemGroup]) -> Iterator[Problem]:
    """Yield what has not lasted long enough to count, but has a cause that does not go away by itself."""
    reported = {group.subject for group in groups}
    for problem in sorted(assessment.pending, key=lambda problem: problem.rule.rank):
        if (
            problem.rule.rank <= _LAST_PERSISTENT_RANK
            and problem.severity > Severity.INFO
            and problem.subject not in reported
        ):
            reported.add(problem.subject)
            yield problem


def _describe_new_problem(report: DigestReport, problem: Problem) -> str:
    return (
        f"{_format_object_name(report, problem.subject.place.namespace, problem.subject.label)}: "
        f"{_format_title_with_age(report, problem)}"
    )


def _format_title_with_age(report: DigestReport, problem: Problem) -> str:
    return problem.title + (f", for {format_age(problem.since, report.now)}" if problem.since else "")


def _format_object_name(report: DigestReport, namespace: str, label: str) -> str:
    """Return how a line names an object: with its namespace where the digest is about several."""
    return f"`{label}`" if report.place.namespace or not namespace else f"`{namespace}` `{label}`"


def _describe_regressions(report: DigestReport) -> Iterator[str]:
    if report.trends is None:
        return
    if fallen := report.trends.availability_drop:
        now, before = fallen
        yield f"{format_percent(now)} of all replicas were ready on average (before: {format_percent(before)})"
    for restart in report.trends.restarts:
        if (restart.namespace, restart.label) not in _list_ignored_objects(report):
            yield _describe_restarts(report, restart)


def _list_ignored_objects(report: DigestReport) -> set[tuple[str, str]]:
    subjects = (entry.problem.subject for entry in (report.health.ignored if report.health else ()))
    return {(subject.place.namespace, subject.label) for subject in subjects}


def _describe_restarts(report: DigestReport, restarts: RestartRise) -> str:
    memory = ", some for lack of memory" if restarts.counts.oom_kills else ""
    name = _format_object_name(report, restarts.namespace, restarts.label)
    return f"{name}: {pluralize(restarts.counts.restarts, 'restart')} (before: {restarts.before}){memory}"


def _describe_maxed_autoscalers(report: DigestReport, groups: Sequence[ProblemGroup]) -> Iterator[str]:
    """Yield what was at the maximum of its autoscaler for most of the time, and is not now."""
    if report.trends is None:
        return
    now = {problem.subject for group in groups for problem in group.problems if problem.rule is _AT_MAXIMUM}
    reported = {(subject.place.namespace, subject.label) for subject in now}
    for sampled in report.trends.now.problems:
        if sampled.rule != _AT_MAXIMUM or (sampled.namespace, sampled.label) in reported:
            continue
        lasted = sampled.samples * SAMPLE_INTERVAL
        if 2 * lasted > report.now - report.since:
            yield (
                f"{_format_object_name(report, sampled.namespace, sampled.label)}: "
                f"autoscaler was at its maximum for {format_rounded_duration(lasted)}"
            )


def _describe_recoveries(report: DigestReport, groups: Sequence[ProblemGroup], zone: ZoneInfo) -> Iterator[str]:
    """Yield what was broken since the last digest and is not any more."""
    if report.trends is None:
        return
    still_broken = _list_ignored_objects(report) | {
        (problem_group.subject.place.namespace, problem_group.subject.label)
        for group in groups
        for problem_group in (group, *group.caused)
    }
    recovered: dict[tuple[str, str], SampledProblem] = {}
    for sampled in report.trends.now.problems:
        key = (sampled.namespace, sampled.label)
        minor = sampled.severity <= Severity.INFO or sampled.rule == _AT_MAXIMUM
        if key in still_broken or minor or report.now - sampled.last < SAMPLE_INTERVAL:
            continue
        if key not in recovered or Rule(sampled.rule).rank < Rule(recovered[key].rule).rank:
            recovered[key] = sampled
    for sampled in sorted(recovered.values(), key=lambda sampled_problem: -sampled_problem.samples):
        lasted = (
            f"{format_rounded_duration(sampled.samples * SAMPLE_INTERVAL)} until "
            f"{_format_clock_time(sampled.last, report, zone)}"
        )
        yield f"{_format_object_name(report, sampled.namespace, sampled.label)}: {sampled.title}, for about {lasted}"


def _describe_alerts(report: DigestReport, zone: ZoneInfo) -> Iterator[str]:
    """Yield one line for all unattended alerts, and one for each acknowledged or silenced alert."""
    unattended = [alert for alert in report.alerts if alert.acknowledged is None and alert.silence is None]
    if unattended:
        yield (
            f"{len(unattended)} open: "
            f"{', '.join(_format_open_alert(report, incident_view) for incident_view in unattended)}"
        )
    for alert in report.alerts:
        if alert.acknowledged:
            yield f"{_format_alert_subject(report, alert)}: acknowledged by @{alert.acknowledged.owner.name}"
        elif alert.silence:
            reason = f": {alert.silence.reason}" if alert.silence.reason else ""
            yield (
                f"{_format_alert_subject(report, alert)}: "
                f"silent until {_format_clock_time(alert.silence.until, report, zone)}{reason}"
            )


def _format_open_alert(report: DigestReport, view: IncidentView) -> str:
    return f"{_format_alert_subject(report, view)}{' (recovering)' if view.incident.healthy_since else ''}"


def _format_alert_subject(report: DigestReport, view: IncidentView) -> str:
    return _format_object_name(report, view.incident.subject.place.namespace, view.incident.subject.label)


def _describe_alert_volume(report: DigestReport, zone: ZoneInfo) -> Iterator[Note]:
    """Say how many alerts this channel got, and how to get fewer where they are many."""
    if not report.alert_message_count:
        return
    many = report.alert_message_count > _MANY_ALERTS * (report.now - report.since) / timedelta(days=1)
    fewer = " `alerts here critical` posts fewer." if many else ""
    yield Note(
        f"This channel got {pluralize(report.alert_message_count, 'alert message')} since "
        f"{_format_period_start(report, zone)}.{fewer}"
    )


def _describe_gaps(report: DigestReport, health: PlaceHealth, hint: str) -> Iterator[Note]:
    """Yield what was not looked at."""
    missing = [name.replace("_", " ") for name in health.assessment.missing_lists]
    if missing:
        yield Note(f"Not checked, for lack of rights: {', '.join(missing)}. {hint}".strip(), Tone.WARN)
    if report.left_out:
        yield Note(f"{NOT_EVERYTHING} {report.left_out}", Tone.WARN)
    if report.truncated:
        yield Note("Only the newest changes are counted: `audit` has all of them.", Tone.WARN)
    if _has_sample_gaps(report, report.trends):
        covered = report.trends.now.coverage if report.trends else Fraction(0)
        yield Note(f"I have data for only {format_percent(covered)} of the time since the last digest.", Tone.WARN)


def _has_sample_gaps(report: DigestReport, trends: Trends | None) -> bool:
    """Return whether the samples have gaps, not counting the time before the first sample."""
    if report.history_start is None or report.history_start > report.since - HOUR:
        return False
    return trends is None or trends.now.coverage < _MIN_COVERAGE


def _describe_change(change: ReportedChange, report: DigestReport, zone: ZoneInfo) -> str:
    failed = " (failed)" if change.failed else ""
    return f"{_format_clock_time(change.at, report, zone)} {change.author}: {change.summary}{failed}"


def _format_clock_time(instant: datetime, report: DigestReport, zone: ZoneInfo) -> str:
    """Return a time, with its day where that is not today."""
    local_time = instant.astimezone(zone)
    today = local_time.date() == report.now.astimezone(zone).date()
    if instant - report.now >= _WEEKDAY_RANGE:
        return f"{local_time:%a %Y-%m-%d %H:%M}"
    return f"{local_time:%H:%M}" if today else f"{local_time:%a %H:%M}"


def _build_buttons(report: DigestReport, groups: Sequence[ProblemGroup]) -> tuple[Button, ...]:
    """Return the next step for each of the worst problems, and a way to what every tool changed."""
    steps = tuple(
        Button(f"{group.main.line.split()[0].capitalize()}: {_format_button_name(report, group)}", group.main.line)
        for group in groups[:_MAX_STEPS]
    )
    hours = math.ceil((report.now - report.since) / HOUR)
    length = f"{hours // 24}d" if hours > 24 and hours % 24 == 0 else f"{hours}h"
    app_argument = f" {report.app}" if report.app else ""
    return (
        *steps,
        Button("Changes", f"changes {length}{app_argument}{format_lock_place(report.place)}"),
        *build_check_button(report),
    )


def _format_button_name(report: DigestReport, group: ProblemGroup) -> str:
    """Return the name of an object for a button."""
    namespace = group.subject.place.namespace
    return group.subject.name if report.place.namespace or not namespace else f"{namespace}/{group.subject.name}"


def _format_period_start(report: DigestReport, zone: ZoneInfo) -> str:
    local_time = report.since.astimezone(zone)
    day = f"{local_time:%a}" if report.now - report.since < _WEEKDAY_RANGE else f"{local_time:%a %Y-%m-%d}"
    return f"{day} {local_time:%H:%M} {zone.key}"
