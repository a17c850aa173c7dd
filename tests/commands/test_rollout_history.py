"""What `rollout history` shows: the revisions with what became of them, or one of them in full."""

import pytest
from rigs.fakes.planning import NOW, get_choice_lines, make_planner, make_revision, make_workload

from bot.core.errors import Ambiguous, NotFound
from bot.core.ledger import RevisionOutcome, RevisionRecord
from bot.core.reply import Code, Table, Text
from bot.core.workload import WorkloadKind

AT = "--cluster dev -n shop"


async def test_revisions_show_version_cause_age_and_outcome() -> None:
    myapp = make_workload(images={"myapp": "myapp:v2"})
    revisions = [
        make_revision(myapp, 1, "myapp:v1", days=6, cause="First"),
        make_revision(myapp, 2, "myapp:v-bad", days=2),
        make_revision(myapp, 3, "myapp:v2", days=0.001),
    ]
    there = make_planner(myapp, revisions={"myapp": revisions})
    for number, revision_outcome in ((2, RevisionOutcome.FAILED), (3, RevisionOutcome.ROLLED_OUT)):
        await there.ledger.record_revision(RevisionRecord(myapp.uid, f"myapp-{number}", revision_outcome, NOW))

    reply = await there.answers("rollout history myapp")

    assert reply.headline == "Revisions of myapp."
    assert [part.rows for part in reply.parts if isinstance(part, Table)] == [
        (
            ("1", "v1", "First", "6 d", ""),
            ("2", "v-bad", "<none>", "2 d", "failed just now"),
            ("3", "v2", "<none>", "86 s", "current, rolled out just now"),
        )
    ]
    assert [button.line for button in reply.buttons()] == [f"undo myapp --from v2 {AT}"]


async def test_each_workload_of_an_app_has_its_own_table_and_containers_are_named_where_there_are_several() -> None:
    web = make_workload("web", {"web": "cart:v2", "proxy": "envoy:3"})
    worker = make_workload("worker", {"worker": "cart:v2"}, kind=WorkloadKind.STATEFUL_SET)
    there = make_planner(
        web, worker, revisions={"web": [make_revision(web, 1, {"web": "cart:v2", "proxy": "envoy:3"})]}
    )

    reply = await there.answers("rollout history cart", app="cart")

    assert [part.text for part in reply.parts if isinstance(part, Text)] == [
        "deploy/web",
        "sts/worker: no rollout history found.",
    ]
    assert next(part.rows for part in reply.parts if isinstance(part, Table))[0][1] == "web v2, proxy 3"


async def test_no_history_is_one_sentence() -> None:
    reply = await make_planner(make_workload()).answers("rollout history myapp")

    assert (reply.headline, reply.parts) == ("myapp: no rollout history found.", ())


async def test_one_revision_shows_its_template_and_a_button_back_to_it() -> None:
    myapp = make_workload(images={"myapp": "myapp:v2"})
    there = make_planner(
        myapp, revisions={"myapp": [make_revision(myapp, 1, "myapp:v1"), make_revision(myapp, 2, "myapp:v2")]}
    )

    old = await there.answers("rollout history myapp --revision 1")
    present = await there.answers("rollout history myapp --revision 2")

    code = next(part for part in old.parts if isinstance(part, Code))
    assert "image: myapp:v1" in code.text
    assert "pod-template-hash" not in code.text
    assert [button.line for button in old.buttons()] == [f"rollout undo deploy/myapp --to 1 {AT}"]
    assert not present.buttons()


async def test_a_revision_that_is_not_there_is_refused_with_those_that_are() -> None:
    myapp = make_workload()
    there = make_planner(myapp, revisions={"myapp": [make_revision(myapp, 2, "myapp:v1")]})

    with pytest.raises(NotFound, match="unable to find the specified revision 1") as caught:
        await there.answers("rollout history myapp --revision 1")

    assert caught.value.hint == "The history holds 2."


async def test_one_revision_of_several_workloads_is_asked_about() -> None:
    with pytest.raises(Ambiguous) as caught:
        await make_planner(make_workload("web"), make_workload("worker")).answers(
            "rollout history cart --revision 3", app="cart"
        )

    assert get_choice_lines(caught.value.choices)[0] == f"rollout history deploy/web --revision 3 {AT}"
