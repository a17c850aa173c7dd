"""`pods` and `logs`: failing pods first, the most relevant log, and a reason for every empty log."""

import pytest
from rigs.bots.chat import get_labels
from rigs.fakes.reading import FakeCluster, make_app_workload, make_container, make_pod, make_reading_bot

from bot.core.errors import NotFound
from bot.core.reply import Tone

COLUMNS = {"pods": ("Name", "Ready", "Status", "Restarts", "Age", "*Node")}
ROWS = [
    ("myapp-1", "1/1", "Running", "0", "3d", "node-1"),
    ("myapp-2", "0/1", "CrashLoopBackOff", "7", "4m", "node-2"),
    ("myapp-3", "1/1", "Terminating", "0", "3d", "node-1"),
]


def make_shop_cluster(*pods: object, **more: object) -> FakeCluster:
    return FakeCluster(all_workloads=[make_app_workload()], all_pods=pods, columns=COLUMNS, **more)


async def test_failing_pods_come_first_with_a_logs_button() -> None:
    bot = make_reading_bot(
        make_shop_cluster(
            tables={("pods", "shop"): ROWS},
            log="boom\n",
        )
    )

    answer = await bot.says("pods")

    assert answer.reply.headline == "3 pods: 1 CrashLoopBackOff, 1 Running, 1 Terminating."
    assert answer.reply.tone is Tone.WARN
    assert answer.text.index("myapp-2") < answer.text.index("myapp-1")
    assert get_labels(answer.reply.buttons()) == ["Logs of myapp-2", "Show myapp-2"]


async def test_pods_of_several_workloads_are_listed_once() -> None:
    shelf = FakeCluster(
        all_workloads=[make_app_workload("cart-web"), make_app_workload("cart-worker")],
        columns=COLUMNS,
        tables={("pods", "shop"): ROWS[:1]},
    )

    assert (await make_reading_bot(shelf).says("ps cart")).reply.headline == "1 pod of cart: 1 Running."


async def test_all_pods_and_one_app_do_not_go_together() -> None:
    assert "Leave one of the two out." in (await make_reading_bot(make_shop_cluster()).says("pods myapp -A")).text


async def test_no_pods_of_an_app_at_zero_says_why() -> None:
    shelf = FakeCluster(all_workloads=[make_app_workload(replicas=0)], columns=COLUMNS)

    assert (await make_reading_bot(shelf).says("pods myapp")).reply.headline == (
        "There are no pods of myapp in dev/shop. It is scaled to 0."
    )


async def test_logs_take_the_newest_pod_that_is_not_ready() -> None:
    shelf = make_shop_cluster(
        make_pod("old-bad", ready=False, minutes=90),
        make_pod("new-bad", ready=False, minutes=5),
        make_pod("newest-good", minutes=1),
        make_pod("dying", ready=False, minutes=1, deleting=True),
        log="one\ntwo\n",
    )
    bot = make_reading_bot(shelf)

    answer = await bot.says("logs myapp")

    assert shelf.log_requests[0].pod == "new-bad"
    assert answer.reply.headline == "2 lines of pod new-bad (not ready)."
    assert "one\ntwo" in answer.text
    assert get_labels(answer.reply.buttons()) == ["Refresh", "old-bad", "newest-good"]
    assert "There is 1 more pod: see `pods myapp`." in answer.text


async def test_an_evicted_pod_comes_after_those_that_have_a_log() -> None:
    evicted = {"ready": False, "phase": "Failed", "reason": "Evicted"}
    shelf = make_shop_cluster(
        make_pod("gone", minutes=1, **evicted), make_pod("older", minutes=9), make_pod("newer", minutes=5), log="x"
    )

    await make_reading_bot(shelf).says("logs myapp")

    assert shelf.log_requests[0].pod == "newer"


async def test_an_evicted_pod_that_is_asked_for_says_why_its_log_is_gone() -> None:
    evicted = make_pod("gone", ready=False, phase="Failed", reason="Evicted")
    shelf = make_shop_cluster(evicted, log_error=NotFound("The log of myapp in gone is gone."))

    answer = await make_reading_bot(shelf).says("logs pod/gone")

    assert answer.reply.headline == "Pod gone ended: Evicted. The log of myapp in gone is gone."


async def test_the_failing_init_container_goes_before_a_healthy_sidecar() -> None:
    waiting = make_container(waiting="PodInitializing")
    proxy, broken = make_container("proxy", sidecar=True), make_container("migrate", init=True, restarts=2, ready=False)
    shelf = make_shop_cluster(make_pod("p", waiting, proxy, broken, ready=False), log="x")

    await make_reading_bot(shelf).says("logs myapp")

    assert shelf.log_requests[0].container == "migrate"


async def test_logs_take_the_newest_pod_if_all_are_ready() -> None:
    shelf = make_shop_cluster(make_pod("older", minutes=9), make_pod("newer", minutes=1), log="x")

    await make_reading_bot(shelf).says("logs myapp")

    assert shelf.log_requests[0].pod == "newer"


async def test_refresh_asks_the_same_again() -> None:
    shelf = make_shop_cluster(make_pod(), log="x")
    bot = make_reading_bot(shelf)

    await bot.says("logs myapp --since 10m --tail 7")
    await bot.clicks("Refresh")

    assert shelf.log_requests[0] == shelf.log_requests[1]
    assert (shelf.log_requests[1].since, shelf.log_requests[1].tail) == (600, 7)


@pytest.mark.parametrize(
    ("names", "default", "chosen"),
    [
        (("web",), "", "web"),
        (("proxy", "myapp"), "", "myapp"),
        (("web", "proxy"), "proxy", "proxy"),
        (("proxy", "myapp"), "proxy", "proxy"),
        (("proxy", "myapp"), "gone", "myapp"),
    ],
    ids=["the only one", "named like the app", "the pod's default", "the default before the name", "a default of old"],
)
async def test_the_container_is_the_one_that_is_meant(names: tuple[str, ...], default: str, chosen: str) -> None:
    shelf = make_shop_cluster(
        make_pod("myapp-1", *(make_container(name) for name in names), default_container=default), log="x"
    )

    await make_reading_bot(shelf).says("logs myapp")

    assert shelf.log_requests[0].container == chosen


async def test_an_init_container_named_like_the_app_is_not_the_app() -> None:
    states = (make_container("web"), make_container("proxy"), make_container("myapp", init=True, exit_code=0))

    answer = await make_reading_bot(make_shop_cluster(make_pod("myapp-1", *states))).says("logs myapp")

    assert answer.reply.headline == "Pod myapp-1 has several containers: `web` and `proxy`."


async def test_unclear_containers_are_asked_about() -> None:
    shelf = make_shop_cluster(make_pod("myapp-1", make_container("web"), make_container("proxy")), log="x")
    bot = make_reading_bot(shelf)

    answer = await bot.says("logs myapp")
    await bot.clicks("proxy")

    assert answer.reply.headline == "Pod myapp-1 has several containers: `web` and `proxy`."
    assert shelf.log_requests[0].container == "proxy"


async def test_a_misspelt_container_is_offered_rightly() -> None:
    answer = await make_reading_bot(make_shop_cluster(make_pod())).says("logs myapp -c myap")

    assert answer.reply.headline == "Pod myapp-1 has no container `myap`."
    assert get_labels(answer.reply.buttons()) == ["myapp"]


async def test_pod_waiting_for_an_init_container_shows_that_log() -> None:
    waiting = make_container(waiting="PodInitializing")
    shelf = make_shop_cluster(
        make_pod("p", waiting, make_container("setup", init=True, exit_code=0), make_container("migrate", init=True)),
        log="x",
    )

    await make_reading_bot(shelf).says("logs myapp")

    assert shelf.log_requests[0].container == "migrate"


async def test_a_container_that_never_started_says_why_there_is_no_log() -> None:
    shelf = make_shop_cluster(
        make_pod("p", make_container(waiting="ImagePullBackOff", message="no such image"), ready=False)
    )

    answer = await make_reading_bot(shelf).says("logs myapp")

    assert answer.reply.headline == "Pod p has not started: ImagePullBackOff (no such image). There is no log yet."
    assert not shelf.log_requests


async def test_a_pod_without_a_node_says_so() -> None:
    shelf = make_shop_cluster(make_pod("p", ready=False, unschedulable="0/2 nodes are available"))

    assert "Pod p runs nowhere yet: 0/2 nodes are available" in (await make_reading_bot(shelf).says("logs myapp")).text


async def test_unscheduled_pod_has_no_log() -> None:
    answer = await make_reading_bot(make_shop_cluster(make_pod("p", ready=False, phase="Pending", node=""))).says(
        "logs myapp"
    )

    assert answer.reply.headline == "Pod p runs nowhere yet: no node has been chosen"


async def test_a_crashed_container_has_a_previous_run_to_press() -> None:
    shelf = make_shop_cluster(
        make_pod("p", make_container(waiting="CrashLoopBackOff", restarts=3), ready=False), log="boom"
    )
    bot = make_reading_bot(shelf)

    answer = await bot.says("logs myapp")
    previous = await bot.clicks("Previous run")

    assert answer.reply.headline == "1 line of pod p (not ready, 3 restarts)."
    assert previous.reply.headline == "1 line of pod p before its last restart (not ready, 3 restarts)."
    assert [request.previous for request in shelf.log_requests] == [False, True]


async def test_no_previous_run_is_a_sentence_and_no_error() -> None:
    answer = await make_reading_bot(make_shop_cluster(make_pod())).says("logs myapp --previous")

    assert answer.reply.headline == "Pod myapp-1 has not restarted, so there is no previous log."


async def test_previous_run_that_vanished_meanwhile_is_reported() -> None:
    shelf = make_shop_cluster(
        make_pod("p", make_container(restarts=1)), log_error=NotFound("The container myapp of p has no previous run.")
    )

    assert "has no previous run" in (await make_reading_bot(shelf).says("logs myapp -p")).text


async def test_empty_log_names_its_time_span() -> None:
    answer = await make_reading_bot(make_shop_cluster(make_pod())).says("logs myapp --since 5m")

    assert answer.reply.headline == "Pod myapp-1 wrote nothing in the last 5 min."


async def test_a_long_log_keeps_its_newest_lines_and_says_so() -> None:
    log = "".join(f"{n:05} {'x' * 200}\n" for n in range(200))

    answer = await make_reading_bot(make_shop_cluster(make_pod(), log=log)).says("logs myapp --tail 200")

    assert "00199 x" in answer.text
    assert "00000 x" not in answer.text
    assert "a message holds no more." in answer.text


async def test_a_very_long_line_does_not_push_out_the_others() -> None:
    log = f"first\n{'x' * 20_000}\nERROR out of disk\n"

    answer = await make_reading_bot(make_shop_cluster(make_pod(), log=log)).says("logs myapp")

    assert "first\nxxx" in answer.text
    assert "x… (20,000 characters)\nERROR out of disk" in answer.text


async def test_secrets_in_a_log_are_hidden() -> None:
    answer = await make_reading_bot(make_shop_cluster(make_pod(), log="start\npassword=hunter2\n")).says("logs myapp")

    assert "password=***" in answer.text
    assert "hunter2" not in answer.text
    assert "Values that look like secrets are hidden." in answer.text


async def test_one_pod_by_its_name() -> None:
    shelf = make_shop_cluster(make_pod("loner", app="other"), log="x")

    await make_reading_bot(shelf).says("logs pod/loner")

    assert shelf.log_requests[0].pod == "loner"


async def test_an_app_without_pods_has_no_log() -> None:
    assert "`myapp` has no pods" in (await make_reading_bot(make_shop_cluster()).says("logs myapp")).text
