"""One cluster as one person, for reading: single objects, whole lists page by page, and the lines of a watch."""

import asyncio
from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing
from dataclasses import dataclass
from typing import Any, Final, TypeVar

import msgspec

from bot.core.cluster import Reach
from bot.core.errors import Expired, Forbidden, Judge
from bot.core.people import Identity
from bot.kube import errors
from bot.kube.meta import Page
from bot.kube.request import Address, Query, Request
from bot.kube.transport import Transport

T = TypeVar("T")
R = TypeVar("R")

PAGE: Final = "500"
_AT_A_STRETCH: Final = 128 * 1024  # bytes of objects, a few milliseconds of work


@dataclass(frozen=True, slots=True)
class ReadClient:
    """Asks one cluster as one identity. All its requests read."""

    transport: Transport
    identity: Identity
    reach: Reach

    @property
    def cluster(self) -> str:
        return self.transport.cluster

    async def raw(self, request: Request) -> bytes:
        """The body of the answer. Raises Forbidden for a namespace beyond the reach.

        The policy has been checked already; checking again here means that no command can skip it. Raises ValueError
        for a request that would write.
        """
        self._check(request)
        return (await self.transport.send(request, self.identity)).body

    async def lines(self, request: Request, *, silence: float) -> AsyncGenerator[bytes, None]:
        """The lines of a stream, as `Transport.lines` gives them. Raises the same errors as `raw`."""
        self._check(request)
        async with aclosing(self.transport.lines(request, self.identity, silence=silence)) as lines:
            async for line in lines:
                yield line

    async def read(self, request: Request, kind: type[T]) -> T:
        """The answer as a value. Raises Unavailable where it is something else (a login page, half a body)."""
        return self._decoded(await self.raw(request), kind, request)

    def _decoded(self, body: bytes | msgspec.Raw, kind: type[T], request: Request) -> T:
        try:
            return msgspec.json.decode(body, type=kind)
        except (msgspec.DecodeError, UnicodeDecodeError):
            # Not chained: the decoder's message may quote the body.
            raise errors.unreadable(self.cluster, request) from None

    async def listed(self, address: Address, kind: type[T], *, query: Query = ()) -> list[T]:
        """All objects of a collection, as `made` reads them."""
        return await self.made(address, kind, lambda item: item, query=query)

    async def made(self, address: Address, kind: type[T], make: Callable[[T], R], *, query: Query = ()) -> list[R]:
        """Apply `make` to each object of a collection, reading 500 at a time from one consistent snapshot.

        Only the values are kept. Where the moment expires between two pages the list is read again in one piece,
        as client-go's pager does.
        """
        whole = address.request("list", query=query)

        async def values(page: Page[msgspec.Raw]) -> list[R]:
            return [make(item) async for item in self.items(page, kind, address)]

        found: list[R] = []
        try:
            async with aclosing(self.pages(address, query=query)) as pages:
                async for page in pages:
                    found += await values(page)
        except Expired:
            if not found:
                raise
            return await values(await self.read(whole, Page[msgspec.Raw]))
        return found

    async def items(self, page: Page[msgspec.Raw], kind: type[T], address: Address) -> AsyncGenerator[T, None]:
        """Take the objects out of a page and decode them one by one. Other tasks run in between."""
        items, page.items = page.items or [], None  # they keep the text of the page alive
        request, worked = address.request("list"), 0
        for item in items:
            if (worked := worked + len(item)) > _AT_A_STRETCH:
                worked = 0
                await asyncio.sleep(0)
            yield item if kind is msgspec.Raw and isinstance(item, kind) else self._decoded(item, kind, request)

    async def pages(self, address: Address, *, query: Query = ()) -> AsyncGenerator[Page[msgspec.Raw], None]:
        """A collection as of one moment, 500 objects at a time. Raises Expired where that moment is forgotten."""
        token = ""
        while True:
            step = (("limit", PAGE), ("continue", token)) if token else (("limit", PAGE),)
            page = await self.read(address.request("list", query=(*query, *step)), Page[msgspec.Raw])
            yield page
            token = page.metadata.next
            if not token:
                return

    async def objects(self, address: Address, *, query: Query = ()) -> list[dict[str, Any]]:
        """As `listed`, with the objects as they were sent."""
        return await self.listed(address, dict[str, Any], query=query)

    def _check(self, request: Request) -> None:
        if request.changes:
            raise ValueError("a reader was asked to write")
        if request.namespace and not self.reach.covers(request.namespace):
            raise Forbidden(
                f"The policy does not open the namespace {request.namespace} on {self.cluster} to this person.",
                judge=Judge.POLICY,
            )
