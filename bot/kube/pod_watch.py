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
from bot.kube.request import Address
from bot.kube.watch import Alive, Anew, Broken, Collection, Lost, Pace, Seen, Whole, changes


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
            lost or now.restarts > (before.restarts if before else 0) or _waits(now) > (_waits(before) if before else 0)
        )


@dataclass(frozen=True, slots=True)
class AllKnown:
    """All pods have been reported: at the start, and after each restart of the watch."""

    @property
    def is_bad(self) -> bool:
        return False


def _waits(pod: Pod) -> int:
    """Count the containers that wait because of a problem, not for normal startup."""
    return sum(one.waiting is not None and one.waiting.reason not in STARTING_REASONS for one in pod.containers)


PodNews: TypeAlias = PodChange | AllKnown


class PodWatch:
    """The pods of one namespace, or of a whole cluster where it is "", by uid. They live while `news` is iterated.

    Outside the caller's reach nothing is kept.
    """

    def __init__(self, caller: ReadClient, pace: Pace, namespace: str = "") -> None:
        self._caller = caller
        self._pace = pace
        self._namespace = namespace
        self._pods: dict[str, Pod] = {}
        self._synced = False
        self._heard: datetime | None = None
        self._trouble: SteersmanError | None = None

    @property
    def pods(self) -> Mapping[str, Pod]:
        """A view that changes as the cluster does; complete once `synced`."""
        return MappingProxyType(self._pods)

    @property
    def synced(self) -> bool:
        """Whether every pod has been listed. It stays true: known pods are kept while the connection is down."""
        return self._synced

    @property
    def heard(self) -> datetime | None:
        """When the cluster last sent anything. A working watch receives something at least every `Pace.seconds`."""
        return self._heard

    @property
    def trouble(self) -> SteersmanError | None:
        """Why the connection is down, None while it works. Until it works again the pods may be outdated."""
        return self._trouble

    async def news(self) -> AsyncGenerator[PodNews, None]:
        """Yield each change once, after updating `pods`. Never ends by itself.

        Survives resets, 410, silence, malformed data and outages. Raises Forbidden, NotFound and Invalid as
        `watch.changes` does. One iteration at a time.
        """
        everything = Collection(Address("v1", "pods", self._namespace), RawPod, streamed=True)
        missing: set[str] = set()
        async with aclosing(changes(self._caller, everything, self._pace)) as stream:
            async for change in stream:
                if isinstance(change, Broken):
                    self._trouble = change.error
                    continue
                if not isinstance(change, Anew):
                    self._heard, self._trouble = self._pace.clock.now(), None
                match change:
                    case Anew():
                        missing = set(self._pods)
                    case Seen(item) if self._caller.reach.covers(item.metadata.namespace):
                        pod = decode_pod(item, compact=True)
                        missing.discard(pod.uid)
                        if news := self._keep(pod):
                            yield news
                    case Lost(item):
                        if news := self._drop(item.metadata.uid):
                            yield news
                    case Whole():
                        for uid in missing:
                            if news := self._drop(uid):
                                yield news
                        missing.clear()
                        self._synced = True
                        yield AllKnown()
                    case Seen() | Alive():
                        pass
                    case _:
                        assert_never(change)

    def _keep(self, pod: Pod) -> PodChange | None:
        before = self._pods.get(pod.uid)
        if pod == before:
            return None
        self._pods[pod.uid] = pod
        return PodChange(before, pod)

    def _drop(self, uid: str) -> PodChange | None:
        before = self._pods.pop(uid, None)
        return PodChange(before, None) if before else None
