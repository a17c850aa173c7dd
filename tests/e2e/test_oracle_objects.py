"""`apply`, `secret`, `job run`, `delete` and `drain` against kubectl, on the embedded and the real cluster."""

from dataclasses import replace
from pathlib import Path

import pytest
import yaml
from rigs.bots.chat import as_yaml
from rigs.bots.whole_bot import make_budget, make_config_map, make_deployment
from rigs.clusters.both_clusters import serve_cluster
from rigs.clusters.real import LONE, eventually
from rigs.controlplane.api import ApiRefusal, build_manifest_path
from rigs.oracle.kubectl import needs_kubectl

from bot.core.json_values import get_path
from bot.core.policy.rules import ApprovalRule, ClusterRule, Environment, Gate
from bot.demo.policy import build_demo_policy

pytestmark = needs_kubectl

BOTH = ("embedded", pytest.param("real", marks=pytest.mark.real))
UNGATED_POLICY = replace(build_demo_policy(), gates=())
SEED = Path(__file__).parents[1].joinpath("rigs/data/seed_application.yaml").read_text()
_OF_THE_CLUSTER = {"clusterIP", "clusterIPs", "nodePort", "volumeName", "uid", "steersman.dev/action-id"}


@pytest.fixture(params=BOTH)
async def served(request, tmp_path):
    async with serve_cluster(request.param, tmp_path, UNGATED_POLICY) as made:
        yield made


def with_namespace(namespace, manifest):
    return {**manifest, "metadata": {**manifest["metadata"], "namespace": namespace}}


async def read_content(served, manifest):
    """Return what an object says, without what the cluster allocates; None if it is gone or going."""
    try:
        live_object = await served.api.ask("GET", f"{build_manifest_path(manifest)}/{manifest['metadata']['name']}")
    except ApiRefusal:
        return None
    content_fields = {key: live_object[key] for key in live_object.keys() - {"metadata", "status"}}
    annotations = {
        key: live_object["metadata"]["annotations"][key] for key in manifest["metadata"].get("annotations", ())
    }
    gone = get_path(live_object, "metadata.deletionTimestamp")
    return (
        None if gone else _strip_cluster_fields([content_fields, get_path(live_object, "metadata.labels"), annotations])
    )


def _strip_cluster_fields(value):
    if isinstance(value, dict):
        return {
            key: _strip_cluster_fields(it)
            for key, it in value.items()
            if key not in _OF_THE_CLUSTER and not key.endswith("-uid")
        }
    return list(map(_strip_cluster_fields, value)) if isinstance(value, list) else value


@pytest.mark.parametrize("kind", BOTH)
async def test_a_whole_application_is_applied_in_one_approval_as_kubectl_does_and_each_part_is_undone(kind, tmp_path):
    gate = Gate(commands=("apply",), approval_rule=ApprovalRule(("bob",)), exempt=("bob",))
    async with serve_cluster(kind, tmp_path, replace(UNGATED_POLICY, gates=(gate,))) as served:
        bot, bot_namespace, kubectl_namespace = served.bot, await served.namespace(), await served.namespace()
        text = SEED.replace("gp2", bot_namespace)
        mine, twins = (
            list(yaml.safe_load_all(text.replace("namespace: prod", f"namespace: {at}")))
            for at in (bot_namespace, kubectl_namespace)
        )
        parts = [document for document in mine if document["kind"] != "Secret"]
        for key, value in next(document for document in mine if document not in parts)["stringData"].items():
            await bot.says(f"secret set myapp-secrets {key} -n {bot_namespace}", by="bob")
            await bot.clicks("Enter value", by="bob", filled=value)

        asked = await bot.applies(*parts)
        assert "Apply 7 objects needs approval" in asked.text
        done = await bot.clicks("Approve", by="bob")

        async def rolled_out():
            return done.reply.headline.startswith("7 objects applied")

        await eventually(rolled_out, within=60)
        undo = bot.button("Undo").line
        assert (await bot.applies(*parts)).reply.headline.startswith("No change")
        await served.kubectl.run("apply --server-side -f -", text=as_yaml(*twins))
        for part, twin in zip(mine, twins, strict=True):
            assert await read_content(served, part) == await read_content(served, twin) is not None
        assert (
            "JWT_SECRET  kubectl"
            in (await bot.says(f"secret keys myapp-secrets -n {kubectl_namespace}", by="bob")).text
        )
        for part in parts:
            undone = await bot.says(f"{undo} --only {part['kind']}/{part['metadata']['name']} --delete", by="bob")
            assert await read_content(served, part) is None, undone.text
        await served.kubectl.run("delete --wait=false --ignore-not-found -f -", text=as_yaml(*twins))


async def test_a_conflict_is_refused_and_forced_as_kubectl_does(served):
    bot_namespace, kubectl_namespace = await served.namespace(), await served.namespace()
    for at in (bot_namespace, kubectl_namespace):
        await served.api.create(make_config_map("web", at, A="1", B="1"), "helm")
    mine, twin = (make_config_map("web", at, A="2", C="3") for at in (bot_namespace, kubectl_namespace))

    refused = await served.bot.applies(mine)
    await served.kubectl.run("apply --server-side -f -", text=as_yaml(twin), code=1)
    assert "configmap/web  data.A  Helm" in refused.text
    assert await read_content(served, mine) == await read_content(served, twin)
    forced = await served.bot.clicks("Overwrite")
    await served.kubectl.run("apply --server-side --force-conflicts -f -", text=as_yaml(twin))
    assert "This overwrites what Helm set in configmap/web: data.A." in forced.text
    assert await read_content(served, mine) == await read_content(served, twin)

    await served.bot.clicks("Undo")
    again = await served.bot.applies(make_config_map("web", bot_namespace, D="4"))
    assert (await served.api.get("configmaps", bot_namespace, "web"))["data"] == {"A": "1", "B": "1", "D": "4"}, (
        again.text
    )
    assert "does not accept" in (await served.bot.applies({**mine, "dta": {}})).text


async def test_a_job_is_created_and_deleted_with_its_pods_as_kubectl_does(served):
    bot_namespace, kubectl_namespace = await served.namespace(), await served.namespace()
    pod = {"spec": {"restartPolicy": "Never", "containers": [{"name": "x", "image": "report:v1"}]}}
    spec = {"schedule": "0 0 1 1 *", "jobTemplate": {"metadata": {"labels": {"a": "b"}}, "spec": {"template": pod}}}
    for at in (bot_namespace, kubectl_namespace):
        metadata = {"name": "report", "namespace": at}
        await served.api.create({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": metadata, "spec": spec})

    async def pods(count):
        return [len(await served.api.list("pods", at)) for at in (bot_namespace, kubectl_namespace)] == [count, count]

    await served.bot.says(f"job run report -n {bot_namespace}", settle=False)
    [mine] = await served.api.list("jobs.batch", bot_namespace)
    name = mine["metadata"]["name"]
    await served.kubectl.run(f"create job {name} --from=cronjob/report -n {kubectl_namespace}")
    [twin] = await served.api.list("jobs.batch", kubectl_namespace)
    for path in ("spec", "metadata.labels", "metadata.annotations", "metadata.ownerReferences"):
        assert _strip_cluster_fields(get_path(mine, path)) == _strip_cluster_fields(get_path(twin, path))
    await eventually(lambda: pods(1), within=40)

    await served.bot.says(f"delete job/{name} -n {bot_namespace}")
    await served.kubectl.run(f"delete job/{name} -n {kubectl_namespace}")
    await eventually(lambda: pods(0), within=40)


@pytest.mark.parametrize(
    "kind", ["embedded", pytest.param("real", marks=[pytest.mark.real, pytest.mark.xdist_group(LONE)])]
)
async def test_a_node_is_cordoned_and_drained_as_kubectl_does(kind, tmp_path):
    policy = replace(UNGATED_POLICY, clusters=(*UNGATED_POLICY.clusters, ClusterRule(LONE, Environment.DEVELOPMENT)))
    async with serve_cluster(kind, tmp_path, policy, LONE) as served:
        at, agent = await served.namespace(), {**make_deployment("agent"), "kind": "DaemonSet"}
        del agent["spec"]["replicas"]
        for manifest in (make_deployment("web", 2), agent, make_budget("web", 1)):
            await served.api.create(with_namespace(at, manifest))

        async def ready():
            return [get_path(pod, "status.phase") for pod in await served.api.list("pods", at)] == ["Running"] * 4

        async def play(node, say):
            observations = []
            for line in ("cordon", "drain --ignore-daemonsets --force --delete-emptydir-data", "uncordon"):
                await eventually(ready, within=40)
                await say(f"{line} {node}")
                observations.append(get_path(await served.api.get("nodes", "", node), "spec.unschedulable"))
            pods = await served.api.list("pods", at)
            return observations, [
                get_path(pod, "metadata.labels.app") for pod in pods if get_path(pod, "spec.nodeName") == node
            ]

        kubectl_result = await play(f"{served.cluster}-worker-1", served.kubectl.run)
        bot_result = await play(
            f"{served.cluster}-worker-2", lambda line: served.bot.says(f"{line} on {served.cluster}")
        )

        assert bot_result == kubectl_result == ([True, True, None], ["agent"])
        await served.api.delete("namespaces", "", at)
