"""The names of clusters, namespaces and apps that a person may say, read as that person."""

import asyncio
from collections.abc import Collection
from typing import Final

from bot.core.apps import list_app_aliases
from bot.core.fan_out import query_clusters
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


async def fetch_known_names(scope: RequestScope, time_limit: float) -> KnownNames:
    """Read the names within reach; a cluster that does not answer in so many seconds is left out."""

    async def read_names(cluster: str) -> tuple[Collection[str], Collection[Workload]]:
        reader = await scope.get_reader(cluster)
        async with asyncio.timeout(time_limit):
            return await asyncio.gather(
                reader.list_namespaces(), reader.workloads.list(None, manifest_if=lambda _: False)
            )

    names_by_cluster, _ = await query_clusters(scope.visible_clusters, read_names)
    workloads = [workload for _, cluster_workloads in names_by_cluster.values() for workload in cluster_workloads]
    default_place = scope.default_place
    return KnownNames(
        clusters=map_cluster_aliases(scope.policy, scope.visible_clusters),
        namespaces=frozenset(namespace for namespaces, _ in names_by_cluster.values() for namespace in namespaces),
        apps=frozenset(name for workload in workloads for name in list_app_aliases(workload)),
        channel_apps=tuple(
            sorted({list_app_aliases(workload)[0] for workload in workloads if workload.place == default_place})
        ),
    )


def map_cluster_aliases(policy: Policy, visible_clusters: Collection[str]) -> dict[str, tuple[str, ...]]:
    """Clusters by their names in small letters, and by the environments that they are for."""
    by_alias = {
        alias: clusters
        for environment, aliases in _ALIASES.items()
        if (
            clusters := tuple(cluster for cluster in visible_clusters if policy.get_environment(cluster) is environment)
        )
        for alias in aliases
    }
    return by_alias | {cluster.lower(): (cluster,) for cluster in visible_clusters}
