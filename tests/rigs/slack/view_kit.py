"""What Slack accepts as a view, a form (modal) or a user's App Home, and what its client lets a person submit."""

from __future__ import annotations

from collections.abc import Collection
from typing import Final

from rigs.slack.block_kit import find_block_errors
from rigs.slack.checking import Validator
from rigs.slack.workspace import Json

_MODAL: Final = (
    "title blocks",
    "submit close private_metadata callback_id clear_on_close notify_on_close external_id submit_disabled",
)
_HOME: Final = ("blocks", "private_metadata callback_id external_id")
_MAX_METADATA: Final = 3000
_MAX_BYTES: Final = 250_000


def find_view_errors(view: object, refused: Collection[str] = ()) -> list[str]:
    """All that Slack would say against this view."""
    check = Validator()
    kind = view.get("type") if isinstance(view, dict) else None
    if not isinstance(view, dict) or kind not in ("modal", "home"):
        check.add_error("/view/type", f"unsupported type: {kind}")
        return check.errors
    check.check_object("/view", view, *(_MODAL if kind == "modal" else _HOME))
    for name in ("title", "submit", "close"):
        check.plain(f"/view/{name}", view.get(name), 24)
    check.string("/view/private_metadata", view.get("private_metadata"), _MAX_METADATA, 0)
    check.string("/view/callback_id", view.get("callback_id"), 255, 0)
    check.string("/view/external_id", view.get("external_id"), 255, 0)
    blocks = view.get("blocks")
    if kind == "modal" and view.get("submit") is None and any(_is_input(block) for block in blocks or ()):
        check.add_error("/view/submit", "missing required field: submit")
    if len(str(view).encode()) > _MAX_BYTES:
        check.add_error("/view", "view_too_large")
    return check.errors + find_block_errors(blocks, kind, refused)


def _is_input(block: object) -> bool:
    return isinstance(block, dict) and block.get("type") == "input"


def build_form_state(view: Json, answers: Json) -> Json:
    """The form's `state.values` after a user filled in `answers`, by action_id, as Slack's client lets one.

    A text, or the value (for several: the values) of what is chosen. AssertionError where the client would not let it
    go: a needed field is empty, too short or too long, or there is no such field or choice.
    """
    values: Json = {}
    unknown = set(answers)
    for block in view.get("blocks", ()):
        if not _is_input(block):
            continue
        element = block["element"]
        answer = answers.get(element["action_id"], _get_initial_answer(element))
        unknown.discard(element["action_id"])
        assert answer or block.get("optional"), f"the form's field {block['label']['text']!r} must be filled in"
        values[block["block_id"]] = {element["action_id"]: _build_field_state(element, answer)}
    assert not unknown, f"the form has no field {', '.join(sorted(unknown))}"
    return values


def _get_initial_answer(element: Json) -> object:
    """What a field holds if the user does not touch it."""
    chosen = [option["value"] for option in element.get("initial_options", ())]
    return element.get("initial_value") or element.get("initial_option", {}).get("value") or chosen or None


def _build_field_state(element: Json, answer: object) -> Json:
    kind = element["type"]
    by_value = {option["value"]: option for option in element.get("options", ())}
    if kind.startswith("multi_") or kind == "checkboxes":
        chosen = answer if isinstance(answer, list | tuple) else ()
        return {"type": kind, "selected_options": [by_value[value] for value in chosen]}
    if kind == "external_select":
        option = {"text": {"type": "plain_text", "text": answer}, "value": answer}
        return {"type": kind, "selected_option": option if answer else None}
    if by_value:
        assert answer is None or answer in by_value, f"{answer!r} is not to be chosen; there are {', '.join(by_value)}"
        return {"type": kind, "selected_option": by_value.get(str(answer))}
    if kind in ("users_select", "channels_select", "conversations_select"):
        return {"type": kind, f"selected_{kind.removesuffix('s_select')}": answer}
    if kind == "file_input":
        return {"type": kind, "files": [answer] if answer else []}
    if kind in ("datepicker", "timepicker"):
        return {"type": kind, f"selected_{kind.removesuffix('picker')}": answer}
    if isinstance(answer, str):
        least, most = element.get("min_length", 0), element.get("max_length", 3000)
        assert least <= len(answer) <= most, f"the field takes {least} to {most} characters, not {len(answer)}"
    return {"type": kind, "value": answer or None}
