"""Each part of a reply as blocks, in about as many bytes as it is given: what is cut ends with "…" or says how much."""

from collections.abc import Sequence
from typing import Final, assert_never

from bot.core.json_values import Json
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
    Tone,
)
from bot.slack.render import limits
from bot.slack.render.blocks import (
    build_actions,
    build_bullets,
    build_button,
    build_chart,
    build_emoji,
    build_message_link,
    build_preformatted,
    build_quote,
    build_rich_text,
    build_section,
    build_styled_text,
    build_text_elements,
    join_with_spaces,
)
from bot.slack.render.escape import is_message_url
from bot.slack.render.fit import FittedBlocks, clip_to_bytes, cut_middle, shorten_line
from bot.slack.render.level import Level
from bot.slack.render.mentions import render_mention
from bot.slack.render.plain_text import format_diff, format_part, format_progress_bar
from bot.slack.render.tables import render_table

_MARKS: Final = {
    Tone.GOOD: "white_check_mark",
    Tone.BAD: "x",
    Tone.WARN: "warning",
    Tone.WAIT: "hourglass_flowing_sand",
}
_MAX_HEADLINE: Final = 1_000
_MAX_PLACE: Final = 200
_MAX_TITLE: Final = 200
_MAX_LABEL: Final = 100
_MAX_VALUE: Final = 1_500
_BULLET_BYTES: Final = 80  # bytes of a list's element around its words


def render_headline(reply: Reply, size: int) -> FittedBlocks:
    """Render the headline: the place, the tone's mark, and the sentence."""
    clipped, complete = clip_to_bytes(shorten_line(reply.headline, _MAX_HEADLINE), size)
    place = build_styled_text(shorten_line(reply.place, _MAX_PLACE), code=True)
    mark = [build_emoji(_MARKS[reply.tone])] if reply.tone in _MARKS else []
    pieces = [place, mark, build_text_elements(clipped, bold=True)]
    return FittedBlocks(build_rich_text(build_section(join_with_spaces(pieces))), complete)


def render_part(part: Part, level: Level, first_button: int, size: int) -> FittedBlocks:
    """`first_button` is the number of the part's first button in its message."""
    match part:
        case Text(text):
            clipped, complete = clip_to_bytes(text, size)
            return FittedBlocks(build_rich_text(build_section(build_text_elements(clipped))), complete)
        case Note(text, tone):
            clipped, complete = clip_to_bytes(text, size)
            mark = [build_emoji(_MARKS[tone]), *build_styled_text(" ")] if tone in _MARKS else []
            return FittedBlocks(
                build_rich_text(build_quote([*mark, *build_text_elements(clipped)])) if clipped else (), complete
            )
        case Fields(items):
            return _render_fields(items, size)
        case Bullets():
            return _render_bullets(part, size)
        case Table():
            return render_table(part, level, size)
        case Chart(title):
            if level is Level.NATIVE:
                return FittedBlocks((build_chart(part),), complete=True)
            clipped, complete = cut_middle(format_part(part.table), size)
            return FittedBlocks(build_rich_text([*_render_title(title), *build_preformatted(clipped)]), complete)
        case Code(text, title, cut):
            clipped, complete = cut_middle(text, size)
            return FittedBlocks(
                build_rich_text(
                    [
                        *_render_title(title),
                        *build_preformatted(clipped),
                        *build_quote(build_text_elements(shorten_line(cut, _MAX_TITLE))),
                    ]
                ),
                complete,
            )
        case Diff(title):
            clipped, complete = cut_middle(format_diff(part), size)
            language = "diff" if level is Level.NATIVE else ""
            return FittedBlocks(
                build_rich_text([*_render_title(title), *build_preformatted(clipped, language)]), complete
            )
        case Progress(done, total, text):
            clipped, complete = clip_to_bytes(text, size)
            return FittedBlocks(
                build_rich_text(
                    build_section(
                        [*build_styled_text(format_progress_bar(done, total)), *build_text_elements(f" {clipped}")]
                    )
                ),
                complete,
            )
        case Buttons(items):
            return _render_buttons(items, first_button, size, restrict_visibility=level is Level.NATIVE)
        case Mention():
            return render_mention(part, size)
        case Link(text, _, url):
            clipped = shorten_line(text, _MAX_TITLE)
            return FittedBlocks(
                build_rich_text(build_section([build_message_link(url, clipped)]))
                if clipped and is_message_url(url)
                else ()
            )
        case _:
            assert_never(part)


def _render_fields(items: Sequence[tuple[str, str]], size: int) -> FittedBlocks:
    elements: list[Json] = []
    complete = True
    remaining = size
    for label, value in items:
        clipped, item_complete = clip_to_bytes(value, min(remaining, _MAX_VALUE))
        remaining -= len(clipped.encode()) + len(shorten_line(label, _MAX_LABEL).encode())
        if remaining < 0:
            return FittedBlocks(build_rich_text(build_section(elements)), complete=False)
        complete = complete and item_complete
        line_break = build_styled_text("\n") if elements else []
        indented = clipped.replace("\n", "\n      ")
        elements += [
            *line_break,
            *build_styled_text(shorten_line(label, _MAX_LABEL), bold=True),
            *build_text_elements(f"  {indented}"),
        ]
    return FittedBlocks(build_rich_text(build_section(elements)), complete)


def _render_bullets(part: Bullets, size: int) -> FittedBlocks:
    """Build the lines that fit; the last of them may be cut."""
    elements: list[Json] = []
    complete = True
    for line in part.lines:
        clipped, item_complete = clip_to_bytes(line, min(size, _MAX_VALUE))
        size -= len(clipped.encode()) + _BULLET_BYTES
        if size < 0:
            break
        complete = complete and item_complete
        elements += build_section(build_text_elements(clipped))
    return FittedBlocks(
        build_rich_text([*_render_title(part.title), *build_bullets(elements)]),
        complete and len(elements) == len(part.lines),
    )


def _render_buttons(
    items: Sequence[Button], first_button: int, size: int, *, restrict_visibility: bool
) -> FittedBlocks:
    """Render the stored buttons. One without an id would do nothing."""
    elements: list[Json] = []
    stored = [item for item in items if 0 < len(item.id) <= limits.BUTTON_VALUE]
    for number, item in enumerate(stored[: limits.BUTTONS], first_button):
        element = build_button(item, number, restrict_visibility=restrict_visibility)
        size -= limits.measure_json(element)
        if size < 0:
            break
        elements.append(element)
    return FittedBlocks(build_actions(elements), complete=len(elements) == len(stored))


def _render_title(title: str) -> list[Json]:
    return build_section(build_text_elements(shorten_line(title, _MAX_TITLE), bold=True))
