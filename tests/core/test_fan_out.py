"""Clusters are queried concurrently: slow and failing ones delay no others, and are reported as such."""

import asyncio

import pytest

from bot.core import fan_out
from bot.core.errors import TimedOut, Unavailable
from bot.core.fan_out import query_clusters


@pytest.fixture
def short_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fan_out, "_TIMEOUT_SECONDS", 0.02)


async def query_cluster(cluster: str) -> str:
    match cluster:
        case "slow":
            await asyncio.sleep(0.2)
        case "down":
            raise Unavailable("down is away.")
        case "odd":
            raise ZeroDivisionError
    return cluster.upper()


@pytest.mark.usefixtures("short_timeout")
async def test_one_cluster_answers_though_others_do_not() -> None:
    results, failed = await query_clusters(["dev", "slow", "down"], query_cluster)

    assert results == {"dev": "DEV"}
    assert [(type(error), error.message) for error in failed] == [
        (TimedOut, "slow does not answer."),
        (Unavailable, "down is away."),
    ]


@pytest.mark.usefixtures("short_timeout")
async def test_single_cluster_is_waited_for() -> None:
    assert await query_clusters(["slow"], query_cluster) == ({"slow": "SLOW"}, [])


async def test_bug_is_not_treated_as_a_cluster_outage() -> None:
    with pytest.raises(ZeroDivisionError):
        await query_clusters(["dev", "odd"], query_cluster)
