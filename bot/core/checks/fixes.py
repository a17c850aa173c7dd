"""Changes that fix a finding without a choice. Each knows the workloads for which it is not safe or not enough."""

from collections.abc import Callable, Collection, Mapping
from functools import reduce
from typing import Final

from bot.core.checks.availability import CONTROL_PLANE
from bot.core.checks.inventory import Application
from bot.core.checks.score import CheckAssessment
from bot.core.checks.security import DANGEROUS_CAPABILITIES, check_runs_as_root
from bot.core.json_values import Json, JsonValue, get_items, get_mapping, get_path, get_strings, get_text
from bot.core.plan import Absent, ClusterWrite, ObjectRef, Verb
from bot.core.workload import patch_workload

_BUDGET_CHECK: Final = "disruption-budget"
_CONTAINER_LISTS: Final = ("containers", "initContainers")


def _build_security_patch(app: Application, fields: Json) -> Json:
    """Return a patch of every container's security context; none where one was given more rights on purpose."""
    contexts = [get_mapping(container, "securityContext") for container in app.all_containers]
    if any(
        context.get("privileged") or DANGEROUS_CAPABILITIES.intersection(get_strings(context, "capabilities.add"))
        for context in contexts
    ):
        return {}
    return {
        key: [{"name": get_text(container, "name"), "securityContext": fields} for container in get_items(app.pod, key)]
        for key in _CONTAINER_LISTS
        if app.pod.get(key)
    }


def _build_capabilities_patch(app: Application) -> Json:
    """Images that start as root often need capabilities to change owners and to become another user."""
    return {} if check_runs_as_root(app) else _build_security_patch(app, {"capabilities": {"drop": ["ALL"]}})


def _build_seccomp_patch(app: Application) -> Json:
    chosen = [get_text(spec, "securityContext.seccompProfile.type") for spec in (app.pod, *app.all_containers)]
    return {} if "Unconfined" in chosen else {"securityContext": {"seccompProfile": {"type": "RuntimeDefault"}}}


def _build_spread_patch(app: Application, key: str) -> Json:
    """Return a soft spread constraint, so that pods still start if they cannot be spread."""
    selector = get_mapping(app.workload.manifest, "spec.selector")
    rule: Json = {"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": selector}
    return {"topologySpreadConstraints": [rule]}


def _build_tolerations_patch(app: Application) -> Json:
    """A workload that chooses its nodes may have no others to run on."""
    if app.pod.get("nodeSelector") or get_path(app.pod, "affinity.nodeAffinity"):
        return {}
    return {
        "tolerations": [
            toleration
            for toleration in get_items(app.pod, "tolerations")
            if get_text(toleration, "key") not in CONTROL_PLANE
        ]
    }


_POD_PATCHES: Final[Mapping[str, Callable[[Application], Json]]] = {
    "privilege-escalation": lambda app: _build_security_patch(app, {"allowPrivilegeEscalation": False}),
    "capabilities": _build_capabilities_patch,
    "seccomp": _build_seccomp_patch,
    "service-token": lambda app: {"automountServiceAccountToken": False},
    "spread-over-nodes": lambda app: _build_spread_patch(app, "kubernetes.io/hostname"),
    "spread-over-zones": lambda app: _build_spread_patch(app, "topology.kubernetes.io/zone"),
    "control-plane-toleration": _build_tolerations_patch,
}
FIXABLE: Final = frozenset({*_POD_PATCHES, _BUDGET_CHECK})


def find_fixable(assessment: CheckAssessment, apps: Mapping[str, Application]) -> Mapping[str, tuple[str, ...]]:
    """Return, by check, the workloads whose finding has a fix. `apps` are the workloads by their labels."""
    labels_by_check = {
        name: tuple(
            result.object
            for result in finding.failed
            if name == _BUDGET_CHECK or _POD_PATCHES[name](apps[result.object])
        )
        for finding in assessment.findings
        if (name := finding.check.id) in FIXABLE
    }
    return {name: labels for name, labels in sorted(labels_by_check.items()) if labels}


def build_fix_writes(app: Application, checks: Collection[str]) -> tuple[ClusterWrite, ...]:
    """Return the writes that fix these findings of a workload: one of its pod template, and a disruption budget."""
    patches = [_POD_PATCHES[check](app) for check in checks if check != _BUDGET_CHECK]
    template = (build_template_write(app, {"spec": reduce(_merge_patches, patches)}),) if patches else ()
    return (*template, _build_budget_write(app)) if _BUDGET_CHECK in checks else template


def build_template_write(app: Application, patch: Json) -> ClusterWrite:
    """Return the write of a patch to the pod template, which expects the fields that it touches as they are now."""
    workload = app.workload
    paths = (f"spec.template.{part}.{field}" for part in patch for field in sorted(get_mapping(patch, part)))
    return patch_workload(workload, {"spec": {"template": patch}}, *paths)


def _build_budget_write(app: Application) -> ClusterWrite:
    workload_ref = app.workload.ref
    ref = ObjectRef(
        workload_ref.cluster,
        "policy/v1",
        "PodDisruptionBudget",
        "poddisruptionbudgets",
        workload_ref.namespace,
        workload_ref.name,
    )
    body: Json = {
        "apiVersion": ref.api_version,
        "kind": ref.kind,
        "metadata": {"name": ref.name, "namespace": ref.namespace},
        "spec": {
            "maxUnavailable": 1,
            "unhealthyPodEvictionPolicy": "AlwaysAllow",
            "selector": get_mapping(app.workload.manifest, "spec.selector"),
        },
    }
    return ClusterWrite(ref, Verb.CREATE, body, None, Absent())


def _merge_patches(base: Json, other: Json) -> Json:
    """Merge two patches; containers by their name, other lists by adding."""
    merged: dict[str, JsonValue] = dict(base)
    for key, value in other.items():
        current = merged.get(key)
        if isinstance(current, Mapping) and isinstance(value, Mapping):
            merged[key] = _merge_patches(current, value)
        elif key in _CONTAINER_LISTS and isinstance(current, list) and isinstance(value, list):
            merged[key] = [_merge_patches(first, second) for first, second in zip(current, value, strict=True)]
        elif isinstance(current, list) and isinstance(value, list):
            merged[key] = [*current, *value]
        else:
            merged[key] = value
    return merged
