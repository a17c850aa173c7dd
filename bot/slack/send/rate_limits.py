"""Client-side rate limits for posts (per channel), edits and ephemeral messages."""

from datetime import datetime, timedelta
from typing import Final

from bot.core.clock import Clock
from bot.core.errors import TooManyRequests

# docs.slack.dev/apis/web-api/rate-limits: chat.postMessage takes one a second in a channel, chat.update (tier 3) some
# fifty a minute in the whole workspace, chat.postEphemeral (tier 4) a hundred, many of them at once.
POST_EVERY: Final = 1.0
EDIT_EVERY: Final = 1.2
WHISPER_EVERY: Final = 0.1

_PATIENCE: Final = 2.0  # longest wait here, in seconds; beyond it the caller retries later
_FORGOTTEN: Final = timedelta(minutes=1)
_MANY: Final = 1000


class RateLimiter:
    """Allows one call per `every` seconds. A caller that must wait gets a reserved time for its retry.

    So no message waits for ever, and a later try sends the newest text.
    """

    def __init__(self, clock: Clock, every: float) -> None:
        self._clock = clock
        self._every = timedelta(seconds=every)
        self._next = clock.now()  # no turn before this
        self._free = self._next  # the first unreserved time
        self._given: dict[str, datetime] = {}

    def take(self, who: str) -> float:
        """Take the turn and return 0 if it is due; otherwise return the seconds to wait."""
        now = self._clock.now()
        if len(self._given) > _MANY:
            self._given = {one: at for one, at in self._given.items() if now - at < _FORGOTTEN}
        at = self._given.get(who)
        if at is None:
            at = max(now, self._free)
            self._free = at + self._every
        if (at := max(at, self._next)) > now:
            self._given[who] = at
            return (at - now).total_seconds()
        self._given.pop(who, None)
        self._next = now + self._every
        self._free = max(self._free, self._next)
        return 0.0

    def pause(self, seconds: float) -> None:
        """Block all calls for this long, and postpone the reservations."""
        until = self._clock.now() + timedelta(seconds=seconds)
        later = max(until - min(self._given.values(), default=until), timedelta())
        self._given = {who: at + later for who, at in self._given.items()}
        self._next = max(self._next, until)
        self._free = max(self._free + later, self._next)

    @property
    def idle(self) -> bool:
        return not self._given and self._free <= self._clock.now()


class RateLimits:
    """The budget of one app in one workspace, as this process knows it."""

    def __init__(
        self,
        clock: Clock,
        *,
        post_every: float = POST_EVERY,
        edit_every: float = EDIT_EVERY,
        whisper_every: float = WHISPER_EVERY,
    ) -> None:
        self._clock = clock
        self._post_every = post_every
        self._edits = RateLimiter(clock, edit_every)
        self._whispers = RateLimiter(clock, whisper_every)
        self._posts: dict[str, RateLimiter] = {}

    async def post(self, channel: str, key: str) -> None:
        """Wait for the turn of a new message. Raises TooManyRequests where that takes longer."""
        await self._turn(self._channel(channel), key)

    async def edit(self, message: str) -> None:
        """Wait for the turn of an edit. Raises TooManyRequests where that takes longer."""
        await self._turn(self._edits, message)

    async def whisper(self, key: str) -> None:
        """Wait for the turn of an ephemeral message. Raises TooManyRequests if the wait is too long."""
        await self._turn(self._whispers, key)

    def pause_posts(self, channel: str, seconds: float) -> None:
        """Pause posts after Slack reported a rate limit."""
        self._channel(channel).pause(seconds)

    def pause_edits(self, seconds: float) -> None:
        """Pause edits after Slack reported a rate limit."""
        self._edits.pause(seconds)

    def pause_whispers(self, seconds: float) -> None:
        """Pause ephemeral messages after Slack reported a rate limit."""
        self._whispers.pause(seconds)

    def _channel(self, channel: str) -> RateLimiter:
        if len(self._posts) > _MANY:
            self._posts = {one: turns for one, turns in self._posts.items() if not turns.idle}
        return self._posts.setdefault(channel, RateLimiter(self._clock, self._post_every))

    async def _turn(self, turns: RateLimiter, who: str) -> None:
        """Limit the whole wait: a message can lose its turn many times, and must not be sent after its lease."""
        began = self._clock.now()
        while seconds := turns.take(who):
            if (self._clock.now() - began).total_seconds() + seconds > _PATIENCE:
                raise TooManyRequests("Slack's rate limit is reached.", retry_after=seconds)
            await self._clock.sleep(seconds)
