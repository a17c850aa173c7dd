"""Objects in words: the JSON of one Kubernetes object becomes the parts of a reply. One module a noun, all pure.

No value of a Secret leaves this package, nor a copy of one (the last-applied annotation); what merely looks like a
password elsewhere is hidden too, also where the object repeats it.
"""

from collections.abc import Sequence
from datetime import datetime
from typing import Final

from bot.core.json_values import Json, get_text
from bot.core.masking import collect_secrets, remove_secrets
from bot.core.objects.describe.autoscaler import describe_autoscaler
from bot.core.objects.describe.config import describe_config_map, describe_secret
from bot.core.objects.describe.generic import describe_generic
from bot.core.objects.describe.job import describe_cron_job, describe_job
from bot.core.objects.describe.limits import describe_budget, describe_network_policy, describe_quota
from bot.core.objects.describe.metadata import note_deletion
from bot.core.objects.describe.network import describe_ingress, describe_service
from bot.core.objects.describe.node import describe_node
from bot.core.objects.describe.pod import describe_pod
from bot.core.objects.describe.storage import describe_claim, describe_storage_class, describe_volume
from bot.core.objects.describe.workload import describe_workload
from bot.core.reply import Part
from bot.core.sanitized_reply import map_part_text
from bot.core.workload import WorkloadKind

_WORKLOADS: Final = frozenset({*((kind.group, kind.kind) for kind in WorkloadKind), ("apps", "ReplicaSet")})


def describe_object(manifest: Json, now: datetime, *, slices: Sequence[Json] | None = None) -> tuple[Part, ...]:
    """The parts that describe an object, without its events. `slices` are the EndpointSlices of a Service, if known."""
    parts = (*note_deletion(manifest, now), *_describe_by_kind(manifest, now, slices))
    # Conditions and states are text from the cluster, and may repeat a secret from elsewhere in the object.
    secrets = collect_secrets(manifest)
    return (
        tuple(map_part_text(part, lambda words: remove_secrets(words, secrets)) for part in parts) if secrets else parts
    )


def _describe_by_kind(manifest: Json, now: datetime, slices: Sequence[Json] | None) -> tuple[Part, ...]:
    group = get_text(manifest, "apiVersion").rpartition("/")[0]
    match group, get_text(manifest, "kind"):
        case group_and_kind if group_and_kind in _WORKLOADS:
            return describe_workload(manifest, now)
        case "", "Pod":
            return describe_pod(manifest, now)
        case "", "Service":
            return describe_service(manifest, now, slices)
        case "networking.k8s.io", "Ingress":
            return describe_ingress(manifest, now)
        case "", "ConfigMap":
            return describe_config_map(manifest, now)
        case "", "Secret":
            return describe_secret(manifest, now)
        case "", "PersistentVolumeClaim":
            return describe_claim(manifest, now)
        case "", "PersistentVolume":
            return describe_volume(manifest, now)
        case "storage.k8s.io", "StorageClass":
            return describe_storage_class(manifest, now)
        case "autoscaling", "HorizontalPodAutoscaler":
            return describe_autoscaler(manifest, now)
        case "batch", "Job":
            return describe_job(manifest, now)
        case "batch", "CronJob":
            return describe_cron_job(manifest, now)
        case "", "ResourceQuota":
            return describe_quota(manifest, now)
        case "policy", "PodDisruptionBudget":
            return describe_budget(manifest, now)
        case "networking.k8s.io", "NetworkPolicy":
            return describe_network_policy(manifest, now)
        case "", "Node":
            return describe_node(manifest, now)
        case _:
            return describe_generic(manifest, now)
