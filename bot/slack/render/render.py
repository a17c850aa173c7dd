"""Render a reply for Slack, without network access. Start with `render_each_level`; `to_payload` is what is sent."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cache
from typing import Final

from bot.core.json_values import Json
from bot.core.reply import Note, Reply
from bot.slack.render import limits
from bot.slack.render.escape import Mrkdwn
from bot.slack.render.fallback_text import format_as_mrkdwn, format_notification
from bot.slack.render.layout import lay_out_reply
from bot.slack.render.level import Level
from bot.slack.render.long_drafts import extract_long_draft
from bot.slack.render.plain_text import format_reply

_UNSAFE_IN_FILE_NAME: Final = re.compile(r"[^a-z0-9]+")


@dataclass(frozen=True, slots=True)
class OverflowFile:
    """What did not fit into a message, to be posted as a file: a name, and UTF-8 text."""

    name: str
    content: bytes


@dataclass(frozen=True, slots=True)
class RenderedMessage:
    """One message: the sentence for notifications, the blocks, and the whole as a file where they are cut."""

    level: Level
    text: Mrkdwn
    blocks: tuple[Json, ...]
    overflow: OverflowFile | None = None

    def to_payload(self) -> dict[str, object]:
        """The arguments of `chat.postMessage`, `chat.update` or a response_url: nothing becomes a link by itself."""
        return {
            "text": self.text.source,
            "blocks": list(self.blocks),
            "parse": "none",
            "link_names": False,
            "unfurl_links": False,
            "unfurl_media": False,
        }


def render_each_level(reply: Reply, richest_level: Level = Level.NATIVE) -> Iterator[RenderedMessage]:
    """Render the reply at each distinct level from `richest_level` on. Each is the fallback for the one before.

    None breaks a limit that we know. The last one has no blocks, so there is always one that Slack takes.
    """
    if reply.requester:
        reply = reply.plus(Note(f"Requested by @{reply.requester}."))
    reply, draft = extract_long_draft(reply)
    file = OverflowFile(draft.name, f"{draft.text}\n".encode()) if draft else None
    overflow = cache(lambda: file or OverflowFile(_choose_file_name(reply), format_reply(reply).encode()))
    notice = f"Cut to fit into one message: the full text is in the file `{_choose_file_name(reply)}`."
    previous_blocks: tuple[Json, ...] = ()
    for level in Level:
        if level < richest_level or level is Level.TEXT:
            continue
        blocks, complete = lay_out_reply(reply, level, notice)
        if blocks != previous_blocks and not limits.find_violations(blocks):
            yield RenderedMessage(level, format_notification(reply), blocks, file if complete else overflow())
        previous_blocks = blocks
    text, complete = format_as_mrkdwn(reply, limits.TEXT)
    yield RenderedMessage(Level.TEXT, text, (), file if complete else overflow())


def render(reply: Reply, richest_level: Level = Level.NATIVE) -> RenderedMessage:
    """The reply at the richest level from `richest_level` on."""
    return next(render_each_level(reply, richest_level))


def _choose_file_name(reply: Reply) -> str:
    """`prod-shop.txt`."""
    return f"{_UNSAFE_IN_FILE_NAME.sub('-', reply.place[:100].lower()).strip('-') or 'steersman'}.txt"
