"""Read Kubernetes events in time order."""

import re
from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from typing import Final

import msgspec

from bot.core.masking import redact
from bot.core.pod import Event
from bot.kube.meta import Meta
from bot.kube.namespaces import fetch_all_namespaces
from bot.kube.read_client import ReadClient
from bot.kube.request import Query, ResourceAddress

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

    def to_event(self) -> Event:
        """`last` is chosen as `kubectl events` does: writers of events.k8s.io leave lastTimestamp null."""
        series = self.series or _Series()
        last = series.last_observed_time or self.last_timestamp or self.event_time or self.metadata.created
        message = redact(self.message.strip())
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

    def __init__(self, client: ReadClient) -> None:
        self._client = client

    async def list(
        self,
        namespace: str | None,
        subjects: Sequence[tuple[str, str]] = (),
        *,
        skip_reasons: Sequence[str] = (),
        warnings: bool = False,
        skip: Callable[[tuple[str, str]], bool] | None = None,
    ) -> tuple[Event, ...]:
        """Ask once, however many objects are meant.

        The API server neither caches nor indexes events: for any selector it reads all of a namespace from etcd.
        """
        subject_set = set(subjects)
        terms = [
            *_build_selector_term("involvedObject.kind", {kind for kind, _ in subject_set}),
            *_build_selector_term("involvedObject.name", {name for _, name in subject_set}),
            *(f"reason!={reason}" for reason in skip_reasons),
            *(["type=Warning"] if warnings else []),
        ]
        query: Query = (("fieldSelector", ",".join(terms)),) if terms else ()

        def convert_matching(item: _Event) -> _Occurrence | None:
            subject = item.involved_object.kind, item.involved_object.name
            return (
                None
                if (subject_set and subject not in subject_set) or (skip and skip(subject))
                else _build_occurrence(item)
            )

        async def list_in_namespace(scope: str) -> Sequence[_Occurrence]:
            converted = await self._client.map_items(
                ResourceAddress("v1", "events", scope), _Event, convert_matching, query=query
            )
            return [occurrence for occurrence in converted if occurrence]

        occurrences = await (
            list_in_namespace(namespace)
            if namespace
            else fetch_all_namespaces(
                self._client, "events", list_in_namespace, lambda occurrence: occurrence.event.namespace
            )
        )
        return tuple(sorted(_merge_repeats(occurrences), key=lambda event: event.last))


def _build_selector_term(field: str, values: set[str]) -> list[str]:
    """Return the term that selects these values. A field selector has no `or`, so there is none for several."""
    return [f"{field}={value}" for value in values] if len(values) == 1 else []


def _build_occurrence(item: _Event) -> _Occurrence:
    event = item.to_event()
    identity = (event.namespace, event.kind, event.name, item.involved_object.uid, event.field)
    return _Occurrence((*identity, event.reason, _ATTEMPT.sub("", event.message)), event)


def _merge_repeats(occurrences: Iterable[_Occurrence]) -> Iterator[Event]:
    """Join the events of one cause: each attempt to create a refused pod has a new name, and so an event of its own."""
    causes: dict[tuple[str, ...], list[Event]] = {}
    for occurrence in occurrences:
        causes.setdefault(occurrence.cause, []).append(occurrence.event)
    for same_cause in causes.values():
        if len(same_cause) == 1:
            yield same_cause[0]
            continue
        newest = max(same_cause, key=lambda event: event.last)
        first = min((event.first for event in same_cause if event.first), default=None)
        yield replace(newest, first=first, count=sum(event.count for event in same_cause))
