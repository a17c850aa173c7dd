"""The state that the API methods share: the installation, the record, the conversations and the tickets."""

from __future__ import annotations

from dataclasses import dataclass

from rigs.slack.conversations import Conversations
from rigs.slack.installation import Installation
from rigs.slack.record import SlackRecord
from rigs.slack.tickets import Tickets


@dataclass(frozen=True, slots=True)
class SlackState:
    """The Slack that a method is called on."""

    installation: Installation
    record: SlackRecord
    conversations: Conversations
    tickets: Tickets
