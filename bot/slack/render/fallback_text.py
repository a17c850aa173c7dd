"""A message in words: the sentence for notifications and screen readers, and all of it where blocks are refused."""

from typing import Final

from bot.core.reply import Chart, Code, Diff, Mention, Part, Reply, Table, Tone
from bot.slack.render.escape import Mrkdwn, escape_text, format_code_block, join_mrkdwn
from bot.slack.render.fit import cut_middle, shorten_line
from bot.slack.render.mentions import format_mention
from bot.slack.render.plain_text import format_part

_MARKS: Final = {Tone.PLAIN: "", Tone.GOOD: "✓ ", Tone.BAD: "✗ ", Tone.WARN: "! ", Tone.WAIT: "… "}
_MAX_NOTIFICATION: Final = 700
_MAX_HEADLINE: Final = 500
_MAX_PLACE: Final = 100
_MIN_PART_LENGTH: Final = 40  # characters: less of a part says nothing
_MAX_ENTITY_LENGTH: Final = 5  # characters, the longest that one of ours becomes


def format_notification(reply: Reply) -> Mrkdwn:
    """Return the notification text: the outcome, the place, then the mentions."""
    mention = next((part for part in reply.parts if isinstance(part, Mention)), Mention(()))
    return join_mrkdwn([escape_text(_format_headline(reply), _MAX_NOTIFICATION), format_mention(mention)])


def format_as_mrkdwn(reply: Reply, limit: int) -> tuple[Mrkdwn, bool]:
    """The whole reply in at most `limit` characters (3,000 or more), and whether it is all of it."""
    pieces = [format_notification(reply)]
    for part in reply.parts:
        text = format_part(part)
        if isinstance(part, Mention) or not text:
            continue
        remaining = limit - sum(len(piece.source) + 1 for piece in pieces)
        piece = _escape_part(part, text, _MAX_ENTITY_LENGTH * len(text) + _MIN_PART_LENGTH)
        if len(piece.source) > remaining:
            return join_mrkdwn(
                [*pieces, *([_truncate_part(part, text, remaining)] if remaining >= _MIN_PART_LENGTH else [])], "\n"
            ), False
        pieces.append(piece)
    return join_mrkdwn(pieces, "\n"), True


def _format_headline(reply: Reply) -> str:
    """`✓ myapp v2 rolled out (6 s) [dev/shop].` as a sentence."""
    headline_text = shorten_line(reply.headline, _MAX_HEADLINE)
    place = shorten_line(reply.place, _MAX_PLACE)
    end = headline_text[-1:] if headline_text.endswith((".", "?", "!")) else "."
    place_suffix = f" [{place}]" if place and place not in headline_text else ""
    return f"{_MARKS[reply.tone]}{headline_text.removesuffix(end)}{place_suffix}{end}"


def _truncate_part(part: Part, text: str, limit: int) -> Mrkdwn:
    """The first words, at most `limit` characters; of logs, diffs and events the last ones too."""
    size = limit
    while isinstance(part, Code | Diff) or (isinstance(part, Table) and part.newest_last):
        piece = _escape_part(part, cut_middle(text, size)[0], _MAX_ENTITY_LENGTH * len(text) + _MIN_PART_LENGTH)
        if len(piece.source) <= limit:
            return piece
        size = size * limit // len(piece.source) - 1
        if size < 2 * _MIN_PART_LENGTH:
            break
    return _escape_part(part, text, limit)


def _escape_part(part: Part, text: str, limit: int) -> Mrkdwn:
    return format_code_block(text, limit) if isinstance(part, Chart | Code | Diff | Table) else escape_text(text, limit)
