"""PersistentVolumeClaim, PersistentVolume and StorageClass in words."""

from datetime import datetime

from bot.core.json_values import Json, get_mapping, get_strings, get_text
from bot.core.masking import redact_object
from bot.core.objects.describe.formatting import flatten_fields, format_pairs
from bot.core.objects.describe.metadata import describe_conditions, describe_metadata
from bot.core.objects.describe.scheduling import describe_node_terms
from bot.core.reply import Note, Part, Tone, fields

_DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
# The fields of a PersistentVolume's spec other than its storage source.
_NOT_A_SOURCE = frozenset(
    {
        "accessModes",
        "capacity",
        "claimRef",
        "mountOptions",
        "nodeAffinity",
        "persistentVolumeReclaimPolicy",
        "storageClassName",
        "volumeAttributesClassName",
        "volumeMode",
    }
)


def describe_claim(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Describe a claim's requested and actual storage, with a note if it is not bound."""
    spec, status = get_mapping(manifest, "spec"), get_mapping(manifest, "status")
    phase = get_text(status, "phase")
    requested, capacity = get_text(spec, "resources.requests.storage"), get_text(status, "capacity.storage")
    head = fields(
        [
            ("Status", phase),
            ("Volume", get_text(spec, "volumeName")),
            ("Capacity", capacity),
            ("Requested", requested),
            ("Access", ", ".join(get_strings(spec, "accessModes"))),
            ("Class", get_text(spec, "storageClassName")),
            ("Mode", get_text(spec, "volumeMode")),
        ]
    )
    reason = "It has no volume yet: the events below say what it waits for."
    waiting = (Note(reason, Tone.WARN),) if phase == "Pending" else ()
    return (head, *waiting, describe_metadata(manifest, now), *describe_conditions(manifest, now))


def describe_volume(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Capacity, who claims it, and where the storage really is."""
    spec = get_mapping(manifest, "spec")
    owner = get_mapping(spec, "claimRef")
    source = redact_object({key: value for key, value in spec.items() if key not in _NOT_A_SOURCE})
    head = fields(
        [
            ("Status", get_text(manifest, "status.phase")),
            ("Reason", get_text(manifest, "status.reason")),
            ("Claim", f"{get_text(owner, 'namespace')}/{get_text(owner, 'name')}" if owner else None),
            ("Capacity", get_text(spec, "capacity.storage")),
            ("Access", ", ".join(get_strings(spec, "accessModes"))),
            ("Reclaim policy", get_text(spec, "persistentVolumeReclaimPolicy")),
            ("Class", get_text(spec, "storageClassName")),
            ("Source", flatten_fields(source)),
            ("Nodes", "\n".join(describe_node_terms(get_mapping(spec, "nodeAffinity.required")))),
            ("Mount options", ", ".join(get_strings(spec, "mountOptions"))),
        ]
    )
    return (head, describe_metadata(manifest, now))


def describe_storage_class(manifest: Json, now: datetime) -> tuple[Part, ...]:
    """Describe a StorageClass: its provisioner and settings."""
    default = get_text(manifest, f'metadata.annotations."{_DEFAULT_CLASS}"') == "true"
    head = fields(
        [
            ("Provisioner", get_text(manifest, "provisioner")),
            ("Default", "yes" if default else "no"),
            ("Reclaim policy", get_text(manifest, "reclaimPolicy")),
            ("Volumes are bound", get_text(manifest, "volumeBindingMode")),
            ("May grow", "yes" if manifest.get("allowVolumeExpansion") is True else "no"),
            ("Parameters", format_pairs(redact_object(get_mapping(manifest, "parameters")))),
            ("Mount options", ", ".join(get_strings(manifest, "mountOptions"))),
        ]
    )
    return (head, describe_metadata(manifest, now))
