"""Watch objects across connection failures: list them, stream their changes, and resume.

`kubernetes.aio.watch` hammers a server that closes at once, dies of a reset, and repeats a stale version; so we have
our own loop (the algorithm is client-go's reflector). One loop serves one object and ten thousand.
"""

from collections.abc import AsyncGenerator, Callable
from contextlib import aclosing
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Any, Final, Generic, TypeAlias, TypeVar, assert_never

import msgspec

from bot.core.clock import Clock
from bot.core.errors import (
    Expired,
    Forbidden,
    Invalid,
    NotFound,
    RefusedBy,
    SteersmanError,
    TooManyRequests,
    Unavailable,
)
from bot.kube.errors import Status, build_unreadable_error, translate_status
from bot.kube.meta import Page
from bot.kube.read_client import ReadClient
from bot.kube.request import Query, ResourceAddress

T = TypeVar("T")

_LONGEST_PAUSE: Final = 30.0
# An API server that has just started answers before it has read its roles, and refuses all requests until then.
_STARTUP_GRACE: Final = timedelta(seconds=10)
_INITIAL_EVENTS_END: Final = "k8s.io/initial-events-end"
_STREAMED_LIST: Final = (("sendInitialEvents", "true"), ("resourceVersionMatch", "NotOlderThan"))


@dataclass(frozen=True, slots=True)
class WatchTimeouts:
    """The timeouts of a watch.

    `seconds` is how long the server is asked to keep a watch open. `silence` is how long a connection may be idle
    before it counts as dead; it is longer, so that the server closes quiet watches first. `random` is uniform in [0,
    1).
    """

    clock: Clock
    random: Callable[[], float]
    seconds: int = 50
    silence: float = 60.0


@dataclass(frozen=True, slots=True)
class Collection(Generic[T]):
    """What is watched, and the type that each object is read as.

    With `streamed`, existing objects arrive as the watch's first events (WatchList, KEP-3157), so the whole list is
    never in memory. If the server does not support that, they are listed page by page.
    """

    address: ResourceAddress
    shape: type[T]
    query: Query = ()
    streamed: bool = False


@dataclass(frozen=True, slots=True)
class RelistStarted:
    """A full listing starts: a `Upserted` for each object follows, then `Synced`."""


@dataclass(frozen=True, slots=True)
class Upserted(Generic[T]):
    """An object as it is now: listed, added or changed. The same one may come twice."""

    object: T
    version: str


@dataclass(frozen=True, slots=True)
class Deleted(Generic[T]):
    """An object as it was when it was deleted."""

    object: T
    version: str


@dataclass(frozen=True, slots=True)
class Synced:
    """The listing is complete: objects not seen since `RelistStarted` no longer exist."""

    version: str


@dataclass(frozen=True, slots=True)
class Bookmark:
    """Nothing changed, and the server said so. `version` may be empty."""

    version: str


@dataclass(frozen=True, slots=True)
class Disconnected:
    """The connection failed and is being retried. Known data may be stale until the next event."""

    error: SteersmanError


WatchEvent: TypeAlias = RelistStarted | Upserted[T] | Deleted[T] | Synced | Bookmark | Disconnected


class _VersionMeta(msgspec.Struct, rename="camel", gc=False):
    resource_version: str = ""
    annotations: dict[str, str] | None = None


class _Versioned(msgspec.Struct, gc=False):
    metadata: _VersionMeta = msgspec.field(default_factory=_VersionMeta)


class _Head(msgspec.Struct, gc=False):
    """What every event has, whatever its object is: a watched one, a bookmark's stub, or a Status."""

    type: str
    object: _Versioned


class _Event(msgspec.Struct, Generic[T], gc=False):
    object: T


async def watch_object(
    client: ReadClient, address: ResourceAddress, name: str, timeouts: WatchTimeouts
) -> AsyncGenerator[dict[str, Any] | None, None]:
    """One object now and after each change, each version once; None when it is gone, and then no more.

    Raises as `watch_collection` does.
    """
    collection = Collection(address, dict[str, Any], (("fieldSelector", f"metadata.name={name}"),))
    last, exists = "", False
    async with aclosing(watch_collection(client, collection, timeouts)) as stream:
        async for change in stream:
            match change:
                case RelistStarted():
                    exists = False
                case Upserted(manifest, version):
                    exists = True
                    if version != last:
                        last = version
                        yield manifest
                case Synced() if exists:
                    pass
                case Deleted() | Synced():
                    yield None
                    return
                case Bookmark() | Disconnected():
                    pass
                case _:
                    assert_never(change)


async def watch_collection(
    client: ReadClient, watched: Collection[T], timeouts: WatchTimeouts
) -> AsyncGenerator[WatchEvent[T], None]:
    """Yield the existing objects, then every change, without end.

    A broken stream is resumed. Everything is listed again after a 410, after an attempt without events, or if the
    cluster was restored to an older version. Attempts are 1 to 30 seconds apart. Raises NotFound if the API is not
    served, Forbidden if a refusal persists, and Invalid for a bad request.
    """
    version = ""  # where to resume; empty until the listing is complete
    streamed = watched.streamed
    quiet = 0  # attempts in a row that ended soon and without a sign of life
    refused: datetime | None = None  # when the refusals began
    while True:
        pause, began, has_events, resumed = 0.0, timeouts.clock.now(), False, version
        try:
            async with aclosing(_watch_once(client, watched, version, timeouts, streamed=streamed)) as attempt:
                async for change in attempt:
                    match change:
                        case Synced():
                            version, has_events, refused = change.version, True, None
                        case Upserted() | Deleted() | Bookmark() if version:
                            version, has_events, refused = change.version or version, True, None
                            quiet = 0
                        case _:  # the versions of listed objects are not resume points
                            pass
                    yield change
            # A server that ends the stream before the listing is complete does not support streamed lists.
            streamed = streamed and bool(version)
            yield Bookmark(version)
            if resumed and not has_events and await _is_cluster_behind(client, watched, version):
                version = ""
        except NotFound:
            raise
        except Invalid:
            if not streamed or version:
                raise
            streamed = False
            continue
        except Forbidden as error:
            refused = refused or began
            if error.refused_by is RefusedBy.POLICY or timeouts.clock.now() - refused >= _STARTUP_GRACE:
                raise
            yield Disconnected(error)
        except Unavailable as error:
            if isinstance(error, Expired) or not has_events:
                version = ""
            if isinstance(error, TooManyRequests):
                pause = error.retry_after
            yield Disconnected(error)
        lasted = (timeouts.clock.now() - began).total_seconds()
        quiet = 0 if lasted > timeouts.seconds / 2 else quiet + 1
        backoff = min(2.0 ** max(quiet - 1, 0), _LONGEST_PAUSE)
        await timeouts.clock.sleep(max(pause, backoff) * (1 + timeouts.random() / 4))


async def _is_cluster_behind(client: ReadClient, watched: Collection[T], version: str) -> bool:
    """Return whether the cluster is behind this version. A watch from there would stay silent without an error.

    Versions of one resource are numbers that grow (KEP-5504). Where they are not, nothing proves that they grow.
    """
    request = watched.address.build_request("list", query=(*watched.query, ("limit", "1")))
    now = (await client.read(request, Page[msgspec.Raw])).metadata.resource_version
    return not (now.isdecimal() and version.isdecimal() and int(now) >= int(version))


async def _watch_once(
    client: ReadClient, watched: Collection[T], version: str, timeouts: WatchTimeouts, *, streamed: bool
) -> AsyncGenerator[WatchEvent[T], None]:
    """Run one watch connection, after listing the objects if there is no version to resume from."""
    if not version:
        yield RelistStarted()
        if not streamed:
            async with aclosing(client.iter_pages(watched.address, query=watched.query)) as pages:
                async for page in pages:
                    async for item in client.decode_items(page, watched.shape, watched.address):
                        yield Upserted(item, _get_version(item))
                    version = page.metadata.resource_version
            yield Synced(version)
    since = (("resourceVersion", version),) if version else _STREAMED_LIST
    request = watched.address.build_request(
        "watch",
        query=(
            *watched.query,
            ("watch", "true"),
            ("allowWatchBookmarks", "true"),
            *since,
            ("timeoutSeconds", str(timeouts.seconds)),
        ),
    )
    decoder = msgspec.json.Decoder(_Event[watched.shape])  # type: ignore[name-defined]  # made at run time
    async with aclosing(client.stream_lines(request, silence=timeouts.silence)) as lines:
        async for line in lines:
            if not line.strip():
                continue
            try:
                event = _decode_event(line, decoder)
            except (msgspec.DecodeError, UnicodeDecodeError):
                raise build_unreadable_error(client.cluster, request) from None
            if isinstance(event, Status):
                raise translate_status(event, request, client.identity, cluster=client.cluster)
            yield event


def _decode_event(line: bytes, decoder: msgspec.json.Decoder[_Event[T]]) -> WatchEvent[T] | Status:
    """What an event says; a Status where it tells a failure. Raises msgspec.DecodeError."""
    head = msgspec.json.decode(line, type=_Head)
    meta = head.object.metadata
    match head.type:
        case "ADDED" | "MODIFIED":
            return Upserted(decoder.decode(line).object, meta.resource_version)
        case "DELETED":
            return Deleted(decoder.decode(line).object, meta.resource_version)
        case "BOOKMARK" if _INITIAL_EVENTS_END in (meta.annotations or ()):
            return Synced(meta.resource_version)
        case "ERROR":
            return msgspec.json.decode(line, type=_Event[Status]).object
        case _:
            return Bookmark(meta.resource_version)


def _get_version(item: object) -> str:
    """The version of a listed object, whatever it was read as."""
    try:
        return msgspec.convert(item, _Versioned, from_attributes=True).metadata.resource_version
    except msgspec.ValidationError:
        return ""
