"""What samples would have said of the demo's clusters in the last two days: all was well, but for one night."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator
from datetime import datetime, timedelta

from bot.core.samples import HOUR, SAMPLE_INTERVAL, Counts, SampledHour, SampledProblem, floor_to_hour
from bot.demo.clusters import DemoClusters
from bot.demo.objects import get_namespace
from bot.demo.store import ObjectStore

_HOURS = 48
_SAMPLES_PER_HOUR = HOUR // SAMPLE_INTERVAL
_OUTAGE_TARGET = ("dev", "shop", "deploy/search")
_OUTAGE_SAMPLES = 7  # samples: a good half an hour
_OUTAGE_AGE = timedelta(hours=7)  # before now


def generate_sample_history(world: DemoClusters, now: datetime) -> Iterator[SampledHour]:
    """Yield the hours of both clusters, in one of which an app of dev was not ready for a while."""
    for name, cluster in world.clusters.items():
        replicas = _count_replicas(cluster.store)
        for ago in range(_HOURS, 0, -1):
            hour = floor_to_hour(now) - ago * HOUR
            counts = {
                namespace: Counts(count * _SAMPLES_PER_HOUR, count * _SAMPLES_PER_HOUR)
                for namespace, count in replicas.items()
            }
            healthy_hour = SampledHour(name, hour, hour + HOUR - SAMPLE_INTERVAL, _SAMPLES_PER_HOUR, counts)
            yield _add_outage(healthy_hour) if (name, ago * HOUR) == (_OUTAGE_TARGET[0], _OUTAGE_AGE) else healthy_hour


def _count_replicas(store: ObjectStore) -> dict[str, int]:
    by_namespace: defaultdict[str, int] = defaultdict(int)
    for resource in ("deployments.apps", "statefulsets.apps"):
        for workload in store.list(resource):
            by_namespace[get_namespace(workload)] += workload["spec"].get("replicas", 1)
    return by_namespace


def _add_outage(hour: SampledHour) -> SampledHour:
    _, namespace, label = _OUTAGE_TARGET
    begin = hour.hour + 2 * SAMPLE_INTERVAL
    end = begin + (_OUTAGE_SAMPLES - 1) * SAMPLE_INTERVAL
    problem = SampledProblem(namespace, label, "not-ready", "no pod is ready", 3, begin, end, _OUTAGE_SAMPLES)
    counts = hour.namespaces[namespace]
    missed = Counts(counts.desired, counts.ready - 2 * _OUTAGE_SAMPLES)
    lost = {f"{namespace}/{label}": Counts(2 * _SAMPLES_PER_HOUR, 2 * (_SAMPLES_PER_HOUR - _OUTAGE_SAMPLES))}
    return SampledHour(
        hour.cluster, hour.hour, hour.at, hour.samples, {**hour.namespaces, namespace: missed}, lost, (problem,)
    )
