"""Deployment, StatefulSet, DaemonSet and ReplicaSet in words."""

from datetime import datetime

from bot.core.json_values import Json, get_int, get_items, get_mapping, get_text
from bot.core.masking import redact
from bot.core.objects.describe.formatting import flatten_fields, format_seconds_field, format_selector
from bot.core.objects.describe.metadata import describe_conditions, describe_metadata
from bot.core.objects.describe.podspec import describe_pod_spec
from bot.core.reply import Note, Part, Tone, fields


def describe_workload(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Replicas and strategy first, then the pod template, then conditions."""
    spec = get_mapping(manifest, "spec")
    head = fields(
        [
            ("Replicas", _format_replicas(manifest)),
            ("Strategy", _format_strategy(spec)),
            ("Selector", format_selector(get_mapping(spec, "selector"))),
            ("Revision", get_text(manifest, 'metadata.annotations."deployment.kubernetes.io/revision"')),
            ("Change cause", redact(get_text(manifest, 'metadata.annotations."kubernetes.io/change-cause"'))),
            ("Service", get_text(spec, "serviceName")),
            ("Pods start", get_text(spec, "podManagementPolicy")),
            (
                "Minimum ready",
                format_seconds_field(spec, "minReadySeconds") if get_int(spec, "minReadySeconds") else None,
            ),
            ("Progress deadline", format_seconds_field(spec, "progressDeadlineSeconds")),
            ("Claims", "\n".join(_format_claim(item) for item in get_items(spec, "volumeClaimTemplates"))),
            ("Template labels", format_selector({"matchLabels": get_mapping(spec, "template.metadata.labels")})),
            ("Template annotations", flatten_fields(get_mapping(spec, "template.metadata.annotations"))),
        ]
    )
    paused = (Note("It is paused: changes wait until `rollout resume`.", Tone.WARN),) if spec.get("paused") else ()
    template = describe_pod_spec(get_mapping(spec, "template.spec"))
    return (head, *paused, describe_metadata(manifest, now), *template, *describe_conditions(manifest, now))


def _format_replicas(manifest: Json) -> str:
    status = get_mapping(manifest, "status")
    if get_text(manifest, "kind") == "DaemonSet":
        desired, updated = get_int(status, "desiredNumberScheduled"), get_int(status, "updatedNumberScheduled")
        ready, available = get_int(status, "numberReady"), get_int(status, "numberAvailable")
    else:
        desired, updated = get_int(manifest, "spec.replicas"), get_int(status, "updatedReplicas")
        ready, available = get_int(status, "readyReplicas"), get_int(status, "availableReplicas")
    new = "" if get_text(manifest, "kind") == "ReplicaSet" else f" · {updated} updated"
    return f"{desired} wanted{new} · {ready} ready · {available} available"


def _format_strategy(spec: Json) -> str:
    strategy = get_mapping(spec, "strategy") or get_mapping(spec, "updateStrategy")
    rolling = get_mapping(strategy, "rollingUpdate")
    details = [
        f"{label} {value}"
        for label, key in (("max surge", "maxSurge"), ("max unavailable", "maxUnavailable"), ("partition", "partition"))
        if (value := get_text(rolling, key))
    ]
    rules = f" ({', '.join(details)})" if details else ""
    return f"{get_text(strategy, 'type')}{rules}"


def _format_claim(item: Json) -> str:
    kind = get_text(item, "spec.storageClassName") or "the default class"
    return f"{get_text(item, 'metadata.name')}: {get_text(item, 'spec.resources.requests.storage')} of {kind}"
