"""The clusters side by side: one connection each, opened together, none waiting for another that fails."""

import asyncio
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from types import MappingProxyType

from bot.core.clock import Clock
from bot.core.cluster import NamespaceScope
from bot.core.errors import NotFound, SteersmanError
from bot.core.people import Identity
from bot.core.text.suggest import find_nearest, format_did_you_mean
from bot.kube.credentials import ClusterSource, open_credentials
from bot.kube.discovery import Discovery
from bot.kube.pod_watch import PodWatch
from bot.kube.read_client import ReadClient
from bot.kube.reader import ClusterReader, build_reader
from bot.kube.transport import AT_ONCE, Transport
from bot.kube.watch import WatchTimeouts
from bot.kube.writer import ClusterWriter


@dataclass(frozen=True, slots=True)
class ConnectionOptions:
    """How clusters are called. `deadline` is seconds for one request with its retries; `random` uniform in [0, 1)."""

    clock: Clock
    random: Callable[[], float]
    agent: str = "steersman"
    manager: str = "steersman"
    deadline: float = 30.0
    at_once: int = AT_ONCE


class KubeClusters:
    """`bot.core.cluster.Clusters`. Made by `connect`; `close()` ends it.

    `failures` are the clusters that could not be opened at the start. They stay in `names`: each call to them tries
    again, at most every ten seconds, and raises Unavailable with the cause until it succeeds.
    """

    def __init__(self, sources: Mapping[str, ClusterSource], options: ConnectionOptions) -> None:
        self._options = options
        self._timeouts = WatchTimeouts(options.clock, options.random)
        self._transports = {
            name: Transport(
                name,
                partial(open_credentials, source, options.clock.now),
                agent=options.agent,
                deadline=options.deadline,
                clock=options.clock,
                at_once=options.at_once,
            )
            for name, source in sources.items()
        }
        self._discoveries = {name: Discovery(options.clock) for name in sources}
        self.failures: Mapping[str, SteersmanError] = MappingProxyType({})

    @property
    def names(self) -> tuple[str, ...]:
        return tuple(self._transports)

    def get_reader(self, cluster: str, identity: Identity, visible_namespaces: NamespaceScope) -> ClusterReader:
        """Raises NotFound for a cluster that is not configured."""
        return build_reader(
            ReadClient(self._get_transport(cluster), identity, visible_namespaces),
            self._discoveries[cluster],
            self._timeouts,
        )

    def get_writer(self, cluster: str, identity: Identity) -> ClusterWriter:
        """Raises NotFound for a cluster that is not configured."""
        return ClusterWriter(self._get_transport(cluster), identity, self._options.manager)

    def block(self, cluster: str, error: SteersmanError | None) -> None:
        """Refuse with `error` every call that is made as a person; None opens the cluster again."""
        self._get_transport(cluster).refusal = error

    def get_block_reason(self, cluster: str) -> SteersmanError | None:
        """Why calls that are made as a person are refused; None where they are not."""
        return self._get_transport(cluster).refusal

    def create_pod_watch(
        self, cluster: str, identity: Identity, visible_namespaces: NamespaceScope, namespace: str = ""
    ) -> PodWatch:
        """All pods within reach, or those of one namespace. Raises NotFound for a cluster that is not configured."""
        return PodWatch(
            ReadClient(self._get_transport(cluster), identity, visible_namespaces), self._timeouts, namespace
        )

    async def open(self) -> None:
        """Open all clusters at once; those that fail are told in `failures`."""
        opened = await asyncio.gather(*(self._try_open(transport) for transport in self._transports.values()))
        self.failures = MappingProxyType(
            {name: failure for name, failure in zip(self._transports, opened, strict=True) if failure}
        )

    async def close(self) -> None:
        await asyncio.gather(*(transport.close() for transport in self._transports.values()))

    async def _try_open(self, transport: Transport) -> SteersmanError | None:
        try:
            await transport.open()
        except SteersmanError as error:
            return error
        return None

    def _get_transport(self, cluster: str) -> Transport:
        try:
            return self._transports[cluster]
        except KeyError:
            names = tuple(self._transports)
            raise NotFound(
                f"There is no cluster {cluster!r} here.",
                hint=format_did_you_mean(find_nearest(cluster, names) or names),
            ) from None


async def connect(sources: Mapping[str, ClusterSource], options: ConnectionOptions) -> KubeClusters:
    """The clusters by name, each opened as far as it can be: credentials and TLS, but no request yet."""
    clusters = KubeClusters(sources, options)
    await clusters.open()
    return clusters
