"""Thousands of pods kept up to date in little memory: what the rules of health look at, and nothing else of them.

About a kilobyte per pod: common strings are shared, and no full object is kept.
"""

from collections.abc import AsyncGenerator, Mapping
from contextlib import aclosing
from dataclasses import dataclass
from datetime import datetime
from types import MappingProxyType
from typing import TypeAlias, assert_never

from bot.core.errors import SteersmanError
from bot.core.pod import STARTING_REASONS, Pod
from bot.kube.pods import RawPod, decode_pod
from bot.kube.read_client import ReadClient
from bot.kube.request import ResourceAddress
from bot.kube.watch import (
    Bookmark,
    Collection,
    Deleted,
    Disconnected,
    RelistStarted,
    Synced,
    Upserted,
    WatchTimeouts,
    watch_collection,
)


@dataclass(frozen=True, slots=True)
class PodChange:
    """What became of one pod: `before` is None for a new one, `now` for one that is gone."""

    before: Pod | None
    now: Pod | None

    @property
    def is_bad(self) -> bool:
        """Whether the pod got into trouble: it ceased to be ready, a container ended, or cannot start."""
        before, now = self.before, self.now
        if now is None or now.deleting:
            return False
        lost = before is not None and before.ready and not now.ready
        return (
            lost
            or now.restarts > (before.restarts if before else 0)
            or _count_stuck_containers(now) > (_count_stuck_containers(before) if before else 0)
        )


@dataclass(frozen=True, slots=True)
class PodsSynced:
    """All pods have been reported: at the start, and after each restart of the watch."""

    @property
    def is_bad(self) -> bool:
        return False


def _count_stuck_containers(pod: Pod) -> int:
    """Count the containers that wait because of a problem, not for normal startup."""
    return sum(
        container.waiting is not None and container.waiting.reason not in STARTING_REASONS
        for container in pod.containers
    )


PodWatchEvent: TypeAlias = PodChange | PodsSynced


class PodWatch:
    """The pods of one namespace, or of a whole cluster where it is "", by uid.

    They live while `iter_updates` is iterated.

    Outside the caller's reach nothing is kept.
    """

    def __init__(self, client: ReadClient, timeouts: WatchTimeouts, namespace: str = "") -> None:
        self._client = client
        self._timeouts = timeouts
        self._namespace = namespace
        self._pods: dict[str, Pod] = {}
        self._synced = False
        self._last_event_at: datetime | None = None
        self._error: SteersmanError | None = None

    @property
    def pods(self) -> Mapping[str, Pod]:
        """A view that changes as the cluster does; complete once `synced`."""
        return MappingProxyType(self._pods)

    @property
    def synced(self) -> bool:
        """Whether every pod has been listed. It stays true: known pods are kept while the connection is down."""
        return self._synced

    @property
    def last_event_at(self) -> datetime | None:
        """When the cluster last sent anything.

        A working watch receives something at least every `WatchTimeouts.seconds`.
        """
        return self._last_event_at

    @property
    def error(self) -> SteersmanError | None:
        """Why the connection is down, None while it works. Until it works again the pods may be outdated."""
        return self._error

    async def iter_updates(self) -> AsyncGenerator[PodWatchEvent, None]:
        """Yield each change once, after updating `pods`. Never ends by itself.

        Survives resets, 410, silence, malformed data and outages. Raises Forbidden, NotFound and Invalid as
        `watch.watch_collection` does. One iteration at a time.
        """
        try:
            async with aclosing(self._follow_changes()) as updates:
                async for update in updates:
                    yield update
        except SteersmanError as error:  # the list may have been allowed and the watch refused
            self._error = error
            raise

    async def _follow_changes(self) -> AsyncGenerator[PodWatchEvent, None]:
        collection = Collection(ResourceAddress("v1", "pods", self._namespace), RawPod, streamed=True)
        missing: set[str] = set()
        async with aclosing(watch_collection(self._client, collection, self._timeouts)) as stream:
            async for change in stream:
                if isinstance(change, Disconnected):
                    self._error = change.error
                    continue
                if not isinstance(change, RelistStarted):
                    self._last_event_at, self._error = self._timeouts.clock.now(), None
                match change:
                    case RelistStarted():
                        missing = set(self._pods)
                    case Upserted(item) if self._client.visible_namespaces.covers(item.metadata.namespace):
                        pod = decode_pod(item, compact=True)
                        missing.discard(pod.uid)
                        if update := self._store_pod(pod):
                            yield update
                    case Deleted(item):
                        if update := self._drop_pod(item.metadata.uid):
                            yield update
                    case Synced():
                        for uid in missing:
                            if update := self._drop_pod(uid):
                                yield update
                        missing.clear()
                        self._synced = True
                        yield PodsSynced()
                    case Upserted() | Bookmark():
                        pass
                    case _:
                        assert_never(change)

    def _store_pod(self, pod: Pod) -> PodChange | None:
        before = self._pods.get(pod.uid)
        if pod == before:
            return None
        self._pods[pod.uid] = pod
        return PodChange(before, pod)

    def _drop_pod(self, uid: str) -> PodChange | None:
        before = self._pods.pop(uid, None)
        return PodChange(before, None) if before else None
