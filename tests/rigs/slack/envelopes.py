"""Values for Slack's deliveries to an app and their results, shared by Socket Mode and HTTP."""

from __future__ import annotations

from dataclasses import dataclass, field
from enum import StrEnum
from typing import Protocol

from rigs.slack.workspace import Json


class EnvelopeKind(StrEnum):
    COMMAND = "slash_commands"
    INTERACTIVE = "interactive"
    EVENT = "events_api"


@dataclass(frozen=True, slots=True)
class Retry:
    """That it comes again: for the how manieth time (1, 2, 3), and why."""

    attempt: int
    reason: str = "timeout"


@dataclass(frozen=True, slots=True)
class Envelope:
    """One payload on its way to the app."""

    id: str
    kind: EnvelopeKind
    payload: Json
    retry: Retry | None = None


@dataclass(frozen=True, slots=True)
class Ack:
    """That the app has it, and what it answered within that."""

    payload: Json = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Delivery:
    """What came of one delivery: `acks` of `copies` were acknowledged within Slack's three seconds.

    `ack_ms` is the time until the first of them, and `payload` what the app answered in it.
    """

    envelope: Envelope
    acks: int
    copies: int
    ack_ms: float
    payload: Json

    @property
    def acked(self) -> bool:
        return self.acks > 0


class DeliveryRoute(Protocol):
    """A way to the app."""

    async def deliver(self, envelope: Envelope) -> Ack | None:
        """Bring it there; None where there is no way now, or where the app refused it. It waits without a deadline."""

    async def ready(self) -> None:
        """Wait until there is a way."""
