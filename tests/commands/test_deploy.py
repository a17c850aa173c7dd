"""What `deploy` plans: which containers of which workloads, the very patch, what it warns of, and when it asks back."""

import pytest
from rigs.fakes.planning import (
    DEV,
    NOW,
    Planner,
    PlanningReader,
    get_choice_lines,
    join_notes,
    make_planner,
    make_revision,
    make_workload,
)

from bot.core.errors import Ambiguous, NotFound, Unavailable, UsageError
from bot.core.ledger import RevisionOutcome, RevisionRecord
from bot.core.plan import ClusterWrite, FollowTarget, PatchType, Place, Plan, Risk, Verb, expect_unchanged
from bot.core.reply import Note, Table, Tone
from bot.core.workload import Strategy, Workload, WorkloadKind

AT = "--cluster dev -n shop"


def collect_patched_specs(plan: Plan) -> dict[str, object]:
    """What each step patches: the `spec` of the pod template by workload."""
    return {str(step.target): step.body["spec"]["template"]["spec"] for step in plan.steps}


async def test_a_tag_becomes_a_strategic_patch_of_the_container_by_its_name() -> None:
    myapp = make_workload(images={"myapp": "reg.io:5000/team/myapp:v1", "proxy": "envoy:3"})

    plan = await make_planner(myapp).plans("deploy myapp v2")

    assert plan == Plan(
        summary="Deploy myapp v2",
        steps=(
            ClusterWrite(
                myapp.ref,
                Verb.PATCH,
                {
                    "spec": {
                        "template": {"spec": {"containers": [{"name": "myapp", "image": "reg.io:5000/team/myapp:v2"}]}}
                    }
                },
                PatchType.STRATEGIC,
                expect_unchanged(myapp.uid, myapp.manifest, "spec.template.spec.containers[name=myapp].image"),
            ),
        ),
        risk=Risk.CHANGE,
        follow=(FollowTarget(myapp.ref, "v2"),),
        done="myapp v2 rolled out",
        undo=f"undo myapp --from v2 {AT}",
    )


async def test_planning_twice_gives_one_fingerprint_and_another_image_another_one() -> None:
    there = make_planner(make_workload())

    first, again, other = [await there.plans(f"deploy myapp {tag}") for tag in ("v2", "v2", "v3")]

    assert first.fingerprint == again.fingerprint != other.fingerprint


async def test_a_container_that_one_would_not_expect_is_named_with_its_version() -> None:
    myapp = make_workload(images={"myapp": "myapp:v1", "proxy": "nginx:1.27"})

    plan = await make_planner(myapp).plans("deploy myapp nginx:1.28 --container proxy")

    assert (plan.summary, plan.done) == ("Deploy myapp proxy 1.28", "myapp proxy 1.28 rolled out")
    assert plan.follow == (FollowTarget(myapp.ref, "proxy 1.28"),)


@pytest.mark.parametrize("kind", list(WorkloadKind))
async def test_every_kind_takes_the_same_patch(kind: WorkloadKind) -> None:
    plan = await make_planner(make_workload(kind=kind)).plans("ship myapp v2")

    assert collect_patched_specs(plan) == {
        f"{kind.kind.lower()}/myapp": {"containers": [{"name": "myapp", "image": "myapp:v2"}]}
    }


async def test_all_workloads_that_run_the_image_change_in_one_plan_and_the_others_are_named() -> None:
    web, worker = (
        make_workload("web", {"web": "cart:v1"}),
        make_workload("worker", {"worker": "cart:v1", "log": "fluent:2"}),
    )
    database = make_workload("db", {"postgres": "postgres:16", "backup": "pgdump:1"}, kind=WorkloadKind.STATEFUL_SET)

    plan = await make_planner(web, worker, database).plans("deploy cart v2", app="cart")

    assert [step.target for step in plan.steps] == [web.ref, worker.ref]
    assert plan.follow == (FollowTarget(web.ref, "v2"), FollowTarget(worker.ref, "v2"))
    assert "Left alone, running other images: sts/db." in join_notes(plan)


async def test_workload_already_on_the_version_is_not_written_again() -> None:
    web, worker = make_workload("web", {"web": "cart:v2"}), make_workload("worker", {"worker": "cart:v1"})

    plan = await make_planner(web, worker).plans("deploy cart v2", app="cart")

    assert [step.target for step in plan.steps] == [worker.ref]


async def test_a_version_equal_to_what_runs_is_nothing_to_do() -> None:
    plan = await make_planner(make_workload()).answers("deploy myapp v1")

    assert plan.headline == "myapp already runs v1. Nothing was changed."
    assert [(button.label, button.line) for button in plan.buttons()] == [
        ("Restart it", "rollout restart myapp --cluster dev -n shop")
    ]


async def test_version_that_is_set_but_not_rolled_out_shows_its_status() -> None:
    answer = await make_planner(make_workload(observed=False)).answers("deploy myapp v1")

    assert Note("Waiting for deployment spec update to be observed...", Tone.WARN) in answer.parts


async def test_the_workload_named_like_the_app_decides_between_several_images() -> None:
    myapp, cache = make_workload("myapp", {"main": "myapp:v1"}), make_workload("cache", {"redis": "redis:7"})

    plan = await make_planner(cache, myapp).plans("deploy myapp v2")

    assert [step.target for step in plan.steps] == [myapp.ref]


async def test_a_full_image_changes_the_workloads_that_run_it_whatever_the_app_is_called() -> None:
    images = {"myapp": "myapp:v1", "myapp-db": "example.com/db:7", "myapp-replica": "example.com/db:7"}
    parts = [make_workload(name, {"main": image}) for name, image in images.items()]

    plan = await make_planner(*parts).plans("deploy myapp example.com/db:8")

    assert [step.target.name for step in plan.steps] == ["myapp-db", "myapp-replica"]
    assert plan.summary == "Deploy myapp main 8"


async def test_several_images_with_no_workload_of_that_name_are_asked_about() -> None:
    web, cache = make_workload("web", {"web": "shop:v1"}), make_workload("cache", {"redis": "redis:7"})

    with pytest.raises(Ambiguous, match="runs several images: `shop` and `redis`") as caught:
        await make_planner(web, cache).plans("deploy shop v2", app="shop")

    assert get_choice_lines(caught.value.choices) == [f"deploy deploy/web v2 {AT}", f"deploy deploy/cache v2 {AT}"]


async def test_several_containers_without_a_telling_name_are_asked_about() -> None:
    myapp = make_workload(images={"a": "myapp:v1", "b": "other:1"}, init={"setup": "setup:1"})

    with pytest.raises(Ambiguous, match="`deploy/myapp` has several containers: `a` and `b`") as caught:
        await make_planner(myapp).plans("deploy myapp v2")

    assert get_choice_lines(caught.value.choices) == [
        f"deploy deploy/myapp v2 --container a {AT}",
        f"deploy deploy/myapp v2 --container b {AT}",
    ]


async def test_in_a_second_workload_the_container_of_the_same_image_is_meant() -> None:
    web = make_workload("web", {"web": "cart:v1"})
    worker = make_workload("worker", {"queue": "cart:v1", "proxy": "envoy:3"})

    plan = await make_planner(web, worker).plans("deploy cart v2", app="cart")

    assert collect_patched_specs(plan)["deployment/worker"] == {"containers": [{"name": "queue", "image": "cart:v2"}]}


async def test_two_containers_of_the_same_image_in_a_second_workload_are_asked_about() -> None:
    web = make_workload("web", {"web": "cart:v1"})
    worker = make_workload("worker", {"a": "cart:v1", "b": "cart:v1"})

    with pytest.raises(Ambiguous, match="`deploy/worker` has several containers"):
        await make_planner(web, worker).plans("deploy cart v2", app="cart")


async def test_a_named_container_is_taken_also_among_the_init_containers() -> None:
    myapp = make_workload(images={"myapp": "myapp:v1", "proxy": "envoy:3"}, init={"migrate": "myapp:v1"})
    there = make_planner(myapp)

    proxy = await there.plans("deploy myapp 4 --container proxy")
    migrate = await there.plans("deploy myapp v2 -c migrate")

    assert collect_patched_specs(proxy) == {"deployment/myapp": {"containers": [{"name": "proxy", "image": "envoy:4"}]}}
    assert collect_patched_specs(migrate) == {
        "deployment/myapp": {"initContainers": [{"name": "migrate", "image": "myapp:v2"}]}
    }
    assert isinstance(migrate.steps[0].expects, type(expect_unchanged("", {}, "")))
    assert migrate.steps[0].expects.fields == ("spec.template.spec.initContainers[name=migrate].image",)


async def test_unknown_container_is_refused_instead_of_added() -> None:
    with pytest.raises(NotFound, match="`myapp` has no container `myap`") as caught:
        await make_planner(make_workload()).plans("deploy myapp v2 --container myap")

    assert caught.value.hint == "Did you mean `myapp`?"
    assert get_choice_lines(caught.value.choices) == [f"deploy myapp v2 --container myapp {AT}"]


async def test_a_container_of_the_same_image_that_stays_is_pointed_out() -> None:
    plan = await make_planner(make_workload(init={"migrate": "myapp:v1"})).plans("deploy myapp v2")

    assert "runs this image in `migrate` too, which stays: `--container migrate` changes it" in join_notes(plan)


@pytest.mark.parametrize(
    ("version", "says"),
    [("My/App:v2", "`My/App:v2` has capital letters"), ("v2*", "`v2*` has no valid tag"), ("a:b:c", "`a:b:c` ")],
)
async def test_a_malformed_image_gets_one_sentence(version: str, says: str) -> None:
    with pytest.raises(UsageError) as caught:
        await make_planner(make_workload()).plans(f"deploy myapp {version}")

    assert caught.value.message.startswith(says)
    assert "deploy/myapp runs `myapp:v1`" in caught.value.hint


async def test_the_reason_becomes_the_change_cause_and_is_not_written_without_one() -> None:
    there = make_planner(make_workload())

    with_reason = await there.plans("deploy myapp v2 --reason 'Fix the cart'")
    without = await there.plans("deploy myapp v2")

    assert with_reason.steps[0].body["metadata"] == {"annotations": {"kubernetes.io/change-cause": "Fix the cart"}}
    assert "metadata" not in without.steps[0].body


@pytest.mark.parametrize(
    ("myapp", "line", "says"),
    [
        (make_workload(paused=True), "deploy myapp v2", "deploy/myapp is paused: nothing rolls out until"),
        (
            make_workload(kind=WorkloadKind.DAEMON_SET, strategy=Strategy("OnDelete")),
            "deploy myapp v2",
            "strategy OnDelete",
        ),
        (
            make_workload(kind=WorkloadKind.STATEFUL_SET, strategy=Strategy(partition=2)),
            "deploy myapp v2",
            "has the partition 2",
        ),
        (make_workload(replicas=0), "deploy myapp v2", "scaled to 0: no pod will start"),
        (make_workload(images={"myapp": "myapp:v14"}), "deploy myapp v2", "v2 is older than v14, which runs now"),
        (make_workload(), "deploy myapp nginx:1", "The image changes from `myapp` to `nginx`"),
        (make_workload(), "deploy myapp latest", "`myapp:latest` uses a tag that can be moved"),
    ],
)
async def test_warnings_are_shown_and_do_not_block_the_deploy(myapp: Workload, line: str, says: str) -> None:
    plan = await make_planner(myapp).plans(line)

    assert plan.steps
    assert says in join_notes(plan)
    assert all(note.tone is Tone.WARN for note in plan.notes)


async def test_another_repository_is_named_in_full() -> None:
    plan = await make_planner(make_workload()).plans("deploy myapp nginx:1")

    assert plan.summary == "Deploy myapp nginx:1"


async def test_without_a_version_the_known_ones_are_offered_as_buttons() -> None:
    myapp = make_workload(images={"myapp": "myapp:v3"})
    there = make_planner(myapp, revisions={"myapp": [make_revision(myapp, n, f"myapp:v{n}") for n in (1, 2, 3)]})
    there.others = [
        PlanningReader("prod", [make_workload(images={"myapp": "myapp:v4"}, place=Place("prod", DEV.namespace))]),
        PlanningReader("edge", fails=Unavailable("edge does not answer.")),
        PlanningReader("lab"),
    ]
    await there.ledger.record_revision(RevisionRecord(myapp.uid, "myapp-2", RevisionOutcome.FAILED, NOW))

    reply = await there.answers("deploy myapp --reason 'Fix it'")

    assert reply.headline == "Which version? myapp runs v3."
    assert next(part for part in reply.parts if isinstance(part, Table)).rows == (
        ("v4", "runs in prod/shop"),
        ("v2", "revision 2, failed just now"),
        ("v1", "revision 1"),
    )
    assert "What edge runs is not known: edge does not answer." in str(reply.parts)
    assert [(button.label, button.line) for button in reply.buttons() if not button.form] == [
        (f"Deploy {tag}", f"deploy myapp {tag} {AT}") for tag in ("v4", "v1")
    ], "what failed here is listed, but not offered"


async def test_a_known_image_that_its_tag_would_not_name_is_offered_in_full() -> None:
    myapp = make_workload()
    pinned = "myapp:v0@sha256:" + "a" * 64
    there = make_planner(
        myapp, revisions={"myapp": [make_revision(myapp, 1, pinned), make_revision(myapp, 2, "old/myapp:v1")]}
    )

    reply = await there.answers("deploy myapp")

    assert [button.line for button in reply.buttons() if not button.form] == [
        f"deploy myapp old/myapp:v1 {AT}",
        f"deploy myapp {pinned} {AT}",
    ]
    plan = await there.plans(reply.buttons()[1].line)
    assert collect_patched_specs(plan)["deployment/myapp"] == {"containers": [{"name": "myapp", "image": pinned}]}


async def test_deploy_explains_how_to_name_a_version_if_no_other_is_known() -> None:
    reply = await make_planner(make_workload()).answers("deploy myapp")

    assert reply.headline == "Which version? myapp runs v1."
    assert "Say one: `/k8s deploy myapp v2`." in str(reply.parts)
    assert [button.label for button in reply.buttons()] == ["Another version…"]


async def test_an_image_that_only_its_runtime_can_read_can_still_be_replaced_by_a_full_one() -> None:
    odd = make_workload(images={"myapp": "Odd Image"})

    plan = await Planner(PlanningReader(all_workloads=[odd])).plans("deploy myapp myapp:v2")

    assert plan.summary == "Deploy myapp myapp:v2"


async def test_tag_uses_the_running_repository_and_a_recent_repository_change_is_noted() -> None:
    there = make_planner(now := make_workload(images={"myapp": "nginx:1.27"}))
    there.reader.history["myapp"] = [make_revision(now, 1, "myapp:v1"), make_revision(now, 2, "nginx:1.27")]

    plan = await there.plans("deploy myapp v3")

    assert plan.summary == "Deploy myapp nginx:v3"
    assert "The repository is `nginx` now. Before, myapp ran `myapp:v1`." in join_notes(plan)


async def test_an_init_container_named_like_the_app_brings_its_version() -> None:
    there = make_planner(make_workload("invoices", {"runtime": "java:21"}, init={"invoices": "invoices:1.0"}))

    plan = await there.plans("deploy invoices 1.1", app="invoices")

    assert "invoices:1.1" in str(plan.steps[0].body)


async def test_the_default_container_of_kubectl_takes_the_version() -> None:
    chosen = {"kubectl.kubernetes.io/default-container": "api"}
    there = make_planner(make_workload("shop", {"shop": "proxy:1", "api": "shop-api:2"}, template_annotations=chosen))

    plan = await there.plans("deploy shop 3", app="shop")

    assert "shop-api:3" in str(plan.steps[0].body)


async def test_the_short_digest_that_is_shown_is_understood() -> None:
    full_reference = f"myapp@sha256:{'a1' * 32}"
    there = make_planner(now := make_workload())
    there.reader.history["myapp"] = [make_revision(now, 1, full_reference), make_revision(now, 2, "myapp:v1")]

    plan = await there.plans("deploy myapp sha256:a1a1a1a1a1a1")

    assert full_reference in str(plan.steps[0].body)
    with pytest.raises(UsageError, match="No known image has a digest that begins with `sha256:b2b2b2b2`"):
        await there.plans("deploy myapp sha256:b2b2b2b2")
