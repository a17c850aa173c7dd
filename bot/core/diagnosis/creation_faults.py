"""Why the API server refuses to create pods, or the claims of their volumes: quota, admission, limits. Pure."""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from bot.core.diagnosis.faults import CLOCK_SKEW, Fault, trim_message
from bot.core.pod import Event
from bot.core.workload import Workload

_POD_IN_MESSAGE: Final = re.compile(r'pods "([^"]+)"')
# What controllers and the API server put before the reason. The names in it may hold any word, "quota" for example.
_PREFIX: Final = re.compile(
    r'(?:Error creating: |.{1,600}? failed error: )?(?:(?P<resource>[\w.]+) "[^"]*" is forbidden: )?', re.DOTALL
)
_NAME_PREFIX_LENGTH: Final = (
    58  # characters of a ReplicaSet's name in those of its pods (k8s.io/apiserver, pkg/storage/names)
)
_FULL: Final = re.compile(r"exceeded quota: [\w.-]+")
_CLAIMS: Final = "persistentvolumeclaims"


@dataclass(frozen=True, slots=True)
class _Refusal:
    """A reason to refuse pods: `pattern` is a pattern for its beginning. `transient`: the next attempt may succeed."""

    pattern: str
    title: str
    lead: str
    hint: str
    fields: tuple[str, ...] = ()
    transient: bool = False


# The first match counts. The words are those of the admission plugins (kubernetes, plugin/pkg/admission, and
# k8s.io/apiserver, pkg/admission/plugin).
_REFUSALS: Final = (
    _Refusal(
        "exceeded quota: ",
        "quota is full",
        "The namespace's quota allows no more {what}",
        "Ask for less, free something, or raise the quota.",
        ("replicas", "resources"),
    ),
    _Refusal(
        "failed quota: .* must specify ",
        "resources are not set",
        "The namespace has a quota, so every container must set its resources",
        "Set them in the workload, or give the namespace defaults (a LimitRange).",
        ("resources",),
    ),
    _Refusal(
        "insufficient quota to ",
        "no quota covers the pods",
        "The cluster allows such {what} only where a quota covers them",
        "Choose another priority class, or ask for such a quota.",
        ("priorityClassName", "resources"),
    ),
    _Refusal(
        "status unknown for quota: |(?:internal error occurred: )?resource quota evaluation timed out",
        "quota is not counted yet",
        "The cluster has not counted the namespace's quota yet",
        "This passes by itself; the controller tries again.",
        transient=True,
    ),
    _Refusal(
        "violates podsecurity ",
        "pods are refused by Pod Security",
        "The namespace's Pod Security level refuses the pods",
        "Adjust the securityContext, or undo.",
        ("securityContext", "hostNetwork", "hostPID", "hostIPC", "volumes", "ports"),
    ),
    _Refusal(
        "(?:internal error occurred: )?failed calling webhook ",
        "an admission webhook does not answer",
        "No {what} can be created while an admission webhook does not answer",
        "Ask the people who run the webhook to repair it.",
    ),
    _Refusal(
        "admission webhook ",
        "pods are refused by an admission webhook",
        "An admission webhook refuses the {what}",
        "Do what it asks for, or undo.",
    ),
    _Refusal(
        "validatingadmissionpolicy ",
        "pods are refused by an admission policy",
        "An admission policy of the cluster refuses the {what}",
        "Do what it asks for, or undo.",
    ),
    _Refusal(
        "error looking up service account ",
        "service account is missing",
        "The pods' service account does not exist",
        "Create it, or undo.",
        ("serviceAccountName", "serviceAccount"),
    ),
    _Refusal(
        r"\[?(?:minimum|maximum|\S+ max limit) .* per \w+ is ",
        "pods break the namespace's limits",
        "A LimitRange of the namespace refuses the {what}",
        "Adjust the resources, or undo.",
        ("resources",),
    ),
)
_REFUSED: Final = _Refusal(
    "", "pods cannot be created", "The API server refuses to create the {what}", "Correct what it names, or undo."
)


def find_creation_fault(
    workload: Workload, revision_name: str, pod_count: int, events: Sequence[Event], *, since: datetime
) -> Fault | None:
    """Pods of this revision that the API server refuses to create. `pod_count` is how many pods exist.

    For any revision of a Deployment, `revision_name` is the start that all their names have: `web-`.
    Deployments tell it in a condition (ReplicaFailure), the other kinds only in events. Each attempt has a new name for
    the pod, which is left out: it is one fault, however often it is tried.
    """
    message = _find_failure_message(workload, revision_name, events, since) if pod_count < workload.replicas else ""
    return diagnose_refusal(message) if message else None


def diagnose_refusal(message: str) -> Fault:
    """Explain the message with which the API server refused a pod or its claim."""
    prefix = _PREFIX.match(message)
    detail = trim_message(message[prefix.end() :] if prefix else message).rstrip(".")
    refusal = next((refusal for refusal in _REFUSALS if re.match(refusal.pattern, detail, re.IGNORECASE)), _REFUSED)
    objects = "volume claims" if prefix and prefix["resource"] == _CLAIMS else "pods"
    return Fault(
        reason="FailedCreate",
        title=refusal.title,
        explanation=f"{refusal.lead.format(what=objects)}: {detail}.",
        hint=refusal.hint,
        certain=not refusal.transient,
        fields=refusal.fields,
        evidence=detail,
        shared=full[0] if (full := _FULL.match(detail)) else "",
    )


def find_refusal(events: Sequence[Event]) -> str:
    """Return why the API server refused the last pod that a controller tried to create, given its events."""
    attempts = [event for event in events if event.reason in ("FailedCreate", "SuccessfulCreate")]
    newest = max(attempts, key=lambda event: event.last, default=None)
    if newest is None or newest.reason != "FailedCreate":
        return ""
    return trim_message(_PREFIX.sub("", newest.message, count=1)).rstrip(".")


def _find_failure_message(workload: Workload, revision_name: str, events: Sequence[Event], since: datetime) -> str:
    condition = workload.status.find_condition("ReplicaFailure")
    if condition is not None and condition.status == "True":
        pod_match = _POD_IN_MESSAGE.search(condition.message)
        # The condition may still refer to an older ReplicaSet, whose pods nobody needs any more.
        if pod_match is None or pod_match[1].startswith(revision_name[:_NAME_PREFIX_LENGTH]):
            return condition.message
    controllers = {("ReplicaSet", revision_name), (workload.kind.kind, workload.name)}
    attempts = [
        event
        for event in events
        if (event.kind, event.name) in controllers
        and event.reason in ("FailedCreate", "SuccessfulCreate")
        and event.last >= since - CLOCK_SKEW
    ]
    newest = max(attempts, key=lambda event: event.last, default=None)
    return newest.message if newest is not None and newest.reason == "FailedCreate" else ""
