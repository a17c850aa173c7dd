"""After any edit another program reads the value as it was typed, or the edit was refused."""

import configparser
import json
import os
import tomllib

import pytest
import yaml
from hypothesis import example, given, settings
from hypothesis import strategies as st

from bot.core.config.files.editor import check_file, set_property
from bot.core.errors import Refused

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
AMBIGUOUS_VALUES = [
    "true",
    "no",
    "~",
    "null",
    "7",
    "007",
    "1.10",
    "1e3",
    "0x_",
    "1:30",
    "2024-13-01",
    "=",
    "<<",
    "---",
    "${A}",
]
VALUES = st.text("ab1 .,:;=#!?'\"`\\/$&*@%-_|>{}[]()~ü", max_size=10) | st.sampled_from(AMBIGUOUS_VALUES)


def read_yaml(text):
    yaml.safe_load(text)
    return yaml.load(text, Loader=yaml.BaseLoader)["a"]  # noqa: S506 - it builds only text


def read_json(text):
    value = json.loads(text, parse_float=str, parse_int=str)["a"]
    return value if isinstance(value, str) else json.dumps(value)


def read_toml(text):
    value = tomllib.loads(text, parse_float=str)["a"]
    return value if isinstance(value, str) else json.dumps(value)


def read_ini(text):
    parser = configparser.RawConfigParser()
    parser.read_string(text)
    return parser["s"]["a"]


YAML_VALUES = ["x", "'x'", '"x"', "1", "", "|\n  x", "2024-01-01", "!!str x", "!!int 1", "!!float 1", "!!str", "&n"]
FILES = [
    *(("a.yaml", "a", f"a: {value}\nz: 1\n", read_yaml) for value in YAML_VALUES),
    *(("a.yaml", "a", text, read_yaml) for text in ("{a: x, z: 1}\n", "z: 1\n", "{z: 1}")),
    *(("a.json", "a", text, read_json) for text in ('{"a": "x"}', '{"a": 1}', "{}")),
    *(("a.toml", "a", text, read_toml) for text in ("a = 'x'\n", 'a = "x"\n', "z = 1\n")),
    *(("a.ini", "s.a", text, read_ini) for text in ("[s]\na = x\n", "[s]\nz = 1\n")),
]


@pytest.mark.parametrize(("name", "key", "text", "read"), FILES, ids=[f"{name} {text!r}" for name, _, text, _ in FILES])
def test_an_edited_file_parses_and_gives_back_what_was_typed(name, key, text, read):
    written_values = []

    @settings(max_examples=3_000 if SOAK else 60, derandomize=not SOAK, deadline=None)
    @given(VALUES)
    @example("8")
    def check_value(value):
        try:
            edited = set_property(name, text, key, value).text
        except Refused:
            return
        written_values.append(value)
        assert read(edited) == value

    check_value()

    assert "8" in written_values


def test_a_yaml_value_that_does_not_fit_its_tag_is_a_problem_of_the_file():
    problems = check_file("a.yaml", "a: !!int 1\nb: !!int x\nc: !!int ${PORT}\nd: !custom x\n")

    assert [(problem.line, problem.message) for problem in problems] == [
        (2, "This value does not fit its tag `!!int`.")
    ]
