"""Present a real cluster as a store for the embedded controllers: it mirrors objects and forwards writes.

So the very kubelets, volumes and load balancers of the embedded cluster also serve the real control plane, which has
none of its own, and one table of image tags (`bot.demo.controllers.behaviour`) drives the pods of both.
"""

from __future__ import annotations

import asyncio
import logging
from collections import defaultdict
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from typing import Final

import aiohttp
from rigs.controlplane.api import MERGE, ApiRefusal, Json, RealApiClient, build_path

from bot.demo.kinds import BY_RESOURCE
from bot.demo.objects import get_name, get_namespace
from bot.demo.store import ObjectStore

log = logging.getLogger(__name__)

MIRRORED_RESOURCES: Final = (
    "namespaces",
    "nodes",
    "configmaps",
    "secrets",
    "services",
    "persistentvolumeclaims",
    "persistentvolumes",
    "storageclasses.storage.k8s.io",
    "pods",
)

# Only looked at: a claim that says it is bound before the binder has seen its volume is lost for good. The binder binds
# it by itself as soon as there is a volume for it.
_LEFT_TO_OTHERS: Final = frozenset({"persistentvolumeclaims"})

UNSCHEDULED: Final = "nobody"
"""A pod that asks for this scheduler runs without a node: thousands start at once, and a delete is immediate."""

_MAX_IN_FLIGHT = 20  # requests in flight; one at a time makes about 75 pods a second ready
_PAUSE = 0.1  # before a server that does not answer is tried again
_EXPECTED = frozenset({403, 404, 409})  # it is gone, recreated, or its namespace ends: nothing is left to be done

_Key = tuple[str, str, str]  # resource, namespace, name


@dataclass(frozen=True, slots=True)
class _Write:
    method: str
    path: str
    body: Json
    media: str = "application/json"


class Mirror(ObjectStore):
    """Follows `MIRRORED_RESOURCES`; what is written here shows here at once and is sent in order, object by object."""

    def __init__(self, api: RealApiClient, clock: Callable[[], datetime], new_uid: Callable[[], str]) -> None:
        super().__init__(clock, new_uid)
        self._api = api
        self._unsent: defaultdict[_Key, list[_Write]] = defaultdict(list)
        self._senders: dict[_Key, asyncio.Task[None]] = {}
        self._semaphore = asyncio.Semaphore(_MAX_IN_FLIGHT)
        self._synced = {resource: asyncio.Event() for resource in MIRRORED_RESOURCES}

    async def run(self) -> None:
        """Follow the cluster until cancelled."""
        try:
            async with asyncio.TaskGroup() as group:
                for resource in MIRRORED_RESOURCES:
                    group.create_task(self._follow(resource))
        finally:
            senders = tuple(self._senders.values())
            for sender in senders:
                sender.cancel()
            await asyncio.gather(*senders, return_exceptions=True)

    async def wait_until_synced(self) -> None:
        """Wait until everything that is on the cluster has been seen."""
        for synced in self._synced.values():
            await synced.wait()

    # -- following -----------------------------------------------------------------------------------------------------

    async def _follow(self, resource: str) -> None:
        while True:
            try:
                await self._follow_once(resource)
            except (aiohttp.ClientError, TimeoutError, ApiRefusal, ValueError) as error:
                log.debug("the watch of %s begins anew: %s", resource, error)
            await asyncio.sleep(_PAUSE)

    async def _follow_once(self, resource: str) -> None:
        kind = BY_RESOURCE[resource]
        missing = {(get_namespace(obj), get_name(obj)) for obj in self.list(resource)}
        async for change, obj in self._api.watch(resource):
            if change == "BOOKMARK":
                for key in missing:
                    if (deleted_object := self.find(resource, *key)) is not None:
                        self._remove(resource, deleted_object)
                missing.clear()
                self._synced[resource].set()
                continue
            obj = {"apiVersion": kind.api_version, "kind": kind.kind, **obj}
            if resource == "pods" and obj["spec"].get("schedulerName") == UNSCHEDULED:
                obj["spec"].setdefault("nodeName", UNSCHEDULED)
            key = get_namespace(obj), get_name(obj)
            missing.discard(key)
            stored = self.find(resource, *key)
            if change == "DELETED":
                if stored is not None:
                    self._remove(resource, obj)
            else:
                self._put("ADDED" if stored is None else "MODIFIED", resource, obj, stored)

    # -- writing -------------------------------------------------------------------------------------------------------

    def create(self, resource: str, obj: Json, *, dry_run: bool = False) -> Json:
        created = super().create(resource, obj, dry_run=dry_run)
        self._send(resource, created, _Write("POST", build_path(resource, get_namespace(obj)), obj))
        return created

    def update(self, resource: str, obj: Json, *, subresource: str = "", dry_run: bool = False) -> Json:
        old = self.get(resource, get_namespace(obj), get_name(obj))
        new = super().update(resource, obj, subresource=subresource, dry_run=dry_run)
        if new is old or resource in _LEFT_TO_OTHERS:
            return new
        changed = (
            {"status": new["status"]}
            if subresource
            else make_merge_patch(_select_writable_fields(old), _select_writable_fields(new))
        )
        # The uid keeps a late word from reaching a successor of the same name; events are ours, made without one.
        owned = (
            {} if resource == "events" else {"metadata": {**changed.get("metadata", {}), "uid": old["metadata"]["uid"]}}
        )
        place = f"{self._build_path(resource, new)}/{subresource}".rstrip("/")
        self._send(resource, new, _Write("PATCH", place, {**changed, **owned}, MERGE))
        return new

    def delete(
        self,
        resource: str,
        namespace: str,
        name: str,
        *,
        uid: str | None = None,
        rv: str | None = None,
        grace: int | None = None,
        dry_run: bool = False,
    ) -> Json:
        last = super().delete(resource, namespace, name, uid=uid, rv=rv, grace=grace, dry_run=dry_run)
        options: Json = {"preconditions": {"uid": last["metadata"]["uid"]}}
        if grace is not None:
            options["gracePeriodSeconds"] = grace
        self._send(resource, last, _Write("DELETE", self._build_path(resource, last), options))
        return last

    @staticmethod
    def _build_path(resource: str, obj: Json) -> str:
        return f"{build_path(resource, get_namespace(obj))}/{get_name(obj)}"

    def _send(self, resource: str, obj: Json, write: _Write) -> None:
        key = (resource, get_namespace(obj), get_name(obj))
        unsent = self._unsent[key]
        if unsent and write.path.endswith("/status") and unsent[-1].path == write.path:
            unsent[-1] = write  # only the newest status matters
        else:
            unsent.append(write)
        if key not in self._senders:
            self._senders[key] = asyncio.create_task(self._deliver(key))

    async def _deliver(self, key: _Key) -> None:
        while unsent := self._unsent[key]:
            async with self._semaphore:
                write = unsent.pop(0)
                await self._deliver_one(write)
        del self._unsent[key], self._senders[key]

    async def _deliver_one(self, write: _Write) -> None:
        while True:
            try:
                await self._api.ask(write.method, write.path, write.body, media=write.media)
            except ApiRefusal as refusal:
                if refusal.code not in _EXPECTED:
                    log.warning("%s %s: %s", write.method, write.path, refusal)
                if refusal.code < 500:
                    return
            except (aiohttp.ClientError, TimeoutError) as error:
                log.debug("%s %s is tried again: %s", write.method, write.path, error)
            else:
                return
            await asyncio.sleep(_PAUSE)


def make_merge_patch(old: Json, new: Json) -> Json:
    """The JSON merge patch (RFC 7386) that makes `new` of `old`."""
    patch: Json = dict.fromkeys(old.keys() - new.keys())
    for key, value in new.items():
        before = old.get(key)
        if isinstance(value, dict) and isinstance(before, dict):
            if inner := make_merge_patch(before, value):
                patch[key] = inner
        elif key not in old or value != before:
            patch[key] = value
    return patch


def _select_writable_fields(obj: Json) -> Json:
    """What of an object its writer decides."""
    meta = {key: obj["metadata"].get(key) or {} for key in ("labels", "annotations")}
    return {**{key: value for key, value in obj.items() if key != "status"}, "metadata": meta}
