"""Post a message where it was requested, or to the nearest fallback."""

from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from typing import Final, TypeAlias, assert_never

from bot.core.clock import Clock
from bot.core.errors import SteersmanError
from bot.core.outbox import Notice
from bot.core.reply import Note, Reply
from bot.core.requests.outbox_worker import Undeliverable
from bot.slack.api_client import SlackRefusal
from bot.slack.render.render import OverflowFile
from bot.slack.send.counters import SendCounters, SendEvent
from bot.slack.send.delivery import Delivery
from bot.slack.send.destination import Destination, DirectMessage, Ephemeral, InChannel, is_direct
from bot.slack.send.message_api import MessageApi, with_duplicate_note
from bot.slack.send.posted_copies import MessageCopy
from bot.slack.ttl_cache import TtlCache

PlacedCopy: TypeAlias = tuple[MessageCopy, OverflowFile | None]
"""A copy, and what did not fit into it."""

_NOT_MEMBER_CODES: Final = frozenset({"channel_not_found", "not_in_channel"})
_GROUP_DM_NOTE: Final = Note("I am not in this group message, so I cannot post in it.")
_FOR_EVER: Final = timedelta(days=36_500)


class Placement:
    """`name` is how people invite the bot ("@steersman"). All methods raise what `MessageApi` does."""

    def __init__(self, api: MessageApi, clock: Clock, counters: SendCounters, name: str) -> None:
        self._api = api
        self._counters = counters
        self._invitation = Note(
            f"I am not in this channel. `/invite {name}` lets me answer here, and ask others to approve."
        )
        self._direct_channels = TtlCache(api.open_direct_channel, clock, _FOR_EVER)

    async def post_or_edit(self, delivery: Delivery, existing: MessageCopy | None) -> PlacedCopy:
        """Show a message where it was requested: edit it if it is there already, else post it.

        Raises Undeliverable if it can be shown neither there nor to the requester.
        """
        if existing is not None and existing.ts:
            with suppress(SlackRefusal):  # the message is gone, or its channel
                return await self.edit(delivery, existing)
        destination = delivery.destination
        try:
            try:
                return await self._post_new(delivery, destination, existing)
            except SlackRefusal as refusal:
                return await self._post_fallback(delivery, destination, refusal)
        except SlackRefusal as refusal:
            self._counters.add(SendEvent.GIVEN_UP)
            raise Undeliverable(f"A message could not be shown to anyone. {refusal.message}") from refusal

    async def edit(self, delivery: Delivery, copy: MessageCopy) -> PlacedCopy:
        """Update a posted copy."""
        reply = with_duplicate_note(delivery.reply, repeat=copy.repeat)
        overflow = await self._api.edit(copy.channel, copy.ts, reply, delivery.tag)
        return replace(copy, version=delivery.tag.version), overflow

    async def post_direct(self, delivery: Delivery, person: str, *, may_have_arrived: bool) -> PlacedCopy:
        """Post a copy to a person's direct messages."""
        return await self._post_in_channel(
            delivery, await self.get_direct_channel(person), "", may_have_arrived=may_have_arrived
        )

    async def get_direct_channel(self, person: str) -> str:
        """Return the id of the direct messages with a person."""
        return await self._direct_channels.get(person)

    async def _post_new(self, delivery: Delivery, destination: Destination, existing: MessageCopy | None) -> PlacedCopy:
        if existing is not None and existing.by_url:
            return await self._post_by_url(delivery, existing.channel, None, replaces=delivery.from_slash_command)
        match destination:
            case InChannel(channel, thread):
                return await self._post_in_channel(
                    delivery, channel, thread, may_have_arrived=delivery.may_have_arrived
                )
            case Ephemeral(channel, thread, person):
                reply = with_duplicate_note(delivery.reply, repeat=delivery.may_have_arrived)
                overflow = await self._api.post_ephemeral(channel, thread, person, reply, delivery.tag.key)
                return MessageCopy(channel, "", delivery.tag.version), overflow
            case DirectMessage(person):
                return await self.post_direct(delivery, person, may_have_arrived=delivery.may_have_arrived)
            case _:
                assert_never(destination)

    async def _post_fallback(self, delivery: Delivery, destination: Destination, refusal: SlackRefusal) -> PlacedCopy:
        """Answer the requester by the response URL, or by direct message with a pointer in the channel."""
        if isinstance(destination, DirectMessage) or not delivery.requester_id:
            raise refusal
        self._counters.add(SendEvent.FALLBACK_DESTINATION)
        explanation = (
            _GROUP_DM_NOTE
            if delivery.route and delivery.route.group
            else self._explain_refusal(destination.channel, refusal.code)
        )
        if delivery.private and delivery.reply_url:
            with suppress(SlackRefusal):  # its five uses or its half an hour are over
                return await self._post_by_url(delivery, destination.channel, explanation, replaces=False)
        placed = await self.post_direct(delivery, delivery.requester_id, may_have_arrived=delivery.may_have_arrived)
        if not delivery.private and delivery.reply_url:
            pointer = Reply("I have answered you in a direct message.", parts=(explanation,))
            with suppress(SteersmanError):  # the answer itself was sent
                await self._api.post_to_response_url(delivery.reply_url, pointer, replaces=False)
        return placed

    def _explain_refusal(self, channel: str, error_code: str) -> Note:
        """Explain why the reply is not in the channel: slash commands also work where the bot is not a member."""
        if error_code not in _NOT_MEMBER_CODES:
            return Note(f"Slack does not let me write here: {error_code}.")
        return Note("I am not a member of this conversation.") if is_direct(channel) else self._invitation

    async def _post_by_url(
        self, delivery: Delivery, channel: str, explanation: Note | None, *, replaces: bool
    ) -> PlacedCopy:
        reply = delivery.reply.plus(explanation) if explanation else delivery.reply
        overflow = await self._api.post_to_response_url(delivery.reply_url, reply, replaces=replaces)
        return MessageCopy(channel, "", delivery.tag.version, by_url=True), overflow

    async def _post_in_channel(
        self, delivery: Delivery, channel: str, thread: str, *, may_have_arrived: bool
    ) -> PlacedCopy:
        broadcast = delivery.outgoing.message.notice is Notice.CHANNEL
        posted = await self._api.post(
            channel, thread, delivery.reply, delivery.tag, may_have_arrived=may_have_arrived, broadcast=broadcast
        )
        copy = MessageCopy(channel, posted.ts, posted.version, repeat=posted.repeat)
        if copy.version != delivery.tag.version:  # an older text, found again
            return await self.edit(delivery, copy)
        return copy, posted.overflow
