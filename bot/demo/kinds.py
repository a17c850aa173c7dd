"""The kinds that the demo's API server serves: names, versions, subresources. Discovery and routes read this table."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass

VERBS = ("create", "delete", "deletecollection", "get", "list", "patch", "update", "watch")


@dataclass(frozen=True, slots=True)
class ServedKind:
    """One served kind. ``selectable`` are the fields a field selector may name besides metadata's."""

    group: str
    version: str
    plural: str
    kind: str
    short_names: tuple[str, ...] = ()
    namespaced: bool = True
    subresources: tuple[str, ...] = ()
    categories: tuple[str, ...] = ()
    selectable: frozenset[str] = frozenset()
    verbs: tuple[str, ...] = VERBS
    is_custom: bool = False  # of a custom resource: no strategic patch

    @property
    def resource(self) -> str:
        """The plural with its group, as the store and kubectl name it."""
        return f"{self.plural}.{self.group}" if self.group else self.plural

    @property
    def singular(self) -> str:
        return self.kind.lower()

    @property
    def api_version(self) -> str:
        return f"{self.group}/{self.version}" if self.group else self.version

    @property
    def base_path(self) -> str:
        """The URL of its group and version: ``/api/v1`` or ``/apis/apps/v1``."""
        return f"/apis/{self.group}/{self.version}" if self.group else f"/api/{self.version}"


_STATUS = ("status",)
_SCALED = ("status", "scale")
_ALL = ("all",)
_EVENT_FIELDS = frozenset(
    {
        *(
            f"involvedObject.{field}"
            for field in ("kind", "namespace", "name", "uid", "apiVersion", "resourceVersion", "fieldPath")
        ),
        "reason",
        "reportingComponent",
        "source",
        "type",
    }
)
_POD_FIELDS = frozenset(
    {
        "spec.nodeName",
        "spec.restartPolicy",
        "spec.schedulerName",
        "spec.serviceAccountName",
        "spec.hostNetwork",
        "status.phase",
        "status.podIP",
        "status.nominatedNodeName",
    }
)
_RBAC = "rbac.authorization.k8s.io"
_CREATE_ONLY = ("create",)  # reviews: asked, answered, not kept
_READ = ("get", "list")

KINDS: tuple[ServedKind, ...] = (
    ServedKind("", "v1", "configmaps", "ConfigMap", ("cm",)),
    ServedKind("", "v1", "endpoints", "Endpoints", ("ep",)),
    ServedKind("", "v1", "events", "Event", ("ev",), selectable=_EVENT_FIELDS),
    ServedKind("", "v1", "limitranges", "LimitRange", ("limits",)),
    ServedKind(
        "", "v1", "namespaces", "Namespace", ("ns",), False,
        _STATUS, (), frozenset({"status.phase"}),
        tuple(verb for verb in VERBS if verb != "deletecollection"),
    ),
    ServedKind("", "v1", "nodes", "Node", ("no",), False, _STATUS, selectable=frozenset({"spec.unschedulable"})),
    ServedKind("", "v1", "persistentvolumeclaims", "PersistentVolumeClaim", ("pvc",), subresources=_STATUS),
    ServedKind("", "v1", "persistentvolumes", "PersistentVolume", ("pv",), False, _STATUS),
    ServedKind(
        "", "v1", "pods", "Pod", ("po",), True,
        ("eviction", "log", "status"), _ALL, _POD_FIELDS,
    ),
    ServedKind("", "v1", "replicationcontrollers", "ReplicationController", ("rc",), True, _SCALED, _ALL),
    ServedKind("", "v1", "resourcequotas", "ResourceQuota", ("quota",), subresources=_STATUS),
    ServedKind("", "v1", "secrets", "Secret", selectable=frozenset({"type"})),
    ServedKind("", "v1", "serviceaccounts", "ServiceAccount", ("sa",)),
    ServedKind(
        "", "v1", "services", "Service", ("svc",), True, _STATUS, _ALL, frozenset({"spec.clusterIP", "spec.type"})
    ),
    ServedKind("apps", "v1", "controllerrevisions", "ControllerRevision"),
    ServedKind("apps", "v1", "daemonsets", "DaemonSet", ("ds",), True, _STATUS, _ALL),
    ServedKind("apps", "v1", "deployments", "Deployment", ("deploy",), True, _SCALED, _ALL),
    ServedKind("apps", "v1", "replicasets", "ReplicaSet", ("rs",), True, _SCALED, _ALL),
    ServedKind("apps", "v1", "statefulsets", "StatefulSet", ("sts",), True, _SCALED, _ALL),
    ServedKind(
        "authentication.k8s.io", "v1", "selfsubjectreviews", "SelfSubjectReview", namespaced=False, verbs=_CREATE_ONLY
    ),
    ServedKind(
        "authorization.k8s.io", "v1", "localsubjectaccessreviews", "LocalSubjectAccessReview", verbs=_CREATE_ONLY
    ),
    ServedKind(
        "authorization.k8s.io", "v1", "selfsubjectaccessreviews", "SelfSubjectAccessReview",
        namespaced=False, verbs=_CREATE_ONLY,
    ),
    ServedKind(
        "authorization.k8s.io", "v1", "selfsubjectrulesreviews", "SelfSubjectRulesReview",
        namespaced=False, verbs=_CREATE_ONLY,
    ),
    ServedKind(
        "authorization.k8s.io", "v1", "subjectaccessreviews", "SubjectAccessReview",
        namespaced=False, verbs=_CREATE_ONLY,
    ),
    ServedKind(
        "autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler", ("hpa",), True, _STATUS, _ALL
    ),
    ServedKind(
        "autoscaling.k8s.io", "v1", "verticalpodautoscalers", "VerticalPodAutoscaler", ("vpa",),
        subresources=_STATUS, is_custom=True,
    ),
    ServedKind("batch", "v1", "cronjobs", "CronJob", ("cj",), True, _STATUS, _ALL),
    ServedKind("batch", "v1", "jobs", "Job", (), True, _STATUS, _ALL, frozenset({"status.successful"})),
    ServedKind("coordination.k8s.io", "v1", "leases", "Lease"),
    ServedKind("discovery.k8s.io", "v1", "endpointslices", "EndpointSlice"),
    ServedKind("metrics.k8s.io", "v1beta1", "nodes", "NodeMetrics", namespaced=False, verbs=_READ),
    ServedKind("metrics.k8s.io", "v1beta1", "pods", "PodMetrics", verbs=_READ),
    ServedKind("networking.k8s.io", "v1", "ingressclasses", "IngressClass", namespaced=False),
    ServedKind("networking.k8s.io", "v1", "ingresses", "Ingress", ("ing",), subresources=_STATUS),
    ServedKind("networking.k8s.io", "v1", "networkpolicies", "NetworkPolicy", ("netpol",)),
    ServedKind("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget", ("pdb",), subresources=_STATUS),
    ServedKind(_RBAC, "v1", "clusterrolebindings", "ClusterRoleBinding", namespaced=False),
    ServedKind(_RBAC, "v1", "clusterroles", "ClusterRole", namespaced=False),
    ServedKind(_RBAC, "v1", "rolebindings", "RoleBinding"),
    ServedKind(_RBAC, "v1", "roles", "Role"),
    ServedKind("scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass", ("pc",), namespaced=False),
    ServedKind("storage.k8s.io", "v1", "storageclasses", "StorageClass", ("sc",), namespaced=False),
)  # fmt: skip

BY_RESOURCE: dict[str, ServedKind] = {kind.resource: kind for kind in KINDS}


def list_stored_kinds() -> Iterable[ServedKind]:
    """Return the kinds whose objects the store keeps (reviews and metrics are only answered)."""
    return (kind for kind in KINDS if "update" in kind.verbs)


def find_kind(group: str, version: str, plural: str) -> ServedKind | None:
    kind = BY_RESOURCE.get(f"{plural}.{group}" if group else plural)
    return kind if kind is not None and kind.version == version else None
