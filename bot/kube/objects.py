"""Any kind that a cluster serves: found by name, shown as the server's table, read as it is."""

from collections.abc import AsyncIterator, Callable
from contextlib import aclosing
from typing import Any, Final, TypeVar

from bot.core.cluster import ServedKind, ServerTable, TableColumn
from bot.core.errors import NotFound
from bot.core.json_values import Json, pick
from bot.core.plan import ObjectRef
from bot.kube import tables
from bot.kube.discovery import Discovery
from bot.kube.namespaces import ask_namespaces, everywhere, list_namespaces_to_read
from bot.kube.read_client import ReadClient
from bot.kube.request import Address
from bot.kube.secret_metadata import metadata_only, with_keys
from bot.kube.watch import Pace, versions

T = TypeVar("T")

# Tables are small, and before an API server lists anything it waits until its cache has caught up with etcd, up to a
# tenth of a second (KEP-2340): those who wait at the same time wait once.
_TABLES_AT_ONCE: Final = 32


class ClusterObjects:
    """`bot.core.cluster.Objects` on a cluster."""

    def __init__(self, caller: ReadClient, discovery: Discovery, pace: Pace) -> None:
        self._caller = caller
        self._discovery = discovery
        self._pace = pace

    async def kinds(self) -> tuple[ServedKind, ...]:
        return await self._discovery.kinds(self._caller)

    async def find_kind(self, word: str) -> ServedKind:
        return await self._discovery.find(self._caller, word)

    async def table(
        self, kind: ServedKind, namespace: str | None, *, name: str = "", selector: str = "", fields: str = ""
    ) -> ServerTable:
        query = [(key, value) for key, value in (("labelSelector", selector), ("fieldSelector", fields)) if value]
        if not kind.namespaced or namespace:
            where = namespace or "" if kind.namespaced else ""
            return await tables.read(
                self._caller, Address(kind.api_version, kind.resource, where), name=name, query=query
            )

        async def inside(where: str) -> ServerTable | None:
            try:
                address = Address(kind.api_version, kind.resource, where)
                return await tables.read(self._caller, address, name=name, query=query)
            except NotFound:
                if name:
                    return None  # the named object is not in this namespace
                raise

        # Rows without objects have no namespace, so one table is requested per namespace.
        names = await list_namespaces_to_read(self._caller)
        found = await ask_namespaces(self._caller, kind.resource, names, inside, at_once=_TABLES_AT_ONCE)
        full = [(where, table) for where, table in found if table and table.rows]
        if name and not full:
            raise NotFound(f"There is no {kind.resource}/{name} on {self._caller.cluster}.")
        columns = next((table.columns for _, table in full), ())
        return ServerTable(
            (TableColumn("Namespace", wide=False), *columns),
            tuple((where, *row) for where, table in full for row in table.rows),
        )

    async def names(self, kind: ServedKind, namespace: str) -> tuple[str, ...]:
        table = await self.table(kind, namespace)
        at = next((index for index, column in enumerate(table.columns) if column.name.lower() == "name"), None)
        return () if at is None else tuple(row[at] for row in table.rows)

    async def get(self, ref: ObjectRef) -> Json:
        return await self._caller.read(Address.of(ref).request("get", ref.name, ref.subresource), dict[str, Any])

    async def watch(self, ref: ObjectRef) -> AsyncIterator[Json]:
        async with aclosing(versions(self._caller, Address.of(ref), ref.name, self._pace)) as stream:
            async for manifest in stream:
                if manifest is not None:
                    yield manifest

    async def secret(self, ref: ObjectRef) -> Json:
        request = metadata_only(Address.of(ref).request("get", ref.name))
        return with_keys(await self._caller.read(request, dict[str, Any]))

    async def each(
        self, kind: ServedKind, namespace: str | None, make: Callable[[Json], T], *, fields: str = ""
    ) -> tuple[T, ...]:
        query = [("fieldSelector", fields)] if fields else []

        async def inside(where: str) -> list[tuple[str, T]]:
            address = Address(kind.api_version, kind.resource, where)
            return await self._caller.made(
                address, dict[str, Any], lambda item: (_namespace(item), make(item)), query=query
            )

        if not kind.namespaced or namespace:
            found = await inside(namespace or "" if kind.namespaced else "")
        else:
            found = await everywhere(self._caller, kind.resource, inside, lambda pair: pair[0])
        return tuple(made for _, made in found)


def _namespace(manifest: Json) -> str:
    return str(pick(manifest, "metadata.namespace") or "")
