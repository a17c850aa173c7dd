"""Render mentions: people and groups with Slack ids are notified, and other groups are named in parentheses."""

from collections.abc import Sequence
from typing import Final

from bot.core.reply import Mention
from bot.slack.render.blocks import (
    build_rich_text,
    build_section,
    build_styled_text,
    build_text_elements,
    join_with_spaces,
    mention_group,
    mention_person,
)
from bot.slack.render.escape import (
    Mrkdwn,
    escape_text,
    format_group_mention,
    format_person_mention,
    is_group,
    is_person,
    join_mrkdwn,
)
from bot.slack.render.fit import FittedBlocks, clip_to_bytes, shorten_line

_MAX_MENTIONS: Final = 20  # of each: a longer list is what groups are for
_MAX_NAME: Final = 40
_MAX_TEXT: Final = 300


def render_mention(part: Mention, size: int) -> FittedBlocks:
    people = [
        [mention_person(actor.id)]
        if is_person(actor.id)
        else build_styled_text(f"@{shorten_line(actor.name, _MAX_NAME)}")
        for actor in part.people[:_MAX_MENTIONS]
    ]
    groups = [
        [mention_group(group)] if is_group(group) else build_styled_text(f"({shorten_line(group, _MAX_NAME)})")
        for group in part.groups[:_MAX_MENTIONS]
    ]
    clipped, complete = clip_to_bytes(part.text, min(size, _MAX_TEXT))
    return FittedBlocks(
        build_rich_text(build_section(join_with_spaces([*people, *groups, build_text_elements(clipped)]))),
        complete and not _list_omitted(part),
    )


def format_mention(part: Mention) -> Mrkdwn:
    """Render mentions as mrkdwn, in at most about 2,000 characters."""
    people = [
        format_person_mention(actor.id) or escape_text(f"@{actor.name}", _MAX_NAME)
        for actor in part.people[:_MAX_MENTIONS]
    ]
    groups = [
        format_group_mention(group) or escape_text(f"({group})", _MAX_NAME) for group in part.groups[:_MAX_MENTIONS]
    ]
    return join_mrkdwn([*people, *groups, escape_text(part.text, _MAX_TEXT)])


def _list_omitted(part: Mention) -> Sequence[object]:
    return (*part.people[_MAX_MENTIONS:], *part.groups[_MAX_MENTIONS:])
