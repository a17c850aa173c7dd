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

UNGATED_POLICY = replace(build_demo_policy(), gates=())
IMAGE = "spec.template.spec.containers[name=web].image"
BOB = ApprovalRule(("bob",))


@pytest.fixture
async def whole_bot():
    async with run_small_world() as world, run_whole_bot(world, policy=UNGATED_POLICY) as made:
        yield made
        assert made.bugs == []


def make_web_deployment(pod=None, replicas=1, **container):
    made = make_deployment("web", replicas)
    made["spec"]["template"]["spec"]["containers"][0].update(container)
    made["spec"]["template"]["spec"].update(pod or {})
    return made


def find_live_object(whole_bot, resource="deployments.apps", name="web", namespace="shop"):
    manifests = whole_bot.world.clusters["dev"].store.list(resource, namespace)
    return next((manifest for manifest in manifests if manifest["metadata"]["name"] == name), None)


async def test_yaml_from_the_form_is_applied_and_a_second_apply_changes_nothing(whole_bot):
    await whole_bot.bot.says("apply")

    first = await whole_bot.bot.clicks(
        "Enter YAML", filled=as_yaml(make_web_deployment(), make_config_map("web", A="1"))
    )
    second = await whole_bot.bot.applies(make_web_deployment(), make_config_map("web", A="1"))

    assert first.reply.headline.startswith("configmap/web and deployment/web applied")
    assert find_live_object(whole_bot)["status"]["availableReplicas"] == 1
    assert second.reply.headline.startswith("No change")
    assert len(whole_bot.ledger.actions) == 1


async def test_one_object_that_the_server_refuses_stops_all_of_them(whole_bot):
    answer = await whole_bot.bot.applies(make_config_map("web", A="1"), make_web_deployment(imge="x"))

    assert "imge: field not declared in schema" in answer.text
    assert find_live_object(whole_bot, "configmaps") is None


async def test_one_object_written_with_and_without_its_namespace_is_refused(whole_bot):
    answer = await whole_bot.bot.applies(make_config_map("web"), make_config_map("web", None))

    assert "configmap/web is in this text twice" in answer.text


async def test_a_secret_in_a_comment_is_refused(whole_bot):
    await whole_bot.bot.says("apply")

    answer = await whole_bot.bot.clicks("Enter YAML", filled="# password: hunter2\n" + as_yaml(make_web_deployment()))

    assert "Line 1: This comment looks like a secret" in answer.text


@pytest.mark.parametrize(
    ("before", "after", "danger"),
    [
        (make_web_deployment(), make_web_deployment({"serviceAccountName": "default"}), "changes its service account"),
        (
            make_web_deployment(),
            make_web_deployment({"volumes": [{"name": "x", "hostPath": {"path": "/"}}]}),
            "changes its volumes",
        ),
        (make_web_deployment(), make_web_deployment({"hostPID": True}), "changes its host access"),
        (
            make_web_deployment(),
            make_web_deployment(ports=[{"containerPort": 80, "hostPort": 80}]),
            "changes its host access",
        ),
        (
            make_web_deployment(securityContext={"readOnlyRootFilesystem": True}),
            make_web_deployment(),
            "changes its security context",
        ),
        (make_web_deployment(), make_web_deployment(replicas=0), "stops all its pods"),
        (make_config_map("web"), make_web_deployment(), "is a new workload"),
    ],
)
async def test_a_dangerous_change_waits_and_says_why_also_if_it_only_leaves_a_field_out(
    whole_bot, before, after, danger
):
    await whole_bot.bot.applies(before)
    whole_bot.people.set_policy(build_demo_policy())

    answer = await whole_bot.bot.applies(after)

    assert f"deployment/web {danger}." in answer.text
    assert get_labels(answer.reply.buttons())[:2] == ["Confirm", "Cancel"]
    assert whole_bot.ledger.last.risk is Risk.DANGER


async def test_each_object_passes_the_gates_of_its_own_namespace(whole_bot):
    whole_bot.people.set_policy(replace(UNGATED_POLICY, gates=(Gate(namespaces=("data",), approval_rule=BOB),)))

    asked = await whole_bot.bot.applies(make_config_map("a", A="1"), make_config_map("b", "data", B="1"))
    assert "configmap/b in dev/data" in asked.text
    assert find_live_object(whole_bot, "configmaps", "a") is None
    await whole_bot.bot.clicks("Approve", by="bob")

    assert find_live_object(whole_bot, "configmaps", "b", "data")["data"] == {"B": "1"}


async def test_apply_is_reported_and_recorded_in_the_namespace_that_it_changes(whole_bot):
    answer = await whole_bot.bot.applies(make_config_map("b", "data"))

    assert answer.reply.place == "dev/data"
    assert "configmap/b applied" in (await whole_bot.bot.says("audit b in data")).text


CLASS = {"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "x"}, "provisioner": "x"}


@pytest.mark.parametrize(
    ("other", "says"), [(make_config_map("b", "data"), "is in dev/data"), (CLASS, "the whole cluster")]
)
async def test_a_role_for_one_namespace_applies_nothing_outside_it(whole_bot, other, says):
    whole_bot.people.set_policy(replace(UNGATED_POLICY, grants=(Grant(("alice",), "deployer", namespaces=("shop",)),)))

    answer = await whole_bot.bot.applies(make_config_map("a"), other)

    assert says in answer.text
    assert find_live_object(whole_bot, "configmaps", "a") is None
    assert (await whole_bot.bot.applies(make_config_map("a"))).reply.tone == "good"


async def test_break_glass_for_one_namespace_does_not_open_another(whole_bot):
    whole_bot.people.set_policy(
        replace(
            UNGATED_POLICY,
            gates=(Gate(approval_rule=BOB),),
            break_glass=(BreakGlassRule(("alice",), namespaces=("shop",)),),
        )
    )

    answer = await whole_bot.bot.applies(
        make_config_map("a"), make_config_map("b", "data"), line="apply --break-glass fire"
    )

    assert "You may not use break-glass in dev/data" in answer.text
    assert find_live_object(whole_bot, "configmaps", "a") is None


async def test_the_lock_of_an_app_covers_the_config_map_that_it_reads(whole_bot):
    await whole_bot.bot.applies(
        make_web_deployment(envFrom=[{"configMapRef": {"name": "flags"}}]), make_config_map("flags", A="1")
    )
    await whole_bot.bot.says("lock web --reason migration", by="bob")

    refused = await whole_bot.bot.applies(make_config_map("flags", A="2"))
    own = await whole_bot.bot.applies(make_config_map("flags", A="3"), by="bob")

    assert "locked by @bob" in refused.text
    assert "deploy/web keeps the old values of configmap/flags until" in own.text


async def test_an_approved_apply_does_not_run_on_an_object_that_changed_meanwhile(whole_bot):
    await whole_bot.bot.applies(make_web_deployment())
    whole_bot.people.set_policy(replace(UNGATED_POLICY, gates=(Gate(commands=("apply",), approval_rule=BOB),)))
    await whole_bot.bot.applies(make_web_deployment(image="web:v2"))
    await whole_bot.bot.says("env set web A=1")

    answer = await whole_bot.bot.clicks("Approve", by="bob")

    assert "no longer the one that was shown" in answer.text
    assert get_path(find_live_object(whole_bot), IMAGE) == "web:v1"


async def test_undo_restores_what_was_changed_and_removed_and_keeps_a_later_change(whole_bot):
    await whole_bot.bot.applies(make_web_deployment(args=["-v"]), make_config_map("web", file="a=1\nb=2\n", old="x"))
    await whole_bot.bot.applies(make_web_deployment(image="web:v2"), make_config_map("web", file="a=1\nb=3\n", new="y"))
    undo = whole_bot.bot.button("Undo")
    await whole_bot.bot.says("scale web 2")

    await whole_bot.bot.presses(undo.id)

    [container] = get_path(find_live_object(whole_bot), "spec.template.spec.containers")
    assert (container["image"], container["args"], find_live_object(whole_bot)["spec"]["replicas"]) == (
        "web:v1",
        ["-v"],
        2,
    )
    assert find_live_object(whole_bot, "configmaps")["data"] == {"file": "a=1\nb=2\n", "old": "x"}


async def test_undo_refuses_an_object_that_changed_again_and_offers_the_others(whole_bot):
    await whole_bot.bot.applies(make_web_deployment(), make_config_map("web", A="1"))
    await whole_bot.bot.applies(make_web_deployment(image="web:v2"), make_config_map("web", A="2"))
    undo = whole_bot.bot.button("Undo")
    await whole_bot.bot.says("deploy web v3")

    refused = await whole_bot.bot.presses(undo.id)
    await whole_bot.bot.clicks("Undo configmap/web")

    assert "deployment/web was changed after that apply. It differs in: image of web." in refused.text
    assert (get_path(find_live_object(whole_bot), IMAGE), find_live_object(whole_bot, "configmaps")["data"]) == (
        "web:v3",
        {"A": "1"},
    )


async def test_undo_asks_before_it_deletes_what_was_created(whole_bot):
    await whole_bot.bot.applies(make_web_deployment())

    asked = await whole_bot.bot.says("undo web")
    assert "The undo deletes what the apply created: deployment/web." in asked.text
    assert find_live_object(whole_bot) is not None
    await whole_bot.bot.clicks("Delete and undo")

    assert find_live_object(whole_bot) is None


async def test_a_bad_image_is_reported_with_its_cause_and_undone(whole_bot):
    await whole_bot.bot.applies(make_web_deployment())

    stuck = await whole_bot.bot.applies(make_web_deployment(image="web:v-bad"))
    assert "cannot be pulled" in stuck.text
    await whole_bot.bot.clicks("Undo")

    assert get_path(find_live_object(whole_bot), IMAGE) == "web:v1"


async def test_an_apply_that_fails_halfway_says_what_was_written_and_can_be_undone(whole_bot):
    await whole_bot.bot.applies(make_config_map("a", A="1"), make_config_map("b", B="1"))
    whole_bot.dev.inject(
        lambda request: is_mutating(request) and request.path.endswith("/b"), refuse_with(403, "Forbidden", "quota")
    )

    failed = await whole_bot.bot.applies(make_config_map("a", A="2"), make_config_map("b", B="2"), make_config_map("c"))
    assert "configmap/a." in failed.text
    await whole_bot.bot.clicks("Undo")

    assert [find_live_object(whole_bot, "configmaps", name)["data"] for name in "ab"] == [{"A": "1"}, {"B": "1"}]


async def test_the_card_of_fifty_objects_still_shows_the_dangerous_one_in_slack(whole_bot):
    whole_bot.people.set_policy(replace(UNGATED_POLICY, gates=(Gate(approval_rule=BOB),)))

    asked = await whole_bot.bot.applies(
        *(make_config_map(f"c{number}", A="x" * 500) for number in range(49)), make_web_deployment()
    )

    rendered_message = render(asked.reply)
    assert "deployment/web is a new workload" in str(rendered_message.blocks)
    assert b"image: web:v1" in rendered_message.overflow.content


async def test_a_dry_run_shows_the_diff_and_writes_only_after_its_button(whole_bot):
    preview = await whole_bot.bot.applies(make_config_map("web", A="1"), line="kubectl -n shop apply --dry-run=server")
    assert '+ A: "1"' in preview.text
    assert find_live_object(whole_bot, "configmaps") is None

    await whole_bot.bot.clicks("Run it")

    assert find_live_object(whole_bot, "configmaps")["data"] == {"A": "1"}


async def test_an_install_file_names_all_that_is_not_applied_and_offers_the_rest(whole_bot):
    others = [{"apiVersion": "v1", "kind": kind, "metadata": {"name": "x"}} for kind in ("Namespace", "ServiceAccount")]

    offered = await whole_bot.bot.applies(*others, make_config_map("web", A="1"))
    assert "I cannot apply 2 of 3 objects" in offered.text
    assert "Namespace x; ServiceAccount x." in offered.text
    assert find_live_object(whole_bot, "configmaps") is None
    done = await whole_bot.bot.clicks("Apply the rest")

    assert "Not applied: Namespace x; ServiceAccount x." in done.text
    assert find_live_object(whole_bot, "configmaps")["data"] == {"A": "1"}


async def test_a_missing_namespace_is_named_with_what_to_do(whole_bot):
    answer = await whole_bot.bot.applies(make_config_map("web", "nowhere"))

    assert "The namespace of configmap/web, `nowhere`, does not exist on dev." in answer.text


async def test_undo_keeps_a_created_config_map_to_which_a_later_apply_added_a_key(whole_bot):
    await whole_bot.bot.applies(
        make_web_deployment(envFrom=[{"configMapRef": {"name": "flags"}}]), make_config_map("flags", A="1")
    )
    undo = whole_bot.bot.button("Undo")
    await whole_bot.bot.applies(make_config_map("flags", A="1", B="2"))

    refused = await whole_bot.bot.presses(undo.id)

    assert "configmap/flags was changed after that apply. It differs in: data.B." in refused.text


async def test_replicas_stay_where_the_autoscalers_cannot_be_read(whole_bot):
    await whole_bot.bot.applies(make_web_deployment(replicas=3))
    denied = 'User "alice" cannot list resource "horizontalpodautoscalers" in API group "autoscaling"'
    whole_bot.dev.inject(
        lambda request: "horizontalpodautoscalers" in request.path, refuse_with(403, "Forbidden", denied)
    )
    without = make_web_deployment(args=["-v"])
    del without["spec"]["replicas"]

    answer = await whole_bot.bot.applies(without)

    assert "I cannot see whether an autoscaler sets them" in answer.all_text
    assert find_live_object(whole_bot)["spec"]["replicas"] == 3
