"""`config diff`: the lines that changed, and how two places differ."""

from rigs.clusters.config_maps import create_config_map


async def test_the_last_changes_show_only_the_lines_that_they_replaced(bot) -> None:
    await bot.says("config set myapp server.port=9090 --no-restart")
    await bot.says("config set myapp feature.beta-api=true --no-restart", by="bob")

    reply_text = (await bot.says("config diff myapp")).text

    assert reply_text.index("@bob") < reply_text.index("@alice")
    assert "server.port=9090" in reply_text
    assert "logging.level.root" not in reply_text


async def test_two_places_are_compared_setting_by_setting_without_secrets(demo) -> None:
    bot, world = demo
    for cluster, mode in (("dev", "loud"), ("prod", "quiet")):
        texts = {"app.yaml": f"mode: {mode}\ncolor: blue\n", "DB_PASSWORD": f"hunter2-{mode}"}
        create_config_map(world, "modes", texts, cluster=cluster)

    reply_text = (await bot.says("config diff modes --with prod")).text

    assert "mode  loud  quiet" in reply_text
    assert "DB_PASSWORD  *** (differs)  *** (differs)" in reply_text
    assert "color" not in reply_text
    assert "hunter2" not in reply_text
    assert "There is no cluster `nowhere`" in (await bot.says("config diff modes --with nowhere")).text


async def test_help_for_config_names_every_command_of_it(bot) -> None:
    reply_text = (await bot.says("help config")).text

    assert all(
        name in reply_text for name in ("config get", "config set", "config unset", "config undo", "config diff")
    )
