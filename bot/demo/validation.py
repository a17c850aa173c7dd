"""What the API server refuses with 422: names, labels and the rules of each kind, in its own words.

The rules are those of k8s.io/kubernetes/pkg/apis/*/validation that a person or a bot meets in practice; pod templates
have their own file (``validation_pods``).
"""

from __future__ import annotations

import re
from collections.abc import Callable

from bot.demo.fields import FieldErrors
from bot.demo.kinds import ServedKind
from bot.demo.objects import Json, get_name
from bot.demo.schema import find_missing_fields
from bot.demo.selectors import LabelSelector
from bot.demo.status import Invalid
from bot.demo.validation_autoscaling import check_autoscaler
from bot.demo.validation_jobs import check_cron_job, check_job
from bot.demo.validation_names import check_labels, check_metadata, check_name
from bot.demo.validation_network import check_ingress, check_service
from bot.demo.validation_pods import check_pod_spec, check_pod_update
from bot.demo.validation_storage import check_claim, check_storage_class

_KEY_MESSAGE = (
    "a valid config key must consist of alphanumeric characters, '-', '_' or '.' (e.g. 'key.name',  or 'KEY_NAME',  or"
    " 'key-name', regex used for validation is '[-._a-zA-Z0-9]+')"
)


def validate(kind: ServedKind, new: Json, old: Json | None = None) -> None:
    """Raise Invalid (422) with a cause for every rule that the object breaks; ``old`` is given for an update."""
    problems = FieldErrors()
    if old is None:
        check_name(kind, new, problems)
    check_metadata(new, problems)
    # Rules can rely on required fields being present, unless they have their own messages for missing ones.
    if kind.resource not in _REPORT_OWN_MISSING_FIELDS:
        for path in find_missing_fields(kind.kind, new):
            if ".volumes[" not in path:  # they too
                problems.add_required(path)
    if not problems.causes and (rule := _RULES.get(kind.resource)) is not None:
        rule(new, old, problems)
    problems.raise_if_any(kind, get_name(new))


def validate_replicas(name: str, replicas: object) -> None:
    """Raise Invalid for a Scale whose replicas are no count."""
    if not isinstance(replicas, int) or isinstance(replicas, bool) or replicas < 0:
        problems = FieldErrors()
        problems.add_invalid("spec.replicas", replicas, "must be greater than or equal to 0")
        raise Invalid(
            f'Scale.autoscaling "{name}" is invalid: {problems.text}',
            resource="Scale.autoscaling", kind="Scale", name=name, causes=problems.causes,
        )  # fmt: skip


# -- kinds -------------------------------------------------------------------------------------------------------------


def _check_workload(new: Json, old: Json | None, problems: FieldErrors) -> None:
    spec = new["spec"]
    for field in ("replicas", "minReadySeconds", "revisionHistoryLimit", "progressDeadlineSeconds"):
        if (value := spec.get(field)) is not None and value < 0:
            problems.add_invalid(f"spec.{field}", value, "must be greater than or equal to 0")
    template = spec["template"]
    _check_selector(new, spec, template, problems)
    if old is not None and old["spec"].get("selector") != spec.get("selector"):
        problems.add_invalid("spec.selector", spec.get("selector"), "field is immutable")
    check_labels(template.get("metadata", {}).get("labels"), "spec.template.labels", problems)
    claims = frozenset(claim["metadata"].get("name", "") for claim in spec.get("volumeClaimTemplates") or ())
    check_pod_spec(template["spec"], "spec.template.spec", problems, claims=claims)
    policy = template["spec"].get("restartPolicy")
    if policy != "Always":
        problems.add_unsupported("spec.template.spec.restartPolicy", policy, ("Always",))


def _check_selector(new: Json, spec: Json, template: Json, problems: FieldErrors) -> None:
    selector = spec.get("selector") or {}
    if not selector.get("matchLabels") and not selector.get("matchExpressions"):
        kind = str(new.get("kind", "")).lower()
        problems.add_invalid("spec.selector", selector, f"empty selector is invalid for {kind}")
        return
    labels = template.get("metadata", {}).get("labels") or {}
    if not LabelSelector.from_object(selector).matches(labels):
        problems.add_invalid("spec.template.metadata.labels", labels, "`selector` does not match template `labels`")


def _check_deployment(new: Json, old: Json | None, problems: FieldErrors) -> None:
    _check_workload(new, old, problems)
    spec, strategy = new["spec"], new["spec"]["strategy"]
    if strategy["type"] not in {"Recreate", "RollingUpdate"}:
        go_strategy = {"Type": strategy["type"], "RollingUpdate": None}
        problems.add_unsupported("spec.strategy", go_strategy, ("Recreate", "RollingUpdate"))
    if strategy["type"] == "Recreate" and "rollingUpdate" in strategy:
        detail = "may not be specified when strategy `type` is 'Recreate'"
        problems.add_forbidden("spec.strategy.rollingUpdate", detail)
    if strategy["type"] == "RollingUpdate":
        _check_rolling_update(strategy["rollingUpdate"], "spec.strategy.rollingUpdate", problems)
    if spec.get("progressDeadlineSeconds", 600) <= spec.get("minReadySeconds", 0):
        problems.add_invalid(
            "spec.progressDeadlineSeconds", spec["progressDeadlineSeconds"], "must be greater than minReadySeconds"
        )


_PERCENT = r"[0-9]{1,9}%"
_PERCENT_MESSAGE = (
    "a valid percent string must be a numeric string followed by an ending '%' (e.g. '1%',  or '93%', regex used for"
    " validation is '[0-9]+%')"
)


def _check_disruption_budget(new: Json, _old: Json | None, problems: FieldErrors) -> None:
    spec = new.get("spec") or {}
    if "minAvailable" in spec and "maxUnavailable" in spec:
        problems.add_invalid("spec", spec, "minAvailable and maxUnavailable cannot be both set")
    for field in ("minAvailable", "maxUnavailable"):
        _check_int_or_percent(spec.get(field), f"spec.{field}", problems)


def _check_int_or_percent(value: object, path: str, problems: FieldErrors) -> int | None:
    """Return the number of an int-or-percent, or collect what is wrong with it."""
    if isinstance(value, str) and not re.fullmatch(_PERCENT, value):
        problems.add_invalid(path, value, _PERCENT_MESSAGE)
    elif isinstance(value, int) and value < 0:
        problems.add_invalid(path, value, "must be greater than or equal to 0")
    else:
        return int(str(value or 0).rstrip("%"))
    return None


def _check_rolling_update(rolling: Json, path: str, problems: FieldErrors) -> None:
    unavailable = _check_int_or_percent(rolling.get("maxUnavailable"), f"{path}.maxUnavailable", problems)
    surge = _check_int_or_percent(rolling.get("maxSurge"), f"{path}.maxSurge", problems)
    if isinstance(rolling.get("maxUnavailable"), str) and unavailable is not None and unavailable > 100:
        problems.add_invalid(f"{path}.maxUnavailable", rolling["maxUnavailable"], "must not be greater than 100%")
    if unavailable == surge == 0:
        problems.add_invalid(
            f"{path}.maxUnavailable", rolling.get("maxUnavailable"), "may not be 0 when `maxSurge` is 0"
        )


_STATEFUL_SET_MAY_CHANGE = (
    "replicas", "ordinals", "template", "updateStrategy", "revisionHistoryLimit",
    "persistentVolumeClaimRetentionPolicy", "minReadySeconds",
)  # fmt: skip


def _check_stateful_set(new: Json, old: Json | None, problems: FieldErrors) -> None:
    if old is not None:
        before = {key: value for key, value in old["spec"].items() if key not in _STATEFUL_SET_MAY_CHANGE}
        after = {key: value for key, value in new["spec"].items() if key not in _STATEFUL_SET_MAY_CHANGE}
        if before != after:
            field_names = ", ".join(f"'{field}'" for field in _STATEFUL_SET_MAY_CHANGE[:-1])
            problems.add_forbidden(
                "spec",
                f"updates to statefulset spec for fields other than {field_names} and 'minReadySeconds' are forbidden",
            )
            return
    _check_workload(new, old, problems)
    strategy = new["spec"]["updateStrategy"]
    if strategy["type"] not in {"RollingUpdate", "OnDelete"}:
        problems.add_unsupported("spec.updateStrategy", strategy["type"], ("OnDelete", "RollingUpdate"))
    if (partition := strategy.get("rollingUpdate", {}).get("partition", 0)) < 0:
        problems.add_invalid(
            "spec.updateStrategy.rollingUpdate.partition", partition, "must be greater than or equal to 0"
        )


def _check_daemon_set(new: Json, old: Json | None, problems: FieldErrors) -> None:
    _check_workload(new, old, problems)
    strategy = new["spec"]["updateStrategy"]
    if strategy["type"] == "RollingUpdate":
        _check_rolling_update(strategy["rollingUpdate"], "spec.updateStrategy.rollingUpdate", problems)
    elif strategy["type"] != "OnDelete":
        problems.add_unsupported("spec.updateStrategy.type", strategy["type"], ("OnDelete", "RollingUpdate"))


def _check_pod(new: Json, old: Json | None, problems: FieldErrors) -> None:
    if old is None:
        check_pod_spec(new["spec"], "spec", problems)
        for index, container in enumerate(new["spec"]["containers"]):
            if (image := container.get("image", "")) != image.strip():
                detail = "must not have leading or trailing whitespace"
                problems.add_invalid(f"spec.containers[{index}].image", image, detail)
    else:
        check_pod_update(new["spec"], old["spec"], problems)


def _check_config_map(new: Json, old: Json | None, problems: FieldErrors) -> None:
    for part in ("data", "binaryData"):
        for key in new.get(part) or {}:
            if not re.fullmatch(r"[-._a-zA-Z0-9]+", key):
                problems.add_invalid(f"{part}[{key}]", key, _KEY_MESSAGE)
    for key in (new.get("data") or {}).keys() & (new.get("binaryData") or {}).keys():
        problems.add_invalid(f"data[{key}]", key, "duplicate of key present in binaryData")
    if sum(len(value) for part in ("data", "binaryData") for value in (new.get(part) or {}).values()) > 1024 * 1024:
        problems.add("[]", "FieldValueTooLong", "Too long: may not be more than 1048576 bytes")
    if old is not None and old.get("immutable") and any(old.get(p) != new.get(p) for p in ("data", "binaryData")):
        problems.add_forbidden("data", "field is immutable when `immutable` is set")


# What the types of secrets must hold.
_SECRET_KEYS = {
    "kubernetes.io/tls": ("tls.crt", "tls.key"),
    "kubernetes.io/dockerconfigjson": (".dockerconfigjson",),
    "kubernetes.io/ssh-auth": ("ssh-privatekey",),
}


def _check_secret(new: Json, old: Json | None, problems: FieldErrors) -> None:
    _check_config_map(new, old, problems)
    if old is not None and old.get("type") != new.get("type"):
        problems.add_invalid("type", new.get("type"), "field is immutable")
    for key in _SECRET_KEYS.get(new["type"], ()):
        if key not in (new.get("data") or {}):
            problems.add_required(f"data[{key}]")


def _check_binding(new: Json, old: Json | None, problems: FieldErrors) -> None:
    if old is not None and old.get("roleRef") != new.get("roleRef"):
        problems.add_invalid("roleRef", new.get("roleRef"), "cannot change roleRef")


_REPORT_OWN_MISSING_FIELDS = frozenset(
    {
        "horizontalpodautoscalers.autoscaling", "ingresses.networking.k8s.io", "persistentvolumeclaims",
        "storageclasses.storage.k8s.io",
    }
)  # fmt: skip

_RULES: dict[str, Callable[[Json, Json | None, FieldErrors], None]] = {
    "deployments.apps": _check_deployment,
    "replicasets.apps": _check_workload,
    "statefulsets.apps": _check_stateful_set,
    "daemonsets.apps": _check_daemon_set,
    "jobs.batch": check_job,
    "cronjobs.batch": check_cron_job,
    "pods": _check_pod,
    "poddisruptionbudgets.policy": _check_disruption_budget,
    "horizontalpodautoscalers.autoscaling": check_autoscaler,
    "services": check_service,
    "ingresses.networking.k8s.io": check_ingress,
    "configmaps": _check_config_map,
    "secrets": _check_secret,
    "persistentvolumeclaims": check_claim,
    "storageclasses.storage.k8s.io": check_storage_class,
    "rolebindings.rbac.authorization.k8s.io": _check_binding,
    "clusterrolebindings.rbac.authorization.k8s.io": _check_binding,
}
