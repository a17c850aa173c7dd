"""How far the rollout of one action has come: the state of each of its workloads, and how each ended."""

from dataclasses import dataclass
from enum import StrEnum

from bot.core.diagnosis.rollout_snapshot import RolloutSnapshot
from bot.core.diagnosis.stuck_rollout import Cause
from bot.core.reply import Part, Tone
from bot.core.rollouts.status import RolloutOutcome
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.workload import Revision


class Phase(StrEnum):
    """Whether it goes on by itself (MOVING), waits for a person (STUCK), or is over (ENDED)."""

    MOVING = "moving"
    STUCK = "stuck"
    ENDED = "ended"


@dataclass(frozen=True, slots=True)
class ProgressUpdate:
    """One state of the message."""

    phase: Phase
    headline: str
    tone: Tone
    parts: tuple[Part, ...]


@dataclass(frozen=True, slots=True)
class FollowResult:
    """How the follow of one pin ended. `text` is a sentence without a full stop.

    `revision` is the stable name of the revision that was rolled out, "" where it was never seen.
    """

    tracked_write: TrackedWrite
    outcome: RolloutOutcome
    text: str
    cause: Cause | None
    revision: str
    healthy_revision: Revision | None = None
    """The revision that this rollout has shown to work. A scaling shows nothing, nor does a rollout without pods."""


@dataclass(frozen=True, slots=True)
class ObjectState:
    """The state of an object other than a workload. `text` is a sentence without a full stop.

    `outcome` is None while it is open; `stuck` tells that it needs a person meanwhile.
    """

    text: str
    outcome: RolloutOutcome | None = None
    parts: tuple[Part, ...] = ()
    stuck: bool = False


@dataclass(frozen=True, slots=True)
class RolloutProgress:
    """The progress of one tracked write. `read_error` says why it cannot be fully observed now."""

    tracked_write: TrackedWrite
    phase: Phase = Phase.MOVING
    snapshot: RolloutSnapshot | None = None
    read_error: str = ""
    result: FollowResult | None = None

    @property
    def cause(self) -> Cause | None:
        if self.result is not None:
            return self.result.cause
        return self.snapshot.cause if self.snapshot else None
