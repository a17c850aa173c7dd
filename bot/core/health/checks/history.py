"""Scores over time: take them for the samples, and compare them with those of before."""

import asyncio
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from bot.core.apps import app_name
from bot.core.cluster import Reader
from bot.core.health.checks.fixes import FIXABLE, fixable
from bot.core.health.checks.inventory import Inventory
from bot.core.health.checks.reading import read_inventories
from bot.core.health.checks.score import assess_apps, change, score
from bot.core.samples import HOUR, Points, SampledHour, Score, hour_of

_WINS: Final = 3


@dataclass(frozen=True, slots=True)
class Standing:
    """A score, by how much it rose, and its cheapest `wins`: checks with the number of workloads that have a fix."""

    score: int
    rise: int
    wins: tuple[tuple[str, int], ...]


async def take_scores(reader: Reader, now: datetime) -> tuple[Score, ...]:
    """Return the score of every namespace and of every app that the reader sees."""
    found = await read_inventories(reader, await reader.workloads.list(None), now)
    return await asyncio.to_thread(lambda: tuple(one for name in found for one in _scores(name, found[name])))


def _scores(namespace: str, inventory: Inventory) -> Iterator[Score]:
    apps = inventory.by_label
    for name, found in assess_apps(inventory, {label: app_name(one.workload) for label, one in apps.items()}).items():
        wins = tuple((check, len(labels)) for check, labels in fixable(found, apps).items())
        yield Score(namespace, name, found.points, wins)


def last_other(hours: Sequence[SampledHour], now: Score) -> tuple[datetime, tuple[Points, ...]] | None:
    """Return the newest hour in which a category of this namespace or app scored otherwise, with its points."""
    for hour in reversed(hours):
        for one in hour.scores:
            if (one.namespace, one.app) == (now.namespace, now.app) and any(
                change([then], [points]) for then, points in zip(one.points, now.points, strict=False)
            ):
                return hour.hour, one.points
    return None


def standing(
    hours: Sequence[SampledHour], since: datetime, now: datetime, wanted: Callable[[Score], bool]
) -> Standing | None:
    """Return the newest of the `wanted` scores as one, and its change since then. None without a recent one."""
    scored = [hour for hour in hours if hour.scores and hour.hour >= hour_of(since) - HOUR]
    if not scored or now - scored[-1].at > HOUR:
        return None
    newest = list(filter(wanted, scored[-1].scores))
    oldest = {one.namespace: one for hour in reversed(scored) for one in filter(wanted, hour.scores)}
    points = [part for one in newest for part in one.points]
    if (total := score(points)) is None:
        return None
    wins: Counter[str] = Counter()
    for one in newest:
        wins.update({check: count for check, count in one.wins if check in FIXABLE})
    before = [part for one in newest for part in oldest[one.namespace].points]
    return Standing(total, change(before, points), tuple(wins.most_common(_WINS)))
