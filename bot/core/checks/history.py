"""Scores over time: take them for the samples, and compare them with those of before."""

import asyncio
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import Final

from bot.core.apps import get_app_name
from bot.core.checks.fixes import FIXABLE, find_fixable
from bot.core.checks.inventory import Inventory
from bot.core.checks.reading import read_inventories
from bot.core.checks.score import assess_apps, compute_score, compute_score_change
from bot.core.cluster import Reader
from bot.core.samples import HOUR, Points, SampledHour, Score, floor_to_hour

_MAX_WINS: Final = 3


@dataclass(frozen=True, slots=True)
class ScoreTrend:
    """A score, by how much it rose, and its cheapest `wins`: checks with the number of workloads that have a fix."""

    score: int
    rise: int
    wins: tuple[tuple[str, int], ...]


async def compute_scores(reader: Reader, now: datetime) -> tuple[Score, ...]:
    """Return the score of every namespace and of every app that the reader sees."""
    inventories = await read_inventories(reader, await reader.workloads.list(None), now)
    return await asyncio.to_thread(
        lambda: tuple(score for name in inventories for score in _score_namespace(name, inventories[name]))
    )


def _score_namespace(namespace: str, inventory: Inventory) -> Iterator[Score]:
    apps = inventory.by_label
    for name, assessment in assess_apps(
        inventory, {label: get_app_name(application.workload) for label, application in apps.items()}
    ).items():
        wins = tuple((check, len(labels)) for check, labels in find_fixable(assessment, apps).items())
        yield Score(namespace, name, assessment.points, wins)


def find_last_different_score(
    hours: Sequence[SampledHour], current: Score
) -> tuple[datetime, tuple[Points, ...]] | None:
    """Return the newest hour in which a category of this namespace or app scored otherwise, with its points."""
    for hour in reversed(hours):
        for score in hour.scores:
            if (score.namespace, score.app) == (current.namespace, current.app) and any(
                compute_score_change([then], [points])
                for then, points in zip(score.points, current.points, strict=False)
            ):
                return hour.hour, score.points
    return None


def compute_score_trend(
    hours: Sequence[SampledHour], since: datetime, now: datetime, is_included: Callable[[Score], bool]
) -> ScoreTrend | None:
    """Return the newest of the `is_included` scores as one, and its change since then. None without a recent one."""
    scored = [hour for hour in hours if hour.scores and hour.hour >= floor_to_hour(since) - HOUR]
    if not scored or now - scored[-1].at > HOUR:
        return None
    newest = list(filter(is_included, scored[-1].scores))
    oldest = {score.namespace: score for hour in reversed(scored) for score in filter(is_included, hour.scores)}
    points = [part for score in newest for part in score.points]
    if (total := compute_score(points)) is None:
        return None
    wins: Counter[str] = Counter()
    for score in newest:
        wins.update({check: count for check, count in score.fixable if check in FIXABLE})
    before = [part for score in newest for part in oldest[score.namespace].points]
    return ScoreTrend(total, compute_score_change(before, points), tuple(wins.most_common(_MAX_WINS)))
