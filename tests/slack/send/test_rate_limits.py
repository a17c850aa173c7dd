"""Rate limits: calls to Slack are spaced, fair, and respect Retry-After."""

from collections import defaultdict
from itertools import pairwise
from random import Random

import pytest
from rigs.fakes.clock import FakeClock

from bot.core.errors import TooManyRequests
from bot.slack.send.rate_limits import RateLimiter, RateLimits


@pytest.fixture
def hour() -> FakeClock:
    return FakeClock()


async def test_posts_to_one_channel_are_a_second_apart(hour: FakeClock) -> None:
    rates, times = RateLimits(hour), []
    for number in range(5):
        await rates.wait_to_post("C1", f"r{number}")
        times.append(hour.elapsed)

    assert times == [0, 1, 2, 3, 4]


async def test_channels_do_not_wait_for_each_other(hour: FakeClock) -> None:
    rates = RateLimits(hour)
    for number in range(50):
        await rates.wait_to_post(f"C{number}", "r")

    assert hour.elapsed == 0


async def test_edits_wait_for_each_other_in_all_channels_together(hour: FakeClock) -> None:
    rates = RateLimits(hour)
    await rates.wait_to_edit("C1 1")
    await rates.wait_to_edit("C2 2")

    assert hour.elapsed == pytest.approx(1.2)


async def test_caller_facing_a_long_wait_gets_a_retry_time(hour: FakeClock) -> None:
    rates = RateLimits(hour)
    rates.pause_posts("C1", 30)

    with pytest.raises(TooManyRequests) as refused:
        await rates.wait_to_post("C1", "r1")
    assert refused.value.retry_after == 30
    await rates.wait_to_post("C2", "r2")
    assert hour.elapsed == 0

    await hour.sleep(30)
    await rates.wait_to_post("C1", "r1")
    assert hour.elapsed == 30


async def test_returning_caller_keeps_its_turn(hour: FakeClock) -> None:
    rates, waits = RateLimits(hour), []
    await rates.wait_to_edit("first")
    for who in ("second", "third", "fourth", "fifth"):
        try:
            await rates.wait_to_edit(who)
        except TooManyRequests as refused:
            waits.append((who, hour.elapsed + refused.retry_after))

    assert waits == []  # each waited for its turn here

    turns = RateLimiter(hour, 1.0)
    turns.try_acquire("a")
    promised = {who: turns.try_acquire(who) for who in ("b", "c", "d")}
    assert promised == {"b": 1, "c": 2, "d": 3}
    assert turns.try_acquire("d") == 3  # asking again gains nothing
    await hour.sleep(3)
    assert turns.try_acquire("d") == 0


async def test_calls_resume_one_by_one_in_order_after_a_pause(hour: FakeClock) -> None:
    turns = RateLimiter(hour, 1.0)
    turns.try_acquire("a")
    for who in ("b", "c", "d"):
        turns.try_acquire(who)
    turns.pause(60)

    assert [turns.try_acquire(who) for who in ("b", "c", "d", "e")] == [60, 61, 62, 63]


@pytest.mark.parametrize("seed", range(20))
async def test_every_caller_gets_a_turn_and_none_too_early(seed: int) -> None:
    chance, hour = Random(seed), FakeClock()  # noqa: S311 - not for secrets
    turns, waiting, taken = RateLimiter(hour, 1.2), dict.fromkeys(range(40), 0.0), []
    pauses: list[tuple[float, float]] = []
    waited = defaultdict[int, float](float)
    while waiting:
        who = min(waiting, key=lambda waiter: waiting[waiter])
        if (until := waiting.pop(who)) > hour.elapsed:
            await hour.sleep(until - hour.elapsed + chance.choice((0, 0, 0.3)))
        if chance.random() < 0.05:
            pauses.append((hour.elapsed, chance.uniform(1, 20)))
            turns.pause(pauses[-1][1])
        if seconds := turns.try_acquire(str(who)):
            waiting[who] = hour.elapsed + seconds
            waited[who] += seconds
        else:
            taken.append(hour.elapsed)

    assert len(taken) == 40
    assert all(later - earlier >= 1.2 - 1e-5 for earlier, later in pairwise(taken))
    assert not [at for at in taken for begun, length in pauses if begun < at < begun + length - 1e-5]


async def test_a_message_that_keeps_losing_its_turn_is_retried_later_and_not_sent_after_its_lease() -> None:
    class Crowded(FakeClock):
        async def sleep(self, seconds: float) -> None:
            await super().sleep(seconds)
            if self.elapsed < 60:
                rates.pause_ephemerals(0.1)

    rates = RateLimits(hour := Crowded())
    await rates.wait_to_post_ephemeral("first")

    with pytest.raises(TooManyRequests):
        await rates.wait_to_post_ephemeral("second")
    assert hour.elapsed <= 2
