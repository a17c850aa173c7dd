"""The app that a person last spoke of in a channel: what `logs` or `restart` means where no app is named."""

from collections import OrderedDict
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from typing import Final

from bot.core.plan import Place

_RETENTION: Final = timedelta(minutes=30)
_MAX_ENTRIES: Final = 10_000


@dataclass(slots=True)
class LastApps:
    """Kept by this process alone. After a restart, or on another replica, the bot asks which app is meant."""

    _apps: OrderedDict[tuple[str, str], tuple[str, Place, datetime]] = field(default_factory=OrderedDict)

    def remember(self, person: str, channel: str, app: str, place: Place, now: datetime) -> None:
        self._apps[person, channel] = (app, place, now)
        self._apps.move_to_end((person, channel))
        if len(self._apps) > _MAX_ENTRIES:
            self._apps.popitem(last=False)

    def recall(self, person: str, channel: str, now: datetime) -> tuple[str, Place] | None:
        """The app and its place; None where none was mentioned for half an hour."""
        app, place, at = self._apps.get((person, channel), ("", Place("", ""), now))
        return (app, place) if app and now - at < _RETENTION else None
