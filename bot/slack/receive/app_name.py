"""Find the app that a message mentions: the first word that is an app's name, or starts with one as pod names do."""

import re
from collections.abc import Sequence
from typing import Final

_NAME: Final = re.compile(r"[a-z0-9](?:[a-z0-9-]*[a-z0-9])?", re.ASCII)


def find_mentioned_app(text: str, apps: Sequence[str]) -> str:
    """The app; "" where none is named. `myapp-7d9c-x2k4q` names myapp, unless there is an app with a longer name."""
    for word in _NAME.findall(text.lower()):
        matches = [app for app in apps if app and (word == app or word.startswith(f"{app}-"))]
        if matches:
            return max(matches, key=len)
    return ""
