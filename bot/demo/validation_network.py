"""The rules of Services and Ingresses."""

from __future__ import annotations

import re
from ipaddress import ip_address, ip_network

from bot.demo.fields import FieldErrors
from bot.demo.objects import Json
from bot.demo.validation_names import SUBDOMAIN, SUBDOMAIN_MESSAGE, check_key, check_label, check_port, check_subdomain

ADDRESSES = ip_network("10.96.0.0/16")
"""Where the addresses of Services come from."""

_TYPES = ("ClusterIP", "ExternalName", "LoadBalancer", "NodePort")
_PROTOCOLS = ("SCTP", "TCP", "UDP")
_PATH_TYPES = ("Exact", "ImplementationSpecific", "Prefix")


def check_service(new: Json, old: Json | None, problems: FieldErrors) -> None:
    """Collect what is wrong with a defaulted Service; ``old`` is given for an update."""
    spec = new["spec"]
    if not spec.get("ports") and spec["type"] != "ExternalName" and spec.get("clusterIP") != "None":
        problems.add_required("spec.ports")
    if spec["type"] == "ExternalName":
        if not spec.get("externalName"):
            problems.add_required("spec.externalName")
        else:
            check_subdomain(spec["externalName"], "spec.externalName", problems)
    _check_service_ports(spec, problems)
    for key in spec.get("selector") or {}:
        check_key(key, "spec.selector", problems)
    if spec["sessionAffinity"] not in {"ClientIP", "None"}:
        problems.add_unsupported("spec.sessionAffinity", spec["sessionAffinity"], ("ClientIP", "None"))
    elif spec["sessionAffinity"] == "ClientIP":
        seconds = spec["sessionAffinityConfig"]["clientIP"]["timeoutSeconds"]
        if not 0 < seconds <= 86400:
            field_path = "spec.sessionAffinityConfig.clientIP.timeoutSeconds"
            problems.add_invalid(field_path, seconds, "must be greater than 0 and less than 86400")
    if spec["type"] not in _TYPES:
        problems.add_unsupported("spec.type", spec["type"], _TYPES)
    policy = spec.get("externalTrafficPolicy", "Cluster")
    if policy not in {"Cluster", "Local"}:
        problems.add_unsupported("spec.externalTrafficPolicy", policy, ("Cluster", "Local"))
    _check_cluster_ip(spec, None if old is None else old["spec"], problems)


def _check_service_ports(spec: Json, problems: FieldErrors) -> None:
    names: set[str] = set()
    used: set[tuple[str, int]] = set()
    for index, port in enumerate(spec.get("ports") or ()):
        path, name = f"spec.ports[{index}]", port.get("name", "")
        if len(spec["ports"]) > 1 and not name:
            problems.add_required(f"{path}.name")
        elif name:
            check_label(name, f"{path}.name", problems)
            if name in names:
                problems.add_duplicate(f"{path}.name", name)
        names.add(name)
        check_port(port["port"], f"{path}.port", problems)
        if port["protocol"] not in _PROTOCOLS:
            problems.add_unsupported(f"{path}.protocol", port["protocol"], _PROTOCOLS)
        check_port(port["targetPort"], f"{path}.targetPort", problems)
        if (node := port.get("nodePort", 30000)) not in range(30000, 32768):
            detail = "provided port is not in the valid range. The range of valid ports is 30000-32767"
            problems.add_invalid(f"{path}.nodePort", node, detail)
        if (served := (port["protocol"], port["port"])) in used:
            go_port = {"Name": "", "Protocol": served[0], "AppProtocol": None, "Port": served[1]}
            problems.add_duplicate(path, {**go_port, "TargetPort": 0, "NodePort": 0})
        used.add(served)


def _check_cluster_ip(spec: Json, old: Json | None, problems: FieldErrors) -> None:
    address, old_address = spec.get("clusterIP"), (old or {}).get("clusterIP")
    if spec["type"] == "ExternalName" or not address or address == "None" == (old_address or "None"):
        return
    if old_address and address != old_address:
        problems.add_invalid("spec.clusterIPs[0]", [address], "may not change once set")
    elif not old_address and address != "None" and (not _is_address(address) or ip_address(address) not in ADDRESSES):
        detail = (
            f"failed to allocate IP {address}: the provided IP ({address}) is not in the valid range. The range of "
            f"valid IPs is {ADDRESSES}"
        )
        problems.add_invalid("spec.clusterIPs", [address], detail)


def _is_address(text: str) -> bool:
    try:
        ip_address(text)
    except ValueError:
        return False
    return True


def check_ingress(new: Json, _old: Json | None, problems: FieldErrors) -> None:
    """Collect what is wrong with an Ingress."""
    spec = new.get("spec") or {}
    if not spec.get("rules") and "defaultBackend" not in spec:
        problems.add_invalid("spec", None, "either `defaultBackend` or `rules` must be specified")
    if "defaultBackend" in spec:
        _check_backend(spec["defaultBackend"], "spec.defaultBackend", problems)
    for index, rule in enumerate(spec.get("rules") or ()):
        path = f"spec.rules[{index}]"
        _check_host(rule.get("host", ""), f"{path}.host", problems)
        if "http" in rule:
            if not rule["http"].get("paths"):
                problems.add_required(f"{path}.http.paths")
            for position, http_path in enumerate(rule["http"].get("paths") or ()):
                _check_ingress_path(http_path, f"{path}.http.paths[{position}]", problems)
    for index, tls in enumerate(spec.get("tls") or ()):
        for position, host in enumerate(tls.get("hosts") or ()):
            _check_host(host, f"spec.tls[{index}].hosts[{position}]", problems)
    if name := spec.get("ingressClassName"):
        check_subdomain(name, "spec.ingressClassName", problems)


def _check_host(host: str, path: str, problems: FieldErrors) -> None:
    if _is_address(host):
        problems.add_invalid(path, host, "must be a DNS name, not an IP address")
    elif host and not re.fullmatch(SUBDOMAIN, host.removeprefix("*.")):
        problems.add_invalid(path, host, SUBDOMAIN_MESSAGE)


def _check_ingress_path(http_path: Json, path: str, problems: FieldErrors) -> None:
    kind, text = http_path.get("pathType"), http_path.get("path", "")
    if kind is None:
        problems.add_required(f"{path}.pathType", "pathType must be specified")
        return
    if kind not in _PATH_TYPES:
        problems.add_unsupported(f"{path}.pathType", kind, _PATH_TYPES)
    elif not text.startswith("/") and (text or kind != "ImplementationSpecific"):
        problems.add_invalid(f"{path}.path", text, "must be an absolute path")
    elif kind != "ImplementationSpecific":
        for part in ("//", "/./", "/../", "%2f", "%2F"):
            if part in text:
                problems.add_invalid(f"{path}.path", text, f"must not contain '{part}'")
        for end in ("/..", "/."):
            if text.endswith(end):
                problems.add_invalid(f"{path}.path", text, f"cannot end with '{end}'")
    _check_backend(http_path.get("backend") or {}, f"{path}.backend", problems)


def _check_backend(backend: Json, path: str, problems: FieldErrors) -> None:
    service = backend.get("service")
    if service is None:
        if "resource" not in backend:
            problems.add_invalid(path, "", "resource or service backend is required")
        return
    if "resource" in backend:
        problems.add_invalid(path, "", "cannot set both resource and service backends")
        return
    if not service.get("name"):
        problems.add_required(f"{path}.service.name")
    else:
        check_label(service["name"], f"{path}.service.name", problems)
    port = service.get("port") or {}
    if port.get("name") and port.get("number"):
        problems.add_invalid(path, "", "cannot set both port name & port number")
    elif not port.get("name") and not port.get("number"):
        problems.add_required(path, "port name or number is required")
    else:
        field = "name" if port.get("name") else "number"
        check_port(port[field], f"{path}.service.port.{field}", problems)
