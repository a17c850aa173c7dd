"""The blocks that we build, one function each. Words enter as they are and are never parsed by Slack: no mrkdwn here.

Where words are shown they become `text` elements of rich text, `plain_text` or raw cells, which hold no markup at all;
the only live things are the mentions of `mention_person` and `mention_group`, and `build_message_link`.
"""

import re
from collections.abc import Sequence
from typing import Final

from bot.core.json_values import Json
from bot.core.reply import Button, Chart, Style
from bot.core.text.sanitize import sanitize
from bot.slack.render import limits
from bot.slack.render.escape import is_person, split_code_spans
from bot.slack.render.fit import shorten_line

PRESS: Final = re.compile(r"steersman:press:\d+")
"""The action_id of our buttons: the number makes it unique in its message, the button's `value` says which it is."""

_EMPTY_PLACEHOLDER: Final = "-"
_MAX_VISIBLE_TO: Final = 10
"""More are not known to work; if more people may press a button, all see it."""
_WHOLE_NUMBER: Final = re.compile(r"\d{1,15}", re.ASCII)


def build_text_elements(text: str, *, bold: bool = False) -> list[Json]:
    """Elements for words; what stands between backticks is code. [] where nothing is left to read."""
    return [_build_text_element(piece, code=code, bold=bold) for piece, code in split_code_spans(text)]


def build_styled_text(text: str, *, code: bool = False, bold: bool = False) -> list[Json]:
    """One element for words in one style, backticks and all."""
    return [_build_text_element(clean_text, code=code, bold=bold)] if (clean_text := sanitize(text)) else []


def build_emoji(name: str) -> Json:
    return {"type": "emoji", "name": name}


def mention_person(person_id: str) -> Json:
    """Build a mention that notifies a person. The id must pass `escape.is_person`."""
    return {"type": "user", "user_id": person_id}


def mention_group(group_id: str) -> Json:
    """Build a mention that notifies a group. The id must pass `escape.is_group`."""
    return {"type": "usergroup", "usergroup_id": group_id}


def build_message_link(url: str, text: str) -> Json:
    """Build a link to a message. The URL must pass `escape.is_message_url`."""
    return {"type": "link", "url": url, "text": text}


def join_with_spaces(pieces: Sequence[Sequence[Json]]) -> list[Json]:
    """Elements with a space between the pieces."""
    filled = [piece for piece in pieces if piece]
    return [
        element
        for index, piece in enumerate(filled)
        for element in ([*build_styled_text(" "), *piece] if index else piece)
    ]


def build_section(elements: Sequence[Json]) -> list[Json]:
    return [{"type": "rich_text_section", "elements": elements}] if elements else []


def build_bullets(sections: Sequence[Json]) -> list[Json]:
    """Build a list whose lines are sections."""
    return [{"type": "rich_text_list", "style": "bullet", "elements": sections}] if sections else []


def build_quote(elements: Sequence[Json]) -> list[Json]:
    return [{"type": "rich_text_quote", "elements": elements}] if elements else []


def build_preformatted(text: str, language: str = "") -> list[Json]:
    if not (clean_text := sanitize(text)):
        return []
    body: Json = {"type": "rich_text_preformatted", "elements": [{"type": "text", "text": clean_text}]}
    return [{**body, "language": language} if language else body]


def build_rich_text(elements: Sequence[Json]) -> list[Json]:
    return [{"type": "rich_text", "elements": elements}] if elements else []


def build_table(rows: Sequence[Sequence[str]]) -> Json:
    """The older table: header first, all rows of one length. Numbers stand to the right."""
    column_settings = [
        {"align": "right"} if _is_numeric(column) else {"align": "left"} for column in zip(*rows[1:], strict=True)
    ]
    cells = [[_build_text_cell(cell) for cell in row] for row in rows]
    return {"type": "table", "rows": cells, "column_settings": column_settings}


def build_data_table(rows: Sequence[Sequence[str]], caption: str, page_size: int) -> Json:
    """The table that can be sorted and paged, `page_size` rows at a time; numbers sort as numbers."""
    numeric = [_is_numeric(column) for column in zip(*rows[1:], strict=True)]
    body = [
        [
            _build_number_cell(cell) if is_number else _build_text_cell(cell)
            for cell, is_number in zip(row, numeric, strict=True)
        ]
        for row in rows[1:]
    ]
    cells = [[_build_text_cell(cell) for cell in rows[0]], *body]
    return {
        "type": "data_table",
        "caption": build_plain_text(caption, limits.CONFIRM_TEXT)["text"],
        "page_size": page_size,
        "rows": cells,
    }


def build_chart(part: Chart) -> Json:
    """Slack's own chart, with a bar for each value."""
    labels = [shorten_line(label, limits.CHART_LABEL) for label in part.labels]
    series: list[Json] = [
        {
            "name": shorten_line(name, limits.CHART_LABEL),
            "data": [{"label": label, "value": value} for label, value in zip(labels, values, strict=True)],
        }
        for name, values in part.series
    ]
    figure: Json = {"type": "bar", "series": series, "axis_config": {"categories": labels}}
    return {"type": "data_visualization", "title": shorten_line(part.title, limits.CHART_TITLE), "chart": figure}


def build_actions(buttons: Sequence[Json]) -> list[Json]:
    return [{"type": "actions", "elements": buttons}] if buttons else []


def build_button(stored_button: Button, number: int, *, restrict_visibility: bool = False) -> Json:
    """A button that was stored: its `value` is its id, opaque to readers of the message.

    `restrict_visibility`: Slack shows it only to the people who may press it, where these are few.
    """
    style = {} if stored_button.style is Style.PLAIN else {"style": stored_button.style.value}
    confirm = {"confirm": _build_confirm_dialog(stored_button)} if stored_button.ask and not stored_button.form else {}
    people = (stored_button.only,) if stored_button.only else stored_button.shown_to
    can_restrict = 0 < len(people) <= _MAX_VISIBLE_TO and all(map(is_person, people))
    visibility = {"visible_to_user_ids": list(people)} if restrict_visibility and can_restrict else {}
    return {
        "type": "button",
        "action_id": f"steersman:press:{number}",
        "text": build_plain_text(stored_button.label, limits.BUTTON_LABEL),
        "value": stored_button.id,
        **style,
        **confirm,
        **visibility,
    }


def build_plain_text(text: str, limit: int) -> Json:
    """Words on one line as a text object: no markup, and `:smile:` stays what it is."""
    return {"type": "plain_text", "text": shorten_line(text, limit) or _EMPTY_PLACEHOLDER, "emoji": False}


def build_divider() -> Json:
    return {"type": "divider"}


def _build_confirm_dialog(stored_button: Button) -> Json:
    style = {} if stored_button.style is Style.PLAIN else {"style": stored_button.style.value}
    return {
        "title": build_plain_text(stored_button.label, limits.CONFIRM_TITLE),
        "text": build_plain_text(stored_button.ask, limits.CONFIRM_TEXT),
        "confirm": build_plain_text(stored_button.label, limits.CONFIRM_BUTTON),
        "deny": build_plain_text("Not now", limits.CONFIRM_BUTTON),
        **style,
    }


def _build_text_element(clean_text: str, *, code: bool, bold: bool) -> Json:
    style: Json = {name: True for name, on in (("bold", bold), ("code", code)) if on}
    element: Json = {"type": "text", "text": clean_text}
    return {**element, "style": style} if style else element


def _is_numeric(column: Sequence[str]) -> bool:
    return all(_WHOLE_NUMBER.fullmatch(cell) for cell in column)


def _build_number_cell(cell: str) -> Json:
    return {"type": "raw_number", "value": int(cell), "text": cell}


def _build_text_cell(cell: str) -> Json:
    return {"type": "raw_text", "text": cell or _EMPTY_PLACEHOLDER}
