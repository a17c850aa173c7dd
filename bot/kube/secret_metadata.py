"""Read and write Secrets without their values: the API server is asked to answer with metadata only."""

from collections import defaultdict
from dataclasses import replace
from typing import Final

from bot.core.json_values import Json, get_items, get_mapping, get_text
from bot.core.masking import is_object_copy
from bot.kube.request import KubeRequest

# No second choice in this header: a server that cannot answer so must refuse, not send the values.
_METADATA: Final = "application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1"


def metadata_only(request: KubeRequest) -> KubeRequest:
    return replace(request, accept=_METADATA)


def with_keys(answer: Json) -> Json:
    """Return a Secret made from its metadata. In `data` each key has its field managers in the place of its value.

    Annotations that copy the whole object (client-side `kubectl apply` makes one) are emptied: they hold values.
    """
    managers: defaultdict[str, set[str]] = defaultdict(set)
    for entry in get_items(answer, "metadata.managedFields"):
        # A server-side apply owns `stringData`, although the server stores those keys in `data`.
        for field in {*get_mapping(entry, "fieldsV1.f:data"), *get_mapping(entry, "fieldsV1.f:stringData")} - {"."}:
            managers[field.removeprefix("f:")].add(get_text(entry, "manager"))
    annotations = {
        key: "" if is_object_copy(key) else it for key, it in get_mapping(answer, "metadata.annotations").items()
    }
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {**get_mapping(answer, "metadata"), "annotations": annotations},
        "data": {key: sorted(names) for key, names in sorted(managers.items())},
    }
