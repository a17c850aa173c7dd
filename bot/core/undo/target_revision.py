"""Which revision an undo returns to, decided from the revisions and from what the ledger remembers of each; pure.

Where no earlier pods serve, `find_last_good` decides: the newest earlier revision that ran well until it was replaced.
`find_previous_revision` is kubectl's (`rollout undo`): the one before, whatever became of it.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from bot.core.ledger import RevisionOutcome, RevisionRecord
from bot.core.objects.revisions import group_by_version, name_revision, runs_revision
from bot.core.text.durations import format_ago, format_rounded_duration
from bot.core.workload import Container, Revision, Workload

_SKIP_REASONS: Final[Mapping[RevisionOutcome | None, str]] = {  # a good one is never passed over
    RevisionOutcome.FAILED: "which failed",
    RevisionOutcome.STUCK: "which got stuck",
    None: "of which nothing is recorded",
}
_OUTCOME_VERBS: Final = {
    RevisionOutcome.FAILED: "failed",
    RevisionOutcome.STUCK: "got stuck",
    RevisionOutcome.HEALTHY_BEFORE: "was healthy",
    RevisionOutcome.ROLLED_OUT: "rolled out",
}
_MIN_HEALTHY_TIME: Final = timedelta(
    minutes=1
)  # a revision that was only briefly healthy is described by its rollout time


@dataclass(frozen=True, slots=True)
class SkippedRevision:
    """A newer revision that is skipped, and its last recorded outcome (None if there is none)."""

    revision: Revision
    outcome: RevisionOutcome | None


@dataclass(frozen=True, slots=True)
class UndoTarget:
    """The revision to return to, when it rolled out, and for how long it was healthy (None = not known).

    `skipped` are the newer ones in between, newest first; the revision that is left is not among them. `known_good`
    tells that it ran well until it was replaced. Where nothing is known of a newer one, that is `unobserved`. `serves`
    tells that the cluster chose it: its pods still serve.
    """

    revision: Revision
    known_good: bool
    rolled_out_at: datetime | None
    healthy_for: timedelta | None
    skipped: tuple[SkippedRevision, ...]
    serves: bool = False

    @property
    def unobserved(self) -> Revision | None:
        return next((item.revision for item in self.skipped if item.outcome is None), None)


@dataclass(frozen=True, slots=True)
class NoUndoTarget:
    """There is nothing to return to: `bad` are the earlier revisions, newest first, all failed or stuck."""

    bad: tuple[SkippedRevision, ...]


def find_last_good(
    workload: Workload,
    revisions: Sequence[Revision],
    records: Sequence[RevisionRecord],
    undone: Collection[str] = (),
) -> UndoTarget | NoUndoTarget:
    """Return the newest earlier revision that ran well until it was replaced, whatever tool rolled it out.

    A revision's latest outcome counts: one that passed its deadline and ran well later is good. If none is known to
    be good, the newest without a record is chosen. Revisions that differ only by a restart count as one version. A
    version is skipped if its newest revision is in `undone`: an undo ended its last run.
    """
    versions = group_by_version(workload, revisions)
    current_version = next((version for version in versions if runs_revision(workload, version[-1])), None)
    earlier = [
        version
        for version in reversed(versions)
        if (current_version is None or version[-1].number < current_version[-1].number)
        and version[-1].name not in undone
    ]
    version_records = [
        [record for record in records if record.revision in {revision.name for revision in version}]
        for version in earlier
    ]
    passed = tuple(
        SkippedRevision(version[-1], history[-1].outcome if history else None)
        for version, history in zip(earlier, version_records, strict=True)
    )
    good = [at for at, item in enumerate(passed) if item.outcome is not None and item.outcome.is_good]
    unknown = [at for at, item in enumerate(passed) if item.outcome is None]
    for at in (*good, *unknown):
        rolled_out = [record.at for record in version_records[at] if record.outcome is RevisionOutcome.ROLLED_OUT]
        healthy = _measure_healthy_time(earlier[at], version_records[at])
        return UndoTarget(passed[at].revision, at in good, rolled_out[-1] if rolled_out else None, healthy, passed[:at])
    return NoUndoTarget(passed)


def find_previous_revision(revisions: Sequence[Revision]) -> Revision | None:
    """What `rollout undo` means without a number: the second highest. None where there are fewer than two."""
    return sorted(revisions, key=lambda revision: revision.number)[-2] if len(revisions) > 1 else None


def describe_undo_target(
    choice: UndoTarget,
    running_containers: Sequence[Container],
    now: datetime,
    default_container: Container | None = None,
) -> str:
    """The choice as a sentence without a full stop: "Back to v1.8.1, healthy 6 d; skipping 41 and 42, which failed".

    `default_container` is the container whose versions need no name.
    """
    if choice.healthy_for is not None and (choice.healthy_for >= _MIN_HEALTHY_TIME or choice.rolled_out_at is None):
        reason = f"healthy {format_rounded_duration(choice.healthy_for)}"
    elif choice.rolled_out_at is not None:
        reason = f"rolled out {format_ago(choice.rolled_out_at, now)}"
    else:
        reason = "which still serves" if choice.serves else "of which nothing is recorded"
    skipped = (
        f"; skipping {describe_skipped_revisions(choice.skipped, running_containers, default_container)}"
        if choice.skipped
        else ""
    )
    return f"Back to {name_revision(choice.revision, running_containers, default_container)}, {reason}{skipped}"


def describe_revision_outcome(record: RevisionRecord, now: datetime) -> str:
    """What became of a revision, and when: `failed 4 min ago`."""
    return f"{_OUTCOME_VERBS[record.outcome]} {format_ago(record.at, now)}"


def describe_skipped_revisions(
    skipped: Sequence[SkippedRevision],
    running_containers: Sequence[Container],
    default_container: Container | None = None,
) -> str:
    """Revisions with what became of them, oldest first: "41 (v-bad) and 42 (v-crash), which failed"."""
    groups: dict[RevisionOutcome | None, list[str]] = {}
    for item in reversed(skipped):
        name = name_revision(item.revision, running_containers, default_container)
        number = str(item.revision.number)
        groups.setdefault(item.outcome, []).append(number if name.startswith("revision ") else f"{number} ({name})")
    return ", and ".join(f"{' and '.join(names)}, {_SKIP_REASONS[outcome]}" for outcome, names in groups.items())


def _measure_healthy_time(version: Sequence[Revision], history: Sequence[RevisionRecord]) -> timedelta | None:
    """How long it was healthy when it was last replaced: since it rolled out, or since it was last in trouble."""
    if not history or history[-1].outcome is not RevisionOutcome.HEALTHY_BEFORE:
        return None
    since = [record.at for record in history if record.outcome is not RevisionOutcome.HEALTHY_BEFORE]
    return history[-1].at - (since[-1] if since else version[0].created)
