"""Track the copies of a message in Slack. The outbox stores this as the message's handle."""

from dataclasses import dataclass, replace
from typing import Final, Self

from bot.core import codec

_NO_TS: Final = "-"


@dataclass(frozen=True, slots=True)
class MessageCopy:
    """One posted copy of a message.

    `person` is the recipient of a direct message, "" for the main copy. `version` is the one that it shows. `ts` is ""
    if it cannot be edited: it was ephemeral (`by_url`: sent by a response URL), or could not be posted. `repeat`: it is
    marked as a possible duplicate. `doubtful`: it may have been posted, but has no `ts`.
    """

    channel: str
    ts: str
    version: int
    person: str = ""
    by_url: bool = False
    repeat: bool = False
    doubtful: bool = False


@dataclass(frozen=True, slots=True)
class PostedCopies:
    """All copies, the main one first. `file` is the digest of the uploaded overflow."""

    copies: tuple[MessageCopy, ...] = ()
    file: str = ""

    def find_copy(self, person: str) -> MessageCopy | None:
        return next((copy for copy in self.copies if copy.person == person), None)

    def with_copy(self, new: MessageCopy) -> Self:
        """Add this copy, replacing any for the same person."""
        if self.find_copy(new.person) is None:
            return replace(self, copies=(*self.copies, new))
        return replace(self, copies=tuple(new if copy.person == new.person else copy for copy in self.copies))

    def to_handle(self) -> str:
        """Serialise the handle. It starts with the first copy's `ts`, which identifies the message's thread."""
        return f"{self.copies[0].ts or _NO_TS} {codec.dumps(self)}" if self.copies else ""

    @classmethod
    def from_handle(cls, handle: str) -> Self:
        """Parse a stored handle. Raises ValueError for an unknown format."""
        return codec.loads(cls, handle.partition(" ")[2]) if handle else cls()
