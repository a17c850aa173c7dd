"""A file's text in a form: secrets have placeholders, and every line that is not edited keeps its bytes."""

import pytest

from bot.core.config.maps.form_text import apply_form_text, redact_for_form

SECRET = "hunter2hunter2"  # pragma: allowlist secret
FILES = {
    "a.properties": f"\ufeffport=8080\r\ndb.password={SECRET}\r\nurl=postgres://me:{SECRET}@db/x\r\n\r\n",
    "a.yaml": f"db:\n  password: {SECRET}\n  port: 1\n  apiToken: |\n    {SECRET}\n    {SECRET}\nx: 2",
    "key.yaml": f"pem: |\n  -----BEGIN {'PRIVATE'} KEY-----\n  {SECRET}\n  -----END PRIVATE KEY-----\nx: 2\n",
    "a.json": f'{{"password": "{SECRET}", "url": "http://a:{SECRET}@c",\n "token": "{SECRET}",\n "x": 1}}',
    "a.toml": f'[db]\npassword = "{SECRET}"\r\nport = 1\n',
    "a.ini": f"[db]\npassword = {SECRET}\rport = 1\r",
    "nginx.conf": f'events {{}}\nhttp {{ proxy_set_header Authorization "Bearer {SECRET}123"; }}\n',
    "notes": f"Übersicht\tü\nDB_PASSWORD={SECRET}\n***1 stays\n",
    "LEVEL": "info",
    "empty.properties": "\n\n",
    "nothing": "",
}


@pytest.mark.parametrize("name", FILES)
def test_an_unchanged_text_gives_back_the_same_bytes_without_showing_a_secret(name: str) -> None:
    form_text = redact_for_form(name, FILES[name])

    assert SECRET not in form_text
    assert apply_form_text(name, FILES[name], form_text) == FILES[name]


@pytest.mark.parametrize("name", FILES)
def test_an_added_line_changes_no_other(name: str) -> None:
    form_text = redact_for_form(name, FILES[name])

    with_line = apply_form_text(name, FILES[name], f"# new\n{form_text}")

    added, old = (text.removeprefix("\ufeff").split() for text in (with_line, FILES[name]))
    assert added == ["#", "new", *old]


def test_a_line_with_a_placeholder_may_move() -> None:
    text = f"a=1\npassword={SECRET}\nb=2\n"
    a, masked_line, b = redact_for_form("x.properties", text).split("\n")

    assert apply_form_text("x.properties", text, "\n".join([masked_line, b, a])) == f"password={SECRET}\nb=2\na=1\n"
