"""`check`: the findings of the demo's apps, the score, and what is not assessed."""

import re

import pytest
from rigs.bots.check_results import read_csv_rows

from bot.core.checks.score import CHECKS


async def test_suggested_fix_names_its_workload(bot) -> None:
    cures = {(row["check"], row["object"]): row["cure"] for row in read_csv_rows(await bot.says("check --csv"))}

    assert cures["owner", "deploy/mailer"] == "`check fix deploy/mailer owner` adds the label `team`."


@pytest.mark.forbidden("list poddisruptionbudgets")
async def test_unreadable_objects_are_not_assessed(bot, world) -> None:
    store, roles = world.clusters["dev"].store, "clusterroles.rbac.authorization.k8s.io"
    viewer = store.get(roles, "", "steersman:viewer")
    store.update(roles, {**viewer, "rules": [rule for rule in viewer["rules"] if rule["apiGroups"] != ["policy"]]})

    answer = await bot.says("check myapp --details", by="carol")

    assert "Not assessed: disruption-budget, disruption-budget-blocks. I could not list poddisruptionb" in answer.text
    assert "a drain may stop" not in answer.text


async def test_alerts_in_a_channel_end_the_remark_about_them(bot) -> None:
    before = await bot.says("check --only alerts")

    await bot.says("alerts here", by="bob")

    assert "No channel gets its alerts" in before.text
    assert "Nothing in dev/shop fails" in (await bot.says("check --only alerts")).text


async def test_alerts_of_other_labels_do_not_end_the_remark(bot) -> None:
    await bot.says("alerts here -l team=other", by="bob")
    assert "No channel gets its alerts" in (await bot.says("check myapp --only alerts")).text

    await bot.says("alerts here for myapp", by="bob")
    assert "No channel gets its alerts" not in (await bot.says("check myapp --only alerts")).text


async def test_fixed_finding_raises_the_score(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    budget = {"metadata": {"name": "myapp", "namespace": "shop"}, "spec": {"maxUnavailable": 1, "selector": {}}}
    before = await bot.says("check --only disruption-budget")

    store.create("poddisruptionbudgets.policy", {"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", **budget})
    after = await bot.says("check --only disruption-budget")

    assert before.reply.headline.startswith("No disruption budget: ")
    assert after.reply.headline == "Nothing in dev/shop fails `disruption-budget`."


async def test_an_annotation_switches_a_check_off_and_the_report_says_so(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    myapp = store.get("deployments.apps", "shop", "myapp")
    annotations = {**myapp["metadata"].get("annotations", {}), "steersman.dev/ignore": "shared-volume"}
    store.update("deployments.apps", {**myapp, "metadata": {**myapp["metadata"], "annotations": annotations}})

    await bot.says("check myapp")
    answer = await bot.clicks("Details")

    assert "Switched off by annotation: shared-volume (deploy/myapp)." in answer.text
    assert "which one node can mount" not in answer.text


async def test_a_namespace_has_a_score_by_category_and_buttons_to_each_finding(demo) -> None:
    bot, _ = demo

    answer = await bot.says("check")
    finding_answer = await bot.clicks("Show run-as-root")

    assert "dev/shop scores" in answer.text
    assert "Availability" in answer.text
    assert "may run as root" in finding_answer.text


async def test_a_fix_raises_the_score_as_promised_and_the_app_still_runs(demo) -> None:
    bot, world = demo
    before = (await bot.says("check myapp", by="bob")).reply.headline

    answer = await bot.clicks("Fix 7 of them", by="bob")
    after = (await bot.says("check myapp", by="bob")).reply.headline

    pod = world.clusters["dev"].store.get("deployments.apps", "shop", "myapp")["spec"]["template"]["spec"]
    [was, promised] = re.search(r"The score of myapp rises from (\d+) to (\d+) or more", answer.all_text).groups()
    assert answer.text.startswith("[good] dev/shop myapp passes ")
    assert f"myapp scores {was} of 100" in before
    assert int(re.search(r"scores (\d+)", after)[1]) >= int(promised) > int(was)
    assert pod["containers"][0]["securityContext"]["allowPrivilegeEscalation"] is False
    assert "I have no safe fix for" in (await bot.says("check fix myapp", by="bob")).text


async def test_the_fix_of_an_app_that_helm_owns_is_yaml_for_its_source(demo) -> None:
    bot, world = demo
    store = world.clusters["dev"].store
    mailer = store.get("deployments.apps", "shop", "mailer")
    labels = {**mailer["metadata"]["labels"], "app.kubernetes.io/managed-by": "Helm"}
    marks = {"meta.helm.sh/release-name": "mailer"}
    store.update(
        "deployments.apps", {**mailer, "metadata": {**mailer["metadata"], "labels": labels, "annotations": marks}}
    )

    answer = await bot.says("check fix mailer seccomp")

    assert "Add this to the source of deploy/mailer." in answer.text
    assert "type: RuntimeDefault" in answer.text
    template = store.get("deployments.apps", "shop", "mailer")["spec"]["template"]
    assert template == mailer["spec"]["template"]


async def test_an_unknown_check_is_answered_with_the_nearest(demo) -> None:
    bot, _ = demo

    assert "Did you mean `memory-request`?" in (await bot.says("check --only memory-requests")).text


@pytest.mark.parametrize("check", CHECKS, ids=lambda check: check.id)
def test_a_check_says_why_and_what_to_do(check) -> None:
    assert check.rationale.endswith(".")
    assert check.fix.endswith(".")
    assert not check.title.endswith(".")


@pytest.mark.parametrize(("said", "warned"), [("latest to prod", True), ("v2 to prod", False), ("latest", False)])
async def test_a_deploy_to_production_warns_of_a_danger_that_it_brings(bot, said, warned) -> None:
    answer = await bot.says(f"deploy myapp {said}")

    assert ("New danger in production, `moving-tag`: " in answer.all_text) is warned
