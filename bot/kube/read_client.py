"""One cluster as one person, for reading: single objects, whole lists page by page, and the lines of a watch."""

import asyncio
from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing
from dataclasses import dataclass
from typing import Any, Final, TypeVar

import msgspec

from bot.core.cluster import NamespaceScope
from bot.core.errors import Expired, Forbidden, RefusedBy
from bot.core.people import Identity
from bot.kube import errors
from bot.kube.meta import Page
from bot.kube.request import KubeRequest, Query, ResourceAddress
from bot.kube.transport import Transport

T = TypeVar("T")
R = TypeVar("R")

PAGE_SIZE: Final = "500"
_BYTES_PER_SLICE: Final = 128 * 1024  # bytes of objects, a few milliseconds of work


@dataclass(frozen=True, slots=True)
class ReadClient:
    """Asks one cluster as one identity. All its requests read."""

    transport: Transport
    identity: Identity
    visible_namespaces: NamespaceScope

    @property
    def cluster(self) -> str:
        return self.transport.cluster

    async def read_bytes(self, request: KubeRequest) -> bytes:
        """The body of the answer. Raises Forbidden for a namespace beyond the reach.

        The policy has been checked already; checking again here means that no command can skip it. Raises ValueError
        for a request that would write.
        """
        self._check_request(request)
        return (await self.transport.send(request, self.identity)).body

    async def stream_lines(self, request: KubeRequest, *, silence: float) -> AsyncGenerator[bytes, None]:
        """The lines of a stream, as `Transport.stream_lines` gives them. Raises the same errors as `read_bytes`."""
        self._check_request(request)
        async with aclosing(self.transport.stream_lines(request, self.identity, silence=silence)) as lines:
            async for line in lines:
                yield line

    async def read(self, request: KubeRequest, kind: type[T]) -> T:
        """The answer as a value. Raises Unavailable where it is something else (a login page, half a body)."""
        return self._decode(await self.read_bytes(request), kind, request)

    def _decode(self, body: bytes | msgspec.Raw, kind: type[T], request: KubeRequest) -> T:
        try:
            return msgspec.json.decode(body, type=kind)
        except (msgspec.DecodeError, UnicodeDecodeError):
            # Not chained: the decoder's message may quote the body.
            raise errors.build_unreadable_error(self.cluster, request) from None

    async def list_items(self, address: ResourceAddress, kind: type[T], *, query: Query = ()) -> list[T]:
        """All objects of a collection, as `map_items` reads them."""
        return await self.map_items(address, kind, lambda item: item, query=query)

    async def map_items(
        self, address: ResourceAddress, kind: type[T], convert: Callable[[T], R], *, query: Query = ()
    ) -> list[R]:
        """Apply `convert` to each object of a collection, reading 500 at a time from one consistent snapshot.

        Only the values are kept. Where the moment expires between two pages the list is read again in one piece,
        as client-go's pager does.
        """
        unpaged_request = address.build_request("list", query=query)

        async def convert_page(page: Page[msgspec.Raw]) -> list[R]:
            return [convert(item) async for item in self.decode_items(page, kind, address)]

        results: list[R] = []
        try:
            async with aclosing(self.iter_pages(address, query=query)) as pages:
                async for page in pages:
                    results += await convert_page(page)
        except Expired:
            if not results:
                raise
            return await convert_page(await self.read(unpaged_request, Page[msgspec.Raw]))
        return results

    async def decode_items(
        self, page: Page[msgspec.Raw], kind: type[T], address: ResourceAddress
    ) -> AsyncGenerator[T, None]:
        """Take the objects out of a page and decode them one by one. Other tasks run in between."""
        items, page.items = page.items or [], None  # they keep the text of the page alive
        request, decoded_bytes = address.build_request("list"), 0
        for item in items:
            if (decoded_bytes := decoded_bytes + len(item)) > _BYTES_PER_SLICE:
                decoded_bytes = 0
                await asyncio.sleep(0)
            yield item if kind is msgspec.Raw and isinstance(item, kind) else self._decode(item, kind, request)

    async def iter_pages(
        self, address: ResourceAddress, *, query: Query = ()
    ) -> AsyncGenerator[Page[msgspec.Raw], None]:
        """A collection as of one moment, 500 objects at a time. Raises Expired where that moment is forgotten."""
        token = ""
        while True:
            step = (("limit", PAGE_SIZE), ("continue", token)) if token else (("limit", PAGE_SIZE),)
            page = await self.read(address.build_request("list", query=(*query, *step)), Page[msgspec.Raw])
            yield page
            token = page.metadata.next
            if not token:
                return

    async def list_manifests(self, address: ResourceAddress, *, query: Query = ()) -> list[dict[str, Any]]:
        """As `list_items`, with the objects as they were sent."""
        return await self.list_items(address, dict[str, Any], query=query)

    def _check_request(self, request: KubeRequest) -> None:
        if request.changes:
            raise ValueError("a reader was asked to write")
        if request.namespace and not self.visible_namespaces.covers(request.namespace):
            raise Forbidden(
                f"The policy does not open the namespace {request.namespace} on {self.cluster} to this person.",
                refused_by=RefusedBy.POLICY,
            )
