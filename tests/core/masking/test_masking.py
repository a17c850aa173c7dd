"""What looks like a secret is hidden, and what only speaks of one is not."""

import time

import pytest
from hypothesis import given
from hypothesis import strategies as st

from bot.core.json_values import Json
from bot.core.masking import collect_secrets, has_secrets, is_secret_name, redact, redact_json, remove_secrets
from bot.core.objects.diff import diff_objects

PRIVATE = "PRIVATE KEY-----"


@pytest.mark.parametrize(
    "name",
    ["password", "DB_PASSWORD", "dbPassword", "jwt.secret", "JWT_SECRET", "apiKey", "API_KEY", "access-key", "token"],
)
def test_secret_name_is_recognised(name: str) -> None:
    assert is_secret_name(name)


@pytest.mark.parametrize(
    "name",
    ["secretName", "secretRef", "tokenPath", "password_file", "max_tokens", "tokenizer", "keyboard", "monkey", ""],
)
def test_name_that_only_mentions_a_secret_is_not_secret(name: str) -> None:
    assert not is_secret_name(name)


@pytest.mark.parametrize(
    ("line", "shown"),
    [
        ("db.password = hunter2", "db.password = ***"),
        ('  "apiKey": "hunter2",', '  "apiKey": ***'),  # pragma: allowlist secret
        ("export TOKEN=hunter2", "export TOKEN=***"),
        ("jdbc:postgresql://u:hunter2@db:5432/x", "jdbc:postgresql://u:***@db:5432/x"),  # pragma: allowlist secret
        ("feature.new-ui=true", "feature.new-ui=true"),
        ("see https://example.com:8080/path", "see https://example.com:8080/path"),
        (f"-----BEGIN RSA {PRIVATE}\nhunter2\n-----END RSA {PRIVATE}\nnext", "***\nnext"),
        (f"-----BEGIN {PRIVATE}\nhunter2", "***"),
    ],
)
def test_text_keeps_all_but_the_secret(line: str, shown: str) -> None:
    assert redact(line) == shown


def test_masking_takes_linear_time() -> None:
    started = time.perf_counter()
    for text in ("a" * 500_000, "a." * 250_000, "://" * 150_000, "x://y:" * 80_000, "password=" * 50_000):
        redact(text)

    assert time.perf_counter() - started < 2


@given(
    st.recursive(
        st.none() | st.booleans() | st.integers() | st.text(),
        lambda inner: st.lists(inner) | st.dictionaries(st.text(), inner),
    )
)
def test_hiding_twice_changes_nothing_more(value: object) -> None:
    once = redact_json(value)

    assert redact_json(once) == once


@pytest.mark.parametrize(
    ("said", "shown"),
    [
        ("env DB_PASSWORD=hunter2 is not allowed", "env DB_PASSWORD=*** is not allowed"),
        ('bad: {"apiKey":"hunter2","color":"blue"}', 'bad: {"apiKey":***,"color":"blue"}'),  # pragma: allowlist secret
        ('{"name":"DB_PASSWORD","value":"hunter2"} is odd', '{"name":"DB_PASSWORD","value":***} is odd'),
        ("EnvVar{Name:DB_PASSWORD,Value:hunter2,}", "EnvVar{Name:DB_PASSWORD,Value:***"),
        ("kubectl set env deploy/x TOKEN='hunter 2' --record", "kubectl set env deploy/x TOKEN=*** --record"),
        ('exec ["run","--db-password","hunter2"]', 'exec ["run","--db-password",***]'),
        ("authorization: Bearer abcdefghij0123456789", "authorization: Bearer ***"),
        # What only speaks of secrets is left as it is: these say why a pod does not start.
        ('secret "db-password" not found', 'secret "db-password" not found'),
        ("couldn't find key password in Secret shop/db", "couldn't find key password in Secret shop/db"),
        (
            "failed to fetch anonymous token: unexpected status: 401",
            "failed to fetch anonymous token: unexpected status: 401",
        ),
        ("the flag --token-file=/run/x is fine", "the flag --token-file=/run/x is fine"),
    ],
)
def test_a_sentence_keeps_all_but_the_secret(said: str, shown: str) -> None:
    assert redact(said) == shown


def test_the_values_of_an_object_are_known() -> None:
    collected_secrets = collect_secrets(
        {
            "env": [{"name": "DB_PASSWORD", "value": "hunter2-x"}, {"name": "COLOR", "value": "turquoise-1"}],
            "args": ["--api-token", "s3cr3t-0", "--verbose"],
            "url": "postgres://bob:pa55-word@db/x",  # pragma: allowlist secret
        },
        {"kind": "Secret", "data": {"pin": "NDcxMS00NzEx"}, "stringData": {"puk": "0815-0815"}},
    )

    assert collected_secrets == {"hunter2-x", "s3cr3t-0", "pa55-word", "4711-4711", "0815-0815"}


def test_a_plain_word_as_a_password_does_not_take_the_word_out_of_every_sentence() -> None:
    known = collect_secrets({"env": [{"name": "PGPASSWORD", "value": "postgres"}, {"name": "TOKEN", "value": "x1"}]})

    assert remove_secrets("Pulling image postgres:16, x1 of 3", known) == "Pulling image postgres:16, x1 of 3"


@pytest.mark.parametrize(
    ("said", "shown"),
    [
        ("value hunter2-Ünd-more! is odd", "value *** is odd"),
        ("value HUNTER2-ünd-MORE! is odd", "value *** is odd"),
        ('"hunter2-\\u00dcnd-more!"', '"***"'),
        ("hunter2-%C3%9Cnd-more%21", "***"),
        ("aHVudGVyMi3DnG5kLW1vcmUh", "***"),
        ("hunter2-\n  Ünd-more!", "***"),
        ("cut off: hunter2-Ün…", "cut off: ***…"),
        ("nothing of it", "nothing of it"),
    ],
)
def test_a_known_value_is_found_in_every_form(said: str, shown: str) -> None:
    assert remove_secrets(said, {"hunter2-Ünd-more!"}) == shown


@given(st.text(max_size=60), st.text(min_size=8, max_size=40), st.text(max_size=60))
def test_without_leaves_no_value_and_loses_nothing_around_it(before: str, secret: str, after: str) -> None:
    known = collect_secrets({"password": secret})
    masked = remove_secrets(f"{before}{secret}{after}", known)

    if known:
        assert secret.strip() not in masked
    assert remove_secrets("", known) == ""
    assert remove_secrets(masked, frozenset()) == masked


def test_a_long_text_costs_no_more_than_its_length() -> None:
    began = time.perf_counter()

    remove_secrets("a=b " * 50_000, {"x" * 4_000, "hunter2-hunter2"})
    redact("DB_PASSWORD=" * 20_000)
    redact("\\" * 50_000 + "'" * 50_000 + "=" * 1000)

    assert time.perf_counter() - began < 5


def make_pod_with_variable(name: str, value: str) -> Json:
    return {"spec": {"containers": [{"name": "web", "image": "web:v1", "env": [{"name": name, "value": value}]}]}}


def test_secret_variable_change_is_shown_without_its_values() -> None:
    (change,) = diff_objects(
        make_pod_with_variable("DB_PASSWORD", "hunter2"), make_pod_with_variable("DB_PASSWORD", "hunter3")
    )

    assert change.path == "spec.containers[name=web].env[name=DB_PASSWORD].value"
    assert (change.before, change.after) == ("*** (before)", "*** (after)")


def test_other_variable_change_is_shown_in_full() -> None:
    (change,) = diff_objects(make_pod_with_variable("COLOR", "blue"), make_pod_with_variable("COLOR", "red"))

    assert (change.before, change.after) == ("blue", "red")


def test_added_or_removed_secret_variable_is_shown_without_its_value() -> None:
    pod = make_pod_with_variable("COLOR", "blue")
    (new,) = diff_objects(pod, {**pod, "password": "hunter2"})  # pragma: allowlist secret
    (gone,) = diff_objects({"data": {"db.password": "hunter2"}}, {"data": {}})

    assert (new.before, new.after) == (None, "***")
    assert (gone.before, gone.after) == ("***", None)


def test_a_whole_container_that_is_new_hides_what_is_in_it() -> None:
    (change,) = diff_objects({}, make_pod_with_variable("DB_PASSWORD", "hunter2"))

    assert "hunter2" not in str(change)
    assert "DB_PASSWORD" in str(change)


def test_a_body_discloses_what_would_be_hidden_in_it() -> None:
    assert has_secrets(make_pod_with_variable("DB_PASSWORD", "hunter2"))
    assert not has_secrets(make_pod_with_variable("COLOR", "blue"))
    assert not has_secrets({"args": ("--color", "blue")})
