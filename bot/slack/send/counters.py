"""Counters of sent messages, for the metrics."""

from collections import Counter
from collections.abc import Mapping
from enum import StrEnum


class SendEvent(StrEnum):
    """A counted event; the value is its metric label."""

    POSTED = "posted"
    EDITED = "edited"
    POSTED_EPHEMERAL = "whispered"
    FILE_UPLOADED = "filed"
    RATE_LIMITED = "rate_limited"
    UNANSWERED = "unanswered"  # the call's outcome is unknown
    FOUND_AGAIN = "found_again"
    REPEATED = "repeated"
    SIMPLER_BLOCKS = "weaker_blocks"
    FALLBACK_DESTINATION = "elsewhere"  # posted to a fallback destination
    GIVEN_UP = "given_up"


class SendCounters:
    """Counts since the start of the process."""

    def __init__(self) -> None:
        self._counts: Counter[SendEvent] = Counter()

    def add(self, event: SendEvent) -> None:
        self._counts[event] += 1

    @property
    def counts(self) -> Mapping[SendEvent, int]:
        """Every event, also those that never happened."""
        return {event: self._counts[event] for event in SendEvent}
