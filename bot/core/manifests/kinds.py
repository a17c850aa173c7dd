"""Which kinds of objects may be applied, in which order, and what to use instead of the others."""

from dataclasses import dataclass
from typing import Final

from bot.core.workload import WorkloadKind


@dataclass(frozen=True, slots=True)
class AppliedKind:
    """A kind as the API serves it. `runs_pods` tells that its objects start pods."""

    api_version: str
    kind: str
    resource: str
    namespaced: bool = True
    runs_pods: bool = False

    @property
    def full_name(self) -> str:
        """`deployments.apps`, as rights name it."""
        group = self.api_version.rpartition("/")[0]
        return f"{self.resource}.{group}" if group else self.resource


APPLIED_KINDS: Final = (
    AppliedKind("storage.k8s.io/v1", "StorageClass", "storageclasses", namespaced=False),
    AppliedKind("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies"),
    AppliedKind("v1", "ConfigMap", "configmaps"),
    AppliedKind("v1", "PersistentVolumeClaim", "persistentvolumeclaims"),
    AppliedKind("v1", "Service", "services"),
    AppliedKind("policy/v1", "PodDisruptionBudget", "poddisruptionbudgets"),
    *(AppliedKind(kind.api_version, kind.kind, kind.resource, runs_pods=True) for kind in reversed(WorkloadKind)),
    AppliedKind("batch/v1", "Job", "jobs", runs_pods=True),
    AppliedKind("batch/v1", "CronJob", "cronjobs", runs_pods=True),
    AppliedKind("autoscaling/v2", "HorizontalPodAutoscaler", "horizontalpodautoscalers"),
    AppliedKind("networking.k8s.io/v1", "Ingress", "ingresses"),
)
"""In the order in which they are applied: what pods read and need exists before the pods."""

_ALTERNATIVES: Final = {
    "Pod": "Use a Deployment, or a Job for what ends.",
    "ReplicaSet": "Use a Deployment.",
    "ReplicationController": "Use a Deployment.",
    "Secret": "Others could read it here. Leave it out and use `secret set`.",  # pragma: allowlist secret
}


def suggest_alternative(kind: str) -> str:
    """Return what to do with a kind that is not applied."""
    applied_kind = next((candidate for candidate in APPLIED_KINDS if candidate.kind == kind), None)
    if applied_kind:
        return f"Write `apiVersion: {applied_kind.api_version}`."
    kinds = ", ".join(kind.kind for kind in APPLIED_KINDS)
    return _ALTERNATIVES.get(kind, f"The people who run the cluster create it. I apply {kinds}.")
