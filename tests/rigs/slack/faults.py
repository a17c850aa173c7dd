"""What goes wrong at Slack's Web API, as values, and the plan of when: scripted for one method, or a seeded mixture."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass
from random import Random
from typing import Literal, TypeAlias

from aiohttp import web

Lost: TypeAlias = Literal["", "before", "after"]


@dataclass(frozen=True, slots=True)
class Fault:
    """What happens to one call.

    `delay` (seconds) comes first. `lost`: the connection drops, before or after the effect. Otherwise a status that is
    not 200 is the whole answer, with `retry_after` (seconds); it comes in the place of the effect, or `after_effect`.
    `error` is answered with status 200, as Slack answers most errors.
    """

    status: int = 200
    error: str = ""
    retry_after: int | None = None
    delay: float = 0.0
    lost: Lost = ""
    after_effect: bool = False

    @property
    def alters_response(self) -> bool:
        """The answer is not the true one."""
        return bool(self.lost or self.error) or self.status != 200

    @property
    def skips_effect(self) -> bool:
        """The call has no effect."""
        return self.lost == "before" or (self.alters_response and not self.after_effect and not self.lost)


def make_fault_response(request: web.Request, fault: Fault) -> web.StreamResponse:
    """What is answered in the place of the answer, if anything."""
    if fault.lost:
        if request.transport is not None:
            request.transport.abort()
        return web.Response()
    headers = {} if fault.retry_after is None else {"Retry-After": str(fault.retry_after)}
    if not fault.error:  # as from a proxy on the way: no JSON
        return web.Response(status=fault.status, text="upstream connect error", headers=headers)
    return web.json_response({"ok": False, "error": fault.error}, status=fault.status, headers=headers)


def make_rate_limit_fault(retry_after: int = 1) -> Fault:
    return Fault(status=429, error="ratelimited", retry_after=retry_after)


def make_lost_reply_fault() -> Fault:
    """It was accepted, and nobody is told."""
    return Fault(lost="after")


class FaultPlan:
    """The faults to come. What is scripted for a method goes first, once each; then the mixture decides."""

    def __init__(self) -> None:
        self._scripted: dict[str, list[Fault]] = {}
        self._mixture: Mapping[Fault, float] = {}
        self._mixed: Collection[str] = ()
        self._random: Random | None = None

    def script(self, method: str, fault: Fault, times: int = 1) -> None:
        """The next so many calls of the method have this fault."""
        self._scripted.setdefault(method, []).extend([fault] * times)

    def mix(self, seed: int, mixture: Mapping[Fault, float], methods: Collection[str]) -> None:
        """From now on each call of these methods has one of the faults, each with its probability, or none."""
        self._random, self._mixture, self._mixed = Random(seed), mixture, methods  # noqa: S311 - not for secrets

    def clear(self) -> None:
        """Nothing goes wrong any more."""
        self._scripted.clear()
        self._mixture = {}

    def next(self, method: str) -> Fault | None:
        if scripted := self._scripted.get(method):
            return scripted.pop(0)
        if self._random is not None and method in self._mixed:
            drawn = self._random.random()
            for fault, probability in self._mixture.items():
                drawn -= probability
                if drawn < 0:
                    return fault
        return None


@dataclass(frozen=True, slots=True)
class Rate:
    """So many calls a second in the long run, and so many at once."""

    per_second: float
    burst: int = 1


class RateBuckets:
    """Slack's own limits, where a test switches them on: by default one knows none and refuses nothing.

    `posts` is for each channel, `edits` for chat.update in all channels together (a method's tier is the app's).
    """

    def __init__(self) -> None:
        self.posts: Rate | None = None
        self.edits: Rate | None = None
        self.refused = 0
        self._left: dict[str, tuple[float, float]] = {}

    def wait(self, method: str, channel: str, now: float) -> float:
        """Seconds until this call would be let through; 0 when it is, and then it counts."""
        rate = {"chat.postMessage": self.posts, "chat.update": self.edits}.get(method)
        if rate is None:
            return 0.0
        key = f"{method} {channel}" if method == "chat.postMessage" else method
        left, then = self._left.get(key, (float(rate.burst), now))
        left = min(float(rate.burst), left + (now - then) * rate.per_second)
        # A thousandth of slack: who waits exactly as long as told must not fail over a rounding.
        if left < 0.999:
            self._left[key] = (left, now)
            self.refused += 1
            return (1 - left) / rate.per_second
        self._left[key] = (left - 1, now)
        return 0.0
