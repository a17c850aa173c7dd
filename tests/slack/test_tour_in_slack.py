"""The main job and the approvals, as people do them in Slack: typed as commands, pressed as buttons, both ways in."""

from collections.abc import AsyncIterator
from pathlib import Path

import pytest
from rigs.bots.whole_bot import run_small_world
from rigs.slack.channel import ChannelView
from rigs.slack.rig import SlackRig
from rigs.slack.running_bot import run_bot_in_slack
from rigs.slack.workspace import ALICE, BOB, CAROL, SHOP

from bot.demo.clusters import DemoClusters
from bot.settings import SlackMode


@pytest.fixture
async def world() -> AsyncIterator[DemoClusters]:
    async with run_small_world("myapp") as made:
        yield made


@pytest.fixture(params=SlackMode)
async def room(
    slack: SlackRig, world: DemoClusters, tmp_path: Path, request: pytest.FixtureRequest
) -> AsyncIterator[ChannelView]:
    async with run_bot_in_slack(slack, world, tmp_path, slack_mode=request.param):
        yield ChannelView(slack)


def is_top_level(message) -> bool:
    return not message.thread_ts


async def test_deploy_and_undo_work_in_slack(room: ChannelView) -> None:
    await room.types("deploy myapp v2")
    shipped = await room.sees("myapp v2 rolled out", "- image: myapp:v1", "+ image: myapp:v2")
    assert any("dry run ok" in version.words for version in shipped.versions) or len(shipped.versions) > 1
    assert shipped.text.startswith("✓ myapp v2 rolled out")

    await room.types("deploy myapp v-bad")
    stuck = await room.sees("stuck: image cannot be pulled", "v2 still serves 3/3", predicate=is_top_level)
    await room.presses("Undo", ALICE.id, stuck.ts)
    undone = await room.sees("myapp runs v2 again")
    assert undone.thread_ts == stuck.ts  # what a button does is told in the thread of its message

    await room.types("rollout history myapp")
    history = await room.sees_ephemeral(ALICE.id, "v-bad", "got stuck")
    assert not history.thread_ts


async def test_a_stuck_rollout_notifies_its_requester_in_the_thread(room: ChannelView) -> None:
    await room.types("deploy myapp v-bad")
    stuck = await room.sees("stuck: image cannot be pulled", "Requested by @alice.", predicate=is_top_level)

    notice = await room.sees("please look at this", predicate=lambda message: message.thread_ts == stuck.ts)

    assert f"<@{ALICE.id}>" in notice.text
    assert "Undo" in notice.words
    assert f"<@{ALICE.id}>" not in stuck.text  # one notification, not two


async def test_a_failure_in_production_is_shown_in_the_channel_too(room: ChannelView) -> None:
    await room.types("deploy myapp v-bad to prod")
    card = await room.sees("needs approval", "Approve")
    await room.presses("Approve", BOB.id, card.ts)

    notice = await room.sees("please look at this", "prod/shop")

    posted = next(
        method_call
        for method_call in room.slack.record.calls
        if method_call.args.get("text") == notice.versions[0].text
    )
    assert posted.args["reply_broadcast"] in (True, "true")
    assert f"<@{ALICE.id}>" in notice.text
    await room.sees("myapp v-bad is stuck", "Approved by", predicate=lambda message: message.ts == card.ts)

    await room.types("undo myapp in prod")
    await room.presses("Approve", BOB.id, (await room.sees("Undo myapp", "needs approval")).ts)

    await room.sees("rolled back to v1", "The registry has no image", predicate=lambda message: message.ts == card.ts)
    await room.sees("your change was replaced", predicate=lambda message: message.ts == notice.ts)


async def test_an_approval(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod")
    card = await room.sees("Deploy myapp v2 needs approval", "Approve", "Deny", "Cancel")
    assert f"<@{BOB.id}>" in card.text
    assert f"<@{ALICE.id}>" not in card.text

    await room.presses("Approve", ALICE.id, card.ts)
    await room.sees_ephemeral(ALICE.id, "You requested this, so another person has to approve it.")

    await room.presses("Approve", BOB.id, card.ts)
    done = await room.sees("myapp v2 rolled out", "prod/shop", predicate=lambda message: message.thread_ts == card.ts)
    assert f"<@{ALICE.id}> asked for this; approved by @bob." in done.text
    decided = await room.sees("Approved by\n  @bob", "rolled out", predicate=lambda message: message.ts == card.ts)
    assert "Approve" not in decided.words.splitlines()

    await room.types("why myapp in prod", by=CAROL.id)
    await room.sees_ephemeral(CAROL.id, "@alice changed deploy/myapp last", "approved by @bob")


async def test_a_denial_takes_its_reason_by_a_form(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod")
    card = await room.sees("Deploy myapp v2 needs approval")

    await room.presses("Deny", BOB.id, card.ts)
    [form] = await room.slack.until(lambda: room.slack.record.views)
    assert "Deploy myapp v2" in str(form)
    await room.slack.users.submit(BOB.id, {"steersman:answer": "not on a Friday"})

    await room.sees("denied by @bob: not on a Friday", predicate=lambda message: message.ts == card.ts)
    slack_message = await room.sees("Denied: Deploy myapp v2. Nothing was changed.")
    assert f"<@{ALICE.id}>" in slack_message.text
    assert "Approve" not in (await room.sees("denied by @bob", predicate=lambda m: m.ts == card.ts)).words.splitlines()


async def test_dangerous_change_is_confirmed_by_its_requester(room: ChannelView) -> None:
    await room.types("scale myapp 0")
    card = await room.sees("Scale myapp from 3 to 0", "Confirm", "Cancel")

    await room.presses("Confirm", BOB.id, card.ts)
    await room.sees_ephemeral(BOB.id, "This button is for the person who asked.")
    await room.presses("Confirm", ALICE.id, card.ts)

    await room.sees("myapp has 0 replicas")
    decided = await room.sees("myapp has 0 replicas", predicate=lambda m: m.ts == card.ts)
    assert "Confirm" not in decided.words.splitlines()


async def test_a_lock_stops_others_and_says_who_can_lift_it(room: ChannelView) -> None:
    await room.types("lock myapp --for 1h --reason 'moving the database'", by=BOB.id)
    await room.sees("myapp in dev/shop is yours until")

    await room.types("deploy myapp v2")
    stopped = await room.sees_ephemeral(ALICE.id, "myapp in dev/shop is locked by @bob", "moving the database")
    assert "Queue behind it" in stopped.words


async def test_mention_in_a_thread_means_the_threads_app(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod")
    card = await room.sees("Deploy myapp v2 needs approval")
    await room.presses("Approve", BOB.id, card.ts)
    await room.sees("myapp v2 rolled out", predicate=lambda message: message.thread_ts == card.ts)

    await room.slack.users.mention("status", CAROL.id, SHOP.id, thread_ts=card.ts)

    answer = await room.sees("successfully rolled out", predicate=lambda message: message.thread_ts == card.ts)
    assert "prod/shop" in answer.words
    assert not answer.seen_by


async def test_an_answer_for_one_person_is_shared_with_the_channel(room: ChannelView) -> None:
    await room.types("versions myapp")
    ephemeral = await room.sees_ephemeral(ALICE.id, "myapp runs v1 everywhere.", "Share")

    await room.presses("Share", ALICE.id, ephemeral.ts)

    shared = await room.sees("myapp runs v1 everywhere.", predicate=lambda message: not message.seen_by)
    assert "Share" not in shared.words.splitlines()


async def test_approvals_wait_in_the_home_tab_too(room: ChannelView) -> None:
    await room.types("deploy myapp v2 to prod")
    await room.sees("Deploy myapp v2 needs approval")

    await room.slack.users.open_home(BOB.id)

    home = await room.slack.until(lambda: room.slack.record.homes.get(BOB.id))
    assert "Deploy myapp v2 needs approval" in str(home)
    await room.slack.users.click_home("Approve", BOB.id)
    await room.sees("approved by @bob")
    await room.slack.until(lambda: "needs approval" not in str(room.slack.record.homes[BOB.id]))
