"""Dispatch resource requests that have a single response to their handlers."""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import dataclass

from bot.demo import admission, container_logs, measurements, reading, reviews, subresources
from bot.demo.access import Access
from bot.demo.encoding import ObjectEncoder, encode
from bot.demo.kinds import ServedKind
from bot.demo.objects import Json
from bot.demo.request_info import JSON, ApiRequest
from bot.demo.sources import LogSource, MetricsSource
from bot.demo.status import MethodNotAllowed
from bot.demo.store import ObjectStore
from bot.demo.table import AcceptedForm, build_partial_metadata, parse_accept
from bot.demo.warnings import list_warnings
from bot.demo.writing import ObjectWriter, WriteResponse


@dataclass(frozen=True, slots=True)
class ApiResponse:
    code: int
    body: bytes
    media: str = JSON
    warnings: tuple[str, ...] = ()
    retry_after: int | None = None


class ResourceHandler:
    """One cluster's resources behind its URLs."""

    def __init__(self, store: ObjectStore, access: Access, logs: LogSource, metrics: MetricsSource) -> None:
        self.encoder = ObjectEncoder()
        self._store = store
        self._access = access
        self._writer = ObjectWriter(store, access)
        self._logs = logs
        self._metrics = metrics

    def handle(self, request: ApiRequest) -> ApiResponse:
        """Carry out a call that the caller may make; raises ApiError."""
        if request.kind.verbs == ("create",):
            review_body = admission.decode(request.kind, request.parse_object()).obj
            review = reviews.answer_review(
                self._access, request.kind.resource, request.namespace, review_body, request.user
            )
            return ApiResponse(201, encode(_with_type_meta(request.kind, review)))
        if request.kind.group == "metrics.k8s.io":
            return ApiResponse(200, measurements.serve_metrics(self._store, self._metrics, request))
        match request.verb, request.subresource:
            case "get", "" | "status":
                return ApiResponse(
                    200, reading.get_object(self._store, self.encoder, request, self._parse_accept(request))
                )
            case "list", "":
                return ApiResponse(
                    200, reading.list_objects(self._store, self.encoder, request, self._parse_accept(request))
                )
            case "get", "scale":
                obj = self._store.get(request.kind.resource, request.namespace, request.name)
                return ApiResponse(200, encode(subresources.build_scale(obj)))
            case "update" | "patch", "scale":
                return ApiResponse(200, encode(subresources.write_scale(self._store, request)))
            case "create", "eviction":
                return ApiResponse(201, encode(subresources.evict_pod(self._store, request)))
            case "get", "log":
                pod, log_options = container_logs.parse_log_request(self._store, request)
                lines = self._logs.read_lines(pod, log_options.container, previous=log_options.previous)
                return ApiResponse(200, container_logs.render_log(lines, log_options), "text/plain")
            case _:
                return self._handle_write(request)

    def follow_log(self, request: ApiRequest) -> AsyncIterator[bytes]:
        """Return a container's log as it grows; raises ApiError before the first piece."""
        pod, log_options = container_logs.parse_log_request(self._store, request)
        return container_logs.follow_log(self._store, self._logs, pod, log_options)

    def _handle_write(self, request: ApiRequest) -> ApiResponse:
        match request.verb, request.subresource:
            case "create", "":
                result = self._writer.create(request)
            case "update", "" | "status":
                result = self._writer.update(request)
            case "patch", "" | "status":
                result = self._writer.patch(request)
            case "delete", "":
                result = self._writer.delete(request)
            case "deletecollection", "":
                result = self._writer.delete_collection(request)
            case _:
                raise MethodNotAllowed("the server does not allow this method on the requested resource")
        if not request.subresource and request.verb in {"create", "update", "patch"}:
            result.warnings += list_warnings(request.kind, result.obj)
        return ApiResponse(result.code, self._encode_result(request, result), warnings=tuple(result.warnings))

    def _encode_result(self, request: ApiRequest, result: WriteResponse) -> bytes:
        is_stored = result.obj.get("kind") == request.kind.kind
        if is_stored and self._parse_accept(request).form == "metadata":
            return encode(build_partial_metadata(result.obj))
        if not is_stored or request.is_dry_run:
            # A dry run's result has the stored object's version, so it must bypass the cache.
            return encode(result.obj)
        return reading.encode_as_accepted(self._store, self.encoder, request, result.obj, self._parse_accept(request))

    @staticmethod
    def _parse_accept(request: ApiRequest) -> AcceptedForm:
        return parse_accept(request.accept, request.query.get("includeObject"))


def _with_type_meta(kind: ServedKind, review: Json) -> Json:
    return {**review, "kind": kind.kind, "apiVersion": kind.api_version}
