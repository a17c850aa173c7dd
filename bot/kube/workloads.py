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
from bot.core.masking import redact
from bot.core.plan import ObjectRef, Place
from bot.core.unread import report_unread
from bot.core.workload import Autoscaler, Condition, Edit, Revision, Strategy, Workload, WorkloadKind, WorkloadStatus
from bot.kube import autoscalers, revisions
from bot.kube.concurrency import fetch_permitted
from bot.kube.meta import ManagedMeta
from bot.kube.namespaces import fetch_all_namespaces
from bot.kube.owners import find_workload_owner
from bot.kube.read_client import ReadClient
from bot.kube.request import ResourceAddress
from bot.kube.selectors import Selector
from bot.kube.templates import Template
from bot.kube.watch import WatchTimeouts, watch_object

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

    def to_condition(self) -> Condition:
        return Condition(self.type, self.status, self.reason, redact(self.message), self.last_transition_time)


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

    def to_status(self, kind: WorkloadKind) -> WorkloadStatus:
        match kind:
            case WorkloadKind.DAEMON_SET:
                counters = (
                    self.desired_number_scheduled,
                    self.updated_number_scheduled,
                    self.number_ready,
                    self.number_available,
                )
            case WorkloadKind.DEPLOYMENT | WorkloadKind.STATEFUL_SET:
                counters = (self.replicas, self.updated_replicas, self.ready_replicas, self.available_replicas)
            case _:
                assert_never(kind)
        replicas, updated, ready, available = counters
        return WorkloadStatus(
            observed_generation=self.observed_generation,
            replicas=replicas,
            updated=updated,
            ready=ready,
            available=available,
            current_revision=self.current_revision,
            update_revision=self.update_revision,
            conditions=tuple(condition.to_condition() for condition in self.conditions or []),
        )


class _Workload(msgspec.Struct, gc=False):
    metadata: ManagedMeta
    spec: _Spec = msgspec.field(default_factory=_Spec)
    status: _Status = msgspec.field(default_factory=_Status)


class ClusterWorkloads:
    """`bot.core.cluster.Workloads` on a cluster."""

    def __init__(self, client: ReadClient, timeouts: WatchTimeouts) -> None:
        self._client = client
        self._timeouts = timeouts

    async def get(self, kind: WorkloadKind, namespace: str, name: str) -> Workload:
        address = ResourceAddress(kind.api_version, kind.resource, namespace)
        manifest = await self._client.read(address.build_request("get", name), dict[str, Any])
        return parse_workload(kind, self._client.cluster, manifest)

    async def list(
        self,
        namespace: str | None,
        *,
        manifest_if: Callable[[Workload], bool] | None = None,
        on_listed: Callable[[WorkloadKind], None] | None = None,
    ) -> tuple[Workload, ...]:
        async def list_kind(kind: WorkloadKind) -> tuple[Workload, ...]:
            async def list_in_namespace(scope: str) -> tuple[Workload, ...]:
                make = partial(_decode_list_item, kind, self._client.cluster, manifest_if)
                workloads = await self._client.map_items(
                    ResourceAddress(kind.api_version, kind.resource, scope), msgspec.Raw, make
                )
                if on_listed and scope == (namespace or ""):
                    on_listed(kind)
                return tuple(workloads)

            if namespace:
                return await list_in_namespace(namespace)
            return tuple(
                await fetch_all_namespaces(
                    self._client, kind.resource, list_in_namespace, lambda item: item.ref.namespace
                )
            )

        # A role may cover Deployments only: the kinds that a person may not list are not theirs to see.
        kinds = await fetch_permitted(tuple(WorkloadKind), list_kind)
        if not namespace:
            for kind in set(WorkloadKind) - {kind for kind, _ in kinds}:
                report_unread(self._client.cluster, kind.resource)
        return tuple(sorted((item for _, items in kinds for item in items), key=_get_sort_key))

    async def list_by_name(self, kind: WorkloadKind, namespace: str, name: str) -> tuple[Workload, ...]:
        query = (("fieldSelector", f"metadata.name={name}"),)
        manifests = await self._client.list_manifests(
            ResourceAddress(kind.api_version, kind.resource, namespace), query=query
        )
        return tuple(parse_workload(kind, self._client.cluster, manifest) for manifest in manifests)

    async def list_revisions(self, workload: Workload) -> tuple[Revision, ...]:
        return await revisions.list_revisions(self._client, workload)

    async def find_autoscaler(self, workload: Workload) -> Autoscaler | None:
        return await autoscalers.find_autoscaler(self._client, workload)

    async def watch(self, ref: ObjectRef) -> AsyncIterator[Workload | Gone]:
        kind = next(kind for kind in WorkloadKind if kind.resource == ref.resource)
        uid = ""
        async with aclosing(
            watch_object(self._client, ResourceAddress.from_ref(ref), ref.name, self._timeouts)
        ) as stream:
            async for manifest in stream:
                if manifest is None:
                    yield Gone()
                    return
                current = parse_workload(kind, self._client.cluster, manifest)
                if uid and current.uid != uid:
                    yield Gone()
                    return
                uid = current.uid
                yield current


def _get_sort_key(workload: Workload) -> tuple[str, str, str]:
    return workload.ref.namespace, workload.name, workload.kind.kind


def parse_workload(kind: WorkloadKind, cluster: str, manifest: Mapping[str, JsonValue]) -> Workload:
    """A workload from the object as the server sent it. Raises Unavailable where it is not one."""
    try:
        decoded = msgspec.convert(manifest, _Workload)
    except msgspec.ValidationError as error:
        raise _build_unreadable_error(kind, cluster) from error
    return _build_workload(kind, cluster, decoded, manifest)


def _decode_list_item(
    kind: WorkloadKind, cluster: str, manifest_if: Callable[[Workload], bool] | None, raw: msgspec.Raw
) -> Workload:
    """Decode one item of a list. Its manifest costs several times as much as all its other fields."""
    try:
        if manifest_if is None:
            return parse_workload(kind, cluster, msgspec.json.decode(raw))
        decode = _decode_without_manifest if len(raw) <= _LARGEST_CACHED else _decode_without_manifest.__wrapped__
        workload = decode(kind, cluster, bytes(raw))
        return replace(workload, manifest=msgspec.json.decode(raw)) if manifest_if(workload) else workload
    except (msgspec.DecodeError, UnicodeDecodeError):
        raise _build_unreadable_error(kind, cluster) from None  # the decoder's message may quote the body


@lru_cache(maxsize=512)
def _decode_without_manifest(kind: WorkloadKind, cluster: str, body: bytes) -> Workload:
    """Decode a workload. Most commands list the same unchanged ones.

    The cache key is the text that the cluster has just sent to this person, so no result is stale or another person's.
    """
    return _build_workload(kind, cluster, msgspec.json.decode(body, type=_Workload), {})


def _build_unreadable_error(kind: WorkloadKind, cluster: str) -> Unavailable:
    return Unavailable(f"{cluster} sent a {kind.kind} that cannot be read.")


def _build_workload(
    kind: WorkloadKind, cluster: str, decoded: _Workload, manifest: Mapping[str, JsonValue]
) -> Workload:
    meta, spec = decoded.metadata, decoded.spec
    status = decoded.status.to_status(kind)
    labels, annotations, managers = meta.labels or {}, meta.annotations or {}, meta.managed_fields or []
    strategy = (spec.strategy if kind.has_replica_sets else spec.update_strategy) or _Strategy()
    rolling = strategy.rolling_update
    desired = 1 if spec.replicas is None else spec.replicas  # the API's own default
    return Workload(
        kind=kind,
        ref=kind.ref(Place(cluster, meta.namespace), meta.name),
        uid=meta.uid,
        generation=meta.generation,
        created=meta.created,
        labels=labels,
        annotations=annotations,
        selector=spec.selector.text,
        replicas=status.replicas if kind.per_node else desired,
        containers=spec.template.containers,
        strategy=Strategy(strategy.type, (rolling.partition or 0) if rolling else 0, rolling is not None),
        status=status,
        paused=spec.paused,
        owner=find_workload_owner(kind, meta),
        edits=tuple(
            Edit(entry.manager, entry.operation, entry.time)
            for entry in sorted(managers, key=lambda entry: entry.time.timestamp() if entry.time else 0.0)
            if entry.subresource != "status"  # a controller's report, not an edit
        ),
        manifest=manifest,
        progress_deadline=spec.progress_deadline_seconds,
        default_container=spec.template.default_container,
    )
