"""Offer text that is too long for a form as a file, with the command that submits it."""

from dataclasses import replace

from bot.core.reply import Buttons, Code, Draft, Note, Part, Reply
from bot.slack.render import limits


def extract_long_draft(reply: Reply) -> tuple[Reply, Draft | None]:
    """Return the reply without buttons whose form Slack would refuse, and the text that is to be a file beside it."""
    long_drafts = [
        (button, button.draft) for button in reply.buttons() if button.draft and len(button.draft.text) > limits.INPUT
    ]
    if not long_drafts:
        return reply, None
    (first, draft), *others = long_drafts
    instruction = "Edit the file, then mention me with it and this line:"
    parts: tuple[Part, ...] = (
        Note(f"{draft.name} is too long for a form, so it comes as a file. {instruction}"),
        Code(f"{first.line} --draft {first.id}"),
        *(Note(f"{draft.name} is too long, too: `{button.line}` brings its file.") for button, draft in others),
    )
    removed_ids = {button.id for button, _ in long_drafts}
    remaining_parts = tuple(
        Buttons(tuple(button for button in part.items if button.id not in removed_ids))
        if isinstance(part, Buttons)
        else part
        for part in reply.parts
    )
    return replace(reply, parts=(*remaining_parts, *parts)), draft
