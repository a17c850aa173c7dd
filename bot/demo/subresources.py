"""The scale and eviction subresources."""

from __future__ import annotations

from bot.demo import admission, budgets, ownership
from bot.demo.cells import format_selector
from bot.demo.controllers.conditions import set_condition_in_place
from bot.demo.controllers.podstate import get_phase, is_terminating
from bot.demo.field_sets import FieldManager
from bot.demo.objects import Json, deep_copy, format_time
from bot.demo.patch import apply_json_patch, apply_merge_patch
from bot.demo.request_info import JSON_PATCH, ApiRequest
from bot.demo.status import BadRequest, Conflict
from bot.demo.store import ObjectStore
from bot.demo.validation import validate_replicas

_POD = "pods"
_SCALE_METADATA = ("name", "namespace", "uid", "resourceVersion", "creationTimestamp")


def build_scale(obj: Json) -> Json:
    """Return the autoscaling/v1 Scale of a workload; its resourceVersion is the workload's own.

    Zero replicas are not written (ScaleSpec.Replicas is omitempty).
    """
    meta = obj["metadata"]
    spec_selector = obj["spec"].get("selector") or {}
    replicas, running = obj["spec"].get("replicas", 1), (obj.get("status") or {}).get("replicas", 0)
    label_selector = (
        {"matchLabels": spec_selector}
        if "matchLabels" not in spec_selector and "matchExpressions" not in spec_selector
        else spec_selector
    )
    return {
        "kind": "Scale",
        "apiVersion": "autoscaling/v1",
        "metadata": {key: meta[key] for key in _SCALE_METADATA if key in meta},
        "spec": {"replicas": replicas} if replicas else {},
        "status": {"replicas": running, "selector": format_selector(label_selector)},
    }


def write_scale(store: ObjectStore, request: ApiRequest) -> Json:
    """PUT or PATCH a Scale and return the new one; raises Conflict, Invalid, NotFound, BadRequest."""
    resource = request.kind.resource
    old = store.get(resource, request.namespace, request.name)
    if request.verb == "update":
        scale = request.parse_object()
    elif request.content_type.startswith(JSON_PATCH):
        scale = apply_json_patch(build_scale(old), request.parse_body())
    else:
        scale = apply_merge_patch(
            build_scale(old), request.parse_object()
        )  # a Scale has no lists: every other patch of it is a merge
    meta = scale.get("metadata") or {}
    if meta.get("name", request.name) != request.name:
        raise BadRequest(f"the name of the object ({meta['name']}) does not match the name on the URL ({request.name})")
    if meta.get("uid", old["metadata"]["uid"]) != old["metadata"]["uid"]:
        detail = (
            f"Precondition failed: UID in precondition: {meta['uid']}, UID in object meta: {old['metadata']['uid']}"
        )
        raise Conflict.for_object(resource, request.name, detail)
    if meta.get("resourceVersion", old["metadata"]["resourceVersion"]) != old["metadata"]["resourceVersion"]:
        raise Conflict.for_stale_version(resource, request.name)
    replicas = (scale.get("spec") or {}).get("replicas", 0)
    validate_replicas(request.name, replicas)
    new = deep_copy(old)
    new["spec"]["replicas"] = replicas
    manager = FieldManager(request.manager, "Update", request.kind.api_version, "scale", format_time(store.now))
    owned = ownership.record_update(request.kind.kind, old, new, manager)
    return build_scale(admission.update(store, resource, owned, dry_run=request.is_dry_run))


def evict_pod(store: ObjectStore, request: ApiRequest) -> Json:
    """Delete a pod unless a PodDisruptionBudget forbids it now; raises TooManyRequests (429), NotFound, BadRequest."""
    pod = store.get(_POD, request.namespace, request.name)
    body = request.parse_object()
    options = body.get("deleteOptions") or {}
    body_name = (body.get("metadata") or {}).get("name", request.name)
    if body_name != request.name:
        raise BadRequest(f"name in URL does not match name in Eviction object: {body_name}")
    if get_phase(pod) not in {"Succeeded", "Failed", "Pending"} and not is_terminating(pod):
        budgets.check_eviction(store, pod)
    dry_run = request.is_dry_run or "All" in (options.get("dryRun") or ())
    preconditions, grace = options.get("preconditions") or {}, options.get("gracePeriodSeconds")
    uid, version = preconditions.get("uid"), preconditions.get("resourceVersion")
    store.delete(_POD, request.namespace, request.name, uid=uid, rv=version, grace=grace, dry_run=True)
    if not dry_run:
        status, condition_text = pod.get("status") or {}, ("EvictionByEvictionAPI", "Eviction API: evicting")
        existing = status.get("conditions") or ()
        conditions = set_condition_in_place(
            existing, "DisruptionTarget", "True", store.now, reason=condition_text[0], message=condition_text[1]
        )
        store.update(_POD, {**pod, "status": {**status, "conditions": conditions}}, subresource="status")
        store.delete(_POD, request.namespace, request.name, grace=grace)
    return {"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201}
