"""The rules of one container: image, ports, environment, mounts, probes and resources."""

from __future__ import annotations

import re
from collections.abc import Set as AbstractSet

from bot.demo.fields import FieldErrors
from bot.demo.objects import Json
from bot.demo.quantity import parse_quantity
from bot.demo.validation_names import check_label, check_port

_ENV_NAME_MESSAGE = "a valid environment variable name must consist only of printable ASCII characters other than '='"
_PROTOCOLS = ("SCTP", "TCP", "UDP")
_STANDARD = frozenset({"cpu", "memory", "ephemeral-storage"})
_HANDLERS = ("exec", "httpGet", "tcpSocket", "grpc", "sleep")
# What a container can learn of its pod by a fieldRef in its environment.
_POD_FIELDS = re.compile(
    r"metadata\.(name|namespace|uid|annotations\['.+'\]|labels\['.+'\])"
    r"|spec\.(nodeName|serviceAccountName)|status\.(hostIPs?|podIPs?)"
)


def check_container(container: Json, path: str, volumes: AbstractSet[str], problems: FieldErrors) -> None:
    """Collect what is wrong with a defaulted container; ``volumes`` are the names that it may mount."""
    if not container.get("name"):
        problems.add_required(f"{path}.name")
    else:
        check_label(container["name"], f"{path}.name", problems)
    if not container.get("image"):
        problems.add_required(f"{path}.image")
    if (policy := container.get("imagePullPolicy")) not in {"Always", "IfNotPresent", "Never"}:
        problems.add_unsupported(f"{path}.imagePullPolicy", policy, ("Always", "IfNotPresent", "Never"))
    _check_ports(container, path, problems)
    _check_environment(container, path, problems)
    _check_mounts(container, path, volumes, problems)
    for name in ("livenessProbe", "readinessProbe", "startupProbe"):
        if (probe := container.get(name)) is not None:
            _check_probe(probe, f"{path}.{name}", problems)
            if name != "readinessProbe" and probe.get("successThreshold") != 1:
                problems.add_invalid(f"{path}.{name}.successThreshold", probe.get("successThreshold"), "must be 1")
    _check_resources(container.get("resources") or {}, f"{path}.resources", problems)


def _check_ports(container: Json, path: str, problems: FieldErrors) -> None:
    names: set[str] = set()
    for index, port in enumerate(container.get("ports") or ()):
        item_path = f"{path}.ports[{index}]"
        if name := port.get("name", ""):
            check_port(name, f"{item_path}.name", problems)
            if name in names:
                problems.add_duplicate(f"{item_path}.name", name)
            names.add(name)
        if not port.get("containerPort"):
            problems.add_required(f"{item_path}.containerPort")
        else:
            check_port(port["containerPort"], f"{item_path}.containerPort", problems)
        if port["protocol"] not in _PROTOCOLS:
            problems.add_unsupported(f"{item_path}.protocol", port["protocol"], _PROTOCOLS)


def _check_environment(container: Json, path: str, problems: FieldErrors) -> None:
    for index, variable in enumerate(container.get("env") or ()):
        item_path, name = f"{path}.env[{index}]", variable.get("name", "")
        if not name:
            problems.add_required(f"{item_path}.name")
        elif not re.fullmatch(r"[ -<>-~]+", name):
            problems.add_invalid(f"{item_path}.name", name, _ENV_NAME_MESSAGE)
        if (source := variable.get("valueFrom")) is not None:
            _check_value_source(source, f"{item_path}.valueFrom", problems, has_value=bool(variable.get("value")))
    for index, source in enumerate(container.get("envFrom") or ()):
        refs = [key for key in ("configMapRef", "secretRef") if key in source]
        for key in refs:
            if not source[key].get("name"):
                problems.add_required(f"{path}.envFrom[{index}].{key}.name")
        if not refs:
            problems.add_invalid(f"{path}.envFrom", "", "must specify one of: `configMapRef` or `secretRef`")
        elif len(refs) > 1:
            problems.add_invalid(f"{path}.envFrom", "", "may not have more than one field specified at a time")


def _check_value_source(source: Json, path: str, problems: FieldErrors, *, has_value: bool) -> None:
    field = (source.get("fieldRef") or {}).get("fieldPath")
    if field is not None and not _POD_FIELDS.fullmatch(field):
        detail = f"error converting fieldPath: field label not supported: {field}"
        problems.add_invalid(f"{path}.fieldRef.fieldPath", field, detail)
    if not source:
        choices = "`fieldRef`, `resourceFieldRef`, `configMapKeyRef`, `secretKeyRef` or `fileKeyRef`"
        problems.add_invalid(path, "", f"must specify one of: {choices}")
    elif has_value:
        problems.add_invalid(path, "", "may not be specified when `value` is not empty")
    elif len(source) > 1:
        problems.add_invalid(path, "", "may not have more than one field specified at a time")


def _check_mounts(container: Json, path: str, volumes: AbstractSet[str], problems: FieldErrors) -> None:
    paths: set[str] = set()
    for index, mount in enumerate(container.get("volumeMounts") or ()):
        item_path = f"{path}.volumeMounts[{index}]"
        if mount.get("name") not in volumes:
            problems.add_not_found(f"{item_path}.name", mount.get("name"))
        if not mount.get("mountPath"):
            problems.add_required(f"{item_path}.mountPath")
        elif mount["mountPath"] in paths:
            problems.add_invalid(f"{item_path}.mountPath", mount["mountPath"], "must be unique")
        paths.add(mount.get("mountPath", ""))


def _check_probe(probe: Json, path: str, problems: FieldErrors) -> None:
    handlers = [key for key in _HANDLERS if key in probe]
    for key in handlers[1:]:
        problems.add_forbidden(f"{path}.{key}", "may not specify more than 1 handler type")
    if not handlers:
        problems.add_required(path, "must specify a handler type")
    for key in ("httpGet", "tcpSocket"):
        if key in probe:
            check_port(probe[key].get("port", ""), f"{path}.{key}.port", problems)
    for key in ("initialDelaySeconds", "timeoutSeconds", "periodSeconds", "successThreshold", "failureThreshold"):
        if probe.get(key, 0) < 0:
            problems.add_invalid(f"{path}.{key}", probe[key], "must be greater than or equal to 0")


def _check_resources(resources: Json, path: str, problems: FieldErrors) -> None:
    limits, requests = resources.get("limits") or {}, resources.get("requests") or {}
    for field, amounts in (("limits", limits), ("requests", requests)):
        for name, amount in amounts.items():
            item_path = f"{path}.{field}[{name}]"
            if "/" not in name and name not in _STANDARD and not name.startswith("hugepages-"):
                problems.add_invalid(item_path, name, "must be a standard resource type or fully qualified")
                problems.add_invalid(item_path, name, "must be a standard resource for containers")
            if parse_quantity(amount) < 0:
                problems.add_invalid(item_path, amount, "must be greater than or equal to 0")
    for name, amount in requests.items():
        if name in limits and parse_quantity(amount) > parse_quantity(limits[name]):
            problems.add_invalid(
                f"{path}.requests", amount, f"must be less than or equal to {name} limit of {limits[name]}"
            )
