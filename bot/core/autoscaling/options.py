"""What people type for an autoscaler: how busy its pods may be, and how fast and how soon it scales."""

import re
from dataclasses import dataclass, field
from datetime import timedelta
from typing import Annotated, Final, Self

import durationpy
from pydantic import BeforeValidator

from bot.core.json_values import Json
from bot.core.objects.quantity import parse_quantity

_SHARE: Final = re.compile(r"(\d{1,5})%?", re.ASCII)
_RATE: Final = re.compile(r"(\d{1,6})(%?)/(.+)", re.ASCII)
# The bounds of the API (pkg/apis/autoscaling/validation): MaxStabilizationWindowSeconds, MaxPeriodSeconds.
_LONGEST_WAIT: Final = timedelta(hours=1)
_LONGEST_PERIOD: Final = timedelta(minutes=30)


@dataclass(frozen=True, slots=True)
class UsageTarget:
    """The target average usage: a percentage of the request, or an amount. With neither, the metric is off.

    `unitless` marks a share that was typed without `%` and is so high that it may be meant as an amount.
    """

    share: int = 0
    amount: str = ""
    unitless: bool = field(default=False, compare=False)

    def __str__(self) -> str:
        return f"{self.share}{'' if self.unitless else '%'}" if self.share else self.amount or "off"

    @classmethod
    def parse(cls, text: str) -> Self:
        """Raises ValueError with the end of a sentence."""
        if text.lower() == "off":
            return cls()
        if share := _SHARE.fullmatch(text):
            if not int(share[1]):
                raise ValueError("must be more than 0%")
            return cls(share=int(share[1]), unitless=int(share[1]) > 100 and "%" not in text)
        try:
            valid = parse_quantity(text) > 0
        except ValueError:
            valid = False
        if not valid:
            raise ValueError("must be a share of the request such as 80%, an amount such as 500m or 1Gi, or `off`")
        return cls(amount=text)

    def to_metric(self, resource: str) -> Json:
        """Return the metric of a HorizontalPodAutoscaler that aims at this."""
        target: Json = (
            {"type": "Utilization", "averageUtilization": self.share}
            if self.share
            else {"type": "AverageValue", "averageValue": self.amount}
        )
        return {"type": "Resource", "resource": {"name": resource, "target": target}}


@dataclass(frozen=True, slots=True)
class Rate:
    """How many pods are added or removed in a period at most: a number, or a share of those there are. 0 is never."""

    count: int = 0
    percent: bool = False
    period: int = 0

    def __str__(self) -> str:
        return f"{self.count}{'%' if self.percent else ''}/{self.period}s" if self.count else "never"

    @classmethod
    def parse(cls, text: str) -> Self:
        """Raises ValueError with the end of a sentence."""
        if text.lower() == "never":
            return cls()
        parts = _RATE.fullmatch(text)
        if parts is None or not int(parts[1]):
            raise ValueError("must be pods in a time, such as 1/m or 10%/5m, or `never`")
        period = _parse_duration(parts[3] if parts[3][0].isdigit() else f"1{parts[3]}")
        if not timedelta(seconds=1) <= period <= _LONGEST_PERIOD:
            raise ValueError("must have a period from 1s to 30m")
        return cls(int(parts[1]), bool(parts[2]), int(period.total_seconds()))

    @property
    def rules(self) -> Json:
        """The fields of a HorizontalPodAutoscaler's `scaleUp` or `scaleDown` that say this."""
        if not self.count:
            return {"selectPolicy": "Disabled"}
        kind = "Percent" if self.percent else "Pods"
        return {
            "selectPolicy": "Max",
            "policies": [{"type": kind, "value": self.count, "periodSeconds": self.period}],
        }


def _parse_duration(text: str) -> timedelta:
    try:
        return durationpy.from_str(text)
    except (durationpy.DurationError, OverflowError) as error:
        raise ValueError("must have a time such as 30s or 5m") from error


def _parse_target(value: object) -> object:
    return UsageTarget.parse(value) if isinstance(value, str) else value


def _parse_rate(value: object) -> object:
    return Rate.parse(value) if isinstance(value, str) else value


def _parse_wait(value: object) -> object:
    if not isinstance(value, str):
        return value
    wait = timedelta() if value == "0" else _parse_duration(value)
    if not timedelta() <= wait <= _LONGEST_WAIT:
        raise ValueError("must be a time from 0s to 1h")
    return wait


Target = Annotated[UsageTarget, BeforeValidator(_parse_target)]
"""`80%`, `80` (the same), `500m`, `1Gi`, `off`."""
AtMost = Annotated[Rate, BeforeValidator(_parse_rate)]
"""`1/m` (a minute), `10%/5m`, `never`."""
Wait = Annotated[timedelta, BeforeValidator(_parse_wait)]
"""A time from nothing to an hour: `0s`, `5m`."""
