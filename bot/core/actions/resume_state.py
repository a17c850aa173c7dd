"""An action that is being carried out, with all that another process needs to continue it."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field, replace
from typing import Self

from bot.core import codec
from bot.core.actions.proposal import Proposal
from bot.core.cluster import Reader, WriteIds
from bot.core.errors import Forbidden, Refused
from bot.core.json_values import stored_as
from bot.core.ledger import ActionRecord
from bot.core.masking import has_secrets
from bot.core.people import Identity
from bot.core.responder import Responder
from bot.core.rollouts.tracked_write import TrackedWrite


@dataclass(frozen=True, slots=True)
class ResumeState:
    """What is to be done, the ids of each step, and, once it is done, what is followed."""

    proposal: Proposal = field(metadata=stored_as("offer"))
    write_ids: tuple[WriteIds, ...] = field(metadata=stored_as("stamps"))
    tracked_writes: tuple[TrackedWrite, ...] = field(default=(), metadata=stored_as("pins"))

    def to_json(self) -> str:
        """As the ledger keeps it: a body that holds what looks like a secret is left out.

        An undo restores a whole template, including its environment. After a restart such a step can be recognised as
        done, but not sent (`Executor.resume`).
        """
        plan = self.proposal.plan
        steps = tuple(replace(step, body={}) if has_secrets(step.body) else step for step in plan.steps)
        if plan.secret_key:  # another process must not write the placeholder
            steps = (replace(steps[0], body={}), *steps[1:])
        return codec.dumps(replace(self, proposal=replace(self.proposal, plan=replace(plan, steps=steps))))

    @classmethod
    def from_json(cls, text: str) -> Self:
        """Parse stored work. Raises ValueError for an unknown format."""
        return codec.loads(cls, text)


@dataclass(frozen=True, slots=True)
class RunningAction:
    """An action that this process carries out: its record, its work, its identity, and where it is reported."""

    record: ActionRecord
    resume_state: ResumeState
    identity: Identity
    reader: Reader
    responder: Responder
    find_refusal: Callable[[], Awaitable[Forbidden | Refused | None]]
    """Return why it may write no more, by the policy and the locks of this moment."""

    @property
    def place(self) -> str:
        return str(self.record.place)
