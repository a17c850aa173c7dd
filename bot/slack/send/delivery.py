"""One version of a message to send to Slack, with its routing data."""

from dataclasses import dataclass

from bot.core.outbox import OutgoingMessage
from bot.core.reply import Mention, Reply
from bot.slack.render.escape import is_person
from bot.slack.route import Route, Source
from bot.slack.send.destination import Destination, InChannel, choose_destination, find_requester_id


@dataclass(frozen=True, slots=True)
class MessageTag:
    """Hidden metadata that identifies one of our messages."""

    key: str
    version: int


@dataclass(frozen=True, slots=True)
class Delivery:
    """A message to deliver. `route` is None without a Slack request; `parent` is the `ts` of the message it follows."""

    outgoing: OutgoingMessage
    route: Route | None = None
    parent: str = ""

    @property
    def reply(self) -> Reply:
        return self.outgoing.message.reply

    @property
    def tag(self) -> MessageTag:
        return MessageTag(self.outgoing.message.key, self.outgoing.version)

    @property
    def may_have_arrived(self) -> bool:
        return self.outgoing.may_have_arrived

    @property
    def private(self) -> bool:
        return self.outgoing.message.private

    @property
    def destination(self) -> Destination:
        return choose_destination(self.outgoing.message, self.route, self.parent)

    @property
    def thread(self) -> str:
        """The thread that it goes into, "" where it begins one."""
        destination = self.destination
        return destination.thread if isinstance(destination, InChannel) else ""

    @property
    def requester_id(self) -> str:
        """Return the Slack id of the person that it answers, "" without one."""
        return find_requester_id(self.outgoing.message, self.route)

    @property
    def from_home(self) -> bool:
        """Whether it answers a Home tab button or its form: the only requests without a channel."""
        return self.route is not None and not self.route.channel

    @property
    def reply_url(self) -> str:
        return self.route.reply_url if self.route else ""

    @property
    def from_slash_command(self) -> bool:
        """Whether it answers a slash command, whose response URL can replace its own earlier response."""
        return self.route is not None and self.route.source is Source.COMMAND

    @property
    def mentioned_ids(self) -> tuple[str, ...]:
        """The ids of the people to notify, except the requester; none for a private message."""
        if self.private:
            return ()
        mentions = [part for part in self.reply.parts if isinstance(part, Mention)]
        people = [actor.id for part in mentions for actor in (*part.people, *part.members)]
        return tuple(
            dict.fromkeys(person_id for person_id in people if is_person(person_id) and person_id != self.requester_id)
        )
