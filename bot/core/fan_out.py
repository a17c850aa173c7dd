"""Reads at the same time: of several clusters, where none may hold up the others, or two of one cluster."""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from typing import Final, TypeVar

from bot.core.errors import SteersmanError, TimedOut

T = TypeVar("T")
U = TypeVar("U")

_TIMEOUT_SECONDS: Final = 5.0


async def query_clusters(
    clusters: Sequence[str], read: Callable[[str], Awaitable[T]]
) -> tuple[dict[str, T], list[SteersmanError]]:
    """Query several clusters concurrently, so that a slow or failing one never delays the others."""

    async def read_with_timeout(cluster: str) -> T:
        try:
            async with asyncio.timeout(_TIMEOUT_SECONDS if len(clusters) > 1 else None):
                return await read(cluster)
        except TimeoutError:
            raise TimedOut(f"{cluster} does not answer.", hint="Name the place in full to leave it out.") from None

    results: dict[str, T] = {}
    errors: list[SteersmanError] = []
    reads = asyncio.gather(*(read_with_timeout(cluster) for cluster in clusters), return_exceptions=True)
    for cluster, result in zip(clusters, await reads, strict=True):
        match result:
            case SteersmanError():
                errors.append(result)
            case BaseException():
                raise result
            case _:
                results[cluster] = result
    return results, errors


async def gather_both(first: Awaitable[T], second: Awaitable[U]) -> tuple[T, U]:
    """Wait for two reads at once. If both fail, the failure of the first is raised, whichever came sooner."""
    first_result, second_result = await asyncio.gather(first, second, return_exceptions=True)
    if isinstance(first_result, BaseException):
        raise first_result
    if isinstance(second_result, BaseException):
        raise second_result
    return first_result, second_result
