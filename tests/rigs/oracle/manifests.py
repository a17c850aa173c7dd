"""The workloads of the oracle's cases, and the steps of their past, in as few words as each case needs."""

from typing import Any, Final

from rigs.oracle.compare import Json, PriorStep

LAST_APPLIED: Final = "kubectl.kubernetes.io/last-applied-configuration"
CAUSE: Final = "kubernetes.io/change-cause"

KINDS: Final = ("deploy", "sts", "ds")
"""As people type them; the order of all tables."""

_NAMES: Final = {
    "deploy": ("Deployment", "deployments.apps"),
    "sts": ("StatefulSet", "statefulsets.apps"),
    "ds": ("DaemonSet", "daemonsets.apps"),
}


def make_container(image: str = "web:v1", name: str = "web") -> Json:
    return {"name": name, "image": image}


def make_workload(
    kind: str,
    *containers: Json,
    name: str = "web",
    labels: Json | None = None,
    annotations: Json | None = None,
    init: tuple[Json, ...] = (),
    **spec: Any,
) -> Json:
    """A Deployment, StatefulSet (of three replicas) or DaemonSet; without containers it has one, `web`."""
    own = {"app": name}
    inside: Json = {"containers": list(containers) or [make_container()]}
    if init:
        inside["initContainers"] = list(init)
    template = {"metadata": {"labels": own}, "spec": inside}
    fixed: Json = {"selector": {"matchLabels": own}, "template": template}
    if kind != "ds":
        fixed["replicas"] = 3
    if kind == "sts":
        fixed["serviceName"] = name
    return {
        "apiVersion": "apps/v1",
        "kind": _NAMES[kind][0],
        "metadata": {
            "name": name,
            "labels": own if labels is None else labels,
            **({"annotations": annotations} if annotations else {}),
        },
        "spec": fixed | spec,
    }


def make_autoscaler(kind: str, minimum: int, maximum: int, name: str = "web") -> Json:
    target = {"apiVersion": "apps/v1", "kind": _NAMES[kind][0], "name": name}
    cpu = {"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}}}
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": name},
        "spec": {"scaleTargetRef": target, "minReplicas": minimum, "maxReplicas": maximum, "metrics": [cpu]},
    }


def make_patch_step(kind: str, body: Json, *, name: str = "web", settles: bool = True) -> PriorStep:
    return PriorStep(_NAMES[kind][1], name, body, settles)


def make_image_step(kind: str, to: str, *, name: str = "web", inside: str = "web", settles: bool = True) -> PriorStep:
    """A new image of one container, as `set image` would have done it."""
    body = {"spec": {"template": {"spec": {"containers": [make_container(to, inside)]}}}}
    return make_patch_step(kind, body, name=name, settles=settles)


def make_version_steps(kind: str, *tags: str, name: str = "web") -> tuple[PriorStep, ...]:
    """One step for each tag of `web`."""
    return tuple(make_image_step(kind, f"web:{tag}", name=name) for tag in tags)


def make_spec_step(kind: str, **fields: Any) -> PriorStep:
    return make_patch_step(kind, {"spec": fields})


def make_annotation_step(kind: str, notes: dict[str, str | None]) -> PriorStep:
    """Annotations of the workload itself; None takes one away."""
    return make_patch_step(kind, {"metadata": {"annotations": notes}})
