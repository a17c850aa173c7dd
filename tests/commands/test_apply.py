"""`apply`: what is written, what is refused as a whole, who is asked, and how it is undone."""

from dataclasses import replace

import pytest
from rigs.bots.chat import as_yaml, get_labels
from rigs.bots.whole_bot import make_config_map, make_deployment, run_small_world, run_whole_bot
from rigs.network.faulty_proxy import is_mutating, refuse_with

from bot.core.json_values import get_path
from bot.core.plan import Risk
from bot.core.policy.rules import ApprovalRule, BreakGlassRule, Gate, Grant
from bot.demo.policy import build_demo_policy
from bot.slack.render.render import render

OPEN = replace(build_demo_policy(), gates=())
IMAGE = "spec.template.spec.containers[name=web].image"
BOB = ApprovalRule(("bob",))


@pytest.fixture
async def whole():
    async with run_small_world() as world, run_whole_bot(world, policy=OPEN) as made:
        yield made
        assert made.bugs == []


def web(pod=None, replicas=1, **container):
    made = make_deployment("web", replicas)
    made["spec"]["template"]["spec"]["containers"][0].update(container)
    made["spec"]["template"]["spec"].update(pod or {})
    return made


def live(whole, resource="deployments.apps", name="web", namespace="shop"):
    found = whole.world.clusters["dev"].store.list(resource, namespace)
    return next((one for one in found if one["metadata"]["name"] == name), None)


async def test_yaml_from_the_form_is_applied_and_a_second_apply_changes_nothing(whole):
    await whole.bot.says("apply")

    first = await whole.bot.clicks("Enter YAML", filled=as_yaml(web(), make_config_map("web", A="1")))
    second = await whole.bot.applies(web(), make_config_map("web", A="1"))

    assert first.reply.headline.startswith("configmap/web and deployment/web applied")
    assert live(whole)["status"]["availableReplicas"] == 1
    assert second.reply.headline.startswith("No change")
    assert len(whole.ledger.actions) == 1


async def test_one_object_that_the_server_refuses_stops_all_of_them(whole):
    answer = await whole.bot.applies(make_config_map("web", A="1"), web(imge="x"))

    assert "imge: field not declared in schema" in answer.text
    assert live(whole, "configmaps") is None


async def test_one_object_written_with_and_without_its_namespace_is_refused(whole):
    answer = await whole.bot.applies(make_config_map("web"), make_config_map("web", None))

    assert "configmap/web is in this text twice" in answer.text


async def test_a_secret_in_a_comment_is_refused(whole):
    await whole.bot.says("apply")

    answer = await whole.bot.clicks("Enter YAML", filled="# password: hunter2\n" + as_yaml(web()))

    assert "Line 1: This comment looks like a secret" in answer.text


@pytest.mark.parametrize(
    ("before", "after", "danger"),
    [
        (web(), web({"serviceAccountName": "default"}), "changes its service account"),
        (web(), web({"volumes": [{"name": "x", "hostPath": {"path": "/"}}]}), "changes its volumes"),
        (web(), web({"hostPID": True}), "changes its host access"),
        (web(), web(ports=[{"containerPort": 80, "hostPort": 80}]), "changes its host access"),
        (web(securityContext={"readOnlyRootFilesystem": True}), web(), "changes its security context"),
        (web(), web(replicas=0), "stops all its pods"),
        (make_config_map("web"), web(), "is a new workload"),
    ],
)
async def test_a_dangerous_change_waits_and_says_why_also_if_it_only_leaves_a_field_out(whole, before, after, danger):
    await whole.bot.applies(before)
    whole.people.set_policy(build_demo_policy())

    answer = await whole.bot.applies(after)

    assert f"deployment/web {danger}." in answer.text
    assert get_labels(answer.reply.buttons())[:2] == ["Confirm", "Cancel"]
    assert whole.ledger.last.risk is Risk.DANGER


async def test_each_object_passes_the_gates_of_its_own_namespace(whole):
    whole.people.set_policy(replace(OPEN, gates=(Gate(namespaces=("data",), approval_rule=BOB),)))

    asked = await whole.bot.applies(make_config_map("a", A="1"), make_config_map("b", "data", B="1"))
    assert "configmap/b in dev/data" in asked.text
    assert live(whole, "configmaps", "a") is None
    await whole.bot.clicks("Approve", by="bob")

    assert live(whole, "configmaps", "b", "data")["data"] == {"B": "1"}


async def test_apply_is_reported_and_recorded_in_the_namespace_that_it_changes(whole):
    answer = await whole.bot.applies(make_config_map("b", "data"))

    assert answer.reply.place == "dev/data"
    assert "configmap/b applied" in (await whole.bot.says("audit b in data")).text


CLASS = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "x"}, "provisioner": "x"}


@pytest.mark.parametrize(
    ("other", "says"), [(make_config_map("b", "data"), "is in dev/data"), (CLASS, "the whole cluster")]
)
async def test_a_role_for_one_namespace_applies_nothing_outside_it(whole, other, says):
    whole.people.set_policy(replace(OPEN, grants=(Grant(("alice",), "deployer", namespaces=("shop",)),)))

    answer = await whole.bot.applies(make_config_map("a"), other)

    assert says in answer.text
    assert live(whole, "configmaps", "a") is None
    assert (await whole.bot.applies(make_config_map("a"))).reply.tone == "good"


async def test_break_glass_for_one_namespace_does_not_open_another(whole):
    whole.people.set_policy(
        replace(OPEN, gates=(Gate(approval_rule=BOB),), break_glass=(BreakGlassRule(("alice",), namespaces=("shop",)),))
    )

    answer = await whole.bot.applies(
        make_config_map("a"), make_config_map("b", "data"), line="apply --break-glass fire"
    )

    assert "You may not use break-glass in dev/data" in answer.text
    assert live(whole, "configmaps", "a") is None


async def test_the_lock_of_an_app_covers_the_config_map_that_it_reads(whole):
    await whole.bot.applies(web(envFrom=[{"configMapRef": {"name": "flags"}}]), make_config_map("flags", A="1"))
    await whole.bot.says("lock web --reason migration", by="bob")

    refused = await whole.bot.applies(make_config_map("flags", A="2"))
    own = await whole.bot.applies(make_config_map("flags", A="3"), by="bob")

    assert "locked by @bob" in refused.text
    assert "deploy/web keeps the old values of configmap/flags until" in own.text


async def test_an_approved_apply_does_not_run_on_an_object_that_changed_meanwhile(whole):
    await whole.bot.applies(web())
    whole.people.set_policy(replace(OPEN, gates=(Gate(commands=("apply",), approval_rule=BOB),)))
    await whole.bot.applies(web(image="web:v2"))
    await whole.bot.says("env set web A=1")

    answer = await whole.bot.clicks("Approve", by="bob")

    assert "no longer the one that was shown" in answer.text
    assert get_path(live(whole), IMAGE) == "web:v1"


async def test_undo_restores_what_was_changed_and_removed_and_keeps_a_later_change(whole):
    await whole.bot.applies(web(args=["-v"]), make_config_map("web", file="a=1\nb=2\n", old="x"))
    await whole.bot.applies(web(image="web:v2"), make_config_map("web", file="a=1\nb=3\n", new="y"))
    undo = whole.bot.button("Undo")
    await whole.bot.says("scale web 2")

    await whole.bot.presses(undo.id)

    [container] = get_path(live(whole), "spec.template.spec.containers")
    assert (container["image"], container["args"], live(whole)["spec"]["replicas"]) == ("web:v1", ["-v"], 2)
    assert live(whole, "configmaps")["data"] == {"file": "a=1\nb=2\n", "old": "x"}


async def test_undo_refuses_an_object_that_changed_again_and_offers_the_others(whole):
    await whole.bot.applies(web(), make_config_map("web", A="1"))
    await whole.bot.applies(web(image="web:v2"), make_config_map("web", A="2"))
    undo = whole.bot.button("Undo")
    await whole.bot.says("deploy web v3")

    refused = await whole.bot.presses(undo.id)
    await whole.bot.clicks("Undo configmap/web")

    assert "deployment/web was changed after that apply. It differs in: image of web." in refused.text
    assert (get_path(live(whole), IMAGE), live(whole, "configmaps")["data"]) == ("web:v3", {"A": "1"})


async def test_undo_asks_before_it_deletes_what_was_created(whole):
    await whole.bot.applies(web())

    asked = await whole.bot.says("undo web")
    assert "The undo deletes what the apply created: deployment/web." in asked.text
    assert live(whole) is not None
    await whole.bot.clicks("Delete and undo")

    assert live(whole) is None


async def test_a_bad_image_is_reported_with_its_cause_and_undone(whole):
    await whole.bot.applies(web())

    stuck = await whole.bot.applies(web(image="web:v-bad"))
    assert "cannot be pulled" in stuck.text
    await whole.bot.clicks("Undo")

    assert get_path(live(whole), IMAGE) == "web:v1"


async def test_an_apply_that_fails_halfway_says_what_was_written_and_can_be_undone(whole):
    await whole.bot.applies(make_config_map("a", A="1"), make_config_map("b", B="1"))
    whole.dev.inject(
        lambda call: is_mutating(call) and call.path.endswith("/b"), refuse_with(403, "Forbidden", "quota")
    )

    failed = await whole.bot.applies(make_config_map("a", A="2"), make_config_map("b", B="2"), make_config_map("c"))
    assert "configmap/a." in failed.text
    await whole.bot.clicks("Undo")

    assert [live(whole, "configmaps", name)["data"] for name in "ab"] == [{"A": "1"}, {"B": "1"}]


async def test_the_card_of_fifty_objects_still_shows_the_dangerous_one_in_slack(whole):
    whole.people.set_policy(replace(OPEN, gates=(Gate(approval_rule=BOB),)))

    asked = await whole.bot.applies(*(make_config_map(f"c{number}", A="x" * 500) for number in range(49)), web())

    rendered_message = render(asked.reply)
    assert "deployment/web is a new workload" in str(rendered_message.blocks)
    assert b"image: web:v1" in rendered_message.overflow.content


async def test_a_dry_run_shows_the_diff_and_writes_only_after_its_button(whole):
    shown = await whole.bot.applies(make_config_map("web", A="1"), line="kubectl -n shop apply --dry-run=server")
    assert '+ A: "1"' in shown.text
    assert live(whole, "configmaps") is None

    await whole.bot.clicks("Run it")

    assert live(whole, "configmaps")["data"] == {"A": "1"}


async def test_an_install_file_names_all_that_is_not_applied_and_offers_the_rest(whole):
    others = [{"apiVersion": "v1", "kind": kind, "metadata": {"name": "x"}} for kind in ("Namespace", "ServiceAccount")]

    offered = await whole.bot.applies(*others, make_config_map("web", A="1"))
    assert "I cannot apply 2 of 3 objects" in offered.text
    assert "Namespace x; ServiceAccount x." in offered.text
    assert live(whole, "configmaps") is None
    done = await whole.bot.clicks("Apply the rest")

    assert "Not applied: Namespace x; ServiceAccount x." in done.text
    assert live(whole, "configmaps")["data"] == {"A": "1"}


async def test_a_missing_namespace_is_named_with_what_to_do(whole):
    answer = await whole.bot.applies(make_config_map("web", "nowhere"))

    assert "The namespace of configmap/web, `nowhere`, does not exist on dev." in answer.text


async def test_undo_keeps_a_created_config_map_to_which_a_later_apply_added_a_key(whole):
    await whole.bot.applies(web(envFrom=[{"configMapRef": {"name": "flags"}}]), make_config_map("flags", A="1"))
    undo = whole.bot.button("Undo")
    await whole.bot.applies(make_config_map("flags", A="1", B="2"))

    refused = await whole.bot.presses(undo.id)

    assert "configmap/flags was changed after that apply. It differs in: data.B." in refused.text


async def test_replicas_stay_where_the_autoscalers_cannot_be_read(whole):
    await whole.bot.applies(web(replicas=3))
    denied = 'User "alice" cannot list resource "horizontalpodautoscalers" in API group "autoscaling"'
    whole.dev.inject(lambda call: "horizontalpodautoscalers" in call.path, refuse_with(403, "Forbidden", denied))
    without = web(args=["-v"])
    del without["spec"]["replicas"]

    answer = await whole.bot.applies(without)

    assert "I cannot see whether an autoscaler sets them" in answer.all_text
    assert live(whole)["spec"]["replicas"] == 3
