"""Values for alerting: observations of a cluster, and the incidents that result from them."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Final

from bot.core.alerts.selection import Tags
from bot.core.json_values import ADDED, stored_as
from bot.core.plan import Place
from bot.core.severity import Severity

INCIDENT_ID: Final = re.compile("[0-9a-f]{6}")
UNREACHABLE: Final = "cluster-unreachable"
"""The rule of a cluster that cannot be read. All other rules are those of `bot.core.health`."""
OUTAGE: Final = "outage"
"""The name of the episode in which an incident is critical."""


@dataclass(frozen=True, slots=True, order=True)
class AlertSubject:
    """The subject of an incident, as a command names it: `deploy/web`, `node/worker-1`, `registry/docker.io`.

    The place has no namespace for what belongs to the whole cluster. Routes select by its `tags`.
    """

    place: Place
    label: str
    tags: tuple[Tags, ...] = field(default=(), compare=False, metadata=ADDED)

    @property
    def is_cluster(self) -> bool:
        """Whether it is the cluster itself, which is a subject while it cannot be read."""
        return not self.place.namespace and self.label == f"cluster/{self.place.cluster}"

    def __str__(self) -> str:
        return f"{self.label} in {self.place}" if self.place.namespace else f"{self.label} on {self.place.cluster}"


@dataclass(frozen=True, slots=True)
class AlertFinding:
    """What one rule found.

    `title` fits a headline, `sentence` explains it, and `line` is the command that helps. It has lasted since `since`
    (None where the cluster does not tell), and counts after `pending_for`. `values` are what the rule looked at, and
    `pod` is one that it was seen on.
    """

    rule: str
    severity: Severity
    title: str
    sentence: str
    line: str
    since: datetime | None
    pending_for: timedelta = field(default=timedelta(), metadata=stored_as("hold"))
    values: tuple[tuple[str, str], ...] = ()
    pod: str = ""

    def is_due(self, now: datetime) -> bool:
        """Tell whether it has lasted for its hold time."""
        return self.since is None or self.since + self.pending_for <= now


@dataclass(frozen=True, slots=True)
class FindingGroup:
    """Everything that is wrong with one thing now: the finding that explains the others first.

    `affects` is in trouble because of it: the workloads on a lost node. `shared_cause` is what others may fail on too
    (a registry, a missing Secret). `down` are the affected ones that are critical. `evidence` has a namespace and what
    an affected workload in it reports.
    """

    subject: AlertSubject
    severity: Severity
    findings: tuple[AlertFinding, ...]
    affects: tuple[AlertSubject, ...] = ()
    shared_cause: AlertSubject | None = None
    down: tuple[AlertSubject, ...] = ()
    evidence: tuple[tuple[str, str], ...] = ()


@dataclass(frozen=True, slots=True)
class Observation:
    """One observation of a cluster.

    The `finding_groups` have lasted long enough to alert. `pending` subjects are unhealthy, but not for long enough
    yet; the first of them counts from `due`. The `unassessed_rules` lack data, so their findings cannot be resolved.
    `read_error` is why the cluster cannot be read, since `unreadable_since`.

    `workloads` lists all workloads, or is None if unknown. `stopped` has those scaled to 0, with the tool that did it
    ("" if unknown). `ignored` subjects have problems, but all of them are ignored. `unlisted` has the kinds of
    workloads that the cluster refused to list (`deploy`), each with its namespace, or with "" for any.
    """

    cluster: str
    finding_groups: tuple[FindingGroup, ...] = ()
    pending: frozenset[AlertSubject] = frozenset()
    unassessed_rules: frozenset[str] = frozenset()
    due: datetime | None = None
    read_error: str = ""
    unreadable_since: datetime | None = None
    workloads: frozenset[AlertSubject] | None = None
    stopped: Mapping[AlertSubject, str] = field(default_factory=dict)
    ignored: frozenset[AlertSubject] = frozenset()
    unlisted: frozenset[tuple[str, str]] = frozenset()

    def is_unlisted(self, subject: AlertSubject) -> bool:
        """Tell whether a workload may be missing only because its list was refused."""
        kind = subject.label.partition("/")[0]
        is_refused = not self.unlisted.isdisjoint({(kind, ""), (kind, subject.place.namespace)})
        return is_refused and subject not in (self.workloads or ())


class Resolution(StrEnum):
    """How an incident ended."""

    RECOVERED = "resolved"
    STOPPED = "scaled to 0"
    DELETED = "deleted"
    IGNORED = "ignored"


@dataclass(frozen=True, slots=True)
class Episode:
    """A time in which one rule fires for an incident, or in which it is critical. `name` is the rule, or `OUTAGE`.

    One that `is_symptom` follows from another. `absent_since` is set while it is not seen, but not over yet.
    """

    name: str
    title: str
    since: datetime
    is_symptom: bool = False
    absent_since: datetime | None = None

    @property
    def key(self) -> tuple[str, datetime]:
        """What tells it from an earlier episode of the same name."""
        return self.name, self.since


@dataclass(frozen=True, slots=True)
class IncidentPost:
    """An incident's message in one channel: its `key`, and when it was posted (`at`).

    `notified` is the severity that its readers know of: INFO if they do not know that it is open. `told` has the keys
    of the episodes that they know of. `reminders` counts the reminders since they learned of an outage (`outage_told`).
    `content_hash` changes with what the message shows. A `summary` tells of several incidents.
    """

    channel: str
    key: str
    at: datetime
    notified: Severity
    content_hash: str = field(default="", metadata=stored_as("face"))
    reminders: int = 0
    summary: bool = False
    told: tuple[tuple[str, datetime], ...] = field(default=(), metadata=ADDED)
    outage_told: datetime | None = field(default=None, metadata=ADDED)


@dataclass(frozen=True, slots=True)
class PrecedingChange:
    """What was changed just before something broke, and who changed it, in `description`.

    `key` is the message that tells of it in its `channel`, "" each for a change by another tool.
    `undo` is the line that takes back exactly this change, if it was a deploy.
    """

    at: datetime
    description: str = field(metadata=stored_as("words"))
    channel: str = ""
    key: str = ""
    undo: str = field(default="", metadata=ADDED)


@dataclass(frozen=True, slots=True)
class Incident:
    """Everything that is or was wrong with one thing, from its first finding until it has stayed well.

    `opened` is when it was first reported, and `returned` when it reopened. `healthy_since` is since when it has had no
    findings, or None. `caused_by` names its current cause. `resolution` is how it was `resolved`; if its workload was
    stopped, `ended_by` names the person or tool. `episodes` are those that are not over, and `reworded` is when its
    findings last changed. `outages` are those of what it affects, each named after its subject. `evidence` has a
    namespace and what an affected workload in it reports.
    """

    id: str
    subject: AlertSubject = field(metadata=stored_as("about"))
    severity: Severity
    findings: tuple[AlertFinding, ...]
    since: datetime
    opened: datetime
    affects: tuple[AlertSubject, ...] = ()
    healthy_since: datetime | None = field(default=None, metadata=stored_as("well"))
    resolved: datetime | None = None
    returned: tuple[datetime, ...] = ()
    caused_by: str = field(default="", metadata=stored_as("behind"))
    change: PrecedingChange | None = None
    posts: tuple[IncidentPost, ...] = field(default=())
    resolution: Resolution = field(default=Resolution.RECOVERED, metadata=stored_as("ending"))
    ended_by: str = ""
    episodes: tuple[Episode, ...] = field(default=(), metadata=ADDED)
    reworded: datetime | None = field(default=None, metadata=ADDED)
    outages: tuple[Episode, ...] = field(default=(), metadata=ADDED)
    evidence: tuple[tuple[str, str], ...] = field(default=(), metadata=ADDED)

    @property
    def main(self) -> AlertFinding:
        """The finding that explains the others."""
        return self.findings[0]

    @property
    def began(self) -> datetime:
        """When it was opened, or came back last."""
        return max((self.opened, *self.returned))

    @property
    def outage(self) -> Episode | None:
        """The episode in which it is critical, if that is not over."""
        return next((episode for episode in self.episodes if episode.name == OUTAGE), None)

    def find_post(self, channel: str) -> IncidentPost | None:
        """Return the incident's post in a channel, or None."""
        return next((post for post in self.posts if post.channel == channel), None)


@dataclass(frozen=True, slots=True)
class PastAlert:
    """An incident that is over, or the part of an open one that is: an outage, or a cause that was repaired."""

    id: str
    subject: AlertSubject
    severity: Severity
    title: str
    since: datetime
    until: datetime
    resolution: Resolution = Resolution.RECOVERED
    affects: tuple[AlertSubject, ...] = ()


@dataclass(frozen=True, slots=True)
class Storm:
    """A burst of incidents that share one message in a channel until no more come.

    `last` is the time of the newest, and `told` is when the channel was last notified of new ones.
    """

    channel: str
    key: str
    last: datetime
    told: datetime | None = field(default=None, metadata=ADDED)


@dataclass(frozen=True, slots=True)
class AlertState:
    """All that is known of one cluster's incidents: the open ones, and those that may still come back.

    `first_observed` is the time of the first observation; problems found then are not new. `version` counts the stored
    updates. `past` has all that ended after `recorded_since`, oldest first.
    """

    cluster: str
    incidents: tuple[Incident, ...] = ()
    storms: tuple[Storm, ...] = ()
    first_observed: datetime | None = field(default=None, metadata=stored_as("begun"))
    version: int = 0
    past: tuple[PastAlert, ...] = field(default=(), metadata=ADDED)
    recorded_since: datetime | None = field(default=None, metadata=ADDED)
