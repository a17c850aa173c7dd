"""Where replies appear: in the channel, a thread, ephemerally or as direct messages, and the fallbacks."""

from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path

import pytest
from rigs.slack.mentions import find_by_type
from rigs.slack.posting import COMMAND_ROUTE, PostingRig, run_posting_rig
from rigs.slack.record import SlackMessage
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, HIDDEN_CHANNEL, OPS, SHOP, UNINVITED, Channel

from bot.core.people import Actor
from bot.core.reply import Code, Link, Mention, Progress
from bot.slack.route import Route, Source


@pytest.fixture
async def posting_rig(slack: SlackRig, tmp_path: Path) -> AsyncIterator[PostingRig]:
    async with run_posting_rig(slack, tmp_path) as ready:
        yield ready


def find_message(slack: SlackRig, words: str) -> SlackMessage | None:
    return slack.record.find(words)


async def wait_for_message(slack: SlackRig, words: str) -> SlackMessage:
    return await slack.until(lambda: find_message(slack, words))


async def test_public_reply_is_posted_in_the_channel(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Deploying myapp v2")

    message = await wait_for_message(slack, "Deploying myapp v2")

    assert (message.channel, message.thread_ts, message.seen_by) == (SHOP.id, "", "")


async def test_a_newer_text_is_an_edit_of_the_same_message(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "2 of 3 are ready")
    first = await wait_for_message(slack, "2 of 3 are ready")
    await posting_rig.say("r1", "Rolled out")

    assert (await wait_for_message(slack, "Rolled out")).ts == first.ts
    assert len(slack.record.posts(SHOP.id)) == 1


async def test_a_link_leads_to_the_message_of_another_request(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Deploying myapp v2")
    target = await wait_for_message(slack, "Deploying myapp v2")
    await posting_rig.wait_until_posted(["r1"])

    await posting_rig.say(
        "r2", "myapp crashes", Link("Its deploy", "r1"), route=Route(Source.COMMAND, ALICE.id, OPS.id)
    )

    message = await wait_for_message(slack, "myapp crashes")
    address = f"https://acme.slack.com/archives/{SHOP.id}/p{target.ts.replace('.', '')}"
    assert posting_rig.reported == []
    (link,) = find_by_type(message.blocks, "link")
    assert (link["text"], link["url"]) == ("Its deploy", address)


async def test_direct_and_unposted_messages_have_no_link(slack: SlackRig, posting_rig: PostingRig) -> None:
    private = (await slack.api("conversations.open", users=ALICE.id))["channel"]["id"]
    await posting_rig.say("r1", "Deploying myapp v2", route=Route(Source.DIRECT, ALICE.id, private))
    await posting_rig.wait_until_posted(["r1"])

    await posting_rig.say("r2", "myapp crashes", Link("Its deploy", "r1"), Link("Another", "r0"))

    message = await wait_for_message(slack, "myapp crashes")
    assert not list(find_by_type(message.blocks, "link"))


async def test_private_reply_is_visible_only_to_its_person(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Two pods.", private=True)

    message = await wait_for_message(slack, "Two pods.")

    assert (message.channel, message.seen_by) == (SHOP.id, ALICE.id)


async def test_updated_private_reply_is_sent_again(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Looking.", private=True)
    await wait_for_message(slack, "Looking.")
    await posting_rig.say("r1", "Two pods.", private=True)

    assert (await wait_for_message(slack, "Two pods.")).seen_by == ALICE.id


async def test_a_click_is_answered_in_the_thread_of_what_was_clicked(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Deploy myapp v2 needs approval")
    card = await wait_for_message(slack, "needs approval")

    await posting_rig.say("r2", "Approved", route=Route(Source.BUTTON, BOB.id, SHOP.id, message=card.ts))

    assert (await wait_for_message(slack, "Approved")).thread_ts == card.ts


async def test_a_click_on_what_only_one_person_saw_is_answered_in_the_channel(
    slack: SlackRig, posting_rig: PostingRig
) -> None:
    await posting_rig.say("r1", "Two pods.", private=True)
    whispered = await wait_for_message(slack, "Two pods.")

    await posting_rig.say("r2", "Restarting", route=Route(Source.BUTTON, ALICE.id, SHOP.id, message=whispered.ts))

    message = await wait_for_message(slack, "Restarting")
    assert (message.channel, message.thread_ts) == (SHOP.id, "")


async def test_a_mention_is_answered_in_its_thread(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r0", "Deploying myapp v2")
    begun = await wait_for_message(slack, "Deploying")
    route = Route(Source.MENTION, ALICE.id, SHOP.id, thread=begun.ts)

    await posting_rig.say("r1", "Two pods.", route=route, private=True)

    message = await wait_for_message(slack, "Two pods.")
    assert (message.thread_ts, message.seen_by) == (begun.ts, "")


async def test_follow_up_is_posted_in_the_messages_thread(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Deploy myapp v2 needs approval")
    card = await wait_for_message(slack, "needs approval")

    await posting_rig.say("r1~expired", "Nobody decided in time", route=None)

    assert (await wait_for_message(slack, "Nobody decided")).thread_ts == card.ts


async def test_home_tab_click_is_answered_by_direct_message(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Approved", route=Route(Source.HOME, BOB.id))

    assert slack.record.direct_channels[(await wait_for_message(slack, "Approved")).channel] == BOB.id


@pytest.mark.parametrize("channel", [UNINVITED, HIDDEN_CHANNEL])
async def test_requester_gets_a_direct_message_if_the_bot_is_not_in_the_channel(
    slack: SlackRig, posting_rig: PostingRig, channel: Channel
) -> None:
    route = Route(Source.COMMAND, ALICE.id, channel.id)
    await posting_rig.say("r1", "Deploying myapp v2", route=route)
    message = await wait_for_message(slack, "Deploying")
    await posting_rig.say("r1", "Rolled out", route=route)

    assert (await wait_for_message(slack, "Rolled out")).ts == message.ts
    assert slack.record.direct_channels[message.channel] == ALICE.id


async def make_uninvited_route(slack: SlackRig) -> Route:
    payload = (await slack.users.command("pods", ALICE.id, UNINVITED.id)).envelope.payload
    return Route(Source.COMMAND, ALICE.id, UNINVITED.id, reply_url=payload["response_url"])


@pytest.mark.usefixtures("plain_app")
async def test_response_url_shows_reply_and_invite_hint_if_the_bot_is_not_in_the_channel(
    slack: SlackRig, posting_rig: PostingRig
) -> None:
    route = await make_uninvited_route(slack)

    await posting_rig.say("r1", "Two pods.", route=route, private=True)

    message = await wait_for_message(slack, "Two pods.")
    assert message.seen_by == ALICE.id
    assert "/invite @steersman" in message.words


@pytest.mark.usefixtures("plain_app")
async def test_public_reply_goes_by_direct_message_with_a_notice_if_the_bot_is_not_in_the_channel(
    slack: SlackRig, posting_rig: PostingRig
) -> None:
    await posting_rig.say("r1", "Deploying", route=await make_uninvited_route(slack))

    assert slack.record.direct_channels[(await wait_for_message(slack, "Deploying")).channel] == ALICE.id
    assert "/invite @steersman" in (await wait_for_message(slack, "a direct message")).words


@pytest.mark.usefixtures("plain_app")
async def test_only_the_requester_is_answered_in_a_two_person_conversation(
    slack: SlackRig, posting_rig: PostingRig
) -> None:
    route = replace(await make_uninvited_route(slack), channel="D99OTHERS")

    await posting_rig.say("r1", "Two pods.", route=route, private=True)

    message = await wait_for_message(slack, "Two pods.")
    assert message.seen_by == ALICE.id
    assert "not a member of this conversation" in message.words


@pytest.mark.usefixtures("plain_app")
async def test_group_direct_message_is_answered_privately_with_the_reason(
    slack: SlackRig, posting_rig: PostingRig
) -> None:
    route = replace(await make_uninvited_route(slack), group=True)

    await posting_rig.say("r1", "Two pods.", route=route, private=True)

    message = await wait_for_message(slack, "Two pods.")
    assert message.seen_by == ALICE.id
    assert "I am not in this group message" in message.words


@pytest.mark.usefixtures("plain_app")
async def test_requester_gets_a_direct_message_when_the_response_url_is_used_up(
    slack: SlackRig, posting_rig: PostingRig
) -> None:
    route = await make_uninvited_route(slack)
    slack.clock.leap(31 * 60)

    await posting_rig.say("r1", "Two pods.", route=route, private=True)

    assert slack.record.direct_channels[(await wait_for_message(slack, "Two pods.")).channel] == ALICE.id


@pytest.mark.usefixtures("plain_app")
async def test_a_newer_text_goes_by_the_same_response_url(slack: SlackRig, posting_rig: PostingRig) -> None:
    route = await make_uninvited_route(slack)
    await posting_rig.say("r1", "Looking.", route=route, private=True)
    await wait_for_message(slack, "Looking.")

    await posting_rig.say("r1", "Two pods.", route=route, private=True)

    assert (await wait_for_message(slack, "Two pods.")).seen_by == ALICE.id
    assert len(slack.record.called("chat.postEphemeral")) == 1
    assert '"replace_original": true' in slack.record.other_payloads[-1]


async def test_no_response_url_leads_elsewhere_than_to_slack(slack: SlackRig, posting_rig: PostingRig) -> None:
    route = Route(Source.COMMAND, ALICE.id, UNINVITED.id, reply_url="https://hooks.slack.com.evil.example/x")

    await posting_rig.say("r1", "Two pods.", route=route, private=True)

    assert slack.record.direct_channels[(await wait_for_message(slack, "Two pods.")).channel] == ALICE.id


async def test_approver_outside_the_channel_gets_an_updated_direct_message(
    slack: SlackRig, posting_rig: PostingRig
) -> None:
    here = Route(Source.COMMAND, ALICE.id, (await slack.create_channel("deploys", ALICE.id)).id)
    asked = Mention((Actor(BOB.id, "bob"), Actor(ALICE.id, "alice")), (), "please decide.")

    await posting_rig.say("r1", "Deploy myapp v2 needs approval", asked, route=here)
    await slack.until(lambda: len(slack.record.posts()) == 2)
    await posting_rig.say("r1", "Deploy myapp v2: approved by bob", route=here)
    await slack.until(lambda: sum("approved by bob" in post.text for post in slack.record.posts()) == 2)

    card, copy = slack.record.posts()
    assert (card.channel, slack.record.direct_channels[copy.channel]) == (here.channel, BOB.id)
    assert "please decide" in copy.versions[0].words


async def test_approver_in_the_channel_gets_no_direct_message(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say(
        "r1", "Deploy myapp v2 needs approval", Mention((Actor(BOB.id, "bob"),), (), "please decide.")
    )
    await posting_rig.wait_until_posted(["r1"])

    assert [post.channel for post in slack.record.posts()] == [SHOP.id]


async def test_unreachable_user_blocks_no_other_message(slack: SlackRig, posting_rig: PostingRig) -> None:
    here = Route(Source.COMMAND, ALICE.id, (await slack.create_channel("deploys", ALICE.id)).id)
    asked = Mention((Actor("U77GHOST", "ghost"), Actor(BOB.id, "bob")), (), "please decide.")

    await posting_rig.say("r1", "Deploy myapp v2 needs approval", asked, route=here)
    await slack.until(lambda: len(slack.record.posts()) == 2)
    await posting_rig.say("r2", "Two pods.", route=here)
    await wait_for_message(slack, "Two pods.")

    assert "user_not_found" in posting_rig.reported[0]


async def test_undeliverable_message_is_reported_and_the_next_is_sent(slack: SlackRig, posting_rig: PostingRig) -> None:
    gone = Route(Source.COMMAND, "U77GHOST", HIDDEN_CHANNEL.id)
    await posting_rig.say("r1", "Deploying", route=gone)
    await posting_rig.say("r2", "Two pods.", route=Route(Source.COMMAND, ALICE.id, HIDDEN_CHANNEL.id))

    await wait_for_message(slack, "Two pods.")

    assert "Undeliverable" in posting_rig.reported[0]
    assert find_message(slack, "Deploying") is None


async def test_overflow_is_a_file_in_the_thread(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Deploying", Code("line of log\n" * 5000))
    message = await wait_for_message(slack, "Deploying")
    [file] = await slack.until(lambda: [file for file in slack.record.files.values() if file.channel])

    assert (file.channel, file.thread_ts) == (SHOP.id, message.ts)
    assert file.data.decode().count("line of log") == 5000


async def test_overflow_of_a_private_reply_is_a_private_file(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Its log", Code("line of log\n" * 5000), private=True)

    [file] = await slack.until(lambda: [file for file in slack.record.files.values() if file.channel])

    assert slack.record.direct_channels[file.channel] == ALICE.id
    assert file.thread_ts == ""


async def test_running_action_gets_no_overflow_file(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Deploying", Code("line of log\n" * 5000), Progress(1, 3, "1/3 ready"))
    await wait_for_message(slack, "Deploying")
    await posting_rig.say("r1", "Rolled out", Code("line of log\n" * 5000))

    [file] = await slack.until(lambda: [file for file in slack.record.files.values() if file.channel])

    assert file.data.decode().startswith("Rolled out")


async def test_deleted_message_is_posted_again_when_it_changes(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "2 of 3 are ready")
    message = await wait_for_message(slack, "2 of 3 are ready")
    await slack.api("chat.delete", channel=SHOP.id, ts=message.ts)
    await slack.until(lambda: message.deleted)

    await posting_rig.say("r1", "Rolled out", route=COMMAND_ROUTE)

    assert (await wait_for_message(slack, "Rolled out")).ts != message.ts


async def test_thread_is_identified_by_its_parent_message(slack: SlackRig, posting_rig: PostingRig) -> None:
    await posting_rig.say("r1", "Deploying")
    message = await wait_for_message(slack, "Deploying")
    await posting_rig.wait_until_posted(["r1"])

    assert await posting_rig.store.outbox.find_key(SHOP.id, message.ts) == "r1"
    assert await posting_rig.store.outbox.find_key(SHOP.id, "1700000000.000001") == ""
