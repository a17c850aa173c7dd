"""How many commands one person may send: a limit for scripts that run wild, which nobody reaches by typing."""

from collections import deque
from datetime import datetime, timedelta
from typing import Final

from bot.core.errors import TooManyRequests
from bot.core.inbox import Request

_WINDOW: Final = timedelta(minutes=1)


class RateLimit:
    """Counts what each person typed within the last minute. Buttons are not counted: a denial must never wait."""

    def __init__(self, per_minute: int) -> None:
        self._per_minute = per_minute
        self._recent_requests: dict[str, deque[tuple[datetime, str]]] = {}

    def check(self, request: Request, now: datetime) -> None:
        """Count a request, once however often it is delivered. Raises TooManyRequests."""
        if request.button:
            return
        self._drop_expired(now - _WINDOW)
        recent = self._recent_requests.setdefault(request.actor_id, deque())
        if any(request.id == request_id for _, request_id in recent):
            return
        if len(recent) >= self._per_minute:
            wait = (recent[0][0] + _WINDOW - now).total_seconds()
            raise TooManyRequests(
                f"You have sent {self._per_minute} commands within a minute, so I did not take this one.",
                retry_after=wait,
                hint=f"Try again in {max(1, round(wait))} s. STEERSMAN_COMMANDS_PER_MINUTE sets the limit.",
            )
        recent.append((now, request.id))

    def _drop_expired(self, before: datetime) -> None:
        """Drop what is too old, and the people who have nothing left."""
        for person, recent in list(self._recent_requests.items()):
            while recent and recent[0][0] <= before:
                recent.popleft()
            if not recent:
                del self._recent_requests[person]
