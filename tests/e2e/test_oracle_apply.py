"""`apply` on objects that other tools made or edited, against kubectl, on the embedded and the real cluster."""

import json
from dataclasses import replace

import pytest
import yaml
from rigs.bots.chat import as_yaml
from rigs.bots.whole_bot import make_config_map, make_deployment
from rigs.clusters.both_clusters import serve_cluster
from rigs.oracle.kubectl import needs_kubectl

from bot.core.json_values import get_path
from bot.demo.policy import build_demo_policy

pytestmark = needs_kubectl

LAST_APPLIED_PATH = 'metadata.annotations."kubectl.kubernetes.io/last-applied-configuration"'
RESOURCES = {"ConfigMap": "configmaps", "Deployment": "deployments.apps", "Service": "services"}
SERVER_SIDE = "apply --server-side"


@pytest.fixture(params=("embedded", pytest.param("real", marks=pytest.mark.real)))
async def served(request, tmp_path):
    async with serve_cluster(request.param, tmp_path, replace(build_demo_policy(), gates=())) as made:
        yield made


def make_container(name="web", variables="", **more):
    env = {"env": [{"name": letter, "value": letter.lower()} for letter in variables]} if variables else {}
    return {"name": name, "image": "web:v1", **env, **more}


def make_web_deployment(*containers, replicas=0, **spec):
    """Return a Deployment; without pods, so that no test waits for a rollout."""
    made = make_deployment("web", replicas)
    del made["metadata"]["namespace"]
    made["spec"]["template"]["spec"]["containers"] = list(containers or [make_container()])
    made["spec"].update(spec)
    if replicas is None:
        del made["spec"]["replicas"]
    return made


def make_web_config_map(labels=None, **data):
    return {**make_config_map("web", **data), "metadata": {"name": "web", **({"labels": labels} if labels else {})}}


def make_service(*ports, **selector):
    spec = {"ports": list(ports), "selector": selector or {"app": "web"}}
    return {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": spec}


def make_autoscaler():
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}
    spec = {"scaleTargetRef": target, "minReplicas": 2, "maxReplicas": 4}
    return {
        "apiVersion": "autoscaling/v2",
        "kind": "HorizontalPodAutoscaler",
        "metadata": {"name": "web"},
        "spec": spec,
    }


async def read_object(served, namespace, manifest):
    return await served.api.get(RESOURCES[manifest["kind"]], namespace, "web")


async def read_content(served, namespace, manifest):
    """Return what an object says and what kubectl has recorded of it, without what the cluster allocates."""
    live_object = await read_object(served, namespace, manifest)
    spec = {key: value for key, value in live_object.get("spec", {}).items() if not key.startswith("clusterIP")}
    record = json.loads((get_path(live_object, LAST_APPLIED_PATH) or "{}").replace(namespace, ""))
    record.get("metadata", {}).pop("annotations", None)
    return {
        "spec": spec,
        "data": live_object.get("data"),
        "labels": get_path(live_object, "metadata.labels"),
        "record": record,
    }


async def run_kubectl(served, line, namespace, manifest):
    await served.kubectl.run(f"{line} -n {namespace} -f -", text=as_yaml(manifest))


DNS = ({"containerPort": 53, "name": "tcp"}, {"containerPort": 53, "name": "udp", "protocol": "UDP"})
PROBE = {"httpGet": {"port": 80}}
FROM_FIELD = {"name": "A", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}
# Title: the owner's manifest, the one for the bot, what was done in between, and kubectl's line as the oracle.
AFTER_CLIENT_SIDE = {
    "a key and a label go": (
        make_web_config_map({"a": "b"}, A="1", OLD="2"), make_web_config_map(A="3"), "", SERVER_SIDE,
    ),
    "all keys go but another's": (
        make_web_config_map(A="1"), make_web_config_map(), """patch cm web -p '{"data":{"B":"2"}}'""", SERVER_SIDE,
    ),
    "a container is renamed": (make_web_deployment(), make_web_deployment(make_container("app")), "", SERVER_SIDE),
    "a container and a probe go": (
        make_web_deployment(make_container(readinessProbe=PROBE), make_container("side")), make_web_deployment(), "",
        SERVER_SIDE,
    ),
    "containers swap": (
        make_web_deployment(make_container(), make_container("side")),
        make_web_deployment(make_container("side"), make_container()), "", SERVER_SIDE,
    ),
    "variables move around another's": (
        make_web_deployment(make_container(variables="ABC")), make_web_deployment(make_container(variables="DCA")),
        "set env deploy/web X=1", SERVER_SIDE
    ),
    "one of two ports 53 goes": (
        make_web_deployment(make_container(ports=list(DNS))), make_web_deployment(make_container(ports=[DNS[1]])), "",
        SERVER_SIDE,
    ),
    "a selector loses a label": (
        make_service({"port": 80}, a="1", b="2"), make_service({"port": 80}, a="1"), "", SERVER_SIDE,
    ),
    # Server-side, kubectl fails on these: its first request still holds the old field beside the new one.
    "a service gets another port": (make_service({"port": 80}), make_service({"port": 81}), "", "apply"),
    "a value becomes a reference": (
        make_web_deployment(make_container(variables="A")), make_web_deployment(make_container(env=[FROM_FIELD])), "",
        "apply",
    ),
    "the strategy changes": (make_web_deployment(), make_web_deployment(strategy={"type": "Recreate"}), "", "apply"),
}  # fmt: skip


@pytest.mark.parametrize("case", AFTER_CLIENT_SIDE)
async def test_apply_after_kubectl_apply_leaves_what_kubectl_leaves_and_is_undone(served, case):
    first, second, between, oracle = AFTER_CLIENT_SIDE[case]
    bot_namespace, kubectl_namespace = await served.namespace(), await served.namespace()
    for namespace in (bot_namespace, kubectl_namespace):
        await run_kubectl(served, "apply", namespace, first)
        if between:
            await served.kubectl.run(f"{between} -n {namespace}")
    before = await read_content(served, bot_namespace, first)

    answer = await served.bot.applies(second, line=f"apply -n {bot_namespace}")
    await run_kubectl(served, oracle, kubectl_namespace, second)
    assert await read_content(served, bot_namespace, first) == await read_content(served, kubectl_namespace, first), (
        answer.text
    )
    undone = await served.bot.clicks("Undo")

    assert await read_content(served, bot_namespace, first) == before, undone.text


@pytest.mark.parametrize("undo", [False, True])
@pytest.mark.parametrize(
    ("made", "next_run"),
    [
        ("apply", "apply"),
        ("apply", SERVER_SIDE),
        (SERVER_SIDE, SERVER_SIDE),
        (f"{SERVER_SIDE} --field-manager=helm",) * 2,
    ],
)
async def test_apply_lets_the_next_run_of_the_owner_work(served, made, next_run, undo):
    bot_namespace, kubectl_namespace = await served.namespace(), await served.namespace()
    upgraded = make_web_deployment(make_container(variables="B", image="web:v3", args=["-q"]))
    for namespace in (bot_namespace, kubectl_namespace):
        await run_kubectl(served, made, namespace, make_web_deployment(make_container(variables="AB", args=["-v"])))
    changed = make_web_deployment(make_container(variables="AB", image="web:v2", args=["-v"]))
    await served.bot.applies(changed, line=f"apply --force-conflicts -n {bot_namespace}")
    assert "web:v2" in str(await read_content(served, bot_namespace, changed))
    if undo:
        await served.bot.clicks("Undo")

    for namespace in (bot_namespace, kubectl_namespace):
        await run_kubectl(served, next_run, namespace, upgraded)

    assert await read_content(served, bot_namespace, upgraded) == await read_content(
        served, kubectl_namespace, upgraded
    )


async def test_apply_previews_a_removal_without_writing_and_keeps_working_after_itself(served):
    namespace = await served.namespace()
    await run_kubectl(served, "apply", namespace, make_web_config_map(A="1", OLD="2"))
    before = await read_object(served, namespace, make_web_config_map())

    dry_run_answer = await served.bot.applies(make_web_config_map(A="2", B="1"), line=f"apply --dry-run -n {namespace}")
    assert '- OLD: "2"' in dry_run_answer.text
    assert await read_object(served, namespace, make_web_config_map()) == before
    await served.bot.clicks("Run it")
    await served.bot.applies(make_web_config_map(A="3"), line=f"apply -n {namespace}")
    assert (await read_object(served, namespace, make_web_config_map()))["data"] == {"A": "3"}
    await served.kubectl.run(f"""patch cm web -n {namespace} -p '{{"data":{{"A":"4"}}}}'""")

    assert (
        "data.A  kubectl patch"
        in (await served.bot.applies(make_web_config_map(A="5"), line=f"apply -n {namespace}")).text
    )


async def test_apply_with_helm_removes_only_its_own_keys_and_names_the_rest(served):
    namespace = await served.namespace()
    await run_kubectl(served, f"{SERVER_SIDE} --field-manager=helm", namespace, make_web_config_map(A="1", B="1"))
    await served.bot.applies(make_web_config_map(A="1", B="1", MINE="1"), line=f"apply -n {namespace}")

    answer = await served.bot.applies(make_web_config_map(A="1"), line=f"apply -n {namespace}")

    assert (await read_object(served, namespace, make_web_config_map()))["data"] == {"A": "1", "B": "1"}
    assert "keeps what other tools or commands have set and the YAML lacks: data.B." in answer.text
    assert "last-applied" not in answer.all_text


@pytest.mark.parametrize("made", ["apply", f"{SERVER_SIDE} --field-manager=helm"])
async def test_apply_conflicts_neither_with_itself_nor_with_another_spelling_of_a_quantity(served, made):
    namespace = await served.namespace()
    line = f"apply -n {namespace}"

    def sized(cpu, image):
        return make_web_deployment(
            make_container(image=image, resources={"requests": {"cpu": cpu, "memory": "1024Mi"}})
        )

    await run_kubectl(served, made, namespace, sized(0.5, "web:v1"))
    await served.bot.applies(sized(0.6, "web:v2"), line=f"{line} --force-conflicts")
    again = await served.bot.applies(sized(0.7, "web:v3"), line=line)

    assert again.reply.headline.startswith("deployment/web applied"), again.text


async def test_apply_conflicts_with_a_chat_command_on_an_object_of_kubectl_apply(served):
    namespace = await served.namespace()
    await run_kubectl(served, "apply", namespace, make_web_deployment())
    await served.bot.says(f"deploy web v9 -n {namespace}")

    refused = await served.bot.applies(make_web_deployment(), line=f"apply -n {namespace}")

    assert "containers[name=web].image  an earlier chat command" in refused.text


async def test_apply_orders_variables_as_server_side_apply_does(served):
    bot_namespace, kubectl_namespace = await served.namespace(), await served.namespace()
    for variables in ("AB", "CBA"):
        answer = await served.bot.applies(
            make_web_deployment(make_container(variables=variables)), line=f"apply -n {bot_namespace}"
        )
        await run_kubectl(
            served, SERVER_SIDE, kubectl_namespace, make_web_deployment(make_container(variables=variables))
        )

    content = await read_content(served, bot_namespace, make_web_deployment())
    assert content == await read_content(served, kubectl_namespace, make_web_deployment())
    assert [entry["name"] for entry in get_path(content, "spec.template.spec.containers[name=web].env")] == [*"CBA"]
    assert "The order changes in deployment/web: env of web." in answer.text


async def test_apply_refuses_a_duplicate_variable_as_kubectl_does_and_repairs_one(served):
    namespace, twice = await served.namespace(), make_web_deployment(make_container(variables="ABA"))
    await run_kubectl(served, "apply", namespace, twice)

    refused = await served.bot.applies(twice, line=f"apply -n {namespace}")
    await served.kubectl.run(f"{SERVER_SIDE} -n {namespace} -f -", text=as_yaml(twice), code=1)
    repaired = await served.bot.applies(
        make_web_deployment(make_container(variables="AB")), line=f"apply -n {namespace}"
    )

    assert "duplicate entries for key" in refused.text
    variables = get_path(await read_content(served, namespace, twice), "spec.template.spec.containers[name=web].env")
    assert variables == make_container(variables="AB")["env"], repaired.text


async def test_apply_takes_the_list_that_kubectl_get_prints(served):
    namespace = await served.namespace()
    for manifest in (
        make_web_deployment(make_container(variables="AB")),
        make_web_config_map(A="1", B="2"),
        make_service({"port": 80}),
    ):
        await run_kubectl(served, "apply", namespace, manifest)
    printed = yaml.safe_load((await served.kubectl.run(f"get deploy/web cm/web svc/web -o yaml -n {namespace}")).out)

    unedited = await served.bot.applies(printed)
    del printed["items"][1]["data"]["B"]
    edited = await served.bot.applies(printed)

    assert unedited.reply.headline.startswith("No change")
    assert edited.reply.headline.startswith("configmap/web applied")
    assert (await read_object(served, namespace, make_web_config_map()))["data"] == {"A": "1"}


@pytest.mark.parametrize("maker", ["bot", "kubectl"])
@pytest.mark.parametrize("autoscaled", ["before", "in the same file", "never"])
async def test_apply_without_replicas_leaves_them_to_an_autoscaler(served, maker, autoscaled):
    namespace = await served.namespace()
    line, first = f"apply -n {namespace}", make_web_deployment(replicas=2, paused=True)
    await (served.bot.applies(first, line=line) if maker == "bot" else run_kubectl(served, "apply", namespace, first))
    if autoscaled == "before":
        await run_kubectl(served, "apply", namespace, make_autoscaler())
    extra_manifests = [make_autoscaler()] if autoscaled == "in the same file" else []

    answer = await served.bot.applies(
        make_web_deployment(make_container(variables="A"), replicas=None, paused=True), *extra_manifests, line=line
    )

    replicas, says = (1, "from 2 to the default of 1") if autoscaled == "never" else (2, "stay at 2")
    assert says in answer.all_text
    assert (await read_object(served, namespace, first))["spec"]["replicas"] == replicas


@pytest.mark.parametrize(
    ("manifest", "edit", "says"),
    [
        (make_web_config_map(A="1"), """patch cm web -p '{"data":{"THEIRS":"x"}}'""", "It differs in: data.THEIRS."),
        (make_web_config_map(A="1"), "label cm web team=a", "It differs in: label team."),
        (make_web_config_map(A="1"), "annotate cm web team=a", "It differs in: annotation team."),
        (make_web_deployment(), "set env deploy/web X=1", "It differs in: env X of web."),
        (make_web_deployment(), "rollout restart deploy/web", "is undone"),
        (make_web_deployment(), "scale deploy/web --replicas 1", "is undone"),
    ],
)
async def test_apply_undo_deletes_only_an_object_to_which_nothing_was_added(served, manifest, edit, says):
    namespace = await served.namespace()
    await served.bot.applies(manifest, line=f"apply -n {namespace}")
    undo = served.bot.button("Undo").line
    await served.kubectl.run(f"{edit} -n {namespace}")

    answer = await served.bot.says(f"{undo} --delete")

    assert says in answer.text
    names = [
        live_object["metadata"]["name"] for live_object in await served.api.list(RESOURCES[manifest["kind"]], namespace)
    ]
    assert ("web" in names) is (says != "is undone")
