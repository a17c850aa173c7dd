"""Replies to one request. A request has one message, and each further reply edits it."""

from contextlib import suppress
from dataclasses import dataclass, replace

from bot.core.errors import StoreUnavailable, Superseded
from bot.core.inbox import Conversation
from bot.core.ledger import Ledger
from bot.core.outbox import Message, Notice
from bot.core.reply import Note, Reply
from bot.core.sanitized_reply import sanitize_reply


@dataclass(frozen=True, slots=True)
class Responder:
    """Sends replies to the conversation of one request, under its key.

    A message about an action's step is built first (`build_message`), stored in that step's transaction, then
    delivered. So a step is announced if and only if it happened.
    """

    key: str
    channel: str
    actor: str
    conversation: Conversation
    ledger: Ledger
    requester: str = ""
    """Whose change is told of; "" for what changes nothing."""
    notes: tuple[Note, ...] = ()
    """What each reply says about the request's line."""
    private: bool = False
    """Whether only the requester sees any reply."""

    async def __call__(self, reply: Reply) -> None:
        await self.conversation.post(await self.build_message(reply))

    async def reply_privately(self, reply: Reply) -> None:
        """Send a reply that only the requester sees."""
        await self.conversation.post(await self.build_message(reply, private=True))

    async def build_message(self, reply: Reply, *, private: bool = False) -> Message:
        private = private or self.private
        stored_reply = await with_stored_buttons(sanitize_reply(reply.plus(*self.notes)), self.key, self.ledger)
        attributed = replace(stored_reply, requester="" if private else self.requester)
        return Message(self.key, self.channel, self.actor, attributed, private)

    async def build_notice(self, key_suffix: str, reply: Reply, kind: Notice) -> Message:
        """A new message beside the one that is edited, one for each `key_suffix`."""
        key = f"{self.key}~{key_suffix}"
        stored_reply = await with_stored_buttons(sanitize_reply(reply), key, self.ledger)
        return Message(key, self.channel, self.actor, stored_reply, notice=kind)

    def for_message(self, key: str, channel: str, actor: str) -> "Responder":
        """Return a responder for another message key."""
        return replace(self, key=key, channel=channel, actor=actor, requester="", notes=(), private=False)

    async def deliver(self, message: Message) -> None:
        """Deliver a message that was stored with a step. If that fails, it stays in the outbox.

        They also stay there if another process owns the message, as when a decision edits the requester's card.
        """
        with suppress(StoreUnavailable, Superseded):
            await self.conversation.post(message)


async def with_stored_buttons(reply: Reply, key: str, ledger: Ledger) -> Reply:
    """Store the reply's buttons for this message key, and return the reply with their ids."""
    stored = iter(await ledger.store_buttons(reply.buttons(), key))
    return reply.with_buttons(lambda _: next(stored))
