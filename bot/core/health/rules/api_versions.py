"""Objects whose manifests still name an early API version of a kind that has a stable one."""

from collections.abc import Iterator

from bot.core.health.problem import Problem, Rule, Severity
from bot.core.health.snapshots.cluster import ClusterIndex


def find_deprecated_apis(index: ClusterIndex) -> Iterator[Problem]:
    """Yield the objects that were last written with a deprecated API version."""
    for item in (*index.cron_jobs, *index.autoscalers, *index.budgets, *index.ingresses, *index.certificates):
        if item.deprecated_api:
            writer, version = item.deprecated_api
            yield Problem(
                rule=Rule.DEPRECATED_API,
                severity=Severity.INFO,
                subject=index.get_subject(item),
                title=f"written with the deprecated API {version}",
                sentence=f"{writer} last wrote it as {version}. That fails on a cluster without this API version.",
                command=f"show {index.get_subject(item).label}",
                since=None,
            )
