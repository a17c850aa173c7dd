"""APIs that pods serve for the cluster, such as its metrics, and that do not answer."""

from collections.abc import Iterator
from datetime import timedelta
from typing import Final

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.snapshots.cluster import ClusterIndex

_PENDING_FOR: Final = timedelta(minutes=5)


def find_unavailable_apis(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the aggregated APIs that the API server cannot reach."""
    for api in index.api_services:
        if api.unavailable is None:
            continue
        reason = api.unavailable.message.rstrip(".") or api.unavailable.reason
        yield Problem(
            rule=Rule.API_UNAVAILABLE,
            severity=Severity.WARNING,
            subject=index.get_subject(api),
            title="API is not available",
            sentence=f"The API {api.name} is not available: {reason}.",
            command=f"show apiservice/{api.name}",
            since=api.unavailable.since,
            pending_for=_PENDING_FOR,
            values=(("reason", api.unavailable.reason), *((("service", api.service),) if api.service else ())),
        )
