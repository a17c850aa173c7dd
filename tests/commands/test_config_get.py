"""`config get`: the ConfigMaps of an app, one file, one setting, and no secret."""

import pytest
from rigs.clusters.config_maps import create_config_map


async def test_an_app_has_the_config_maps_that_it_reads(bot) -> None:
    answer = await bot.says("config get myapp")

    assert "feature.beta-api=false" in answer.text
    assert "Read by: deploy/myapp (environment variables and files)" in answer.text


@pytest.mark.parametrize(
    ("line", "says"),
    [
        (
            "config get myapp feature.beta-api",
            "`feature.beta-api` is `false` in feature-flags.properties of myapp-config.",
        ),
        ("config get myapp-config server.port", "`server.port` is `8080` in application.properties of myapp-config."),
        ("config get cm/myapp-config server.port", "`server.port` is `8080`"),
        ("config myapp nginx.conf", "worker_processes auto;"),
        ("config get myapp feature.beta-ap", "Did you mean `feature.beta-api`?"),
        ("config get myapp-confg", "There is no app or ConfigMap `myapp-confg` in dev/shop. "),
        ("config get mailer", "mailer reads no ConfigMap."),
    ],
)
async def test_one_setting_is_found_wherever_it_is(bot, line: str, says: str) -> None:
    assert says in " ".join((await bot.says(line)).text.split("\n"))


async def test_unused_config_map_is_found_by_name(demo) -> None:
    bot, world = demo
    create_config_map(world, "flags", {"MODE": "quiet"})

    assert "`MODE` is `quiet` in flags." in (await bot.says("config get flags MODE")).text


async def test_secret_like_values_are_hidden(demo) -> None:
    bot, world = demo
    texts = {
        "DB_PASSWORD": "hunter2-key",  # pragma: allowlist secret
        "app.properties": "mode=on\ndb.password=hunter2-file\n",
    }
    create_config_map(world, "old", {**texts, "app.yaml": "credentials:\n  db: hunter2-yaml\n"})

    lines = ("", " DB_PASSWORD", " app.properties", " db.password", " app.yaml", " credentials.db")
    reply_texts = [(await bot.says(f"config get old{name}")).text for name in lines]

    assert "db.password=***" in reply_texts[2]
    assert "hunter2" not in "".join(reply_texts)
