"""The preview is the real server's dry run: it changes nothing, and shows refusals in advance."""

from collections.abc import AsyncIterator, Sequence
from pathlib import Path

import pytest
from rigs.bots.chat import Bot
from rigs.clusters.real import DEV, RealCluster, connect_to, eventually, run_real_bot, with_confirmation
from rigs.controlplane.api import ApiRefusal, Json
from rigs.fakes.alerts import MemoryAlerts
from rigs.fakes.locks import MemoryLockStore
from rigs.fakes.subscriptions import MemorySubscriptions
from rigs.oracle.manifests import make_container, make_workload

from bot.core.actions.executor import Executor
from bot.core.errors import Forbidden, Invalid, SteersmanError
from bot.core.people import KubeconfigUser
from bot.core.plan import Absent, ClusterWrite, ObjectRef, PatchType, Plan, Risk, Verb, expect_unchanged
from bot.demo.policy import build_demo_policy
from bot.runtime.wiring import SystemClock

pytestmark = pytest.mark.real

WEB = "deployments.apps"


async def get_web_deployment(dev: RealCluster, space: str) -> Json:
    return await dev.api.get(WEB, space, "web")


async def catch_dry_run_error(dev: RealCluster, step: ClusterWrite) -> SteersmanError:
    """What the dry run of a write says."""
    async with connect_to(dev) as doors:
        executor = Executor(doors, MemoryLockStore(), MemorySubscriptions(), MemoryAlerts(), SystemClock())
        with pytest.raises(SteersmanError) as caught:
            await executor.preview(Plan("Try it", (step,), Risk.CHANGE), KubeconfigUser())
    return caught.value


async def test_a_preview_changes_nothing(dev: RealCluster, web_namespace: str, bot: Bot) -> None:
    before = await get_web_deployment(dev, web_namespace)

    answer = await bot.says(f"scale web 0 -n {web_namespace}")

    assert "- replicas: 3" in answer.text
    assert "[Confirm]" in answer.text
    after = await get_web_deployment(dev, web_namespace)
    assert after["metadata"]["resourceVersion"] == before["metadata"]["resourceVersion"]


async def test_field_changed_in_between_is_refused_and_replanned(
    dev: RealCluster, web_namespace: str, bot: Bot
) -> None:
    await bot.says(f"scale web 0 -n {web_namespace}")
    await dev.api.patch(WEB, web_namespace, "web", {"spec": {"replicas": 5}})

    stale = await bot.clicks("Confirm")
    again = await bot.says(f"scale web 0 -n {web_namespace}")

    assert "no longer the one that was shown" in stale.reply.headline
    assert (await get_web_deployment(dev, web_namespace))["spec"]["replicas"] == 5
    assert "- replicas: 5" in again.text


@pytest.fixture
async def confirming_bot(dev: RealCluster, tmp_path: Path) -> AsyncIterator[Bot]:
    async with run_real_bot((dev,), tmp_path, policy=with_confirmation(build_demo_policy())) as chat:
        yield chat


async def test_a_status_that_changed_in_between_is_no_obstacle(
    dev: RealCluster, web_namespace: str, confirming_bot: Bot
) -> None:
    await confirming_bot.says(f"deploy web v2 -n {web_namespace}")
    before = await get_web_deployment(dev, web_namespace)
    pod = (await dev.api.list("pods", web_namespace))[0]["metadata"]["name"]
    await dev.api.delete("pods", web_namespace, pod)

    async def has_moved() -> bool:
        now = await get_web_deployment(dev, web_namespace)
        return bool(now["metadata"]["resourceVersion"] != before["metadata"]["resourceVersion"])

    await eventually(has_moved)
    done = await confirming_bot.clicks("Confirm")

    assert "v2 rolled out" in done.reply.headline


async def test_an_autoscaler_in_between_is_no_obstacle_to_a_deploy(
    dev: RealCluster, web_namespace: str, confirming_bot: Bot
) -> None:
    await confirming_bot.says(f"deploy web v2 -n {web_namespace}")
    await dev.api.patch(f"{WEB}", web_namespace, "web/scale", {"spec": {"replicas": 4}}, "application/merge-patch+json")

    done = await confirming_bot.clicks("Confirm")

    assert "v2 rolled out" in done.reply.headline
    assert (await get_web_deployment(dev, web_namespace))["spec"]["replicas"] == 4


async def test_a_misspelt_field_is_reported_and_not_dropped(dev: RealCluster, web_namespace: str) -> None:
    target = ObjectRef(DEV, "apps/v1", "Deployment", "deployments", web_namespace, "web")
    uid = str((await get_web_deployment(dev, web_namespace))["metadata"]["uid"])
    step = ClusterWrite(target, Verb.PATCH, {"spec": {"replcias": 5}}, PatchType.STRATEGIC, expect_unchanged(uid, {}))

    dry_run_error = await catch_dry_run_error(dev, step)

    assert isinstance(dry_run_error, Invalid)
    assert 'unknown field "spec.replcias"' in dry_run_error.message


async def test_admission_policy_shows_in_the_preview(dev: RealCluster, web_namespace: str, bot: Bot) -> None:
    await refuse_other_images(dev, web_namespace, "no release on a Friday")
    before = await get_web_deployment(dev, web_namespace)

    answer = await bot.says(f"deploy web v2 -n {web_namespace}")

    assert "no release on a Friday" in answer.text
    assert len(answer.versions) == 1, "nothing was begun"
    assert (await get_web_deployment(dev, web_namespace))["metadata"]["generation"] == before["metadata"]["generation"]


async def refuse_other_images(dev: RealCluster, space: str, why: str) -> None:
    """Let the cluster refuse every image but v1 in a namespace, with these words, and wait until it does."""
    meta = {"name": space}
    image = "object.spec.template.spec.containers.all(one, one.image.endsWith(':v1'))"
    rules = [{"apiGroups": ["apps"], "apiVersions": ["v1"], "operations": ["UPDATE"], "resources": ["deployments"]}]
    await dev.api.create(
        {
            "apiVersion": "admissionregistration.k8s.io/v1",
            "kind": "ValidatingAdmissionPolicy",
            "metadata": meta,
            "spec": {
                "failurePolicy": "Fail",
                "matchConstraints": {"resourceRules": rules},
                "validations": [{"expression": image, "message": why}],
            },
        }
    )
    here = {"matchLabels": {"kubernetes.io/metadata.name": space}}
    await dev.api.create(
        {
            "apiVersion": "admissionregistration.k8s.io/v1",
            "kind": "ValidatingAdmissionPolicyBinding",
            "metadata": meta,
            "spec": {"policyName": space, "validationActions": ["Deny"], "matchResources": {"namespaceSelector": here}},
        }
    )
    other = {"spec": {"template": {"spec": {"containers": [make_container("web:v2")]}}}}

    async def refuses() -> bool:
        try:
            await dev.api.patch(WEB, space, "web?dryRun=All", other)
        except ApiRefusal as no:
            return why in str(no)
        return False

    await eventually(refuses)


async def test_quota_shows_in_the_preview(dev: RealCluster, web_namespace: str) -> None:
    quota: Json = {"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "few", "namespace": web_namespace}}
    await dev.api.create({**quota, "spec": {"hard": {"count/configmaps": "1"}}})

    async def is_counted() -> bool:
        resource_quota = await dev.api.get("resourcequotas", web_namespace, "few")
        return bool(resource_quota.get("status", {}).get("used"))

    await eventually(is_counted)
    target = ObjectRef(DEV, "v1", "ConfigMap", "configmaps", web_namespace, "more")
    body: Json = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "more", "namespace": web_namespace}}

    dry_run_error = await catch_dry_run_error(dev, ClusterWrite(target, Verb.CREATE, body, None, Absent()))

    assert isinstance(dry_run_error, Forbidden | Invalid)
    assert "exceeded quota: few" in f"{dry_run_error.message} {dry_run_error.hint}"


async def test_pod_security_label_shows_in_the_preview(dev: RealCluster, bot: Bot) -> None:
    space = await dev.namespace(**{"pod-security.kubernetes.io/warn": "restricted"})
    await dev.runs(space, make_workload("deploy", make_container()))

    answer = await bot.says(f"deploy web v2 -n {space}")

    assert 'would violate PodSecurity "restricted:latest"' in answer.versions[0].headline + answer.all_text


async def test_a_quota_that_refuses_the_pods_is_the_cause(dev: RealCluster, web_namespace: str, bot: Bot) -> None:
    quota: Json = {
        "apiVersion": "v1",
        "kind": "ResourceQuota",
        "metadata": {"name": "three", "namespace": web_namespace},
    }
    await dev.api.create({**quota, "spec": {"hard": {"pods": "3"}}})

    stuck = await bot.says(f"deploy web v2 -n {web_namespace}")

    assert "exceeded quota: three" in stuck.text


async def test_a_paused_deployment_says_so_and_rolls_nothing_out(
    dev: RealCluster, web_namespace: str, bot: Bot
) -> None:
    await dev.api.patch(WEB, web_namespace, "web", {"spec": {"paused": True}})

    answer = await bot.says(f"deploy web v2 -n {web_namespace}")
    refused = await bot.says(f"restart web -n {web_namespace}")

    assert "is paused" in answer.text
    assert await list_images(dev, web_namespace) == ["web:v1"] * 3
    assert "can't restart paused deployment (run rollout resume first)" in refused.text


async def test_a_finalizer_that_holds_a_pod_is_waited_for_and_named(
    dev: RealCluster, web_namespace: str, bot: Bot
) -> None:
    held = (await dev.api.list("pods", web_namespace))[0]["metadata"]["name"]
    await dev.api.patch("pods", web_namespace, held, {"metadata": {"finalizers": ["example.com/hold"]}})

    answer = await bot.says(f"deploy web v2 -n {web_namespace}")
    left = await dev.api.get("pods", web_namespace, held)

    assert "v2 rolled out" in answer.reply.headline
    assert left["metadata"]["deletionTimestamp"]
    assert "Terminating" in (await bot.says(f"pods web -n {web_namespace}")).text
    await dev.api.patch("pods", web_namespace, held, {"metadata": {"finalizers": None}})


async def list_images(dev: RealCluster, space: str) -> Sequence[str]:
    return sorted(pod["spec"]["containers"][0]["image"] for pod in await dev.api.list("pods", space))
