"""Render a reply for Slack, without network access. Start with `renderings`; `payload` is what is sent."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from typing import Final

from bot.core.json_values import Json
from bot.core.reply import Note, Reply
from bot.slack.render import limits
from bot.slack.render.escape import Mrkdwn
from bot.slack.render.fallback_text import in_words, sentence
from bot.slack.render.layout import arranged
from bot.slack.render.level import Level
from bot.slack.render.long_drafts import handed_out
from bot.slack.render.plain_text import whole

_UNNAMED: Final = re.compile(r"[^a-z0-9]+")


@dataclass(frozen=True, slots=True)
class File:
    """What did not fit into a message, to be posted as a file: a name, and UTF-8 text."""

    name: str
    content: bytes


@dataclass(frozen=True, slots=True)
class Rendered:
    """One message: the sentence for notifications, the blocks, and the whole as a file where they are cut."""

    level: Level
    text: Mrkdwn
    blocks: tuple[Json, ...]
    overflow: File | None = None

    def payload(self) -> dict[str, object]:
        """The arguments of `chat.postMessage`, `chat.update` or a response_url: nothing becomes a link by itself."""
        return {
            "text": self.text.source,
            "blocks": list(self.blocks),
            "parse": "none",
            "link_names": False,
            "unfurl_links": False,
            "unfurl_media": False,
        }


def renderings(reply: Reply, since: Level = Level.NATIVE) -> Iterator[Rendered]:
    """The reply at each level from `since` on, where it differs: the next is for when Slack refuses the one before.

    None breaks a limit that we know. The last one has no blocks, so there is always one that Slack takes.
    """
    if reply.requester:
        reply = reply.plus(Note(f"Requested by @{reply.requester}."))
    reply, draft = handed_out(reply)
    file = File(draft.name, f"{draft.text}\n".encode()) if draft else None
    overflow = cache(lambda: file or File(_name(reply), whole(reply).encode()))
    notice = f"Cut to fit into one message: the full text is in the file `{_name(reply)}`."
    before: tuple[Json, ...] = ()
    for level in Level:
        if level < since or level is Level.TEXT:
            continue
        blocks, complete = arranged(reply, level, notice)
        if blocks != before and not limits.faults(blocks):
            yield Rendered(level, sentence(reply), blocks, file if complete else overflow())
        before = blocks
    text, complete = in_words(reply, limits.TEXT)
    yield Rendered(Level.TEXT, text, (), file if complete else overflow())


def render(reply: Reply, since: Level = Level.NATIVE) -> Rendered:
    """The reply at the richest level from `since` on."""
    return next(renderings(reply, since))


def _name(reply: Reply) -> str:
    """`prod-shop.txt`."""
    return f"{_UNNAMED.sub('-', reply.place[:100].lower()).strip('-') or 'steersman'}.txt"
