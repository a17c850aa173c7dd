"""The bot is a guest: it releases the fields that it writes, and says what their owner's next run will do."""

import copy

import pytest
from rigs.bots.whole_bot import run_small_world, run_whole_bot
from rigs.clusters.real import eventually
from rigs.programs.guest_chart import make_objects

from bot.demo import admission, ownership
from bot.demo.field_sets import FieldManager
from bot.demo.status import Conflict

DEPLOYMENTS = "deployments.apps"
RESOURCES = {"Deployment": DEPLOYMENTS, "ConfigMap": "configmaps", "CronJob": "cronjobs.batch", "Service": "services"}
RESOURCES |= {"Secret": "secrets", "PersistentVolumeClaim": "persistentvolumeclaims"}  # pragma: allowlist secret
BY_HELM = {"labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": {"meta.helm.sh/release-name": "web"}}


def apply_as_helm(store, *objects, marks=BY_HELM) -> None:
    """Apply server-side, as Helm 4 does. Raises Conflict."""
    for manifest in copy.deepcopy(objects):
        resource = RESOURCES[manifest["kind"]]
        manifest["metadata"] |= {"namespace": "shop", **copy.deepcopy(marks)}
        live = store.find(resource, "shop", manifest["metadata"]["name"])
        helm = FieldManager("helm", "Apply", manifest["apiVersion"], time="2020-01-01T00:00:00Z")
        applied = ownership.apply(manifest["kind"], resource, live, manifest, helm, force=False)
        (admission.update if live else admission.create)(store, resource, applied)


def list_managers(store, resource=DEPLOYMENTS, name="web") -> dict:
    entries = store.get(resource, "shop", name)["metadata"]["managedFields"]
    return {(entry["manager"], entry.get("subresource", "")): entry["fieldsV1"] for entry in entries}


@pytest.fixture
async def whole_bot():
    async with run_small_world("plain") as world, run_whole_bot(world) as whole_bot:
        store = world.clusters["dev"].store
        apply_as_helm(store, *make_objects())

        async def is_ready() -> bool:
            return store.get(DEPLOYMENTS, "shop", "web").get("status", {}).get("availableReplicas") == 2

        await eventually(is_ready)
        yield whole_bot
        assert whole_bot.bugs == []


@pytest.fixture
def store(whole_bot):
    return whole_bot.world.clusters["dev"].store


@pytest.mark.parametrize(
    "line",
    ["deploy web v2", "scale web 3", "env set web COLOR=blue", "config set web LEVEL=debug", "job suspend tidy"],
)
async def test_owner_is_named_once_and_applies_without_a_conflict(whole_bot, store, line) -> None:
    answer = await whole_bot.bot.says(line)
    apply_as_helm(store, *make_objects(tag="v3", replicas=1, level="warn", color="green"))

    assert answer.text.startswith("[good]"), answer.text
    assert answer.text.count("Helm (`web`) owns") == 1
    assert store.get(DEPLOYMENTS, "shop", "web")["spec"]["replicas"] == 1


async def test_owner_is_distinguished_from_the_requester_after_the_release(whole_bot, store) -> None:
    await whole_bot.bot.says("deploy web v2")

    why, changes = await whole_bot.bot.says("why web"), await whole_bot.bot.says("changes web")

    assert "@alice changed deploy/web last" in why.reply.headline
    assert "@alice" in changes.text
    assert store.get(DEPLOYMENTS, "shop", "web")["metadata"]["generation"] == 2, "the release starts no rollout"


async def test_owner_of_a_single_key_applies_after_it_has_lost_all_its_fields(whole_bot, store) -> None:
    standalone_config_map = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "alone"}, "data": {"A": "1"}}
    apply_as_helm(store, standalone_config_map, marks={})

    await whole_bot.bot.says("config set alone A=2")
    await whole_bot.bot.says("config set alone A=3")
    changed = store.get("configmaps", "shop", "alone")["data"]
    apply_as_helm(store, standalone_config_map, marks={})

    assert (changed, store.get("configmaps", "shop", "alone")["data"]) == ({"A": "3"}, {"A": "1"})


async def test_release_is_left_out_where_no_tool_applies_server_side(whole_bot, store) -> None:
    await whole_bot.bot.says("deploy plain v2")

    assert "f:spec" in list_managers(store, name="plain")["steersman", ""]


@pytest.mark.forbidden("patch deployments")
async def test_forbidden_release_keeps_the_change_and_names_the_fix(whole_bot, store) -> None:
    roles = "clusterroles.rbac.authorization.k8s.io"
    role = copy.deepcopy(store.get(roles, "", "steersman:deployer"))
    for rule in role["rules"]:
        if "patch" in rule["verbs"] and "deployments" in rule["resources"]:
            role["rules"].append({**rule, "verbs": ["get", "list", "watch"], "resources": ["deployments"]})
            rule["resources"] = [resource for resource in rule["resources"] if resource != "deployments"]
    store.update(roles, role)

    answer = await whole_bot.bot.says("scale web 3")

    assert answer.text.startswith("[good] dev/shop web has 3 replicas")
    assert "you may not patch deployments" in answer.text
    assert "`--force-conflicts`" in answer.text
    with pytest.raises(Conflict):
        apply_as_helm(store, *make_objects())


async def test_release_never_touches_a_secret_and_the_reply_says_so(whole_bot, store) -> None:
    apply_as_helm(store, {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "web"}, "data": {"KEY": "YQ=="}})

    asked = await whole_bot.bot.says("secret set web KEY", by="bob")
    await whole_bot.bot.presses(
        next(button for button in asked.reply.buttons() if button.form).id, by="bob", filled="b"
    )

    assert "Helm (`web`) owns secret/web" in asked.text
    assert "`--force-conflicts`" in asked.text
    assert "f:KEY" in list_managers(store, "secrets")["steersman", ""]["f:data"]


async def test_owner_does_not_revert_a_restart(whole_bot) -> None:
    answer = await whole_bot.bot.says("restart web")

    assert "Helm (`web`) owns deploy/web. It does not revert a restart." in answer.text


async def test_owner_of_a_grown_volume_needs_the_new_size(whole_bot, store) -> None:
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "storageClassName": "standard",
        "resources": {"requests": {"storage": "1Gi"}},
    }
    apply_as_helm(
        store, {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": spec}
    )

    async def is_bound() -> bool:
        return store.get("persistentvolumeclaims", "shop", "data")["status"]["phase"] == "Bound"

    await eventually(is_bound)
    answer = await whole_bot.bot.says("expand data 2Gi --dry-run")

    assert "The next run of Helm fails unless its source has the size 2Gi too" in answer.text


async def test_owner_of_a_variable_from_a_source_cannot_merge_a_literal_one(whole_bot, store) -> None:
    objects = make_objects()
    source = {"name": "POD", "valueFrom": {"fieldRef": {"fieldPath": "metadata.name"}}}
    objects[1]["spec"]["template"]["spec"]["containers"][0]["env"].append(source)
    apply_as_helm(store, *objects)

    answer = await whole_bot.bot.says("env set web POD=first --dry-run")

    assert "fails unless its source has `value` too, in place of `valueFrom`, for env POD" in answer.text


async def test_reply_warns_that_the_owner_will_fail_after_an_undo_restores_a_port_number(whole_bot, store) -> None:
    for tag, port in (("v2", 80), ("v3-bad", 8080)):
        objects = make_objects(tag=tag)
        objects[1]["spec"]["template"]["spec"]["containers"][0]["ports"] = [{"name": "http", "containerPort": port}]
        apply_as_helm(store, *objects)

        async def is_seen() -> bool:
            web = store.get(DEPLOYMENTS, "shop", "web")
            return web["status"]["observedGeneration"] == web["metadata"]["generation"]

        await eventually(is_seen)

    answer = await whole_bot.bot.says("rollout undo web --dry-run")

    assert "The next run of Helm fails unless its source has the number 80 for the port `http` too." in answer.text


async def test_owner_keeps_what_a_change_adds_and_the_reply_names_it(whole_bot) -> None:
    answer = await whole_bot.bot.says("config set web NEW=1 --dry-run")

    assert "An upgrade does not remove what this adds: key NEW." in answer.text


async def test_owner_is_named_once_for_pause_resume_and_delete(whole_bot) -> None:
    for line in ("rollout pause web", "rollout resume web", "delete deploy/web"):
        answer = await whole_bot.bot.says(line)

        assert answer.text.count("Helm (`web`) owns deploy/web") == 1, answer.text
