"""While a rollout is unfinished, undo returns to what serves, and a button to exactly what its message named."""

import json
from dataclasses import replace
from datetime import timedelta
from pathlib import Path

import pytest
from rigs.bots.chat import Bot, get_labels
from rigs.clusters.apiserver import eventually
from rigs.fakes import planning
from rigs.models.undo import UndoRig, Version, run_undo_rig
from rigs.oracle.kubectl import needs_kubectl
from rigs.oracle.manifests import KINDS, make_container, make_workload

from bot.core.policy.rules import ApprovalRule, Gate
from bot.core.workload import WorkloadStatus
from bot.demo.clusters import DemoClusters
from bot.demo.policy import build_demo_policy

ON_CALL = replace(
    build_demo_policy(),
    gates=(Gate(approval_rule=ApprovalRule(("alice", "bob"), undo_alone=("bob",)), exempt=("alice",)),),
)
AT = "--cluster dev -n shop"


async def say_all(stage: UndoRig, *lines: str) -> None:
    for line in lines:
        await (stage.run_kubectl(line.removeprefix("kubectl ")) if line.startswith("kubectl ") else stage.say(line))


def make_set_image_line(tag: str) -> str:
    return f"kubectl set image deploy/web web=web:{tag}"


def get_spec(world: DemoClusters, name: str) -> dict:
    return world.clusters["dev"].store.get("deployments.apps", "shop", name)["spec"]


@pytest.mark.parametrize("kind", KINDS)
async def test_undo_returns_to_a_serving_version_that_was_once_undone(kind: str, tmp_path: Path) -> None:
    async with run_undo_rig(kind, tmp_path) as stage:
        await say_all(stage, "deploy web 6.1", "deploy web 6.2", "restart web", "undo web", "deploy web 6.2")
        served = stage.template
        stuck = await stage.say("deploy web 6.3-bad")

        undone = await stage.say("undo web")

        assert "6.2 still serves" in stuck.all_text
        assert undone.reply.headline.startswith("web runs 6.2 again")
        assert stage.template == served


async def test_undo_keeps_the_variable_and_the_cpu_of_what_serves(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await say_all(stage, "env set web MODE=x", "resources web cpu=200m", "restart web", "undo web")
        await stage.say("resources web cpu=200m")
        served = stage.template
        await stage.say("deploy web v2-bad")

        await stage.click("Undo")

        assert stage.template == served
        assert (stage.version, "200m" in json.dumps(served)) == (Version("v1", "x"), True)


async def test_undo_returns_to_a_version_that_was_undone_and_ran_well_later(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await say_all(stage, "deploy web v2", "restart web", "undo web", "deploy web v2", "deploy web v3")

        await stage.say("undo web")

        assert stage.version == Version("v2")


@needs_kubectl
async def test_undo_asks_about_an_undone_version_that_kubectl_ran_again(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await say_all(stage, "deploy web v2", "undo web", make_set_image_line("v2"), make_set_image_line("v3"))

        asked = await stage.say("undo web")

        assert asked.reply.headline == "Go back to v1 or to v2?"
        assert stage.version == Version("v3")


@needs_kubectl
@pytest.mark.parametrize("kind", KINDS)
async def test_undo_skips_bad_versions_of_kubectl_without_asking(kind: str, tmp_path: Path) -> None:
    async with run_undo_rig(kind, tmp_path) as stage:
        await say_all(stage, *(f"kubectl set image {kind}/web web=web:{tag}" for tag in ("v2", "v3-bad", "v4-bad")))

        undone = await stage.say("undo web")

        assert "Back to v2, which still serves." in undone.all_text
        assert stage.version == Version("v2")
        assert "Undo" not in get_labels(undone.reply.buttons()), "it would bring back what got stuck"


async def test_undo_of_a_stuck_undo_returns_to_what_serves(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await say_all(stage, "deploy web v2-bad", "deploy web v3", "rollout undo web")

        await stage.say("undo web")

        assert stage.version == Version("v3")


@pytest.mark.parametrize("message", ["", "status web", "app web"])
async def test_undo_button_is_out_of_date_once_another_version_is_set(message: str, tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await say_all(stage, "deploy web v2-bad", *filter(None, [message]))
        old = stage.whole_bot.bot.button("Undo")
        await say_all(stage, "deploy web v3")

        refused = await stage.press(old.id)

        assert (
            refused.reply.headline == "This button is out of date: deploy/web was changed since, and is set to v3 now."
        )
        assert stage.version == Version("v3")


async def test_undo_button_is_out_of_date_when_the_same_version_is_stuck_over_another(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.say("deploy web v2-bad")
        old = stage.whole_bot.bot.button("Undo")
        await say_all(stage, "deploy web v3", "deploy web v2-bad")

        refused = await stage.press(old.id)

        assert refused.reply.headline == "This button is out of date: v1 no longer serves."
        assert get_labels(refused.reply.buttons()) == ["Undo the newest change", "Go back to v1"]
        assert stage.version == Version("v2-bad")


@pytest.mark.parametrize("line", ["scale web 5", "config set web LEVEL=b"])
async def test_undo_button_of_another_change_on_a_stuck_rollout_returns_to_what_it_names(line: str, tmp_path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.say("deploy web v2-bad")
        stuck = await stage.say(line)
        values = stage.values

        await stage.click("Undo")

        assert "v1 still serves" in stuck.all_text
        assert "[Undo] [Undo only this change]" in stuck.all_text
        assert (stage.version, stage.values) == (Version("v1"), values)


@pytest.mark.parametrize(
    "stored", ["undo web", "undo web --from v3-bad", "undo web --change {id}", 'undo web --to "revision 2"']
)
async def test_undo_lines_of_earlier_buttons_still_work(stored: str, tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await say_all(stage, "deploy web v2", "deploy web v3-bad")

        await stage.say(f"{stored.format(id=stage.whole_bot.ledger.last.id)} {AT}")

        assert stage.version == Version("v2")


async def test_undo_from_one_version_to_another_checks_both(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await say_all(stage, "deploy web v2", "deploy web v3")

        refused = await stage.say("undo web --from v2 --to v1")
        await stage.say("undo web --from v3 --to v1")

        assert refused.reply.headline == "web no longer runs v2: it was changed to v3 since."
        assert stage.version == Version("v1")


@needs_kubectl
@pytest.mark.parametrize(
    ("lines", "alone"),
    [
        (("deploy web v2", "deploy web v3-bad"), True),
        (("deploy web v2", make_set_image_line("v3"), make_set_image_line("v4-bad")), False),
        (("deploy web v2-bad", "deploy web v3", "undo web to v2-bad"), False),
    ],
    ids=["seen to run well", "serves, but nothing is recorded", "an undo of an undo"],
)
async def test_undo_alone_covers_only_what_the_ledger_knows_as_last_good(lines, alone: bool, tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path, ON_CALL) as stage:
        await say_all(stage, *lines, "status web")

        pressed = await stage.click("Undo", by="bob")

        assert ("needs approval" not in pressed.all_text, not stage.version.bad) == (alone, alone)


@needs_kubectl
async def test_undo_asks_where_two_versions_serve(tmp_path: Path) -> None:
    partition = {"type": "RollingUpdate", "rollingUpdate": {"partition": 1}}
    async with run_undo_rig("sts", tmp_path) as stage:
        bot = stage.whole_bot.bot
        await stage.kubectl.run(f"patch sts web -n shop -p '{json.dumps({'spec': {'updateStrategy': partition}})}'")
        await bot.says("deploy web v2")
        await bot.says("deploy web v3-bad")

        asked = await bot.says("undo web")
        await bot.clicks("Go back to v1")

        assert asked.reply.headline == "Go back to v2 or to v1?"
        assert stage.version == Version("v1")


async def test_undo_of_an_app_takes_back_its_finished_workloads_with_the_stuck_one(bot: Bot, world) -> None:
    before = [get_spec(world, name)["template"] for name in ("cart-web", "cart-worker")]
    await bot.says("scale deploy/cart-worker 0")
    await bot.clicks("Confirm")
    await bot.says("deploy cart v-bad")
    await bot.says("status cart")

    await bot.clicks("Undo")

    assert [get_spec(world, name)["template"] for name in ("cart-web", "cart-worker")] == before


async def test_undo_asks_where_one_workload_is_stuck_and_another_changed_later(bot: Bot, world) -> None:
    await bot.says("deploy deploy/cart-web v-bad")
    await bot.says("deploy deploy/cart-worker v7")

    asked = await bot.says("undo cart")

    assert (
        asked.reply.headline
        == "The rollout of `deploy/cart-web` has not finished, and `deploy/cart-worker` changed after it."
    )
    assert get_labels(asked.reply.buttons()) == ["deploy/cart-web", "deploy/cart-worker"]
    assert get_spec(world, "cart-worker")["template"]["spec"]["containers"][0]["image"].endswith(":v7")


@needs_kubectl
async def test_undo_of_a_stuck_restart_keeps_the_version(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.say("deploy web v2")
        served = stage.template
        await stage.kubectl.run("delete configmap web-config -n shop")
        await stage.whole_bot.bot.says("restart web")

        undone = await stage.say("undo web")

        assert "Only the restart of deploy/web is taken back" in undone.all_text
        assert stage.template == served


@needs_kubectl
@pytest.mark.parametrize("apply", ["apply", "apply --server-side --force-conflicts"])
@pytest.mark.parametrize("undo", ["undo web", "rollout undo web"])
async def test_undo_leaves_the_annotations_that_kubectl_applied(apply: str, undo: str, tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        for tag, annotations in (("v2", {"dropped": "yes", "team": "old"}), ("v3-bad", {"team": "new"})):
            manifest = make_workload("deploy", make_container(f"web:{tag}"), annotations=annotations)
            await stage.run_kubectl(f"{apply} -f -", json.dumps(manifest))

        await stage.say(undo)

        annotations = stage.manifest["metadata"]["annotations"]
        assert (stage.version, annotations["team"], "dropped" in annotations) == (Version("v2"), "new", False)


@needs_kubectl
async def test_undo_to_a_revision_from_before_helm_took_over_leaves_helms_marks(tmp_path: Path) -> None:
    marks = {"meta.helm.sh/release-name": "shop", "meta.helm.sh/release-namespace": "shop"}
    metadata = {"labels": {"app.kubernetes.io/managed-by": "Helm"}, "annotations": marks}
    upgrade = {"metadata": metadata, "spec": {"template": {"spec": {"containers": [make_container("web:v2-bad")]}}}}
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.run_kubectl(f"patch deploy web --field-manager helm -p '{json.dumps(upgrade)}'")

        await stage.say("undo web")

        assert stage.version == Version("v1")
        assert marks.items() <= stage.manifest["metadata"]["annotations"].items()


async def test_undo_twice_does_not_return_to_the_pods_that_the_first_still_replaces(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        bot = stage.whole_bot.bot
        await say_all(stage, "deploy web v2-slow", "deploy web v3")
        await bot.says("undo web", settle=False)
        await eventually(lambda: stage.version == Version("v2-slow"))

        again = await bot.says("undo web", by="bob")

        assert again.reply.headline.startswith("Already undone by @alice ")
        assert stage.version == Version("v2-slow")


async def test_undo_without_the_right_to_list_pods_goes_by_the_ready_counts_of_replica_sets() -> None:
    myapp = planning.make_workload(images={"myapp": "myapp:v3"}, status=WorkloadStatus(4, 4, 1, 3, 3))
    first, *later = (planning.make_revision(myapp, number, f"myapp:v{number}") for number in (1, 2, 3))
    desk = planning.make_planner(myapp, revisions={"myapp": [replace(first, ready=3), *later]})
    desk.reader.may_see_pods = False

    plan = await desk.plans("undo myapp")

    assert (plan.summary, plan.restores) == ("Undo myapp to v1", False)


async def test_undo_button_of_a_digest_does_not_take_back_the_fix(tmp_path: Path) -> None:
    async with run_undo_rig("deploy", tmp_path) as stage:
        await stage.say("deploy web v2-bad")
        stage.whole_bot.clock.by += timedelta(minutes=5)
        await stage.say("digest")
        old = stage.whole_bot.bot.button("Undo: web")
        await stage.say("deploy web v3")

        refused = await stage.press(old.id)

        assert refused.reply.headline.startswith("This button is out of date: ")
        assert stage.version == Version("v3")


async def test_undo_with_a_target_that_no_button_wrote_is_refused(bot: Bot) -> None:
    answer = await bot.says("undo myapp --exactly v1")

    assert answer.reply.headline.startswith("`v1` is not valid for --exactly: it is set by Undo buttons; ")
