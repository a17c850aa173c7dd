"""What reconciles an object is named, and nothing is named that only looks like it."""

import copy

import pytest
from rigs.bots.chat import Bot

from bot.core.workload import Owner, RevertTrigger, WorkloadKind
from bot.demo.clusters import DemoClusters
from bot.kube.meta import ManagedFields, ManagedMeta, OwnerReference
from bot.kube.owners import find_workload_owner

ARGO = "argocd.argoproj.io/tracking-id"
INSTANCE = {"app.kubernetes.io/instance": "shop"}
HELM_LABEL = {"app.kubernetes.io/managed-by": "Helm"}
HELM_RELEASE = {"meta.helm.sh/release-name": "web-release"}
FLUX = "kustomize.toolkit.fluxcd.io"
FLUX_HELM = "helm.toolkit.fluxcd.io"
APPS = Owner("Flux", "apps", RevertTrigger.SYNC)


@pytest.mark.parametrize(
    ("labels", "annotations", "manager", "expected"),
    [
        ({}, {ARGO: "shop-app:apps/Deployment:shop/web"}, "", Owner("Argo CD", "shop-app", RevertTrigger.SYNC)),
        ({}, {ARGO: "shop-app:apps/Deployment:shop/another"}, "", None),
        ({"argocd.argoproj.io/instance": "shop-app"}, {}, "", Owner("Argo CD", "shop-app", RevertTrigger.SYNC)),
        (INSTANCE, {}, "argocd-controller", Owner("Argo CD", "shop", RevertTrigger.SYNC)),
        (INSTANCE, {}, "kubectl", None),
        ({f"{FLUX}/name": "apps"}, {}, "", APPS),
        ({f"{FLUX}/name": "apps"}, {f"{FLUX}/reconcile": "disabled"}, "", None),
        ({f"{FLUX}/name": "apps", f"{FLUX}/reconcile": "disabled"}, {}, "", None),
        ({f"{FLUX}/name": "apps"}, {f"{FLUX}/ssa": "IfNotPresent"}, "", None),
        ({f"{FLUX}/name": "apps"}, {f"{FLUX}/ssa": "Ignore"}, "", None),
        ({f"{FLUX}/name": "apps"}, {f"{FLUX}/ssa": "Merge"}, "", APPS),
        ({f"{FLUX_HELM}/name": "web"}, {}, "", Owner("Flux", "web", RevertTrigger.DRIFT)),
        (
            {f"{FLUX_HELM}/name": "web"},
            {f"{FLUX_HELM}/driftDetection": "disabled"},
            "",
            Owner("Flux", "web", RevertTrigger.UPGRADE),
        ),
        (
            {**HELM_LABEL, f"{FLUX_HELM}/name": "web", f"{FLUX_HELM}/driftDetection": "disabled"},
            HELM_RELEASE,
            "",
            Owner("Flux", "web", RevertTrigger.UPGRADE),
        ),
        (HELM_LABEL, HELM_RELEASE, "helm", Owner("Helm", "web-release", RevertTrigger.UPGRADE)),
        (HELM_LABEL, {}, "helm", None),
        ({**HELM_LABEL, f"{FLUX}/name": "apps"}, HELM_RELEASE, "", APPS),
        ({}, {}, "", None),
    ],
)
def test_the_owner_is_read_from_the_marks_of_the_tool_itself(
    labels: dict[str, str], annotations: dict[str, str], manager: str, expected: Owner | None
) -> None:
    managers = [ManagedFields(manager=manager)]
    meta = ManagedMeta(name="web", namespace="shop", labels=labels, annotations=annotations, managed_fields=managers)

    assert find_workload_owner(WorkloadKind.DEPLOYMENT, meta) == expected


PROMETHEUS = OwnerReference(api_version="monitoring.coreos.com/v1", kind="Prometheus", name="main", controller=True)


@pytest.mark.parametrize(
    ("references", "named"),
    [
        ([PROMETHEUS], "Prometheus"),
        ([OwnerReference(api_version="kafka.strimzi.io/v1", kind="Kafka", name="main", controller=False)], "Kafka"),
        ([OwnerReference(api_version="example.com/v1", kind="Backup", name="b"), PROMETHEUS], "Prometheus"),
        ([OwnerReference(api_version="v1", kind="ConfigMap", name="b", controller=True)], None),
        ([OwnerReference(api_version="apps/v1", kind="Deployment", name="b")], None),
        ([OwnerReference(api_version="app.k8s.io/v1beta1", kind="Application", name="b")], None),
    ],
)
@pytest.mark.parametrize("copied", [{}, {"argocd.argoproj.io/instance": "monitoring"}, {f"{FLUX}/name": "apps"}])
def test_an_operator_is_known_by_the_object_that_it_made_this_one_from(
    references: list[OwnerReference], named: str | None, copied: dict[str, str]
) -> None:
    owner = find_workload_owner(
        WorkloadKind.STATEFUL_SET, ManagedMeta(name="web", labels=copied, owner_references=references)
    )

    assert (owner.tool if owner and owner.revert_trigger is RevertTrigger.OPERATOR else None) == named


async def test_an_operator_is_named_before_the_write(bot: Bot, world: DemoClusters) -> None:
    store = world.clusters["dev"].store
    changed = copy.deepcopy(store.get("deployments.apps", "shop", "myapp"))
    there = store.get("deployments.apps", "shop", "storefront")["metadata"]["uid"]  # what has no owner left is deleted
    reference = {"apiVersion": "serving.knative.dev/v1", "kind": "Revision", "name": "myapp-1", "uid": there}
    changed["metadata"]["ownerReferences"] = [{**reference, "controller": True}]
    store.update("deployments.apps", changed)

    preview = await bot.says("scale myapp 0 in dev/shop", settle=False)

    words = "Revision (`myapp-1`) owns deploy/myapp: its operator may revert this. Change the Revision to keep it."
    assert words in preview.text
    assert "Confirm" in preview.text
