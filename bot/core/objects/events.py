"""Which objects an app consists of, for its events: workloads, autoscalers, newest revisions, pods.

`kubectl describe` shows only the object's own events, but the useful ones are usually on its pods.
"""

import asyncio
from collections.abc import Iterable
from dataclasses import replace

from bot.core.cluster import Reader
from bot.core.fan_out import both
from bot.core.masking import secrets_in, without
from bot.core.objects.lookup import PermittedReads
from bot.core.pod import Event
from bot.core.workload import Workload


async def events_of(
    reader: Reader, namespace: str, workloads: Iterable[Workload], reads: PermittedReads, *, warnings: bool = False
) -> tuple[Event, ...]:
    """The events of these workloads and of what belongs to them, newest last, without the values of their secrets.

    What belongs to them is found by `reads`. `warnings`: only those. Raises Forbidden where no events may be read.
    """
    known = list(workloads)
    if not known:
        return ()
    about: set[tuple[str, str]] = set()

    async def find() -> None:
        about.update(*await asyncio.gather(*(subjects(reader, workload, reads) for workload in known)))

    def unrelated(subject: tuple[str, str]) -> bool:
        return bool(about) and subject not in about

    # Both at once. Events that arrive before their subjects are known are filtered afterwards.
    _, events = await both(find(), reader.events.list(namespace, warnings=warnings, skip=unrelated))
    secrets = secrets_in(*(workload.manifest for workload in known))
    return tuple(replace(one, message=without(one.message, secrets)) for one in events if (one.kind, one.name) in about)


async def subjects(reader: Reader, workload: Workload, reads: PermittedReads) -> tuple[tuple[str, str], ...]:
    """(kind, name) pairs of one workload: itself, its autoscaler, its newest revision, its pods."""
    revisions, pods, scaler = await asyncio.gather(
        reads.get(reader.workloads.revisions(workload), ()),
        reads.get(reader.pods.list(workload.place.namespace, workload.selector), ()),
        reads.get(reader.workloads.autoscaler(workload), None),
    )
    return (
        (workload.kind.kind, workload.name),
        *((("HorizontalPodAutoscaler", scaler.name),) if scaler else ()),
        *((("ReplicaSet", revisions[-1].name),) if revisions and workload.kind.has_replica_sets else ()),
        *(("Pod", pod.name) for pod in pods),
    )
