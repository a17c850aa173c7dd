"""The demo's world: its clusters with their controllers, their past, and who may log in to them."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AsyncExitStack, asynccontextmanager
from datetime import datetime
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Self

from bot.demo import seed
from bot.demo.access import MASTERS
from bot.demo.controllers.control_plane import ControlPlane
from bot.demo.controllers.delays import Delays
from bot.demo.controllers.logs import ContainerLogs
from bot.demo.controllers.traffic import compute_load_level
from bot.demo.controllers.usage import Measurements
from bot.demo.faults import set_faults
from bot.demo.kubeconfig import KubeconfigEntry, write_kubeconfig
from bot.demo.objects import Json
from bot.demo.rights import replace_rights
from bot.demo.seed_people import BOT, CLUSTERS, PEOPLE
from bot.demo.server import EmbeddedCluster
from bot.demo.store import ObjectStore

if TYPE_CHECKING:
    from collections.abc import AsyncIterator

ADMIN = "admin"
"""Who may do everything on every cluster of the demo."""


class SettableClock:
    """A clock that can be turned back: it shows a set time, or, released, what the real clock shows."""

    def __init__(self, real: Callable[[], datetime]) -> None:
        self._real = real
        self._fixed_time: datetime | None = None

    def __call__(self) -> datetime:
        return self._real() if self._fixed_time is None else self._fixed_time

    def set_time(self, time: datetime) -> None:
        self._fixed_time = time

    def release(self) -> None:
        self._fixed_time = None


def replay_history(
    name: str, delays: Delays, settable_clock: SettableClock, new_uid: Callable[[], str], *, seeded: bool
) -> tuple[ObjectStore, ControlPlane]:
    """Return a cluster's store and controllers after replaying its history. The clock then shows real time."""
    store = ObjectStore(settable_clock, new_uid)
    plane = ControlPlane(store, delays)
    seed.replay_releases(store, plane, name, delays, settable_clock.set_time, apps=seeded)
    settable_clock.release()
    return store, plane


class DemoClusters:
    """Two clusters, ``dev`` and ``prod``, each with a past; an async context manager that runs them.

    ``clock`` gives aware times. ``seeded`` False leaves the clusters empty but for their nodes, namespaces and rights.
    """

    def __init__(
        self, *, delays: Delays, clock: Callable[[], datetime], new_uid: Callable[[], str], seeded: bool = True
    ) -> None:
        self._delays = delays
        self._clock = clock
        self._new_uid = new_uid
        self._seeded = seeded
        self._clusters: dict[str, EmbeddedCluster] = {}
        self._planes: dict[str, ControlPlane] = {}
        self._stack = AsyncExitStack()

    @property
    def clusters(self) -> Mapping[str, EmbeddedCluster]:
        return self._clusters

    @property
    def failures(self) -> int:
        """The number of unexpected controller errors, which should be 0."""
        return sum(plane.loop.failures for plane in self._planes.values())

    async def __aenter__(self) -> Self:
        async with AsyncExitStack() as stack:
            for name in CLUSTERS:
                await stack.enter_async_context(self._run_cluster(name))
            self._stack = stack.pop_all()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self._stack.aclose()

    @asynccontextmanager
    async def _run_cluster(self, name: str) -> AsyncIterator[None]:
        """Run one cluster: replay its history, then start its server and controllers."""
        settable_clock = SettableClock(self._clock)
        store, plane = replay_history(name, self._delays, settable_clock, self._new_uid, seeded=self._seeded)
        cluster = EmbeddedCluster(
            name,
            clock=settable_clock,
            new_uid=self._new_uid,
            logs=ContainerLogs(settable_clock),
            metrics=Measurements(settable_clock, lambda: store.list("pods"), partial(compute_load_level, store)),
            store=store,
        )
        async with cluster:
            self._clusters[name], self._planes[name] = cluster, plane
            running = asyncio.create_task(plane.loop.run(), name=f"controllers of {name}")
            try:
                yield
            finally:
                running.cancel()
                await asyncio.gather(running, return_exceptions=True)

    def grant(self, cluster: str, manifests: Iterable[Json]) -> None:
        """Give a cluster the rights of another policy, as `steersman rbac` makes them."""
        replace_rights(self._clusters[cluster].store, manifests)

    def set_faults(self, cluster: str, *, nodes: Sequence[str] = (), images: Sequence[str] = ()) -> None:
        """Break these nodes and images of a cluster; without any, everything works again."""
        set_faults(self._clusters[cluster].store, nodes=nodes, images=images)

    def write_kubeconfig(self, path: Path, user: str = BOT) -> None:
        """Write a kubeconfig with a context for each cluster, as the bot, as one of ``PEOPLE`` or as ``ADMIN``.

        The file is readable by its owner only; it lives as long as these clusters do.
        """
        person = next((person for person in PEOPLE if person.name == user), None)
        entries = []
        for name, cluster in self._clusters.items():
            groups = (MASTERS,) if user == ADMIN else person.get_login_groups(name) if person is not None else ()
            entries.append(
                KubeconfigEntry(
                    name,
                    cluster.url,
                    cluster.ca_pem,
                    cluster.issue_token(user, groups),
                    user.rpartition(":")[2],
                    "shop",
                )
            )
        write_kubeconfig(path, entries)
