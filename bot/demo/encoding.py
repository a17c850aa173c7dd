"""Bytes of objects: each version of an object is encoded once, however many lists and watches it goes to."""

from __future__ import annotations

from collections.abc import Iterable

import msgspec

from bot.demo.kinds import ServedKind
from bot.demo.objects import Json

_MAX_CACHED = 20_000  # objects; then the cache is emptied, which is cheaper than to know which of them are gone
_JSON = msgspec.json.Encoder()


def encode(value: object) -> bytes:
    return _JSON.encode(value)


class ObjectEncoder:
    """Caches the JSON of stored objects by uid and resourceVersion."""

    def __init__(self) -> None:
        self._cache: dict[str, tuple[str, bytes]] = {}

    def encode_item(self, obj: Json) -> bytes:
        """Return an object as it appears in a list: without kind and apiVersion, which the list says."""
        meta = obj["metadata"]
        uid, version = meta.get("uid", ""), meta.get("resourceVersion", "")
        cached = self._cache.get(uid)
        if cached is not None and cached[0] == version and version:
            return cached[1]
        text = _JSON.encode({key: value for key, value in obj.items() if key not in {"kind", "apiVersion"}})
        if uid and version:
            if len(self._cache) >= _MAX_CACHED:
                self._cache.clear()
            self._cache[uid] = (version, text)
        return text

    def encode_object(self, kind: ServedKind, obj: Json) -> bytes:
        rest = self.encode_item(obj)
        return f'{{"kind":"{kind.kind}","apiVersion":"{kind.api_version}",'.encode() + rest[1:]

    def encode_list(self, kind: ServedKind, objects: Iterable[Json], meta: Json) -> bytes:
        head = f'{{"kind":"{kind.kind}List","apiVersion":"{kind.api_version}","metadata":'.encode()
        return b"".join((head, _JSON.encode(meta), b',"items":[', b",".join(map(self.encode_item, objects)), b"]}"))
