"""Messages of alerts, ready for the outbox: their buttons are stored, and each has the key that it is edited by."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime
from typing import assert_never

from bot.core.alerts.message import render_card, render_thread_update
from bot.core.alerts.notifications import IncidentCard, Notification, ThreadUpdate
from bot.core.alerts.settings import AlertRoute
from bot.core.ledger import Ledger
from bot.core.outbox import Message, Notice
from bot.core.reply import Mention, Note, Reply, Text, Tone
from bot.core.responder import with_stored_buttons
from bot.core.sanitized_reply import sanitize_reply


@dataclass(frozen=True, slots=True)
class AlertWriter:
    """Makes messages. `build_mention` names the people of a group of the policy. Its methods raise StoreUnavailable."""

    ledger: Ledger
    build_mention: Callable[[str], Mention]

    async def build_notification(self, notification: Notification, now: datetime) -> Message:
        """Return what a channel is told."""
        match notification:
            case IncidentCard():
                return await self._build_message(
                    notification.key, notification, render_card(notification, now), Notice.NONE
                )
            case ThreadUpdate():
                key = f"{notification.key}~{notification.event}{notification.number}"
                notice = Notice.CHANNEL if notification.is_broadcast else Notice.THREAD
                return await self._build_message(key, notification, render_thread_update(notification, now), notice)
            case _:
                assert_never(notification)

    async def build_details(self, card: IncidentCard, reply: Reply) -> Message:
        """Return the details message for a new alert's thread."""
        key = f"{card.key}~details"
        return Message(key, card.channel, "", await with_stored_buttons(sanitize_reply(reply), key, self.ledger))

    def build_pause_notice(self, route: AlertRoute, reason: str, now: datetime) -> Message:
        """Return what the owner is told, and nobody else, when their channel gets no alerts any more."""
        parts = (Text(reason), Note("Once that is fixed, `alerts here` in the channel sets them up again."))
        reply = Reply("I paused the alerts of a channel.", Tone.WARN, parts, str(route.place))
        key = f"alerts-paused-{route.id}@{now:%Y-%m-%dT%H:%M:%S}"
        return Message(key, "", route.owner.id, sanitize_reply(reply), private=True)

    async def _build_message(self, key: str, notification: Notification, reply: Reply, notice: Notice) -> Message:
        mentions = tuple(self.build_mention(group) for group in notification.mentions)
        stored_reply = await with_stored_buttons(
            sanitize_reply(replace(reply, parts=(*mentions, *reply.parts))), key, self.ledger
        )
        return Message(key, notification.channel, "", stored_reply, notice=notice)
