"""Pod specs in words: containers with their probes, resources and environment; volumes; where pods may run."""

from collections.abc import Iterator, Sequence

from bot.core.json_values import Json, get_items, get_mapping, get_strings, get_text
from bot.core.masking import redact_command, redact_value
from bot.core.objects.describe.formatting import flatten_fields, format_pairs, format_seconds_field, join_lines
from bot.core.objects.describe.scheduling import describe_affinity, describe_spread, describe_tolerations
from bot.core.reply import Fields, Part, Text, fields

# The API's defaults are not shown.
_DEFAULTS = {"restartPolicy": "Always", "dnsPolicy": "ClusterFirst", "serviceAccountName": "default"}


def describe_pod_spec(spec: Json, states: Sequence[tuple[str, Fields]] = ()) -> tuple[Part, ...]:
    """Describe a pod spec: one block per container, then shared settings. `states` are extra fields per container."""
    state = dict(states)
    parts: list[Part] = []
    for title, key in (("Init container", "initContainers"), ("Container", "containers")):
        for container in get_items(spec, key):
            name = get_text(container, "name")
            state_fields = state.get(name, Fields(()))
            parts += [Text(f"{title} `{name}`"), Fields((*state_fields.items, *_describe_container(container).items))]
    return (*parts, _describe_pod_settings(spec))


def _describe_pod_settings(spec: Json) -> Fields:
    return fields(
        [
            ("Restart policy", _get_non_default(spec, "restartPolicy")),
            ("DNS", _get_non_default(spec, "dnsPolicy")),
            ("Service account", _get_non_default(spec, "serviceAccountName")),
            ("Security", flatten_fields(get_mapping(spec, "securityContext"))),
            ("Priority class", get_text(spec, "priorityClassName")),
            ("Grace period", format_seconds_field(spec, "terminationGracePeriodSeconds")),
            ("Pull secrets", ", ".join(get_text(item, "name") for item in get_items(spec, "imagePullSecrets"))),
            ("Host", ", ".join(key for key in ("hostNetwork", "hostPID", "hostIPC") if spec.get(key) is True)),
            (
                "Volumes",
                join_lines(f"{get_text(item, 'name')}: {format_volume(item)}" for item in get_items(spec, "volumes")),
            ),
            ("Node selector", format_pairs(get_mapping(spec, "nodeSelector"))),
            ("Affinity", join_lines(describe_affinity(get_mapping(spec, "affinity")))),
            ("Spread", join_lines(describe_spread(spec))),
            ("Tolerations", join_lines(describe_tolerations(spec))),
        ]
    )


def _describe_container(container: Json) -> Fields:
    return fields(
        [
            ("Image", _format_image(container)),
            ("Command", redact_command((*get_strings(container, "command"), *get_strings(container, "args")))),
            ("Ports", ", ".join(_format_port(item) for item in get_items(container, "ports"))),
            ("Requests", _format_amounts(get_mapping(container, "resources.requests"))),
            ("Limits", _format_amounts(get_mapping(container, "resources.limits"))),
            ("Liveness", format_probe(get_mapping(container, "livenessProbe"))),
            ("Readiness", format_probe(get_mapping(container, "readinessProbe"))),
            ("Startup", format_probe(get_mapping(container, "startupProbe"))),
            ("Security", flatten_fields(get_mapping(container, "securityContext"))),
            ("Environment", join_lines(_list_variables(container))),
            ("Mounts", join_lines(_format_mount(item) for item in get_items(container, "volumeMounts"))),
        ]
    )


def format_probe(spec: Json) -> str:
    """`GET /health on port http; after 30 s, every 10 s, timeout 5 s, 3 failures`. Empty where there is none."""
    if not spec:
        return ""
    http = get_mapping(spec, "httpGet")
    if http:
        handler = (
            f"{get_text(http, 'scheme') or 'HTTP'} GET {get_text(http, 'path') or '/'} on port {get_text(http, 'port')}"
        )
    elif port := get_text(spec, "tcpSocket.port"):
        handler = f"TCP connect to port {port}"
    elif port := get_text(spec, "grpc.port"):
        handler = f"gRPC check on port {port}"
    else:
        handler = f"runs {redact_command(get_strings(spec, 'exec.command'))}"
    details = [
        f"{before}{value}{after}"
        for before, key, after in (
            ("after ", "initialDelaySeconds", " s"),
            ("every ", "periodSeconds", " s"),
            ("timeout ", "timeoutSeconds", " s"),
            ("", "failureThreshold", " failures"),
        )
        if (value := get_text(spec, key))
    ]
    return f"{handler}; {', '.join(details)}" if details else handler


def format_volume(item: Json) -> str:
    """Where a volume comes from: `configmap/myapp-config`, `claim/myapp-data`, `empty directory`."""
    match next(((key, get_mapping(value)) for key, value in item.items() if key != "name"), ("emptyDir", {})):
        case ("configMap", source):
            return f"configmap/{get_text(source, 'name')}{_mark_optional(source)}"
        case ("secret", source):
            return f"secret/{get_text(source, 'secretName')}{_mark_optional(source)}"
        case ("persistentVolumeClaim", source):
            return f"claim/{get_text(source, 'claimName')}{' (read-only)' if source.get('readOnly') is True else ''}"
        case ("emptyDir", source):
            details = flatten_fields(source)
            return f"empty directory{f' ({details})' if details else ''}"
        case ("hostPath", source):
            return f"host path {get_text(source, 'path')}"
        case ("projected", source):
            return f"projected: {', '.join(key for part in get_items(source, 'sources') for key in part)}"
        case (kind, source):
            return f"{kind} {flatten_fields(source)}".strip()


def _list_variables(container: Json) -> Iterator[str]:
    for source in get_items(container, "envFrom"):
        prefix = get_text(source, "prefix")
        for key, kind in (("configMapRef", "configmap"), ("secretRef", "secret")):
            if ref := get_mapping(source, key):
                yield f"{f'{prefix}*: ' if prefix else ''}all of {kind}/{get_text(ref, 'name')}{_mark_optional(ref)}"
    for variable in get_items(container, "env"):
        name = get_text(variable, "name")
        if origin := get_mapping(variable, "valueFrom"):
            yield f"{name}: {_format_value_source(origin)}"
        else:
            value = get_text(variable, "value")
            yield f"{name}={redact_value(name, value)}"


def _format_value_source(source: Json) -> str:
    match next(((key, get_mapping(value)) for key, value in source.items()), ("", {})):
        case ("fieldRef", ref):
            return f"field {get_text(ref, 'fieldPath')}"
        case ("resourceFieldRef", ref):
            return f"resource {get_text(ref, 'resource')}"
        case ("configMapKeyRef", ref):
            return f"key {get_text(ref, 'key')} of configmap/{get_text(ref, 'name')}{_mark_optional(ref)}"
        case ("secretKeyRef", ref):
            return f"key {get_text(ref, 'key')} of secret/{get_text(ref, 'name')}{_mark_optional(ref)}"
        case (kind, ref):
            return f"{kind} {flatten_fields(ref)}".strip()


def _format_image(container: Json) -> str:
    policy = get_text(container, "imagePullPolicy")
    return f"{get_text(container, 'image')}{f' (pull: {policy})' if policy else ''}"


def _format_port(item: Json) -> str:
    name, protocol = get_text(item, "name"), get_text(item, "protocol") or "TCP"
    return f"{name + ' ' if name else ''}{get_text(item, 'containerPort')}/{protocol}"


def _format_mount(item: Json) -> str:
    path = "/".join(part for part in (get_text(item, "name"), get_text(item, "subPath")) if part)
    return f"{get_text(item, 'mountPath')} from {path}{' (read-only)' if item.get('readOnly') is True else ''}"


def _format_amounts(amounts: Json) -> str:
    return ", ".join(f"{key} {get_text(value)}" for key, value in amounts.items())


def _get_non_default(spec: Json, key: str) -> str:
    value = get_text(spec, key)
    return "" if value == _DEFAULTS.get(key) else value


def _mark_optional(ref: Json) -> str:
    return " (optional)" if ref.get("optional") is True else ""
