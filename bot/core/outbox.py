"""Outgoing messages, and the outbox where they wait until a front end posts them."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass, field
from enum import StrEnum
from typing import Protocol, TypeAlias

from bot.core.json_values import ADDED
from bot.core.reply import Reply


class Notice(StrEnum):
    """The reason for an extra message that repeats an edit, because edits notify nobody.

    A front end whose readers see every edit leaves such a message out.
    """

    NONE = ""
    THREAD = "thread"
    CHANNEL = "channel"
    """As THREAD, and shown in the channel too."""


ChannelCheck: TypeAlias = Callable[[str], Awaitable[str]]
"""Returns why nothing may be posted to a channel, "" if it may. Raises Unavailable if that cannot be checked."""


@dataclass(frozen=True, slots=True)
class Message:
    """The latest text of a message. `key` is its request's id; using a key again edits that message.

    A key `a~b` is a separate message in the conversation of `a`. Only `actor` sees a `private` message; all others go
    to the channel.
    """

    key: str
    channel: str
    actor: str
    reply: Reply
    private: bool = False
    notice: Notice = field(default=Notice.NONE, metadata=ADDED)


@dataclass(frozen=True, slots=True)
class OutgoingMessage:
    """A message for a front end to post, or to edit if it has a `handle` (the front end's id of the posted message).

    The first word of a handle identifies the message in its channel. `may_have_arrived` means that an earlier attempt
    may have arrived.
    """

    message: Message
    version: int
    handle: str = ""
    may_have_arrived: bool = field(default=False, compare=False)


class Outbox(Protocol):
    """Messages wait here until they are posted; only the newest text of each is kept.

    Every method is one transaction, and raises Unavailable where it could not be made.
    """

    async def post(self, message: Message) -> None:
        """Replace the text of a message. Identical text changes nothing.

        Raises Superseded if another process has taken over the message's request or action.
        """
        ...

    async def claim_due(self, limit: int) -> tuple[OutgoingMessage, ...]:
        """Take messages that no other process is posting, the longest waiting first, under a lease.

        New messages of a channel come in order, one at a time. Edits and private messages are not ordered.
        """
        ...

    async def mark_posted(self, outgoing: OutgoingMessage, handle: str) -> None:
        """Mark this version as posted, and store its handle."""
        ...

    async def get_handle(self, key: str) -> str:
        """Return a message's handle; "" if it is unknown or not posted yet."""
        ...

    async def find_key(self, channel: str, message_id: str) -> str:
        """Return the key for a front end's message id in this channel; "" if the message is not ours."""
        ...

    async def mark_failed(self, outgoing: OutgoingMessage, retry_in: float) -> None:
        """Schedule a retry after a failed post, and store `handle` and `may_have_arrived` for it."""
        ...
