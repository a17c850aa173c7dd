"""Messages of alerts, ready for the outbox: their buttons are stored, and each has the key that it is edited by."""

from collections.abc import Callable
from dataclasses import dataclass, replace
from datetime import datetime
from typing import assert_never

from bot.core.alerts.message import render_card, render_thread_update
from bot.core.alerts.notifications import IncidentCard, Notification, ThreadUpdate
from bot.core.alerts.route_line import build_route_line
from bot.core.alerts.settings import AlertRoute
from bot.core.json_values import compute_digest
from bot.core.ledger import Ledger
from bot.core.outbox import Message, Notice
from bot.core.reply import Mention, Note, Reply, Text, Tone
from bot.core.responder import with_stored_buttons
from bot.core.sanitized_reply import sanitize_reply
from bot.core.schedules.take_over import build_take_over_reply


@dataclass(frozen=True, slots=True)
class AlertWriter:
    """Makes messages. `build_mention` names the people of a group of the policy. Its methods raise StoreUnavailable."""

    ledger: Ledger
    build_mention: Callable[[str], Mention]

    async def build_notification(self, notification: Notification, now: datetime) -> Message:
        """Return what a channel is told."""
        match notification:
            case IncidentCard():
                return await self._build_message(notification, render_card(notification, now), now, Notice.NONE)
            case ThreadUpdate():
                notice = Notice.CHANNEL if notification.is_broadcast else Notice.THREAD
                return await self._build_message(notification, render_thread_update(notification, now), now, notice)
            case _:
                assert_never(notification)

    async def build_details(self, notification: Notification, reply: Reply, now: datetime) -> Message:
        """Return the details of a new alert or a new cause, for its thread."""
        return await self._store_buttons(f"{_build_key(notification, now)}~details", notification.channel, reply)

    async def build_take_over_notice(self, route: AlertRoute, reason: str) -> Message:
        """Return what a channel is told when the owner of its alerts may no longer read them."""
        reply = build_take_over_reply(route.description, reason, route.place, build_route_line(route))
        return await self._store_buttons(_build_pause_key(route), route.channel, reply)

    def build_pause_notice(self, route: AlertRoute, reason: str) -> Message:
        """Return what the owner is told when nothing may be posted to their channel any more."""
        parts = (Text(reason), Note("Once that is fixed, `alerts here` in the channel sets them up again."))
        reply = Reply("I paused the alerts of a channel.", Tone.WARN, parts, str(route.place))
        return Message(_build_pause_key(route), "", route.owner.id, sanitize_reply(reply), private=True)

    async def _build_message(self, notification: Notification, reply: Reply, now: datetime, notice: Notice) -> Message:
        mentions = tuple(self.build_mention(group) for group in notification.mentions)
        reply = replace(reply, parts=(*mentions, *reply.parts))
        message = await self._store_buttons(_build_key(notification, now), notification.channel, reply)
        return replace(message, notice=notice)

    async def _store_buttons(self, key: str, channel: str, reply: Reply) -> Message:
        return Message(key, channel, "", await with_stored_buttons(sanitize_reply(reply), key, self.ledger))


def _build_key(notification: Notification, now: datetime) -> str:
    """Each line gets a key of its own: under an earlier key it would be an edit, which notifies nobody."""
    if isinstance(notification, IncidentCard):
        return notification.key
    return f"{notification.key}~{notification.event}-{compute_digest([notification.incident.id, now.isoformat()])[:8]}"


def _build_pause_key(route: AlertRoute) -> str:
    return f"alerts-paused-{route.id}-{route.version}@{route.since:%Y-%m-%dT%H:%M:%S}"
