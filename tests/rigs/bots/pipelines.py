"""Build a pipeline for a test, with stores in memory unless the test brings its own."""

from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import asynccontextmanager
from typing import Final

from rigs.bots.chat import make_id_counter
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.process_ledger import ProcessLedger
from rigs.fakes.subscriptions import MemorySubscriptions

from bot.core.alerts.store import AlertStore
from bot.core.clock import Clock
from bot.core.cluster import Clusters
from bot.core.command import CommandRegistry
from bot.core.ledger import Ledger
from bot.core.locks import LockStore
from bot.core.policy.directory import PolicyDirectory
from bot.core.requests.pipeline import Pipeline, PipelineLimits
from bot.core.services import WritableServices
from bot.kube.credentials import ClusterSource
from bot.runtime import wiring
from bot.runtime.wiring import connect_clusters, load_registry
from bot.settings import Settings

REGISTRY: Final = load_registry()


def build_services(
    ledger: Ledger | None = None, locks: LockStore | None = None, alerts: AlertStore | None = None
) -> WritableServices:
    return WritableServices(
        ledger or ProcessLedger(), locks or MemoryLockStore(), MemorySubscriptions(), alerts or MemoryAlerts()
    )


def _raise_bug(reference: str, bug: Exception) -> None:
    raise AssertionError(f"{reference}: a bug") from bug


def build_pipeline(
    directory: PolicyDirectory,
    clusters: Clusters,
    clock: Clock,
    services: WritableServices,
    *,
    registry: CommandRegistry = REGISTRY,
    report: Callable[[str, Exception], None] = _raise_bug,
    limits: PipelineLimits | None = None,
    id_prefix: str = "",
    new_audit_id: Callable[[], str] | None = None,
) -> Pipeline:
    """Return a pipeline under the directory's current policy, whose actions are called a1, a2 and so on."""
    return Pipeline(
        registry=registry,
        policy=lambda: directory.policy,
        directory=directory,
        clusters=clusters,
        services=services,
        clock=clock,
        new_id=make_id_counter(f"{id_prefix}a"),
        new_audit_id=new_audit_id or make_id_counter(f"{id_prefix}u"),
        report=report,
        limits=limits or PipelineLimits(),
    )


@asynccontextmanager
async def open_pipeline(
    sources: Mapping[str, ClusterSource],
    directory: PolicyDirectory,
    services: WritableServices,
    *,
    registry: CommandRegistry = REGISTRY,
    guarded: bool = False,
) -> AsyncIterator[Pipeline]:
    """Open these clusters and yield a pipeline that is wired as the bot wires it, with the default settings."""
    settings = Settings.model_construct()
    async with (
        connect_clusters(settings, sources, directory.policy if guarded else None) as clusters,
        wiring.build_pipeline(settings, registry, clusters, lambda: directory.policy, directory, services) as pipeline,
    ):
        yield pipeline
