"""What is wrong in a file is said with its line, in plain words, and with a cure."""

import json
import tomllib

import pytest
import yaml

from bot.core.config.files.editor import check_file, find_property, list_properties
from bot.core.errors import Refused

NGINX = """\
worker_processes auto;
events { worker_connections 1024; }
http {
    log_format main '$remote_addr "$request" '
                    '{"status": $status}';
    map $http_upgrade $connection { default upgrade; '' close; }
    server {
        listen ${PORT};  # it's a } comment
        location ~* "\\.(js|css){1}$" { return 200 'a;{'; }
        content_by_lua_block { local t = {a = "}"} -- }
            ngx.say("x") }
    }
}
"""


@pytest.mark.parametrize(
    ("name", "text", "said"),
    [
        ("a.yaml", "a:\n\tb: 1\n", "line 2: A tab indents this line. Use spaces."),
        ("a.yaml", "a: 1\nb\nc: 2\n", "line 2: This line has no colon. Write `key: value`."),
        ("a.yaml", "a: 'x\nb: 1\n", "line 1: A quote is not closed. Write it at the end of the value."),
        ("a.yaml", "a: [1, 2\nb: 1\n", "line 1: A bracket is not closed. Write `]` at its end."),
        ("a.yaml", "a: 1\n b: 2\n", "line 2: A colon is not expected here."),
        ("a.yaml", "a:\n  b: 1\n c: 2\n", "line 3: This line is not indented like the others."),
        ("a.yaml", "a: @x\n", "line 1: A value cannot begin with `@`. Put it in quotes."),
        ("a.yaml", "a: *x\n", "line 1: This alias repeats nothing"),
        ("a.yaml", "a: 1\nb: 2\na: 3\n", "line 3: `a` is on line 1 already. Remove one of the two."),
        ("a.yaml", "a:\xa01\nb: 2\n", "Replace the invisible character"),
        ("a.yaml", "```yaml\na: 1\n```\n", "line 1: A value cannot begin with ```. Remove the line with ```"),
        ("a.json", '{"a": 1 "b": 2}', "line 1: A comma is missing before this."),
        ("a.json", '{"a": [1, 2}', "line 1: This `[` is not closed."),
        ("a.json", '{\n"a": 1', "line 1: This `{` is not closed. Write `}` at its end."),
        ("a.json", '{"a": yes}', "line 1: A value is missing or has no quotes."),
        ("a.json", "{a: 1}", "line 1: A key must be in double quotes."),
        ("a.json", "{“a”: 1}", "Replace the curly quotes"),
        ("a.json", '{"a": 1,\n"a": 2}', "line 2: `a` is on line 1 already."),
        ("a.json", '{"a": 1,}', "line 1: No entry follows this comma."),
        ("a.json", "// x\n{}", "line 1: JSON has no comments."),
        ("a.json", "", "line 1: The file is empty. Write at least `{}`."),
        ("a.toml", "a = x\n", "line 1: A value is missing or has no quotes."),
        ("a.toml", "a = 1\n\na = 2\n", "line 3: This key has a value already."),
        ("a.toml", "[a]\n[a]\n", "line 2: The file has this table already."),
        ("a.properties", "a=1\nb=\\u12\n", r"line 2: `\u` is not followed by four hex digits."),
        ("a.ini", "[a]\nb=1\n[c\n", "line 3: The name of this section has no end. Write `]` after it."),
        ("a.ini", "[a]\nb = \xa01\n", "line 2: An invisible character is before this value."),
        (".env", "A=1\nB='x\n", "line 2: The quotes of `B` are wrong."),
        (".env", "A=1\nwhat is this\n", "line 2: This is neither `KEY=value` nor a comment."),
        ("nginx.conf", "server {\n  listen 80\n  server_name x;\n}\n", "line 2: `listen` does not end with `;`."),
        ("default.conf", "server {\n  listen 80;\n  root /x\n}\n", "line 3: `root` does not end with `;`."),
        ("nginx.conf", "http {\n  server {\n  }\n", "line 1: The block `http` is not closed."),
        ("nginx.conf", "http { }\n}\n", "line 2: This `}` closes nothing."),
    ],
)
def test_mistake_is_named_with_its_line_and_its_fix(name: str, text: str, said: str) -> None:
    problems = check_file(name, text)

    assert said in str(problems[0])
    assert problems[0].hint


@pytest.mark.parametrize(
    ("name", "text"),
    [
        ("nginx.conf", NGINX),
        ("app.yaml", "a: &x [1]\nb: *x\n---\na: 2\n"),
        ("app.properties", "a=1\na=2\n! x\n"),
        ("my.cnf", "[mysqld]\nskip-name-resolve\n"),
        (".env", "export A\nB=\n"),
        ("application.conf", 'akka {\n  loglevel = "INFO"\n}\n'),
        ("named.conf", 'options {\n  directory "/x";\n};\n'),
        ("haproxy.cfg", "global\n  maxconn 5\n"),
        ("httpd.conf", "<VirtualHost *:80>\n</VirtualHost>\n"),
        ("README", "{ [ ' anything"),
    ],
)
def test_files_that_programs_accept_have_no_problems(name: str, text: str) -> None:
    assert check_file(name, text) == ()


@pytest.mark.parametrize("name", ["nginx.conf", "application.conf", "README"])
def test_files_without_known_properties_are_refused(name: str) -> None:
    with pytest.raises(Refused, match="its format is not known"):
        find_property(name, "a { b = 1 }", "a.b")


def test_a_mistake_never_repeats_a_value() -> None:
    texts = {
        "a.yaml": "password: *hunter2\n",
        "a.json": '{"password": hunter2}',
        "a.toml": "password = hunter2\n",
        ".env": "PASSWORD='hunter2\n",
        "nginx.conf": "set $password\n hunter2;x\n",
    }

    for name, text in texts.items():
        assert check_file(name, text)
        assert "hunter2" not in str(check_file(name, text))


LAUGHS = "a: &a [x]\n" + "".join(
    f"{new}: &{new} [{', '.join([f'*{old}'] * 9)}]\n" for old, new in zip("abcdefghijk", "bcdefghijkl", strict=True)
)


def test_a_bomb_of_aliases_is_read_as_the_small_text_that_it_is() -> None:
    assert len(list_properties("a.yaml", LAUGHS)) == 1 + 11 * 9


@pytest.mark.parametrize(
    ("name", "text", "said"),
    [
        ("a.yaml", "[" * 100_000, "nested more than 50 deep"),
        ("a.json", "[" * 100_000, "nested more than 50 deep"),
        ("a.toml", "a = " + "[" * 100_000, "too many brackets"),
        ("a.toml", "a." * 100_000 + "a = 1", "more than 50 parts"),
        ("a.json", "[" + "1," * 60_000 + "1]", "more than 50,000 values"),
        ("a.properties", "a=1\n" * 60_000, "more than 50,000 values"),
        ("a.yaml", "a" * 1_100_000, "larger than a ConfigMap can be"),
    ],
)
def test_a_file_past_a_limit_is_refused_with_the_limit(name: str, text: str, said: str) -> None:
    with pytest.raises(Refused, match=said):
        list_properties(name, text)


def test_values_are_those_that_the_usual_parsers_read() -> None:
    text = '{"a": {"b": "\\ud83d\\ude00 \\n", "c": [1, "x"]}}'
    toml = 'a = """\nx\\\n   y"""\n"k k".b = \'c\'\n'
    block = "a: >-\n  x\n  y\nb: 'it''s'\nc: \"\\u00fc\"\n"

    assert [each.value for each in list_properties("a.json", text)] == [json.loads(text)["a"]["b"], "1", "x"]
    assert [each.value for each in list_properties("a.toml", toml)] == [tomllib.loads(toml)["a"], "c"]
    assert [each.value for each in list_properties("a.yaml", block)] == list(yaml.safe_load(block).values())
