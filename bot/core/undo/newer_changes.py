"""Keep `undo` from reaching past a newer change that it does not take back, such as an apply of the app's Service."""

from collections.abc import Sequence
from typing import Final

from bot.core.command import Context
from bot.core.ledger import ActionRecord
from bot.core.objects.managed_fields import FieldsEdit
from bot.core.reply import Button, Buttons, Note, Reply, Style, Tone
from bot.core.text.durations import format_ago
from bot.core.undo.recent_changes import SKIPPED_COMMANDS, WorkloadHistory, find_newest_value_change, is_handled_by_undo
from bot.core.undo.serving_revisions import ServingByUid, find_unfinished

_OPPOSITES: Final = {"job suspend": "job resume", "job resume": "job suspend"}


def find_other_change(
    histories: Sequence[WorkloadHistory], related: Sequence[ActionRecord], serving: ServingByUid, only_by: str = ""
) -> ActionRecord | None:
    """Return the app's newest change if `undo` would skip it. `only_by` is the person's id for `--mine`.

    An unfinished rollout goes back whatever came after it.
    """
    unfinished = find_unfinished(histories, serving)
    if any(
        not only_by or (history.origin_action and history.origin_action.actor.id == only_by) for history in unfinished
    ):
        return None
    actions = (*related, *(action for history in histories for action in history.actions))
    changes = (action for action in actions if action.wrote and action.command not in SKIPPED_COMMANDS)
    change = max(changes, key=lambda action: action.ran_at, default=None)
    if change is None or any(
        history.since > change.ran_at or is_handled_by_undo(change, history) for history in histories
    ):
        return None
    edit = find_newest_value_change(histories)
    return None if isinstance(edit, FieldsEdit) and edit.at and edit.at > change.ran_at else change


def ask_about_change(ctx: Context, app: str, change: ActionRecord, version: Button | None) -> Reply:
    """Name the change, and offer its own undo and the version, as far as there are such."""
    line = _write_undo_line(ctx, app, change)
    undo_button = (
        Button("Bring it back" if change.undoes else "Undo this change", line, Style.PRIMARY) if line else None
    )
    buttons = tuple(button for button in (undo_button, version) if button)
    summary = (
        f"The newest change of {app}: {change.summary}, by @{change.actor.name} {format_ago(change.ran_at, ctx.now)}."
    )
    if undo_button is None:
        question = f"`undo` cannot take it back.{' Undo the version instead?' if version else ''}"
    else:
        question = "Take back this, or the version?" if version else "Take it back?"
    parts = (Note("Nothing was changed."), *((Buttons(buttons),) if buttons else ()))
    return Reply(f"{summary} {question}", Tone.WAIT, parts)


def _write_undo_line(ctx: Context, app: str, change: ActionRecord) -> str:
    """Return the line that takes back exactly this change; "" if none is known."""
    if opposite := _OPPOSITES.get(change.command):
        return f"{opposite} {change.targets[0].name} {ctx.at()}"
    return f"undo {app} --change {change.id} {ctx.at()}" if change.previous_values else ""
