"""The rig's Web API refuses what Slack refuses, with Slack's words, and says of people and channels what Slack says."""

from collections.abc import Mapping

import pytest
from rigs.slack.plain_app import PlainApp
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import (
    ALICE,
    APP_TOKEN,
    BOB,
    BOT_TOKEN,
    GONE,
    GUEST,
    HIDDEN_CHANNEL,
    PRIVATE,
    ROBOT,
    SHARED,
    SHOP,
    SINGLE,
    SRE,
    STRANGER,
    UNINVITED,
    Group,
)

REAL = {"channel": SHOP.id, "text": "hello"}


@pytest.mark.parametrize(
    ("token", "method", "error"),
    [
        ("", "auth.test", "not_authed"),
        ("xoxb-of-somebody-else", "auth.test", "invalid_auth"),
        (APP_TOKEN, "chat.postMessage", "not_allowed_token_type"),
        (BOT_TOKEN, "apps.connections.open", "not_allowed_token_type"),
        (BOT_TOKEN, "chat.scheduleMessage", "unknown_method"),
    ],
)
async def test_a_wrong_token_is_named_as_such(plain_app: PlainApp, token: str, method: str, error: str) -> None:
    answer = await plain_app.call_method(method, token, **REAL)

    assert answer == {"ok": False, "error": error}


async def test_a_revoked_token_is_good_for_nothing(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.installation.revoked = "token_revoked"

    assert (await plain_app.call_method("auth.test"))["error"] == "token_revoked"


async def test_a_missing_scope_is_named_with_those_that_are_there(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.installation.scopes = frozenset({"commands", "users:read"})

    answer = await plain_app.call_method("chat.postMessage", **REAL)

    assert answer == {
        "ok": False,
        "error": "missing_scope",
        "needed": "chat:write",
        "provided": "commands,users:read",
    }


@pytest.mark.parametrize(
    ("channel", "needed"), [(SHOP.id, "channels:history"), (PRIVATE.id, "groups:history")], ids=("public", "private")
)
async def test_history_needs_the_scope_of_the_kind_of_channel(plain_app: PlainApp, channel: str, needed: str) -> None:
    answer = await plain_app.call_method("conversations.history", channel=channel)

    assert answer["needed"] == needed


@pytest.mark.parametrize(
    ("args", "error"),
    [
        ({"channel": UNINVITED.id, "text": "hello"}, "not_in_channel"),
        ({"channel": HIDDEN_CHANNEL.id, "text": "hello"}, "channel_not_found"),
        ({"channel": "C99NOWHERE", "text": "hello"}, "channel_not_found"),
        ({"channel": GONE.id, "text": "hello"}, "channel_not_found"),
        ({"channel": SHOP.id}, "no_text"),
        ({"channel": SHOP.id, "text": "x", "thread_ts": "1.000001"}, "cannot_reply_to_message"),
        ({"channel": SHOP.id, "text": "x", "metadata": {"event_type": "x"}}, "invalid_metadata_format"),
        ({"channel": SHOP.id, "text": "x", "blocks": [{"type": "alert", "text": {}}]}, "invalid_blocks"),
        ({"channel": SHOP.id, "text": "x", "blocks": "none"}, "invalid_blocks_format"),
        (
            {
                "channel": SHOP.id,
                "text": "x",
                "blocks": [{"type": "section", "text": {"type": "mrkdwn", "text": "x" * 2900}}] * 5,
            },
            "msg_blocks_too_long",
        ),
    ],
    ids=lambda case: case if isinstance(case, str) else "",
)
async def test_a_post_is_refused_where_slack_refuses_it(
    slack: SlackRig, plain_app: PlainApp, args: Mapping[str, object], error: str
) -> None:
    answer = await plain_app.call_method("chat.postMessage", **args)

    assert answer["error"] == error
    assert slack.record.messages() == []
    assert [method_call.answer for method_call in slack.record.called("chat.postMessage")] == [error]


async def test_ephemeral_message_reaches_members_only(plain_app: PlainApp) -> None:
    there = await plain_app.call_method("chat.postEphemeral", user=ALICE.id, **REAL)
    elsewhere = await plain_app.call_method("chat.postEphemeral", user=STRANGER.id, **REAL)

    assert there["ok"]
    assert elsewhere["error"] == "user_not_in_channel"


async def test_only_own_messages_that_all_can_see_are_edited(slack: SlackRig, plain_app: PlainApp) -> None:
    theirs = await slack.users.say("hello", ALICE.id, SHOP.id)
    whispered = (await plain_app.call_method("chat.postEphemeral", user=ALICE.id, **REAL))["message_ts"]

    errors = [
        (await plain_app.call_method("chat.update", channel=SHOP.id, ts=ts, text="other"))["error"]
        for ts in (theirs.ts, whispered, "1.000001")
    ]

    assert errors == ["cant_update_message", "message_not_found", "message_not_found"]


async def test_every_edit_is_kept_in_order(slack: SlackRig, plain_app: PlainApp) -> None:
    ts = await plain_app.post(SHOP.id, "one")
    for text in ("two", "three"):
        await plain_app.call_method("chat.update", channel=SHOP.id, ts=ts, text=text)

    message = slack.record.message(SHOP.id, ts)
    assert message is not None
    await slack.until(lambda: message.text == "three")
    assert [version.text for version in message.versions] == ["one", "two", "three"]


async def test_metadata_is_returned_on_request_to_permitted_readers(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.installation.scopes |= {"channels:history"}
    mark = {"event_type": "steersman_message", "event_payload": {"key": "k1"}}
    parent = await plain_app.post(SHOP.id, "parent")
    await plain_app.post(SHOP.id, "reply", thread_ts=parent, metadata=mark)

    asked = await plain_app.call_method("conversations.replies", channel=SHOP.id, ts=parent, include_all_metadata=True)
    unasked = await plain_app.call_method("conversations.replies", channel=SHOP.id, ts=parent)

    assert [message.get("metadata") for message in asked["messages"]] == [None, mark]
    assert not any("metadata" in message for message in unasked["messages"])


async def test_history_is_paged_and_omits_ephemeral_messages(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.installation.scopes |= {"channels:history"}
    posted = [await plain_app.post(SHOP.id, f"message {number}") for number in range(5)]
    await plain_app.call_method("chat.postEphemeral", user=ALICE.id, **REAL)

    first = await plain_app.call_method("conversations.history", channel=SHOP.id, limit=3)
    cursor = first["response_metadata"]["next_cursor"]
    second = await plain_app.call_method("conversations.history", channel=SHOP.id, limit=3, cursor=cursor)
    since = await plain_app.call_method("conversations.history", channel=SHOP.id, oldest=posted[2])

    assert [message["ts"] for message in (*first["messages"], *second["messages"])] == posted[::-1]
    assert (first["has_more"], second["has_more"]) == (True, False)
    assert [message["ts"] for message in since["messages"]] == [posted[4], posted[3]]


@pytest.mark.parametrize(
    ("user", "facts"),
    [
        (ALICE.id, {"deleted": False, "is_restricted": False, "is_bot": False, "team_id": "T01ACME"}),
        (GUEST.id, {"is_restricted": True, "is_ultra_restricted": False}),
        (SINGLE.id, {"is_restricted": True, "is_ultra_restricted": True}),
        (GONE.id, {"deleted": True, "is_restricted": None}),
        (ROBOT.id, {"is_bot": True}),
        (STRANGER.id, {"team_id": "T99OTHER", "is_stranger": False, "is_restricted": None}),
    ],
    ids=("member", "guest", "single-channel guest", "deactivated", "bot", "of another workspace"),
)
async def test_user_info_reports_each_kind_of_user(plain_app: PlainApp, user: str, facts: Mapping[str, object]) -> None:
    answer = await plain_app.call_method("users.info", user=user)

    assert {name: answer["user"].get(name) for name in facts} == facts
    assert "email" not in answer["user"]["profile"]


async def test_a_shared_channel_says_so(plain_app: PlainApp) -> None:
    shared = await plain_app.call_method("conversations.info", channel=SHARED.id)
    own = await plain_app.call_method("conversations.info", channel=SHOP.id)
    hidden_channel_info = await plain_app.call_method("conversations.info", channel=HIDDEN_CHANNEL.id)

    assert (shared["channel"]["is_ext_shared"], own["channel"]["is_ext_shared"]) == (True, False)
    assert hidden_channel_info["error"] == "channel_not_found"


async def test_user_groups_are_those_of_this_moment(slack: SlackRig, plain_app: PlainApp) -> None:
    before = await plain_app.call_method("usergroups.users.list", usergroup=SRE.id)
    slack.installation.change(Group(SRE.id, "sre", (ALICE.id,)))
    after = await plain_app.call_method("usergroups.users.list", usergroup=SRE.id)
    groups_response = await plain_app.call_method("usergroups.list", include_users=True)

    assert (before["users"], after["users"]) == ([BOB.id, GONE.id], [ALICE.id])
    assert {group["handle"]: group["users"] for group in groups_response["usergroups"]}["sre"] == [ALICE.id]
    assert (await plain_app.call_method("usergroups.users.list", usergroup="S99"))["error"] == "no_such_subteam"


async def test_a_free_workspace_has_no_user_groups(slack: SlackRig, plain_app: PlainApp) -> None:
    slack.installation.set_paid(paid=False)

    assert (await plain_app.call_method("usergroups.list"))["error"] == "plan_upgrade_required"


async def test_a_file_goes_into_its_thread(slack: SlackRig, plain_app: PlainApp) -> None:
    parent = await plain_app.post(SHOP.id, "the log of web-1")

    shared = await plain_app.upload("pod.log", b"line\n", channel_id=SHOP.id, thread_ts=parent, initial_comment="cut")

    assert shared["ok"]
    message = await slack.until(lambda: slack.record.find("cut", SHOP.id))
    file = slack.record.files[message.files[0]]
    assert (file.name, file.data, file.channel, message.thread_ts) == ("pod.log", b"line\n", SHOP.id, parent)


async def test_a_file_is_not_shared_where_the_app_is_not(plain_app: PlainApp) -> None:
    shared = await plain_app.upload("pod.log", b"line\n", channel_id=UNINVITED.id)

    assert shared["error"] == "not_in_channel"
