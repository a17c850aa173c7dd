"""Checks of resources: what containers request, and what scales them."""

from collections.abc import Callable, Iterator
from typing import Final

from bot.core.autoscaling.conflicts import check_fixed_replicas, check_missing_requests, check_vertical_conflicts
from bot.core.checks.check import (
    Category,
    Check,
    CheckFunction,
    ObjectResult,
    build_container_check,
    build_workload_check,
)
from bot.core.checks.inventory import Application, Inventory
from bot.core.json_values import Json, get_items, get_mapping, get_text
from bot.core.objects.quantity import parse_quantity
from bot.core.severity import Severity

_AUTOSCALERS: Final = ("horizontalpodautoscalers",)


def _build_missing_amount_test(side: str, resource: str) -> Callable[[Json], str]:
    """A limit without a request counts as one: the API server copies it."""
    sides = (side,) if side == "limits" else (side, "limits")
    return lambda container: (
        "" if any(get_text(container, f"resources.{side}.{resource}") for side in sides) else "none is set"
    )


def _check_autoscaler_exists(app: Application) -> str | None:
    if not app.workload.kind.has_replica_sets or app.workload.replicas < 2 or app.claims:
        return None
    return "" if app.autoscaler else f"it always has {app.workload.replicas} replicas"


def _check_autoscaler_bounds(app: Application) -> str | None:
    if app.min_replicas >= app.max_replicas:
        return f"minimum and maximum are both {app.max_replicas}: it cannot scale"
    return "the minimum is 1: one lost node stops it" if app.min_replicas < 2 else ""


def _check_memory_metric(app: Application) -> str | None:
    """A runtime that collects garbage uses its memory up to the limit: a low request keeps it at the maximum."""
    measured = any(
        get_text(metric, "resource.name") == "memory" and get_text(metric, "resource.target.type") == "Utilization"
        for metric in get_items(app.autoscaler, "spec.metrics")
    )
    if not measured:
        return None
    for container in app.containers:
        request, limit = (get_text(container, f"resources.{side}.memory") for side in ("requests", "limits"))
        if request and limit and parse_quantity(limit) > 2 * parse_quantity(request):
            return f"{get_text(container, 'name')} may use {limit}, and its share is counted from {request}"
    return ""


def _check_autoscaler_conflict(app: Application) -> str | None:
    return (
        _take_first_message(
            check_vertical_conflicts(app.workload, get_mapping(app.autoscaler, "spec"), app.vertical_autoscalers)
        )
        if app.vertical_autoscalers
        else None
    )


def _check_autoscaler_metrics(app: Application) -> str | None:
    """Only the failure counts: the words are those of the controller's metrics client."""
    message = get_text(app.autoscaler, "status.conditions[type=ScalingActive].message")
    return "the metrics API does not answer" if "unable to fetch metrics from resource metrics API" in message else None


def _check_autoscaler_target(inventory: Inventory) -> Iterator[ObjectResult]:
    """Ask the autoscaler itself: its target may be of a kind that was not read."""
    for name, autoscaler in inventory.objects.index_by_name("horizontalpodautoscalers").items():
        if get_text(autoscaler, "status.conditions[type=AbleToScale].reason") == "FailedGetScale":
            target = get_text(autoscaler, "spec.scaleTargetRef.name")
            yield ObjectResult(f"hpa/{name}", "spec.scaleTargetRef", f"it does not find {target}")


def _check_request_size(app: Application) -> str | None:
    advice = [
        recommendation
        for vertical in app.vertical_autoscalers
        if not vertical.controlled_resources
        for recommendation in vertical.recommendations
    ]
    for recommendation in advice:
        request = get_text(
            app.pod, f"containers[name={recommendation.container}].resources.requests.{recommendation.resource}"
        )
        if request and not parse_quantity(recommendation.amount) / 2 <= parse_quantity(request) <= 2 * parse_quantity(
            recommendation.amount
        ):
            return (
                f"{recommendation.container} requests {request} of {recommendation.resource}, "
                f"and {recommendation.amount} is recommended"
            )
    return "" if advice else None


def _build_autoscaler_check(test: Callable[[Application], str | None], field: str) -> CheckFunction:
    """Return a check of the autoscaler of each workload that has one."""

    def examine(inventory: Inventory) -> Iterator[ObjectResult]:
        for app in inventory.applications:
            if app.autoscaler and (problem := test(app)) is not None:
                yield ObjectResult(f"hpa/{get_text(app.autoscaler, 'metadata.name')}", field, problem, (app.label,))

    return examine


def _take_first_message(messages: Iterator[str]) -> str:
    return next(messages, "").rstrip(".")


CHECKS: Final = (
    Check(
        "cpu-request",
        Category.RESOURCES,
        Severity.WARNING,
        "No CPU request",
        "The scheduler puts the pod on nodes that have no CPU left for it.",
        "`check fix <app> cpu-request` proposes one from what it uses.",
        build_container_check(_build_missing_amount_test("requests", "cpu"), "resources.requests.cpu"),
    ),
    Check(
        "memory-request",
        Category.RESOURCES,
        Severity.CRITICAL,
        "No memory request",
        "Its pods are the first to be killed when a node runs out of memory.",
        "`check fix <app> memory-request` proposes one from what it uses.",
        build_container_check(_build_missing_amount_test("requests", "memory"), "resources.requests.memory"),
    ),
    Check(
        "memory-limit",
        Category.RESOURCES,
        Severity.WARNING,
        "No memory limit",
        "A leak can take the memory of all other pods on the node.",
        "`check fix <app> memory-limit` sets one.",
        build_container_check(_build_missing_amount_test("limits", "memory"), "resources.limits.memory"),
    ),
    Check(
        "autoscaler-missing",
        Category.RESOURCES,
        Severity.INFO,
        "No autoscaler",
        "More load makes it slow, and less load wastes pods.",
        "`autoscale <app> --min 2 --max 6 --cpu 80` creates one.",
        build_workload_check(_check_autoscaler_exists, "spec.replicas"),
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-bounds",
        Category.RESOURCES,
        Severity.WARNING,
        "Autoscaler without room",
        "It cannot follow the load, or falls back to a single pod.",
        "`autoscale <app> --min 2 --max 6` changes the bounds.",
        _build_autoscaler_check(_check_autoscaler_bounds, "spec.minReplicas"),
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-fixed-replicas",
        Category.RESOURCES,
        Severity.WARNING,
        "Manifest and autoscaler both set the replicas",
        "Each time the manifest is applied, the number of pods jumps back.",
        "Remove `replicas` from the manifest.",
        build_workload_check(
            lambda app: _take_first_message(check_fixed_replicas(app.workload)) if app.autoscaler else None,
            "spec.replicas",
        ),
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-without-request",
        Category.RESOURCES,
        Severity.CRITICAL,
        "Autoscaler cannot measure",
        "It goes by a percentage of a request that is missing, so it never scales.",
        "Set the request with `resources`.",
        _build_autoscaler_check(
            lambda app: _take_first_message(check_missing_requests(app.workload, get_mapping(app.autoscaler, "spec"))),
            "spec.metrics",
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
        _build_autoscaler_check(_check_memory_metric, "spec.metrics"),
        _AUTOSCALERS,
    ),
    Check(
        "autoscalers-conflict",
        Category.RESOURCES,
        Severity.WARNING,
        "Two autoscalers work against each other",
        "One changes the requests by which the other one scales.",
        "Set the update mode of the VerticalPodAutoscaler to Off.",
        _build_autoscaler_check(_check_autoscaler_conflict, "spec.metrics"),
        ("horizontalpodautoscalers", "verticalpodautoscalers"),
    ),
    Check(
        "autoscaler-without-target",
        Category.RESOURCES,
        Severity.CRITICAL,
        "Autoscaler without a workload",
        "The app that it was meant for does not scale.",
        "Correct `scaleTargetRef`, or delete the autoscaler.",
        _check_autoscaler_target,
        _AUTOSCALERS,
    ),
    Check(
        "autoscaler-without-metrics",
        Category.RESOURCES,
        Severity.CRITICAL,
        "Autoscaler gets no metrics",
        "It keeps the number of pods, whatever the load is.",
        "Install or repair metrics-server.",
        _build_autoscaler_check(_check_autoscaler_metrics, "spec.metrics"),
        _AUTOSCALERS,
    ),
    Check(
        "request-size",
        Category.RESOURCES,
        Severity.INFO,
        "Request is far from what it uses",
        "A high request wastes nodes, and a low one crowds them.",
        "`vpa <app>` offers the recommended requests.",
        build_workload_check(_check_request_size, "spec.template.spec.containers"),
        ("verticalpodautoscalers",),
    ),
)
