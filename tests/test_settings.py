"""Settings: what the environment may say, what is refused, and that .env.example tells all of it."""

import re
from pathlib import Path

import pytest
from pydantic import SecretStr

from bot.core.errors import UsageError
from bot.settings import PREFIX, LogLevel, Settings, read_settings

EXAMPLE = (Path(__file__).parents[1] / ".env.example").read_text()


@pytest.fixture(autouse=True)
def empty_environment(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    for field in Settings.model_fields:
        monkeypatch.delenv(PREFIX + field.upper(), raising=False)


def test_the_example_lists_every_setting_with_its_comment_and_default() -> None:
    documented_settings = re.findall(r"^# (.+)\n# (STEERSMAN_\w+)=(.*)$", EXAMPLE, re.MULTILINE)

    fields = Settings.model_fields
    assert documented_settings == [
        (field.description, PREFIX + name.upper(), format_default(field.default)) for name, field in fields.items()
    ]


def format_default(default: object) -> str:
    """A default as a person writes it."""
    if isinstance(default, SecretStr):
        return default.get_secret_value()
    return "" if default is None else str(default)


def test_example_changes_nothing_until_uncommented() -> None:
    assert not [line for line in EXAMPLE.splitlines() if line and not line.startswith("#")]


def test_the_example_uncommented_is_accepted_and_means_the_defaults() -> None:
    Path(".env").write_text(re.sub(r"^# STEERSMAN", "STEERSMAN", EXAMPLE, flags=re.MULTILINE))

    assert read_settings() == Settings.model_construct()


def test_the_environment_comes_before_the_file(monkeypatch: pytest.MonkeyPatch) -> None:
    Path(".env").write_text("STEERSMAN_COMMAND=/file\nSTEERSMAN_LOG_LEVEL=ERROR\nSOMEBODY_ELSES=1\n")
    monkeypatch.setenv("STEERSMAN_COMMAND", "/steer")

    settings = read_settings()

    assert settings.command == "/steer"
    assert settings.log_level is LogLevel.ERROR


def test_a_tilde_is_the_home_folder(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("STEERSMAN_KUBECONFIG", "~/clusters.yaml")

    assert read_settings().kubeconfig == Path.home() / "clusters.yaml"


@pytest.mark.parametrize(
    ("name", "hint"),
    [
        ("STEERSMAN_LOG_LEVL", "Did you mean STEERSMAN_LOG_LEVEL?"),
        ("steersman_kube_config", "Did you mean STEERSMAN_KUBECONFIG?"),
        ("STEERSMAN_XYZZY", "There are STEERSMAN_LOG_LEVEL"),
    ],
)
@pytest.mark.parametrize("place", ["environment", "file"])
def test_a_setting_that_does_not_exist_is_refused(
    name: str, hint: str, place: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    if place == "file":
        Path(".env").write_text(f"{name}=1\n")
    else:
        monkeypatch.setenv(name, "1")

    with pytest.raises(UsageError, match=f"There is no setting {name.upper()}") as refused:
        read_settings()

    assert refused.value.hint.startswith(hint)


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("LOG_LEVEL", "loud"),
        ("LOG_FORMAT", "xml"),
        ("REQUEST_TIMEOUT_SECONDS", "0"),
        ("REQUEST_TIMEOUT_SECONDS", "soon"),
        ("REQUEST_TIMEOUT_SECONDS", "nan"),
        ("COMMAND", "/two words"),
        ("FIELD_MANAGER", "x" * 129),
        ("FOLLOW_LIMIT_SECONDS", "0"),
        ("LEASE_SECONDS", "1"),
    ],
)
def test_a_value_that_does_not_fit_is_refused_by_name(name: str, value: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(PREFIX + name, value)

    with pytest.raises(UsageError, match=f"{PREFIX}{name} is '{re.escape(value)}'") as refused:
        read_settings()

    assert ".env.example" in refused.value.hint


def test_settings_cannot_be_changed_afterwards() -> None:
    settings = read_settings()

    with pytest.raises(ValueError, match="frozen"):
        settings.command = "/other"


def test_a_command_without_its_slash_and_an_address_without_its_last_are_accepted(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setenv("STEERSMAN_COMMAND", "steer")
    monkeypatch.setenv("STEERSMAN_SLACK_API_URL", "https://slack-gov.com/api")

    settings = read_settings()

    assert (settings.command, settings.slack_api_url) == ("/steer", "https://slack-gov.com/api/")


def test_kubernetes_service_variables_are_not_settings(monkeypatch: pytest.MonkeyPatch) -> None:
    for name, value in {
        "STEERSMAN_PORT": "tcp://10.0.0.7:8080",
        "STEERSMAN_SERVICE_HOST": "10.0.0.7",
        "STEERSMAN_SERVICE_PORT": "8080",
        "STEERSMAN_SERVICE_PORT_PROBES": "8080",
        "STEERSMAN_PORT_8080_TCP": "tcp://10.0.0.7:8080",
        "STEERSMAN_PORT_8080_TCP_ADDR": "10.0.0.7",
        # Of a second Service, called steersman-health: the name of a real setting.
        "STEERSMAN_HEALTH_PORT": "tcp://10.0.0.8:80",
        "STEERSMAN_HEALTH_SERVICE_HOST": "10.0.0.8",
    }.items():
        monkeypatch.setenv(name, value)

    assert read_settings() == Settings.model_construct()


@pytest.mark.parametrize(
    ("written", "words"),
    [
        ("A=1\nSTEERSMAN_COMMAND='/steer\n", "Line 2 of .*/.env cannot be read: a quote is not closed"),
        ("A=1\n\nA='x\nSTEERSMAN_COMMAND=/steer\nB='\n", "The quote in line 3 of .*/.env is not closed"),
        ("STEERSMAN_COMMAND:/steer\n", "Line 1 of .*/.env has no `=`"),
        ("A=1\n\nSTEERSMAN_COMMAND: /steer\n", "Line 3 of .*/.env "),
        ("A=1\nB=caf\N{LATIN SMALL LETTER E WITH ACUTE}\n".encode("latin-1"), "Line 2 of .*/.env is not UTF-8 text"),
        ("STEERSMAN_COMMAND=/steer\n".encode("utf-16"), "Line 1 of .*/.env is not UTF-8 text"),
        ("STEERSMAN_COMMAND=/steer\n".encode("utf-16-le"), "Line 1 of .*/.env is not UTF-8 text"),
    ],
)
def test_a_file_that_would_set_something_else_is_refused_with_its_line(written: str | bytes, words: str) -> None:
    Path(".env").write_bytes(written.encode() if isinstance(written, str) else written)

    with pytest.raises(UsageError, match=words):
        read_settings()


def test_a_file_with_a_byte_order_mark_and_lines_of_others_is_read() -> None:
    Path(".env").write_text("STEERSMAN_COMMAND=/steer\nOTHER: yes\nexport ANOTHER\n", encoding="utf-8-sig")

    assert read_settings().command == "/steer"


def test_a_file_that_may_not_be_read_is_refused(monkeypatch: pytest.MonkeyPatch) -> None:
    def denied(_: Path) -> bytes:
        raise PermissionError(13, "Permission denied")

    monkeypatch.setattr(Path, "read_bytes", denied)

    with pytest.raises(UsageError, match=r"/\.env cannot be read: Permission denied"):
        read_settings()


def test_a_wrong_value_is_named_with_the_place_it_came_from(monkeypatch: pytest.MonkeyPatch) -> None:
    Path(".env").write_text("A=1\nSTEERSMAN_LEASE_SECONDS=1\n")
    with pytest.raises(UsageError, match=r"STEERSMAN_LEASE_SECONDS is '1' in line 2 of /.*/\.env"):
        read_settings()

    monkeypatch.setenv("STEERSMAN_LEASE_SECONDS", "0")
    with pytest.raises(UsageError, match="STEERSMAN_LEASE_SECONDS is '0' in the environment"):
        read_settings()
