"""What people are told when they act one after the other, or on what is paused: who did it, and what one can do now."""

import asyncio
import re

from rigs.bots.chat import Bot, get_labels
from rigs.clusters.apiserver import eventually

from bot.core.reply import Tone


async def test_deploy_message_names_the_person_who_undid_it(bot: Bot) -> None:
    stuck = await bot.says("deploy myapp v-bad")

    await bot.says("undo myapp", by="bob")

    await eventually(lambda: "rolled back" in stuck.reply.headline)
    assert stuck.reply.headline == "myapp v-bad failed and was rolled back to v1 by @bob"
    assert stuck.reply.tone is Tone.BAD
    assert "Changed: the image changed from `myapp:v1` to `myapp:v-bad`" in stuck.text


async def test_only_one_of_two_concurrent_undo_clicks_runs(bot: Bot) -> None:
    await bot.says("deploy myapp v2")
    stuck = await bot.says("deploy myapp v-bad")
    undo = next(button for button in stuck.reply.buttons() if button.label == "Undo")

    first = await bot.presses(undo.id)
    second = await bot.presses(undo.id, by="bob")

    assert first.reply.headline.startswith("myapp runs v2 again")
    assert second.reply.headline == "This button is out of date: deploy/myapp was changed since, and is set to v2 now."
    assert "myapp is up: v2" in (await bot.says("myapp")).text


async def test_second_of_two_concurrent_deploys_may_retry(bot: Bot) -> None:
    answers = await asyncio.gather(bot.says("deploy myapp v2"), bot.says("deploy myapp v3", by="bob"))
    late = next(answer for answer in answers if "another user" in answer.reply.headline)

    again = await bot.clicks("Run it again", by="bob")

    assert get_labels(late.reply.buttons()) == ["Run it again"]
    assert "myapp" in again.reply.headline


async def test_a_pause_can_be_taken_back_with_one_press(bot: Bot) -> None:
    paused = await bot.says("rollout pause myapp")

    resumed = await bot.clicks("Undo")

    assert get_labels(paused.reply.buttons()) == ["Undo"]
    assert resumed.reply.headline.startswith("myapp is resumed")


async def test_paused_deployment_reply_names_the_serving_version(bot: Bot) -> None:
    await bot.says("rollout pause myapp")

    held = await bot.says("deploy myapp v2")
    card = await bot.says("myapp")

    assert held.reply.headline == "myapp v2 waits: its rollout is paused"
    assert get_labels(held.reply.buttons()) == ["Resume"], "kubectl does not roll back what is paused"
    assert card.reply.headline == "myapp is paused: v2; v1 still serves 3/3."
    assert get_labels(card.reply.buttons()) == ["Deploy…", "Logs", "Resume", "Status"]


async def test_healthy_app_is_not_undone_by_one_accidental_click(bot: Bot) -> None:
    card = await bot.says("myapp")

    asked = {button.label: button.ask for button in card.reply.buttons()}

    assert asked["Undo"] == "Put myapp in dev/shop back to the version before?"
    assert asked["Logs"] == ""


async def test_failure_names_its_place(bot: Bot) -> None:
    undo_answer = await bot.says("undo mailer")
    nowhere = await bot.says("versions nosuch")

    assert (undo_answer.reply.place, undo_answer.reply.tone) == ("dev/shop", Tone.BAD)
    assert nowhere.reply.place == "", "it was looked for everywhere"


async def test_roles_are_described_in_plain_language(bot: Bot) -> None:
    answer = await bot.says("whoami")

    assert "Roles: viewer: everywhere\ndeployer: everywhere\n" in answer.text


async def test_change_time_of_an_app_is_that_of_its_version(bot: Bot) -> None:
    card = await bot.says("db in data")

    # Its first version is 88 days old, its present one 20 (by the calendar: less, early in the day).
    assert re.search("Changed: (19|20) d ago by kubectl apply", card.text)
