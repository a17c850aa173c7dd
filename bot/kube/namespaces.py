"""The namespaces that a person may see, and what is found in all of them.

They are what the cluster lists, within what the policy lets the person reach.
"""

from collections.abc import Awaitable, Callable, Sequence
from typing import Final, TypeVar

import msgspec

from bot.core.errors import Forbidden
from bot.core.unread import report_unread
from bot.kube.concurrency import AT_ONCE, fetch_permitted
from bot.kube.meta import Meta
from bot.kube.read_client import ReadClient
from bot.kube.request import ResourceAddress

T = TypeVar("T")

# From the API server's cache, some milliseconds old: it would wait up to a tenth of a second for the very newest
# (KEP-2340), and nearly every question begins here.
_FROM_CACHE: Final = (("resourceVersion", "0"),)


class _Namespace(msgspec.Struct, gc=False):
    metadata: Meta


async def list_namespaces(client: ReadClient) -> tuple[str, ...]:
    """Sorted. Where they may not be listed: those that the reach spells out, whether they exist or not.

    Raises Forbidden where they may not be listed and the reach has nothing but patterns.
    """
    names, _ = await _find_namespaces(client)
    return names


async def list_namespaces_to_read(client: ReadClient) -> tuple[str, ...]:
    """As `list_namespaces`, for a read of them all: it is reported as partial where some of their names are unknown."""
    names, complete = await _find_namespaces(client)
    if not complete:
        report_unread(client.cluster, "namespaces")
    return names


async def _find_namespaces(client: ReadClient) -> tuple[tuple[str, ...], bool]:
    """Return the namespaces within reach, and whether these are all."""
    try:
        items = await client.list_items(ResourceAddress("v1", "namespaces"), _Namespace, query=_FROM_CACHE)
    except Forbidden:
        if not client.visible_namespaces.names:
            raise
        return tuple(
            sorted(set(client.visible_namespaces.names))
        ), client.visible_namespaces.names == client.visible_namespaces.patterns
    return tuple(
        sorted(item.metadata.name for item in items if client.visible_namespaces.covers(item.metadata.name))
    ), True


async def fetch_per_namespace(
    client: ReadClient,
    resource: str,
    names: Sequence[str],
    fetch: Callable[[str], Awaitable[T]],
    *,
    at_once: int = AT_ONCE,
) -> list[tuple[str, T]]:
    """Ask in each namespace, and report those that are refused. Raises Forbidden where all of them are."""
    results = await fetch_permitted(names, fetch, at_once=at_once)
    report_unread(client.cluster, resource, set(names) - {name for name, _ in results})
    return results


async def fetch_all_namespaces(
    client: ReadClient, resource: str, fetch: Callable[[str], Awaitable[Sequence[T]]], get_namespace: Callable[[T], str]
) -> list[T]:
    """What `fetch` finds in all namespaces within reach; it is asked with a namespace, or with "" for all at once.

    One request where the reach has a pattern and the person's rights cover the cluster; else one for each namespace,
    without those that are closed to the person, which are reported. Raises Forbidden where nothing of it may be read.
    """
    if len(client.visible_namespaces.names) < len(client.visible_namespaces.patterns):
        try:
            return [item for item in await fetch("") if client.visible_namespaces.covers(get_namespace(item))]
        except Forbidden:
            names = await list_namespaces_to_read(client)
            if not names:
                raise
    else:
        names = tuple(sorted(set(client.visible_namespaces.names)))
    return [item for _, items in await fetch_per_namespace(client, resource, names, fetch) for item in items]
