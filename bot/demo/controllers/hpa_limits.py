"""What keeps a HorizontalPodAutoscaler from the size that its metrics ask for: windows, rates and bounds.

A re-wording of pkg/controller/podautoscaler/horizontal.go from ``normalizeDesiredReplicas`` on.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from math import ceil

from bot.demo.objects import Json

_REMEMBERED = timedelta(hours=1)  # the longest window that the API server takes
_DOWN_WINDOW = 300  # --horizontal-pod-autoscaler-downscale-stabilization

Said = tuple[str, str]
"""Reason and message of a condition."""

_READY: Said = ("ReadyForNewScale", "recommended size matches current size")
_UP_LATER: Said = (
    "ScaleUpStabilized",
    "recent recommendations were lower than current one, applying the lowest recent recommendation",
)
_DOWN_LATER: Said = (
    "ScaleDownStabilized",
    "recent recommendations were higher than current one, applying the highest recent recommendation",
)
_WITHIN: Said = ("DesiredWithinRange", "the desired count is within the acceptable range")
_TOO_MANY: Said = ("TooManyReplicas", "the desired replica count is more than the maximum replica count")
_TOO_FEW: Said = ("TooFewReplicas", "the desired replica count is less than the minimum replica count")
_TOO_FAST_UP: Said = ("ScaleUpLimit", "the desired replica count is increasing faster than the maximum scale rate")
_TOO_FAST_DOWN: Said = ("ScaleDownLimit", "the desired replica count is decreasing faster than the maximum scale rate")


@dataclass(frozen=True, slots=True)
class Limited:
    """The size that is allowed now, whether something limited it, and what to say about both."""

    replicas: int
    is_limited: bool
    able: Said
    limit: Said


@dataclass(slots=True)
class Past:
    """What an autoscaler remembers: the sizes that were asked for, and how many pods it added and removed."""

    asked: list[tuple[datetime, int]] = field(default_factory=list)
    added: list[tuple[datetime, int]] = field(default_factory=list)
    removed: list[tuple[datetime, int]] = field(default_factory=list)
    left: int | None = None

    def begin(self, now: datetime, replicas: int) -> None:
        """Record the current size as a recommendation if this autoscaler did not set it.

        The original does so once only, and takes back a smaller size that a person chooses for up to five minutes. Here
        traffic fits each size (``traffic``), so there is nothing to wait for.
        """
        if replicas != self.left:
            self.asked = [(now, replicas)]

    def decided(self, now: datetime, before: int, after: int) -> None:
        """Remember the size that is left, and the change if there is one."""
        self.left = after
        if after != before:
            (self.added if after > before else self.removed).append((now, abs(after - before)))

    def forget(self, now: datetime) -> None:
        """Drop what no window and no period can reach any more."""
        for one in (self.asked, self.added, self.removed):
            one[:] = _since(one, now, _REMEMBERED)


def limit(spec: Json, past: Past, replicas: int, wanted: int, now: datetime) -> Limited:
    """Return the size that an autoscaler's spec allows when ``replicas`` run and ``wanted`` are asked for."""
    behaviour = spec.get("behavior")
    past.forget(now)
    steady, why = _steadied(behaviour, past, replicas, wanted, now)
    # A window takes the highest or lowest size in it, so only the last time of each size matters.
    past.asked = [*((at, size) for at, size in past.asked if size != wanted), (now, wanted)]
    allowed, bound = _bounded(spec, past, replicas, steady, now)
    return Limited(allowed, allowed != steady, _READY if steady == wanted else why, bound)


def _steadied(behaviour: Json | None, past: Past, replicas: int, wanted: int, now: datetime) -> tuple[int, Said]:
    """Return the size after the stabilization windows: the highest or lowest that was asked for lately."""
    if behaviour is None:
        recent = _since(past.asked, now, timedelta(seconds=_DOWN_WINDOW))
        return max([wanted, *(size for _, size in recent)]), _DOWN_LATER
    up = timedelta(seconds=behaviour["scaleUp"]["stabilizationWindowSeconds"])
    down = timedelta(seconds=behaviour["scaleDown"].get("stabilizationWindowSeconds", _DOWN_WINDOW))
    lowest = min([wanted, *(size for _, size in _since(past.asked, now, up))])
    highest = max([wanted, *(size for _, size in _since(past.asked, now, down))])
    return min(max(replicas, lowest), highest), _UP_LATER if wanted >= replicas else _DOWN_LATER


def _bounded(spec: Json, past: Past, replicas: int, wanted: int, now: datetime) -> tuple[int, Said]:
    """Return the size within the bounds and no further away than the policies allow."""
    least, most, behaviour = spec.get("minReplicas", 1), spec["maxReplicas"], spec.get("behavior")
    if behaviour is None:
        fastest, slowest = max(2 * replicas, 4), least
    else:
        fastest = max(replicas, _reach(behaviour["scaleUp"], past, replicas, now, up=True))
        slowest = min(replicas, _reach(behaviour["scaleDown"], past, replicas, now, up=False))
    if wanted > min(most, fastest) and (behaviour is None or wanted > replicas):
        return min(most, fastest), _TOO_FAST_UP if fastest < most else _TOO_MANY
    if wanted < max(least, slowest) and (behaviour is None or wanted < replicas):
        return max(least, slowest), _TOO_FAST_DOWN if slowest > least else _TOO_FEW
    return wanted, _WITHIN


def _reach(rules: Json, past: Past, replicas: int, now: datetime, *, up: bool) -> int:
    """Return how far the policies of one direction let the size go."""
    if rules["selectPolicy"] == "Disabled":
        return replicas
    reached: list[int] = []
    for policy in rules["policies"]:
        period = timedelta(seconds=policy["periodSeconds"])
        added, removed = (sum(size for _, size in _since(one, now, period)) for one in (past.added, past.removed))
        start, value = replicas - added + removed, policy["value"]
        if policy["type"] == "Pods":
            reached.append(start + value if up else start - value)
        elif up:
            reached.append(ceil(start * (1 + value / 100)))
        else:
            reached.append(int(start * (1 - value / 100)))
    # The most generous policy counts, unless the smallest change is asked for.
    return max(reached) if up is (rules["selectPolicy"] != "Min") else min(reached)


def _since(sizes: Sequence[tuple[datetime, int]], now: datetime, window: timedelta) -> list[tuple[datetime, int]]:
    return [(at, size) for at, size in sizes if at > now - window]
