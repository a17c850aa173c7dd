"""The replies of `can` and `who-can`, including those to invalid input."""

import pytest
from rigs.fakes.reading import FakeCluster, make_app_workload, make_reading_bot

from bot.core.errors import Unavailable
from bot.core.reply import Table, Tone


async def test_can_lists_every_cluster_command_with_the_policy_and_cluster_verdicts() -> None:
    answer = await make_reading_bot(FakeCluster()).says("can")

    table = next(part for part in answer.reply.parts if isinstance(part, Table))
    assert table.columns == ("Command", "Policy", "Cluster")
    assert ("deploy", "yes", "yes") in table.rows
    assert not {"help", "whoami", "confirm", "cancel"} & {row[0] for row in table.rows}
    assert [row[0] for row in table.rows if row[1] == "no"] == ["secret keys", "secret set", "secret unset"]
    assert answer.reply.headline == f"You may run {len(table.rows) - 3} of {len(table.rows)} commands in dev/shop."


async def test_can_answers_for_one_command_by_any_of_its_names() -> None:
    answer = await make_reading_bot(FakeCluster()).says("can rollback in data")

    assert answer.text.startswith("[good] dev/data Yes, you may `undo` in dev/data.")
    assert "it also takes the role for the change that it makes" in answer.text


async def test_can_of_an_unknown_command_offers_the_nearest() -> None:
    answer = await make_reading_bot(FakeCluster()).says("can deplyo")

    assert "There is no command `deplyo`." in answer.text
    assert "Did you mean `deploy`?" in answer.text


@pytest.mark.parametrize(
    ("decision", "said"),
    [
        ("confirm", "`confirm` is for the requester of a waiting action"),
        ("cancel", "`cancel` is for the requester of a waiting action"),
        ("approve", "`approve` is for the approvers of a waiting action"),
        ("deny", "`deny` is for the approvers of a waiting action"),
        ("review", "`review` is for reviewers of a break-glass change"),
    ],
)
async def test_a_decision_needs_no_role(decision: str, said: str) -> None:
    bot = make_reading_bot(FakeCluster())

    assert said in (await bot.says(f"can {decision}")).text
    assert said in (await bot.says(f"who-can {decision}")).text


async def test_who_can_finds_the_app_wherever_it_is() -> None:
    answer = await make_reading_bot(FakeCluster("dev", all_workloads=[make_app_workload()]), FakeCluster("prod")).says(
        "who-can deploy myapp"
    )

    assert answer.reply.headline == "@alice may `deploy` in dev/shop."
    assert ("dev/shop", "@alice", "keeper", "at once") in next(
        part.rows for part in answer.reply.parts if isinstance(part, Table)
    )


async def test_unreachable_cluster_is_noted_in_the_answer() -> None:
    down = FakeCluster("prod", fails=Unavailable("prod is down."))

    answer = await make_reading_bot(FakeCluster("dev", all_workloads=[make_app_workload()]), down).says(
        "who-can deploy myapp"
    )

    assert "@alice may `deploy` in dev/shop." in answer.text
    assert "Not checked: prod is down." in answer.text


async def test_who_can_with_an_explicit_place_does_not_look_up_the_app() -> None:
    answer = await make_reading_bot(FakeCluster()).says("who-can rollout undo myapp in data")

    assert answer.reply.headline == "@alice may `rollout undo` in dev/data."


@pytest.mark.parametrize(
    ("line", "said"),
    [
        ("who-can", "needs"),
        ("who-can deplyo", "Did you mean `deploy`?"),
        ("who-can deploy nothing", "There is no app `nothing` that you may see."),
        ("who-can deploy myapp now", "`now` is one word too many."),
        ("who-can deploy my_app", "`my_app` is not a valid app name"),
    ],
)
async def test_who_can_explains_invalid_input(line: str, said: str) -> None:
    answer = await make_reading_bot(FakeCluster()).says(line)

    assert said in answer.text
    assert answer.reply.tone in (Tone.BAD, Tone.WARN, Tone.WAIT)
