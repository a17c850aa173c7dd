"""Writes, for the executor alone: one request each, stamped, locked, and never repeated here."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, Final, assert_never

import msgspec

from bot.core.cluster import WriteIds, WriteResult
from bot.core.errors import Invalid, Stale, SteersmanError
from bot.core.json_values import Json, JsonValue, get_path
from bot.core.objects.diff import ACTION_ANNOTATION
from bot.core.people import Identity
from bot.core.plan import ClusterWrite, ObjectRef, PatchType, Unchanged, Verb
from bot.kube import errors
from bot.kube.request import KubeRequest, ResourceAddress
from bot.kube.secret_metadata import metadata_only, with_keys
from bot.kube.transport import Transport

_ANNOTATIONS: Final = "/metadata/annotations"


@dataclass(frozen=True, slots=True)
class ClusterWriter:
    """`bot.core.cluster.Writer`. `manager` is the field manager that the cluster records for our writes."""

    transport: Transport
    identity: Identity
    manager: str

    async def read(self, target: ObjectRef) -> Json:
        # An eviction is asked of a subresource that cannot be read: its object is the pod.
        subresource = "" if target.subresource == "eviction" else target.subresource
        return (
            await self._send_request(ResourceAddress.from_ref(target).build_request("get", target.name, subresource))
        ).manifest

    async def send(
        self, write: ClusterWrite, *, resource_version: str, write_ids: WriteIds | None, dry_run: bool
    ) -> WriteResult:
        """Send one write. Raises ValueError for a malformed body, which is a bug in its plan."""
        match write.verb:
            case Verb.PATCH:
                request = await self._build_patch(write, resource_version, write_ids)
            case Verb.APPLY:
                request = self._build_object_request(write, "patch", PatchType.APPLY.value, resource_version, write_ids)
            case Verb.CREATE:
                request = self._build_object_request(write, "create", "application/json", "", write_ids)
            case Verb.DELETE:
                options = _build_delete_options(write, resource_version, dry_run=dry_run)
                request = ResourceAddress.from_ref(write.target).build_request(
                    "delete", write.target.name, body=_encode_body(options)
                )
            case Verb.EVICT:
                request = _build_eviction(write, _build_delete_options(write, resource_version, dry_run=dry_run))
            case _:
                assert_never(write.verb)
        query = [*request.query, *((("dryRun", "All"),) if dry_run else ())]
        request = replace(request, query=query, audit=write_ids.audit if write_ids else "", changes=not dry_run)
        try:
            return await self._send_request(request)
        except Invalid as error:
            if request.content_type == PatchType.JSON.value and resource_version:
                await self._raise_if_stale(write.target, resource_version, error)
            raise

    async def _send_request(self, request: KubeRequest) -> WriteResult:
        secret = request.resource == "secrets"
        answer = await self.transport.send(metadata_only(request) if secret else request, self.identity)
        try:
            manifest = msgspec.json.decode(answer.body, type=dict[str, Any])
        except (msgspec.DecodeError, UnicodeDecodeError):
            # Not chained: the decoder's message may quote the body.
            raise errors.build_unreadable_error(self.transport.cluster, request) from None
        # A warning of an admission policy may quote the Secret.
        return (
            WriteResult(with_keys(manifest))
            if secret
            else WriteResult(_restore_zero_replicas(manifest), answer.warnings)
        )

    async def _build_patch(self, write: ClusterWrite, version: str, write_ids: WriteIds | None) -> KubeRequest:
        match write.patch_type:
            case PatchType.STRATEGIC | PatchType.MERGE:
                return self._build_object_request(write, "patch", write.patch_type.value, version, write_ids)
            case PatchType.JSON:
                operations = await self._build_operations(write, version, write_ids)
                return self._build_request(write, "patch", PatchType.JSON.value, operations)
            case PatchType.APPLY | None:
                raise ValueError(f"a patch of {write.target} without its type")
            case _:
                assert_never(write.patch_type)

    def _build_object_request(
        self, write: ClusterWrite, verb: str, content_type: str, version: str, write_ids: WriteIds | None
    ) -> KubeRequest:
        """Build a request with an object-shaped body, with the resourceVersion and action id in its metadata."""
        metadata = dict(_as_mapping(write.body.get("metadata")))
        if verb == "create" and metadata.get("name") != write.target.name:
            raise ValueError(f"the manifest of {write.target} has another name")
        if version:
            metadata["resourceVersion"] = version
        if write_ids and write_ids.action and not write.target.subresource:
            annotations = metadata.get("annotations", {})
            if annotations is None:
                raise ValueError("a patch that removes all annotations cannot carry the action's id")
            metadata["annotations"] = {**_as_mapping(annotations), ACTION_ANNOTATION: write_ids.action}
        body = {**write.body, "metadata": metadata} if metadata else write.body
        return self._build_request(write, verb, content_type, body)

    def _build_request(self, write: ClusterWrite, verb: str, content_type: str, body: object) -> KubeRequest:
        target, forced = write.target, [("force", "true")] if write.force else []
        return ResourceAddress.from_ref(target).build_request(
            verb,
            "" if verb == "create" else target.name,
            target.subresource,
            query=(("fieldManager", self.manager), ("fieldValidation", "Strict"), *forced),
            body=_encode_body(body),
            content_type=content_type,
        )

    async def _build_operations(self, write: ClusterWrite, version: str, write_ids: WriteIds | None) -> list[Json]:
        """Return a JSON patch's operations, with the resourceVersion test first and the action id added."""
        raw_operations = write.body.get("operations")
        operations = (
            [_as_mapping(operation) for operation in raw_operations] if isinstance(raw_operations, Sequence) else []
        )
        if not operations:
            raise ValueError(f"a JSON patch of {write.target} without operations")
        if write_ids and not write.target.subresource:
            setting = [index for index, operation in enumerate(operations) if operation.get("path") == _ANNOTATIONS]
            if setting:
                last = operations[setting[-1]]
                annotations = {} if last.get("op") == "remove" else _as_mapping(last.get("value"))
                operations[setting[-1]] = {
                    "op": last["op"] if last.get("op") != "remove" else "replace",
                    "path": _ANNOTATIONS,
                    "value": {**annotations, ACTION_ANNOTATION: write_ids.action},
                }
            else:
                manifest = await self.read(write.target)
                version = version or str(get_path(manifest, "metadata.resourceVersion") or "")
                operations.append(_build_annotation_operation(manifest, write_ids))
        if version:
            operations.insert(0, {"op": "test", "path": "/metadata/resourceVersion", "value": version})
        return operations

    async def _raise_if_stale(self, target: ObjectRef, version: str, error: Invalid) -> None:
        """A failed `test` and a wrong patch look alike (422 without a cause): only the object tells them apart."""
        try:
            manifest = await self.read(target)
        except SteersmanError:
            return
        if get_path(manifest, "metadata.resourceVersion") != version:
            raise Stale(f"Another user changed {target} in the meantime.", hint="Look again.") from error


def _restore_zero_replicas(manifest: dict[str, Any]) -> Json:
    """Restore the `replicas: 0` that a Scale omits (omitempty), so that it is not taken for unknown."""
    if manifest.get("kind") == "Scale":
        return {**manifest, "spec": {"replicas": 0, **(manifest.get("spec") or {})}}
    return manifest


def _build_annotation_operation(manifest: Json, write_ids: WriteIds) -> Json:
    if isinstance(get_path(manifest, "metadata.annotations"), Mapping):
        key = ACTION_ANNOTATION.replace("~", "~0").replace("/", "~1")  # RFC 6901 §3
        return {"op": "add", "path": f"{_ANNOTATIONS}/{key}", "value": write_ids.action}
    return {"op": "add", "path": _ANNOTATIONS, "value": {ACTION_ANNOTATION: write_ids.action}}


def _build_delete_options(write: ClusterWrite, version: str, *, dry_run: bool) -> dict[str, JsonValue]:
    """metav1.DeleteOptions. Dry run is set in the body too: where there is one, the server ignores the query."""
    uid = write.expects.uid if isinstance(write.expects, Unchanged) else ""
    conditions = {key: value for key, value in (("uid", uid), ("resourceVersion", version)) if value}
    options: dict[str, JsonValue] = {"apiVersion": "v1", "kind": "DeleteOptions", **write.body}
    if write.target.kind == "Job":  # as kubectl does: the server's default for Jobs leaves their pods running
        options.setdefault("propagationPolicy", "Background")
    if conditions:
        options["preconditions"] = conditions
    if dry_run:
        options["dryRun"] = ["All"]
    return options


def _build_eviction(write: ClusterWrite, options: Json) -> KubeRequest:
    target = write.target
    body = {
        "apiVersion": "policy/v1",
        "kind": "Eviction",
        "metadata": {"name": target.name, "namespace": target.namespace},
        "deleteOptions": options,
    }
    return ResourceAddress.from_ref(target).build_request("create", target.name, "eviction", body=_encode_body(body))


def _as_mapping(value: JsonValue) -> Json:
    return value if isinstance(value, Mapping) else {}


def _encode_body(body: object) -> bytes:
    return msgspec.json.encode(body, enc_hook=_as_dict)


def _as_dict(value: object) -> object:
    if isinstance(value, Mapping):
        return dict(value)
    raise TypeError(f"{type(value).__name__} has no place in a manifest")
