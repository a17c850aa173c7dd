"""What a digest tells of one place: the state in words, its sections, what was not looked at, and the next steps."""

import math
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from fractions import Fraction
from typing import Final
from zoneinfo import ZoneInfo

from bot.core.alerts.telling import Shown
from bot.core.args import AppRef
from bot.core.health.digest.practices import check_button, practices
from bot.core.health.digest.report import Change, Health, Report
from bot.core.health.digest.scope import DigestScope
from bot.core.health.digest.trends import Restarts, Trends, percent
from bot.core.health.digest.week import failed_deploys, figures, is_weekly, week_over_week
from bot.core.health.grouping import ProblemGroup, grouped
from bot.core.health.problem import Problem, Rule, Severity
from bot.core.listing import counted
from bot.core.lock_messages import at
from bot.core.locks import sentence
from bot.core.objects.lookup import NOT_EVERYTHING
from bot.core.plan import Place
from bot.core.reply import Button, Note, Part, Tone
from bot.core.samples import HOUR, SAMPLED_EVERY, SeenProblem
from bot.core.text.durations import age, span

_MOST_STEPS: Final = 3
_SAME_DAY: Final = timedelta(days=6)  # beyond this, a weekday's name is ambiguous
_MANY_ALERTS: Final = 20  # messages a day
_SEEN_ENOUGH: Final = Fraction(9, 10)
_AT_MAXIMUM: Final = Rule.AUTOSCALER_AT_MAXIMUM
_CERTAIN: Final = Rule.CRASH_LOOP.rank  # causes up to this one do not go away by waiting


@dataclass(frozen=True, slots=True)
class Section:
    """Lines under a title. `lines` are short, `details` say the same in full, or more."""

    title: str
    lines: Sequence[str]
    details: Sequence[str] = ()


@dataclass(frozen=True, slots=True)
class Findings:
    """What there is to tell of one place, or of an app there. Sections without lines are left out.

    `changed` stands apart: a day with nothing but changes is a green one. `since` says from when on, and `history` that
    there was nothing to compare with. `line` shows it again, and `figures` are those of a week.
    `practices` has the score as its title, and the cheapest wins; a green day tells them only if the score moved.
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
    figures: tuple[Part, ...] = ()
    practices: Section = Section("", ())
    score_moved: bool = False

    @property
    def all(self) -> tuple[Section, ...]:
        """All sections that have lines."""
        practices = (self.practices,) if self.sections or self.score_moved else ()
        return tuple(one for one in (*self.sections, self.changed, *practices) if one.lines)

    @property
    def line(self) -> str:
        """The line that shows this place alone."""
        return DigestScope((self.place,), self.app).line


def findings(report: Report, zone: ZoneInfo, cure: str = "") -> Findings:
    """Put a report into words. `cure` says how the bot gets the rights that it misses."""
    if report.health is None:
        headline = f"I could not read {report.place.cluster}, so I do not know how it is."
        why = f"{report.unread} {cure}".strip() if report.denied else report.unread
        return Findings(report.place, report.app, Tone.BAD, headline, (Note(why, Tone.WARN),))
    health = report.health
    groups = grouped(health.assessment)
    coming = [group for group in groups if _comes(group)]
    broken = [group for group in groups if not _comes(group)]
    beginning = list(_beginning(health, groups))
    notes = tuple(_notes(report, health, cure))
    tone, headline = _state(report, health, broken, len(beginning), coming, complete=not notes)
    (soon, soon_in_full), crowded = _problems(report, coming), list(_crowded(report, groups))
    weekly = is_weekly(report)
    past = (
        {"Week over week": week_over_week(report), "Failed deploys": failed_deploys(report)}
        if weekly
        else {"Got worse": _worse(report), "Recovered": _over(report, groups, zone)}
    )
    sections = (
        Section("Broken now", *_problems(report, broken)),
        Section("Just began", [_just_began(report, one) for one in beginning]),
        *(Section(title, list(lines)) for title, lines in past.items()),
        Section("Coming up", soon + crowded, soon_in_full and soon_in_full + crowded),
        Section("Alerts", list(_alerts(report, zone))),
        Section("Waiting", [f"{action.summary}, asked for by @{action.actor.name}" for action in report.waiting]),
        Section("Locked", [sentence(lock, report.now) for lock in report.locks]),
    )
    return Findings(
        report.place,
        report.app,
        tone,
        headline,
        (*notes, *_alerted(report, zone)),
        tuple(section for section in sections if section.lines),
        Section("Changed", [_change(change, report, zone) for change in reversed(report.changes)]),
        _time(report, zone),
        "" if report.trends and report.trends.before else "There is not enough history yet to compare with.",
        _buttons(report, broken or coming),
        tuple(figures(report, zone)) if weekly else (),
        Section(*practices(report)),
        bool(report.standing and report.standing.rise),
    )


def _comes(group: ProblemGroup) -> bool:
    """Tell whether something is not broken yet, but may be soon."""
    expires = group.main.rule is Rule.CERTIFICATE_EXPIRES and group.severity < Severity.CRITICAL
    return expires or group.severity is Severity.INFO


def _state(
    report: Report,
    health: Health,
    broken: Sequence[ProblemGroup],
    beginning: int,
    coming: Sequence[ProblemGroup],
    *,
    complete: bool,
) -> tuple[Tone, str]:
    """Describe the overall state. What could not be checked is never reported as healthy."""
    critical = sum(group.severity is Severity.CRITICAL for group in broken)
    of_all = f"{health.ready} of {counted(health.workloads, 'workload')} {_have(health.ready)} all replicas."
    if critical:
        some = f", {critical} of them critical" if critical < len(broken) else ""
        kind = "problem" if some else "critical problem"
        return Tone.BAD, f"{counted(len(broken), kind)}{some}. {of_all}"
    if broken:
        return Tone.WARN, f"{counted(len(broken), 'problem')}. {of_all}"
    if beginning:
        return Tone.WARN, f"{counted(beginning, 'problem')} just began. {of_all}"
    if not complete:
        return Tone.PLAIN, f"No problem in what I could check. {of_all}"
    if coming:
        tone = Tone.WARN if any(group.severity > Severity.INFO for group in coming) else Tone.GOOD
        return tone, f"No problem now, {len(coming)} coming up. {of_all}"
    if health.ready < health.workloads:  # too new to count as a problem
        return Tone.GOOD, f"No problem now. {of_all}"
    if not health.workloads and report.app:
        return Tone.WARN, f"There is no app `{report.app}` here any more."
    if not health.workloads:
        return Tone.PLAIN, "Nothing runs here."
    return Tone.GOOD, f"All is well: {_all(health.workloads)} all replicas."


def _have(count: int) -> str:
    return "has" if count == 1 else "have"


def _all(workloads: int) -> str:
    return "the one workload has" if workloads == 1 else f"all {workloads} workloads have"


def _problems(report: Report, groups: Iterable[ProblemGroup]) -> tuple[list[str], list[str]]:
    """Return each group on one short line, and in full sentences."""
    short, full = [], []
    for group in groups:
        more = f"; {counted(len(group.caused), 'workload')} in trouble because of it" if group.caused else ""
        name = _name(report, group.subject.place.namespace, group.subject.label)
        short.append(f"{name}: {group.main.title if _comes(group) else _lasting(report, group.main)}{more}")
        sentences = dict.fromkeys(problem.sentence for problem in group.problems)
        caused = [f"{_name(report, one.subject.place.namespace, one.subject.label)}" for one in group.caused]
        also = f" In trouble because of it: {', '.join(caused)}." if caused else ""
        full.append(f"{name}: {' '.join(sentences)}{also}")
    return short, full


def _beginning(health: Health, groups: Sequence[ProblemGroup]) -> Iterator[Problem]:
    """Yield what has not lasted long enough to count, but has a cause that does not go away by itself."""
    told = {group.subject for group in groups}
    for problem in sorted(health.assessment.pending, key=lambda one: one.rule.rank):
        if problem.rule.rank <= _CERTAIN and problem.severity > Severity.INFO and problem.subject not in told:
            told.add(problem.subject)
            yield problem


def _just_began(report: Report, problem: Problem) -> str:
    return f"{_name(report, problem.subject.place.namespace, problem.subject.label)}: {_lasting(report, problem)}"


def _lasting(report: Report, problem: Problem) -> str:
    return problem.title + (f", for {age(problem.since, report.now)}" if problem.since else "")


def _name(report: Report, namespace: str, label: str) -> str:
    """Return how a line names an object: with its namespace where the digest is about several."""
    return f"`{label}`" if report.place.namespace or not namespace else f"`{namespace}` `{label}`"


def _worse(report: Report) -> Iterator[str]:
    if report.trends is None:
        return
    if fallen := report.trends.less_ready:
        now, before = fallen
        yield f"{percent(now)} of all replicas were ready on average (before: {percent(before)})"
    for one in report.trends.restarts:
        yield _restarts(report, one)


def _restarts(report: Report, one: Restarts) -> str:
    memory = ", some for lack of memory" if one.counts.killed else ""
    name = _name(report, one.namespace, one.label)
    return f"{name}: {counted(one.counts.restarts, 'restart')} (before: {one.before}){memory}"


def _crowded(report: Report, groups: Sequence[ProblemGroup]) -> Iterator[str]:
    """Yield what was at the maximum of its autoscaler for most of the time, and is not now."""
    if report.trends is None:
        return
    now = {problem.subject for group in groups for problem in group.problems if problem.rule is _AT_MAXIMUM}
    told = {(one.place.namespace, one.label) for one in now}
    for seen in report.trends.now.problems:
        if seen.rule != _AT_MAXIMUM or (seen.namespace, seen.label) in told:
            continue
        lasted = seen.samples * SAMPLED_EVERY
        if 2 * lasted > report.now - report.since:
            yield f"{_name(report, seen.namespace, seen.label)}: autoscaler was at its maximum for {span(lasted)}"


def _over(report: Report, groups: Sequence[ProblemGroup], zone: ZoneInfo) -> Iterator[str]:
    """Yield what was broken since the last digest and is not any more."""
    if report.trends is None:
        return
    still = {(one.subject.place.namespace, one.subject.label) for group in groups for one in (group, *group.caused)}
    past: dict[tuple[str, str], SeenProblem] = {}
    for seen in report.trends.now.problems:
        key = (seen.namespace, seen.label)
        minor = seen.severity <= Severity.INFO or seen.rule == _AT_MAXIMUM
        if key in still or minor or report.now - seen.last < SAMPLED_EVERY:
            continue
        if key not in past or Rule(seen.rule).rank < Rule(past[key].rule).rank:
            past[key] = seen
    for seen in sorted(past.values(), key=lambda one: -one.samples):
        lasted = f"{span(seen.samples * SAMPLED_EVERY)} until {_clock(seen.last, report, zone)}"
        yield f"{_name(report, seen.namespace, seen.label)}: {seen.title}, for about {lasted}"


def _alerts(report: Report, zone: ZoneInfo) -> Iterator[str]:
    """Yield one line for all unattended alerts, and one for each acknowledged or silenced alert."""
    free = [one for one in report.alerts if one.acknowledged is None and one.silence is None]
    if free:
        yield f"{len(free)} open: {', '.join(_about(report, one) for one in free)}"
    for one in report.alerts:
        if one.acknowledged:
            yield f"{_about(report, one)}: acknowledged by @{one.acknowledged.owner.name}"
        elif one.silence:
            reason = f": {one.silence.reason}" if one.silence.reason else ""
            yield f"{_about(report, one)}: silent until {_clock(one.silence.until, report, zone)}{reason}"


def _about(report: Report, one: Shown) -> str:
    return _name(report, one.incident.about.place.namespace, one.incident.about.label)


def _alerted(report: Report, zone: ZoneInfo) -> Iterator[Note]:
    """Say how many alerts this channel got, and how to get fewer where they are many."""
    if not report.alerted:
        return
    many = report.alerted > _MANY_ALERTS * (report.now - report.since) / timedelta(days=1)
    fewer = " `alerts here critical` posts fewer." if many else ""
    yield Note(f"This channel got {counted(report.alerted, 'alert message')} since {_time(report, zone)}.{fewer}")


def _notes(report: Report, health: Health, cure: str) -> Iterator[Note]:
    """Yield what was not looked at."""
    missing = dict.fromkeys(name.replace("_", " ") for names in health.assessment.unassessed.values() for name in names)
    if missing:
        yield Note(f"Not checked, for lack of rights: {', '.join(missing)}. {cure}".strip(), Tone.WARN)
    if report.left_out:
        yield Note(f"{NOT_EVERYTHING} {report.left_out}", Tone.WARN)
    if report.cut:
        yield Note("Only the newest changes are counted: `audit` has all of them.", Tone.WARN)
    if _blind(report, report.trends):
        covered = report.trends.now.coverage if report.trends else Fraction(0)
        yield Note(f"I have data for only {percent(covered)} of the time since the last digest.", Tone.WARN)


def _blind(report: Report, found: Trends | None) -> bool:
    """Return whether the samples have gaps, not counting the time before the first sample."""
    if report.begun is None or report.begun > report.since - HOUR:
        return False
    return found is None or found.now.coverage < _SEEN_ENOUGH


def _change(change: Change, report: Report, zone: ZoneInfo) -> str:
    failed = " (failed)" if change.failed else ""
    return f"{_clock(change.at, report, zone)} {change.who}: {change.what}{failed}"


def _clock(moment: datetime, report: Report, zone: ZoneInfo) -> str:
    """Return a time, with its day where that is not today."""
    there = moment.astimezone(zone)
    today = there.date() == report.now.astimezone(zone).date()
    return f"{there:%H:%M}" if today else f"{there:%a %H:%M}"


def _buttons(report: Report, groups: Sequence[ProblemGroup]) -> tuple[Button, ...]:
    """Return the next step for each of the worst problems, and a way to what every tool changed."""
    steps = tuple(
        Button(f"{group.main.line.split()[0].capitalize()}: {_plainly(report, group)}", group.main.line)
        for group in groups[:_MOST_STEPS]
    )
    hours = math.ceil((report.now - report.since) / HOUR)
    length = f"{hours // 24}d" if hours > 24 and hours % 24 == 0 else f"{hours}h"
    about = f" {report.app}" if report.app else ""
    return (*steps, Button("Changes", f"changes {length}{about}{at(report.place)}"), *check_button(report))


def _plainly(report: Report, group: ProblemGroup) -> str:
    """Return the name of an object for a button."""
    namespace = group.subject.place.namespace
    return group.subject.name if report.place.namespace or not namespace else f"{namespace}/{group.subject.name}"


def _time(report: Report, zone: ZoneInfo) -> str:
    there = report.since.astimezone(zone)
    day = f"{there:%a}" if report.now - report.since < _SAME_DAY else f"{there:%a %Y-%m-%d}"
    return f"{day} {there:%H:%M} {zone.key}"
