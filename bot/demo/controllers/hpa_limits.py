"""What keeps a HorizontalPodAutoscaler from the size that its metrics ask for: windows, rates and bounds.

A re-wording of pkg/controller/podautoscaler/horizontal.go from ``normalizeDesiredReplicas`` on.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta
from math import ceil

from bot.demo.objects import Json

_MAX_WINDOW = timedelta(hours=1)  # the longest window that the API server takes
_DOWN_WINDOW = 300  # --horizontal-pod-autoscaler-downscale-stabilization

ConditionText = tuple[str, str]
"""Reason and message of a condition."""

_READY: ConditionText = ("ReadyForNewScale", "recommended size matches current size")
_UP_STABILIZED: ConditionText = (
    "ScaleUpStabilized",
    "recent recommendations were lower than current one, applying the lowest recent recommendation",
)
_DOWN_STABILIZED: ConditionText = (
    "ScaleDownStabilized",
    "recent recommendations were higher than current one, applying the highest recent recommendation",
)
_WITHIN: ConditionText = ("DesiredWithinRange", "the desired count is within the acceptable range")
_TOO_MANY: ConditionText = ("TooManyReplicas", "the desired replica count is more than the maximum replica count")
_TOO_FEW: ConditionText = ("TooFewReplicas", "the desired replica count is less than the minimum replica count")
_TOO_FAST_UP: ConditionText = (
    "ScaleUpLimit",
    "the desired replica count is increasing faster than the maximum scale rate",
)
_TOO_FAST_DOWN: ConditionText = (
    "ScaleDownLimit",
    "the desired replica count is decreasing faster than the maximum scale rate",
)


@dataclass(frozen=True, slots=True)
class LimitedSize:
    """The size that is allowed now, whether something limited it, and what to say about both."""

    replicas: int
    is_limited: bool
    able: ConditionText
    limit: ConditionText


@dataclass(slots=True)
class ScalingHistory:
    """What an autoscaler remembers: the sizes that were asked for, and how many pods it added and removed."""

    recommendations: list[tuple[datetime, int]] = field(default_factory=list)
    added: list[tuple[datetime, int]] = field(default_factory=list)
    removed: list[tuple[datetime, int]] = field(default_factory=list)
    last_size: int | None = None

    def record_current_size(self, now: datetime, replicas: int) -> None:
        """Record the current size as a recommendation if this autoscaler did not set it.

        The original does so once only, and takes back a smaller size that a person chooses for up to five minutes. Here
        traffic fits each size (``traffic``), so there is nothing to wait for.
        """
        if replicas != self.last_size:
            self.recommendations = [(now, replicas)]

    def record_decision(self, now: datetime, before: int, after: int) -> None:
        """Remember the size that is left, and the change if there is one."""
        self.last_size = after
        if after != before:
            (self.added if after > before else self.removed).append((now, abs(after - before)))

    def prune(self, now: datetime) -> None:
        """Drop what no window and no period can reach any more."""
        for entries in (self.recommendations, self.added, self.removed):
            entries[:] = _filter_recent(entries, now, _MAX_WINDOW)


def limit_replicas(spec: Json, history: ScalingHistory, replicas: int, desired: int, now: datetime) -> LimitedSize:
    """Return the size that an autoscaler's spec allows when ``replicas`` run and ``desired`` are asked for."""
    behaviour = spec.get("behavior")
    history.prune(now)
    steady, stabilization_text = _stabilize(behaviour, history, replicas, desired, now)
    # A window takes the highest or lowest size in it, so only the last time of each size matters.
    history.recommendations = [*((at, size) for at, size in history.recommendations if size != desired), (now, desired)]
    allowed, limit_text = _apply_bounds(spec, history, replicas, steady, now)
    return LimitedSize(allowed, allowed != steady, _READY if steady == desired else stabilization_text, limit_text)


def _stabilize(
    behaviour: Json | None, history: ScalingHistory, replicas: int, desired: int, now: datetime
) -> tuple[int, ConditionText]:
    """Return the size after the stabilization windows: the highest or lowest that was asked for lately."""
    if behaviour is None:
        recent = _filter_recent(history.recommendations, now, timedelta(seconds=_DOWN_WINDOW))
        return max([desired, *(size for _, size in recent)]), _DOWN_STABILIZED
    up = timedelta(seconds=behaviour["scaleUp"]["stabilizationWindowSeconds"])
    down = timedelta(seconds=behaviour["scaleDown"].get("stabilizationWindowSeconds", _DOWN_WINDOW))
    lowest = min([desired, *(size for _, size in _filter_recent(history.recommendations, now, up))])
    highest = max([desired, *(size for _, size in _filter_recent(history.recommendations, now, down))])
    return min(max(replicas, lowest), highest), _UP_STABILIZED if desired >= replicas else _DOWN_STABILIZED


def _apply_bounds(
    spec: Json, history: ScalingHistory, replicas: int, desired: int, now: datetime
) -> tuple[int, ConditionText]:
    """Return the size within the bounds and no further away than the policies allow."""
    least, most, behaviour = spec.get("minReplicas", 1), spec["maxReplicas"], spec.get("behavior")
    if behaviour is None:
        fastest, slowest = max(2 * replicas, 4), least
    else:
        fastest = max(replicas, _compute_policy_limit(behaviour["scaleUp"], history, replicas, now, up=True))
        slowest = min(replicas, _compute_policy_limit(behaviour["scaleDown"], history, replicas, now, up=False))
    if desired > min(most, fastest) and (behaviour is None or desired > replicas):
        return min(most, fastest), _TOO_FAST_UP if fastest < most else _TOO_MANY
    if desired < max(least, slowest) and (behaviour is None or desired < replicas):
        return max(least, slowest), _TOO_FAST_DOWN if slowest > least else _TOO_FEW
    return desired, _WITHIN


def _compute_policy_limit(rules: Json, history: ScalingHistory, replicas: int, now: datetime, *, up: bool) -> int:
    """Return how far the policies of one direction let the size go."""
    if rules["selectPolicy"] == "Disabled":
        return replicas
    limits: list[int] = []
    for policy in rules["policies"]:
        period = timedelta(seconds=policy["periodSeconds"])
        added, removed = (
            sum(size for _, size in _filter_recent(entries, now, period))
            for entries in (history.added, history.removed)
        )
        start, value = replicas - added + removed, policy["value"]
        if policy["type"] == "Pods":
            limits.append(start + value if up else start - value)
        elif up:
            limits.append(ceil(start * (1 + value / 100)))
        else:
            limits.append(int(start * (1 - value / 100)))
    # The most generous policy counts, unless the smallest change is asked for.
    return max(limits) if up is (rules["selectPolicy"] != "Min") else min(limits)


def _filter_recent(
    sizes: Sequence[tuple[datetime, int]], now: datetime, window: timedelta
) -> list[tuple[datetime, int]]:
    return [(at, size) for at, size in sizes if at > now - window]
