"""What Slack accepts inside of `rich_text`, in a block or in the cell of a table."""

from __future__ import annotations

from typing import Final

from rigs.slack.checking import Validator

_MAX_TEXT: Final = 12_000  # no number is published: what a message may hold at all
_STYLES: Final = "bold italic strike code underline highlight client_highlight unlink"

# The properties of each inline element: needed, optional.
_INLINE: Final = {
    "text": ("text", "style"),
    "link": ("url", "text style unsafe"),
    "user": ("user_id", "style"),
    "usergroup": ("usergroup_id", "style"),
    "channel": ("channel_id", "style"),
    "emoji": ("name", "style unicode skin_tone"),
    "broadcast": ("range", "style"),
    "date": ("timestamp format", "url fallback style"),
    "color": ("value", "style"),
}
_SECTIONS: Final = {
    "rich_text_section": "",
    "rich_text_preformatted": "border language",
    "rich_text_quote": "border",
}
_VERBATIM: Final = ("text", "link")  # what preformatted text may hold


def check_rich_text(check: Validator, at: str, block: object) -> None:
    rich = check.check_object(at, block, "elements", "block_id")
    for number, element in enumerate(check.items(f"{at}/elements", rich.get("elements"), 1000)):
        here = f"{at}/elements/{number}"
        kind = element.get("type") if isinstance(element, dict) else None
        if kind == "rich_text_list":
            shaped = check.check_object(here, element, "style elements", "indent offset border")
            check.check_choice(f"{here}/style", shaped.get("style"), ("bullet", "ordered"))
            check.number(f"{here}/indent", shaped.get("indent"), 0, 8)
            for inner, item in enumerate(check.items(f"{here}/elements", shaped.get("elements"), 1000)):
                _check_section(check, f"{here}/elements/{inner}", item)
        else:
            _check_section(check, here, element)


def _check_section(check: Validator, at: str, value: object) -> None:
    kind = value.get("type") if isinstance(value, dict) else None
    if kind not in _SECTIONS:
        check.add_error(at, f"unsupported element type: {kind}")
        return
    section = check.check_object(at, value, "elements", _SECTIONS[kind])
    check.string(f"{at}/language", section.get("language"), 100)
    least = 0 if kind == "rich_text_section" else 1
    for number, inline in enumerate(check.items(f"{at}/elements", section.get("elements"), 1000, least)):
        here = f"{at}/elements/{number}"
        name = inline.get("type") if isinstance(inline, dict) else None
        if name not in _INLINE or (kind == "rich_text_preformatted" and name not in _VERBATIM):
            check.add_error(here, f"unsupported element type: {name}")
            continue
        shaped = check.check_object(here, inline, *_INLINE[name])
        for property_name in ("text", "url", "name"):
            check.string(f"{here}/{property_name}", shaped.get(property_name), _MAX_TEXT)
        if "style" in shaped:
            style = check.check_object(f"{here}/style", shaped["style"], "", _STYLES)
            if not all(isinstance(on, bool) for on in style.values()):
                check.add_error(f"{here}/style", "must be true or false")
