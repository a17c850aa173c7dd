"""Detect what may revert a change to an object (GitOps tools, Helm, operators) from its metadata."""

from typing import Final

from bot.core.json_values import Json, get_items, get_mapping, get_path, get_text
from bot.core.workload import Owner, RevertTrigger

_TRACKING: Final = "argocd.argoproj.io/tracking-id"
_ARGO_LABEL: Final = "argocd.argoproj.io/instance"
_INSTANCE: Final = "app.kubernetes.io/instance"
_KUSTOMIZE: Final = "kustomize.toolkit.fluxcd.io"
_HELM: Final = "helm.toolkit.fluxcd.io"


def find_owner(api_version: str, kind: str, metadata: Json) -> Owner | None:
    """Return what manages an object, None for nothing. What reconciles goes before what only installed it.

    `app.kubernetes.io/instance` alone proves nothing (Helm charts set it too): it names an Argo CD application only
    beside a field manager of Argo CD. A tracking id that names another object came along with a copy, and operators
    copy the labels of their own objects to what they make of them.
    """
    labels, annotations = get_mapping(metadata, "labels"), get_mapping(metadata, "annotations")
    tracking, group = str(annotations.get(_TRACKING, "")), api_version.rpartition("/")[0]
    if tracking.endswith(f":{group}/{kind}:{get_text(metadata, 'namespace')}/{get_text(metadata, 'name')}"):
        return Owner("Argo CD", tracking.partition(":")[0], RevertTrigger.SYNC)
    if operator := _find_operator(metadata):
        return operator
    if application := labels.get(_ARGO_LABEL):
        return Owner("Argo CD", str(application), RevertTrigger.SYNC)
    argo = any(get_text(entry, "manager").startswith("argocd") for entry in get_items(metadata, "managedFields"))
    if argo and (application := labels.get(_INSTANCE)):
        return Owner("Argo CD", str(application), RevertTrigger.SYNC)
    if flux := _find_flux(labels, {**labels, **annotations}):
        return flux
    if labels.get("app.kubernetes.io/managed-by") == "Helm" and (
        release := annotations.get("meta.helm.sh/release-name")
    ):
        return Owner("Helm", str(release), RevertTrigger.UPGRADE)
    return None


def _find_operator(metadata: Json) -> Owner | None:
    """Return the custom object that an operator made this one from; not all of them mark it as their controller.

    The kinds of Kubernetes itself have groups without a dot or of k8s.io: such an owner only takes the object along
    when it is deleted.
    """
    for reference in sorted(
        get_items(metadata, "ownerReferences"), key=lambda entry: not get_path(entry, "controller")
    ):
        group, slash, _ = get_text(reference, "apiVersion").partition("/")
        if slash and "." in group and not group.endswith(".k8s.io"):
            return Owner(get_text(reference, "kind"), get_text(reference, "name"), RevertTrigger.OPERATOR)
    return None


def _find_flux(labels: Json, marks: Json) -> Owner | None:
    """Return Flux's Kustomization or Helm release, unless the object opts out by a label or an annotation."""
    opted_out = marks.get(f"{_KUSTOMIZE}/reconcile") == "disabled" or marks.get(f"{_KUSTOMIZE}/ssa") in {
        "IfNotPresent",
        "Ignore",
    }
    if (source := labels.get(f"{_KUSTOMIZE}/name")) and not opted_out:
        return Owner("Flux", str(source), RevertTrigger.SYNC)
    if release := labels.get(f"{_HELM}/name"):
        # Drift detection is off by default; whether it is on, only the HelmRelease says.
        undetected = marks.get(f"{_HELM}/driftDetection") == "disabled"
        return Owner("Flux", str(release), RevertTrigger.UPGRADE if undetected else RevertTrigger.DRIFT)
    return None
