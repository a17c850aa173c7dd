"""A command's form as a modal, and the options of its menus.

A field's name is the block_id and the action_id of its input. Switches share blocks, and their names are the values.
"""

from collections.abc import Iterator, Sequence
from typing import Final

from bot.core.json_values import Json
from bot.core.parsing.forms import FieldKind, Form, FormField, Suggestion, Suggestions
from bot.slack.render import limits
from bot.slack.render.blocks import build_plain_text
from bot.slack.render.views import build_text_section

COMMAND_MODAL: Final = "steersman:command"
"""The callback_id of these modals."""
SWITCHES: Final = "switches:"
"""How the id of a block of checkboxes begins."""
TYPED: Final = ":typed"
"""How the id of a text input ends that stands in for a menu."""

# docs.slack.dev/reference/block-kit
_OPTION_TEXT: Final = 75
_OPTION_VALUE: Final = 150
_PLACEHOLDER: Final = 150
_CHECKBOXES: Final = 10
_MENU_OPTIONS: Final = 100

_LIST_HINTS: Final = {FieldKind.LINES: "One on each line, without quotes.", FieldKind.WORDS: "Put spaces between them."}


def build_command_modal(form: Form, metadata: str, *, menus_load: bool) -> Json:
    """Return the modal of a form; `metadata` comes back with it.

    Without `menus_load`, Slack may not be able to ask for a menu's options, so a text input follows each such menu.
    """
    switches = [field for field in form.fields if field.kind is FieldKind.SWITCH]
    inputs = [block for field in form.fields if field not in switches for block in _build_inputs(field, menus_load)]
    groups = [switches[at : at + _CHECKBOXES] for at in range(0, len(switches), _CHECKBOXES)]
    return {
        "type": "modal",
        "callback_id": COMMAND_MODAL,
        "private_metadata": metadata,
        "title": build_plain_text(form.command.capitalize(), limits.VIEW_TITLE),
        "submit": build_plain_text("Run", limits.VIEW_TITLE),
        "close": build_plain_text("Not now", limits.VIEW_TITLE),
        "blocks": [
            build_text_section(_to_plain(form.summary) or form.command),
            *inputs,
            *(_build_switches(f"{SWITCHES}{number}", group) for number, group in enumerate(groups)),
        ],
    }


def build_menu_options(suggestions: Suggestions, typed: str) -> Json:
    """Return the options of a menu. What was typed is one of them, because a menu takes no other text."""
    values = list(suggestions.values)
    if typed.strip() and typed.strip() not in [suggestion.value for suggestion in values]:
        values.append(Suggestion(typed.strip(), "as typed"))
    options = [
        _build_option(suggestion.value, suggestion.value, suggestion.description)
        for suggestion in values
        if len(suggestion.value) <= _OPTION_VALUE
    ]
    if options and suggestions.unread:
        label = build_plain_text(f"No answer from {', '.join(suggestions.unread)}", _OPTION_TEXT)
        return {"option_groups": [{"label": label, "options": options}]}
    return {"options": options}


def _build_inputs(field: FormField, menus_load: bool) -> Iterator[Json]:
    is_menu = field.kind.has_suggestions and len(field.value) <= _OPTION_VALUE
    if is_menu:
        initial = {"initial_option": _build_option(field.value, field.value)} if field.value else {}
        element: Json = {"type": "external_select", "min_query_length": 0, **initial}
    elif field.kind is FieldKind.CHOICE and _fit_menu(field.choices):
        initial = {"initial_option": _build_option(field.value, field.value)} if field.value in field.choices else {}
        options = [_build_option(choice, choice) for choice in field.choices]
        element = {"type": "static_select", "options": options, **initial}
    else:
        text = {"initial_value": field.value} if 0 < len(field.value) <= limits.INPUT else {}
        element = {"type": "plain_text_input", "multiline": field.kind is FieldKind.LINES, **text}
    placeholder = field.default or ("Choose or type" if is_menu else "")
    element = {**element, **({"placeholder": build_plain_text(placeholder, _PLACEHOLDER)} if placeholder else {})}
    has_stand_in = is_menu and not menus_load
    is_required = field.required and not has_stand_in
    yield _build_input(field.name, field.label, element, _format_hint(field), is_required=is_required)
    if has_stand_in:
        hint = "Use this if the menu stays empty. It replaces the choice above."
        yield _build_input(f"{field.name}{TYPED}", f"{field.label}, typed", {"type": "plain_text_input"}, hint)


def _build_switches(block_id: str, fields: Sequence[FormField]) -> Json:
    options = [_build_option(field.name, field.label, _to_plain(field.help)) for field in fields]
    checked = [option for option, field in zip(options, fields, strict=True) if field.value]
    element: Json = {"type": "checkboxes", "options": options, **({"initial_options": checked} if checked else {})}
    return _build_input(block_id, "Options", element, "")


def _build_input(block_id: str, label: str, element: Json, hint: str, *, is_required: bool = False) -> Json:
    return {
        "type": "input",
        "block_id": block_id,
        "optional": not is_required,
        "label": build_plain_text(label, limits.INPUT_LABEL),
        "element": {**element, "action_id": block_id},
        **({"hint": build_plain_text(hint, limits.INPUT_LABEL)} if hint else {}),
    }


def _build_option(value: str, text: str, description: str = "") -> Json:
    described = {"description": build_plain_text(description, _OPTION_TEXT)} if description else {}
    return {"text": build_plain_text(text, _OPTION_TEXT), "value": value, **described}


def _fit_menu(choices: Sequence[str]) -> bool:
    return len(choices) <= _MENU_OPTIONS and all(0 < len(choice) <= _OPTION_VALUE for choice in choices)


def _format_hint(field: FormField) -> str:
    help_text = _to_plain(field.help)
    sentences = (
        f"{help_text[0].upper()}{help_text[1:]}{'' if help_text[-1] in '.…' else '.'}" if help_text else "",
        _LIST_HINTS.get(field.kind, ""),
        f"Empty means {field.default}." if field.default else "",
    )
    return " ".join(filter(None, sentences))


def _to_plain(text: str) -> str:
    return text.replace("`", "")
