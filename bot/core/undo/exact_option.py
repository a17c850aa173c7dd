"""The option `--exactly` of `undo`, in which a button stores what its message showed; pure."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Final, Self

from bot.core.diagnosis.rollout_snapshot import RolloutSnapshot
from bot.core.errors import Choice, Refused
from bot.core.image import format_version
from bot.core.objects.revisions import hash_version, runs_revision
from bot.core.rollouts.app_state import find_main_container
from bot.core.workload import Revision, Workload

_DIGITS: Final = 10


@dataclass(frozen=True, slots=True)
class ExactUndo:
    """The undo of one workload, written as `deploy/web:3fa91c07de:web-5d9c7b8f6`.

    `template_hash` is the start of the hash of the pod template to take back. `revision_name` is the name of the
    revision to return to, "" if the message named none.
    """

    label: str
    template_hash: str
    revision_name: str = ""

    def __str__(self) -> str:
        return ":".join(filter(None, (self.label, self.template_hash, self.revision_name)))

    @classmethod
    def from_workload(cls, workload: Workload, revision: Revision | None = None) -> Self:
        return cls(workload.label, hash_version(workload)[:_DIGITS], revision.name if revision else "")

    @classmethod
    def parse(cls, text: str) -> Self:
        """Read the written form. Raises ValueError."""
        parts = text.split(":")
        if len(parts) not in (2, 3) or not all(parts):
            raise ValueError("is set by Undo buttons; use `--to` to name a version")
        return cls(*parts)


def find_named_revision(snapshot: RolloutSnapshot) -> Revision | None:
    """Return the earlier version that a message about this snapshot names as serving; None if it names none."""
    serving = snapshot.serving_revisions
    return serving[0] if len(serving) == 1 and not runs_revision(snapshot.workload, serving[0]) else None


def write_undo_line(app: str, undos: Sequence[ExactUndo], at: str) -> str:
    """Return the line of an Undo button with these exact targets."""
    return " ".join(("undo", app, *(f"--exactly {undo}" for undo in undos), at))


def write_serving_line(app: str, snapshots: Sequence[RolloutSnapshot], at: str) -> str:
    """Return the line of the Undo button under a message that shows these rollouts."""
    undos = [ExactUndo.from_workload(snapshot.workload, find_named_revision(snapshot)) for snapshot in snapshots]
    return write_undo_line(app, undos, at)


def guard_line(line: str, workloads: Sequence[Workload]) -> str:
    """Return an undo line that holds only while these workloads keep their pod templates, restarts aside."""
    if not line.startswith(("undo ", "rollout undo ")):
        return line  # `apply --undo` and `config undo` compare the fields themselves
    return " ".join((line, *(f"--exactly {ExactUndo.from_workload(workload)}" for workload in workloads)))


def check_unchanged(app: str, exactly: Sequence[str], workloads: Sequence[Workload], at: str) -> None:
    """Raise Refused unless each workload still has the pod template that a button has stored."""
    for exact in map(ExactUndo.parse, exactly):
        workload = next((workload for workload in workloads if workload.label == exact.label), None)
        if workload is None:
            raise refuse_button(f"{exact.label} is no longer a part of {app}", app, at)
        if ExactUndo.from_workload(workload).template_hash != exact.template_hash:
            version = format_version(find_main_container(workload, app).image)
            raise refuse_button(f"{exact.label} was changed since, and is set to {version} now", app, at)


def refuse_button(reason: str, app: str, at: str, *choices: Choice) -> Refused:
    """Return the answer to a button whose message is out of date."""
    newest = Choice("Undo the newest change", f"undo {app} {at}")
    return Refused(f"This button is out of date: {reason}.", hint="Nothing was changed.", choices=(newest, *choices))
