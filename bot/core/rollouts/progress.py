"""How far the rollout of one action has come: the state of each of its workloads, and how each ended."""

from dataclasses import dataclass
from enum import StrEnum

from bot.core.reply import Part, Tone
from bot.core.rollouts.diagnosis import Cause
from bot.core.rollouts.snapshot import RolloutSnapshot
from bot.core.rollouts.status import Verdict
from bot.core.rollouts.tracked_write import TrackedWrite
from bot.core.workload import Revision


class Phase(StrEnum):
    """Whether it goes on by itself (MOVING), waits for a person (STUCK), or is over (ENDED)."""

    MOVING = "moving"
    STUCK = "stuck"
    ENDED = "ended"


@dataclass(frozen=True, slots=True)
class Update:
    """One state of the message."""

    phase: Phase
    headline: str
    tone: Tone
    parts: tuple[Part, ...]


@dataclass(frozen=True, slots=True)
class Ending:
    """How the follow of one pin ended. `text` is a sentence without a full stop.

    `revision` is the stable name of the revision that was rolled out, "" where it was never seen.
    """

    pin: TrackedWrite
    verdict: Verdict
    text: str
    cause: Cause | None
    revision: str
    healthy_revision: Revision | None = None
    """The revision that this rollout has shown to work. A scaling shows nothing, nor does a rollout without pods."""


@dataclass(frozen=True, slots=True)
class ObjectState:
    """The state of an object other than a workload. `text` is a sentence without a full stop.

    `verdict` is None while it is open; `stuck` tells that it needs a person meanwhile.
    """

    text: str
    verdict: Verdict | None = None
    parts: tuple[Part, ...] = ()
    stuck: bool = False


@dataclass(frozen=True, slots=True)
class RolloutProgress:
    """The progress of one tracked write. `trouble` says why it cannot be fully observed now."""

    pin: TrackedWrite
    phase: Phase = Phase.MOVING
    sight: RolloutSnapshot | None = None
    trouble: str = ""
    ending: Ending | None = None

    @property
    def cause(self) -> Cause | None:
        if self.ending is not None:
            return self.ending.cause
        return self.sight.cause if self.sight else None
