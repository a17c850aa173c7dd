"""What the API server fills in when a request leaves it out (k8s.io/kubernetes/pkg/apis/*/v1/defaults.go).

``fill(resource, obj)`` changes the object in place; it is given a private copy.
"""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Callable

from bot.demo.objects import Json


def apply_defaults(resource: str, obj: Json) -> None:
    """Set the defaults of the object's kind; kinds without defaults stay as they are."""
    if (default := _BY_RESOURCE.get(resource)) is not None:
        default(obj)


def _set_missing(target: Json, **defaults: object) -> None:
    for key, value in defaults.items():
        if target.get(key) is None:
            target[key] = value


# -- pods --------------------------------------------------------------------------------------------------------------


def _default_template(template: Json) -> None:
    template.setdefault("metadata", {})
    default_pod_spec(template.setdefault("spec", {}))


def default_pod_spec(spec: Json) -> None:
    _set_missing(
        spec,
        restartPolicy="Always",
        dnsPolicy="ClusterFirst",
        schedulerName="default-scheduler",
        terminationGracePeriodSeconds=30,
        securityContext={},
    )
    if account := spec.get("serviceAccountName") or spec.get("serviceAccount"):
        spec["serviceAccountName"] = spec["serviceAccount"] = account
    for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        _default_container(container)
    for volume in spec.get("volumes") or ():
        if set(volume) <= {"name"}:
            volume["emptyDir"] = {}
        for source in ("configMap", "secret", "projected", "downwardAPI"):
            if isinstance(volume.get(source), dict):
                _set_missing(volume[source], defaultMode=420)
        if isinstance(volume.get("hostPath"), dict):
            _set_missing(volume["hostPath"], type="")


def _default_container(container: Json) -> None:
    image = str(container.get("image", ""))
    tag = image.rpartition("/")[2].partition(":")[2]
    is_floating = "@" not in image and tag in {"", "latest"}
    _set_missing(
        container,
        imagePullPolicy="Always" if is_floating else "IfNotPresent",
        terminationMessagePath="/dev/termination-log",
        terminationMessagePolicy="File",
        resources={},
    )
    for port in container.get("ports") or ():
        _set_missing(port, protocol="TCP")
    for name in ("livenessProbe", "readinessProbe", "startupProbe"):
        if isinstance(probe := container.get(name), dict):
            _set_missing(probe, timeoutSeconds=1, periodSeconds=10, successThreshold=1, failureThreshold=3)
            _default_handler(probe)
    for hook in (container.get("lifecycle") or {}).values():
        if isinstance(hook, dict):
            _default_handler(hook)
    for variable in container.get("env") or ():
        reference = (variable.get("valueFrom") or {}).get("fieldRef")
        if isinstance(reference, dict):
            _set_missing(reference, apiVersion="v1")


def _default_handler(handler: Json) -> None:
    if isinstance(handler.get("httpGet"), dict):
        _set_missing(handler["httpGet"], path="/", scheme="HTTP")
    if isinstance(handler.get("grpc"), dict):
        _set_missing(handler["grpc"], service="")


def _default_pod(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    default_pod_spec(spec)
    if spec["terminationGracePeriodSeconds"] < 0:
        spec["terminationGracePeriodSeconds"] = 1
    _set_missing(spec, enableServiceLinks=True, preemptionPolicy="PreemptLowerPriority", priority=0)
    _set_missing(spec, serviceAccountName="default", serviceAccount="default")
    for container in (*(spec.get("initContainers") or ()), *(spec.get("containers") or ())):
        resources = container["resources"]
        for name, limit in (resources.get("limits") or {}).items():
            resources.setdefault("requests", {}).setdefault(name, limit)
    tolerations = spec.setdefault("tolerations", [])
    for condition in ("not-ready", "unreachable"):
        key = f"node.kubernetes.io/{condition}"
        if not any(
            toleration.get("key") == key and toleration.get("effect") == "NoExecute" for toleration in tolerations
        ):
            tolerations.append({"key": key, "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 300})
    _set_missing(obj.setdefault("status", {}), phase="Pending", qosClass=_compute_qos_class(spec))


def _compute_qos_class(spec: Json) -> str:
    containers = [*(spec.get("initContainers") or ()), *(spec.get("containers") or ())]
    resources = [container["resources"] for container in containers]
    if not any(requirements.get("requests") or requirements.get("limits") for requirements in resources):
        return "BestEffort"
    is_fixed = all(
        requirements.get("limits", {}).get(name) is not None
        and requirements["limits"][name] == requirements.get("requests", {}).get(name)
        for requirements in resources
        for name in ("cpu", "memory")
    )
    return "Guaranteed" if is_fixed else "Burstable"


# -- workloads ---------------------------------------------------------------------------------------------------------


def _default_deployment(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, replicas=1, revisionHistoryLimit=10, progressDeadlineSeconds=600)
    strategy = spec.setdefault("strategy", {})
    _set_missing(strategy, type="RollingUpdate")
    if strategy["type"] == "RollingUpdate":
        _set_missing(strategy, rollingUpdate={})
        _set_missing(strategy["rollingUpdate"], maxUnavailable="25%", maxSurge="25%")
    _default_template(spec.setdefault("template", {}))


def _default_replica_set(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, replicas=1)
    _default_template(spec.setdefault("template", {}))


def _default_stateful_set(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, replicas=1, revisionHistoryLimit=10, podManagementPolicy="OrderedReady")
    _set_missing(spec, persistentVolumeClaimRetentionPolicy={})
    _set_missing(spec["persistentVolumeClaimRetentionPolicy"], whenDeleted="Retain", whenScaled="Retain")
    strategy = spec.setdefault("updateStrategy", {})
    _set_missing(strategy, type="RollingUpdate")
    if strategy["type"] == "RollingUpdate":
        _set_missing(strategy, rollingUpdate={})
        _set_missing(strategy["rollingUpdate"], partition=0)
    for claim in spec.get("volumeClaimTemplates") or ():
        _set_missing(claim, apiVersion="v1", kind="PersistentVolumeClaim")
        _default_claim(claim)
    _default_template(spec.setdefault("template", {}))


def _default_daemon_set(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, revisionHistoryLimit=10)
    strategy = spec.setdefault("updateStrategy", {})
    _set_missing(strategy, type="RollingUpdate")
    if strategy["type"] == "RollingUpdate":
        _set_missing(strategy, rollingUpdate={})
        _set_missing(strategy["rollingUpdate"], maxUnavailable=1, maxSurge=0)
    _default_template(spec.setdefault("template", {}))


def _default_job(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    most = 2**31 - 1 if spec.get("backoffLimitPerIndex") is not None else 6
    _set_missing(spec, backoffLimit=most, completionMode="NonIndexed", suspend=False, manualSelector=False)
    _set_missing(spec, podReplacementPolicy="Failed" if spec.get("podFailurePolicy") else "TerminatingOrFailed")
    if spec.get("completions") is None and spec.get("parallelism") is None:
        spec["completions"] = 1
    _set_missing(spec, parallelism=1)
    _default_template(spec.setdefault("template", {}))


def _default_cron_job(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, concurrencyPolicy="Allow", suspend=False, successfulJobsHistoryLimit=3, failedJobsHistoryLimit=1)
    template = spec.setdefault("jobTemplate", {})
    template.setdefault("metadata", {})
    _default_template(template.setdefault("spec", {}).setdefault("template", {}))


def _default_autoscaler(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, minReplicas=1)
    if not spec.get("metrics"):
        target = {"type": "Utilization", "averageUtilization": 80}
        spec["metrics"] = [{"type": "Resource", "resource": {"name": "cpu", "target": target}}]
    if isinstance(behavior := spec.get("behavior"), dict):
        # Rules that only one direction was given for are completed for both (autoscaling/v2/defaults.go).
        up, down = behavior.setdefault("scaleUp", {}), behavior.setdefault("scaleDown", {})
        _set_missing(up, stabilizationWindowSeconds=0, selectPolicy="Max")
        twice = [
            {"type": "Pods", "value": 4, "periodSeconds": 15},
            {"type": "Percent", "value": 100, "periodSeconds": 15},
        ]
        _set_missing(up, policies=twice)
        _set_missing(down, selectPolicy="Max", policies=[{"type": "Percent", "value": 100, "periodSeconds": 15}])


# -- the rest ----------------------------------------------------------------------------------------------------------


def _default_service(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, type="ClusterIP", sessionAffinity="None")
    for port in spec.get("ports") or ():
        _set_missing(port, protocol="TCP")
        port["targetPort"] = port.get("targetPort") or port.get("port")
    if spec["sessionAffinity"] == "ClientIP":
        config = spec.setdefault("sessionAffinityConfig", {})
        _set_missing(config.setdefault("clientIP", {}), timeoutSeconds=10800)
    if spec["type"] == "ExternalName":
        return
    _set_missing(spec, internalTrafficPolicy="Cluster")
    if spec["type"] in {"NodePort", "LoadBalancer"}:
        _set_missing(spec, externalTrafficPolicy="Cluster")
    if spec["type"] == "LoadBalancer":
        _set_missing(spec, allocateLoadBalancerNodePorts=True)
        obj.setdefault("status", {}).setdefault("loadBalancer", {})


def _default_claim(obj: Json) -> None:
    _set_missing(obj.setdefault("spec", {}), volumeMode="Filesystem")
    _set_missing(obj.setdefault("status", {}), phase="Pending")


def _default_volume(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, persistentVolumeReclaimPolicy="Retain", volumeMode="Filesystem")
    _set_missing(obj.setdefault("status", {}), phase="Pending")


def _default_storage_class(obj: Json) -> None:
    _set_missing(obj, reclaimPolicy="Delete", volumeBindingMode="Immediate")


def _default_namespace(obj: Json) -> None:
    _set_missing(obj.setdefault("spec", {}), finalizers=["kubernetes"])
    _set_missing(obj.setdefault("status", {}), phase="Active")
    labels = obj.setdefault("metadata", {}).setdefault("labels", {})
    if name := obj["metadata"].get("name"):
        labels["kubernetes.io/metadata.name"] = name


def _default_secret(obj: Json) -> None:
    _set_missing(obj, type="Opaque")
    if string_data := obj.pop("stringData", None):
        data = obj.setdefault("data", {})
        data.update({key: b64encode(value.encode()).decode() for key, value in string_data.items()})


def _default_binding(obj: Json) -> None:
    for subject in obj.get("subjects") or ():
        if subject.get("kind") in {"User", "Group"}:
            _set_missing(subject, apiGroup="rbac.authorization.k8s.io")


def _default_endpoints(obj: Json) -> None:
    for subset in obj.get("subsets") or ():
        for port in subset.get("ports") or ():
            _set_missing(port, protocol="TCP")


def _default_ingress(obj: Json) -> None:
    _set_missing(obj.setdefault("status", {}), loadBalancer={})


def _default_network_policy(obj: Json) -> None:
    spec = obj.setdefault("spec", {})
    _set_missing(spec, policyTypes=["Ingress", "Egress"] if spec.get("egress") else ["Ingress"])


_BY_RESOURCE: dict[str, Callable[[Json], None]] = {
    "pods": _default_pod,
    "deployments.apps": _default_deployment,
    "replicasets.apps": _default_replica_set,
    "replicationcontrollers": _default_replica_set,
    "statefulsets.apps": _default_stateful_set,
    "daemonsets.apps": _default_daemon_set,
    "jobs.batch": _default_job,
    "cronjobs.batch": _default_cron_job,
    "horizontalpodautoscalers.autoscaling": _default_autoscaler,
    "services": _default_service,
    "persistentvolumeclaims": _default_claim,
    "persistentvolumes": _default_volume,
    "storageclasses.storage.k8s.io": _default_storage_class,
    "namespaces": _default_namespace,
    "secrets": _default_secret,
    "rolebindings.rbac.authorization.k8s.io": _default_binding,
    "clusterrolebindings.rbac.authorization.k8s.io": _default_binding,
    "endpoints": _default_endpoints,
    "ingresses.networking.k8s.io": _default_ingress,
    "networkpolicies.networking.k8s.io": _default_network_policy,
}
