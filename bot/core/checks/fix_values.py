"""Fixes that need a value: it is typed, or proposed from what the cluster has measured. None is made up."""

import math
import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from functools import partial
from typing import Final

from bot.core.checks.inventory import Application
from bot.core.cluster import Reader
from bot.core.errors import Forbidden, NotFound, Unavailable
from bot.core.json_values import Json, get_items, get_path, get_text
from bot.core.objects.quantity import parse_quantity

_MEBI: Final = 2**20
_PORT_AND_PATH: Final = re.compile(r"([a-z0-9-]{1,15})(/\S*)", re.ASCII)
_LABEL_VALUE: Final = re.compile(r"[A-Za-z0-9]([-\w.]{0,61}[A-Za-z0-9])?", re.ASCII)


@dataclass(frozen=True, slots=True)
class FixValue:
    """The value that a fix needs: its `name`, its `format_hint`, and the `patch` of the pod template that sets it.

    `patch` gets the container and the value, and raises ValueError. A container with one of `fields` needs no value;
    without `fields` the value is for the whole pod. `resource` is what the value is an amount of.
    """

    name: str
    format_hint: str
    patch: Callable[[Json, str], Json]
    fields: tuple[str, ...] = ()
    resource: str = ""

    def find_unset_containers(self, app: Application) -> Mapping[str, Json]:
        """Return the containers that need the value, by name; a single one named "" stands for the whole pod."""
        if not self.fields:
            return {"": {}}
        return {
            get_text(container, "name"): container
            for container in app.containers
            if not any(get_path(container, at) for at in self.fields)
        }


def _build_container_patch(container: Json, fields: Json) -> Json:
    return {"spec": {"containers": [{"name": get_text(container, "name"), **fields}]}}


def _build_amount_patch(side: str, resource: str, container: Json, value: str) -> Json:
    # `256` and `256m` are bytes and thousandths of bytes: Kubernetes takes them, and no one means them.
    if parse_quantity(value) <= 0 or (resource == "memory" and parse_quantity(value) < _MEBI):
        raise ValueError(value)
    return _build_container_patch(container, {"resources": {side: {resource: value}}})


def _build_probe_patch(container: Json, value: str) -> Json:
    match = _PORT_AND_PATH.fullmatch(value)
    if match is None:
        raise ValueError(value)
    is_named_port = match[1] in [get_text(port, "name") for port in get_items(container, "ports")]
    http_get: Json = {"port": match[1] if is_named_port else int(match[1]), "path": match[2]}
    return _build_container_patch(container, {"readinessProbe": {"httpGet": http_get}})


def _build_team_patch(_: Json, value: str) -> Json:
    if not _LABEL_VALUE.fullmatch(value):
        raise ValueError(value)
    return {"metadata": {"labels": {"team": value}}}


def _define_resource_value(name: str, side: str, resource: str, example: str) -> FixValue:
    fields = (f"resources.{side}.{resource}", f"resources.limits.{resource}")
    return FixValue(
        name, f"an amount such as `{example}`", partial(_build_amount_patch, side, resource), fields, resource
    )


FIX_VALUES: Final = {
    "cpu-request": _define_resource_value("CPU request", "requests", "cpu", "100m"),
    "memory-request": _define_resource_value("memory request", "requests", "memory", "256Mi"),
    "memory-limit": _define_resource_value("memory limit", "limits", "memory", "512Mi"),
    "readiness-probe": FixValue(
        "readiness probe", "a port and a path such as `8080/ready`", _build_probe_patch, ("readinessProbe",)
    ),
    "owner": FixValue("team", "one word such as `payments`", _build_team_patch),
}


async def read_observed_usage(reader: Reader, app: Application, container: str, resource: str) -> tuple[str, str]:
    """Return what a container uses of a resource, and a sentence with its source. The amount is "" if unknown."""
    for vertical in app.vertical_autoscalers:
        for recommendation in vertical.recommendations:
            if (recommendation.container, recommendation.resource) == (container, resource):
                value = parse_quantity(recommendation.amount)
                amount = f"{math.ceil(value * 1000)}m" if resource == "cpu" else f"{math.ceil(value / _MEBI)}Mi"
                return amount, f"The vertical autoscaler `{vertical.name}` recommends a request of {amount}."
    try:
        pods = await reader.metrics.list_pod_usage(app.workload.place.namespace, app.workload.selector)
    except (NotFound, Forbidden, Unavailable) as error:
        return "", f"I do not know what it uses. {error.message}"
    peak = max((pod.cpu_millicores if resource == "cpu" else pod.memory_mib for pod in pods), default=0)
    if not peak:
        return "", "I do not know what it uses: none of its pods has been measured."
    amount = f"{peak}m" if resource == "cpu" else f"{peak}Mi"
    if len(app.containers) > 1:
        return "", f"All containers of its busiest pod together use {amount} now."
    return amount, f"Its busiest pod uses {amount} now. Its peak may be higher."
