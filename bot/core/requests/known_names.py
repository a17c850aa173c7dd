"""The names of clusters, namespaces and apps that a person may say, read as that person."""

import asyncio
from collections.abc import Collection
from typing import Final

from bot.core.apps import app_names
from bot.core.fan_out import ask_all
from bot.core.parsing.free_text.word_classifier import KnownNames
from bot.core.policy.engine import Policy
from bot.core.policy.rules import Environment
from bot.core.requests.scope import RequestScope
from bot.core.workload import Workload

_ALIASES: Final = {
    Environment.PRODUCTION: ("production", "prod", "live"),
    Environment.STAGING: ("staging", "stage", "stg"),
    Environment.DEVELOPMENT: ("development", "dev"),
}
"""How people call an environment. The name of a cluster goes before them."""


async def known_names(scope: RequestScope, within: float) -> KnownNames:
    """Read the names within reach; a cluster that does not answer in so many seconds is left out."""

    async def look(cluster: str) -> tuple[Collection[str], Collection[Workload]]:
        reader = await scope.reader(cluster)
        async with asyncio.timeout(within):
            return await asyncio.gather(reader.namespaces(), reader.workloads.list(None, manifest_if=lambda _: False))

    found, _ = await ask_all(scope.seen, look)
    workloads = [workload for _, listed in found.values() for workload in listed]
    home = scope.default
    return KnownNames(
        clusters=cluster_names(scope.policy, scope.seen),
        namespaces=frozenset(namespace for namespaces, _ in found.values() for namespace in namespaces),
        apps=frozenset(name for workload in workloads for name in app_names(workload)),
        here=tuple(sorted({app_names(workload)[0] for workload in workloads if workload.place == home})),
    )


def cluster_names(policy: Policy, seen: Collection[str]) -> dict[str, tuple[str, ...]]:
    """Clusters by their names in small letters, and by the environments that they are for."""
    by_alias = {
        alias: clusters
        for environment, aliases in _ALIASES.items()
        if (clusters := tuple(cluster for cluster in seen if policy.environment(cluster) is environment))
        for alias in aliases
    }
    return by_alias | {cluster.lower(): (cluster,) for cluster in seen}
