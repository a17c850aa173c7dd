"""POST, PUT, PATCH and DELETE: what a request makes of an object, and who owns its fields afterwards."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from bot.demo import admission, ownership
from bot.demo.access import Access, Attributes
from bot.demo.field_sets import FieldManager
from bot.demo.garbage import FOREGROUND, ORPHAN
from bot.demo.kinds import ServedKind
from bot.demo.objects import Json, deep_copy, format_time, get_name, get_namespace
from bot.demo.patch import apply_json_patch, apply_merge_patch, apply_strategic_patch
from bot.demo.reading import list_page
from bot.demo.request_info import APPLY, JSON_PATCH, MERGE, STRATEGIC, ApiRequest
from bot.demo.schema import conform_to_schema
from bot.demo.status import ApiError, BadRequest, Invalid, NotFound, Unexplained, UnsupportedMediaType
from bot.demo.store import ObjectStore


@dataclass(slots=True)
class WriteResponse:
    """The answer to a write: the code, the object (or Status), and warnings for ``Warning`` headers."""

    code: int
    obj: Json
    warnings: list[str] = field(default_factory=list)


class ObjectWriter:
    """Carries out the writes of one cluster."""

    def __init__(self, store: ObjectStore, access: Access) -> None:
        self._store = store
        self._access = access

    # -- POST, PUT -----------------------------------------------------------------------------------------------------

    def create(self, request: ApiRequest) -> WriteResponse:
        """Create an object; raises ApiError."""
        body = _with_url_names(request, request.parse_object())
        decoded = admission.decode(request.kind, body)
        warnings = _check_unknown_fields(
            request, decoded.strict, lambda detail: BadRequest(admission.describe_decode_error(request.kind, detail))
        )
        return WriteResponse(
            201, self._create_object(request, _without_managers(decoded.obj), self._build_manager(request)), warnings
        )

    def update(self, request: ApiRequest) -> WriteResponse:
        """Replace an object or its status; raises ApiError."""
        body = _with_url_names(request, request.parse_object())
        decoded = admission.decode(request.kind, body)
        warnings = _check_unknown_fields(
            request, decoded.strict, lambda detail: BadRequest(admission.describe_decode_error(request.kind, detail))
        )
        old = self._store.get(request.kind.resource, request.namespace, request.name)
        return WriteResponse(200, self._store_update(request, old, decoded.obj), warnings)

    def _create_object(self, request: ApiRequest, obj: Json, manager: FieldManager | None = None) -> Json:
        return admission.create(self._store, request.kind.resource, obj, manager=manager, dry_run=request.is_dry_run)

    def _store_update(self, request: ApiRequest, old: Json, new: Json) -> Json:
        """Write ``new`` over ``old``, with the fields that changed owned by the caller."""
        if request.subresource == "status":
            new = {
                **deep_copy(old),
                **({"status": new["status"]} if "status" in new else {}),
                "metadata": new["metadata"],
            }
        elif "status" in old and "status" in request.kind.subresources:
            new = {**new, "status": old["status"]}
        # A write to the object itself may replace the entries; one without any keeps them.
        incoming_entries = None if request.subresource else new["metadata"].get("managedFields")
        managed = incoming_entries or old["metadata"].get("managedFields")
        with_entries = {**new, "metadata": {**new["metadata"], **({"managedFields": managed} if managed else {})}}
        manager = self._build_manager(request)
        if request.subresource == "status":
            owned = ownership.record_update(request.kind.kind, old, with_entries, manager)
            return self._store.update(request.kind.resource, owned, subresource="status", dry_run=request.is_dry_run)
        return admission.update(
            self._store, request.kind.resource, with_entries, manager=manager, dry_run=request.is_dry_run
        )

    def _build_manager(self, request: ApiRequest, operation: str = "Update") -> FieldManager:
        return FieldManager(
            request.manager, operation, request.kind.api_version, request.subresource, format_time(self._store.now)
        )

    # -- PATCH ---------------------------------------------------------------------------------------------------------

    def patch(self, request: ApiRequest) -> WriteResponse:
        """Patch an object or its status; raises ApiError."""
        media = request.content_type.partition(";")[0].strip()
        if media == APPLY:
            return self._apply(request)
        if request.query.get("force"):
            raise Invalid(
                'PatchOptions.meta.k8s.io "" is invalid: force: Forbidden: may not be specified for non-apply patch'
            )
        old = self._store.get(request.kind.resource, request.namespace, request.name)
        patched = _with_url_names(request, apply_patch(request, media, old))
        patch_text = _format_go_value(request.parse_body()) if media == STRATEGIC else ""
        try:
            decoded = admission.decode(request.kind, patched)
        except BadRequest as error:
            raise _build_patch_error(patch_text, error.message.partition(": ")[2] or error.message) from None
        warnings = _check_unknown_fields(request, decoded.strict, lambda detail: _build_patch_error(patch_text, detail))
        return WriteResponse(200, self._store_update(request, old, decoded.obj), warnings)

    def _apply(self, request: ApiRequest) -> WriteResponse:
        if not request.query.get("fieldManager"):
            raise Invalid(
                'PatchOptions.meta.k8s.io "" is invalid: fieldManager: Required value: is required for apply patch'
            )
        config = _with_url_names(request, request.parse_object())
        for key in ("apiVersion", "kind"):
            if not config.get(key):
                raise BadRequest(f"invalid object: {key} not set")
        resource = request.kind.resource
        old = self._store.find(resource, request.namespace, request.name)
        locked = config["metadata"].pop("resourceVersion", None)
        if old is None and (locked or config["metadata"].get("uid")):
            raise NotFound.for_object(resource, request.name)
        manager = self._build_manager(request, "Apply")
        ownership.check_applied(request.kind.kind, config, request.kind.api_version)
        config = {**config, **_canonicalize_config(request.kind, config)}
        live = None if old is None else admission.decode(request.kind, old).obj
        new = ownership.apply(request.kind.kind, resource, live, config, manager, force=request.get_flag("force"))
        if old is None:
            attributes = Attributes("create", request.kind.group, request.kind.plural, namespace=request.namespace)
            self._access.require(request.user, attributes)
            return WriteResponse(
                201,
                self._create_object(
                    request, {**new, "kind": request.kind.kind, "apiVersion": request.kind.api_version}
                ),
            )
        if locked:
            new["metadata"]["resourceVersion"] = locked
        if request.subresource == "status":
            return WriteResponse(
                200, self._store.update(resource, new, subresource="status", dry_run=request.is_dry_run)
            )
        return WriteResponse(200, admission.update(self._store, resource, new, dry_run=request.is_dry_run))

    # -- DELETE --------------------------------------------------------------------------------------------------------

    def delete(self, request: ApiRequest) -> WriteResponse:
        """Delete one object; raises ApiError."""
        options = _parse_delete_options(request)
        deleted = self._delete_object(
            request, get_name(self._store.get(request.kind.resource, request.namespace, request.name)), options
        )
        if self._store.find_by_uid(deleted["metadata"]["uid"]) is not None or request.kind.resource in _RETURNED:
            return WriteResponse(200, deleted)
        details: Json = {"name": request.name, "kind": request.kind.plural, "uid": deleted["metadata"]["uid"]}
        if request.kind.group:
            details["group"] = request.kind.group
        status = {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "details": details}
        return WriteResponse(200, status)

    def delete_collection(self, request: ApiRequest) -> WriteResponse:
        """Delete what the call's selectors choose; raises ApiError."""
        options = _parse_delete_options(request)
        objects, meta = list_page(self._store, request)
        for obj in objects:
            self._delete_object(request, get_name(obj), options, namespace=get_namespace(obj))
        items = [{key: value for key, value in obj.items() if key not in {"kind", "apiVersion"}} for obj in objects]
        body = {
            "kind": f"{request.kind.kind}List",
            "apiVersion": request.kind.api_version,
            "metadata": meta,
            "items": items,
        }
        return WriteResponse(200, body)

    def _delete_object(self, request: ApiRequest, name: str, options: Json, *, namespace: str | None = None) -> Json:
        target_namespace, resource = request.namespace if namespace is None else namespace, request.kind.resource
        preconditions = options.get("preconditions") or {}
        policy = options.get("propagationPolicy") or ("Orphan" if options.get("orphanDependents") else "Background")
        if policy not in _FINALIZERS:
            supported = ", ".join(f'"{name_of_policy}"' for name_of_policy in _FINALIZERS)
            raise Invalid(
                f'DeleteOptions.meta.k8s.io "" is invalid: propagationPolicy: Unsupported value: "{policy}": supported '
                f"values: {supported}"
            )
        dry_run = request.is_dry_run or "All" in (options.get("dryRun") or ())
        finalizer = _FINALIZERS[policy]
        if finalizer and not dry_run:
            marked = deep_copy(self._store.get(resource, target_namespace, name))
            finalizers = marked["metadata"].get("finalizers") or []
            if finalizer not in finalizers:
                marked["metadata"]["finalizers"] = [*finalizers, finalizer]
                self._store.update(resource, marked)
        return self._store.delete(
            resource,
            target_namespace,
            name,
            uid=preconditions.get("uid"),
            rv=None if finalizer else preconditions.get("resourceVersion"),
            grace=options.get("gracePeriodSeconds"),
            dry_run=dry_run,
        )


_FINALIZERS = {"Background": "", "Foreground": FOREGROUND, "Orphan": ORPHAN}
# Kinds whose strategy returns the deleted object rather than a Status (ReturnDeletedObject).
_RETURNED = frozenset({"pods", "persistentvolumeclaims", "persistentvolumes", "serviceaccounts", "services"})


def _parse_delete_options(request: ApiRequest) -> Json:
    options = request.parse_object() if request.body else {}
    for key in ("propagationPolicy", "orphanDependents"):
        if request.query.get(key):
            options[key] = request.query[key]
    if (grace := request.get_int("gracePeriodSeconds")) is not None:
        options["gracePeriodSeconds"] = grace
    return options


def _with_url_names(request: ApiRequest, body: Json) -> Json:
    """Return the body with the URL's name and namespace; raises BadRequest if they conflict."""
    body_meta = body.get("metadata") or {}
    if not isinstance(body_meta, dict):
        raise BadRequest(admission.describe_decode_error(request.kind, "metadata is not an object"))
    meta = dict(body_meta)
    if request.kind.namespaced:
        meta["namespace"] = meta.get("namespace") or request.namespace
        if meta["namespace"] != request.namespace:
            raise BadRequest("the namespace of the provided object does not match the namespace sent on the request")
    else:
        meta.pop("namespace", None)
    if request.name:
        meta["name"] = meta.get("name") or request.name
        if meta["name"] != request.name:
            raise BadRequest(
                f"the name of the object ({meta['name']}) does not match the name on the URL ({request.name})"
            )
    return {**body, "metadata": meta}


def _without_managers(obj: Json) -> Json:
    return {**obj, "metadata": {key: value for key, value in obj["metadata"].items() if key != "managedFields"}}


def _canonicalize_config(kind: ServedKind, config: Json) -> Json:
    """Return an applied configuration in canonical form; raises Unexplained for a value that cannot be read."""
    try:
        return conform_to_schema(kind.kind, config).obj
    except BadRequest as error:
        description = ownership.describe_object(config, kind.kind, kind.api_version)
        version = description.partition("; ")[2]
        raise Unexplained(
            f"failed to convert new object ({description}) to proper version: unable to convert unstructured object to "
            f"{version}: {error.message}"
        ) from None


def apply_patch(request: ApiRequest, media: str, old: Json) -> Json:
    """Return the object after a JSON, merge or strategic patch; raises BadRequest, Invalid, UnsupportedMediaType."""
    if media == JSON_PATCH:
        return apply_json_patch(old, request.parse_body())
    if media == MERGE:
        merged: Json = apply_merge_patch(old, request.parse_object())
        return merged
    if media == STRATEGIC and not request.kind.is_custom:
        return apply_strategic_patch(request.kind.kind, old, request.parse_object())
    supported = (JSON_PATCH, MERGE, APPLY) if request.kind.is_custom else (JSON_PATCH, MERGE, STRATEGIC, APPLY)
    raise UnsupportedMediaType(
        f"the body of the request was in an unknown format - accepted media types include: {', '.join(supported)}"
    )


def _check_unknown_fields(
    request: ApiRequest, complaints: tuple[str, ...], refuse: Callable[[str], ApiError]
) -> list[str]:
    """Return the warnings about unknown fields, or raise, as ``fieldValidation`` says (the server's default: Warn)."""
    match request.query.get("fieldValidation") or "Warn":
        case "Ignore":
            return []
        case "Warn":
            return list(complaints)
        case "Strict":
            if complaints:
                raise refuse("strict decoding error: " + ", ".join(complaints))
            return []
        case other:
            raise Invalid(
                f'{request.kind.kind} "" is invalid: fieldValidation: Unsupported value: "{other}": '
                'supported values: "", '
                '"Ignore", "Strict", "Warn"'
            )


def _build_patch_error(patch_text: str, detail: str) -> Invalid:
    return Invalid(f' "" is invalid: patch: Invalid value: "{patch_text}": {detail}')


def _format_go_value(value: object) -> str:
    """Write a value as Go's ``%+v`` does, which is how the server quotes a strategic patch."""
    match value:
        case dict():
            return "map[" + " ".join(f"{key}:{_format_go_value(item)}" for key, item in sorted(value.items())) + "]"
        case list():
            return "[" + " ".join(_format_go_value(item) for item in value) + "]"
        case None:
            return "<nil>"
        case bool():
            return str(value).lower()
        case _:
            return str(value)
