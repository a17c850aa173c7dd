"""Resolve channels and direct messages, and check whether the app may post, post ephemerally or read there."""

from __future__ import annotations

from dataclasses import dataclass

from rigs.slack.installation import Installation
from rigs.slack.record import SlackRecord
from rigs.slack.refusal import SlackRefusal
from rigs.slack.workspace import Channel, Json


@dataclass(frozen=True, slots=True)
class Conversation:
    """`channel` is None for the direct messages with `person` (an id)."""

    id: str
    channel: Channel | None
    person: str = ""

    @property
    def family(self) -> str:
        """Of scopes."""
        return self.channel.scopes if self.channel else "im"


class Conversations:
    """Those of the installation, and the direct messages that the local Slack opened."""

    def __init__(self, installation: Installation, record: SlackRecord) -> None:
        self._installation, self._record = installation, record

    def of(self, reference: object) -> Conversation | None:
        """What an argument `channel` means: an id, a name, or a person's id."""
        name = str(reference or "")
        if channel := self._installation.workspace.channel(name):
            return Conversation(channel.id, channel)
        if name in self._record.direct_channels:
            return Conversation(name, None, self._record.direct_channels[name])
        if self._installation.workspace.person(name):
            channels = (channel for channel, person in self._record.direct_channels.items() if person == name)
            return Conversation(next(channels, name), None, name)
        return None

    def resolve_for_post(self, args: Json) -> Conversation:
        """Where the app may post. Raises Refusal."""
        conversation = self._resolve(args)
        if conversation.channel is None:
            self._check_reachable(conversation.person, "channel_not_found")
        elif conversation.channel.archived:
            raise SlackRefusal("is_archived")
        elif not conversation.channel.with_app:
            public = "chat:write.public" in self._installation.scopes
            if conversation.channel.private or not public:
                raise SlackRefusal("channel_not_found" if conversation.channel.private else "not_in_channel")
        return conversation

    def resolve_for_ephemeral(self, args: Json) -> Conversation:
        """Where the app may show something to one person. Raises Refusal."""
        conversation = self.resolve_for_post(args)
        user = str(args.get("user", ""))
        person = self._installation.workspace.person(user)
        inside = user in conversation.channel.members if conversation.channel else user == conversation.person
        if person is None or person.deactivated or not inside:
            raise SlackRefusal("user_not_in_channel")
        return conversation

    def resolve_for_read(self, args: Json) -> Conversation:
        """What the app may read. Raises Refusal."""
        conversation = self._resolve(args)
        if conversation.channel is not None and not conversation.channel.with_app:
            raise SlackRefusal("channel_not_found" if conversation.channel.private else "not_in_channel")
        return conversation

    def resolve_for_lookup(self, args: Json) -> Conversation:
        """What the app may know of. Raises Refusal."""
        conversation = self._resolve(args)
        if conversation.channel is not None and conversation.channel.private and not conversation.channel.with_app:
            raise SlackRefusal("channel_not_found")
        return conversation

    def _check_reachable(self, user: str, error: str) -> None:
        person = self._installation.workspace.person(user)
        if person is None or person.deactivated or person.bot:
            raise SlackRefusal(error)

    def resolve_for_open(self, args: Json) -> Conversation:
        """The user that the app may write to. Raises Refusal."""
        user = str(args.get("users") or "")
        person = self._installation.workspace.person(user)
        if person is None:
            raise SlackRefusal("user_not_found")
        self._check_reachable(user, "cannot_dm_bot" if person.bot else "user_disabled")
        return Conversation(user, None, user)

    def _resolve(self, args: Json) -> Conversation:
        conversation = self.of(args.get("channel"))
        if conversation is None:
            raise SlackRefusal("channel_not_found")
        return conversation
