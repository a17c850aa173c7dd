"""`help`: a first page that fits a phone, a page for each task, and all commands."""

import textwrap

from rigs.bots.chat import Bot

import commands
from bot.core.command import CommandRegistry
from bot.core.parsing.usage import get_summary
from bot.core.reply import Tone
from bot.slack.render.render import render

PHONE_COLUMNS = 38
BUTTONS_IN_A_ROW = 3


async def test_help_fits_the_screen_of_a_phone(bot: Bot) -> None:
    answer = await bot.says("help", by="dave")

    lines = [line for text in answer.text.replace("`", "").splitlines() for line in textwrap.wrap(text, PHONE_COLUMNS)]
    assert len(lines) + -(-len(answer.reply.buttons()) // BUTTONS_IN_A_ROW) <= 25


async def test_help_shows_only_the_daily_commands_that_the_reader_may_use(bot: Bot) -> None:
    for_deployer, for_viewer = await bot.says("help"), await bot.says("help", by="carol")

    assert "`deploy <app> <version>`" in for_deployer.text
    assert "`logs <app>`" in for_viewer.text
    assert "deploy" not in for_viewer.text


async def test_help_buttons_lead_to_the_summary_of_every_command_in_one_slack_message(bot: Bot) -> None:
    buttons = (await bot.says("help")).reply.buttons()

    pages = [await bot.presses(button.id) for button in buttons]

    text = "\n".join(page.text for page in pages)
    unlisted = {command.name for command in CommandRegistry.of(commands) if get_summary(command) not in text}
    assert unlisted == {"secret keys", "secret set", "secret unset"}  # her roles lack them
    assert [page.reply.headline for page in pages if render(page.reply).overflow] == []


async def test_task_page_names_what_the_roles_of_the_reader_lack(bot: Bot) -> None:
    answer = await bot.says("help Release", by="carol")

    assert "`rollout status <app>`" in answer.text
    assert "`deploy <app>" not in answer.text
    assert "Your roles do not include deploy, undo," in answer.text
    assert answer.reply.buttons() == ()


async def test_task_page_offers_the_form_of_each_change(bot: Bot) -> None:
    answer = await bot.says("help capacity")

    assert [button.label for button in answer.reply.buttons()] == ["scale…", "autoscale…", "expand…", "resources…"]


async def test_help_tells_a_person_without_a_role_what_to_do(bot: Bot) -> None:
    answer = await bot.says("help", by="eve")

    assert answer.reply.tone is Tone.WARN
    assert answer.reply.headline.startswith("You hold no role yet.")
