"""The rules of a pod's specification, in a pod or in a template."""

from __future__ import annotations

from bot.demo.fields import FieldErrors
from bot.demo.objects import Json
from bot.demo.validation_containers import check_container
from bot.demo.validation_names import check_key, check_label, check_subdomain

_RESTARTS = ("Always", "OnFailure", "Never")
_MUST_BE_NAMED = {
    "configMap": "name",
    "secret": "secretName",  # pragma: allowlist secret
    "persistentVolumeClaim": "claimName",
}


def check_pod_spec(spec: Json, path: str, problems: FieldErrors, *, claims: frozenset[str] = frozenset()) -> None:
    """Collect what is wrong with a defaulted pod spec; `claims` are volumes that a StatefulSet's templates add."""
    volumes = _check_volumes(spec, path, problems) | claims
    if not spec.get("containers"):
        problems.add_required(f"{path}.containers")
    names: set[str] = set()
    for field in ("initContainers", "containers"):
        for index, container in enumerate(spec.get(field) or ()):
            item_path = f"{path}.{field}[{index}]"
            check_container(container, item_path, volumes, problems)
            if (name := container.get("name")) and name in names:
                problems.add_duplicate(f"{item_path}.name", name)
            names.add(name or "")
    if spec.get("restartPolicy") not in _RESTARTS:
        problems.add_unsupported(f"{path}.restartPolicy", spec.get("restartPolicy"), _RESTARTS)
    for key in spec.get("nodeSelector") or {}:
        check_key(key, f"{path}.nodeSelector", problems)
    for field, most in (("runAsUser", 2**31 - 1), ("runAsGroup", 2**31 - 1), ("fsGroup", 2**31 - 1)):
        number = (spec.get("securityContext") or {}).get(field, 0)
        if not 0 <= number <= most:
            problems.add_invalid(f"{path}.securityContext.{field}", number, f"must be between 0 and {most}, inclusive")
    if account := spec.get("serviceAccountName"):
        check_subdomain(account, f"{path}.serviceAccountName", problems)
    for index, toleration in enumerate(spec.get("tolerations") or ()):
        _check_toleration(toleration, f"{path}.tolerations[{index}]", problems)


def _check_volumes(spec: Json, path: str, problems: FieldErrors) -> set[str]:
    """Check the volumes and return the names of those that can be mounted."""
    names: set[str] = set()
    for index, volume in enumerate(spec.get("volumes") or ()):
        item_path, name, before = f"{path}.volumes[{index}]", volume.get("name", ""), len(problems.causes)
        sources = [key for key in volume if key != "name"]
        if len(sources) > 1:
            problems.add_forbidden(f"{item_path}.{sources[1]}", "may not specify more than 1 volume type")
        for source, field in _MUST_BE_NAMED.items():
            if source in sources and not volume[source].get(field):
                problems.add_required(f"{item_path}.{source}.{field}")
        if not name:
            problems.add_required(f"{item_path}.name")
        else:
            check_label(name, f"{item_path}.name", problems)
        if name in names:
            problems.add_duplicate(f"{item_path}.name", name)
        if len(problems.causes) == before:
            names.add(name)
    return names


def _check_toleration(toleration: Json, path: str, problems: FieldErrors) -> None:
    operator, key = toleration.get("operator", "Equal"), toleration.get("key", "")
    if key:
        check_key(key, f"{path}.key", problems)
    if not key and operator != "Exists":
        detail = 'operator must be Exists when `key` is empty, which means "match all values and all keys"'
        problems.add_invalid(f"{path}.operator", toleration.get("operator", ""), detail)
    if "tolerationSeconds" in toleration and toleration.get("effect") != "NoExecute":
        detail = "effect must be 'NoExecute' when `tolerationSeconds` is set"
        problems.add_invalid(f"{path}.effect", toleration.get("effect", ""), detail)
    if operator == "Exists" and toleration.get("value"):
        problems.add_invalid(f"{path}.operator", toleration["value"], "value must be empty when `operator` is 'Exists'")
    elif operator not in {"Exists", "Equal"}:
        problems.add_unsupported(f"{path}.operator", operator, ("Equal", "Exists"))


_POD_UPDATE_MESSAGE = (
    "pod updates may not change fields other than `spec.containers[*].image`,`spec.initContainers[*].image`,"
    "`spec.activeDeadlineSeconds`,`spec.tolerations` (only additions to existing tolerations),"
    "`spec.terminationGracePeriodSeconds` (allow it to be set to 1 if it was previously negative)"
)


def check_pod_update(new: Json, old: Json, problems: FieldErrors) -> None:
    """Collect a change to anything of a running pod but its images, deadline and added tolerations."""
    if _get_immutable_part(new) != _get_immutable_part(old):
        problems.add_forbidden("spec", _POD_UPDATE_MESSAGE)
    if any(toleration not in (new.get("tolerations") or ()) for toleration in old.get("tolerations") or ()):
        problems.add_forbidden(
            "spec.tolerations", "existing toleration can not be modified except its tolerationSeconds"
        )
    for field in ("initContainers", "containers"):
        for index, container in enumerate(new.get(field) or ()):
            if not container.get("image"):
                problems.add_required(f"spec.{field}[{index}].image")


def _get_immutable_part(spec: Json) -> Json:
    immutable = {
        key: value
        for key, value in spec.items()
        if key not in {"activeDeadlineSeconds", "tolerations", "containers", "initContainers"}
    }
    for field in ("initContainers", "containers"):
        immutable[field] = [
            {key: value for key, value in container.items() if key != "image"} for container in spec.get(field) or ()
        ]
    return immutable
