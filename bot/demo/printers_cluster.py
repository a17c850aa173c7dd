"""Table rows for nodes, namespaces, events, network, configuration and storage."""

from __future__ import annotations

from datetime import datetime

from bot.demo.cells import Printer, format_age, format_labels, format_selector, format_since, join_items, parse_columns
from bot.demo.objects import Json, get_annotations, get_labels, get_name


def _print_node(obj: Json, now: datetime) -> list[object]:
    status = obj.get("status") or {}
    conditions = {item["type"]: item["status"] for item in status.get("conditions") or ()}
    word = {"True": "Ready", None: "Unknown"}.get(conditions.get("Ready"), "NotReady")
    if (obj.get("spec") or {}).get("unschedulable"):
        word += ",SchedulingDisabled"
    prefix = "node-role.kubernetes.io/"
    roles = sorted(key.removeprefix(prefix) for key in get_labels(obj) if key.startswith(prefix))
    addresses = {item["type"]: item["address"] for item in status.get("addresses") or ()}
    info = status.get("nodeInfo") or {}
    return [
        get_name(obj),
        word,
        join_items(roles),
        format_age(obj, now),
        info.get("kubeletVersion", ""),
        addresses.get("InternalIP", "<none>"),
        addresses.get("ExternalIP", "<none>"),
        info.get("osImage", "<unknown>"),
        info.get("kernelVersion", "<unknown>"),
        info.get("containerRuntimeVersion", "<unknown>"),
    ]


def _print_namespace(obj: Json, now: datetime) -> list[object]:
    return [get_name(obj), (obj.get("status") or {}).get("phase", ""), format_age(obj, now)]


def _print_event(obj: Json, now: datetime) -> list[object]:
    first = obj.get("firstTimestamp") or obj.get("eventTime")
    last = (obj.get("series") or {}).get("lastObservedTime") or obj.get("lastTimestamp") or first
    involved, source = obj.get("involvedObject") or {}, obj.get("source") or {}
    reporter = source.get("component") or obj.get("reportingComponent") or ""
    host = source.get("host") or obj.get("reportingInstance") or ""
    return [
        format_since(last, now),
        obj.get("type", ""),
        obj.get("reason", ""),
        f"{involved.get('kind', '').lower()}/{involved.get('name', '')}",
        involved.get("fieldPath", ""),
        ", ".join(filter(None, (reporter, host))),
        str(obj.get("message", "")).strip(),
        format_since(first, now),
        (obj.get("series") or {}).get("count") or obj.get("count") or 1,
        get_name(obj),
    ]


def _print_service(obj: Json, now: datetime) -> list[object]:
    spec = obj["spec"]
    ports = [
        f"{port['port']}{':' + str(port['nodePort']) if port.get('nodePort') else ''}/{port.get('protocol', 'TCP')}"
        for port in spec.get("ports") or ()
    ]
    return [
        get_name(obj),
        spec.get("type", "ClusterIP"),
        spec.get("clusterIP") or "<none>",
        _format_external_ips(obj),
        join_items(ports),
        format_age(obj, now),
        format_labels(spec.get("selector")),
    ]


def _format_external_ips(obj: Json) -> str:
    spec = obj["spec"]
    addresses = list(spec.get("externalIPs") or ())
    match spec.get("type"):
        case "LoadBalancer":
            points = ((obj.get("status") or {}).get("loadBalancer") or {}).get("ingress") or ()
            addresses = [*(point.get("ip") or point.get("hostname") or "" for point in points), *addresses]
            return join_items(addresses, "<pending>")
        case "ExternalName":
            return str(spec.get("externalName", ""))
        case _:
            return join_items(addresses)


def _print_ingress(obj: Json, now: datetime) -> list[object]:
    spec = obj.get("spec") or {}
    hosts = [rule["host"] for rule in spec.get("rules") or () if rule.get("host")]
    points = ((obj.get("status") or {}).get("loadBalancer") or {}).get("ingress") or ()
    return [
        get_name(obj),
        spec.get("ingressClassName") or "<none>",
        join_items(hosts, "*"),
        join_items((point.get("ip") or point.get("hostname") or "" for point in points), ""),
        "80, 443" if spec.get("tls") else "80",
        format_age(obj, now),
    ]


def _print_config_map(obj: Json, now: datetime) -> list[object]:
    return [get_name(obj), len(obj.get("data") or ()) + len(obj.get("binaryData") or ()), format_age(obj, now)]


def _print_secret(obj: Json, now: datetime) -> list[object]:
    return [get_name(obj), obj.get("type", ""), len(obj.get("data") or ()), format_age(obj, now)]


_MODES = {"ReadWriteOnce": "RWO", "ReadOnlyMany": "ROX", "ReadWriteMany": "RWX", "ReadWriteOncePod": "RWOP"}


def _format_access_modes(modes: list[str] | None) -> str:
    return ",".join(_MODES.get(mode, mode) for mode in modes or ())


def _print_claim(obj: Json, now: datetime) -> list[object]:
    spec, status = obj["spec"], obj.get("status") or {}
    is_bound = bool(spec.get("volumeName"))
    return [
        get_name(obj),
        "Terminating" if obj["metadata"].get("deletionTimestamp") else status.get("phase", ""),
        spec.get("volumeName", ""),
        (status.get("capacity") or {}).get("storage", "") if is_bound else "",
        _format_access_modes(status.get("accessModes")) if is_bound else "",
        spec.get("storageClassName", ""),
        spec.get("volumeAttributesClassName") or "<unset>",
        format_age(obj, now),
        spec.get("volumeMode", "Filesystem"),
    ]


def _print_volume(obj: Json, now: datetime) -> list[object]:
    spec, status = obj["spec"], obj.get("status") or {}
    claim = spec.get("claimRef")
    return [
        get_name(obj),
        (spec.get("capacity") or {}).get("storage", ""),
        _format_access_modes(spec.get("accessModes")),
        spec.get("persistentVolumeReclaimPolicy", ""),
        "Terminating" if obj["metadata"].get("deletionTimestamp") else status.get("phase", ""),
        f"{claim.get('namespace', '')}/{claim['name']}" if claim else "",
        spec.get("storageClassName", ""),
        spec.get("volumeAttributesClassName") or "<unset>",
        status.get("reason", ""),
        format_age(obj, now),
        spec.get("volumeMode", "Filesystem"),
    ]


def _print_storage_class(obj: Json, now: datetime) -> list[object]:
    is_default = get_annotations(obj).get("storageclass.kubernetes.io/is-default-class") == "true"
    return [
        f"{get_name(obj)} (default)" if is_default else get_name(obj),
        obj.get("provisioner", ""),
        obj.get("reclaimPolicy", "Delete"),
        obj.get("volumeBindingMode", "Immediate"),
        str(bool(obj.get("allowVolumeExpansion"))).lower(),
        format_age(obj, now),
    ]


def _join_first_three(items: list[str]) -> str:
    return join_items(items[:3]) + (f" + {len(items) - 3} more..." if len(items) > 3 else "")


def _print_endpoints(obj: Json, now: datetime) -> list[object]:
    addresses = [
        f"{address['ip']}:{port['port']}"
        for subset in obj.get("subsets") or ()
        for port in subset.get("ports") or ()
        for address in subset.get("addresses") or ()
    ]
    return [get_name(obj), _join_first_three(addresses), format_age(obj, now)]


def _print_endpoint_slice(obj: Json, now: datetime) -> list[object]:
    ports = [str(port.get("port", "*")) for port in obj.get("ports") or ()]
    addresses = [address for endpoint in obj.get("endpoints") or () for address in endpoint.get("addresses") or ()]
    return [
        get_name(obj),
        obj.get("addressType", ""),
        join_items(ports, "<unset>"),
        _join_first_three(addresses),
        format_age(obj, now),
    ]


def _print_network_policy(obj: Json, now: datetime) -> list[object]:
    return [get_name(obj), format_selector((obj.get("spec") or {}).get("podSelector")), format_age(obj, now)]


def _print_ingress_class(obj: Json, now: datetime) -> list[object]:
    spec = obj.get("spec") or {}
    parameters = spec.get("parameters")
    parameters_text = f"{parameters['kind']}/{parameters['name']}" if parameters else "<none>"
    return [get_name(obj), spec.get("controller", ""), parameters_text, format_age(obj, now)]


CLUSTER: dict[str, Printer] = {
    "nodes": Printer(
        parse_columns(
            *("Name", "Status", "Roles", "Age", "Version"),
            *("+Internal-IP", "+External-IP", "+OS-Image", "+Kernel-Version", "+Container-Runtime"),
        ),
        _print_node,
    ),
    "namespaces": Printer(parse_columns("Name", "Status", "Age"), _print_namespace),
    "events": Printer(
        parse_columns(
            *("Last Seen", "Type", "Reason", "Object", "+Subobject", "+Source", "Message"),
            *("+First Seen", "+#Count", "+Name"),
        ),
        _print_event,
    ),
    "services": Printer(
        parse_columns("Name", "Type", "Cluster-IP", "External-IP", "Port(s)", "Age", "+Selector"), _print_service
    ),
    "ingresses.networking.k8s.io": Printer(
        parse_columns("Name", "Class", "Hosts", "Address", "Ports", "Age"), _print_ingress
    ),
    "ingressclasses.networking.k8s.io": Printer(
        parse_columns("Name", "Controller", "Parameters", "Age"), _print_ingress_class
    ),
    "networkpolicies.networking.k8s.io": Printer(parse_columns("Name", "Pod-Selector", "Age"), _print_network_policy),
    "configmaps": Printer(parse_columns("Name", "#Data", "Age"), _print_config_map),
    "secrets": Printer(parse_columns("Name", "Type", "#Data", "Age"), _print_secret),
    "persistentvolumeclaims": Printer(
        parse_columns(
            *("Name", "Status", "Volume", "Capacity", "Access Modes", "StorageClass", "VolumeAttributesClass", "Age"),
            "+VolumeMode",
        ),
        _print_claim,
    ),
    "persistentvolumes": Printer(
        parse_columns(
            *("Name", "Capacity", "Access Modes", "Reclaim Policy", "Status", "Claim", "StorageClass"),
            *("VolumeAttributesClass", "Reason", "Age", "+VolumeMode"),
        ),
        _print_volume,
    ),
    "storageclasses.storage.k8s.io": Printer(
        parse_columns("Name", "Provisioner", "ReclaimPolicy", "VolumeBindingMode", "AllowVolumeExpansion", "Age"),
        _print_storage_class,
    ),
    "endpoints": Printer(parse_columns("Name", "Endpoints", "Age"), _print_endpoints),
    "endpointslices.discovery.k8s.io": Printer(
        parse_columns("Name", "AddressType", "Ports", "Endpoints", "Age"), _print_endpoint_slice
    ),
}
