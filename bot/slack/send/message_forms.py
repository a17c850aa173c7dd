"""Choose the richest form of a message that Slack accepts, and remember what it refused."""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from datetime import datetime, timedelta
from enum import StrEnum
from typing import Final, TypeVar

from bot.core.clock import Clock
from bot.core.errors import TooManyRequests, Unavailable
from bot.core.reply import Reply
from bot.slack.api_client import SlackInternalError, SlackRefusal
from bot.slack.render.level import Level
from bot.slack.render.render import OverflowFile, RenderedMessage, render_each_level
from bot.slack.send.counters import SendCounters, SendEvent

T = TypeVar("T")

_UNKNOWN_BLOCK_CODES: Final = frozenset({"invalid_blocks", "invalid_blocks_format", "invalid_attachments"})
BAD_BLOCKS_CODES: Final = _UNKNOWN_BLOCK_CODES | {"msg_blocks_too_long", "msg_too_long", "too_many_blocks"}
_ERRORS_PER_FORM: Final = 2
_REMEMBER_FOR: Final = timedelta(hours=1)
_OUTAGE_PAUSE: Final = timedelta(minutes=2)


class Surface(StrEnum):
    """The ways to show a message. Slack may accept a block in one and refuse it in another."""

    MESSAGE = "messages"
    EPHEMERAL = "ephemeral messages"
    RESPONSE_URL = "response URLs"


@dataclass(frozen=True, slots=True)
class FormLimits:
    """The richest form of any message, and of an ephemeral one: `data_table` is not known to work there."""

    message: Level = Level.NATIVE
    ephemeral: Level = Level.TABLE

    def get_richest(self, surface: Surface) -> Level:
        return self.message if surface is Surface.MESSAGE else max(self.message, self.ephemeral)


DEFAULT_LIMITS: Final = FormLimits()


@dataclass(slots=True)
class _Attempts:
    """How far one message has come, kept between its tries because each form needs a turn of the rate limit.

    `errors` counts Slack's internal errors for the form `level`. `blames_blocks`: a richer form failed, and not for
    its size. Before `outage_until`, errors say nothing about the form.
    """

    started_at: datetime
    level: Level = Level.NATIVE
    errors: int = 0
    blames_blocks: bool = False
    outage_until: datetime | None = None


class MessageForms:
    """Sends messages in ever simpler forms. `log_refusal` is told once of each form and reason that Slack refuses."""

    def __init__(
        self,
        clock: Clock,
        counters: SendCounters,
        limits: FormLimits = DEFAULT_LIMITS,
        log_refusal: Callable[[str], None] = lambda _text: None,
    ) -> None:
        self._clock = clock
        self._counters = counters
        self._limits = limits
        self._log_refusal = log_refusal
        self._accepted: dict[Surface, tuple[Level, datetime]] = {}  # the form that worked, and since when
        self._attempts: dict[tuple[Surface, str], _Attempts] = {}  # by message key
        self._logged: set[tuple[Surface, Level, str]] = set()

    def get_richest(self, surface: Surface) -> Level:
        """Return the form that a new message starts with."""
        richest = self._limits.get_richest(surface)
        accepted = self._accepted.get(surface)
        return max(richest, accepted[0]) if accepted and self._clock.now() - accepted[1] < _REMEMBER_FOR else richest

    async def send_richest(
        self, surface: Surface, key: str, reply: Reply, send: Callable[[RenderedMessage], Awaitable[T]]
    ) -> tuple[T, OverflowFile | None]:
        """Send the richest form that Slack accepts. Return the result, and what did not fit.

        Raises what `send` does; the next call for this key continues with the form that was reached.
        """
        now = self._clock.now()
        attempts = self._attempts.get((surface, key)) or _Attempts(now)
        if surface is Surface.RESPONSE_URL and attempts.outage_until:  # it has only five uses
            raise SlackRefusal("a response URL", "it fails in every form")
        try:
            result, rendered = await self._try_forms(surface, attempts, reply, send)
        except Exception:
            self._keep_attempts(surface, key, attempts)
            raise
        self._attempts.pop((surface, key), None)
        if attempts.blames_blocks:  # one odd message must not take the buttons from all others
            level = min(rendered.level, Level.MONOSPACED)
            self._accepted[surface] = max(level, self.get_richest(surface)), now
        return result, rendered.overflow

    async def _try_forms(
        self, surface: Surface, attempts: _Attempts, reply: Reply, send: Callable[[RenderedMessage], Awaitable[T]]
    ) -> tuple[T, RenderedMessage]:
        forms = render_each_level(reply, max(attempts.level, self.get_richest(surface)))
        rendered = next(forms)
        while True:
            try:
                return await send(rendered), rendered
            except SlackRefusal as refusal:
                if refusal.code not in BAD_BLOCKS_CODES or rendered.level is Level.TEXT:
                    raise
                attempts.blames_blocks |= refusal.code in _UNKNOWN_BLOCK_CODES
                self._log_once(surface, rendered.level, refusal.code, refusal.explanation)
                rendered = self._step_down(attempts, next(forms))
            except TooManyRequests:
                raise
            except Unavailable as error:
                # An internal error is also Slack's answer to some blocks (SlackNet #246).
                if isinstance(error, SlackInternalError) or surface is Surface.RESPONSE_URL:
                    self._count_error(surface, attempts, rendered.level, next(forms, None), error)
                raise

    def _count_error(
        self, surface: Surface, attempts: _Attempts, level: Level, simpler: RenderedMessage | None, error: Unavailable
    ) -> None:
        """Note an error that may be due to the blocks. After two, the next try takes the simpler form."""
        now = self._clock.now()
        if attempts.outage_until is None or now >= attempts.outage_until:
            attempts.errors += 1
        if attempts.errors < _ERRORS_PER_FORM:
            return
        if simpler is None:  # plain text fails too, so the blocks were not the cause
            attempts.level, attempts.errors, attempts.blames_blocks = Level.NATIVE, 0, False
            attempts.outage_until = now + _OUTAGE_PAUSE
            return
        attempts.blames_blocks = True
        self._log_once(surface, level, error.message)
        self._step_down(attempts, simpler)
        if surface is Surface.RESPONSE_URL:  # one use for each further form
            attempts.errors = _ERRORS_PER_FORM - 1

    def _step_down(self, attempts: _Attempts, simpler: RenderedMessage) -> RenderedMessage:
        attempts.level, attempts.errors = simpler.level, 0
        self._counters.add(SendEvent.SIMPLER_BLOCKS)
        return simpler

    def _keep_attempts(self, surface: Surface, key: str, attempts: _Attempts) -> None:
        """Keep a message's failures, and drop those of messages that were given up or sent by another replica."""
        if attempts != _Attempts(attempts.started_at):
            oldest = self._clock.now() - _REMEMBER_FOR
            self._attempts = {name: kept for name, kept in self._attempts.items() if kept.started_at > oldest}
            self._attempts[surface, key] = attempts

    def _log_once(self, surface: Surface, level: Level, reason: str, explanation: str = "") -> None:
        if (surface, level, reason) not in self._logged:
            self._logged.add((surface, level, reason))
            self._log_refusal(f"{level.name.lower()} form in {surface}: {reason} {explanation}".strip())
