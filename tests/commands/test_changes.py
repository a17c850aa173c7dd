"""`changes`: one timeline of what went through the bot and of what other tools wrote."""

import pytest


async def test_the_bots_actions_and_other_tools_are_in_one_timeline(bot) -> None:
    await bot.says("deploy myapp v2")

    answer = await bot.says("changes myapp 7d")

    assert "deployment/myapp  @alice  myapp v2 rolled out" in answer.text
    assert "deployment/myapp  kubectl apply  " in answer.text
    assert "horizontalpodautoscaler/myapp  kubectl apply  " in answer.text
    assert "configmap/myapp-config" in answer.text
    assert "cart" not in answer.text


async def test_a_place_shows_all_of_its_objects_in_the_time_that_was_asked_for(bot) -> None:
    week, older = (await bot.says("changes 7d")).text, (await bot.says("changes 90d")).text

    assert "configmap/myapp-config" in week
    assert "storefront" not in week
    assert "deployment/storefront  Argo CD  " in older


@pytest.mark.parametrize(
    ("line", "says"),
    [
        ("changes 1h", "Nothing changed since"),
        ("changes nope", "There is no app `nope` in dev/shop."),
        ("changes myapp cart", "I did not understand `cart`."),
        ("changes 1h 2h", "I did not understand `2h`."),
    ],
)
async def test_empty_result_is_explained(bot, line: str, says: str) -> None:
    assert says in (await bot.says(line)).text


async def test_a_namespace_is_named_like_an_app(bot) -> None:
    answer = await bot.says("changes data 90d")

    assert answer.reply.place == "dev/data"
    assert "statefulset/db" in answer.text


async def test_alerts_and_digests_of_channels_are_no_changes(bot) -> None:
    await bot.says("alerts here")
    await bot.says("digest daily 9:00")

    assert "Nothing changed since" in (await bot.says("changes 1h")).text


@pytest.mark.parametrize(
    ("deleted", "shown"),
    [
        ("svc/myapp", "service/myapp"),
        ("hpa/myapp", "horizontalpodautoscaler/myapp"),
        ("deploy/myapp", "deployment/myapp"),
    ],
)
async def test_deletions_count_to_their_app_and_to_no_other(bot, deleted: str, shown: str) -> None:
    await bot.says(f"delete {deleted}")
    await bot.says(f"confirm {bot.button('Cancel').line.split()[-1]}")

    assert f"{shown}  @alice" in (await bot.says("changes myapp 1h")).text
    assert "Nothing changed of cart" in (await bot.says("changes cart 1h")).text
