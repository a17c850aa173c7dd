"""Any kind that a cluster serves: found by name, shown as the server's table, read as it is."""

from collections.abc import AsyncIterator, Callable
from contextlib import aclosing
from typing import Any, Final, TypeVar

from bot.core.cluster import ServedKind, ServerTable, TableColumn
from bot.core.errors import NotFound
from bot.core.json_values import Json, get_path
from bot.core.plan import ObjectRef
from bot.kube import tables
from bot.kube.discovery import Discovery
from bot.kube.namespaces import fetch_all_namespaces, fetch_per_namespace, list_namespaces_to_read
from bot.kube.read_client import ReadClient
from bot.kube.request import ResourceAddress
from bot.kube.secret_metadata import metadata_only, with_keys
from bot.kube.watch import WatchTimeouts, watch_object

T = TypeVar("T")

# Tables are small, and before an API server lists anything it waits until its cache has caught up with etcd, up to a
# tenth of a second (KEP-2340): those who wait at the same time wait once.
_TABLES_AT_ONCE: Final = 32


class ClusterObjects:
    """`bot.core.cluster.Objects` on a cluster."""

    def __init__(self, client: ReadClient, discovery: Discovery, timeouts: WatchTimeouts) -> None:
        self._client = client
        self._discovery = discovery
        self._timeouts = timeouts

    async def list_kinds(self) -> tuple[ServedKind, ...]:
        return await self._discovery.list_kinds(self._client)

    async def find_kind(self, word: str) -> ServedKind:
        return await self._discovery.find_kind(self._client, word)

    async def fetch_table(
        self, kind: ServedKind, namespace: str | None, *, name: str = "", selector: str = "", fields: str = ""
    ) -> ServerTable:
        query = [(key, value) for key, value in (("labelSelector", selector), ("fieldSelector", fields)) if value]
        if not kind.namespaced or namespace:
            scope = namespace or "" if kind.namespaced else ""
            return await tables.read_table(
                self._client, ResourceAddress(kind.api_version, kind.resource, scope), name=name, query=query
            )

        async def read_namespace(scope: str) -> ServerTable | None:
            try:
                address = ResourceAddress(kind.api_version, kind.resource, scope)
                return await tables.read_table(self._client, address, name=name, query=query)
            except NotFound:
                if name:
                    return None  # the named object is not in this namespace
                raise

        # Rows without objects have no namespace, so one table is requested per namespace.
        names = await list_namespaces_to_read(self._client)
        results = await fetch_per_namespace(self._client, kind.resource, names, read_namespace, at_once=_TABLES_AT_ONCE)
        full = [(scope, table) for scope, table in results if table and table.rows]
        if name and not full:
            raise NotFound(f"There is no {kind.resource}/{name} on {self._client.cluster}.")
        columns = next((table.columns for _, table in full), ())
        return ServerTable(
            (TableColumn("Namespace", wide=False), *columns),
            tuple((scope, *row) for scope, table in full for row in table.rows),
        )

    async def list_names(self, kind: ServedKind, namespace: str) -> tuple[str, ...]:
        table = await self.fetch_table(kind, namespace)
        at = next((index for index, column in enumerate(table.columns) if column.name.lower() == "name"), None)
        return () if at is None else tuple(row[at] for row in table.rows)

    async def get(self, ref: ObjectRef) -> Json:
        return await self._client.read(
            ResourceAddress.from_ref(ref).build_request("get", ref.name, ref.subresource), dict[str, Any]
        )

    async def watch(self, ref: ObjectRef) -> AsyncIterator[Json]:
        async with aclosing(
            watch_object(self._client, ResourceAddress.from_ref(ref), ref.name, self._timeouts)
        ) as stream:
            async for manifest in stream:
                if manifest is not None:
                    yield manifest

    async def get_masked_secret(self, ref: ObjectRef) -> Json:
        request = metadata_only(ResourceAddress.from_ref(ref).build_request("get", ref.name))
        return with_keys(await self._client.read(request, dict[str, Any]))

    async def map_objects(
        self,
        kind: ServedKind,
        namespace: str | None,
        convert: Callable[[Json], T],
        *,
        fields: str = "",
        selector: str = "",
    ) -> tuple[T, ...]:
        query = [(key, text) for key, text in (("fieldSelector", fields), ("labelSelector", selector)) if text]

        async def read_namespace(scope: str) -> list[tuple[str, T]]:
            address = ResourceAddress(kind.api_version, kind.resource, scope)
            return await self._client.map_items(
                address, dict[str, Any], lambda item: (_get_namespace(item), convert(item)), query=query
            )

        if not kind.namespaced or namespace:
            results = await read_namespace(namespace or "" if kind.namespaced else "")
        else:
            results = await fetch_all_namespaces(self._client, kind.resource, read_namespace, lambda pair: pair[0])
        return tuple(value for _, value in results)


def _get_namespace(manifest: Json) -> str:
    return str(get_path(manifest, "metadata.namespace") or "")
