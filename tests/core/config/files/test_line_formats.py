"""Formats with one property a line: properties, environment and INI files, as people keep them."""

import pytest

from bot.core.config.files.editor import find_property, set_property, unset_property
from bot.core.errors import NotFound, Refused

JAVA = """\
! Shop
server.port = 8080
feature.beta\\ api:off
jdbc url\\
    next
hosts=a,\\
      b
flag
"""


@pytest.mark.parametrize(
    ("key", "value", "before", "after"),
    [
        ("server.port", "8081", "server.port = 8080\n", "server.port = 8081\n"),
        ("feature.beta api", "on", "api:off\n", "api:on\n"),
        ("hosts", "c", "hosts=a,\\\n      b\n", "hosts=c\n"),
        ("flag", "x", "flag\n", "flag=x\n"),
        ("server.port", " 1\\2", "8080\n", "\\ 1\\\\2\n"),
        ("server.host", "a=b:c", "8080\n", "8080\nserver.host = a=b:c\n"),
        ("greeting", "Grüße 😀", "flag\n", "flag\ngreeting=Gr\\u00fc\\u00dfe \\ud83d\\ude00\n"),
    ],
)
def test_java_properties_keep_their_separators_and_escapes(key: str, value: str, before: str, after: str) -> None:
    edit = set_property("app.properties", JAVA, key, value)

    assert edit.text == JAVA.replace(before, after)
    assert edit.after
    assert edit.after.value == value


def test_a_space_between_key_and_value_is_a_separator() -> None:
    jdbc_property = find_property("app.properties", JAVA, "jdbc")

    assert jdbc_property
    assert jdbc_property.value == "urlnext"


def test_a_file_with_letters_beyond_ascii_gets_more_of_them() -> None:
    assert set_property("app.properties", "a=ä\nb=1", "b", "ö").text == "a=ä\nb=ö"


def test_last_duplicate_key_counts_and_the_others_are_named() -> None:
    text = "a=1\nb=2\na=3\n"

    edit = set_property("app.properties", text, "a", "4")

    assert edit.text == "a=1\nb=2\na=4\n"
    assert edit.before
    assert edit.before.ignored == (1,)
    assert unset_property("app.properties", text, "a").text == "b=2\n"


def test_spring_profiles_of_a_properties_file_are_distinguished() -> None:
    text = "port=1\n#---\nspring.config.activate.on-profile=prod\nport=2\n"

    assert set_property("app.properties", text, "port", "3", "prod").text == text.replace("port=2", "port=3")
    assert set_property("app.properties", text, "port", "3", "1").text == text.replace("port=1", "port=3")


SHELL = """\
# Shop
export NAME='shop'
URL=http://${HOST}:80/  # public
LITERAL=two words
EMPTY=
"""


@pytest.mark.parametrize(
    ("key", "value", "before", "after"),
    [
        ("NAME", "it's", "'shop'", '"it\'s"'),
        ("URL", "http://${HOST}:81/", ":80/", ":81/"),
        ("URL", "a b", "http://${HOST}:80/", "'a b'"),
        ("LITERAL", "three more words", "two words", "three more words"),
        ("EMPTY", "pa$$", "EMPTY=", "EMPTY='pa$$'"),
        ("NEW", "1", "EMPTY=\n", "EMPTY=\nNEW=1\n"),
    ],
)
def test_environment_files_are_quoted_as_a_shell_needs_it(key: str, value: str, before: str, after: str) -> None:
    assert set_property(".env", SHELL, key, value).text == SHELL.replace(before, after)


def test_a_dotted_name_is_no_variable() -> None:
    with pytest.raises(Refused, match="This is not a valid variable name") as refusal:
        set_property(".env.prod", SHELL, "a b", "1")

    assert refusal.value.hint == "Use letters, digits and `_`."


INI = """\
; Database
[mysqld]
port = 3306  ; the usual one
name="shop"
skip-name-resolve
paths =
    /a
    /b

[client]
\thost = db
"""


@pytest.mark.parametrize(
    ("key", "value", "before", "after"),
    [
        ("mysqld.port", "3307", "3306", "3307"),
        ("[mysqld]port", "3307", "3306", "3307"),
        ("mysqld.name", "a ; b", '"shop"', '"a ; b"'),
        ("mysqld.paths", "/c", "paths =\n    /a\n    /b\n", "paths =/c\n"),
        ("client.user", "web", "\thost = db\n", "\thost = db\n\tuser = web\n"),
        ("[new]key", "1", "\thost = db\n", "\thost = db\n\n[new]\nkey = 1\n"),
    ],
)
def test_ini_keys_are_found_by_their_section(key: str, value: str, before: str, after: str) -> None:
    assert set_property("my.cnf", INI, key, value).text == INI.replace(before, after)


def test_a_new_ini_key_needs_its_section() -> None:
    with pytest.raises(Refused) as refusal:
        set_property("my.cnf", INI, "timeout", "5")

    assert refusal.value.hint == "Name it, such as `[mysqld]timeout`."


def test_an_ini_key_that_is_there_twice_is_refused_with_its_lines() -> None:
    with pytest.raises(Refused, match="lines 1 and 3"):
        set_property("php.ini", "extension=a\nx=1\nextension=b\n", "extension", "c")


def test_redis_and_fluent_bit_have_spaces_between_keys_and_values() -> None:
    redis = "maxmemory 100mb\nbind 127.0.0.1 ::1\nrequirepass a=b\n"
    fluent = "[SERVICE]\n    Flush 1\n"

    assert set_property("redis.conf", redis, "bind", "10.0.0.1").text == redis.replace("127.0.0.1 ::1", "10.0.0.1")
    assert set_property("fluent-bit.conf", fluent, "SERVICE.Grace", "5").text == fluent + "    Grace 5\n"


def test_a_property_that_is_not_there_cannot_be_removed() -> None:
    assert find_property("app.properties", JAVA, "server.host") is None
    with pytest.raises(NotFound, match=r"app.properties has no property `server.host`"):
        unset_property("app.properties", JAVA, "server.host")
