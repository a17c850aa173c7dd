"""Leave the API server's defaults out of the diff of a new object.

Only a known default with its default value is left out. What an admission webhook added or changed therefore stays,
and so does a default that this table does not know.
"""

import re
from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Final

from bot.core.json_values import Json, JsonValue, get_items, get_path, get_strings, get_text, split_path
from bot.core.masking import has_secrets
from bot.core.plan import Absent, Change, ObjectChange, Plan, Preview, Verb

_POD: Final = r".*\.template\.spec"
_CONTAINER: Final = rf"{_POD}\.(initC|c)ontainers"
_ROLLING: Final = r"spec\.(strategy|updateStrategy)"
# By the path of their parent, without list positions (k8s.io/kubernetes, pkg/apis/*/v1/defaults.go).
_DEFAULTS: Final[Mapping[str, Json]] = {
    _POD: {
        "dnsPolicy": "ClusterFirst",
        "restartPolicy": "Always",
        "schedulerName": "default-scheduler",
        "securityContext": {},
        "terminationGracePeriodSeconds": 30,
    },
    _CONTAINER: {"resources": {}, "terminationMessagePath": "/dev/termination-log", "terminationMessagePolicy": "File"},
    rf"({_CONTAINER}|spec|spec\.(in|e)gress)\.ports": {"protocol": "TCP"},
    rf"{_CONTAINER}\.\w+Probe": {
        "failureThreshold": 3,
        "periodSeconds": 10,
        "successThreshold": 1,
        "timeoutSeconds": 1,
    },
    rf"{_CONTAINER}\..*\.httpGet": {"path": "/", "scheme": "HTTP"},
    rf"{_POD}\..*\.fieldRef": {"apiVersion": "v1"},
    rf"{_POD}\.volumes\.\w+": {"defaultMode": 420},
    r".*\.(template|jobTemplate|volumeClaimTemplates)": {"metadata": {}, "status": {"phase": "Pending"}},
    r".*\.metadata": {"creationTimestamp": None},
    _ROLLING: {"type": "RollingUpdate"},
    rf"{_ROLLING}\.rollingUpdate": {"maxSurge": "25%", "maxUnavailable": "25%", "partition": 0},
    r"spec\.updateStrategy\.rollingUpdate": {"maxSurge": 0, "maxUnavailable": 1},
    r"spec\.persistentVolumeClaimRetentionPolicy": {"whenDeleted": "Retain", "whenScaled": "Retain"},
    r"spec\.volumeClaimTemplates": {"apiVersion": "v1", "kind": "PersistentVolumeClaim"},
    r"spec(\.volumeClaimTemplates\.spec)?": {"volumeMode": "Filesystem"},
    "metadata": {"finalizers": ["kubernetes.io/pvc-protection"]},
    "spec": {
        "allocateLoadBalancerNodePorts": True,
        "backoffLimit": 6,
        "completionMode": "NonIndexed",
        "completions": 1,
        "concurrencyPolicy": "Allow",
        "externalTrafficPolicy": "Cluster",
        "failedJobsHistoryLimit": 1,
        "internalTrafficPolicy": "Cluster",
        "ipFamilies": ["IPv4"],
        "ipFamilyPolicy": "SingleStack",
        "manualSelector": False,
        "parallelism": 1,
        "podManagementPolicy": "OrderedReady",
        "podReplacementPolicy": "TerminatingOrFailed",
        "progressDeadlineSeconds": 600,
        "replicas": 1,
        "revisionHistoryLimit": 10,
        "sessionAffinity": "None",
        "successfulJobsHistoryLimit": 3,
        "suspend": False,
        "type": "ClusterIP",
    },
}
# What is made up for each object: the address of a Service; the name of a Job and its links to its CronJob and pods.
_GENERATED: Final = {
    "Service": re.compile(r"spec\.clusterIPs?"),
    "Job": re.compile(
        r"((spec\.template\.)?metadata\.labels|spec\.selector\.matchLabels)"
        r"\.(batch\.kubernetes\.io/)?(controller-uid|job-name)"
        r"|apiVersion|kind|metadata\.(name|namespace|ownerReferences|annotations\.cronjob\.kubernetes\.io/instantiate)"
    ),
}


def hide_defaults(plan: Plan, preview: Preview) -> Preview:
    """Return the preview as people see it first: new objects without the defaults that the requester did not write."""
    creations = {step.target: step for step in plan.steps if _is_creation(step)}
    return replace(
        preview,
        changes=tuple(
            _hide_in_object(change, creations[change.ref]) if change.ref in creations else change
            for change in preview.changes
        ),
    )


def _is_creation(step: Change) -> bool:
    # A body with a secret is not stored. Without it nothing tells what was asked for, so all is shown.
    return isinstance(step.expects, Absent) and bool(step.body) and not has_secrets(step.body)


def _hide_in_object(change: ObjectChange, write: Change) -> ObjectChange:
    fields = []
    for field in change.fields:
        *parents, key = map(str, split_path(field.path))
        requested = get_path(write.body, field.path)
        visible = _hide_in_mapping(".".join(parents), {key: field.after}, {key: requested}, write)
        if key in visible:
            fields.append(replace(field, after=visible[key]))
    return replace(change, fields=tuple(fields)) if fields else change


def _hide_in_mapping(path: str, stored: Json, requested: Json, write: Change) -> Json:
    """Return the fields to show of the mapping at `path`. `requested` is the same mapping in the request."""
    defaults = _list_defaults(path, stored)
    generated = _GENERATED.get(write.target.kind)
    visible: dict[str, JsonValue] = {}
    for key, value in stored.items():
        inner, requested_value = f"{path}.{key}".lstrip("."), requested.get(key)
        # A Job is copied from its CronJob, whose template has got the defaults already.
        unrequested = requested_value is None or (write.verb is Verb.CREATE and requested_value == value)
        if unrequested and key in defaults and defaults[key] == value:
            continue
        if unrequested and generated and generated.fullmatch(inner) and "None" not in (value, *get_strings(value)):
            continue
        visible_value = _hide_in_value(inner, value, requested_value, write)
        if visible_value != {} or value == {}:
            visible[key] = visible_value
    return visible


def _hide_in_value(path: str, value: JsonValue, requested: JsonValue, write: Change) -> JsonValue:
    if isinstance(value, Mapping):
        return _hide_in_mapping(path, value, requested if isinstance(requested, Mapping) else {}, write)
    if not get_items(value):
        return value
    return [
        _hide_in_mapping(path, item, _find_requested_item(item, position, get_items(requested)), write)
        for position, item in enumerate(get_items(value))
    ]


def _find_requested_item(item: Json, position: int, requested: Sequence[Json]) -> Json:
    """Return the requested item of a list: by name if it has one, because admission may have put others before it."""
    if "name" in item:
        return next((candidate for candidate in requested if candidate.get("name") == item["name"]), {})
    return requested[position] if position < len(requested) else {}


def _list_defaults(path: str, stored: Json) -> Json:
    defaults: dict[str, JsonValue] = {}
    for pattern, values in _DEFAULTS.items():
        if re.fullmatch(pattern, path):
            defaults |= {key: value for key, value in values.items() if key in stored and stored[key] == value}
    if re.fullmatch(_CONTAINER, path):
        image = get_text(stored, "image")
        floating = "@" not in image and image.rpartition("/")[2].partition(":")[2] in ("", "latest")
        defaults["imagePullPolicy"] = "Always" if floating else "IfNotPresent"
    elif re.fullmatch(_POD, path):
        defaults["serviceAccount"] = stored.get("serviceAccountName")
    elif path == "spec.ports":
        defaults["targetPort"] = stored.get("port")
    return defaults


def has_hidden_defaults(plan: Plan, preview: Preview) -> bool:
    """Tell whether `hide_defaults` leaves anything out."""
    return hide_defaults(plan, preview) != preview
