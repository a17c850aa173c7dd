"""What is broken between objects: a Service that selects no pod, an Ingress that leads nowhere, and why."""

import asyncio
from collections.abc import Collection, Iterator, Sequence
from typing import Final

from bot.core.cluster import Reader, ServedKind
from bot.core.errors import NotFound
from bot.core.json_values import Json, get_items, get_mapping, get_text
from bot.core.listing import PODS, SLICES
from bot.core.objects.claims import list_mounting_pods
from bot.core.objects.describe.formatting import join_lines
from bot.core.objects.lookup import PermittedReads
from bot.core.plan import Place
from bot.core.reply import Fields, Note, Part, Tone

SERVICES: Final = ServedKind("v1", "Service", "services", "service", ("svc",), True, ("get", "list"))
_MOST: Final = 10


async def describe_connections(
    reader: Reader, manifest: Json, slices: Sequence[Json] | None, reads: PermittedReads
) -> tuple[Part, ...]:
    """Return what other objects tell of a Service, an Ingress or a volume claim; () for other kinds."""
    namespace, name = get_text(manifest, "metadata.namespace"), get_text(manifest, "metadata.name")
    match get_text(manifest, "apiVersion").rpartition("/")[0], get_text(manifest, "kind"):
        case "", "Service" if slices is not None and not any(
            get_items(endpoint_slice, "endpoints") for endpoint_slice in slices
        ):
            selector = get_mapping(manifest, "spec.selector")
            if not selector:
                return ()
            labels = await reads.get(reader.objects.map_objects(PODS, namespace, _read_labels), ())
            return tuple(Note(miss, Tone.WARN) for miss in explain_selector_misses(selector, labels))
        case "networking.k8s.io", "Ingress":
            broken = await _find_broken_backends(reader, Place(reader.cluster, namespace), manifest, reads)
            return tuple(Note(problem, Tone.WARN) for problem in broken)
        case "", "PersistentVolumeClaim":
            users = await reads.get(list_mounting_pods(reader, namespace, name), None)
            return () if users is None else (Fields((("Used by", join_lines(users) or "no running pod"),)),)
        case _:
            return ()


async def list_endpoint_slices(reader: Reader, place: Place, service: str) -> list[Json]:
    """Return the EndpointSlices of a Service, found by the label that their controller sets; of many the first."""
    table = await reader.objects.fetch_table(SLICES, place.namespace, selector=f"kubernetes.io/service-name={service}")
    refs = [SLICES.ref(place.cluster, place.namespace, row[0]) for row in table.rows[:_MOST]]
    return await asyncio.gather(*map(reader.objects.get, refs))


def explain_selector_misses(selector: Json, labels: Collection[Json]) -> Iterator[str]:
    """Yield each term of a selector that no pod has, with the values that pods have there."""
    if not labels:
        yield "There is no pod in this namespace."
        return
    for key, value in selector.items():
        pod_values = sorted({get_text(pod_labels.get(key)) for pod_labels in labels if key in pod_labels})
        if get_text(value) not in pod_values:
            detail = f"pods here have {', '.join(pod_values[:_MOST])}" if pod_values else "no pod here has this label"
            yield f"It selects pods with {key}={get_text(value)}, but {detail}."


async def _find_broken_backends(reader: Reader, place: Place, manifest: Json, reads: PermittedReads) -> list[str]:
    backends = [get_mapping(manifest, "spec.defaultBackend.service")]
    backends += [
        get_mapping(path, "backend.service")
        for rule in get_items(manifest, "spec.rules")
        for path in get_items(rule, "http.paths")
    ]
    ports: dict[str, dict[str, None]] = {}
    for backend in backends:
        if name := get_text(backend, "name"):
            ports.setdefault(name, {})[get_text(backend, "port.name") or get_text(backend, "port.number")] = None
    problems = await asyncio.gather(
        *(reads.get(_check_backend(reader, place, name, used), "") for name, used in list(ports.items())[:_MOST])
    )
    return [problem for problem in problems if problem]


async def _check_backend(reader: Reader, place: Place, name: str, ports: Collection[str]) -> str:
    """Return why requests to a Service fail; "" where they do not."""
    try:
        service = await reader.objects.get(SERVICES.ref(place.cluster, place.namespace, name))
    except NotFound:
        return f"It sends requests to service/{name}, which does not exist."
    served = {get_text(port, key) for port in get_items(service, "spec.ports") for key in ("name", "port")}
    if missing := [port for port in ports if port not in served]:
        return f"It sends requests to port {missing[0]} of service/{name}, which has no such port."
    if get_text(service, "spec.type") == "ExternalName":
        return ""
    slices = await list_endpoint_slices(reader, place, name)
    ready = any(
        get_text(endpoint, "conditions.ready") != "false"
        for endpoint_slice in slices
        for endpoint in get_items(endpoint_slice, "endpoints")
    )
    return "" if ready else f"service/{name} has no ready pod behind it, so requests fail: `show svc/{name}` says why."


def _read_labels(pod: Json) -> Json:
    return get_mapping(pod, "metadata.labels")
