"""Building blocks for validating JSON as Slack does: allowed properties, lengths and counts, with error paths.

The grammar that the Block Kit checks (`block_kit`, `block_elements`, `rich_text`, `view_kit`) are written in.
"""

from __future__ import annotations

from collections.abc import Collection, Sequence
from typing import Final

from rigs.slack.workspace import Json

TEXT_TYPES: Final = frozenset({"plain_text", "mrkdwn"})


class Validator:
    """What was found so far, in the words and with the pointers that Slack answers with."""

    def __init__(self) -> None:
        self.errors: list[str] = []

    def add_error(self, at: str, message: str) -> None:
        self.errors.append(f"{message} [json-pointer:{at}]")

    def check_object(self, at: str, value: object, needed: str, optional: str = "") -> Json:
        """An object with these properties and no others; `type` is always allowed. Empty where it is no object."""
        if not isinstance(value, dict):
            self.add_error(at, "must be an object")
            return {}
        for name in needed.split():
            if value.get(name) is None:
                self.add_error(at, f"missing required field: {name}")
        for name in value.keys() - {"type", *needed.split(), *optional.split()}:
            self.add_error(f"{at}/{name}", f"invalid additional property: {name}")
        return value

    def items(self, at: str, value: object, most: int, least: int = 1) -> Sequence[object]:
        if not isinstance(value, list):
            self.add_error(at, "must be an array")
            return ()
        if len(value) > most:
            self.add_error(at, f"no more than {most} items allowed")
        if len(value) < least:
            self.add_error(at, f"must have at least {least} items")
        return value

    def string(self, at: str, value: object, most: int, least: int = 1) -> None:
        """A string of so many characters; None is one that is absent."""
        if value is None:
            return
        if not isinstance(value, str):
            self.add_error(at, "must be a string")
        elif len(value) > most:
            self.add_error(at, f"must be less than {most + 1} characters")
        elif len(value) < least:
            self.add_error(at, f"must be more than {least - 1} characters")

    def number(self, at: str, value: object, least: float, most: float) -> None:
        if value is None:
            return
        if not isinstance(value, int | float) or isinstance(value, bool) or not least <= value <= most:
            self.add_error(at, f"must be a number from {least} to {most}")

    def check_choice(self, at: str, value: object, allowed: Collection[str]) -> None:
        if value is not None and value not in allowed:
            self.add_error(at, f"unsupported value: {value}; must be one of {', '.join(sorted(allowed))}")

    def text(self, at: str, value: object, most: int, types: Collection[str] = TEXT_TYPES) -> None:
        """A text object; None is one that is absent."""
        if value is None:
            return
        text = self.check_object(at, value, "type text", "emoji verbatim")
        self.check_choice(f"{at}/type", text.get("type"), types)
        self.string(f"{at}/text", text.get("text"), most)
        if "emoji" in text and text.get("type") != "plain_text":
            self.add_error(f"{at}/emoji", "invalid additional property: emoji")
        if "verbatim" in text and text.get("type") != "mrkdwn":
            self.add_error(f"{at}/verbatim", "invalid additional property: verbatim")

    def plain(self, at: str, value: object, most: int) -> None:
        self.text(at, value, most, ("plain_text",))
