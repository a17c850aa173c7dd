"""In the thread of an action its app and its place are meant, unless another is said (no slash commands there)."""

import pytest
from rigs.bots.chat import Bot


@pytest.fixture
async def thread(bot: Bot) -> str:
    """The key of a message that tells of a deploy to production, by bob."""
    await bot.says("deploy myapp v2 to prod", by="bob")
    return "r1"


@pytest.mark.parametrize("line", ["undo", "undo myapp"])
async def test_a_line_means_the_app_and_the_place_of_its_thread(bot: Bot, thread: str, line: str) -> None:
    answer = await bot.says(line, by="bob", thread_key=thread)

    assert "prod/shop" in answer.text
    assert "myapp runs v1 again" in answer.text


async def test_a_version_alone_is_one_of_the_threads_app(bot: Bot, thread: str) -> None:
    assert "myapp v3 rolled out" in (await bot.says("deploy v3", by="bob", thread_key=thread)).text


async def test_named_app_overrides_the_threads_app(bot: Bot, thread: str) -> None:
    assert (await bot.says("status cart", by="bob", thread_key=thread)).text.startswith("[good] prod/shop ")
    assert "cart" in (await bot.says("status cart", by="bob", thread_key=thread)).text


async def test_named_place_overrides_the_threads_place(bot: Bot, thread: str) -> None:
    assert "dev/shop" in (await bot.says("status in dev/shop", by="bob", thread_key=thread)).text


async def test_outside_of_a_thread_the_last_app_is_meant_and_a_change_is_confirmed(bot: Bot, thread: str) -> None:
    asked = await bot.says("deploy v3", by="bob")
    unknown = await bot.says("deploy v3", by="alice")

    assert "Deploy myapp v3" in asked.text
    assert "prod/shop" in asked.text
    assert "You named no app" in asked.text
    assert "Which app do you mean?" in unknown.text
    assert "myapp v3 rolled out" in (await bot.clicks("Confirm", by="bob")).all_text + str(bot.recorder.replies[-1])


async def test_no_approver_is_asked_about_an_app_that_was_only_assumed(bot: Bot) -> None:
    await bot.says("status cart in prod")

    meant = await bot.says("restart")

    assert "this is about cart" in meant.text
    assert [button.line for button in meant.reply.buttons()] == ["rollout restart cart --cluster prod -n shop"]


async def test_thread_without_an_action_gives_no_context(bot: Bot) -> None:
    assert "app" in (await bot.says("undo", by="bob", thread_key="r999")).reply.headline
