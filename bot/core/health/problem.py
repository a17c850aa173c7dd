"""A problem of a cluster as a value: which rule found it, whose it is, how bad it is, since when, and what to do."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import StrEnum

from bot.core.args import KIND_WORDS
from bot.core.plan import Place
from bot.core.severity import Severity as Severity


class Rule(StrEnum):
    """The rule ids, most specific cause first: a workload's first problem explains its others.

    The ids appear in annotations and will be stored with alerts, so they do not change.
    """

    NODE_NOT_READY = "node-not-ready"
    NODE_FAULT = "node-fault"
    NODE_FLAPPING = "node-flapping"
    NODE_PRESSURE = "node-pressure"
    PODS_REFUSED = "pods-refused"
    CLAIM_UNBOUND = "claim-unbound"
    IMAGE_PULL = "image-pull"
    CANNOT_START = "cannot-start"
    OUT_OF_MEMORY = "out-of-memory"
    CRASH_LOOP = "crash-loop"
    EVICTED = "evicted"
    UNSCHEDULABLE = "unschedulable"
    STUCK_STARTING = "stuck-starting"
    NOT_READY = "not-ready"
    ROLLOUT_STUCK = "rollout-stuck"
    UNAVAILABLE = "unavailable"
    CRON_JOB_STUCK = "cron-job-stuck"
    JOB_FAILED = "job-failed"
    CRON_JOB_MISSED = "cron-job-missed"
    NO_ENDPOINTS = "no-endpoints"
    INGRESS_BROKEN = "ingress-broken"
    NO_ADDRESS = "no-address"
    LOAD_BALANCER_FAILING = "load-balancer-failing"
    CERTIFICATE_EXPIRES = "certificate-expires"
    CERTIFICATE_NOT_ISSUED = "certificate-not-issued"
    API_UNAVAILABLE = "api-unavailable"
    VOLUME_FAILED = "volume-failed"
    CLAIM_RESIZE = "claim-resize"
    AUTOSCALER_BROKEN = "autoscaler-broken"
    AUTOSCALER_MISMATCH = "autoscaler-mismatch"
    AUTOSCALER_AT_MAXIMUM = "autoscaler-at-maximum"
    QUOTA_FULL = "quota-full"
    QUOTA_EXCEEDED = "quota-exceeded"
    BUDGET_UNHEALTHY = "budget-unhealthy"
    STUCK_DELETING = "stuck-deleting"
    FINALIZER_STUCK = "finalizer-stuck"
    QUOTA_NEARLY_FULL = "quota-nearly-full"
    BUDGET_BLOCKS_DRAINS = "budget-blocks-drains"
    JOB_RUNS_LONG = "job-runs-long"
    CRON_JOB_SUSPENDED = "cron-job-suspended"
    NODE_CORDONED = "node-cordoned"
    NODE_FULL = "node-full"
    PODS_MISSCHEDULED = "pods-misscheduled"
    REQUESTS_OVERCOMMITTED = "requests-overcommitted"
    QUOTAS_OVERCOMMITTED = "quotas-overcommitted"
    VERSION_MISMATCH = "version-mismatch"
    DEPRECATED_API = "deprecated-api"

    @property
    def rank(self) -> int:
        """The place in the order above, 0 for the first."""
        return _RANKS[self]


_RANKS = {rule: rank for rank, rule in enumerate(Rule)}


def is_rule_listed(rule: Rule, annotation: str) -> bool:
    """Tell whether the text of an ignore annotation names a rule, or all of them."""
    return bool({"*", rule.value} & {word.strip() for word in annotation.split(",")})


@dataclass(frozen=True, slots=True, order=True)
class Subject:
    """The object that a problem belongs to: the owning workload of a pod, a node, else the object itself.

    `place` has no namespace for a node.
    """

    place: Place
    kind: str
    name: str

    @property
    def label(self) -> str:
        """How a command names it: `deploy/web`, `node/worker-1`."""
        kind = KIND_WORDS.get(self.kind.lower())
        return f"{kind.short if kind else self.kind.lower()}/{self.name}"


@dataclass(frozen=True, slots=True)
class Problem:
    """One thing that is wrong with one subject, by one rule.

    `title` fits a headline ("image cannot be pulled"), `sentence` explains it. `since` is read from the objects' own
    times, None where they keep none; it counts once it has lasted for `pending_for`. `values` are what the rule looked
    at, as names and texts. `command` is the next step without the place, which `line` adds.

    `pods` are the pods that it was seen on and `nodes` the nodes under them, "" for a pod without
    one. `shared_cause` is what others may fail on too: a registry, a missing Secret. `labels` are the subject's own
    and, for other keys, those of its pods; `assess_cluster` fills them in.
    """

    rule: Rule
    severity: Severity
    subject: Subject
    title: str
    sentence: str
    command: str
    since: datetime | None
    pending_for: timedelta = timedelta()
    values: tuple[tuple[str, str], ...] = ()
    pods: tuple[str, ...] = ()
    nodes: frozenset[str] = frozenset()
    shared_cause: Subject | None = None
    labels: Mapping[str, str] = field(default_factory=dict, compare=False)

    @property
    def due(self) -> datetime | None:
        """When `pending_for` is over; None if its start is unknown, in which case it counts at once."""
        return None if self.since is None else self.since + self.pending_for

    def is_due(self, now: datetime) -> bool:
        """Tell whether it has lasted long enough."""
        return self.due is None or self.due <= now

    @property
    def line(self) -> str:
        """The command with its place, as a button runs it."""
        place = self.subject.place
        return f"{self.command} --cluster {place.cluster}{f' -n {place.namespace}' if place.namespace else ''}"
