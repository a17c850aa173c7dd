"""What `why` answers: who changed an app last, what, by which way, and why it is broken."""

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.bots.chat import Answer, Bot, get_labels
from rigs.fakes.planning import ALICE, NOW, make_revision
from rigs.fakes.process_ledger import ProcessLedger
from rigs.fakes.reading import FakeCluster, make_app_workload, make_container, make_pod, make_reading_bot

from bot.core.errors import Forbidden, RefusedBy
from bot.core.json_values import Json, JsonValue
from bot.core.ledger import ActionRecord, ActionState, AuditRecord
from bot.core.plan import Place
from bot.core.reply import Diff, DiffSign, Table, Tone
from bot.core.workload import Owner, RevertTrigger, Workload, WorkloadStatus

SHOP = Place("dev", "shop")
IMAGE: Json = {"f:spec": {"f:template": {"f:spec": {"f:containers": {'k:{"name":"myapp"}': {".": {}, "f:image": {}}}}}}}
REPLICAS: Json = {"f:spec": {"f:replicas": {}}}


def make_managed_fields_entry(
    manager: str, minutes: float, fields: Json = IMAGE, *, sub: str = "", operation: str = "Update"
) -> Json:
    time = (NOW - timedelta(minutes=minutes)).isoformat().replace("+00:00", "Z")
    return {"manager": manager, "operation": operation, "time": time, "subresource": sub, "fieldsV1": fields}


def with_managed_fields(workload: Workload, *entries: JsonValue) -> Workload:
    return replace(workload, manifest={**workload.manifest, "metadata": {"managedFields": entries}})


async def record_action(
    ledger: ProcessLedger, workload: Workload, minutes: float, *others: Workload, state: ActionState = ActionState.DONE
) -> None:
    """An action of alice's on a workload, and on others with it, with its audit record."""
    at = NOW - timedelta(minutes=minutes)
    line = f"deploy {workload.name} v2 --cluster dev -n shop"
    action = f"a{minutes:g}"
    diff = ("deployment/myapp", "@ spec", "- image: myapp:v1", "+ image: myapp:v2", "  name: web")
    await ledger.append_record(
        AuditRecord(at, "STARTED", action, ALICE, "alice", line, SHOP, "Deploy myapp v2", diff=diff)
    )
    ended = at + timedelta(seconds=9)
    summary, result = f"Deploy {workload.name} v2", f"{workload.name} v2 rolled out (9 s)"
    done = ActionRecord(action, line, "deploy", ALICE, SHOP, state, at, summary, ended=ended, result=result)
    await ledger.add_action(replace(done, targets=(workload.ref, *(other.ref for other in others))))


def make_bot(*workloads: Workload, ledger: ProcessLedger | None = None, **more: object) -> Bot:
    return make_reading_bot(FakeCluster(all_workloads=workloads, **more), ledger=ledger)


def list_rows(answer: Answer) -> Sequence[tuple[str, ...]]:
    return [row for part in answer.reply.parts if isinstance(part, Table) for row in part.rows]


async def test_change_through_the_bot_shows_its_author_and_diff() -> None:
    ledger, app = ProcessLedger(), make_app_workload()
    await record_action(ledger, app, 4)

    answer = await make_bot(with_managed_fields(app, make_managed_fields_entry("steersman", 4)), ledger=ledger).says(
        "why myapp"
    )

    assert answer.reply.headline == "@alice changed deploy/myapp last, 4 min ago: Deploy myapp v2."
    assert answer.reply.tone is Tone.PLAIN
    assert list_rows(answer) == [("4 min", "@alice", "/k8s deploy myapp v2", "myapp v2 rolled out (9 s)")]
    assert [part for part in answer.reply.parts if isinstance(part, Diff)] == [
        Diff(
            "deployment/myapp",
            (
                (DiffSign.WHERE, "spec"),
                (DiffSign.GONE, "image: myapp:v1"),
                (DiffSign.NEW, "image: myapp:v2"),
                (DiffSign.SAME, "name: web"),
            ),
        )
    ]


async def test_external_edit_shows_its_tool_and_fields() -> None:
    ledger, app = ProcessLedger(), make_app_workload()
    await record_action(ledger, app, 60)

    app = with_managed_fields(
        app, make_managed_fields_entry("kubectl-edit", 3), make_managed_fields_entry("steersman", 60)
    )
    answer = await make_bot(app, ledger=ledger).says("why myapp")

    assert answer.reply.headline == "kubectl edit changed deploy/myapp last, 3 min ago, not through me."
    assert list_rows(answer)[0] == ("3 min", "kubectl edit", "update", "image of myapp")
    assert list_rows(answer)[1][1] == "@alice"
    assert "audit log names the person" in answer.text
    assert not [part for part in answer.reply.parts if isinstance(part, Diff)]


async def test_autoscaling_and_scaling_are_distinguished_and_are_not_the_last_change() -> None:
    app = with_managed_fields(
        make_app_workload(),
        make_managed_fields_entry("kube-controller-manager", 1, REPLICAS, sub="scale"),
        make_managed_fields_entry("kube-controller-manager", 1, {"f:status": {}}, sub="status"),
        make_managed_fields_entry("kubectl", 7, REPLICAS, sub="scale"),
        make_managed_fields_entry("argocd-controller", 80, operation="Apply"),
    )

    answer = await make_bot(app).says("why deploy/myapp")

    assert answer.reply.headline == "kubectl scale changed deploy/myapp last, 7 min ago, not through me."
    assert list_rows(answer) == [
        ("60 s", "an autoscaler", "update of scale", "replicas"),
        ("7 min", "kubectl scale", "update of scale", "replicas"),
        ("80 min", "Argo CD", "server-side apply", "image of myapp"),
    ]


async def test_bot_write_missing_from_the_ledger_is_still_reported() -> None:
    answer = await make_bot(with_managed_fields(make_app_workload(), make_managed_fields_entry("steersman", 4))).says(
        "why myapp"
    )

    assert answer.reply.headline.startswith("steersman changed deploy/myapp last, 4 min ago")


async def test_action_that_never_ran_is_not_a_change() -> None:
    ledger, app = ProcessLedger(), make_app_workload()
    for minutes, state in enumerate(
        (ActionState.WAITING, ActionState.CANCELLED, ActionState.REFUSED, ActionState.STALE), start=1
    ):
        await record_action(ledger, app, minutes, state=state)

    answer = await make_bot(app, ledger=ledger).says("why myapp")

    assert answer.reply.headline.startswith("I cannot tell who changed myapp")


async def test_newest_change_of_several_workloads_comes_first() -> None:
    ledger = ProcessLedger()
    web, worker = make_app_workload("cart-web"), make_app_workload("cart-worker")
    await record_action(ledger, web, 30)

    answer = await make_bot(web, with_managed_fields(worker, make_managed_fields_entry("helm", 5)), ledger=ledger).says(
        "why cart"
    )

    assert answer.reply.headline == "Helm changed deploy/cart-worker last, 5 min ago, not through me."
    assert [row[:3] for row in list_rows(answer)] == [
        ("5 min", "deploy/cart-worker", "Helm"),
        ("30 min", "deploy/cart-web", "@alice"),
    ]


async def test_change_of_several_workloads_is_listed_once() -> None:
    ledger = ProcessLedger()
    web, worker = make_app_workload("cart-web"), make_app_workload("cart-worker")
    await record_action(ledger, web, 30, worker)

    answer = await make_bot(web, worker, ledger=ledger).says("why cart")

    assert answer.reply.headline.startswith("@alice changed 2 workloads last, 30 min ago")
    assert [row[:3] for row in list_rows(answer)] == [("30 min", "deploy/cart-web, deploy/cart-worker", "@alice")]


async def test_a_broken_app_says_its_cause_and_what_to_do_first() -> None:
    ledger = ProcessLedger()
    app = make_app_workload(status=WorkloadStatus(4, 4, 1, 3, 3))
    await record_action(ledger, app, 4)
    broken = replace(
        make_pod("new", make_container(waiting="ImagePullBackOff", ready=False), ready=False), owner="myapp-2"
    )
    past = [make_revision(app, 1, "myapp:v0", days=9), make_revision(app, 2, "myapp:v1")]
    bot = make_bot(app, ledger=ledger, history=past, all_pods=[broken])

    answer = await bot.says("why myapp")

    assert answer.reply.tone is Tone.BAD
    assert answer.reply.headline.startswith("deploy/myapp is stuck: image cannot be pulled. @alice changed")
    assert "the image changed from `myapp:v0` to `myapp:v1`" in answer.text
    assert get_labels(answer.reply.buttons()) == ["Undo", "Status", "History"]


async def test_author_is_shown_without_pod_access() -> None:
    ledger = ProcessLedger()
    app = make_app_workload(status=WorkloadStatus(4, 4, 1, 3, 3))
    await record_action(ledger, app, 4)
    no = Forbidden("no pods", refused_by=RefusedBy.CLUSTER)

    answer = await make_bot(app, ledger=ledger, history=[make_revision(app, 2, "myapp:v1")], denied={"pods": no}).says(
        "why myapp"
    )

    assert answer.reply.headline == "@alice changed deploy/myapp last, 4 min ago: Deploy myapp v2."


async def test_an_owner_that_puts_things_back_is_named() -> None:
    answer = await make_bot(make_app_workload(owner=Owner("Argo CD", "shop", RevertTrigger.SYNC))).says("why myapp")

    assert "Argo CD (`shop`) owns deploy/myapp and will restore what is in Git." in answer.text


async def test_long_history_is_cut() -> None:
    ledger, app = ProcessLedger(), make_app_workload()
    for minutes in range(1, 13):
        await record_action(ledger, app, minutes)

    answer = await make_bot(app, ledger=ledger).says("why myapp")

    assert len(list_rows(answer)) == 8
    assert "Older changes are left out: `/k8s audit 365d myapp`." in answer.text


@pytest.mark.parametrize("deleted", ["hpa/myapp", "svc/myapp", "cm/myapp-config"])
async def test_why_names_the_deletion_of_what_an_app_uses(bot: Bot, deleted: str) -> None:
    await bot.says(f"delete {deleted}")
    await bot.clicks("Confirm")

    answer, other = await bot.says("why myapp"), await bot.says("why search")

    assert "@alice changed myapp last" in answer.reply.headline
    assert f"/{deleted.partition('/')[2]}" in answer.reply.headline.partition("Delete ")[2]
    assert "elete" not in other.text


async def test_why_leaves_out_a_deletion_that_was_cancelled(bot: Bot) -> None:
    await bot.says("delete hpa/myapp")
    await bot.clicks("Cancel")

    assert "elete" not in (await bot.says("why myapp")).text


async def test_why_names_a_setting_that_was_changed_without_a_restart(bot: Bot) -> None:
    await bot.says("config set myapp feature.beta-api=true --no-restart")

    assert "feature.beta-api" in (await bot.says("why myapp")).reply.headline


async def test_why_of_a_deleted_app_names_who_deleted_it(bot: Bot) -> None:
    await bot.says("delete deploy/recommender")
    await bot.clicks("Confirm")

    answers = [await bot.says(line) for line in ("why recommender", "why deploy/recommender", "status recommender")]

    assert all("@alice deleted deployment/recommender in dev/shop" in answer.text for answer in answers)
    assert "deleted" not in (await bot.says("why nosuch")).text
