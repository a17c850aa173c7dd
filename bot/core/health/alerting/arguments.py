"""Parse the target, duration and reason of a silence: `silence 2h "a migration" for myapp`."""

import re
from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Final

from pydantic import model_validator

from bot.core.alerts.incident import INCIDENT_ID
from bot.core.args import AppRef, Arg, ChangeArgs, Duration, Opt, WidePlaceArgs

_LENGTH: Final = re.compile(r"(\d+(\.\d+)?[smhdw])+", re.ASCII)


class SilenceArgs(ChangeArgs, WidePlaceArgs):
    """Post no new alerts for a while: of an app, of what an alert is about, or of a whole place."""

    names_incident: ClassVar[bool] = True

    length: Annotated[
        tuple[Duration, ...],
        Arg(help="for how long, 30d at most; then why, and `for myapp`", metavar="2h"),
    ]
    app: Annotated[AppRef | None, Opt("--for", help="an app, deploy/…, or an alert's id", metavar="app")] = None

    @model_validator(mode="before")
    @classmethod
    def _as_it_is_said(cls, values: Mapping[str, Any]) -> Mapping[str, Any]:
        """Understand `2h "a migration" for myapp` and `myapp 2h`."""
        words = values.get("length", ())
        if not all(isinstance(word, str) for word in words):
            return values
        found = next((at for at, word in enumerate(words) if _is_length(word)), None)
        if found is None:
            return values
        before = [word for word in words[:found] if word != "for"]
        behind = list(words[found + 1 :])
        # Taken for a part of the reason, `for myapp` would silence all other apps too.
        last_for = max((at for at, word in enumerate(behind[:-1]) if word == "for"), default=None)
        if last_for is not None and (last_for == len(behind) - 2 or not (before or "app" in values)):
            before.append(behind.pop(last_for + 1))
            behind.pop(last_for)
        said = {"app": before, "reason": [" ".join(behind)] if behind else []}
        if any(len(texts) + (name in values) > 1 for name, texts in said.items()):
            raise ValueError("names the app or the reason twice")
        return {**values, "length": (words[found],), **{name: texts[0] for name, texts in said.items() if texts}}


def _is_length(word: str) -> bool:
    """Tell a time from the id of an incident, which may look like one: `12d34d`."""
    return _LENGTH.fullmatch(word) is not None and INCIDENT_ID.fullmatch(word) is None
