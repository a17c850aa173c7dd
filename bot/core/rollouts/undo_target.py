"""Which revision an undo returns to, decided from the revisions and from what the ledger remembers of each; pure.

Where no earlier pods serve, `last_good` decides: the newest earlier revision that ran well until it was replaced.
`previous` is kubectl's (`rollout undo`): the one before, whatever became of it.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Final

from bot.core.image import version_beside
from bot.core.ledger import Fate, RevisionFate
from bot.core.objects.revisions import distinct, runs
from bot.core.text.durations import ago, span
from bot.core.workload import Container, Revision, Workload

_BECAME: Final[Mapping[Fate | None, str]] = {  # a good one is never passed over
    Fate.FAILED: "which failed",
    Fate.STUCK: "which got stuck",
    None: "of which nothing is recorded",
}
_DID: Final = {
    Fate.FAILED: "failed",
    Fate.STUCK: "got stuck",
    Fate.HEALTHY_BEFORE: "was healthy",
    Fate.ROLLED_OUT: "rolled out",
}
_TELLING: Final = timedelta(minutes=1)  # a revision that was only briefly healthy is described by its rollout time


@dataclass(frozen=True, slots=True)
class Skipped:
    """A newer revision that is skipped, and its last recorded outcome (None if there is none)."""

    revision: Revision
    fate: Fate | None


@dataclass(frozen=True, slots=True)
class UndoTarget:
    """The revision to return to, when it rolled out, and for how long it was healthy (None = not known).

    `skipped` are the newer ones in between, newest first; the revision that is left is not among them. `known` tells
    that it ran well until it was replaced. Where nothing is known of a newer one, that is `unobserved`.
    `serves` tells that the cluster chose it: its pods still serve.
    """

    to: Revision
    known: bool
    rolled_out: datetime | None
    healthy: timedelta | None
    skipped: tuple[Skipped, ...]
    serves: bool = False

    @property
    def unobserved(self) -> Revision | None:
        return next((item.revision for item in self.skipped if item.fate is None), None)


@dataclass(frozen=True, slots=True)
class NoUndoTarget:
    """There is nothing to return to: `bad` are the earlier revisions, newest first, all failed or stuck."""

    bad: tuple[Skipped, ...]


def last_good(
    workload: Workload,
    revisions: Sequence[Revision],
    fates: Sequence[RevisionFate],
    left: Collection[str] = (),
) -> UndoTarget | NoUndoTarget:
    """Return the newest earlier revision that ran well until it was replaced, whatever tool rolled it out.

    A revision's latest outcome counts: one that passed its deadline and ran well later is good. Where none is known to
    be good it is the newest of which nothing is recorded. Revisions that differ only by a restart are one. Those named
    whose newest revision is named in `left` are no candidates: an undo ended their last run.
    """
    versions = distinct(workload, revisions)
    stands = next((version for version in versions if runs(workload, version[-1])), None)
    earlier = [
        version
        for version in reversed(versions)
        if (stands is None or version[-1].number < stands[-1].number) and version[-1].name not in left
    ]
    lives = [[fate for fate in fates if fate.revision in {one.name for one in version}] for version in earlier]
    passed = tuple(
        Skipped(version[-1], life[-1].fate if life else None) for version, life in zip(earlier, lives, strict=True)
    )
    good = [at for at, item in enumerate(passed) if item.fate is not None and item.fate.good]
    unknown = [at for at, item in enumerate(passed) if item.fate is None]
    for at in (*good, *unknown):
        rolled_out = [fate.at for fate in lives[at] if fate.fate is Fate.ROLLED_OUT]
        healthy = _healthy(earlier[at], lives[at])
        return UndoTarget(passed[at].revision, at in good, rolled_out[-1] if rolled_out else None, healthy, passed[:at])
    return NoUndoTarget(passed)


def previous(revisions: Sequence[Revision]) -> Revision | None:
    """What `rollout undo` means without a number: the second highest. None where there are fewer than two."""
    return sorted(revisions, key=lambda revision: revision.number)[-2] if len(revisions) > 1 else None


def title(revision: Revision, leaving: Sequence[Container], usual: Container | None = None) -> str:
    """Name a revision by how it differs from the running containers: `v1.8.1`, `web v1, proxy 3`, `revision 12`.

    Init containers are named only where nothing else differs. A single version is that of `usual`, if given: with any
    other container it is named.
    """
    images = {container.name: container.image for container in leaving}
    changed = [container for container in revision.containers if images.get(container.name) != container.image]
    told = [container for container in changed if not container.init] or changed
    versions = {one.name: version_beside(one.image, images.get(one.name, one.image)) for one in told}
    if not versions:
        return f"revision {revision.number}"
    if len(set(versions.values())) == 1 and (usual is None or usual.name in versions):
        return next(iter(versions.values()))
    return ", ".join(f"{name} {version}" for name, version in versions.items())


def words(choice: UndoTarget, leaving: Sequence[Container], now: datetime, usual: Container | None = None) -> str:
    """The choice as a sentence without a full stop: "Back to v1.8.1, healthy 6 d; skipping 41 and 42, which failed".

    `usual` is the container whose versions need no name.
    """
    if choice.healthy is not None and (choice.healthy >= _TELLING or choice.rolled_out is None):
        why = f"healthy {span(choice.healthy)}"
    elif choice.rolled_out is not None:
        why = f"rolled out {ago(choice.rolled_out, now)}"
    else:
        why = "which still serves" if choice.serves else "of which nothing is recorded"
    skipped = f"; skipping {skipped_words(choice.skipped, leaving, usual)}" if choice.skipped else ""
    return f"Back to {title(choice.to, leaving, usual)}, {why}{skipped}"


def fate_words(fate: RevisionFate, now: datetime) -> str:
    """What became of a revision, and when: `failed 4 m ago`."""
    return f"{_DID[fate.fate]} {ago(fate.at, now)}"


def skipped_words(skipped: Sequence[Skipped], leaving: Sequence[Container], usual: Container | None = None) -> str:
    """Revisions with what became of them, oldest first: "41 (v-bad) and 42 (v-crash), which failed"."""
    groups: dict[Fate | None, list[str]] = {}
    for item in reversed(skipped):
        name = title(item.revision, leaving, usual)
        number = str(item.revision.number)
        groups.setdefault(item.fate, []).append(number if name.startswith("revision ") else f"{number} ({name})")
    return ", and ".join(f"{' and '.join(names)}, {_BECAME[fate]}" for fate, names in groups.items())


def _healthy(version: Sequence[Revision], life: Sequence[RevisionFate]) -> timedelta | None:
    """How long it was healthy when it was last replaced: since it rolled out, or since it was last in trouble."""
    if not life or life[-1].fate is not Fate.HEALTHY_BEFORE:
        return None
    since = [fate.at for fate in life if fate.fate is not Fate.HEALTHY_BEFORE]
    return life[-1].at - (since[-1] if since else version[0].created)
