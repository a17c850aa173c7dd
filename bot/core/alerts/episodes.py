"""Tell what is new in an incident: each rule that fires, and each outage, is an episode with a start and an end. Pure.

A channel is told of an episode once. An episode ends when it has been absent for the recovery period, so a pod that
runs between two crashes starts no new one, but the next outage does, even while an old warning keeps the incident open.
"""

from collections.abc import Collection, Iterable, Sequence
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.alerts.incident import OUTAGE, AlertFinding, AlertSubject, Episode, Incident
from bot.core.health.problem import Rule
from bot.core.severity import Severity

_RANKS: Final = {rule.value: rule.rank for rule in Rule}
_POD_FAULTS: Final = frozenset(rule.value for rule in Rule if rule.rank <= Rule.UNAVAILABLE.rank)
_SYMPTOMS: Final = frozenset(
    {Rule.NOT_READY, Rule.ROLLOUT_STUCK, Rule.UNAVAILABLE, Rule.NO_ENDPOINTS, Rule.BUDGET_UNHEALTHY}
)
"""What follows from any fault of pods. It is a cause only where no such fault is known."""


def start_episodes(findings: Sequence[AlertFinding], severity: Severity, now: datetime) -> tuple[Episode, ...]:
    """Return the episodes of an incident that begins or returns."""
    episodes = _add_findings((), drop_remarks(findings), now)
    return (*episodes, Episode(OUTAGE, findings[0].title, now)) if severity is Severity.CRITICAL else episodes


def advance_episodes(
    incident: Incident, findings: Sequence[AlertFinding], severity: Severity, now: datetime, recovery_period: timedelta
) -> tuple[Episode, ...]:
    """Return the episodes of an open incident that has these findings now."""
    findings = drop_remarks(findings)
    present = {finding.rule for finding in findings} | ({OUTAGE} if severity is Severity.CRITICAL else set())
    known = tuple(
        replace(episode, absent_since=None if episode.name in present else episode.absent_since or now)
        for episode in incident.episodes
        if now - (episode.absent_since or now) < recovery_period
    )
    if OUTAGE in present and all(episode.name != OUTAGE for episode in known):
        return (*_add_findings(known, findings, now), Episode(OUTAGE, findings[0].title if findings else "", now))
    # Beside a symptom, rules report likely causes before their hold is over, such as each new pod of a repair.
    return _add_findings(known, [finding for finding in findings if finding.is_due(now)], now)


def advance_outages(
    outages: Iterable[Episode], down: Iterable[AlertSubject], now: datetime, recovery_period: timedelta
) -> tuple[Episode, ...]:
    """Return the outages of what an incident affects, of which these subjects are down now."""
    known = {
        outage.name: outage
        for outage in mark_absent(outages, now)
        if now - (outage.absent_since or now) < recovery_period
    }
    for name in map(str, down):
        known[name] = Episode(name, "", known[name].since if name in known else now)
    return tuple(known.values())


def is_new_fault(finding: AlertFinding, incident: Incident, now: datetime) -> bool:
    """Tell whether an affected workload has a fault that the incident does not explain. A lost node explains all."""
    is_explained = incident.main.rule in (finding.rule, Rule.NODE_NOT_READY) or finding.rule in _SYMPTOMS
    return not is_explained and finding.is_due(now)


def mark_absent(episodes: Iterable[Episode], now: datetime) -> tuple[Episode, ...]:
    """Return the episodes of an incident that has no findings now."""
    return tuple(replace(episode, absent_since=episode.absent_since or now) for episode in episodes)


def restart_absence(episodes: Iterable[Episode], now: datetime, *, but: str = "") -> tuple[Episode, ...]:
    """Return the episodes after a look that cannot confirm that the absent ones are still gone."""
    return tuple(
        replace(episode, absent_since=now) if episode.absent_since and episode.name != but else episode
        for episode in episodes
    )


def adopt_incident(incident: Incident, findings: Sequence[AlertFinding], now: datetime) -> Incident:
    """Give episodes to an open incident that was stored without them, and count them as told.

    Of the `findings` that it has now, those that are older than the incident are no news either.
    """
    older = [finding for finding in findings if finding.since and finding.since <= incident.opened]
    episodes = tuple(
        replace(episode, since=incident.opened) if episode.name == OUTAGE else episode
        for episode in start_episodes((*incident.findings, *older), incident.severity, now)
    )
    outages = tuple(Episode(str(subject), "", incident.opened) for subject in incident.affects)
    posts = tuple(
        replace(
            post,
            notified=min(post.notified, incident.severity),
            told=tuple(
                episode.key
                for episode in (*episodes, *outages)
                if episode.name != OUTAGE or post.notified is Severity.CRITICAL
            ),
            outage_told=now if post.summary else None,  # shared messages had no reminders
        )
        for post in incident.posts
    )
    return replace(incident, episodes=episodes, outages=outages, posts=posts)


def find_leading_episode(findings: Iterable[AlertFinding], episodes: Iterable[Episode]) -> Episode | None:
    """Return the episode of the first finding that is a cause, if there is one."""
    causes = {episode.name: episode for episode in episodes if not episode.is_symptom}
    return next((causes[finding.rule] for finding in findings if finding.rule in causes), None)


def has_other_cause(before: Incident, after: Incident) -> bool:
    """Tell whether an incident has returned, or has another main cause than before."""
    former, present = (find_leading_episode(incident.findings, incident.episodes) for incident in (before, after))
    return before.since != after.since or (former is not None and present is not None and former.key != present.key)


def drop_remarks(findings: Iterable[AlertFinding]) -> list[AlertFinding]:
    """Return the findings that are warnings or worse."""
    return [finding for finding in findings if finding.severity > Severity.INFO]


def sort_cause_first(findings: Iterable[AlertFinding]) -> tuple[AlertFinding, ...]:
    """Return findings in the order of the rules, with remarks last."""
    return tuple(sorted(findings, key=lambda finding: (finding.severity is Severity.INFO, _RANKS.get(finding.rule, 0))))


def _add_findings(known: Collection[Episode], findings: Iterable[AlertFinding], now: datetime) -> tuple[Episode, ...]:
    episodes = {episode.name: episode for episode in known}
    for finding in findings:
        if finding.rule not in episodes:
            is_symptom = finding.rule in _SYMPTOMS and not _POD_FAULTS.isdisjoint(episodes)
            episodes[finding.rule] = Episode(finding.rule, finding.title, min(finding.since or now, now), is_symptom)
    return tuple(episodes.values())
