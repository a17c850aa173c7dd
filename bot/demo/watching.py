"""WATCH: the changes of a collection as a stream of lines, with bookmarks and the initial list inside (WatchList)."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Iterator
from dataclasses import dataclass

from bot.demo.encoding import ObjectEncoder, encode
from bot.demo.kinds import ServedKind
from bot.demo.objects import Json
from bot.demo.reading import Selection, parse_selection
from bot.demo.request_info import ApiRequest
from bot.demo.status import BadRequest, Expired, Invalid
from bot.demo.store import ObjectStore, StoreEvent
from bot.demo.table import AcceptedForm, build_partial_metadata, build_table

_BOOKMARK_INTERVAL = 60.0  # seconds between two bookmarks of a quiet watch
_CHUNK_BYTES = 256 * 1024
_DEFAULT_TIMEOUT = 1800.0  # seconds, when the client sets no end (the real server: 30 to 60 minutes)


@dataclass(frozen=True, slots=True)
class WatchOptions:
    """One watch: what it shows, in which form, from which version on (None: from now, with what there is first)."""

    kind: ServedKind
    selection: Selection
    accepted: AcceptedForm
    version: int | None
    seconds: float
    bookmarks: bool
    initial_end: bool  # the bookmark that ends the initial list says so


def parse_watch(request: ApiRequest, accepted: AcceptedForm) -> WatchOptions:
    """Read a watch call; raises BadRequest, Invalid."""
    version = request.get_int("resourceVersion")
    match, initial = request.query.get("resourceVersionMatch", ""), request.query.get("sendInitialEvents")
    if initial is not None and match != "NotOlderThan":
        raise Invalid(
            'ListOptions.meta.k8s.io "" is invalid: resourceVersionMatch: Forbidden: sendInitialEvents requires '
            "setting resourceVersionMatch to NotOlderThan"
        )
    if match and initial is None:
        raise Invalid(
            'ListOptions.meta.k8s.io "" is invalid: resourceVersionMatch: Forbidden: resourceVersionMatch is forbidden '
            "for watch unless sendInitialEvents is provided"
        )
    if version is not None and version < 0:
        raise BadRequest(f'Invalid value: "{version}": resourceVersion must not be negative')
    is_list = initial is not None and initial.lower() in {"true", "1"}
    from_now = is_list or (not version and initial is None)
    return WatchOptions(
        request.kind,
        parse_selection(request),
        accepted,
        None if from_now else (version or 0),
        float(request.get_int("timeoutSeconds") or _DEFAULT_TIMEOUT),
        request.get_flag("allowWatchBookmarks"),
        is_list,
    )


async def stream_events(store: ObjectStore, encoder: ObjectEncoder, watch: WatchOptions) -> AsyncIterator[bytes]:
    """Yield the watch's lines, several in one piece where they come together, until its time is over."""
    changes = store.subscribe(watch.kind.resource)
    writer = _EventWriter(encoder, watch, store)
    loop = asyncio.get_running_loop()
    end = loop.time() + watch.seconds
    try:
        for piece in _batch_lines(writer.iter_initial_events()):
            yield piece
        if writer.is_over:
            return
        while (seconds_left := end - loop.time()) > 0:
            try:
                async with asyncio.timeout(min(seconds_left, _BOOKMARK_INTERVAL)):
                    first = await anext(changes, None)
            except TimeoutError:
                if watch.bookmarks:
                    yield writer.encode_bookmark()
                continue
            if first is None:
                return
            lines = [writer.encode_change(event) for event in (first, *changes.drain())]
            if text := b"".join(line for line in lines if line is not None):
                yield text
    finally:
        changes.close()


def _batch_lines(lines: Iterator[bytes]) -> Iterator[bytes]:
    """Batch lines into chunks: one write per line is slow, and one for ten thousand pods blocks the loop."""
    waiting: list[bytes] = []
    size = 0
    for line in lines:
        waiting.append(line)
        size += len(line)
        if size > _CHUNK_BYTES:
            yield b"".join(waiting)
            waiting, size = [], 0
    yield b"".join(waiting)


class _EventWriter:
    def __init__(self, encoder: ObjectEncoder, watch: WatchOptions, store: ObjectStore) -> None:
        self._encoder = encoder
        self._watch = watch
        self._store = store
        self._has_sent_columns = False
        self.is_over = False

    def iter_initial_events(self) -> Iterator[bytes]:
        """Yield what is there at the start, or what has happened since the version asked for."""
        watch = self._watch
        if watch.version is None:
            # Changes made while this is being sent wait in the subscription, so the end is the version of the list.
            version = self._store.resource_version
            for obj in self._store.list(watch.kind.resource, watch.selection.namespace):
                if watch.selection.matches(obj):
                    yield self._encode_event("ADDED", obj)
            if watch.initial_end and watch.bookmarks:
                yield self._encode_bookmark_at(version, is_initial_end=True)
            return
        try:
            missed_events = self._store.list_events_since(watch.version or int(self._store.resource_version))
        except Expired as too_old:
            self.is_over = True
            yield encode({"type": "ERROR", "object": too_old.as_status()}) + b"\n"
            return
        for event in missed_events:
            if event.resource == watch.kind.resource and (line := self.encode_change(event)) is not None:
                yield line

    def encode_change(self, event: StoreEvent) -> bytes | None:
        """Return a change as this watch sees it: entering the selector is ADDED, and leaving it is DELETED."""
        selection = self._watch.selection
        is_in = event.type != "DELETED" and selection.matches(event.object)
        was_in = event.previous is not None and selection.matches(event.previous)
        if is_in:
            return self._encode_event("MODIFIED" if was_in else "ADDED", event.object)
        return self._encode_event("DELETED", event.object) if was_in else None

    def encode_bookmark(self) -> bytes:
        """Return the version that a watch with nothing waiting has seen."""
        return self._encode_bookmark_at(self._store.resource_version, is_initial_end=False)

    def _encode_bookmark_at(self, version: str, *, is_initial_end: bool) -> bytes:
        kind = self._watch.kind
        meta: Json = {"resourceVersion": version, "creationTimestamp": None}
        if is_initial_end:
            meta["annotations"] = {"k8s.io/initial-events-end": "true"}
        obj: Json = {"kind": kind.kind, "apiVersion": kind.api_version, "metadata": meta}
        if self._watch.accepted.form == "table":
            # A table's bookmark carries one row whose object holds the version (apiserver, tableconvertor).
            obj = build_table(kind, [], {"resourceVersion": meta["resourceVersion"]}, "None", self._store.now)
            obj["rows"] = [
                {"cells": [None] * len(obj["columnDefinitions"]), "object": build_partial_metadata({"metadata": meta})}
            ]
        return encode({"type": "BOOKMARK", "object": obj}) + b"\n"

    def _encode_event(self, kind: str, obj: Json) -> bytes:
        return b'{"type":"' + kind.encode() + b'","object":' + self._encode_body(obj) + b"}\n"

    def _encode_body(self, obj: Json) -> bytes:
        match self._watch.accepted.form:
            case "object":
                return self._encoder.encode_object(self._watch.kind, obj)
            case "metadata":
                return encode(build_partial_metadata(obj))
            case "table":
                return encode(self._build_table(obj))

    def _build_table(self, obj: Json) -> Json:
        meta = {"resourceVersion": obj["metadata"]["resourceVersion"]}
        rows = build_table(self._watch.kind, [obj], meta, self._watch.accepted.include, self._store.now)
        if self._has_sent_columns:
            rows["columnDefinitions"] = None  # the first event had them
        self._has_sent_columns = True
        return rows
