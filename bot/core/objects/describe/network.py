"""Service and Ingress in words."""

from collections.abc import Iterator, Sequence
from datetime import datetime

from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text
from bot.core.objects.describe.formatting import flatten_fields, format_pairs, format_seconds_field
from bot.core.objects.describe.metadata import describe_conditions, describe_metadata
from bot.core.reply import Note, Part, Table, Tone, fields

_CLASS = "kubernetes.io/ingress.class"
_MOST_ENDPOINTS = 20


def describe_service(manifest: Json, now: datetime, slices: Sequence[Json] | None) -> tuple[Part, ...]:
    """Type, addresses, ports, affinity, and the endpoints of its EndpointSlices."""
    spec = get_mapping(manifest, "spec")
    affinity = get_text(spec, "sessionAffinity")
    timeout = format_seconds_field(spec, "sessionAffinityConfig.clientIP.timeoutSeconds")
    head = fields(
        [
            ("Type", get_text(spec, "type")),
            ("Cluster IP", ", ".join(get_strings(spec, "clusterIPs")) or get_text(spec, "clusterIP")),
            ("External", ", ".join(_list_addresses(manifest)) or get_text(spec, "externalName")),
            ("Selector", format_pairs(get_mapping(spec, "selector")).replace("\n", ",")),
            ("Session affinity", f"{affinity}{f' for {timeout}' if timeout else ''}" if affinity != "None" else None),
            ("External traffic", get_text(spec, "externalTrafficPolicy")),
            ("Internal traffic", get_text(spec, "internalTrafficPolicy")),
            ("Source ranges", ", ".join(get_strings(spec, "loadBalancerSourceRanges"))),
        ]
    )
    ports = tuple(
        (
            get_text(item, "name"),
            f"{get_text(item, 'port')}/{get_text(item, 'protocol') or 'TCP'}",
            get_text(item, "targetPort"),
            get_text(item, "nodePort"),
        )
        for item in get_items(spec, "ports")
    )
    table = Table(("Name", "Port", "Target", "Node port"), ports)
    return (
        head,
        table,
        *_describe_endpoints(spec, slices),
        describe_metadata(manifest, now),
        *describe_conditions(manifest, now),
    )


def describe_ingress(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Class, addresses, rules with their backends, TLS and annotations."""
    spec = get_mapping(manifest, "spec")
    head = fields(
        [
            ("Class", get_text(spec, "ingressClassName") or get_text(manifest, f'metadata.annotations."{_CLASS}"')),
            ("Address", ", ".join(_list_addresses(manifest))),
            ("Default backend", _format_backend(get_mapping(spec, "defaultBackend"))),
            ("TLS", "\n".join(_format_tls(item) for item in get_items(spec, "tls"))),
        ]
    )
    rows = tuple(
        (
            get_text(rule, "host") or "any host",
            get_text(path, "path") or "/",
            get_text(path, "pathType"),
            _format_backend(get_mapping(path, "backend")),
        )
        for rule in get_items(spec, "rules")
        for path in get_items(rule, "http.paths")
    )
    rules = (Table(("Host", "Path", "Type", "Backend"), rows),) if rows else ()
    return (head, *rules, describe_metadata(manifest, now))


def _list_addresses(manifest: Json) -> Iterator[str]:
    for item in get_items(manifest, "status.loadBalancer.ingress"):
        yield get_text(item, "hostname") or get_text(item, "ip")


def _describe_endpoints(spec: Json, slices: Sequence[Json] | None) -> tuple[Part, ...]:
    if slices is None or (not slices and not get_mapping(spec, "selector")):
        return ()
    endpoints = [
        (address, endpoint)
        for endpoint_slice in slices
        for endpoint in get_items(endpoint_slice, "endpoints")
        for address in get_strings(endpoint, "addresses")
    ]
    # The API: a missing `ready` means unknown, to be read as ready.
    rows = tuple(
        (
            address,
            "no" if get_text(endpoint, "conditions.ready") == "false" else "yes",
            get_text(endpoint, "targetRef.name"),
            get_text(endpoint, "nodeName"),
        )
        for address, endpoint in endpoints
    )
    table = (Table(("Endpoint", "Ready", "Pod", "Node"), rows[:_MOST_ENDPOINTS], len(rows)),) if rows else ()
    if any(row[1] == "yes" for row in rows):
        return table
    reason = "none of its pods is ready" if endpoints else "no pod matches its selector"
    return (*table, Note(f"It has no ready endpoint: {reason}. Requests to it fail.", Tone.WARN))


def _format_backend(backend: Json) -> str:
    if target := get_mapping(backend, "service"):
        return f"service/{get_text(target, 'name')}:{get_text(target, 'port.name') or get_text(target, 'port.number')}"
    return flatten_fields(get_mapping(backend, "resource"))


def _format_tls(item: Json) -> str:
    secret = get_text(item, "secretName")
    return f"{', '.join(get_strings(item, 'hosts')) or 'any host'}{f' by secret/{secret}' if secret else ''}"
