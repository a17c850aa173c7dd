"""The list of apps, and the card of one."""

from dataclasses import replace
from datetime import timedelta

from rigs.bots.chat import get_labels
from rigs.fakes.planning import ALICE, DEV, NOW, make_revision, make_workload
from rigs.fakes.process_ledger import ProcessLedger
from rigs.fakes.reading import FakeCluster, make_app_workload, make_container, make_event, make_pod, make_reading_bot

from bot.core.errors import Forbidden, RefusedBy
from bot.core.ledger import ActionRecord, ActionState
from bot.core.reply import Table, Tone
from bot.core.workload import Autoscaler, Condition, Edit, Owner, RevertTrigger, WorkloadStatus

DOWN = WorkloadStatus(4, 3, 3, 0, 0, conditions=(Condition("Progressing", "True", "NewReplicaSetAvailable"),))


async def test_workloads_of_one_label_are_one_app() -> None:
    bot = make_reading_bot(
        FakeCluster(
            all_workloads=[make_app_workload(), make_app_workload("cart-web"), make_app_workload("cart-worker")]
        )
    )

    answer = await bot.says("apps")

    assert answer.reply.headline == "shop is fine: 2 apps up."
    assert [row[:4] for row in _find_table(answer.reply.parts).rows] == [
        ("cart", "v1", "6/6", "up"),
        ("myapp", "v1", "3/3", "up"),
    ]


async def test_no_words_at_all_mean_the_apps() -> None:
    bot = make_reading_bot(FakeCluster(all_workloads=[make_app_workload()]))

    assert (await bot.says("")).reply.headline == "shop is fine: 1 app up."


async def test_an_app_in_trouble_is_named_and_one_press_away() -> None:
    bot = make_reading_bot(FakeCluster(all_workloads=[make_app_workload(), make_app_workload("cart-web", status=DOWN)]))

    answer = await bot.says("apps")

    assert answer.reply.tone is Tone.WARN
    assert answer.reply.headline == "shop: 1 of 2 apps in trouble: `cart`."
    assert "cart is down" in (await bot.clicks("cart")).text


async def test_a_rollout_that_cannot_succeed_is_called_stuck_at_once() -> None:
    stuck = make_app_workload(status=WorkloadStatus(4, 4, 1, 3, 3))
    broken = replace(
        make_pod("new", make_container(waiting="ImagePullBackOff", ready=False), ready=False), owner="myapp-2"
    )
    shelf = FakeCluster(all_workloads=[stuck], history=[make_revision(stuck, 2, "myapp:v1")], all_pods=[broken])
    bot = make_reading_bot(shelf)

    list_answer, card = await bot.says("apps"), await bot.says("myapp")

    assert "stuck" in list_answer.text
    assert card.reply.headline.startswith("myapp is stuck: v1")
    assert "The registry" in card.text or "pull" in card.text


async def test_an_empty_namespace_says_where_there_are_apps() -> None:
    there = [
        make_workload("db", place=replace(DEV, namespace="data")),
        make_workload("etl", place=replace(DEV, namespace="data")),
    ]
    bot = make_reading_bot(FakeCluster(all_workloads=there))

    answer = await bot.says("apps")

    assert answer.reply.headline == "There are no apps in dev/shop. Elsewhere on dev there are."
    assert "data is fine: 2 apps up." in (await bot.clicks("data (2)")).text


async def test_a_cluster_without_anything_says_so() -> None:
    assert (
        "There are no apps in dev/shop that you may see." in (await make_reading_bot(FakeCluster()).says("apps")).text
    )


async def test_all_namespaces_have_a_column() -> None:
    there = [make_app_workload(), make_workload("db", place=replace(DEV, namespace="data"))]

    table = _find_table((await make_reading_bot(FakeCluster(all_workloads=there)).says("apps -A")).reply.parts)

    assert table.columns[0] == "Namespace"
    assert [row[:2] for row in table.rows] == [("data", "db"), ("shop", "myapp")]


async def test_the_card_tells_version_change_image_autoscaler_and_owner() -> None:
    edit = Edit("helm", "Update", NOW - timedelta(days=6))
    app = replace(make_app_workload(owner=Owner("Helm", "shop", RevertTrigger.UPGRADE)), edits=(edit,))
    bot = make_reading_bot(
        FakeCluster(all_workloads=[app], scaler=Autoscaler("hpa", 3, 10, 3, 4, "Deployment", "myapp"))
    )

    answer = await bot.says("myapp")

    assert answer.reply.place == "dev/shop"
    assert answer.reply.headline == "myapp is up: v1, 3/3 ready."
    for line in (
        "Changed: 6 d ago by Helm",
        "Image: myapp:v1",
        "Autoscaler: hpa: 3 to 10 replicas, 3 now, 4 wanted",
        "Owned by: Helm (shop)",
    ):
        assert line in answer.text
    assert get_labels(answer.reply.buttons()) == ["Deploy…", "Logs", "Undo", "Status"]


async def test_card_names_the_user_who_changed_the_app_through_the_bot() -> None:
    ledger = ProcessLedger()
    app = make_app_workload()
    at = NOW - timedelta(minutes=4)
    await ledger.add_action(
        ActionRecord("a0", "", "deploy", ALICE, DEV, ActionState.DONE, at, "Deploy myapp v1", targets=(app.ref,))
    )

    answer = await make_reading_bot(FakeCluster(all_workloads=[app]), ledger=ledger).says("app myapp")

    assert "Changed: 4 min ago by @alice: Deploy myapp v1" in answer.text


async def test_card_shows_the_newest_warning() -> None:
    events = [
        make_event("BackOff", minutes=9, warning=True),
        make_event("Unhealthy", minutes=4, warning=True),
        make_event("Pulled"),
    ]
    bot = make_reading_bot(
        FakeCluster(all_workloads=[make_app_workload(status=DOWN)], all_pods=[make_pod()], all_events=events)
    )

    assert "pod/myapp-1 Unhealthy, 4 min ago: Unhealthy happened" in (await bot.says("myapp")).text


async def test_a_warning_that_was_overcome_is_not_shown_on_a_healthy_card() -> None:
    events = [make_event("Unhealthy", minutes=4, warning=True)]

    answer = await make_reading_bot(
        FakeCluster(all_workloads=[make_app_workload()], all_pods=[make_pod()], all_events=events)
    ).says("myapp")

    assert answer.reply.headline == "myapp is up: v1, 3/3 ready."
    assert "Unhealthy" not in answer.text


async def test_an_older_warning_about_a_pod_does_not_contradict_what_it_waits_for_now() -> None:
    waits = replace(
        make_pod(ready=False),
        owner="myapp-2",
        unschedulable="0/2 nodes are available: 2 Insufficient cpu.",
        created=NOW,
    )
    there = make_app_workload(status=DOWN)
    past = [make_event("FailedScheduling", minutes=1, warning=True)]
    bot = make_reading_bot(
        FakeCluster(
            all_workloads=[there], history=[make_revision(there, 2, "myapp:v1")], all_pods=[waits], all_events=past
        )
    )

    answer = await bot.says("myapp")

    assert "Insufficient cpu" in answer.text
    assert "FailedScheduling happened" not in answer.text


async def test_last_change_is_not_credited_with_all_versions_of_an_app() -> None:
    applied = (Edit("kubectl-client-side-apply", "Update", NOW - timedelta(minutes=4)),)
    web, worker = make_app_workload("cart-web"), make_app_workload("cart-worker", images={"worker": "cart:v2"})
    bot = make_reading_bot(FakeCluster(all_workloads=[replace(web, edits=applied), worker]))

    assert "Last change: cart, 4 min ago by kubectl apply." in (await bot.says("apps")).text


async def test_card_omits_data_that_may_not_be_read() -> None:
    no = Forbidden("no", refused_by=RefusedBy.CLUSTER)
    bot = make_reading_bot(FakeCluster(all_workloads=[make_app_workload()], denied={"events": no, "autoscalers": no}))

    assert "myapp is up" in (await bot.says("myapp")).text


async def test_an_app_of_several_workloads_has_a_row_for_each() -> None:
    bot = make_reading_bot(
        FakeCluster(all_workloads=[make_app_workload("cart-web"), make_app_workload("cart-worker", status=DOWN)])
    )

    answer, apps = await bot.says("cart"), await bot.says("apps")

    assert answer.reply.headline == "cart (deploy/cart-worker) is down: v1, 0/3 ready."
    assert apps.reply.headline == "shop: 1 of 1 app in trouble: `cart (deploy/cart-worker)`."
    assert _find_table(answer.reply.parts).rows == (
        ("deploy/cart-web", "v1", "3/3", "up"),
        ("deploy/cart-worker", "v1", "0/3", "down"),
    )


def _find_table(parts: object) -> Table:
    assert isinstance(parts, tuple)
    return next(part for part in parts if isinstance(part, Table))
