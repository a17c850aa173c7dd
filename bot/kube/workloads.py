"""Deployments, StatefulSets and DaemonSets: read, listed, and watched."""

from collections.abc import AsyncIterator, Callable, Mapping
from contextlib import aclosing
from dataclasses import replace
from datetime import datetime
from functools import lru_cache, partial
from typing import Any, Final, assert_never

import msgspec

from bot.core.cluster import Gone
from bot.core.errors import Unavailable
from bot.core.json_values import JsonValue
from bot.core.masking import hidden
from bot.core.plan import ObjectRef, Place
from bot.core.unread import report_unread
from bot.core.workload import Autoscaler, Condition, Edit, Kind, Revision, Status, Strategy, Workload
from bot.kube import autoscalers, revisions
from bot.kube.fanout import ask_permitted
from bot.kube.meta import ManagedMeta
from bot.kube.namespaces import everywhere
from bot.kube.owners import owner
from bot.kube.read_client import ReadClient
from bot.kube.request import Address
from bot.kube.selectors import Selector
from bot.kube.templates import Template
from bot.kube.watch import Pace, versions

_LARGEST_CACHED: Final = 16 * 1024  # bytes; a usual workload has 6,000


class _RollingUpdate(msgspec.Struct, gc=False):
    partition: int | None = None


class _Strategy(msgspec.Struct, rename="camel", gc=False):
    type: str = "RollingUpdate"
    rolling_update: _RollingUpdate | None = None


class _Spec(msgspec.Struct, rename="camel", gc=False):
    """`strategy` is a Deployment's, `update_strategy` that of the other two."""

    replicas: int | None = None
    selector: Selector = msgspec.field(default_factory=Selector)
    template: Template = msgspec.field(default_factory=Template)
    strategy: _Strategy | None = None
    update_strategy: _Strategy | None = None
    paused: bool = False
    progress_deadline_seconds: int | None = None


class _Condition(msgspec.Struct, rename="camel", gc=False):
    type: str = ""
    status: str = ""
    reason: str = ""
    message: str = ""
    last_transition_time: datetime | None = None

    def value(self) -> Condition:
        return Condition(self.type, self.status, self.reason, hidden(self.message), self.last_transition_time)


class _Status(msgspec.Struct, rename="camel", gc=False):
    """The counters of all three kinds: a DaemonSet has its own words for them."""

    observed_generation: int = 0
    replicas: int = 0
    updated_replicas: int = 0
    ready_replicas: int = 0
    available_replicas: int = 0
    current_revision: str = ""
    update_revision: str = ""
    desired_number_scheduled: int = 0
    updated_number_scheduled: int = 0
    number_available: int = 0
    number_ready: int = 0
    conditions: list[_Condition] | None = None

    def value(self, kind: Kind) -> Status:
        match kind:
            case Kind.DAEMON_SET:
                counters = (
                    self.desired_number_scheduled,
                    self.updated_number_scheduled,
                    self.number_ready,
                    self.number_available,
                )
            case Kind.DEPLOYMENT | Kind.STATEFUL_SET:
                counters = (self.replicas, self.updated_replicas, self.ready_replicas, self.available_replicas)
            case _:
                assert_never(kind)
        replicas, updated, ready, available = counters
        return Status(
            observed_generation=self.observed_generation,
            replicas=replicas,
            updated=updated,
            ready=ready,
            available=available,
            current_revision=self.current_revision,
            update_revision=self.update_revision,
            conditions=tuple(condition.value() for condition in self.conditions or []),
        )


class _Workload(msgspec.Struct, gc=False):
    metadata: ManagedMeta
    spec: _Spec = msgspec.field(default_factory=_Spec)
    status: _Status = msgspec.field(default_factory=_Status)


class ClusterWorkloads:
    """`bot.core.cluster.Workloads` on a cluster."""

    def __init__(self, caller: ReadClient, pace: Pace) -> None:
        self._caller = caller
        self._pace = pace

    async def get(self, kind: Kind, namespace: str, name: str) -> Workload:
        address = Address(kind.api_version, kind.resource, namespace)
        manifest = await self._caller.read(address.request("get", name), dict[str, Any])
        return workload(kind, self._caller.cluster, manifest)

    async def list(
        self,
        namespace: str | None,
        *,
        manifest_if: Callable[[Workload], bool] | None = None,
        on_listed: Callable[[Kind], None] | None = None,
    ) -> tuple[Workload, ...]:
        async def of_kind(kind: Kind) -> tuple[Workload, ...]:
            async def inside(where: str) -> tuple[Workload, ...]:
                make = partial(_listed, kind, self._caller.cluster, manifest_if)
                found = await self._caller.made(Address(kind.api_version, kind.resource, where), msgspec.Raw, make)
                if on_listed and where == (namespace or ""):
                    on_listed(kind)
                return tuple(found)

            if namespace:
                return await inside(namespace)
            return tuple(await everywhere(self._caller, kind.resource, inside, lambda item: item.ref.namespace))

        # A role may cover Deployments only: the kinds that a person may not list are not theirs to see.
        kinds = await ask_permitted(tuple(Kind), of_kind)
        if not namespace:
            for kind in set(Kind) - {kind for kind, _ in kinds}:
                report_unread(self._caller.cluster, kind.resource)
        return tuple(sorted((item for _, items in kinds for item in items), key=_by_name))

    async def named(self, kind: Kind, namespace: str, name: str) -> tuple[Workload, ...]:
        query = (("fieldSelector", f"metadata.name={name}"),)
        found = await self._caller.objects(Address(kind.api_version, kind.resource, namespace), query=query)
        return tuple(workload(kind, self._caller.cluster, manifest) for manifest in found)

    async def revisions(self, workload: Workload) -> tuple[Revision, ...]:
        return await revisions.read(self._caller, workload)

    async def autoscaler(self, workload: Workload) -> Autoscaler | None:
        return await autoscalers.read(self._caller, workload)

    async def watch(self, ref: ObjectRef) -> AsyncIterator[Workload | Gone]:
        kind = next(kind for kind in Kind if kind.resource == ref.resource)
        uid = ""
        async with aclosing(versions(self._caller, Address.of(ref), ref.name, self._pace)) as stream:
            async for manifest in stream:
                if manifest is None:
                    yield Gone()
                    return
                seen = workload(kind, self._caller.cluster, manifest)
                if uid and seen.uid != uid:
                    yield Gone()
                    return
                uid = seen.uid
                yield seen


def _by_name(workload: Workload) -> tuple[str, str, str]:
    return workload.ref.namespace, workload.name, workload.kind.kind


def workload(kind: Kind, cluster: str, manifest: Mapping[str, JsonValue]) -> Workload:
    """A workload from the object as the server sent it. Raises Unavailable where it is not one."""
    try:
        read = msgspec.convert(manifest, _Workload)
    except msgspec.ValidationError as error:
        raise _unreadable(kind, cluster) from error
    return _value(kind, cluster, read, manifest)


def _listed(kind: Kind, cluster: str, manifest_if: Callable[[Workload], bool] | None, raw: msgspec.Raw) -> Workload:
    """Decode one item of a list. Its manifest costs several times as much as all its other fields."""
    try:
        if manifest_if is None:
            return workload(kind, cluster, msgspec.json.decode(raw))
        decode = _without_manifest if len(raw) <= _LARGEST_CACHED else _without_manifest.__wrapped__
        found = decode(kind, cluster, bytes(raw))
        return replace(found, manifest=msgspec.json.decode(raw)) if manifest_if(found) else found
    except (msgspec.DecodeError, UnicodeDecodeError):
        raise _unreadable(kind, cluster) from None  # the decoder's message may quote the body


@lru_cache(maxsize=512)
def _without_manifest(kind: Kind, cluster: str, body: bytes) -> Workload:
    """Decode a workload. Most commands list the same unchanged ones.

    The cache key is the text that the cluster has just sent to this person, so no result is stale or another person's.
    """
    return _value(kind, cluster, msgspec.json.decode(body, type=_Workload), {})


def _unreadable(kind: Kind, cluster: str) -> Unavailable:
    return Unavailable(f"{cluster} sent a {kind.kind} that cannot be read.")


def _value(kind: Kind, cluster: str, read: _Workload, manifest: Mapping[str, JsonValue]) -> Workload:
    meta, spec = read.metadata, read.spec
    status = read.status.value(kind)
    labels, annotations, managers = meta.labels or {}, meta.annotations or {}, meta.managed_fields or []
    strategy = (spec.strategy if kind.has_replica_sets else spec.update_strategy) or _Strategy()
    rolling = strategy.rolling_update
    wanted = 1 if spec.replicas is None else spec.replicas  # the API's own default
    return Workload(
        kind=kind,
        ref=kind.ref(Place(cluster, meta.namespace), meta.name),
        uid=meta.uid,
        generation=meta.generation,
        created=meta.created,
        labels=labels,
        annotations=annotations,
        selector=spec.selector.text,
        replicas=status.replicas if kind.per_node else wanted,
        containers=spec.template.containers,
        strategy=Strategy(strategy.type, (rolling.partition or 0) if rolling else 0, rolling is not None),
        status=status,
        paused=spec.paused,
        owner=owner(kind, meta),
        edits=tuple(
            Edit(entry.manager, entry.operation, entry.time)
            for entry in sorted(managers, key=lambda entry: entry.time.timestamp() if entry.time else 0.0)
            if entry.subresource != "status"  # a controller's report, not an edit
        ),
        manifest=manifest,
        progress_deadline=spec.progress_deadline_seconds,
        default_container=spec.template.default_container,
    )
