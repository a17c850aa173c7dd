"""What Slack shows outside of messages: the form that asks for one answer, and the Home tab."""

from collections.abc import Sequence
from typing import Final

from bot.core.json_values import Json, get_items
from bot.core.reply import MANIFESTS_FORM, SECRET_FORM, Button, Draft, Reply
from bot.slack.render import limits
from bot.slack.render.blocks import build_divider, build_plain_text
from bot.slack.render.layout import lay_out_reply
from bot.slack.render.level import Level

FORM: Final = "steersman:form"
"""The callback_id of our forms."""
ANSWER: Final = "steersman:answer"
"""The action_id of a form's one input; its block_id is the name of the option that is asked for (`Button.form`)."""
FILE: Final = "steersman:file"
"""The block_id and action_id of the input for a file."""

_MIN_SECTION_BLOCKS: Final = 6
_MAX_SECTIONS: Final = limits.VIEW_BLOCKS // (_MIN_SECTION_BLOCKS + 1)
_SUBMIT_LABELS: Final = {MANIFESTS_FORM: "Apply", SECRET_FORM: "Save"}  # pragma: allowlist secret
_MAX_ANSWER: Final = 500  # characters


def build_form(button: Button, title: str, label: str, metadata: str) -> Json:
    """A modal that asks for the option of a button: one answer of 1 to 500 characters, or its draft to be edited.

    `metadata` comes back with the answer, for the receiver. Raises ValueError where it is longer than Slack takes, or
    where the button asks for nothing.
    """
    if not 0 < len(button.form) <= limits.ID:
        raise ValueError(f"the button {button.label} asks for nothing")
    if len(metadata) > limits.VIEW_METADATA:
        raise ValueError(f"Slack keeps {limits.VIEW_METADATA:,} characters with a form, not {len(metadata):,}")
    max_length = limits.INPUT if button.form == SECRET_FORM else _MAX_ANSWER
    return {
        "type": "modal",
        "callback_id": FORM,
        "private_metadata": metadata,
        "title": build_plain_text(title, limits.VIEW_TITLE),
        "submit": build_plain_text(
            _SUBMIT_LABELS.get(button.form) or ("Save" if button.draft else button.label), limits.VIEW_TITLE
        ),
        "close": build_plain_text("Not now", limits.VIEW_TITLE),
        "blocks": [
            *([build_text_section(button.ask)] if button.ask else []),
            {
                "type": "input",
                "block_id": button.form,
                "label": build_plain_text(label, limits.INPUT_LABEL),
                "element": {
                    "type": "plain_text_input",
                    "action_id": ANSWER,
                    "multiline": True,
                    "min_length": 1,
                    **({"max_length": max_length} if button.draft is None else _build_draft_options(button.draft)),
                },
            },
        ],
    }


def with_file_input(view: Json) -> Json:
    """Return a form that also takes a file in the place of its text."""
    *above, text_input = get_items(view, "blocks")
    file: Json = {
        "type": "input",
        "block_id": FILE,
        "optional": True,
        "label": build_plain_text("Or choose a file", limits.INPUT_LABEL),
        "element": {"type": "file_input", "action_id": FILE, "max_files": 1},
    }
    return {**view, "blocks": [*above, {**text_input, "optional": True}, file]}


def _build_draft_options(draft: Draft) -> Json:
    """Slack takes no empty `initial_value`."""
    return {"max_length": limits.INPUT, **({"initial_value": draft.text} if draft.text else {})}


def build_text_section(text: str) -> Json:
    return {"type": "section", "text": build_plain_text(text, limits.CONFIRM_TEXT)}


def build_home_view(sections: Sequence[Reply]) -> Json:
    """Build the Home tab from the first 14 replies. Tables are code blocks, because native ones need a message."""
    visible_sections = sections[:_MAX_SECTIONS]
    blocks: list[Json] = []
    first_button = 0
    for section in visible_sections:
        max_blocks = limits.VIEW_BLOCKS // len(visible_sections) - 1
        section_blocks, _ = lay_out_reply(
            section,
            Level.MONOSPACED,
            "There is more: ask me in a message.",
            max_blocks=max_blocks,
            first_button=first_button,
        )
        first_button += len(section.buttons())
        blocks += [*([build_divider()] if blocks else []), *section_blocks]
    return {"type": "home", "blocks": blocks}
