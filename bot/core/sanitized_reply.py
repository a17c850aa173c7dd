"""Sanitise a reply for front ends: remove control characters that came from a cluster or a user."""

from collections.abc import Callable
from dataclasses import replace
from typing import assert_never

from bot.core.reply import (
    Bullets,
    Button,
    Buttons,
    Chart,
    Code,
    Diff,
    Fields,
    Link,
    Mention,
    Note,
    Part,
    Progress,
    Reply,
    Table,
    Text,
)
from bot.core.text.sanitize import sanitize


def sanitize_reply(reply: Reply) -> Reply:
    """The reply without escape sequences, controls, and invisible or direction-changing characters."""
    parts = tuple(map_part_text(part, sanitize) for part in reply.parts)
    return replace(reply, headline=sanitize(reply.headline), place=sanitize(reply.place), parts=parts)


def map_part_text(part: Part, transform: Callable[[str], str]) -> Part:
    """Return the part with `transform` applied to each of its texts."""
    match part:
        case Text(text) | Note(text) | Link(text):
            return replace(part, text=transform(text))
        case Fields(items):
            return Fields(tuple((transform(label), transform(value)) for label, value in items))
        case Bullets(title, lines):
            return Bullets(transform(title), _map_texts(lines, transform))
        case Table(columns, rows):
            return replace(
                part, columns=_map_texts(columns, transform), rows=tuple(_map_texts(row, transform) for row in rows)
            )
        case Chart(title, labels, series):
            return Chart(
                transform(title),
                _map_texts(labels, transform),
                tuple((transform(name), values) for name, values in series),
            )
        case Code(text, title, cut):
            return Code(transform(text), transform(title), transform(cut))
        case Diff(title, lines):
            return Diff(transform(title), tuple((sign, transform(line)) for sign, line in lines))
        case Progress(text=text):
            return replace(part, text=transform(text))
        case Mention(people, groups, text, members):
            new_people, new_members = (
                [replace(actor, name=transform(actor.name)) for actor in actors] for actors in (people, members)
            )
            return Mention(tuple(new_people), _map_texts(groups, transform), transform(text), tuple(new_members))
        case Buttons(items):
            return Buttons(tuple(_map_button_text(button, transform) for button in items))
        case _:
            assert_never(part)


def _map_button_text(button: Button, transform: Callable[[str], str]) -> Button:
    return replace(button, label=transform(button.label), line=transform(button.line), ask=transform(button.ask))


def _map_texts(texts: tuple[str, ...], transform: Callable[[str], str]) -> tuple[str, ...]:
    return tuple(transform(text) for text in texts)
