"""A value is stored as it is typed, or the line is refused; and `config get` shows what is stored."""

import pytest
from rigs.clusters.config_maps import create_config_map, read_data

from bot.core.config.files.editor import find_property

FLUENT_BIT = "[OUTPUT]\n    Name         es\n    Host         ${SEARCH_HOST}\n    Retry_Limit  5\n"


@pytest.mark.parametrize(
    ("text", "name"),
    [
        (FLUENT_BIT, "OUTPUT.Retry_Limit"),
        (f"# shipper\n@INCLUDE ${{DIR}}/in.conf\n{FLUENT_BIT}", "OUTPUT.Retry_Limit"),
        ("[PARSER]\n    Regex ^(?<year>\\d{4})$\n    Limit 5\n", "PARSER.Limit"),
        ("bind ${HOST}\ndir {{ .Values.dir }}\ndatabases 5\n", "databases"),
    ],
)
async def test_a_placeholder_hides_no_property(bot, world, text, name):
    create_config_map(world, "shipper", {"output.conf": text})

    answer = await bot.says(f"config get shipper {name}")
    await bot.says(f"config set shipper {name}=7")

    assert f"`{name}` is `5`" in answer.text
    assert read_data(world, "shipper") == {"output.conf": text.replace("5", "7")}


@pytest.mark.parametrize(
    ("before", "value", "after"),
    [
        ("!!int 80", "9090", "!!int 9090"),
        ('!!int "80"', "9090", "!!int 9090"),
        ("!!float 1", "2.50", "!!float 2.50"),
        ("!!bool true", "false", "!!bool false"),
        ("!!str 80", "true", '!!str "true"'),
        ("!!str ${PORT}", "80", '!!str "80"'),
        ("!!str", "x", "!!str x"),
        ("!<tag:yaml.org,2002:int> 80", "81", "!<tag:yaml.org,2002:int> 81"),
    ],
)
async def test_a_value_that_fits_its_yaml_tag_is_written(bot, world, before, value, after):
    create_config_map(world, "tagged", {"app.yaml": f"port: {before}\nmode: a\n"})

    await bot.says(f"config set tagged port={value}")

    assert read_data(world, "tagged") == {"app.yaml": f"port: {after}\nmode: a\n"}


@pytest.mark.parametrize(
    ("file", "text", "pairs", "says"),
    [
        ("a.yaml", "port: !!int 80\n", "port=http", "It has the tag `!!int`, and this value does not fit it."),
        ("a.yaml", "port: !!int 80\n", "port=1.5", "does not fit"),
        ("a.yaml", "port: !!bool true\n", "port=maybe", "does not fit"),
        ("a.yaml", "port: !!null ~\n", "port=80", "does not fit"),
        ("a.yaml", "port: !!binary aGk=\n", "port=hello", "would not read the value as it is typed"),
        ("a.yaml", "port: !include port.yaml\n", "port=80", "It has the tag `!include`"),
        ("a.yaml", "day: 2024-01-31\n", "day=2024-13-01", "not a valid date"),
        ("a.ini", '[a]\nb = "x"\n', "'a.b=say \"hi\" now'", "would end the quotes"),
        ("a.json", '{"debug": true}\n', "debug=no", "Did you mean `false`?"),
        ("a.properties", "a=1\n", "a=2 a.properties:a=3", "two different values"),
    ],
)
async def test_a_value_that_would_not_read_back_as_typed_changes_nothing(bot, world, file, text, pairs, says):
    create_config_map(world, "texts", {file: text})

    answer = await bot.says(f"config set texts {pairs}")

    assert says in answer.text
    assert read_data(world, "texts") == {file: text}


async def test_a_word_for_a_boolean_is_written_by_its_button(bot, world):
    create_config_map(world, "texts", {"a.json": '{"debug": true}\n'})

    await bot.says("config set texts debug=off")
    await bot.clicks("Set it to false")

    assert read_data(world, "texts") == {"a.json": '{"debug": false}\n'}


@pytest.mark.parametrize("line", ["config get windows", "show cm/windows"])
async def test_crlf_file_is_marked_as_cut_only_if_it_is(bot, world, line):
    create_config_map(world, "windows", {"short.properties": "a=1\r\nb=2\r\n", "long.properties": "a=1\r\n" * 30})

    answer = await bot.says(line)

    cuts = {part.title: part.cut for part in answer.reply.parts if hasattr(part, "cut")}
    assert cuts == {"short.properties": "", "long.properties": "The first 98 B of 150 B."}


async def test_files_that_config_get_has_no_room_for_are_named(bot, world):
    create_config_map(world, "many", {f"{letter}.txt": "x" * 900 + "\n" for letter in "abcdefghi"})

    assert "Not shown, for lack of room: `i.txt`." in (await bot.says("config get many")).text


@pytest.mark.parametrize("value", ["Thanks.", "why?!", ' a "b" ', "$HOME #1", "C:\\new\\", '["a","b"]', "`x`", "a: b"])
async def test_a_value_is_stored_as_typed_in_a_key_and_in_each_format(bot, world, value):
    files = {
        "a.yaml": "y1: x\n",
        "a.json": '{"j": "x"}',
        "a.toml": 't = "x"\n',
        "a.env": "E=x\n",
        "a.properties": "p=x\n",
    }
    create_config_map(world, "texts", {"KEY": "x", **files})
    names = ("y1", "j", "t", "E", "p")

    await bot.says("config set texts " + " ".join(f"{name}='{value}'" for name in ("KEY", *names)))

    stored = read_data(world, "texts")
    read_back = [find_property(file, stored[file], name).value for file, name in zip(files, names, strict=True)]
    assert [stored["KEY"], *read_back] == [value] * 6
