"""Which objects an app consists of, for its events: workloads, autoscalers, newest revisions, pods.

`kubectl describe` shows only the object's own events, but the useful ones are usually on its pods.
"""

import asyncio
from collections.abc import Iterable
from dataclasses import replace

from bot.core.cluster import Reader
from bot.core.fan_out import gather_both
from bot.core.masking import collect_secrets, remove_secrets
from bot.core.objects.lookup import PermittedReads
from bot.core.pod import Event
from bot.core.workload import Workload


async def list_workload_events(
    reader: Reader, namespace: str, workloads: Iterable[Workload], reads: PermittedReads, *, warnings: bool = False
) -> tuple[Event, ...]:
    """The events of these workloads and of what belongs to them, newest last, without the values of their secrets.

    What belongs to them is found by `reads`. `warnings`: only those. Raises Forbidden where no events may be read.
    """
    workload_list = list(workloads)
    if not workload_list:
        return ()
    related: set[tuple[str, str]] = set()

    async def collect_subjects() -> None:
        related.update(
            *await asyncio.gather(*(list_event_subjects(reader, workload, reads) for workload in workload_list))
        )

    def is_unrelated(subject: tuple[str, str]) -> bool:
        return bool(related) and subject not in related

    # Both at once. Events that arrive before their subjects are known are filtered afterwards.
    _, events = await gather_both(
        collect_subjects(), reader.events.list(namespace, warnings=warnings, skip=is_unrelated)
    )
    secrets = collect_secrets(*(workload.manifest for workload in workload_list))
    return tuple(
        replace(event, message=remove_secrets(event.message, secrets))
        for event in events
        if (event.kind, event.name) in related
    )


async def list_event_subjects(reader: Reader, workload: Workload, reads: PermittedReads) -> tuple[tuple[str, str], ...]:
    """(kind, name) pairs of one workload: itself, its autoscaler, its newest revision, its pods."""
    revisions, pods, scaler = await asyncio.gather(
        reads.get(reader.workloads.list_revisions(workload), ()),
        reads.get(reader.pods.list(workload.place.namespace, workload.selector), ()),
        reads.get(reader.workloads.find_autoscaler(workload), None),
    )
    return (
        (workload.kind.kind, workload.name),
        *((("HorizontalPodAutoscaler", scaler.name),) if scaler else ()),
        *((("ReplicaSet", revisions[-1].name),) if revisions and workload.kind.has_replica_sets else ()),
        *(("Pod", pod.name) for pod in pods),
    )
