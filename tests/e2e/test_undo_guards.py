"""Undo takes back no other change than the one that is meant, and asks before a version that may be broken."""

import json
from pathlib import Path

import pytest
from rigs.bots.chat import Bot, get_labels
from rigs.clusters.apiserver import eventually
from rigs.models.undo import UndoRig, Version, run_undo_rig
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import make_container, make_workload

from bot.demo import admission


async def set_image(stage: UndoRig, *tags: str) -> None:
    for tag in tags:
        await stage.run_kubectl(f"set image {stage.kind}/web web=web:{tag}")


@needs_kubectl
@pytest.mark.parametrize("line", ["deploy web v3", "undo web", "rollout undo web"])
async def test_undo_button_leaves_a_later_change_of_kubectl_alone(line: str, tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.say("deploy web v2")
        await stage.say(line)
        await stage.run_kubectl("set env deploy/web MODE=hot")
        template = stage.template

        refused = await stage.click("Undo")

        assert refused.reply.headline.startswith("This button is out of date: deploy/web was changed since")
        assert stage.template == template


@needs_kubectl
@pytest.mark.parametrize("line", ["deploy web v3", "undo web", "rollout undo web"])
async def test_undo_button_outlasts_a_restart(line: str, tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.say("deploy web v2")
        await stage.say(line)
        await stage.run_kubectl("rollout restart deploy/web")

        await stage.click("Undo")

        assert stage.version == Version("v2")


@pytest.mark.parametrize(
    ("later", "line"),
    [
        ("scale web 2", "undo my deploy of web"),
        ("scale web 2", "oops, take back my last web deploy"),
        ("env set web MODE=x", "rollback my release of web"),
        ("env set web MODE=x", "undo the deploy of web"),
    ],
)
async def test_undo_of_a_deploy_takes_back_no_other_kind_of_change(later: str, line: str, tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.say("deploy web v2")
        await stage.say(later)
        before, values = stage.version, stage.values

        asked = await stage.say(line)
        assert asked.reply.headline == "The newest change of web is not a deploy."
        assert (stage.version, stage.values) == (before, values)

        await stage.click("Deploy web v1 again")
        assert (stage.version, stage.values) == (Version("v1", before.mode), values)


async def test_undo_of_my_deploy_needs_no_question_if_it_is_the_newest_change(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.say("deploy web v2")

        await stage.say("undo my deploy of web")

        assert stage.version == Version("v1")


@needs_kubectl
@pytest.mark.parametrize("by_bot", [False, True])
async def test_undo_names_the_pod_that_a_stateful_set_waits_for(by_bot: bool, tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        store, bot = stage.whole_bot.world.clusters["dev"].store, stage.whole_bot.bot
        manifest = json.loads(json.dumps(make_workload("sts", make_container())).replace('"web"', '"db"'))
        manifest["metadata"]["namespace"] = "shop"
        admission.create(store, "statefulsets.apps", manifest)

        def read_set() -> dict:
            return store.get("statefulsets.apps", "shop", "db")

        await eventually(lambda: read_set().get("status", {}).get("readyReplicas") == read_set()["spec"]["replicas"])
        await stage.kubectl.run("set image sts/db db=web:v2-bad -n shop")
        await eventually(lambda: "ImagePull" in str(store.list("pods")))
        await (bot.says("undo db") if by_bot else stage.kubectl.run("set image sts/db db=web:v1 -n shop"))

        answer = await bot.says("undo db")

        assert "kubectl delete pod db-" in answer.all_text
        assert "runs v1" not in answer.all_text
        assert read_set()["spec"]["template"]["spec"]["containers"][0]["image"] == "web:v1"


@needs_kubectl
async def test_undo_asks_if_nothing_serves_and_nothing_is_recorded(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path, strategy={"type": "Recreate"}) as stage:
        await set_image(stage, "v2-bad", "v3-bad")

        asked = await stage.say("undo web")
        assert get_labels(asked.reply.buttons()) == ["Go back to v2-bad", "Go back to v1"]
        assert stage.version == Version("v3-bad")

        await stage.click("Go back to v1")
        assert stage.version == Version("v1")


@needs_kubectl
async def test_undo_asks_before_a_version_whose_pods_are_broken(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path, strategy={"type": "Recreate"}) as stage:
        await set_image(stage, "v2-bad")
        await stage.run_kubectl(
            'patch deploy/web -p {"spec":{"strategy":{"type":"RollingUpdate"}}}'.replace('"', '\\"')
        )
        await set_image(stage, "v3-bad")

        asked = await stage.say("undo web")

        assert get_labels(asked.reply.buttons()) == ["Go back to v2-bad anyway", "Go back to v1"]
        assert stage.version == Version("v3-bad")


async def test_undo_with_a_partition_ends_with_the_version_running(tmp_path: Path) -> None:
    strategy = {"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}
    async with run_undo_rig("sts", tmp_path, updateStrategy=strategy) as stage:
        held = await stage.whole_bot.bot.says("deploy web v2")

        undone = await stage.whole_bot.bot.says("undo web")

        assert "1 pod keeps the version before" in held.reply.headline
        assert undone.reply.headline.startswith("web runs v1 again")
        assert stage.serving_versions == {Version("v1")}


async def test_undo_is_not_offered_without_a_revision_history(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path, revisionHistoryLimit=0) as stage:
        deployed = await stage.say("deploy web v2")
        store = stage.whole_bot.world.clusters["dev"].store
        await eventually(lambda: len(store.list("replicasets.apps")) == 1)

        refused = await stage.say("undo web")

        assert "there is no undo" in deployed.all_text
        assert "Undo" not in get_labels(deployed.reply.buttons())
        assert get_labels(refused.reply.buttons()) == ["Choose a version"]


async def test_undo_of_a_paused_rollout_says_what_resume_does(bot: Bot) -> None:
    await bot.says("deploy myapp v2-bad")
    await bot.says("rollout pause myapp")

    assert "Resume goes on with the unfinished rollout" in (await bot.says("undo myapp")).all_text


async def test_undo_names_the_workload_that_still_has_an_undone_change(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        bot = stage.whole_bot.bot
        for name in ("front", "back"):
            manifest = json.loads(json.dumps(make_workload("deploy", make_container())).replace('"web"', f'"{name}"'))
            manifest["metadata"] |= {"namespace": "shop", "labels": {"app.kubernetes.io/name": "pair"}}
            admission.create(stage.whole_bot.world.clusters["dev"].store, "deployments.apps", manifest)
        await bot.says("deploy pair v2")
        await bot.says("undo deploy/front")

        answer = await bot.says("undo pair")

        assert "deploy/back still has that change." in answer.all_text
        assert get_labels(answer.reply.buttons())[0] == "Undo deploy/back"


async def test_undo_to_a_version_with_mine_is_refused(bot: Bot) -> None:
    answer = await bot.says("undo myapp to v1 --mine")

    assert answer.reply.headline.startswith("`--mine` cannot be combined with ")
