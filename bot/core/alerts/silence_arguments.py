"""Parse the target, duration and reason of a silence: `silence 2h "a migration" for myapp`."""

import re
from collections.abc import Mapping
from typing import Annotated, Any, ClassVar, Final

from pydantic import model_validator

from bot.core.alerts.incident import INCIDENT_ID
from bot.core.args import ANY_OWNER, AppRef, Arg, ChangeArgs, Duration, Opt, WidePlaceArgs

_DURATION: Final = re.compile(r"(\d+(\.\d+)?(min|[smhdw]))+", re.ASCII)


class SilenceArgs(ChangeArgs, WidePlaceArgs):
    """Post no new alerts for a while: of an app, of what an alert is about, or of a whole place."""

    names_incident: ClassVar[bool] = True
    names_owner: ClassVar[bool] = True

    length: Annotated[
        tuple[Duration, ...],
        Arg(help="for how long, 30d at most", metavar="2h"),
    ]
    app: Annotated[AppRef | None, ANY_OWNER, Opt("--for", help="an app, deploy/…, or an alert's id", metavar="app")] = (
        None
    )

    @model_validator(mode="before")
    @classmethod
    def _parse_free_order(cls, values: Mapping[str, Any]) -> Mapping[str, Any]:
        """Understand `2h "a migration" for myapp` and `myapp 2h`."""
        words = values.get("length", ())
        if not all(isinstance(word, str) for word in words):
            return values
        duration_index = next((index for index, word in enumerate(words) if _is_duration(word)), None)
        if duration_index is None:
            return values
        before = [word for word in words[:duration_index] if word != "for"]
        after = list(words[duration_index + 1 :])
        # Taken for a part of the reason, `for myapp` would silence all other apps too.
        last_for = max((index for index, word in enumerate(after[:-1]) if word == "for"), default=None)
        if last_for is not None and (last_for == len(after) - 2 or not (before or "app" in values)):
            before.append(after.pop(last_for + 1))
            after.pop(last_for)
        parsed = {"app": before, "reason": [" ".join(after)] if after else []}
        if any(len(texts) + (name in values) > 1 for name, texts in parsed.items()):
            raise ValueError("names the app or the reason twice")
        return {
            **values,
            "length": (words[duration_index],),
            **{name: texts[0] for name, texts in parsed.items() if texts},
        }


def _is_duration(word: str) -> bool:
    """Tell a time from the id of an incident, which may look like one: `12d34d`."""
    return _DURATION.fullmatch(word) is not None and INCIDENT_ID.fullmatch(word) is None
