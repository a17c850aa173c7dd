"""An object belongs to the apps whose pods or Jobs still use it, and a wide silence to every app in its place."""

from dataclasses import replace

import pytest
from rigs.bots.whole_bot import make_config_map, make_deployment, run_small_world, run_whole_bot
from rigs.clusters.apiserver import eventually

import commands
from bot.cli.demo_policy import grant_policy_rights
from bot.core.command import CommandRegistry
from bot.core.ledger import ActionState
from bot.core.policy.rules import ApprovalRule, Gate, Role
from bot.demo import admission
from bot.demo.policy import build_demo_policy

GATED = replace(build_demo_policy(), gates=(Gate(apps=("myapp",), approval_rule=ApprovalRule(("bob",))),))


def mount_config_map(pod, name):
    return {**pod, "volumes": [{"name": "settings", "configMap": {"name": name}}]}


def make_runner(kind, name):
    restarts = "Always" if kind == "Pod" else "Never"
    pod = mount_config_map({"restartPolicy": restarts, "containers": [{"name": "run", "image": "run:v1"}]}, name)
    metadata = {"name": name, "namespace": "shop", "labels": {"app": "myapp"}}
    if kind == "Pod":
        return {"apiVersion": "v1", "kind": kind, "metadata": metadata, "spec": pod}
    spec = {"suspend": True, "template": {"spec": pod}}
    return {"apiVersion": "batch/v1", "kind": kind, "metadata": metadata, "spec": spec}


async def test_object_mounted_by_running_pods_meets_their_apps_gate_after_a_template_change():
    app = make_deployment("myapp", 1)
    app["spec"]["template"]["spec"] = mount_config_map(app["spec"]["template"]["spec"], "old")
    async with run_small_world() as world, run_whole_bot(world, policy=GATED) as whole_bot:
        store = world.clusters["dev"].store
        for name in ("old", "new", "unused"):
            admission.create(store, "configmaps", make_config_map(name, A="1"))
        admission.create(store, "deployments.apps", app)
        await eventually(lambda: store.list("pods", "shop"))
        stored = store.get("deployments.apps", "shop", "myapp")
        template = {**stored["spec"]["template"], "spec": mount_config_map(stored["spec"]["template"]["spec"], "new")}
        store.update("deployments.apps", {**stored, "spec": {**stored["spec"], "paused": True, "template": template}})

        gated = await whole_bot.bot.says("config set old A=2")
        await whole_bot.bot.says("config set unused A=2")
        assert store.get("configmaps", "shop", "unused")["data"] == {"A": "2"}
    assert "needs approval" in gated.reply.headline
    assert "This also concerns deploy/myapp." in gated.text
    assert "No Deployment" not in gated.text


@pytest.mark.parametrize(("kind", "resource"), [("Pod", "pods"), ("Job", "jobs.batch")])
async def test_object_used_by_a_bare_pod_or_waiting_job_meets_the_gate_with_the_printed_rights(kind, resource):
    roles = (Role("viewer", reads=False), Role("deployer", ("config set",), reads=False), Role("sre", ("*",)))
    policy = replace(GATED, roles=roles)
    async with run_small_world() as world, run_whole_bot(world, policy=policy) as whole_bot:
        grant_policy_rights(world, policy, CommandRegistry.of(commands))
        store = world.clusters["dev"].store
        admission.create(store, "configmaps", make_config_map("once", A="1"))
        admission.create(store, resource, make_runner(kind, "once"))

        card = await whole_bot.bot.says("config set once A=2")

    assert whole_bot.ledger.states == [ActionState.PENDING]
    assert f"This also concerns {kind.lower()}/once." in card.text


async def test_an_approval_is_stale_once_another_app_uses_the_object():
    policy = replace(GATED, gates=(Gate(approval_rule=ApprovalRule(("bob",))),))
    late = make_deployment("late", 1)
    late["spec"]["template"]["spec"] = mount_config_map(late["spec"]["template"]["spec"], "shared")
    async with run_small_world() as world, run_whole_bot(world, policy=policy) as whole_bot:
        store = world.clusters["dev"].store
        admission.create(store, "configmaps", make_config_map("shared", A="1"))
        await whole_bot.bot.says("config set shared A=2")
        admission.create(store, "deployments.apps", late)

        await whole_bot.bot.clicks("Approve", by="bob")

        assert store.get("configmaps", "shop", "shared")["data"] == {"A": "1"}
    assert whole_bot.ledger.states == [ActionState.STALE]


async def test_a_silence_of_a_whole_place_meets_the_gate_of_an_app_in_it():
    async with run_small_world("myapp", "mailer", replicas=1) as world, run_whole_bot(world, policy=GATED) as whole_bot:
        wide = [await whole_bot.bot.says(line) for line in ("silence 1h in dev/shop", "silence 1h -A on dev")]
        other = await whole_bot.bot.says("silence 1h for mailer")

    assert all("needs approval" in answer.reply.headline for answer in wide)
    assert other.reply.headline.startswith("No new alerts of deploy/mailer")
