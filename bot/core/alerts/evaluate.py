"""Compute the next state of a cluster's incidents from one observation. Pure.

The same look again changes nothing, so a restart is silent.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Final

from bot.core.alerts.episodes import (
    adopt_incident,
    advance_episodes,
    advance_outages,
    drop_remarks,
    find_leading_episode,
    is_new_fault,
    mark_absent,
    restart_absence,
    sort_cause_first,
    start_episodes,
)
from bot.core.alerts.history import list_ended_alerts, record_past_alerts
from bot.core.alerts.incident import (
    OUTAGE,
    UNREACHABLE,
    AlertFinding,
    AlertState,
    AlertSubject,
    FindingGroup,
    Incident,
    Observation,
    PastAlert,
    Resolution,
)
from bot.core.alerts.timing import AlertTiming
from bot.core.json_values import compute_digest
from bot.core.plan import Place
from bot.core.severity import Severity
from bot.core.workload import WorkloadKind

_WORKLOAD_KINDS: Final = frozenset(kind.short for kind in WorkloadKind)
_CRASH_RULES: Final = frozenset({"crash-loop", "out-of-memory"})
_FLAPPING_RETURNS: Final = 3  # this many returns within an hour count as flapping
_FLAPPING_RECOVERY_FACTOR: Final = 3  # a flapping incident must stay healthy this many times longer


def evaluate_incidents(state: AlertState, observation: Observation, now: datetime, timing: AlertTiming) -> AlertState:
    """Return a cluster's incidents after an observation, with new ones last.

    Missing data never resolves an incident: all its subjects must be seen healthy for `timing.recovery_period`. An
    incident that returns within `timing.reopen_window` is reopened. Remarks neither open one nor keep it open.
    """
    expired = [
        incident
        for incident in state.incidents
        if incident.resolved and now - incident.resolved >= timing.reopen_window
    ]
    incidents_by_subject = {incident.subject: incident for incident in state.incidents if incident not in expired}
    troubles = (group for group in _iter_finding_groups(observation, now, timing) if group.severity > Severity.INFO)
    groups = {group.subject: group for group in _merge_into_open_incidents(troubles, incidents_by_subject, now)}
    causes = {subject: group.subject for group in groups.values() for subject in group.affects}
    incidents = list(_iter_still_displayed(expired, incidents_by_subject.values()))
    ended: list[PastAlert] = []
    for subject, before in incidents_by_subject.items():
        group = groups.get(subject)
        if before.resolved is not None:
            incidents.append(_reopen_incident(before, group, now, timing) if group else before)
            continue
        if not before.episodes:
            before = adopt_incident(before, group.findings if group else (), now)
        if group:
            incident = _update_open_incident(before, _keep_unassessed(group, before, observation), now, timing)
        elif subject in causes:
            incident = replace(_stop_recovery(before, now), caused_by=str(causes[subject]))
        elif subject in observation.ignored:
            incident = replace(before, resolved=now, caused_by="", resolution=Resolution.IGNORED, episodes=())
        elif not _is_assessed(before, observation):
            incident = _stop_recovery(before, now)
        elif {subject, *before.affects} & observation.pending:
            # The same cause may be waiting for its hold again. An outage has a short hold, so it would be back by now.
            episodes = restart_absence(mark_absent(before.episodes, now), now, but=OUTAGE)
            incident = replace(before, healthy_since=None, episodes=episodes)
        else:
            incident = _update_recovering_incident(before, observation, now, timing)
        incidents.append(incident)
        ended += list_ended_alerts(before, incident, now)
    incidents += (
        _open_incident(group, now) for subject, group in groups.items() if subject not in incidents_by_subject
    )
    state = replace(state, first_observed=state.first_observed or now, incidents=tuple(incidents))
    return record_past_alerts(state, ended, now)


def is_flapping(incident: Incident, now: datetime, timing: AlertTiming) -> bool:
    """Return whether an incident is flapping."""
    return len([at for at in incident.returned if now - at < timing.flapping_window]) >= _FLAPPING_RETURNS


def _iter_finding_groups(observation: Observation, now: datetime, timing: AlertTiming) -> Iterator[FindingGroup]:
    """Yield the current troubles. An unreadable cluster is a single trouble, after a delay."""
    if not observation.read_error:
        yield from observation.finding_groups
        return
    since = observation.unreadable_since or now
    if now - since >= timing.unreadable_after:
        sentence = (
            f"I cannot read {observation.cluster}: {observation.read_error} No alert of it begins or ends meanwhile."
        )
        line = f"nodes --cluster {observation.cluster}"
        finding = AlertFinding(
            UNREACHABLE,
            Severity.CRITICAL,
            "cluster cannot be read",
            sentence,
            line,
            since,
            pending_for=timing.unreadable_after,
        )
        yield FindingGroup(
            AlertSubject(Place(observation.cluster, ""), f"cluster/{observation.cluster}"),
            Severity.CRITICAL,
            (finding,),
        )


def _merge_into_open_incidents(
    groups: Iterator[FindingGroup], incidents_by_subject: Mapping[AlertSubject, Incident], now: datetime
) -> Iterator[FindingGroup]:
    """Yield the troubles, merging those that an open incident already explains into that incident.

    Otherwise, while workloads recover from a shared cause, the last ones would each get a new alert.
    """
    merged = {group.subject: group for group in groups}
    open_incidents = {
        subject: incident for subject, incident in incidents_by_subject.items() if incident.resolved is None
    }
    for group in list(merged.values()):
        cause = group.shared_cause
        if cause is None or cause not in open_incidents or group.subject == cause:
            continue
        before = merged.get(cause) or FindingGroup(cause, group.severity, open_incidents[cause].findings)
        merged[cause] = replace(
            before,
            severity=max(before.severity, group.severity),
            affects=tuple(sorted({*before.affects, group.subject})),
            down=(*before.down, group.subject) if group.severity is Severity.CRITICAL else before.down,
            evidence=(*before.evidence, (group.subject.place.namespace, group.findings[0].sentence)),
        )
        del merged[group.subject]
    causes = {subject: incident for incident in open_incidents.values() for subject in incident.affects}
    for group in merged.values():
        former = causes.get(group.subject)
        if group.subject in incidents_by_subject or former is None or is_new_fault(group.findings[0], former, now):
            yield group


def _is_assessed(incident: Incident, observation: Observation) -> bool:
    """Tell whether this look had the data to find what the incident is about."""
    rules = {finding.rule for finding in drop_remarks(incident.findings)}
    is_unlisted = any(map(observation.is_unlisted, (incident.subject, *incident.affects)))
    return not observation.read_error and not is_unlisted and not rules & observation.unassessed_rules


def _keep_unassessed(group: FindingGroup, incident: Incident, observation: Observation) -> FindingGroup:
    """Add the findings that could not be checked this time, so that missing data makes no incident milder."""
    unassessed = observation.unassessed_rules - {finding.rule for finding in group.findings}
    kept = [finding for finding in drop_remarks(incident.findings) if finding.rule in unassessed]
    if not kept:
        return group
    severity = max(group.severity, *(finding.severity for finding in kept))
    return replace(group, severity=severity, findings=sort_cause_first((*group.findings, *kept)))


def _stop_recovery(incident: Incident, now: datetime) -> Incident:
    """Return an incident of which nothing is known to be over."""
    return replace(incident, healthy_since=None, episodes=restart_absence(incident.episodes, now))


def _find_start(group: FindingGroup, now: datetime) -> datetime:
    return min((now, *(finding.since for finding in drop_remarks(group.findings) if finding.since)))


def _open_incident(group: FindingGroup, now: datetime) -> Incident:
    full_hash = compute_digest([str(group.subject), now.isoformat()])
    # With a digit and a letter it is neither taken for a number nor for the name of an app.
    names = (full_hash[at : at + 6] for at in range(len(full_hash) - 5))
    name = next((name for name in names if not name.isalpha() and not name.isdecimal()), full_hash)
    episodes = start_episodes(group.findings, group.severity, now)
    since = _find_start(group, now)
    return Incident(
        name,
        group.subject,
        group.severity,
        group.findings,
        since,
        now,
        group.affects,
        episodes=episodes,
        outages=advance_outages((), group.down, now, timedelta()),
        evidence=group.evidence,
    )


def _reopen_incident(incident: Incident, group: FindingGroup, now: datetime, timing: AlertTiming) -> Incident:
    """Open a resolved incident again. It leaves its shared message, so that people notice it."""
    return replace(
        _open_incident(group, now),
        id=incident.id,
        opened=incident.opened,
        change=incident.change,
        returned=(*(at for at in incident.returned if now - at < timing.flapping_window), now),
        posts=tuple(replace(post, notified=Severity.INFO) for post in incident.posts if not post.summary),
    )


def _update_open_incident(incident: Incident, group: FindingGroup, now: datetime, timing: AlertTiming) -> Incident:
    """Update an incident that continues. `since` follows its main cause.

    Its text is kept while the findings say the same, because the counters in it change constantly.
    """
    recovery_period = _get_recovery_period(incident, now, timing)
    episodes = advance_episodes(incident, group.findings, group.severity, now, recovery_period)
    cause = find_leading_episode(group.findings, episodes)
    former_cause = find_leading_episode(incident.findings, incident.episodes)
    cause_changed = cause is not None and (former_cause is None or cause.key != former_cause.key)
    says_the_same = _summarize_findings(group.findings) == _summarize_findings(incident.findings)
    return replace(
        incident,
        subject=group.subject,
        severity=group.severity,
        findings=incident.findings if says_the_same else group.findings,
        since=cause.since if cause and cause_changed else incident.since,
        affects=group.affects,
        healthy_since=None,
        caused_by="",
        episodes=episodes,
        reworded=incident.reworded if says_the_same else now,
        outages=advance_outages(incident.outages, group.down, now, recovery_period),
        evidence=incident.evidence if says_the_same and group.affects == incident.affects else group.evidence,
    )


def _summarize_findings(findings: Iterable[AlertFinding]) -> list[tuple[str, Severity, str, str]]:
    return [(finding.rule, finding.severity, finding.title, finding.line) for finding in findings]


def _get_recovery_period(incident: Incident, now: datetime, timing: AlertTiming) -> timedelta:
    """Return how long a problem of this incident must be gone to be over."""
    rules = {episode.name for episode in incident.episodes}
    if rules & _CRASH_RULES:
        period = timing.crash_recovery_period
    else:
        period = timing.unreadable_after if UNREACHABLE in rules else timing.recovery_period
    return period * _FLAPPING_RECOVERY_FACTOR if is_flapping(incident, now, timing) else period


def _update_recovering_incident(
    incident: Incident, observation: Observation, now: datetime, timing: AlertTiming
) -> Incident:
    """Update an open incident that has no findings left; resolve it after the calm period."""
    healthy_since = incident.healthy_since or now
    if now - healthy_since < _get_recovery_period(incident, now, timing):
        return replace(
            incident, healthy_since=healthy_since, caused_by="", episodes=mark_absent(incident.episodes, now)
        )
    ended_by = observation.stopped.get(incident.subject, "")
    return replace(
        incident,
        healthy_since=healthy_since,
        resolved=now,
        caused_by="",
        resolution=_choose_resolution(incident.subject, observation),
        ended_by=ended_by,
        episodes=(),
    )


def _choose_resolution(subject: AlertSubject, observation: Observation) -> Resolution:
    if subject in observation.stopped:
        return Resolution.STOPPED
    is_workload = subject.label.partition("/")[0] in _WORKLOAD_KINDS
    gone = is_workload and observation.workloads is not None and subject not in observation.workloads
    return Resolution.DELETED if gone else Resolution.RECOVERED


def _iter_still_displayed(expired: Iterable[Incident], others: Iterable[Incident]) -> Iterator[Incident]:
    """Yield the closed incidents that share a message with one that is still tracked."""
    keys = {post.key for incident in others for post in incident.posts if post.summary}
    return (incident for incident in expired if any(post.key in keys for post in incident.posts))
