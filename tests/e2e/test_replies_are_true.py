"""Replies promise only what happens: paused and empty workloads, dependents of a deletion, what a drain will meet."""

from dataclasses import replace

import pytest
from rigs.bots.whole_bot import make_budget, make_config_map, make_deployment, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually

from bot.demo import admission
from bot.demo.policy import build_demo_policy

NODE = "dev-worker-1"
READER = {"name": "main", "image": "main:v1", "envFrom": [{"configMapRef": {"name": "settings"}}]}


@pytest.fixture
async def whole_bot():
    async with (
        run_small_world("web", replicas=2) as world,
        run_whole_bot(world, policy=replace(build_demo_policy(), gates=())) as made,
    ):
        yield made
        assert made.bugs == []


def get_store(whole_bot):
    return whole_bot.world.clusters["dev"].store


def create_object(whole_bot, resource, manifest):
    admission.create(get_store(whole_bot), resource, manifest)


def build_object(api_version, kind, name, spec):
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "namespace": "shop"}, "spec": spec}


def list_pods(whole_bot, app):
    pods = get_store(whole_bot).list("pods")
    return {pod["metadata"]["name"] for pod in pods if pod["metadata"].get("labels", {}).get("app") == app}


async def create_reader(whole_bot, replicas=1, **metadata):
    settings, reader = make_config_map("settings", LEVEL="1"), make_deployment("reader", replicas)
    settings["metadata"].update(metadata)
    reader["spec"]["template"]["spec"]["containers"] = [READER]
    create_object(whole_bot, "configmaps", settings)
    create_object(whole_bot, "deployments.apps", reader)
    await eventually(lambda: len(list_pods(whole_bot, "reader")) == replicas)


async def test_a_paused_deployment_gets_a_setting_when_it_is_resumed(whole_bot):
    await create_reader(whole_bot)
    await whole_bot.bot.says("rollout pause reader")
    before = list_pods(whole_bot, "reader")

    answer = await whole_bot.bot.says("config set reader LEVEL=2")

    assert answer.reply.headline == "settings saved with LEVEL=2"
    assert "until `/k8s rollout resume deploy/reader` restarts it" in answer.text
    assert list_pods(whole_bot, "reader") == before
    await whole_bot.bot.says("rollout resume reader")
    await eventually(lambda: list_pods(whole_bot, "reader").isdisjoint(before))


async def test_a_setting_of_a_paused_deployment_can_be_undone(whole_bot):
    await create_reader(whole_bot)
    await whole_bot.bot.says("rollout pause reader")
    await whole_bot.bot.says("config set reader LEVEL=2")

    await whole_bot.bot.clicks("Undo")

    assert get_store(whole_bot).get("configmaps", "shop", "settings")["data"] == {"LEVEL": "1"}


async def test_a_paused_deployment_that_is_not_restarted_needs_both_steps(whole_bot):
    await create_reader(whole_bot)
    await whole_bot.bot.says("rollout pause reader")

    answer = await whole_bot.bot.says("config set reader LEVEL=2 --no-restart")

    assert "`/k8s rollout resume deploy/reader`, then `/k8s restart deploy/reader`" in answer.text


async def test_a_workload_without_pods_is_not_called_restarted(whole_bot):
    await create_reader(whole_bot, replicas=0)

    answer = await whole_bot.bot.says("config set reader LEVEL=2")

    assert answer.reply.headline == "settings saved with LEVEL=2"
    assert "It runs no pods now" in answer.text


async def test_a_config_map_that_is_being_deleted_says_so_when_it_is_changed(whole_bot):
    await create_reader(whole_bot, finalizers=["example.com/hold"])
    get_store(whole_bot).delete("configmaps", "shop", "settings")

    answer = await whole_bot.bot.says("config set reader LEVEL=2")

    assert "settings is being deleted" in answer.reply.headline
    assert "only waits for example.com/hold" in answer.text


@pytest.mark.parametrize(("target", "verb"), [("cm/settings", "read"), ("pvc/data", "mount")])
async def test_a_deletion_names_the_cron_jobs_jobs_and_bare_pods_that_use_the_object(whole_bot, target, verb):
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]
    pod = {"restartPolicy": "Never", "containers": [READER], "volumes": volumes}
    job = {"suspend": True, "template": {"spec": pod}}
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    create_object(whole_bot, "configmaps", make_config_map("settings"))
    create_object(whole_bot, "persistentvolumeclaims", build_object("v1", "PersistentVolumeClaim", "data", claim))
    create_object(whole_bot, "pods", build_object("v1", "Pod", "bare", {**pod, "restartPolicy": "Always"}))
    create_object(whole_bot, "jobs.batch", build_object("batch/v1", "Job", "once", job))
    schedule = {"schedule": "0 0 1 1 *", "suspend": True, "jobTemplate": {"spec": job}}
    create_object(whole_bot, "cronjobs.batch", build_object("batch/v1", "CronJob", "report", schedule))

    answer = await whole_bot.bot.says(f"delete {target} --dry-run")

    [warning] = [line for line in answer.text.splitlines() if f" {verb} it:" in line]
    assert all(name in warning for name in ("pod/bare", "job/once", "cronjob/report")), warning
    assert "web" not in warning


async def test_a_deletion_names_what_points_to_a_service_or_a_workload(whole_bot):
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    scaler = {"maxReplicas": 2, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}}
    for app in ("web", "other"):
        create_object(
            whole_bot,
            "services",
            build_object("v1", "Service", app, {"selector": {"app": app}, "ports": [{"port": 80}]}),
        )
    ingress = build_object("networking.k8s.io/v1", "Ingress", "front", {"defaultBackend": backend})
    create_object(whole_bot, "ingresses.networking.k8s.io", ingress)
    autoscaler = build_object("autoscaling/v2", "HorizontalPodAutoscaler", "web", scaler)
    create_object(whole_bot, "horizontalpodautoscalers.autoscaling", autoscaler)

    assert "`ingress/front` sends requests to it" in (await whole_bot.bot.says("delete svc/web --dry-run")).text
    reply_text = (await whole_bot.bot.says("delete deploy/web --dry-run")).text
    assert "`service/web`" in reply_text
    assert "`horizontalpodautoscaler/web`" in reply_text
    assert "service/other" not in reply_text


@pytest.mark.parametrize(("least", "blocks"), [(2, True), (1, False)])
async def test_a_drain_preview_names_a_budget_only_if_it_blocks(whole_bot, least, blocks):
    create_object(whole_bot, "poddisruptionbudgets.policy", make_budget("web", least))
    await eventually(
        lambda: (
            get_store(whole_bot)
            .get("poddisruptionbudgets.policy", "shop", "web")
            .get("status", {})
            .get("currentHealthy")
        )
    )

    answer = await whole_bot.bot.says(f"drain {NODE} --dry-run")

    assert "1 pod to evict" in answer.text
    assert ("the disruption budget web blocked shop/web-" in answer.text) is blocks


async def test_a_drain_preview_names_the_claims_that_go_with_their_pods(whole_bot):
    claim = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}
    volumes = [{"name": "scratch", "ephemeral": {"volumeClaimTemplate": {"spec": claim}}}]
    spec = {"nodeName": NODE, "containers": [{"name": "main", "image": "main:v1"}], "volumes": volumes}
    create_object(whole_bot, "pods", build_object("v1", "Pod", "bare", spec))

    answer = await whole_bot.bot.says(f"drain {NODE} --force --dry-run")

    assert "These volume claims are deleted with their pods: shop/bare-scratch." in answer.text
