"""Formats with keys inside keys: YAML, JSON and TOML, as people keep them."""

import pytest

from bot.core.config.files.editor import PropertyEdit, find_property, set_property, unset_property
from bot.core.config.files.entries import ValueKind
from bot.core.config.files.parsed_file import AmbiguousDocument
from bot.core.errors import NotFound, Refused

YAML = """\
# Shop
server:
    port:   8080   # public
    ssl: {enabled: true, key: 'x'}
logging.level.root: info
hosts:
- name: a
  port: 1
- b
motd: |
    Hello

    you
empty:
"""


@pytest.mark.parametrize(
    ("key", "value", "before", "after"),
    [
        ("server.port", "8081", "8080", "8081"),
        ("server.ssl.enabled", "off", "true", "false"),
        ("server.ssl.key", "it's", "'x'", "'it''s'"),
        ("server.ssl.new", "a, b", "'x'}", "'x', new: \"a, b\"}"),
        ("logging.level.root", "true", "info", '"true"'),
        ("logging.level.root", "a: #b", "info", '"a: #b"'),
        ("hosts[0].port", "2", "port: 1", "port: 2"),
        ("motd", "Bye", "|\n    Hello\n\n    you", "Bye"),
        ("empty", "1.10", "empty:", 'empty: "1.10"'),
        ("empty.a.b", "7", "empty:\n", "empty:\n    a:\n        b: 7\n"),
        ("server.host", "NO", "'x'}\n", "'x'}\n    host: \"NO\"\n"),
        ("logging.level.web", "debug", "empty:\n", "empty:\nlogging.level.web: debug\n"),
    ],
)
def test_a_yaml_value_changes_in_its_place(key: str, value: str, before: str, after: str) -> None:
    assert set_property("app.yaml", YAML, key, value).text == YAML.replace(before, after, 1)


@pytest.mark.parametrize(
    ("key", "before", "after"),
    [
        ("server.port", "    port:   8080   # public\n", ""),
        ("server.ssl.enabled", "enabled: true, ", ""),
        ("server.ssl.key", ", key: 'x'", ""),
        ("hosts[0].name", "name: a\n  ", ""),
        ("motd", "motd: |\n    Hello\n\n    you\n", ""),
    ],
)
def test_a_yaml_value_goes_with_its_lines(key: str, before: str, after: str) -> None:
    assert unset_property("app.yaml", YAML, key).text == YAML.replace(before, after, 1)


def test_emptied_mappings_are_removed_unless_they_contain_a_comment() -> None:
    assert unset_property("a.yaml", "x: 1\na:\n  b:\n    c: 1\n", "a.b.c").text == "x: 1\n"
    assert unset_property("a.yaml", "a:\n  # why\n  b: 1\n", "a.b").text == "a:\n  # why\n  {}\n"


@pytest.mark.parametrize(
    ("key", "message"),
    [
        ("server", "is not a single value"),
        ("hosts[1]", "would get other numbers"),
        ("hosts[2]", "cannot be added to a list"),
        ("server.port.x", "`server.port` has a value of its own"),
    ],
)
def test_property_with_more_than_one_value_is_refused(key: str, message: str) -> None:
    with pytest.raises(Refused, match=message):
        unset_property("app.yaml", YAML, key) if key == "hosts[1]" else set_property("app.yaml", YAML, key, "1")


SPRING = """\
server: {port: 1}
---
spring:
  config.activate.on-profile: prod
server:
  port: 2
only: here
"""


def test_a_property_of_several_documents_is_asked_for() -> None:
    with pytest.raises(AmbiguousDocument, match=r"`server.port` is in 2 documents") as question:
        set_property("app.yml", SPRING, "server.port", "3")

    assert [(each.number, each.line, each.profile) for each in question.value.documents] == [(1, 1, ""), (2, 3, "prod")]
    assert set_property("app.yml", SPRING, "server.port", "3", "prod").text == SPRING.replace("port: 2", "port: 3")
    assert set_property("app.yml", SPRING, "only", "3").text == SPRING.replace("here", '"3"')


def test_a_new_property_needs_its_document() -> None:
    with pytest.raises(AmbiguousDocument, match="`new` is new"):
        set_property("app.yml", SPRING, "new", "1")
    with pytest.raises(NotFound, match="has no document `dev`"):
        set_property("app.yml", SPRING, "new", "1", "dev")


ALIASES = "base: &base\n  pool: 5\n  wait: &wait 3\nprod:\n  <<: *base\n  limit: *wait\n"


def test_aliased_value_is_not_changed_but_other_values_are() -> None:
    with pytest.raises(Refused, match=r"`\*base` on line 5 repeats `base`, and would change too"):
        set_property("app.yaml", ALIASES, "base.pool", "6")
    with pytest.raises(Refused, match="may come from the alias on line 5"):
        find_property("app.yaml", ALIASES, "prod.pool")

    assert set_property("app.yaml", ALIASES, "prod.limit", "4").text == ALIASES.replace("*wait", "4")
    assert set_property("app.yaml", ALIASES, "prod.pool", "6").text == ALIASES + "  pool: 6\n"


def test_an_empty_yaml_file_can_begin() -> None:
    assert set_property("app.yaml", "", "a.b", "1").text == "a:\n  b: 1\n"
    assert set_property("app.yaml", "# only this", "a", "x").text == "# only this\na: x"


JSON = """\
{
\t"server": {"port": 8080, "name": "shop"},
\t// .NET allows this
\t"debug": true
}
"""


@pytest.mark.parametrize(
    ("key", "value", "before", "after"),
    [
        ("server.port", "8081", "8080", "8081"),
        ("server.name", "5", '"shop"', '"5"'),
        ("debug", "no", "true", "false"),
        ("server.port", "http", "8080", '"http"'),
        ("server.tls", "true", '"shop"}', '"shop", "tls": true}'),
        ("new.key", "Grüße", "true\n", 'true,\n\t"new": {"key": "Grüße"}\n'),
    ],
)
def test_a_json_value_keeps_its_type(key: str, value: str, before: str, after: str) -> None:
    assert set_property("appsettings.json", JSON, key, value).text == JSON.replace(before, after, 1)


TOML = """\
# Shop

# where it listens
[server]
port = 8_080  # public
started = 2024-01-01
tls = {on = true}
[[host]]
name = 'a'
[[host]]
name = 'b'
"""


@pytest.mark.parametrize(
    ("key", "value", "before", "after"),
    [
        ("server.port", "8081", "8_080", "8081"),
        ("server.started", "2025-02-02", "2024-01-01", "2025-02-02"),
        ("server.tls.on", "false", "true", "false"),
        ("host[1].name", "true", "'b'", "'true'"),
        ("server.pool.size", "5", "{on = true}\n", "{on = true}\npool.size = 5\n"),
        ("title", "Shop", "# where", 'title = "Shop"\n# where'),
    ],
)
def test_a_toml_value_keeps_its_type(key: str, value: str, before: str, after: str) -> None:
    assert set_property("app.toml", TOML, key, value).text == TOML.replace(before, after, 1)


@pytest.mark.parametrize(
    ("typed", "kind"),
    [
        ("8080", ValueKind.NUMBER),
        ("true", ValueKind.BOOLEAN),
        ("1.10", ValueKind.TEXT),
        ("007", ValueKind.TEXT),
        ("no", ValueKind.TEXT),
    ],
)
@pytest.mark.parametrize("line", ["", "new:\n", "new: ${PORT}\n"])
def test_a_value_without_a_former_type_is_what_it_must_be(line: str, typed: str, kind: ValueKind) -> None:
    edit: PropertyEdit = set_property("app.yaml", f"a: 1\n{line}", "new", typed)

    assert edit.after
    assert (edit.after.value, edit.after.kind) == (typed, kind)
