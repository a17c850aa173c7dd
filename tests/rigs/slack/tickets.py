"""What Slack issues for a short while: trigger ids (3 s, once) and response URLs (30 minutes, five uses)."""

from __future__ import annotations

import time
from dataclasses import dataclass
from typing import Final

TRIGGER_LIFETIME: Final = 3.0
RESPONSE_LIFETIME: Final = 30 * 60.0
RESPONSE_USES: Final = 5


class Clock:
    """Seconds that pass as they do, and in leaps where a test wants so."""

    def __init__(self) -> None:
        self._leapt = 0.0

    def now(self) -> float:
        return time.monotonic() + self._leapt

    def leap(self, seconds: float) -> None:
        self._leapt += seconds


@dataclass(slots=True)
class _Response:
    issued: float
    used: int = 0


class Tickets:
    """Those that are out, by what the local Slack called them."""

    def __init__(self, clock: Clock) -> None:
        self._clock = clock
        self._triggers: dict[str, float] = {}
        self._exchanged: set[str] = set()
        self._responses: dict[str, _Response] = {}

    def issue_trigger(self, trigger: str) -> None:
        self._triggers[trigger] = self._clock.now()

    def issue_response(self, ticket: str) -> None:
        self._responses[ticket] = _Response(self._clock.now())

    def exchange(self, trigger: str) -> str:
        """Slack's error for using it now, or nothing: then it is used up."""
        if trigger in self._exchanged:
            return "exchanged_trigger_id"
        issued = self._triggers.get(trigger)
        if issued is None:
            return "invalid_trigger_id"
        if self._clock.now() - issued > TRIGGER_LIFETIME:
            return "expired_trigger_id"
        self._exchanged.add(trigger)
        return ""

    def respond(self, ticket: str) -> str:
        """Slack's error for posting to this response URL now, or nothing: then one use of it is gone."""
        response = self._responses.get(ticket)
        if response is None or self._clock.now() - response.issued > RESPONSE_LIFETIME:
            return "expired_url"
        if response.used >= RESPONSE_USES:
            return "used_url"
        response.used += 1
        return ""
