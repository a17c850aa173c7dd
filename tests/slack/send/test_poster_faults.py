"""Faults while posting to Slack: no message is lost or reordered, and possible duplicates are marked."""

import os
from collections import defaultdict
from collections.abc import Sequence
from datetime import timedelta
from itertools import pairwise
from pathlib import Path

from rigs.slack.faults import Fault, make_lost_reply_fault, make_rate_limit_fault
from rigs.slack.posting import run_posting_rig
from rigs.slack.record import SlackMessage
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, CAROL, EVE, OPS, PRIVATE, SHOP

from bot.core.outbox import Message
from bot.core.people import Actor
from bot.core.reply import Mention, Reply, Table
from bot.runtime.wiring import SystemClock
from bot.slack.route import Route, Source
from bot.slack.send.counters import SendEvent
from bot.store.engine import open_store

POSTS, CHANNELS = (2000, 50) if "STEERSMAN_SOAK" in os.environ else (200, 10)
CARDS = 8
STORM = {make_rate_limit_fault(0): 0.30, make_lost_reply_fault(): 0.05}


async def post_during_faults(slack: SlackRig, folder: Path, seed: int) -> Sequence[Sequence[SlackMessage]]:
    """What stands in each of the threads into which messages `0`, `1`, `2` … were said while Slack was in trouble."""
    channels = [await slack.create_channel(f"thread-{number}", ALICE.id) for number in range(CHANNELS)]
    async with run_posting_rig(slack, folder, lease=timedelta(minutes=10)) as out:
        for channel in channels:
            await out.say(channel.id, "Here", route=Route(Source.COMMAND, ALICE.id, channel.id))
        await out.wait_until_posted([channel.id for channel in channels])
        first = {channel.id: slack.record.posts(channel.id)[0].ts for channel in channels}
        slack.mix_faults(seed, STORM, ["chat.postMessage"])
        keys = []
        for number in range(POSTS):
            channel = channels[number % CHANNELS]
            keys.append(f"{channel.id} {number}")
            route = Route(Source.MENTION, ALICE.id, channel.id, thread=first[channel.id])
            await out.say(keys[-1], f"{number // CHANNELS}", route=route)
        await out.wait_until_posted(keys, within=300.0)
        slack.installation.faults.clear()
    return [slack.record.thread(channel.id, first[channel.id]) for channel in channels]


def list_texts(thread: Sequence[SlackMessage]) -> list[str]:
    return [message.text.rstrip(".") for message in thread]


async def test_with_history_every_message_is_posted_once_and_in_order(slack: SlackRig, tmp_path: Path) -> None:
    slack.installation.scopes |= {"channels:history"}

    threads = await post_during_faults(slack, tmp_path, seed=7)

    wanted = [str(number) for number in range(POSTS // CHANNELS)]
    assert [list_texts(thread) for thread in threads] == [wanted] * CHANNELS
    assert {method_call.answer for method_call in slack.record.called("chat.postMessage")} == {
        "ok",
        "ratelimited",
        "lost",
    }


async def test_without_history_a_possible_duplicate_is_marked(slack: SlackRig, tmp_path: Path) -> None:
    threads = await post_during_faults(slack, tmp_path, seed=8)

    assert sum(map(len, threads)) > POSTS
    for thread in threads:
        assert list(dict.fromkeys(list_texts(thread))) == [str(number) for number in range(POSTS // CHANNELS)]
        observations = defaultdict[str, list[bool]](list)
        for message in thread:
            observations[message.text].append("You may see this twice" in message.words)
        assert all(marks[0] is False and all(marks[1:]) for marks in observations.values())


async def test_retry_after_pauses_only_its_channel(slack: SlackRig, tmp_path: Path) -> None:
    slack.fault("chat.postMessage", make_rate_limit_fault(1))
    async with run_posting_rig(slack, tmp_path) as out:
        await out.say("r1", "Deploying", route=Route(Source.COMMAND, ALICE.id, SHOP.id))
        await slack.until(lambda: slack.record.called("chat.postMessage"))
        await out.say("r2", "Two pods.", route=Route(Source.COMMAND, ALICE.id, OPS.id))
        await slack.until(lambda: slack.record.find("Two pods."))
        assert slack.record.find("Deploying") is None
        await slack.until(lambda: slack.record.find("Deploying"))

    refused, other, taken = slack.record.called("chat.postMessage")
    assert (refused.answer, other.args["channel"], taken.args["channel"]) == ("ratelimited", OPS.id, SHOP.id)
    assert taken.at - refused.at >= 1.0


async def test_slow_channel_delays_no_other(slack: SlackRig, tmp_path: Path) -> None:
    slack.fault("chat.postMessage", Fault(delay=4.0))
    async with run_posting_rig(slack, tmp_path) as out:
        await out.say("r1", "Deploying", route=Route(Source.COMMAND, ALICE.id, SHOP.id))
        await slack.until(lambda: slack.record.called("chat.postMessage"))
        for number in range(5):
            await out.say(f"q{number}", f"Answer {number}", route=Route(Source.COMMAND, ALICE.id, OPS.id))
        await out.wait_until_posted([f"q{number}" for number in range(5)])

        assert slack.record.find("Deploying") is None
        await slack.until(lambda: slack.record.find("Deploying"))


async def test_newest_of_many_edits_is_shown_without_flooding_slack(slack: SlackRig, tmp_path: Path) -> None:
    async with run_posting_rig(slack, tmp_path, edit_every=0.3) as out:
        for number in range(3):
            await out.say(f"r{number}", "0 of 100 are ready")
        await out.wait_until_posted([f"r{number}" for number in range(3)])
        for done in range(1, 101):
            for number in range(3):
                await out.say(f"r{number}", f"{done} of 100 are ready", route=None)
        posts = slack.record.posts(SHOP.id)
        await slack.until(lambda: all(message.text.startswith("100 of 100") for message in posts))

    edits = [method_call.at for method_call in slack.record.called("chat.update")]
    assert len(edits) < 150
    assert all(later - earlier >= 0.2 for earlier, later in pairwise(edits))


async def test_post_interrupted_by_a_stop_is_found_again(slack: SlackRig, tmp_path: Path) -> None:
    slack.installation.scopes |= {"channels:history"}
    slack.fault("chat.postMessage", Fault(delay=0.2, lost="after"))
    async with run_posting_rig(slack, tmp_path) as out:
        await out.say("r1", "Deploying")
        await slack.until(lambda: slack.record.called("chat.postMessage"))

    async with run_posting_rig(slack, tmp_path) as out:
        await out.say("r1", "Rolled out", route=None)
        await slack.until(lambda: slack.record.find("Rolled out"))

        assert out.counters.counts[SendEvent.FOUND_AGAIN] == 1
    assert len(slack.record.posts(SHOP.id)) == 1


async def test_post_interrupted_by_a_crash_is_marked_as_a_possible_duplicate(slack: SlackRig, tmp_path: Path) -> None:
    clock, lease = SystemClock(), timedelta(seconds=15)
    address = f"sqlite:///{tmp_path}/out.db"
    async with open_store(address, owner="the dead", lease=lease, outbox=True, clock=clock) as store:
        await store.outbox.post(Message("r1", SHOP.id, ALICE.id, Reply("Deploying")))
        await store.outbox.claim_due(1)

    async with run_posting_rig(slack, tmp_path):
        message = await slack.until(lambda: slack.record.find("Deploying"))

    assert "You may see this twice" in message.words


async def test_every_copy_of_a_card_gets_its_newest_text_despite_faults(slack: SlackRig, tmp_path: Path) -> None:
    slack.installation.scopes |= {"channels:history"}
    channel = await slack.create_channel("deploys", ALICE.id)
    here = Route(Source.COMMAND, ALICE.id, channel.id)
    asked = Mention(tuple(Actor(person.id, person.name) for person in (BOB, CAROL, EVE)), (), "please decide.")
    methods = ["chat.postMessage", "chat.update", "conversations.open", "conversations.members"]
    slack.mix_faults(9, STORM, methods)
    async with run_posting_rig(slack, tmp_path) as out:
        for number in range(CARDS):
            await out.say(f"r{number}", f"Card {number} needs approval", asked, route=here)
        await slack.until(lambda: len(slack.record.posts()) >= 4 * CARDS, 60)
        for number in range(CARDS):
            await out.say(f"r{number}", f"Card {number} is approved", route=here)
        await slack.until(
            lambda: sum("is approved" in slack_message.text for slack_message in slack.record.posts()) == 4 * CARDS, 60
        )

    stand = sorted(
        (slack.record.direct_channels.get(slack_message.channel, "all"), slack_message.text)
        for slack_message in slack.record.posts()
    )
    assert stand == sorted(
        (who, f"Card {number} is approved.") for who in ("all", BOB.id, CAROL.id, EVE.id) for number in range(CARDS)
    )


async def test_a_response_of_a_broken_slack_is_waited_for(slack: SlackRig, tmp_path: Path) -> None:
    slack.fault("chat.postMessage", Fault(status=503), times=2)
    async with run_posting_rig(slack, tmp_path) as out:
        await out.say("r1", "Deploying")
        await slack.until(lambda: slack.record.find("Deploying"))


async def test_refused_tables_are_replaced_by_plainer_ones(slack: SlackRig, tmp_path: Path) -> None:
    slack.installation.refused = frozenset({"data_table", "table"})
    rows = tuple((f"web-{number}", "Running", str(number % 4)) for number in range(9))
    async with run_posting_rig(slack, tmp_path) as out:
        await out.say("r1", "Nine pods.", Table(("Pod", "State", "Restarts"), rows))
        message = await slack.until(lambda: slack.record.find("Nine pods."))

    assert "web-8" in message.words
    assert out.counters.counts[SendEvent.SIMPLER_BLOCKS] >= 1


async def test_message_may_be_duplicated_but_stays_in_its_channel_when_history_is_unreadable(
    slack: SlackRig, tmp_path: Path
) -> None:
    slack.installation.scopes |= {"channels:history"}  # which says nothing of private channels
    slack.mix_faults(1, {make_lost_reply_fault(): 1.0}, ["chat.postMessage"])
    async with run_posting_rig(slack, tmp_path) as out:
        await out.say("r1", "Deploying", route=Route(Source.COMMAND, ALICE.id, PRIVATE.id))
        await slack.until(lambda: slack.record.posts(PRIVATE.id))
        slack.installation.faults.clear()
        await out.wait_until_posted(["r1"])

    assert ["You may see this twice" in post.words for post in slack.record.posts(PRIVATE.id)] == [False, True]
