"""Volume claims that get no volume, or do not grow."""

from collections import defaultdict
from collections.abc import Iterator, Sequence
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity, Subject
from bot.core.health.snapshots.cluster import Facts
from bot.core.health.snapshots.storage import ClaimSnapshot
from bot.core.pod import Pod

_HOLD: Final = timedelta(minutes=5)
_HOLD_FILE_SYSTEM: Final = timedelta(minutes=15)
_ERRORS: Final = frozenset({"ControllerResizeError", "NodeResizeError", "ModifyVolumeError"})
_UNFINISHED: Final = "FileSystemResizePending"


def unbound_claims(facts: Facts) -> Iterator[Problem]:
    """Yield the claims whose volume is lost, and those that pods wait for.

    A claim may wait for its first pod by design, and a pod for a node: both are told apart from a claim in trouble.
    """
    users = _users(facts)
    for claim in facts.claims:
        pods = users[claim.namespace, claim.name]
        failed = [
            event
            for event in facts.events_of(claim.kind, claim.namespace, claim.name)
            if event.reason == "ProvisioningFailed"
        ]
        lost = claim.phase == "Lost"
        waiting = [pod for pod in pods if not pod.unschedulable or "volume" in pod.unschedulable.lower()]
        if not lost and (claim.phase != "Pending" or not (failed or waiting)):
            continue
        why = f": {failed[-1].message.rstrip('.')}" if failed else ""
        yield Problem(
            rule=Rule.CLAIM_UNBOUND,
            severity=Severity.CRITICAL if lost else Severity.WARNING,
            subject=_subject(facts, claim, pods),
            title="volume is lost" if lost else "volume claim is not bound",
            sentence=f"Volume claim {claim.name} has {'lost its' if lost else 'no'} volume{why}.",
            command=f"show pvc/{claim.name}",
            since=None if lost else max(claim.created, min((pod.created for pod in pods), default=claim.created)),
            hold=timedelta() if lost else _HOLD,
            values=(("claim", claim.name), ("phase", claim.phase), ("storage class", claim.storage_class or "default")),
            pods=tuple(pod.name for pod in pods),
        )


def unfinished_resizes(facts: Facts) -> Iterator[Problem]:
    """Yield the claims that were asked to grow and do not."""
    users = _users(facts)
    for claim in facts.claims:
        told = [one for one in claim.conditions if one.status == "True" and one.type in (*_ERRORS, _UNFINISHED)]
        if not told and not claim.infeasible:
            continue
        pending = bool(told) and all(one.type == _UNFINISHED for one in told) and not claim.infeasible
        why = "it grows when its pod restarts" if pending else told[0].message.rstrip(".") if told else "refused"
        yield Problem(
            rule=Rule.CLAIM_RESIZE,
            severity=Severity.WARNING,
            subject=_subject(facts, claim, users[claim.namespace, claim.name]),
            title="volume does not grow",
            sentence=f"Volume claim {claim.name} has {claim.size} instead of {claim.wanted}: {why}.",
            command=f"show pvc/{claim.name}",
            since=min((one.since for one in told if one.since), default=None),
            hold=_HOLD_FILE_SYSTEM if pending else _HOLD,
            values=(("claim", claim.name), ("size", claim.size), ("wanted", claim.wanted)),
        )


def _users(facts: Facts) -> defaultdict[tuple[str, str], list[Pod]]:
    """Return the pods that mount each claim."""
    found: defaultdict[tuple[str, str], list[Pod]] = defaultdict(list)
    for pod in facts.pods:
        for claim in pod.claims:
            found[pod.namespace, claim].append(pod)
    return found


def _subject(facts: Facts, claim: ClaimSnapshot, pods: Sequence[Pod]) -> Subject:
    """Return the workload whose pods mount a claim, else the claim."""
    if pods:
        return facts.owner(pods[0])
    return facts.of(claim)
