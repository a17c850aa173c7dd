"""What `rollout status` says: kubectl's sentence, the progress, the cause with the field that did it, what to press."""

import re

import pytest
from rigs.fakes.planning import DEV, NOW, Planner, make_planner, make_revision, make_workload

from bot.core.pod import ContainerState, Pod, Waiting
from bot.core.reply import Fields, Progress, Reply, Text, Tone
from bot.core.workload import Condition, Strategy, Workload, WorkloadKind, WorkloadStatus

AT = "--cluster dev -n shop"


def make_workload_pod(of: Workload, number: int, *, ready: bool, waiting: str = "") -> Pod:
    image = of.containers[0].image
    state = ContainerState(
        of.containers[0].name, image, ready, 0, Waiting(waiting, f'pulling "{image}"') if waiting else None, None, None
    )
    owner = f"{of.name}-{number}" if of.kind is WorkloadKind.DEPLOYMENT else of.name
    return Pod(f"{owner}-{ready}", DEV.namespace, "", NOW, "Running", "n1", owner, {}, (state,), ready, False, "")


def make_rolling_status(updated: int, ready: int) -> WorkloadStatus:
    """Of three wanted replicas; one old one is still there."""
    return WorkloadStatus(4, 4, updated, ready, ready)


def list_button_lines(reply: Reply) -> list[str]:
    return [button.line for button in reply.buttons()]


async def test_a_rollout_that_is_done_says_so_and_offers_what_tells_more() -> None:
    reply = await make_planner(make_workload()).answers("status myapp")

    assert reply.headline == 'myapp v1: deployment "myapp" successfully rolled out'
    assert (reply.tone, reply.place) == (Tone.GOOD, "dev/shop")
    assert list_button_lines(reply) == [f"logs myapp {AT}", f"rollout history myapp {AT}"]


async def test_running_rollout_shows_its_progress() -> None:
    myapp = make_workload(images={"myapp": "myapp:v2"}, status=make_rolling_status(updated=1, ready=3))
    there = make_planner(
        myapp, revisions={"myapp": [make_revision(myapp, 1, "myapp:v1"), make_revision(myapp, 2, "myapp:v2")]}
    )
    there.reader.running = [make_workload_pod(myapp, 2, ready=True), make_workload_pod(myapp, 1, ready=True)]

    reply = await there.answers("rollout status myapp")

    assert reply.headline == (
        'myapp v2: Waiting for deployment "myapp" rollout to finish: 1 out of 3 new replicas have been updated...'
    )
    assert reply.tone is Tone.WAIT
    assert reply.parts[0] == Progress(1, 3, "1/3 ready · 1 old left · v1 still serves 1/3")
    assert re.fullmatch(rf"undo myapp --exactly deploy/myapp:\w+:myapp-1 {AT}", list_button_lines(reply)[0])
    assert list_button_lines(reply)[1] == f"rollout pause deploy/myapp {AT}"


async def test_image_pull_failure_names_the_changed_field() -> None:
    myapp = make_workload(images={"myapp": "myapp:v-bad"}, status=make_rolling_status(updated=1, ready=3))
    there = make_planner(
        myapp, revisions={"myapp": [make_revision(myapp, 1, "myapp:v1"), make_revision(myapp, 2, "myapp:v-bad")]}
    )
    there.reader.running = [make_workload_pod(myapp, 2, ready=False, waiting="ImagePullBackOff")]

    reply = await there.answers("status myapp")

    assert reply.tone is Tone.BAD
    assert reply.headline == "myapp v-bad is stuck: image cannot be pulled."
    assert reply.parts[0] == Text(
        'Waiting for deployment "myapp" rollout to finish: 1 out of 3 new replicas have been updated...'
    )
    field_values = dict(next(part for part in reply.parts if isinstance(part, Fields)).items)
    assert field_values["Changed"] == "the image changed from `myapp:v1` to `myapp:v-bad`"


async def test_a_deadline_that_passed_is_bad_even_without_a_cause() -> None:
    late = WorkloadStatus(4, 4, 1, 3, 3, conditions=(Condition("Progressing", "False", "ProgressDeadlineExceeded"),))

    reply = await make_planner(make_workload(status=late)).answers("status myapp")

    assert reply.headline == 'myapp v1: deployment "myapp" exceeded its progress deadline'
    assert reply.tone is Tone.BAD


async def test_a_paused_rollout_says_what_it_waits_for_and_can_be_resumed() -> None:
    reply = await make_planner(make_workload(paused=True, status=make_rolling_status(updated=0, ready=3))).answers(
        "status myapp"
    )

    assert reply.tone is Tone.WARN
    assert "deploy/myapp is paused: nothing rolls out until" in str(reply.parts)
    assert f"rollout resume deploy/myapp {AT}" in list_button_lines(reply)


@pytest.mark.parametrize("kind", [WorkloadKind.STATEFUL_SET, WorkloadKind.DAEMON_SET])
async def test_on_delete_has_no_status_in_kubectls_words(kind: WorkloadKind) -> None:
    reply = await make_planner(make_workload(kind=kind, strategy=Strategy("OnDelete"))).answers("status myapp")

    assert reply.headline == "myapp v1: rollout status is only available for RollingUpdate strategy type"
    assert reply.tone is Tone.WARN
    assert re.fullmatch(rf"undo myapp --exactly {kind.short}/myapp:\w+ {AT}", list_button_lines(reply)[0])


async def test_each_workload_is_listed_and_the_worst_sets_the_tone() -> None:
    web = make_workload("web", {"web": "cart:v1"})
    worker = make_workload("worker", {"worker": "cart:v1"}, status=make_rolling_status(updated=1, ready=3))

    reply = await make_planner(web, worker).answers("status cart", app="cart")

    assert reply.headline == "cart v1: 1 of 2 workloads rolled out."
    assert reply.tone is Tone.WAIT
    assert 'deploy/web: deployment "web" successfully rolled out' in str(reply.parts)


async def test_user_without_pod_access_still_gets_kubectls_status() -> None:
    there: Planner = make_planner(make_workload(status=make_rolling_status(updated=1, ready=3)))
    there.reader.may_see_pods = False

    assert "1 out of 3 new replicas" in (await there.answers("status myapp")).headline
