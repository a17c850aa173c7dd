"""Offer the text of a ConfigMap's file in a form, and make a change of what comes back."""

import asyncio
from collections.abc import Iterator

from bot.core.command import Context
from bot.core.config.changes.planning import NewText
from bot.core.config.files.changes import diff_lines
from bot.core.config.maps.config_map import ConfigMap
from bot.core.config.maps.form_text import apply_form_text, merge_draft, redact_for_form
from bot.core.errors import NotFound
from bot.core.reply import Button, Buttons, Diff, DiffSign, Draft, Note, Reply, Tone


def build_form_button(config_map: ConfigMap, key: str, line: str, label: str) -> Button:
    """Return the button whose form shows the text of a key. Raises Refused if it cannot be shown."""
    form_text = redact_for_form(key, config_map.data[key])
    return Button(label, line, form="text", draft=Draft(key, form_text, form_text))


async def read_draft(ctx: Context, draft_id: str) -> Draft:
    """Return what was typed into a form. Raises NotFound, also for what another person typed."""
    button = await ctx.ledger.get_button(draft_id)
    if button.draft is None or button.only != ctx.actor.id:
        raise NotFound("This text is no longer known.", hint=f"`{ctx.prefix} config edit` begins again.")
    return button.draft


async def resolve_draft(config_map: ConfigMap, draft: Draft, line: str) -> NewText | Reply | None:
    """Return the new text of a key, None if it has that text already, or a reply if others changed it in between.

    `line` is the command behind the buttons of that reply, which go on with what was typed.
    """
    return await asyncio.to_thread(_resolve_draft, config_map, draft, line)


def _resolve_draft(config_map: ConfigMap, draft: Draft, line: str) -> NewText | Reply | None:
    if draft.name not in config_map.data:
        raise NotFound(f"{config_map.name} has no key `{draft.name}` any more.", hint="Nothing was changed.")
    text = config_map.data[draft.name]
    current = redact_for_form(draft.name, text)
    if draft.text == current:
        return None
    if draft.original != current:
        return _build_conflict_reply(config_map, draft, current, line)
    new = apply_form_text(draft.name, text, draft.text)
    return NewText(config_map, draft.name, new)


def _build_conflict_reply(config_map: ConfigMap, draft: Draft, current: str, line: str) -> Reply:
    """Show what others changed and what was typed, with forms that hold both, or each."""
    merged_text = merge_draft(draft, current)
    texts = (
        (("Edit with both changes", merged_text),)
        if merged_text is not None
        else (("Edit my text", draft.text), ("Edit the present text", current))
    )
    overlap = Note("Both change the same lines: your text would undo the other change.", Tone.WARN)
    return Reply(
        f"{draft.name} in {config_map.name} was changed while you edited it. Your text is not saved yet.",
        Tone.WARN,
        (
            Diff("Changed in between", tuple(_list_diff_lines(draft.name, draft.original, current))),
            Diff("Your changes", tuple(_list_diff_lines(draft.name, draft.original, draft.text))),
            *(() if merged_text is not None else (overlap,)),
            Buttons(
                tuple(Button(label, line, form="text", draft=Draft(draft.name, current, text)) for label, text in texts)
            ),
        ),
    )


def _list_diff_lines(name: str, before: str, after: str) -> Iterator[tuple[DiffSign, str]]:
    for change in diff_lines(name, before, after):
        yield from ((DiffSign.GONE, line) for line in change.old_lines)
        yield from ((DiffSign.NEW, line) for line in change.new_lines)
