"""Where a message belongs: in the channel, visible to one person only, or in direct messages. Pure."""

from dataclasses import dataclass
from typing import TypeAlias

from bot.core.outbox import Message
from bot.slack.render.escape import is_person
from bot.slack.route import Route, Source


@dataclass(frozen=True, slots=True)
class InChannel:
    """For all who see this channel; `thread` is the `ts` of the thread's first message, "" for none."""

    channel: str
    thread: str = ""


@dataclass(frozen=True, slots=True)
class Ephemeral:
    """An ephemeral message: in a channel, visible to one person."""

    channel: str
    thread: str
    person: str


@dataclass(frozen=True, slots=True)
class DirectMessage:
    """The direct messages with one person."""

    person: str


Destination: TypeAlias = InChannel | Ephemeral | DirectMessage


def is_direct(channel: str) -> bool:
    """Whether this is the id of a conversation with one person."""
    return channel.startswith("D")


def find_requester_id(message: Message, route: Route | None) -> str:
    """Return the Slack id of the person that a message answers, "" without one."""
    person = route.user if route else message.actor
    return person if is_person(person) else ""


def choose_destination(message: Message, route: Route | None, parent: str) -> Destination:
    """Where a message goes.

    `parent` is the `ts` of the message that it follows (`Message.key` with a `~`), or "". Mentions and direct messages
    are answered in place; a click is answered in the clicked message's thread.
    """
    person = find_requester_id(message, route)
    channel = route.channel if route else message.channel
    request_thread = route.thread if route else ""
    in_place = is_direct(channel) or (route is not None and route.source in (Source.MENTION, Source.DIRECT))
    if not channel or (message.private and not person and not in_place):
        return DirectMessage(person)
    if message.private and not in_place:
        return Ephemeral(channel, request_thread, person)
    # A thread is identified by its first message, even when we follow up on a reply in it.
    return InChannel(channel, request_thread or (route.message if route else "") or parent)
