"""Read Kubernetes events in time order."""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Final

import msgspec

from bot.core.masking import hidden
from bot.core.pod import Event
from bot.kube.meta import Meta
from bot.kube.namespaces import everywhere
from bot.kube.read_client import ReadClient
from bot.kube.request import Address, Query

# client-go puts this before the newest message once ten similar events came within ten minutes (tools/record).
_COMBINED: Final = "(combined from similar events): "
# What differs between two attempts to create a pod: its name, and how much of a quota is used by then.
_ATTEMPT: Final = re.compile(r'(?<=pods ")[^"]+(?=" is forbidden: )|(?<=, )used: .*?(?=, limited: )')


class _Object(msgspec.Struct, rename="camel", gc=False):
    kind: str = ""
    name: str = ""
    uid: str = ""
    field_path: str = ""


class _Series(msgspec.Struct, rename="camel", gc=False):
    count: int = 0
    last_observed_time: datetime | None = None


class _Event(msgspec.Struct, rename="camel", gc=False):
    metadata: Meta
    involved_object: _Object = msgspec.field(default_factory=_Object)
    type: str = ""
    reason: str = ""
    message: str = ""
    count: int = 0
    first_timestamp: datetime | None = None
    last_timestamp: datetime | None = None
    event_time: datetime | None = None
    series: _Series | None = None

    def value(self) -> Event:
        """`last` is chosen as `kubectl events` does: writers of events.k8s.io leave lastTimestamp null."""
        series = self.series or _Series()
        last = series.last_observed_time or self.last_timestamp or self.event_time or self.metadata.created
        message = hidden(self.message.strip())
        return Event(
            kind=self.involved_object.kind,
            name=self.involved_object.name,
            type=self.type,
            reason=self.reason,
            message=message.removeprefix(_COMBINED),
            first=self.first_timestamp or self.event_time,
            last=last,
            count=series.count or self.count or 1,
            field=self.involved_object.field_path,
            namespace=self.metadata.namespace,
            combined=message.startswith(_COMBINED),
        )


class _Occurrence(msgspec.Struct, frozen=True, gc=False):
    cause: tuple[str, ...]
    event: Event


class ClusterEvents:
    """`bot.core.cluster.Events` on a cluster."""

    def __init__(self, caller: ReadClient) -> None:
        self._caller = caller

    async def list(
        self,
        namespace: str | None,
        about: Sequence[tuple[str, str]] = (),
        *,
        without: Sequence[str] = (),
        warnings: bool = False,
        skip: Callable[[tuple[str, str]], bool] | None = None,
    ) -> tuple[Event, ...]:
        """Ask once, however many objects are meant.

        The API server neither caches nor indexes events: for any selector it reads all of a namespace from etcd.
        """
        wanted = set(about)
        terms = [
            *_shared("involvedObject.kind", {kind for kind, _ in wanted}),
            *_shared("involvedObject.name", {name for _, name in wanted}),
            *(f"reason!={reason}" for reason in without),
            *(["type=Warning"] if warnings else []),
        ]
        query: Query = (("fieldSelector", ",".join(terms)),) if terms else ()

        def kept(item: _Event) -> _Occurrence | None:
            subject = item.involved_object.kind, item.involved_object.name
            return None if (wanted and subject not in wanted) or (skip and skip(subject)) else _occurrence(item)

        async def inside(where: str) -> Sequence[_Occurrence]:
            made = await self._caller.made(Address("v1", "events", where), _Event, kept, query=query)
            return [one for one in made if one]

        found = await (
            inside(namespace)
            if namespace
            else everywhere(self._caller, "events", inside, lambda one: one.event.namespace)
        )
        return tuple(sorted(_once(found), key=lambda event: event.last))


def _shared(field: str, values: set[str]) -> list[str]:
    """Return the term that selects these values. A field selector has no `or`, so there is none for several."""
    return [f"{field}={value}" for value in values] if len(values) == 1 else []


def _occurrence(item: _Event) -> _Occurrence:
    event = item.value()
    about = (event.namespace, event.kind, event.name, item.involved_object.uid, event.field)
    return _Occurrence((*about, event.reason, _ATTEMPT.sub("", event.message)), event)


def _once(found: Iterable[_Occurrence]) -> Iterator[Event]:
    """Join the events of one cause: each attempt to create a refused pod has a new name, and so an event of its own."""
    causes: dict[tuple[str, ...], list[Event]] = {}
    for one in found:
        causes.setdefault(one.cause, []).append(one.event)
    for alike in causes.values():
        if len(alike) == 1:
            yield alike[0]
            continue
        newest = max(alike, key=lambda event: event.last)
        first = min((event.first for event in alike if event.first), default=None)
        yield replace(newest, first=first, count=sum(event.count for event in alike))
