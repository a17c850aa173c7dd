"""Check the text of a form or an attached file before it is stored."""

import re
from typing import Final

from bot.core.config.maps.form_text import clean_typed_text
from bot.core.manifests.reader import read_manifests
from bot.core.reply import MANIFESTS_FORM, Button

_APPLY: Final = re.compile(r"\W*(?:(?:please|pls|kubectl|k|k8s|-[-a-z]+[ =]\S+)\s+){0,6}apply\b", re.IGNORECASE)


def takes_attachment(line: str) -> bool:
    """Tell whether a file that comes with this line is read."""
    return _APPLY.match(line) is not None


def check_form_answer(button: Button, text: str) -> str:
    """Return the answer to a button's form as it is stored. Raises Refused for what is invalid or holds a secret."""
    if button.form == MANIFESTS_FORM:
        read_manifests(text)
        return text
    return text if button.draft is None else clean_typed_text(button.draft, text)
