"""Many requests for one question, a few at a time."""

import asyncio
from collections.abc import Awaitable, Callable, Iterable, Sequence
from typing import Final, TypeVar

from bot.core.errors import Forbidden

T = TypeVar("T")
Key = TypeVar("Key")

AT_ONCE: Final = 8


async def fetch_each(keys: Iterable[Key], fetch: Callable[[Key], Awaitable[T]], *, at_once: int = AT_ONCE) -> list[T]:
    """Run the requests with limited concurrency, and return the results in key order. The first failure aborts."""
    semaphore = asyncio.Semaphore(at_once)

    async def fetch_one(key: Key) -> T:
        async with semaphore:
            return await fetch(key)

    tasks = [asyncio.ensure_future(fetch_one(key)) for key in keys]
    try:
        return await asyncio.gather(*tasks)
    finally:
        for task in tasks:
            task.cancel()


async def fetch_permitted(
    keys: Sequence[Key], fetch: Callable[[Key], Awaitable[T]], *, at_once: int = AT_ONCE
) -> list[tuple[Key, T]]:
    """As `fetch_each`, without the keys that are forbidden. Raises Forbidden where all of them are."""

    async def fetch_one(key: Key) -> T | Forbidden:
        try:
            return await fetch(key)
        except Forbidden as error:
            return error

    answers = list(zip(keys, await fetch_each(keys, fetch_one, at_once=at_once), strict=True))
    refusals = [answer for _, answer in answers if isinstance(answer, Forbidden)]
    if refusals and len(refusals) == len(answers):
        raise refusals[0]
    return [(key, answer) for key, answer in answers if not isinstance(answer, Forbidden)]
