"""Changes that fix a finding without a choice. Each knows the workloads for which it is not safe or not enough."""

from collections.abc import Callable, Collection, Mapping
from functools import reduce
from typing import Final

from bot.core.health.checks.availability import CONTROL_PLANE
from bot.core.health.checks.inventory import Application
from bot.core.health.checks.score import Assessment
from bot.core.health.checks.security import STRONG, as_root
from bot.core.json_values import Json, JsonValue, items, mapping, pick, text, words
from bot.core.plan import Absent, ClusterWrite, ObjectRef, Verb
from bot.core.workload import patch_workload

_BUDGET: Final = "disruption-budget"
_LISTS: Final = ("containers", "initContainers")


def _restricted(app: Application, fields: Json) -> Json:
    """Return a patch of every container's security context; none where one was given more rights on purpose."""
    contexts = [mapping(one, "securityContext") for one in app.all_containers]
    if any(one.get("privileged") or STRONG.intersection(words(one, "capabilities.add")) for one in contexts):
        return {}
    return {
        key: [{"name": text(one, "name"), "securityContext": fields} for one in items(app.pod, key)]
        for key in _LISTS
        if app.pod.get(key)
    }


def _capabilities(app: Application) -> Json:
    """Images that start as root often need capabilities to change owners and to become another user."""
    return {} if as_root(app) else _restricted(app, {"capabilities": {"drop": ["ALL"]}})


def _seccomp(app: Application) -> Json:
    chosen = [text(one, "securityContext.seccompProfile.type") for one in (app.pod, *app.all_containers)]
    return {} if "Unconfined" in chosen else {"securityContext": {"seccompProfile": {"type": "RuntimeDefault"}}}


def _spread(app: Application, key: str) -> Json:
    """Return a soft spread constraint, so that pods still start if they cannot be spread."""
    selector = mapping(app.workload.manifest, "spec.selector")
    rule: Json = {"maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "ScheduleAnyway", "labelSelector": selector}
    return {"topologySpreadConstraints": [rule]}


def _tolerations(app: Application) -> Json:
    """A workload that chooses its nodes may have no others to run on."""
    if app.pod.get("nodeSelector") or pick(app.pod, "affinity.nodeAffinity"):
        return {}
    return {"tolerations": [one for one in items(app.pod, "tolerations") if text(one, "key") not in CONTROL_PLANE]}


_POD_PATCHES: Final[Mapping[str, Callable[[Application], Json]]] = {
    "privilege-escalation": lambda app: _restricted(app, {"allowPrivilegeEscalation": False}),
    "capabilities": _capabilities,
    "seccomp": _seccomp,
    "service-token": lambda app: {"automountServiceAccountToken": False},
    "spread-over-nodes": lambda app: _spread(app, "kubernetes.io/hostname"),
    "spread-over-zones": lambda app: _spread(app, "topology.kubernetes.io/zone"),
    "control-plane-toleration": _tolerations,
}
FIXABLE: Final = frozenset({*_POD_PATCHES, _BUDGET})


def fixable(assessment: Assessment, apps: Mapping[str, Application]) -> Mapping[str, tuple[str, ...]]:
    """Return, by check, the workloads whose finding has a fix. `apps` are the workloads by their labels."""
    found = {
        name: tuple(bad.object for bad in one.failed if name == _BUDGET or _POD_PATCHES[name](apps[bad.object]))
        for one in assessment.findings
        if (name := one.check.id) in FIXABLE
    }
    return {name: labels for name, labels in sorted(found.items()) if labels}


def fixes(app: Application, checks: Collection[str]) -> tuple[ClusterWrite, ...]:
    """Return the writes that fix these findings of a workload: one of its pod template, and a disruption budget."""
    patches = [_POD_PATCHES[check](app) for check in checks if check != _BUDGET]
    template = (template_write(app, {"spec": reduce(_merged, patches)}),) if patches else ()
    return (*template, _budget(app)) if _BUDGET in checks else template


def template_write(app: Application, patch: Json) -> ClusterWrite:
    """Return the write of a patch to the pod template, which expects the fields that it touches as they are now."""
    workload = app.workload
    paths = (f"spec.template.{part}.{field}" for part in patch for field in sorted(mapping(patch, part)))
    return patch_workload(workload, {"spec": {"template": patch}}, *paths)


def _budget(app: Application) -> ClusterWrite:
    at = app.workload.ref
    ref = ObjectRef(at.cluster, "policy/v1", "PodDisruptionBudget", "poddisruptionbudgets", at.namespace, at.name)
    body: Json = {
        "apiVersion": ref.api_version,
        "kind": ref.kind,
        "metadata": {"name": ref.name, "namespace": ref.namespace},
        "spec": {
            "maxUnavailable": 1,
            "unhealthyPodEvictionPolicy": "AlwaysAllow",
            "selector": mapping(app.workload.manifest, "spec.selector"),
        },
    }
    return ClusterWrite(ref, Verb.CREATE, body, None, Absent())


def _merged(one: Json, other: Json) -> Json:
    """Merge two patches; containers by their name, other lists by adding."""
    found: dict[str, JsonValue] = dict(one)
    for key, value in other.items():
        now = found.get(key)
        if isinstance(now, Mapping) and isinstance(value, Mapping):
            found[key] = _merged(now, value)
        elif key in _LISTS and isinstance(now, list) and isinstance(value, list):
            found[key] = [_merged(first, second) for first, second in zip(now, value, strict=True)]
        elif isinstance(now, list) and isinstance(value, list):
            found[key] = [*now, *value]
        else:
            found[key] = value
    return found
