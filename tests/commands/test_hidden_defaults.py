"""The diff of a new object shows what was asked for and what admission did. A button shows the server's defaults."""

from dataclasses import replace

import pytest
from rigs.bots.whole_bot import make_deployment, run_small_world, run_whole_bot

from bot.core.policy.rules import ApprovalRule, Gate, Grant
from bot.demo import admission, defaulting
from bot.demo.policy import build_demo_policy

GATED = replace(build_demo_policy(), gates=(Gate(commands=("apply",), approval_rule=ApprovalRule(("bob",))),))


@pytest.fixture
async def whole_bot():
    async with run_small_world() as world, run_whole_bot(world, policy=GATED) as made:
        yield made
        assert made.bugs == []


async def test_defaults_are_behind_a_button_before_and_after_the_approval_and_in_the_audit(whole_bot):
    web = make_deployment("web", 1)
    web["spec"]["template"]["spec"]["dnsPolicy"] = "ClusterFirst"

    card = await whole_bot.bot.applies(web)
    before = await whole_bot.bot.clicks("Show defaults", by="bob")
    done = await whole_bot.bot.clicks("Approve", by="bob")
    after = await whole_bot.bot.clicks("Show defaults")

    for answer in (card, done):
        assert all(asked in answer.text for asked in ("replicas: 1", "image: web:v1", "dnsPolicy: ClusterFirst"))
        assert not any(default in answer.text for default in ("terminationMessage", "strategy", "imagePullPolicy"))
    assert "Show defaults" in [button.label for button in done.reply.buttons()]
    assert "maxSurge: 25%" in before.text
    assert "maxSurge: 25%" in after.text


async def test_admission_changes_stay_visible_on_the_card(whole_bot, monkeypatch):
    fill = defaulting.apply_defaults

    def mutate(resource, manifest):
        if resource == "deployments.apps":
            pod = manifest["spec"]["template"]["spec"]
            web = {**pod["containers"][-1], "image": "mirror.example/web:v1", "imagePullPolicy": "Always"}
            pod["containers"] = [{"name": "proxy", "image": "proxy:v9"}, web]
            pod |= {"schedulerName": "other", "terminationGracePeriodSeconds": 30}
        fill(resource, manifest)

    monkeypatch.setattr(admission, "apply_defaults", mutate)
    web = make_deployment("web")
    web["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = 600

    card = await whole_bot.bot.applies(web)

    for line in ("proxy:v9", "mirror.example/web:v1", "imagePullPolicy: Always", "schedulerName: other", "Seconds: 30"):
        assert line in card.text
    assert "dnsPolicy" not in card.text


async def test_a_service_without_a_rollout_has_the_button_too(whole_bot):
    service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}}
    await whole_bot.bot.applies(service)

    done = await whole_bot.bot.clicks("Approve", by="bob")

    assert "port: 80" in done.text
    assert not any(default in done.text for default in ("clusterIP", "targetPort", "sessionAffinity", "TCP"))
    assert "Show defaults" in [button.label for button in done.reply.buttons()]


async def test_the_full_change_is_not_shown_to_a_person_of_another_namespace(whole_bot):
    others = tuple(grant for grant in GATED.grants if "carol" not in grant.people)
    whole_bot.people.set_policy(replace(GATED, grants=(*others, Grant(("carol",), "viewer", namespaces=("data",)))))
    await whole_bot.bot.applies(make_deployment("web"))

    answer = await whole_bot.bot.clicks("Show defaults", by="carol")

    assert "that you may see" in answer.text
    assert "web:v1" not in answer.text
