"""Find what a name means where it is no Deployment, StatefulSet or DaemonSet: the owner of other pods."""

import asyncio
from collections.abc import Mapping, Sequence
from typing import Final

from bot.core.args import AppRef
from bot.core.cluster import Reader, ServedKind
from bot.core.errors import SteersmanError
from bot.core.health.app_subjects import match_owners
from bot.core.health.owner_reading import read_owners
from bot.core.health.problem import Subject
from bot.core.health.snapshots.cluster import ClusterIndex, ClusterSnapshot
from bot.core.health.snapshots.jobs import parse_cron_job_snapshot, parse_job_snapshot
from bot.core.health.snapshots.objects import LONG_AGO
from bot.core.health.snapshots.workloads import build_workload_snapshot
from bot.core.objects.lookup import PermittedReads
from bot.core.plan import Place
from bot.core.pod import PodOwner
from bot.core.unread import collect_unread
from bot.core.workload import WORKLOAD_KINDS, Workload

_JOBS: Final = ServedKind("batch/v1", "Job", "jobs", "job", (), True, ("list",))
_CRON_JOBS: Final = ServedKind("batch/v1", "CronJob", "cronjobs", "cronjob", (), True, ("list",))
_SHORT_LIVED_KINDS: Final = frozenset({"Pod", "ReplicaSet", "Job"})


async def find_pod_owners(
    reader: Reader, namespace: str | None, app: AppRef, workloads: Sequence[Workload]
) -> Mapping[Place, tuple[PodOwner, ...]]:
    """Return the owners that a name means, by place, as far as they may be read. `workloads` are those of the place."""
    reads = PermittedReads()
    pods, jobs, cron_jobs = await asyncio.gather(
        reads.get(reader.pods.list_compact(namespace), ()),
        reads.get(reader.objects.map_objects(_JOBS, namespace, parse_job_snapshot), ()),
        reads.get(reader.objects.map_objects(_CRON_JOBS, namespace, parse_cron_job_snapshot), ()),
    )
    snapshot = ClusterSnapshot(
        cluster=reader.cluster,
        pods=pods,
        workloads=[build_workload_snapshot(workload) for workload in workloads if workload.owner],
        owners=await read_owners(reader, namespace, pods, jobs, [namespace] if namespace else ()),
        jobs=jobs,
        cron_jobs=cron_jobs,
    )
    index = ClusterIndex(snapshot, LONG_AGO)  # names do not depend on the time
    found: dict[Place, tuple[PodOwner, ...]] = {}
    for subject in match_owners(index, app):
        if subject.kind in WORKLOAD_KINDS and index.find_workload(subject) is None:
            continue  # it may not be listed, which the resolver explains
        found[subject.place] = (*found.get(subject.place, ()), _build_pod_owner(index, subject))
    return found


async def list_other_owners(reader: Reader, namespace: str) -> Sequence[PodOwner]:
    """Return the custom objects and ReplicaSets that keep pods running in a namespace, as far as they may be read."""
    with collect_unread():
        try:
            pods = [
                pod
                for pod in await reader.pods.list_compact(namespace)
                if pod.app_kind
                and pod.app_kind not in WORKLOAD_KINDS
                and not (pod.is_run or pod.has_ended or pod.deleting)
            ]
            owners = await read_owners(reader, namespace, pods, ()) if pods else ()
        except SteersmanError:
            return ()
    index = ClusterIndex(ClusterSnapshot(cluster=reader.cluster, pods=pods, owners=owners), LONG_AGO)
    return [_build_pod_owner(index, subject) for subject in sorted(set(map(index.get_owner, pods)))]


def _build_pod_owner(index: ClusterIndex, subject: Subject) -> PodOwner:
    pods = index.list_pods(subject)
    lower = {owner for pod in pods for owner in index.list_lineage(pod)[:-1] if owner.kind not in _SHORT_LIVED_KINDS}
    return PodOwner(subject.label, tuple(pods), tuple(sorted(owner.label for owner in lower)))
