"""The write queue: urgent writes first, the others in order, and a cancelled waiter blocks nobody."""

import asyncio
from random import Random

import pytest

from bot.store.write_queue import WriteQueue


async def test_urgent_writers_go_before_waiting_ones() -> None:
    turn, order = WriteQueue(), list[str]()

    async def write(name: str, *, urgent: bool = False) -> None:
        async with turn.acquire(urgent=urgent):
            order.append(name)
            await asyncio.sleep(0)

    await asyncio.gather(write("first"), write("second"), write("third"), write("somebody waits", urgent=True))

    assert order == ["first", "somebody waits", "second", "third"]


@pytest.mark.parametrize("seed", range(20))
async def test_queue_admits_one_writer_at_a_time_and_starves_none(seed: int) -> None:
    chance, turn = Random(seed), WriteQueue()  # noqa: S311 - the same case at every run
    inside, done = 0, 0

    async def write() -> None:
        nonlocal inside, done
        async with turn.acquire(urgent=chance.random() < 0.3):
            inside += 1
            assert inside == 1
            try:
                for _ in range(chance.randrange(3)):
                    await asyncio.sleep(0)
            finally:
                inside -= 1
        done += 1

    tasks = [asyncio.create_task(write()) for _ in range(100)]
    for task in chance.sample(tasks, 40):
        for _ in range(chance.randrange(4)):
            await asyncio.sleep(0)
        task.cancel()
    async with asyncio.timeout(5):
        await asyncio.gather(*tasks, return_exceptions=True)

    assert done == sum(not task.cancelled() for task in tasks)
    async with asyncio.timeout(1), turn.acquire(urgent=False):
        assert inside == 0
