"""What `scale` plans: the patch of /scale, its precondition, other owners, and every refusal before a write."""

from dataclasses import replace

import pytest
from rigs.fakes.planning import DEV, get_choice_lines, join_notes, make_autoscaler, make_planner, make_workload

from bot.core.errors import Ambiguous, Refused, UsageError
from bot.core.plan import (
    ClusterWrite,
    FieldChange,
    FollowTarget,
    ObjectChange,
    PatchType,
    Plan,
    Risk,
    Unchanged,
    Verb,
    fields_digest,
)
from bot.core.workload import WorkloadKind

AT = "--cluster dev -n shop"


@pytest.mark.parametrize("kind", [WorkloadKind.DEPLOYMENT, WorkloadKind.STATEFUL_SET])
async def test_scale_is_a_merge_patch_that_expects_the_current_replicas(kind: WorkloadKind) -> None:
    myapp = make_workload(kind=kind, replicas=3)

    plan = await make_planner(myapp).plans("scale myapp 5")

    digest = fields_digest({"spec": {"replicas": 3}}, ["spec.replicas"])
    assert plan == Plan(
        summary="Scale myapp from 3 to 5",
        steps=(
            ClusterWrite(
                replace(myapp.ref, subresource="scale"),
                Verb.PATCH,
                {"spec": {"replicas": 5}},
                PatchType.MERGE,
                Unchanged(myapp.uid, ("spec.replicas",), digest),
            ),
        ),
        risk=Risk.CHANGE,
        follow=(FollowTarget(myapp.ref),),
        done="myapp has 5 replicas",
        previous_values=(ObjectChange(kind.ref(DEV, "myapp", "scale"), (FieldChange("spec.replicas", 3, 5),)),),
    )


async def test_a_scale_at_zero_leaves_its_replicas_out_and_is_still_expected_to_be_zero() -> None:
    plan = await make_planner(make_workload(replicas=0)).plans("scale myapp 2")

    expects = plan.steps[0].expects
    assert plan.summary == "Scale myapp from 0 to 2"
    assert isinstance(expects, Unchanged)
    assert expects.digest == fields_digest({"spec": {"replicas": 0}}, ["spec.replicas"])


async def test_the_scale_itself_decides_not_the_workload_that_was_read_before() -> None:
    there = make_planner(make_workload(replicas=3))
    there.reader.scale_replicas = 4

    assert (await there.plans("scale myapp 5")).summary == "Scale myapp from 4 to 5"


async def test_the_number_that_is_there_already_is_nothing_to_do() -> None:
    plan = await make_planner(make_workload(replicas=1)).plans("scale myapp 1")

    assert (plan.summary, plan.steps) == ("myapp already has 1 replica", ())


async def test_current_is_a_precondition_in_kubectls_words_with_the_way_on() -> None:
    there = make_planner(make_workload(replicas=3))

    with pytest.raises(Refused, match=r"^Expected replicas to be 2, was 3\.$") as caught:
        await there.plans("scale myapp 5 --current 2")

    assert get_choice_lines(caught.value.choices) == [f"scale deploy/myapp 5 --current 3 {AT}"]
    assert (await there.plans("scale myapp 5 --current-replicas 3")).steps


@pytest.mark.parametrize("count", ["-1", "-3", "1001", "100000000000000000000", "many", "2.5"])
async def test_number_out_of_range_does_not_parse(count: str) -> None:
    with pytest.raises(UsageError):
        await make_planner(make_workload()).plans(f"scale myapp {count}")


async def test_zero_is_dangerous_and_says_what_it_takes_away() -> None:
    plan = await make_planner(make_workload()).plans("scale myapp 0")

    assert plan.risk is Risk.DANGER
    assert "At 0 replicas deploy/myapp serves nothing." in join_notes(plan)


@pytest.mark.parametrize(
    ("now", "wanted", "says"),
    [
        (3, 5, "may change this again as the load asks"),
        (3, 20, "it will set 10 again"),
        (3, 1, "will set 2 again"),
        (3, 0, "at 0 it is switched off"),
        (0, 4, "works again from now on"),
    ],
)
async def test_autoscaler_that_owns_the_replicas_is_noted_and_does_not_block(now: int, wanted: int, says: str) -> None:
    there = make_planner(make_workload(replicas=now))
    there.reader.scaler = make_autoscaler(2, 10)

    plan = await there.plans(f"scale myapp {wanted}")

    assert plan.steps
    assert "The autoscaler `myapp` owns the replicas of deploy/myapp (2 to 10)" in join_notes(plan)
    assert says in join_notes(plan)


async def test_user_without_autoscaler_access_can_scale_and_gets_a_note() -> None:
    there = make_planner(make_workload())
    there.reader.may_see_scalers = False

    plan = await there.plans("scale myapp 5")

    assert plan.steps
    assert "whether one owns the replicas is not known" in join_notes(plan)


async def test_a_stateful_set_that_deletes_its_volumes_is_dangerous_to_shrink_only() -> None:
    database = make_workload(
        "db",
        kind=WorkloadKind.STATEFUL_SET,
        spec={"persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}},
    )

    down = await make_planner(database).plans("scale sts/db 2", app="db")
    up = await make_planner(database).plans("scale sts/db 4", app="db")

    assert (down.risk, up.risk) == (Risk.DANGER, Risk.CHANGE)
    assert "deletes the volumes of the pods it loses" in join_notes(down)
    assert not up.notes


async def test_a_daemon_set_is_refused_in_kubectls_words() -> None:
    with pytest.raises(Refused, match="the server could not find the requested resource"):
        await make_planner(make_workload("agent", kind=WorkloadKind.DAEMON_SET)).plans("scale ds/agent 3", app="agent")


async def test_scale_asks_which_of_several_workloads_and_ignores_daemon_sets() -> None:
    web, worker = make_workload("web"), make_workload("worker")
    agent = make_workload("agent", kind=WorkloadKind.DAEMON_SET)

    with pytest.raises(Ambiguous, match="`cart` is `deploy/web` and `deploy/worker`") as caught:
        await make_planner(web, worker, agent).plans("scale cart 5 --current 3", app="cart")
    plan = await make_planner(web, agent).plans("scale cart 5", app="cart")

    assert get_choice_lines(caught.value.choices) == [
        f"scale deploy/web 5 --current 3 {AT}",
        f"scale deploy/worker 5 --current 3 {AT}",
    ]
    assert plan.summary == "Scale deploy/web from 3 to 5"


async def test_scale_beyond_the_autoscaler_bounds_explains_the_effect() -> None:
    there = make_planner(make_workload())
    there.reader.scaler = make_autoscaler(3, 10)

    plan = await there.plans("scale myapp 20")

    assert plan.done == "myapp was scaled to 20, and its autoscaler sets it back to 10"
