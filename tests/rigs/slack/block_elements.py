"""Validate interactive elements and context elements as Slack does."""

from __future__ import annotations

from typing import Final

from rigs.slack.checking import Validator
from rigs.slack.workspace import Json

_COMMON: Final = "action_id confirm focus_on_load"
_SELECT: Final = f"{_COMMON} placeholder"
_OPTIONS: Final = "options option_groups"

# The properties of each element: needed, optional.
_ELEMENTS: Final = {
    "button": ("text", "action_id url value style confirm accessibility_label visible_to_user_ids"),
    "workflow_button": ("text workflow", "action_id style accessibility_label"),
    "overflow": ("options", "action_id confirm"),
    "static_select": ("", f"{_SELECT} {_OPTIONS} initial_option"),
    "multi_static_select": ("", f"{_SELECT} {_OPTIONS} initial_options max_selected_items"),
    "external_select": ("", f"{_SELECT} initial_option min_query_length"),
    "multi_external_select": ("", f"{_SELECT} initial_options min_query_length max_selected_items"),
    "users_select": ("", f"{_SELECT} initial_user"),
    "multi_users_select": ("", f"{_SELECT} initial_users max_selected_items"),
    "conversations_select": (
        "",
        f"{_SELECT} initial_conversation default_to_current_conversation response_url_enabled filter",
    ),
    "multi_conversations_select": (
        "",
        f"{_SELECT} initial_conversations default_to_current_conversation max_selected_items filter",
    ),
    "channels_select": ("", f"{_SELECT} initial_channel response_url_enabled"),
    "multi_channels_select": ("", f"{_SELECT} initial_channels max_selected_items"),
    "radio_buttons": ("options", f"{_COMMON} initial_option"),
    "checkboxes": ("options", f"{_COMMON} initial_options"),
    "datepicker": ("", f"{_SELECT} initial_date"),
    "timepicker": ("", f"{_SELECT} initial_time timezone"),
    "datetimepicker": ("", f"{_COMMON} initial_date_time"),
    "plain_text_input": (
        "",
        "action_id initial_value multiline min_length max_length dispatch_action_config focus_on_load placeholder",
    ),
    "email_text_input": ("", "action_id initial_value dispatch_action_config focus_on_load placeholder"),
    "url_text_input": ("", "action_id initial_value dispatch_action_config focus_on_load placeholder"),
    "number_input": (
        "is_decimal_allowed",
        "action_id initial_value min_value max_value dispatch_action_config focus_on_load placeholder",
    ),
    "rich_text_input": ("", "action_id initial_value dispatch_action_config focus_on_load placeholder"),
    "file_input": ("", "action_id filetypes max_files"),
    "image": ("alt_text", "image_url slack_file"),
    "feedback_buttons": ("positive_button negative_button", "action_id"),
    "icon_button": ("icon text", "action_id value confirm accessibility_label visible_to_user_ids"),
}
_MENUS: Final = frozenset(name for name in _ELEMENTS if "select" in name) | {"overflow", "radio_buttons", "checkboxes"}
_TYPED: Final = frozenset({"plain_text_input", "email_text_input", "url_text_input", "number_input", "rich_text_input"})

ACTIONS: Final = frozenset(_ELEMENTS) - _TYPED - {"image", "file_input", "feedback_buttons", "icon_button"}
ACCESSORIES: Final = ACTIONS | {"image"}
INPUTS: Final = frozenset(_ELEMENTS) - {
    *("button", "workflow_button", "overflow", "image", "feedback_buttons", "icon_button"),
}
CONTEXT_ACTIONS: Final = frozenset({"feedback_buttons", "icon_button"})


def check_element(check: Validator, at: str, value: object, allowed: frozenset[str]) -> None:
    kind = value.get("type") if isinstance(value, dict) else None
    if kind not in allowed or kind not in _ELEMENTS:
        check.add_error(at, f"unsupported element type: {kind}")
        return
    element = check.check_object(at, value, *_ELEMENTS[kind])
    check.string(f"{at}/action_id", element.get("action_id"), 255)
    check.plain(f"{at}/placeholder", element.get("placeholder"), 150)
    if "confirm" in element:
        _check_confirm(check, f"{at}/confirm", element["confirm"])
    if kind in ("button", "workflow_button"):
        check.plain(f"{at}/text", element.get("text"), 75)
        check.string(f"{at}/value", element.get("value"), 2000)
        check.string(f"{at}/url", element.get("url"), 3000)
        check.string(f"{at}/accessibility_label", element.get("accessibility_label"), 75)
        check.check_choice(f"{at}/style", element.get("style"), ("primary", "danger"))
        if len(element.get("visible_to_user_ids", ())) > 10:  # more are not known to work
            check.add_error(f"{at}/visible_to_user_ids", "no more than 10 items allowed")
    elif kind == "image":
        check_image(check, at, element)
    elif kind in _TYPED:
        check.number(f"{at}/min_length", element.get("min_length"), 0, 3000)
        check.number(f"{at}/max_length", element.get("max_length"), 1, 3000)
        if isinstance(element.get("initial_value"), str):
            check.string(f"{at}/initial_value", element["initial_value"], element.get("max_length") or 3000, 0)
    elif kind in _MENUS:
        _check_options(check, at, kind, element)


def check_image(check: Validator, at: str, image: Json) -> None:
    """Of an image as a block, an accessory or a part of a context."""
    check.string(f"{at}/alt_text", image.get("alt_text"), 2000)
    check.string(f"{at}/image_url", image.get("image_url"), 3000)
    if (image.get("image_url") is None) == (image.get("slack_file") is None):
        check.add_error(at, "must have image_url or slack_file, and not both")


def check_context(check: Validator, at: str, value: object) -> None:
    if isinstance(value, dict) and value.get("type") == "image":
        check_element(check, at, value, frozenset({"image"}))
    else:
        check.text(at, value, 3000)


def _check_confirm(check: Validator, at: str, value: object) -> None:
    confirm = check.check_object(at, value, "title text confirm deny", "style")
    check.plain(f"{at}/title", confirm.get("title"), 100)
    check.text(f"{at}/text", confirm.get("text"), 300)
    check.plain(f"{at}/confirm", confirm.get("confirm"), 30)
    check.plain(f"{at}/deny", confirm.get("deny"), 30)
    check.check_choice(f"{at}/style", confirm.get("style"), ("primary", "danger"))


def _check_options(check: Validator, at: str, kind: str, element: Json) -> None:
    limits = {"overflow": 5, "radio_buttons": 10, "checkboxes": 10}
    if "static" in kind and ("options" in element) == ("option_groups" in element):
        check.add_error(at, "must have options or option_groups, and not both")
    if "options" in element:
        _check_option_list(check, f"{at}/options", element["options"], limits.get(kind, 100))
    for number, value in enumerate(element.get("option_groups") or ()):
        group = check.check_object(f"{at}/option_groups/{number}", value, "label options")
        check.plain(f"{at}/option_groups/{number}/label", group.get("label"), 75)
        _check_option_list(check, f"{at}/option_groups/{number}/options", group.get("options"), 100)


def _check_option_list(check: Validator, at: str, value: object, most: int) -> None:
    for number, item in enumerate(check.items(at, value, most)):
        option = check.check_object(f"{at}/{number}", item, "text value", "description url")
        check.text(f"{at}/{number}/text", option.get("text"), 75)
        check.text(f"{at}/{number}/description", option.get("description"), 75)
        check.string(f"{at}/{number}/value", option.get("value"), 150)
