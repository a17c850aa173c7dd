"""What `undo` plans: the way back to the last good revision, exactly as kubectl restores one, and every refusal."""

from dataclasses import replace
from datetime import timedelta

import pytest
from rigs.fakes.planning import (
    ALICE,
    DEV,
    NOW,
    Planner,
    get_choice_lines,
    join_notes,
    make_planner,
    make_revision,
    make_workload,
)

from bot.core.errors import Ambiguous, Refused
from bot.core.ledger import ActionRecord, ActionState, RevisionOutcome, RevisionRecord
from bot.core.plan import ClusterWrite, FollowTarget, PatchType, Risk, Verb, expect_unchanged
from bot.core.reply import Tone
from bot.core.workload import Owner, RevertTrigger, Revision, Workload, WorkloadKind

AT = "--cluster dev -n shop"


def make_revisions(*tags: str, of: Workload) -> list[Revision]:
    """Revisions 1, 2, 3 … with these tags of the workload's image."""
    return [make_revision(of, number, f"myapp:{tag}", days=9 - number) for number, tag in enumerate(tags, start=1)]


async def record_outcome(
    planner: Planner, of: Workload, number: int, revision_outcome: RevisionOutcome, *, days: float = 1, action: str = ""
) -> None:
    at = NOW - timedelta(days=days)
    await planner.ledger.record_revision(
        RevisionRecord(of.uid, f"{of.name}-{number}", revision_outcome, at, ALICE, action)
    )


async def record_action(
    planner: Planner,
    action: str,
    *targets: Workload,
    days: float,
    state: ActionState = ActionState.DONE,
    command: str = "deploy",
    subresource: str = "",
    restores: bool = False,
) -> None:
    refs = tuple(replace(target.ref, subresource=subresource) for target in targets)
    at = NOW - timedelta(days=days)
    await planner.ledger.add_action(
        ActionRecord(action, "", command, ALICE, DEV, state, at, targets=refs, restores=restores)
    )


async def test_two_bad_deploys_in_a_row_go_back_to_the_one_that_worked_and_it_says_what_it_skips() -> None:
    myapp = make_workload(images={"myapp": "myapp:v-worse"})
    there = make_planner(myapp, revisions={"myapp": make_revisions("v1", "v-bad", "v-worse", of=myapp)})
    await record_outcome(there, myapp, 1, RevisionOutcome.ROLLED_OUT, days=8)
    await record_outcome(there, myapp, 1, RevisionOutcome.HEALTHY_BEFORE, days=2)
    await record_outcome(there, myapp, 2, RevisionOutcome.FAILED)
    await record_outcome(there, myapp, 3, RevisionOutcome.STUCK, days=0)

    plan = await there.plans("undo myapp")

    assert (plan.summary, plan.risk, plan.done) == ("Undo myapp to v1", Risk.CHANGE, "myapp runs v1 again")
    assert join_notes(plan) == "Back to v1, healthy 6 d; skipping 2 (v-bad), which failed."
    assert plan.follow == (FollowTarget(myapp.ref, "v1"),)
    assert plan.undo == "", "nobody wants back what is known to be bad"


async def test_a_deployment_gets_the_old_template_and_annotations_as_kubectl_writes_them() -> None:
    myapp = make_workload(
        images={"myapp": "myapp:v2"},
        annotations={
            "deployment.kubernetes.io/revision": "2",
            "kubectl.kubernetes.io/last-applied-configuration": "{}",
            "kubernetes.io/change-cause": "new",
            "only/deployment": "lost, as with kubectl",
        },
    )
    old = make_revision(
        myapp,
        1,
        "myapp:v1",
        annotations={
            "deployment.kubernetes.io/revision": "1",
            "deployment.kubernetes.io/desired-replicas": "3",
            "deployment.kubernetes.io/max-replicas": "4",
            "kubernetes.io/change-cause": "old",
        },
    )

    plan = await make_planner(myapp, revisions={"myapp": [old, make_revision(myapp, 2, "myapp:v2")]}).plans(
        "rollback myapp"
    )

    assert plan.steps == (
        ClusterWrite(
            myapp.ref,
            Verb.PATCH,
            {
                "operations": [
                    {
                        "op": "replace",
                        "path": "/spec/template",
                        "value": {
                            "metadata": {"labels": {"app": "x"}},
                            "spec": {"containers": [{"name": "myapp", "image": "myapp:v1"}]},
                        },
                    },
                    {
                        "op": "add",
                        "path": "/metadata/annotations",
                        "value": {
                            "deployment.kubernetes.io/revision": "2",
                            "kubectl.kubernetes.io/last-applied-configuration": "{}",
                            "kubernetes.io/change-cause": "old",
                        },
                    },
                ]
            },
            PatchType.JSON,
            expect_unchanged(myapp.uid, myapp.manifest, "spec.template", "spec.paused", "metadata.annotations"),
        ),
    )
    assert "the next apply may revert this" in join_notes(plan)


@pytest.mark.parametrize("kind", [WorkloadKind.STATEFUL_SET, WorkloadKind.DAEMON_SET])
async def test_the_other_kinds_get_the_controller_revisions_data_verbatim(kind: WorkloadKind) -> None:
    myapp = make_workload(images={"myapp": "myapp:v2"}, kind=kind)
    revisions = make_revisions("v1", "v2", of=myapp)

    plan = await make_planner(myapp, revisions={"myapp": revisions}).plans("undo myapp")

    expects = expect_unchanged(myapp.uid, myapp.manifest, "spec.template")
    assert plan.steps == (ClusterWrite(myapp.ref, Verb.PATCH, revisions[0].payload, PatchType.STRATEGIC, expects),)
    assert plan.steps[0].body["spec"]["template"]["$patch"] == "replace"


async def test_change_already_rolled_back_by_another_user_is_not_undone_again() -> None:
    myapp = make_workload(images={"myapp": "myapp:v2"})
    there = make_planner(myapp, revisions={"myapp": make_revisions("v1", "v2", of=myapp)})

    with pytest.raises(Refused, match=r"^myapp no longer runs v-bad: it was changed to v2 since\.$") as caught:
        await there.plans("undo myapp --from v-bad")

    assert get_choice_lines(caught.value.choices) == [f"undo myapp {AT}"]
    assert (await there.plans("undo myapp --from v2")).steps


async def test_a_restart_is_nothing_to_go_back_to() -> None:
    restart_annotation = {"kubectl.kubernetes.io/restartedAt": "2026-01-01T00:00:00Z"}
    myapp = make_workload(images={"myapp": "myapp:v2"}, template_annotations=restart_annotation)
    before = make_revision(myapp, 2, "myapp:v2")
    now = make_revision(myapp, 3, "myapp:v2", template_annotations=restart_annotation)
    there = make_planner(myapp, revisions={"myapp": [make_revision(myapp, 1, "myapp:v1"), before, now]})

    assert (await there.plans("undo myapp")).summary == "Undo myapp to v1"


async def test_an_undo_of_what_is_not_known_to_be_bad_can_itself_be_undone() -> None:
    myapp = make_workload(images={"myapp": "myapp:v2"})

    plan = await make_planner(myapp, revisions={"myapp": make_revisions("v1", "v2", of=myapp)}).plans("undo myapp")

    assert plan.undo == f'undo myapp --to "revision 2" {AT}'
    assert join_notes(plan) == "Back to v1, of which nothing is recorded."


async def test_when_every_earlier_revision_is_bad_nothing_is_planned_and_the_choice_is_left_to_the_person() -> None:
    myapp = make_workload(images={"myapp": "myapp:v3"})
    there = make_planner(myapp, revisions={"myapp": make_revisions("v1", "v2", "v3", of=myapp)})
    await record_outcome(there, myapp, 1, RevisionOutcome.FAILED)
    await record_outcome(there, myapp, 2, RevisionOutcome.STUCK)

    with pytest.raises(Refused, match="no earlier revision is known to be good") as caught:
        await there.plans("undo myapp")

    assert "1 (v1), which failed, and 2 (v2), which got stuck" in caught.value.message
    assert get_choice_lines(caught.value.choices) == [
        f"rollout undo deploy/myapp --to {number} {AT}" for number in (2, 1)
    ]


@pytest.mark.parametrize(
    ("kind", "says"),
    [
        (WorkloadKind.DEPLOYMENT, 'no rollout history found for deployment "myapp"'),
        (WorkloadKind.STATEFUL_SET, "no last revision to roll back to"),
        (WorkloadKind.DAEMON_SET, "no last revision to roll back to"),
    ],
)
async def test_a_first_revision_has_no_way_back(kind: WorkloadKind, says: str) -> None:
    myapp = make_workload(kind=kind)

    with pytest.raises(Refused, match=says):
        await make_planner(myapp, revisions={"myapp": make_revisions("v1", of=myapp)}).plans("undo myapp")


async def test_a_paused_deployment_is_refused_in_kubectls_words_with_a_button_to_resume() -> None:
    myapp = make_workload(images={"myapp": "myapp:v2"}, paused=True)

    with pytest.raises(Refused, match="you cannot rollback a paused deployment; resume it first") as caught:
        await make_planner(myapp, revisions={"myapp": make_revisions("v1", "v2", of=myapp)}).plans("undo myapp")

    assert [choice.label for choice in caught.value.choices] == ["Resume"]
    assert get_choice_lines(caught.value.choices) == [f"rollout resume deploy/myapp {AT}"]


async def test_undo_right_after_a_change_waits_for_the_controller() -> None:
    myapp = make_workload(images={"myapp": "myapp:v-bad"}, observed=False)
    there = make_planner(myapp, revisions={"myapp": make_revisions("v1", "v2", "v-bad", of=myapp)})
    there.reader.later = make_workload(images={"myapp": "myapp:v-bad"}, observed=True)

    assert (await there.plans("undo myapp")).summary == "Undo myapp to v2"


async def test_unobserved_change_is_refused_instead_of_going_two_steps_back() -> None:
    myapp = make_workload(images={"myapp": "myapp:v-bad"}, observed=False)
    there = make_planner(myapp, revisions={"myapp": make_revisions("v1", "v2", of=myapp)})

    with pytest.raises(Refused, match="still being observed") as caught:
        await there.plans("undo myapp")

    assert get_choice_lines(caught.value.choices) == [f"undo myapp {AT}"]


async def test_owners_and_unready_pods_of_a_stateful_set_are_noted() -> None:
    argo = make_workload(images={"myapp": "myapp:v2"}, owner=Owner("Argo CD", "shop", RevertTrigger.SYNC))
    database = make_workload(images={"myapp": "myapp:v2"}, kind=WorkloadKind.STATEFUL_SET, unready=1)

    owned = await make_planner(argo, revisions={"myapp": make_revisions("v1", "v2", of=argo)}).plans("undo myapp")
    unready = await make_planner(database, revisions={"myapp": make_revisions("v1", "v2", of=database)}).plans(
        "undo myapp"
    )

    assert [note.text for note in owned.notes if note.tone is Tone.WARN] == [
        "Argo CD (`shop`) owns deploy/myapp and will restore what is in Git. Change it there to keep it."
    ]
    assert "A pod of sts/myapp is not ready: the rollout of the undo may wait for it." in join_notes(unready)


def make_cart_app() -> tuple[Workload, Workload, Workload, Planner]:
    """web and worker on cart:v2, a database that nobody touched; all with a revision before."""
    web, worker = make_workload("web", {"web": "cart:v2"}), make_workload("worker", {"worker": "cart:v2"})
    database = make_workload("db", {"db": "postgres:17"}, kind=WorkloadKind.STATEFUL_SET)
    past = {
        "web": [make_revision(web, 1, "cart:v1", days=20), make_revision(web, 2, "cart:v2", days=1)],
        "worker": [make_revision(worker, 1, "cart:v1", days=20), make_revision(worker, 2, "cart:v2", days=1)],
        "db": [make_revision(database, 1, "postgres:16", days=30), make_revision(database, 2, "postgres:17", days=20)],
    }
    return web, worker, database, make_planner(web, worker, database, revisions=past)


async def test_undo_rolls_back_the_workloads_that_the_last_action_changed() -> None:
    web, worker, database, there = make_cart_app()
    await record_action(there, "old", database, days=20)
    await record_outcome(there, database, 2, RevisionOutcome.ROLLED_OUT, action="old", days=20)
    await record_action(there, "last", web, worker, days=1)
    for moved in (web, worker):
        await record_outcome(there, moved, 2, RevisionOutcome.STUCK, action="last")

    plan = await there.plans("undo cart", app="cart")

    assert plan.summary == "Undo cart to v1"
    assert [step.target for step in plan.steps] == [web.ref, worker.ref]
    assert [note.text for note in plan.notes[:2]] == [
        "deploy/web: Back to v1, of which nothing is recorded.",
        "deploy/worker: Back to v1, of which nothing is recorded.",
    ]


async def test_an_undo_of_several_workloads_that_ran_well_can_itself_be_undone() -> None:
    web, worker, _, there = make_cart_app()
    await record_action(there, "last", web, worker, days=1)
    for moved in (web, worker):
        await record_outcome(there, moved, 2, RevisionOutcome.ROLLED_OUT, action="last")

    assert (await there.plans("undo cart", app="cart")).undo == f"undo cart --to v2 {AT}"


async def test_a_rollout_that_still_runs_counts_as_the_last_change() -> None:
    web, worker, _, there = make_cart_app()
    await record_action(there, "running", web, worker, days=0.5, state=ActionState.FOLLOWING)

    plan = await there.plans("undo cart", app="cart")

    assert [step.target for step in plan.steps] == [web.ref, worker.ref]


async def test_a_workload_without_pods_of_which_nothing_was_ever_seen_goes_back_with_the_others() -> None:
    web, worker, _, there = make_cart_app()
    await record_action(there, "last", web, worker, days=1)
    await record_outcome(there, web, 2, RevisionOutcome.STUCK, action="last")

    plan = await there.plans("undo cart", app="cart")

    assert [step.target for step in plan.steps] == [web.ref, worker.ref]


async def test_scaling_and_pausing_since_then_and_what_was_never_written_are_not_the_last_change() -> None:
    web, worker, _, there = make_cart_app()
    await record_action(there, "last", web, worker, days=1)
    for moved in (web, worker):
        await record_outcome(there, moved, 2, RevisionOutcome.ROLLED_OUT, action="last")
    await record_action(there, "scaled", web, days=0.5, command="scale", subresource="scale")
    await record_action(there, "paused", web, days=0.4, command="rollout pause")
    await record_action(there, "refused", web, days=0.3, state=ActionState.REFUSED)

    plan = await there.plans("undo cart", app="cart")

    assert [step.target for step in plan.steps] == [web.ref, worker.ref]


async def test_workload_without_an_earlier_revision_stays_and_is_named() -> None:
    web, worker, _, there = make_cart_app()
    await record_action(there, "last", web, worker, days=1)
    for moved in (web, worker):
        await record_outcome(there, moved, 2, RevisionOutcome.STUCK, action="last")
    await record_outcome(there, worker, 1, RevisionOutcome.FAILED, days=15)

    plan = await there.plans("undo cart", app="cart")

    assert [step.target for step in plan.steps] == [web.ref]
    assert "deploy/worker stays: no earlier revision is known to be good (1 (v1), which failed)." in join_notes(plan)


async def test_undo_asks_which_workload_if_the_bot_changed_none() -> None:
    *_, there = make_cart_app()

    with pytest.raises(Ambiguous, match="what was changed last is not clear") as caught:
        await there.plans("undo cart", app="cart")

    assert get_choice_lines(caught.value.choices) == [
        f"undo deploy/web {AT}",
        f"undo deploy/worker {AT}",
        f"undo sts/db {AT}",
    ]


async def test_newer_revision_by_another_user_is_asked_about_too() -> None:
    web, worker, _, there = make_cart_app()
    await record_action(there, "last", web, days=2)
    await record_outcome(there, web, 2, RevisionOutcome.ROLLED_OUT, action="last", days=2)

    with pytest.raises(Ambiguous) as caught:
        await there.plans("undo cart", app="cart")

    assert caught.value.hint == f"Another tool changed {worker.label} since. Which one do you want to take back?"


async def test_an_undo_of_an_undo_is_asked_about_and_is_not_the_return_to_the_last_good_version() -> None:
    myapp = make_workload(images={"myapp": "myapp:v2"})
    there = make_planner(myapp, revisions={"myapp": make_revisions("v1", "v2", of=myapp)})
    await record_outcome(there, myapp, 1, RevisionOutcome.ROLLED_OUT, days=8)
    good = await there.plans("undo myapp")

    await record_action(there, "a1", myapp, days=1, command="undo", restores=True)
    await record_outcome(there, myapp, 2, RevisionOutcome.ROLLED_OUT, days=1, action="a1")
    asked = await there.answers("undo myapp")
    chosen = await there.plans("undo myapp --to v1")

    assert (good.restores, good.undoes.also_gated_as) == (True, "")
    assert asked.headline == "Already undone by @alice 24 h ago: myapp runs v2."
    assert (chosen.restores, chosen.undoes.also_gated_as) == (False, "deploy")


async def test_unobserved_newer_version_is_offered_with_the_last_good_one() -> None:
    myapp = make_workload(images={"myapp": "myapp:v3"})
    there = make_planner(myapp, revisions={"myapp": make_revisions("v1", "v2", "v3", of=myapp)})
    await record_outcome(there, myapp, 1, RevisionOutcome.ROLLED_OUT, days=8)

    asked = await there.answers("undo myapp")

    assert asked.headline == "Go back to v1 or to v2?"
    assert [button.line for button in asked.buttons()] == [
        f'undo myapp --to "revision {number}" {AT}' for number in (1, 2)
    ]
    assert [(await there.plans(button.line)).restores for button in asked.buttons()] == [True, False]
