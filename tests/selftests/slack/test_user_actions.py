"""User actions in the rig reach the app as they do in Slack, and replies are visible to the right people."""

import pytest
from rigs.slack.plain_app import PlainApp
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, BOB, BOT_USER, SHARED, SHOP, STRANGER, Json


def make_plain_text(text: str) -> Json:
    return {"type": "plain_text", "text": text}


def make_button_blocks(*labels: str) -> list[Json]:
    made = [
        {"type": "button", "text": make_plain_text(f"{it}"), "action_id": f"a:{it}", "value": f"v:{it}"}
        for it in labels
    ]
    return [{"type": "actions", "elements": made}]


FORM: Json = {
    "type": "modal",
    "title": make_plain_text("Deny"),
    "submit": make_plain_text("Deny"),
    "blocks": [
        {
            "type": "input",
            "label": make_plain_text("Why"),
            "element": {"type": "plain_text_input", "action_id": "reason"},
        }
    ],
}


async def test_a_command_carries_what_slack_says_of_it(slack: SlackRig, plain_app: PlainApp) -> None:
    await slack.users.command("deploy myapp <v2> & more", ALICE.id, SHOP.id)

    payload = plain_app.envelopes[0]["payload"]
    assert (payload["command"], payload["user_id"], payload["channel_id"]) == ("/k8s", ALICE.id, SHOP.id)
    assert payload["text"] == "deploy myapp &lt;v2&gt; &amp; more"
    assert payload["response_url"].startswith(slack.page_url)


async def test_the_answer_in_an_acknowledgement_is_for_the_person_alone(slack: SlackRig, plain_app: PlainApp) -> None:
    plain_app.reply = {"text": "at once"}

    delivery = await slack.users.command("pods", ALICE.id, SHOP.id)

    assert delivery.payload == {"text": "at once"}
    (ephemeral,) = await slack.until(lambda: slack.record.ephemerals(ALICE.id))
    assert (ephemeral.text, ephemeral.channel) == ("at once", SHOP.id)
    assert slack.record.posts() == []


async def test_a_response_url_lives_for_five_uses_and_thirty_minutes(slack: SlackRig, plain_app: PlainApp) -> None:
    first = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope.payload["response_url"]
    used = [await plain_app.respond(first, text=f"answer {number}") for number in range(6)]
    second = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope.payload["response_url"]

    slack.clock.leap(30 * 60 + 1)

    assert used == [200] * 5 + [404]
    assert await plain_app.respond(second, text="late") == 404
    await slack.until(lambda: len(slack.record.ephemerals(ALICE.id)) == 5)


async def test_an_answer_for_all_and_one_in_the_place_of_the_message(slack: SlackRig, plain_app: PlainApp) -> None:
    url = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope.payload["response_url"]
    await plain_app.respond(url, text="for all", response_type="in_channel")
    await plain_app.respond(url, text="for one", blocks=make_button_blocks("Share"))
    await slack.until(lambda: slack.record.find("for one"))

    click = await slack.users.click("Share", ALICE.id, SHOP.id)
    await plain_app.respond(click.envelope.payload["response_url"], delete_original=True)

    assert [post.text for post in slack.record.posts()] == ["for all"]
    await slack.until(lambda: not slack.record.ephemerals())
    container = click.envelope.payload["container"]
    assert container["is_ephemeral"]
    assert "message" not in click.envelope.payload


async def test_a_trigger_is_good_once_and_for_three_seconds(slack: SlackRig, plain_app: PlainApp) -> None:
    async def open_view(trigger: str) -> str:
        answer = await plain_app.call_method("views.open", trigger_id=trigger, view=FORM)
        return "ok" if answer["ok"] else str(answer["error"])

    first = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope.payload["trigger_id"]
    second = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope.payload["trigger_id"]

    once, twice = await open_view(first), await open_view(first)
    slack.clock.leap(3.1)

    assert (once, twice) == ("ok", "exchanged_trigger_id")
    assert await open_view(second) == "expired_trigger_id"
    assert await open_view("made up") == "invalid_trigger_id"


async def test_a_button_is_pressed_where_it_is(slack: SlackRig, plain_app: PlainApp) -> None:
    ts = await plain_app.post(SHOP.id, "sure?", blocks=make_button_blocks("Approve", "Deny"))

    delivery = await slack.users.click("Deny", BOB.id, SHOP.id, ts)

    payload = delivery.envelope.payload
    assert (payload["user"]["id"], payload["container"]["message_ts"]) == (BOB.id, ts)
    assert payload["actions"][0]["value"] == "v:Deny"
    with pytest.raises(AssertionError, match="there are: Approve, Deny"):
        await slack.users.click("Undo", BOB.id, SHOP.id, ts)


async def test_an_old_button_can_still_be_pressed(slack: SlackRig, plain_app: PlainApp) -> None:
    ts = await plain_app.post(SHOP.id, "sure?", blocks=make_button_blocks("Approve"))
    _, element = slack.users.element("Approve", SHOP.id)
    await plain_app.call_method("chat.update", channel=SHOP.id, ts=ts, text="approved")

    delivery = await slack.users.press(element, BOB.id, SHOP.id, ts)

    assert delivery.envelope.payload["actions"][0]["value"] == "v:Approve"


async def test_a_form_is_opened_filled_in_and_found_wrong(slack: SlackRig, plain_app: PlainApp) -> None:
    ts = await plain_app.post(SHOP.id, "sure?", blocks=make_button_blocks("Deny"))
    click = await slack.users.click("Deny", BOB.id, SHOP.id, ts)
    await plain_app.call_method("views.open", trigger_id=click.envelope.payload["trigger_id"], view=FORM)

    plain_app.reply = {"response_action": "errors", "errors": {"b0": "Say a little more."}}
    refused = await slack.users.submit(BOB.id, {"reason": "no"})
    await slack.until(lambda: slack.record.form_errors == {"b0": "Say a little more."})
    plain_app.reply = {}
    await slack.users.submit(BOB.id, {"reason": "not before Monday"})

    assert refused.envelope.payload["view"]["state"]["values"]["b0"]["reason"]["value"] == "no"
    await slack.until(lambda: not slack.record.views)


async def test_a_form_that_slack_does_not_take_is_not_opened(slack: SlackRig, plain_app: PlainApp) -> None:
    async def open_view(view: Json) -> Json:
        trigger = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope.payload["trigger_id"]
        return await plain_app.call_method("views.open", trigger_id=trigger, view=view)

    wrong = await open_view(FORM | {"title": make_plain_text("much too long for the title of a form")})
    right = await open_view(FORM)
    stale = await plain_app.call_method("views.update", view_id=right["view"]["id"], hash="old", view=FORM)
    other = await plain_app.call_method("views.update", view_id="V0", view=FORM)

    assert wrong["error"] == "invalid_arguments"
    assert "must be less than 25 characters" in wrong["response_metadata"]["messages"][0]
    assert (stale["error"], other["error"]) == ("hash_conflict", "not_found")


async def test_a_mention_in_a_thread_names_the_thread(slack: SlackRig, plain_app: PlainApp) -> None:
    ts = await plain_app.post(SHOP.id, "deployed")

    await slack.users.mention("undo", ALICE.id, SHOP.id, thread_ts=ts)

    event = plain_app.envelopes[0]["payload"]["event"]
    assert (event["type"], event["text"], event["thread_ts"]) == ("app_mention", f"<@{BOT_USER}> undo", ts)


async def test_a_direct_message_is_an_event_and_talk_in_a_channel_is_none(slack: SlackRig, plain_app: PlainApp) -> None:
    await slack.users.say("good morning", ALICE.id, SHOP.id)

    await slack.users.dm("pods", ALICE.id)

    (frame,) = plain_app.envelopes
    event = frame["payload"]["event"]
    assert (event["type"], event["channel_type"], event["text"]) == ("message", "im", "pods")


async def test_a_direct_message_is_answered_in_its_thread(slack: SlackRig, plain_app: PlainApp) -> None:
    ts = await plain_app.post(ALICE.id, "an approval waits for you")

    await plain_app.post(ALICE.id, "it is decided", thread_ts=ts)

    channel = await slack.users.direct_channel(ALICE.id)
    await slack.until(lambda: [reply.text for reply in slack.record.thread(channel, ts)] == ["it is decided"])


async def test_a_channel_can_be_new(slack: SlackRig, plain_app: PlainApp) -> None:
    channel = await slack.create_channel("load-1", ALICE.id)

    await plain_app.post(channel.id, "hello")
    delivery = await slack.users.command("pods", ALICE.id, channel.id)

    assert delivery.envelope.payload["channel_name"] == "load-1"
    assert [post.text for post in slack.record.posts(channel.id)] == ["hello"]


async def test_all_output_of_the_app_can_be_searched(slack: SlackRig, plain_app: PlainApp) -> None:
    plain_app.reply = {"text": "canary-1"}
    url = (await slack.users.command("pods", ALICE.id, SHOP.id)).envelope.payload["response_url"]
    await plain_app.respond(url, text="canary-2")
    await plain_app.call_method("chat.postMessage", channel=SHOP.id, text="canary-3", blocks=[{"type": "canary-4"}])
    await plain_app.upload("a.log", b"canary-5", channel_id=SHOP.id, initial_comment="canary-6")

    everything = "\n".join(slack.record.iter_all_texts())

    assert [number for number in range(1, 7) if f"canary-{number}" not in everything] == []


async def test_the_person_of_another_workspace_is_known_as_such(slack: SlackRig, plain_app: PlainApp) -> None:
    ts = await plain_app.post(SHARED.id, "sure?", blocks=make_button_blocks("Approve"))

    click = await slack.users.click("Approve", STRANGER.id, SHARED.id, ts)
    mention = await slack.users.mention("undo", STRANGER.id, SHARED.id)

    assert click.envelope.payload["user"]["team_id"] == STRANGER.team
    assert click.envelope.payload["team"]["id"] != STRANGER.team
    assert mention.envelope.payload["is_ext_shared_channel"]
    assert mention.envelope.payload["event"]["user_team"] == STRANGER.team


async def test_the_home_is_opened_and_its_buttons_pressed(slack: SlackRig, plain_app: PlainApp) -> None:
    delivery = await slack.users.open_home(ALICE.id)
    await plain_app.call_method(
        "views.publish", user_id=ALICE.id, view={"type": "home", "blocks": make_button_blocks("Approve")}
    )
    await slack.until(lambda: slack.record.homes.get(ALICE.id))

    click = await slack.users.click_home("Approve", ALICE.id)

    assert delivery.envelope.payload["event"]["tab"] == "home"
    assert click.acked
    assert click.envelope.payload["container"]["type"] == "view"
    assert "response_url" not in click.envelope.payload


async def test_shortcuts_bring_a_trigger_that_opens_forms(slack: SlackRig, plain_app: PlainApp) -> None:
    ts = await plain_app.post(SHOP.id, "pod web-1 crashed")

    of_message = (await slack.users.shortcut("investigate", BOB.id, SHOP.id, ts)).envelope.payload
    of_all = (await slack.users.shortcut("run", BOB.id)).envelope.payload

    assert (of_message["type"], of_message["message"]["text"]) == ("message_action", "pod web-1 crashed")
    assert (of_all["type"], of_all["callback_id"]) == ("shortcut", "run")
    for payload in (of_message, of_all):
        assert (await plain_app.call_method("views.open", trigger_id=payload["trigger_id"], view=FORM))["ok"]
