"""Where in Slack a request came from. It is stored with the request, and decides where the reply goes."""

from dataclasses import dataclass, field
from enum import StrEnum
from typing import Self

from bot.core import codec
from bot.core.json_values import ADDED, stored_as


class Source(StrEnum):
    """How a request came from Slack."""

    COMMAND = "command"
    MENTION = "mention"
    DIRECT = "direct"
    BUTTON = "button"
    FORM = "form"
    HOME = "home"
    SHORTCUT = "shortcut"


@dataclass(frozen=True, slots=True)
class Route:
    """The origin of one request.

    `channel` is where it was said ("" where there is none, as in App Home), `thread` the `ts` of the thread that it was
    said in, `message` that of the message whose button was pressed; `reply_url` is Slack's `response_url`, which serves
    five times within half an hour. `group`: it was said in a group direct message. `file` is
    the address of a file that came with the request.
    """

    source: Source = field(metadata=stored_as("way"))
    user: str
    channel: str = ""
    thread: str = ""
    message: str = ""
    reply_url: str = ""
    group: bool = field(default=False, metadata=ADDED)
    file: str = field(default="", metadata=ADDED)

    def to_json(self) -> str:
        return codec.dumps(self)

    @classmethod
    def from_json(cls, text: str) -> Self:
        """Parse a stored route. Raises ValueError for an unknown format."""
        return codec.loads(cls, text)
