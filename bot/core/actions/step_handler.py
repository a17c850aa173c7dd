"""What the executor needs for each type of step, and the values that pass between them."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from typing import Protocol, TypeAlias, TypeVar

from bot.core.cluster import WriteIds
from bot.core.errors import Forbidden, Refused
from bot.core.json_values import Json, get_path
from bot.core.people import Identity
from bot.core.plan import Change, ObjectRef, Preview
from bot.core.reply import Note

W_contra = TypeVar("W_contra", bound=Change, contravariant=True)

ConfirmStep: TypeAlias = Callable[[str], Awaitable[None]]
"""Confirms the lease just before a write, and stores the action id ("" for none) that its target has by then.

Raises Superseded.
"""


@dataclass(frozen=True, slots=True)
class Transition:
    """An object before and after a dry run; empty where it does not exist. Not redacted, so never stored or shown."""

    ref: ObjectRef
    before: Json = field(repr=False)
    after: Json = field(repr=False)


@dataclass(frozen=True, slots=True)
class AppliedStep:
    """A step that was carried out, and the object after it (empty for one of the bot's own).

    `warning` says that its fields could not be released.
    """

    write: Change
    manifest: Json
    warning: Note | None = None

    @property
    def uid(self) -> str:
        return str(get_path(self.manifest, "metadata.uid") or "")

    @property
    def generation(self) -> int:
        value = get_path(self.manifest, "metadata.generation")
        return value if isinstance(value, int) else 0


@dataclass(frozen=True, slots=True)
class Resumption:
    """How to resume a plan: why further writes are forbidden, if they are, and which writes may have been sent.

    For an object without an action id, `is_overtaken` returns whether another action of ours may have written to it
    since.
    """

    refusal: Forbidden | Refused | None
    prior_action_ids: tuple[str, ...]
    is_overtaken: Callable[[ObjectRef], Awaitable[bool]]


class StepHandler(Protocol[W_contra]):
    """Previews, applies and resumes the steps of one type. Each method raises Stale if the precondition fails."""

    async def preview(self, write: W_contra, identity: Identity, /) -> tuple[Preview, Transition | None]:
        """Return what the write would change, with its object if that is on a cluster. Nothing is changed."""
        ...

    async def apply(
        self, write: W_contra, identity: Identity, write_ids: WriteIds, confirm_lease: ConfirmStep, /
    ) -> AppliedStep:
        """Call `confirm_lease`, then write. Raises TimedOut if the write may have happened."""
        ...

    async def resume(
        self,
        write: W_contra,
        identity: Identity,
        write_ids: WriteIds,
        confirm_lease: ConfirmStep,
        resumption: Resumption,
        prior_action_id: str | None,
        /,
    ) -> AppliedStep:
        """Apply the write unless another process already did.

        `prior_action_id` is what that process gave to `confirm_lease`; None if it did not get so far. Raises Overtaken
        if the outcome of its write is unknown, or `resumption.refusal` if a write is needed and no longer permitted.
        """
        ...
