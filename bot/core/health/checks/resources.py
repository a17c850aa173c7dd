"""Checks of resources: what containers request, and what scales them."""

from collections.abc import Callable, Iterator
from typing import Final

from bot.core.autoscaling.conflicts import fixed_replicas, rivals, unmeasurable
from bot.core.health.checks.check import Category, Check, Examine, Result, of_containers, of_pods
from bot.core.health.checks.inventory import Application, Inventory
from bot.core.json_values import Json, items, mapping, text
from bot.core.objects.quantity import quantity
from bot.core.severity import Severity

_AUTOSCALERS: Final = ("horizontalpodautoscalers",)


def _lacks(side: str, resource: str) -> Callable[[Json], str]:
    """A limit without a request counts as one: the API server copies it."""
    sides = (side,) if side == "limits" else (side, "limits")
    return lambda container: (
        "" if any(text(container, f"resources.{one}.{resource}") for one in sides) else "none is set"
    )


def _no_scaler(app: Application) -> str | None:
    if not app.workload.kind.has_replica_sets or app.workload.replicas < 2 or app.claims:
        return None
    return "" if app.autoscaler else f"it always has {app.workload.replicas} replicas"


def _bounds(app: Application) -> str | None:
    if app.least >= app.most:
        return f"minimum and maximum are both {app.most}: it cannot scale"
    return "the minimum is 1: one lost node stops it" if app.least < 2 else ""


def _memory_measure(app: Application) -> str | None:
    """A runtime that collects garbage uses its memory up to the limit: a low request keeps it at the maximum."""
    measured = any(
        text(one, "resource.name") == "memory" and text(one, "resource.target.type") == "Utilization"
        for one in items(app.autoscaler, "spec.metrics")
    )
    if not measured:
        return None
    for container in app.containers:
        request, limit = (text(container, f"resources.{side}.memory") for side in ("requests", "limits"))
        if request and limit and quantity(limit) > 2 * quantity(request):
            return f"{text(container, 'name')} may use {limit}, and its share is counted from {request}"
    return ""


def _rivals(app: Application) -> str | None:
    return _first(rivals(app.workload, mapping(app.autoscaler, "spec"), app.verticals)) if app.verticals else None


def _no_metrics(app: Application) -> str | None:
    """Only the failure counts: the words are those of the controller's metrics client."""
    said = text(app.autoscaler, "status.conditions[type=ScalingActive].message")
    return "the metrics API does not answer" if "unable to fetch metrics from resource metrics API" in said else None


def _without_target(inventory: Inventory) -> Iterator[Result]:
    """Ask the autoscaler itself: its target may be of a kind that was not read."""
    for name, one in inventory.objects.named("horizontalpodautoscalers").items():
        if text(one, "status.conditions[type=AbleToScale].reason") == "FailedGetScale":
            target = text(one, "spec.scaleTargetRef.name")
            yield Result(f"hpa/{name}", "spec.scaleTargetRef", f"it does not find {target}")


def _wrong_size(app: Application) -> str | None:
    advice = [one for vertical in app.verticals if not vertical.sets for one in vertical.recommendations]
    for one in advice:
        request = text(app.pod, f"containers[name={one.container}].resources.requests.{one.resource}")
        if request and not quantity(one.amount) / 2 <= quantity(request) <= 2 * quantity(one.amount):
            return f"{one.container} requests {request} of {one.resource}, and {one.amount} is recommended"
    return "" if advice else None


def _of_autoscalers(test: Callable[[Application], str | None], field: str) -> Examine:
    """Return a check of the autoscaler of each workload that has one."""

    def examine(inventory: Inventory) -> Iterator[Result]:
        for app in inventory.applications:
            if app.autoscaler and (what := test(app)) is not None:
                yield Result(f"hpa/{text(app.autoscaler, 'metadata.name')}", field, what, (app.label,))

    return examine


def _first(found: Iterator[str]) -> str:
    return next(found, "").rstrip(".")


CHECKS: Final = (
    Check(
        "cpu-request",
        Category.RESOURCES,
        Severity.WARNING,
        "No CPU request",
        "The scheduler puts the pod on nodes that have no CPU left for it.",
        "`check fix <app> cpu-request` proposes one from what it uses.",
        of_containers(_lacks("requests", "cpu"), "resources.requests.cpu"),
    ),
    Check(
        "memory-request",
        Category.RESOURCES,
        Severity.CRITICAL,
        "No memory request",
        "Its pods are the first to be killed when a node runs out of memory.",
        "`check fix <app> memory-request` proposes one from what it uses.",
        of_containers(_lacks("requests", "memory"), "resources.requests.memory"),
    ),
    Check(
        "memory-limit",
        Category.RESOURCES,
        Severity.WARNING,
        "No memory limit",
        "A leak can take the memory of all other pods on the node.",
        "`check fix <app> memory-limit` sets one.",
        of_containers(_lacks("limits", "memory"), "resources.limits.memory"),
    ),
    Check(
        "autoscaler-missing",
        Category.RESOURCES,
        Severity.INFO,
        "No autoscaler",
        "More load makes it slow, and less load wastes pods.",
        "`autoscale <app> --min 2 --max 6 --cpu 80` creates one.",
        of_pods(_no_scaler, "spec.replicas"),
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-bounds",
        Category.RESOURCES,
        Severity.WARNING,
        "Autoscaler without room",
        "It cannot follow the load, or falls back to a single pod.",
        "`autoscale <app> --min 2 --max 6` changes the bounds.",
        _of_autoscalers(_bounds, "spec.minReplicas"),
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-fixed-replicas",
        Category.RESOURCES,
        Severity.WARNING,
        "Manifest and autoscaler both set the replicas",
        "Each time the manifest is applied, the number of pods jumps back.",
        "Remove `replicas` from the manifest.",
        of_pods(lambda app: _first(fixed_replicas(app.workload)) if app.autoscaler else None, "spec.replicas"),
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-without-request",
        Category.RESOURCES,
        Severity.CRITICAL,
        "Autoscaler cannot measure",
        "It goes by a percentage of a request that is missing, so it never scales.",
        "Set the request with `resources`.",
        _of_autoscalers(
            lambda app: _first(unmeasurable(app.workload, mapping(app.autoscaler, "spec"))), "spec.metrics"
        ),
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-by-memory",
        Category.RESOURCES,
        Severity.WARNING,
        "Autoscaler goes by memory with a low request",
        "Many runtimes fill the memory that they may use, which keeps it at its maximum.",
        "Raise the request, or scale by CPU: `autoscale <app> --memory off`.",
        _of_autoscalers(_memory_measure, "spec.metrics"),
        _AUTOSCALERS,
    ),
    Check(
        "autoscalers-conflict",
        Category.RESOURCES,
        Severity.WARNING,
        "Two autoscalers work against each other",
        "One changes the requests by which the other one scales.",
        "Set the update mode of the VerticalPodAutoscaler to Off.",
        _of_autoscalers(_rivals, "spec.metrics"),
        ("horizontalpodautoscalers", "verticalpodautoscalers"),
    ),
    Check(
        "autoscaler-without-target",
        Category.RESOURCES,
        Severity.CRITICAL,
        "Autoscaler without a workload",
        "The app that it was meant for does not scale.",
        "Correct `scaleTargetRef`, or delete the autoscaler.",
        _without_target,
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-without-metrics",
        Category.RESOURCES,
        Severity.CRITICAL,
        "Autoscaler gets no metrics",
        "It keeps the number of pods, whatever the load is.",
        "Install or repair metrics-server.",
        _of_autoscalers(_no_metrics, "spec.metrics"),
        _AUTOSCALERS,
    ),
    Check(
        "request-size",
        Category.RESOURCES,
        Severity.INFO,
        "Request is far from what it uses",
        "A high request wastes nodes, and a low one crowds them.",
        "`vpa <app>` offers the recommended requests.",
        of_pods(_wrong_size, "spec.template.spec.containers"),
        ("verticalpodautoscalers",),
    ),
)
