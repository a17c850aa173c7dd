"""The one place where words become text that Slack parses: `Mrkdwn`, made of escaped words and of marks of our own.

Words of a cluster or a person are `str`, and nothing that Slack parses takes a `str`: to be sent they go through here,
or into an element that Slack does not parse at all (`plain_text`, and the `text` elements of `rich_text`).
"""

import re
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Final

from bot.core.text.sanitize import sanitize

# docs.slack.dev/messaging/formatting-message-text: these three, and no others, are written as entities.
_ENTITIES: Final = str.maketrans({"&": "&amp;", "<": "&lt;", ">": "&gt;"})
_CODE: Final = re.compile(r"`([^`\n]+)`")
_PERSON: Final = re.compile(r"[UW][A-Z0-9]{2,20}", re.ASCII)
_GROUP: Final = re.compile(r"S[A-Z0-9]{2,20}", re.ASCII)
_MESSAGE: Final = re.compile(
    r"https://[a-z0-9.-]+\.slack(-gov)?\.com/archives/[A-Z0-9]+/p[0-9]+(\?[A-Za-z0-9_.=&]+)?", re.ASCII
)
_FENCE: Final = "```"
_ELLIPSIS: Final = "…"


@dataclass(frozen=True, slots=True)
class Mrkdwn:
    """Text that Slack may parse. Only the functions of this module make one (a test holds that)."""

    source: str


def escape_text(text: str, limit: int) -> Mrkdwn:
    """Escape text so that it shows literally, in at most `limit` characters including the entities.

    Single backticks stay: they mark code in our replies, where Slack honours nothing but entities.
    """
    return Mrkdwn(_escape_and_truncate(_break_fences(text), limit))


def format_code_block(text: str, limit: int) -> Mrkdwn:
    """Return a code block of at most `limit` characters that its content cannot close early."""
    inside = _escape_and_truncate(_break_fences(text), limit - 2 * len(_FENCE) - 2)
    return Mrkdwn(f"{_FENCE}\n{inside}\n{_FENCE}")


def format_person_mention(actor_id: str) -> Mrkdwn | None:
    """A mention that notifies, where this is the id of a Slack person; None for anything else."""
    return Mrkdwn(f"<@{actor_id}>") if is_person(actor_id) else None


def format_group_mention(group_id: str) -> Mrkdwn | None:
    """A mention that notifies, where this is the id of a Slack user group; None for anything else."""
    return Mrkdwn(f"<!subteam^{group_id}>") if is_group(group_id) else None


def is_person(actor_id: str) -> bool:
    return _PERSON.fullmatch(actor_id) is not None


def is_group(group_id: str) -> bool:
    return _GROUP.fullmatch(group_id) is not None


def is_message_url(url: str) -> bool:
    """Whether this leads to a message in Slack."""
    return _MESSAGE.fullmatch(url) is not None


def join_mrkdwn(pieces: Iterable[Mrkdwn], separator: str = " ") -> Mrkdwn:
    """Pieces put together with a blank or a line's end between them."""
    if not separator.isspace():
        raise ValueError("only blanks may stand between pieces: words go through `escaped`")
    return Mrkdwn(separator.join(piece.source for piece in pieces if piece.source))


def split_code_spans(text: str) -> tuple[tuple[str, bool], ...]:
    """The words in runs, each with whether it is code: what stands between two backticks of one line."""
    pieces = _CODE.split(sanitize(text))  # words and code take turns
    return tuple((piece, index % 2 == 1) for index, piece in enumerate(pieces) if piece)


def _break_fences(text: str) -> str:
    """A fence among the words would begin or end a block of code."""
    return sanitize(text).replace(_FENCE, "` ` `")


def _escape_and_truncate(text: str, limit: int) -> str:
    source = text[:limit].translate(_ENTITIES)
    if len(source) <= limit and len(text) <= limit:
        return source
    truncated = source[: max(limit - len(_ELLIPSIS), 0)]
    entity = truncated.rfind("&")
    if entity > truncated.rfind(";"):  # never half an entity
        truncated = truncated[:entity]
    return f"{truncated}{_ELLIPSIS}"
