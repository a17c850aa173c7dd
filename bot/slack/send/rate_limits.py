"""Client-side rate limits for posts (per channel), edits and ephemeral messages."""

from datetime import datetime, timedelta
from typing import Final

from bot.core.clock import Clock
from bot.core.errors import TooManyRequests

# docs.slack.dev/apis/web-api/rate-limits: chat.postMessage takes one a second in a channel, chat.update (tier 3) some
# fifty a minute in the whole workspace, chat.postEphemeral (tier 4) a hundred, many of them at once.
POST_EVERY: Final = 1.0
EDIT_EVERY: Final = 1.2
EPHEMERAL_EVERY: Final = 0.1

_MAX_WAIT: Final = 2.0  # longest wait here, in seconds; beyond it the caller retries later
_RESERVATION_TTL: Final = timedelta(minutes=1)
_CLEANUP_THRESHOLD: Final = 1000


class RateLimiter:
    """Allows one call per `every` seconds. A caller that must wait gets a reserved time for its retry.

    So no message waits for ever, and a later try sends the newest text.
    """

    def __init__(self, clock: Clock, every: float) -> None:
        self._clock = clock
        self._interval = timedelta(seconds=every)
        self._next_call_at = clock.now()  # no turn before this
        self._first_free_at = self._next_call_at  # the first unreserved time
        self._reservations: dict[str, datetime] = {}

    def try_acquire(self, key: str) -> float:
        """Take the turn and return 0 if it is due; otherwise return the seconds to wait."""
        now = self._clock.now()
        if len(self._reservations) > _CLEANUP_THRESHOLD:
            self._reservations = {key: at for key, at in self._reservations.items() if now - at < _RESERVATION_TTL}
        at = self._reservations.get(key)
        if at is None:
            at = max(now, self._first_free_at)
            self._first_free_at = at + self._interval
        if (at := max(at, self._next_call_at)) > now:
            self._reservations[key] = at
            return (at - now).total_seconds()
        self._reservations.pop(key, None)
        self._next_call_at = now + self._interval
        self._first_free_at = max(self._first_free_at, self._next_call_at)
        return 0.0

    def pause(self, seconds: float) -> None:
        """Block all calls for this long, and postpone the reservations."""
        until = self._clock.now() + timedelta(seconds=seconds)
        delay = max(until - min(self._reservations.values(), default=until), timedelta())
        self._reservations = {key: at + delay for key, at in self._reservations.items()}
        self._next_call_at = max(self._next_call_at, until)
        self._first_free_at = max(self._first_free_at + delay, self._next_call_at)

    @property
    def idle(self) -> bool:
        return not self._reservations and self._first_free_at <= self._clock.now()


class RateLimits:
    """The budget of one app in one workspace, as this process knows it."""

    def __init__(
        self,
        clock: Clock,
        *,
        post_every: float = POST_EVERY,
        edit_every: float = EDIT_EVERY,
        ephemeral_every: float = EPHEMERAL_EVERY,
    ) -> None:
        self._clock = clock
        self._post_every = post_every
        self._edits = RateLimiter(clock, edit_every)
        self._ephemerals = RateLimiter(clock, ephemeral_every)
        self._posts: dict[str, RateLimiter] = {}

    async def wait_to_post(self, channel: str, key: str) -> None:
        """Wait for the turn of a new message. Raises TooManyRequests where that takes longer."""
        await self._wait_for_turn(self._get_channel_limiter(channel), key)

    async def wait_to_edit(self, message: str) -> None:
        """Wait for the turn of an edit. Raises TooManyRequests where that takes longer."""
        await self._wait_for_turn(self._edits, message)

    async def wait_to_post_ephemeral(self, key: str) -> None:
        """Wait for the turn of an ephemeral message. Raises TooManyRequests if the wait is too long."""
        await self._wait_for_turn(self._ephemerals, key)

    def pause_posts(self, channel: str, seconds: float) -> None:
        """Pause posts after Slack reported a rate limit."""
        self._get_channel_limiter(channel).pause(seconds)

    def pause_edits(self, seconds: float) -> None:
        """Pause edits after Slack reported a rate limit."""
        self._edits.pause(seconds)

    def pause_ephemerals(self, seconds: float) -> None:
        """Pause ephemeral messages after Slack reported a rate limit."""
        self._ephemerals.pause(seconds)

    def _get_channel_limiter(self, channel: str) -> RateLimiter:
        if len(self._posts) > _CLEANUP_THRESHOLD:
            self._posts = {key: limiter for key, limiter in self._posts.items() if not limiter.idle}
        return self._posts.setdefault(channel, RateLimiter(self._clock, self._post_every))

    async def _wait_for_turn(self, limiter: RateLimiter, key: str) -> None:
        """Limit the whole wait: a message can lose its turn many times, and must not be sent after its lease."""
        started_at = self._clock.now()
        while seconds := limiter.try_acquire(key):
            if (self._clock.now() - started_at).total_seconds() + seconds > _MAX_WAIT:
                raise TooManyRequests("Slack's rate limit is reached.", retry_after=seconds)
            await self._clock.sleep(seconds)
