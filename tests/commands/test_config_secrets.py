"""A property that the view of its file hides is hidden by its path too, and cannot be set."""

import pytest
from rigs.clusters.config_maps import create_config_map, read_data

OLD, NEW = "Qz08xKw9pLm", "Rt84vBn2sDf"  # pragma: allowlist secret
FILE = f"""\
env:
  - name: API_TOKEN
    value: {OLD}
  - name: LOG_LEVEL
    value: debug
args:
  - --password
  - {OLD}
url: postgres://app:{OLD}@db/shop
"""


@pytest.mark.parametrize(
    ("name", "shown"),
    [("env[0].value", "`***`"), ("a.yaml:args[1]", "`***`"), ("env[1].value", "`debug`"), ("url", "***@db/shop`")],
)
async def test_a_property_is_shown_as_in_its_file(bot, world, name, shown):
    create_config_map(world, "hid", {"a.yaml": FILE})

    answer = await bot.says(f"config get hid {name}")

    assert shown in answer.text
    assert OLD not in answer.text


async def test_a_comparison_hides_what_the_file_hides(bot, world):
    create_config_map(world, "hid", {"a.yaml": FILE})
    create_config_map(world, "hid", {"a.yaml": FILE.replace(OLD, NEW)}, "prod")

    answer = await bot.says("config diff hid --with prod")

    assert "*** (differs)" in answer.text
    assert OLD not in answer.text
    assert NEW not in answer.text


@pytest.mark.parametrize(
    "line",
    [
        "set hid env[0].value=§",
        "set hid args[1]=§ --dry-run",
        "set hid env[1].value=§ env[1].name=DB_PASSWORD",
        "set hid envs[0].value=§",
        "set hid env[1].value=info env[0].value=§",
        "copy hid hid-2 a.yaml:env[0].value=§",
    ],
)
@pytest.mark.parametrize("files", [("a.yaml",), ("a.yaml", "b.yaml")])
async def test_a_value_that_its_file_would_hide_is_refused(bot, world, line, files):
    create_config_map(world, "hid", dict.fromkeys(files, FILE))

    answer = await bot.says(f"config {line.replace('§', NEW)}")

    assert "looks like a secret" in answer.text
    assert NEW not in answer.text + (await bot.says("audit")).text
    assert read_data(world, "hid") == dict.fromkeys(files, FILE)


@pytest.mark.parametrize("word", ["env[0].value=${API_TOKEN}", "env[1].value=info"])
async def test_a_reference_and_a_harmless_neighbour_can_be_set(bot, world, word):
    create_config_map(world, "hid", {"a.yaml": FILE})

    await bot.says(f"config set hid {word}")

    assert word.partition("=")[2] in read_data(world, "hid")["a.yaml"]
