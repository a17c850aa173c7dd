"""Compute the next state of a cluster's incidents from one observation. Pure.

The same look again changes nothing, so a restart is silent.
"""

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import datetime
from typing import Final

from bot.core.alerts.incident import (
    UNREACHABLE,
    AlertFinding,
    AlertState,
    AlertSubject,
    FindingGroup,
    Incident,
    Observation,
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
    incident that returns within `timing.reopen_window` is reopened.
    """
    expired = [
        incident
        for incident in state.incidents
        if incident.resolved and now - incident.resolved >= timing.reopen_window
    ]
    incidents_by_subject = {incident.subject: incident for incident in state.incidents if incident not in expired}
    groups = {
        group.subject: group
        for group in _merge_into_open_incidents(_iter_finding_groups(observation, now, timing), incidents_by_subject)
    }
    causes = {subject: group.subject for group in groups.values() for subject in group.affects}
    incidents = list(_iter_still_displayed(expired, incidents_by_subject.values()))
    for subject, incident in incidents_by_subject.items():
        group = groups.get(subject)
        if group and (incident.resolved is None or group.severity > Severity.INFO):
            incidents.append(_update_open_incident(incident, group, now, timing))
        elif incident.resolved is not None:
            incidents.append(incident)
        elif subject in causes:
            incidents.append(replace(incident, healthy_since=None, caused_by=str(causes[subject])))
        elif subject in observation.ignored:
            incidents.append(replace(incident, resolved=now, caused_by="", resolution=Resolution.IGNORED))
        elif not _is_known_healthy(incident, observation):
            incidents.append(replace(incident, healthy_since=None))
        else:
            incidents.append(_update_recovering_incident(incident, observation, now, timing))
    for subject, group in groups.items():
        if subject not in incidents_by_subject and group.severity > Severity.INFO:
            incidents.append(_open_incident(group, now))
    return replace(state, first_observed=state.first_observed or now, incidents=tuple(incidents))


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
    groups: Iterator[FindingGroup], incidents_by_subject: Mapping[AlertSubject, Incident]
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
        affects = tuple(dict.fromkeys((*before.affects, group.subject)))
        merged[cause] = replace(before, severity=max(before.severity, group.severity), affects=affects)
        del merged[group.subject]
    affected = {subject for incident in open_incidents.values() for subject in incident.affects}
    for group in merged.values():
        if group.subject in incidents_by_subject or group.subject not in affected:
            yield group


def _is_known_healthy(incident: Incident, observation: Observation) -> bool:
    """Tell whether this look says for certain that nothing of an incident is left."""
    missing = observation.unassessed_rules & {finding.rule for finding in incident.findings}
    return (
        not observation.read_error and not missing and not {incident.subject, *incident.affects} & observation.pending
    )


def _open_incident(group: FindingGroup, now: datetime) -> Incident:
    since = min((finding.since for finding in group.findings if finding.since), default=now)
    full_hash = compute_digest([str(group.subject), now.isoformat()])
    # With a digit and a letter it is neither taken for a number nor for the name of an app.
    names = (full_hash[at : at + 6] for at in range(len(full_hash) - 5))
    name = next((name for name in names if not name.isalpha() and not name.isdecimal()), full_hash)
    return Incident(name, group.subject, group.severity, group.findings, min(since, now), now, group.affects)


def _update_open_incident(incident: Incident, group: FindingGroup, now: datetime, timing: AlertTiming) -> Incident:
    """Update an incident that continues or has returned.

    Its text is kept while the same rules fire, because the counters in it change constantly. A returning incident
    leaves its shared message, so that people notice it.
    """
    rules = [finding.rule for finding in incident.findings]
    has_same_rules = [finding.rule for finding in group.findings] == rules and incident.resolved is None
    returned, posts = incident.returned, incident.posts
    if incident.resolved is not None:
        returned = (*(at for at in returned if now - at < timing.flapping_window), now)
        posts = tuple(post for post in posts if not post.summary)
    return replace(
        incident,
        subject=group.subject,
        severity=group.severity,
        findings=incident.findings if has_same_rules else group.findings,
        affects=group.affects,
        healthy_since=None,
        resolved=None,
        returned=returned,
        caused_by="",
        posts=posts,
        resolution=Resolution.RECOVERED,
        ended_by="",
    )


def _update_recovering_incident(
    incident: Incident, observation: Observation, now: datetime, timing: AlertTiming
) -> Incident:
    """Update an open incident that has no findings left; resolve it after the calm period."""
    rules = {finding.rule for finding in incident.findings}
    recovery_period = (
        timing.crash_recovery_period
        if rules & _CRASH_RULES
        else timing.unreadable_after
        if UNREACHABLE in rules
        else timing.recovery_period
    )
    if is_flapping(incident, now, timing):
        recovery_period *= _FLAPPING_RECOVERY_FACTOR
    healthy_since = incident.healthy_since or now
    if now - healthy_since < recovery_period:
        return replace(incident, healthy_since=healthy_since, caused_by="")
    ended_by = observation.stopped.get(incident.subject, "")
    return replace(
        incident,
        healthy_since=healthy_since,
        resolved=now,
        caused_by="",
        resolution=_choose_resolution(incident.subject, observation),
        ended_by=ended_by,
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
