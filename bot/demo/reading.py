"""GET of one object and LIST of many: selectors, pages, and lists as of an earlier version."""

from __future__ import annotations

from base64 import urlsafe_b64decode, urlsafe_b64encode
from binascii import Error as NotBase64
from dataclasses import dataclass

import msgspec

from bot.demo.encoding import ObjectEncoder, encode
from bot.demo.objects import Json, get_labels, get_name, get_namespace
from bot.demo.request_info import ApiRequest
from bot.demo.selectors import FieldSelector, LabelSelector
from bot.demo.status import ApiError, BadRequest, Expired, StatusCause
from bot.demo.store import ObjectStore
from bot.demo.table import AcceptedForm, build_metadata_list, build_partial_metadata, build_table


@dataclass(frozen=True, slots=True)
class Selection:
    """What of a collection a call wants to see."""

    namespace: str | None
    labels: LabelSelector
    fields: FieldSelector

    def matches(self, obj: Json) -> bool:
        return (
            (self.namespace is None or get_namespace(obj) == self.namespace)
            and self.labels.matches(get_labels(obj))
            and self.fields.matches(obj)
        )

    @property
    def is_unfiltered(self) -> bool:
        return not self.labels.requirements and not self.fields.terms


def parse_selection(request: ApiRequest) -> Selection:
    """Read a call's selectors; raises BadRequest."""
    terms = request.query.get("fieldSelector", "")
    if request.name:
        terms = f"metadata.name={request.name}"
    return Selection(
        request.namespace or None,
        LabelSelector.parse(request.query.get("labelSelector", "")),
        FieldSelector.parse(terms, request.kind.selectable),
    )


class TooRecent(ApiError):
    """A resourceVersion that the cluster has not reached: a client that was told of another cluster."""

    code = 504
    reason = "Timeout"


def get_object(store: ObjectStore, encoder: ObjectEncoder, request: ApiRequest, accepted: AcceptedForm) -> bytes:
    _check_reached(store, request.get_int("resourceVersion"))
    obj = store.get(request.kind.resource, request.namespace, request.name)
    return encode_as_accepted(store, encoder, request, obj, accepted)


def encode_as_accepted(
    store: ObjectStore, encoder: ObjectEncoder, request: ApiRequest, obj: Json, accepted: AcceptedForm
) -> bytes:
    """Return one object in the form that the client wants."""
    match accepted.form:
        case "object":
            return encoder.encode_object(request.kind, obj)
        case "metadata":
            return encode(build_partial_metadata(obj))
        case "table":
            meta = {"resourceVersion": obj["metadata"].get("resourceVersion", "")}
            return encode(build_table(request.kind, [obj], meta, accepted.include, store.now))


def list_objects(store: ObjectStore, encoder: ObjectEncoder, request: ApiRequest, accepted: AcceptedForm) -> bytes:
    """Return a list in the form that the client wants; raises BadRequest, Expired (410), TooRecent."""
    objects, meta = list_page(store, request)
    match accepted.form:
        case "object":
            return encoder.encode_list(request.kind, objects, meta)
        case "metadata":
            return encode(build_metadata_list(objects, meta))
        case "table":
            return encode(build_table(request.kind, objects, meta, accepted.include, store.now))


def list_page(store: ObjectStore, request: ApiRequest) -> tuple[list[Json], Json]:
    """Return the objects that a list call asks for, and the list's metadata (resourceVersion, continue, remaining)."""
    selection = parse_selection(request)
    version, start = _resolve_snapshot(store, request)
    current = int(store.resource_version)
    resource = request.kind.resource
    if version == current:
        objects = store.list(resource, selection.namespace)
    else:
        objects = [obj for obj in store.list_at(resource, version) if selection.matches(obj)]
    if not selection.is_unfiltered:
        objects = [obj for obj in objects if selection.matches(obj)]
    if start is not None:
        objects = [obj for obj in objects if (get_namespace(obj), get_name(obj)) > start]
    meta: Json = {"resourceVersion": str(version)}
    limit = request.get_int("limit") or 0
    if 0 < limit < len(objects):
        if selection.is_unfiltered:
            meta["remainingItemCount"] = len(objects) - limit
        objects = objects[:limit]
        last = objects[-1]
        meta["continue"] = _encode_token(version, get_namespace(last), get_name(last))
    return objects, meta


def _resolve_snapshot(store: ObjectStore, request: ApiRequest) -> tuple[int, tuple[str, str] | None]:
    """Return the version that a list shows, and after which object it begins."""
    token, version = request.query.get("continue", ""), request.get_int("resourceVersion")
    match = request.query.get("resourceVersionMatch", "")
    if match not in {"", "Exact", "NotOlderThan"}:
        raise BadRequest(
            f'resourceVersionMatch: Unsupported value: "{match}": supported values: "Exact", "NotOlderThan"'
        )
    if match and version is None and request.verb != "watch":
        raise BadRequest(
            "resourceVersionMatch: Forbidden: resourceVersionMatch is forbidden unless resourceVersion is provided"
        )
    if token:
        if version:
            raise BadRequest("specifying resource version is not allowed when using continue")
        at, namespace, name = _decode_token(token)
        try:
            store.list_events_since(at)
        except Expired:
            raise Expired(
                "The provided continue parameter is too old to display a consistent list result. You can start a new "
                "list without the continue parameter, or use the continue token in this response to retrieve the "
                "remainder of the results. Continuing with the provided token results in an inconsistent list - "
                "objects that were created, modified, or deleted between the time the first chunk was returned and now "
                "may show up in the list."
            ) from None
        return at, (namespace, name)
    _check_reached(store, version)
    if match == "Exact" and version:
        store.list_events_since(version)
        return version, None
    return int(store.resource_version), None


def _check_reached(store: ObjectStore, version: int | None) -> None:
    current = int(store.resource_version)
    if version is not None and version > current:
        cause = StatusCause("", "ResourceVersionTooLarge", "Too large resource version")
        raise TooRecent(f"Too large resource version: {version}, current: {current}", causes=[cause], retry_after=1)


def _encode_token(version: int, namespace: str, name: str) -> str:
    payload = {"v": "meta.k8s.io/v1", "rv": version, "start": f"{namespace}/{name}"}
    return urlsafe_b64encode(encode(payload)).decode().rstrip("=")


def _decode_token(token: str) -> tuple[int, str, str]:
    try:
        payload = msgspec.json.decode(urlsafe_b64decode(token + "=" * (-len(token) % 4)), type=dict[str, str | int])
        namespace, _, name = str(payload["start"]).partition("/")
        return int(payload["rv"]), namespace, name
    except (NotBase64, ValueError, KeyError, msgspec.DecodeError):
        raise BadRequest("continue key is not valid: illegal base64 data or unknown content") from None
