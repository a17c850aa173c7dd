"""`steersman chart` and `steersman secret`: what Helm needs from the command line."""

import base64
import json
import re
from importlib import metadata
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner
from rigs.slack.workspace import APP_TOKEN, BOT_TOKEN, SIGNING_SECRET

from bot import signing
from bot.__main__ import cli
from bot.cli.start_checks import find_clusters
from bot.core.errors import NotFound
from bot.demo.policy import build_demo_policy
from bot.settings import read_settings

KUBECONFIG = """\
clusters: [{name: a, cluster: {server: "https://k8s.example.com", certificate-authority: ca.pem}}]
users: [{name: bot, user: {tokenFile: prod.token}}]
contexts: [{name: prod, context: {cluster: a, user: bot}}]
"""


@pytest.fixture(autouse=True)
def _bot_folder(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(tmp_path)
    signing.create_key(tmp_path / "checkpoint.pem")
    settings = {
        "SLACK_BOT_TOKEN": f'"{BOT_TOKEN}"',
        "SLACK_APP_TOKEN": APP_TOKEN,
        "CHECKPOINT_KEY": "checkpoint.pem",
        "KUBECONFIG": "kubeconfig",
    }
    Path(".env").write_text("".join(f"STEERSMAN_{name}={value}\n" for name, value in settings.items()))
    Path("kubeconfig").write_text(KUBECONFIG)
    Path("ca.pem").write_text("authority")
    Path("prod.token").write_text("login\n")


def print_secret(*options: str) -> dict[str, str]:
    result = CliRunner().invoke(cli, ["secret", *options])
    assert result.exit_code == 0, result.output
    return {key: base64.b64decode(value).decode() for key, value in json.loads(result.stdout)["data"].items()}


def test_chart_has_the_version_of_the_package() -> None:
    folder = Path(CliRunner().invoke(cli, ["chart"]).output.strip())

    chart = yaml.safe_load((folder / "Chart.yaml").read_text())

    assert chart["version"] == chart["appVersion"] == metadata.version("steersman")


def test_secret_has_the_tokens_and_the_key_but_no_kubeconfig_unless_named() -> None:
    key = Path("checkpoint.pem").read_text()

    assert print_secret() == {"slack-bot-token": BOT_TOKEN, "slack-app-token": APP_TOKEN, "checkpoint.pem": key}


def test_secret_follows_the_settings_for_http_and_postgresql(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("STEERSMAN_SLACK_MODE", "http")
    monkeypatch.setenv("STEERSMAN_SLACK_SIGNING_SECRET", SIGNING_SECRET)
    monkeypatch.setenv("STEERSMAN_DATABASE_URL", "postgresql://db.example.com/steersman")

    assert set(print_secret()) == {"slack-bot-token", "slack-signing-secret", "checkpoint.pem", "database-url"}


def test_kubeconfig_in_the_secret_needs_no_other_file() -> None:
    kubeconfig = yaml.safe_load(print_secret("--kubeconfig", "kubeconfig")["kubeconfig"])

    assert kubeconfig["users"] == [{"name": "prod", "user": {"token": "login"}}]
    assert kubeconfig["clusters"][0]["cluster"] == {
        "server": "https://k8s.example.com",
        "certificate-authority-data": base64.b64encode(b"authority").decode(),
    }


@pytest.mark.parametrize(
    ("emptied", "said"),
    [
        ("prod.token", "prod.token is empty"),
        (".env", "STEERSMAN_SLACK_BOT_TOKEN"),
        ("checkpoint.pem", "checkpoint.pem"),
    ],
)
def test_secret_is_not_printed_with_a_missing_credential(emptied: str, said: str) -> None:
    Path(emptied).write_text("")

    result = CliRunner().invoke(cli, ["secret", "--kubeconfig", "kubeconfig"])

    assert (result.exit_code, result.stdout) == (2, "")
    assert said in result.stderr


def test_pod_with_two_clusters_and_no_kubeconfig_is_told_which_value_to_set(monkeypatch: pytest.MonkeyPatch) -> None:
    Path("kubeconfig").unlink()
    monkeypatch.setenv("KUBERNETES_SERVICE_HOST", "127.0.0.1")

    with pytest.raises(NotFound, match="`dev` and `prod`, but without a kubeconfig") as raised:
        find_clusters(read_settings(), build_demo_policy())

    assert "`kubeconfig: true`" in raised.value.hint


@pytest.mark.parametrize(
    ("values", "named"),
    [
        ("", ["COMMAND", "LEASE_SECONDS", "SLACK_MODE"]),
        ("settings: [", ["COMMAND", "LEASE_SECONDS", "SLACK_MODE"]),
        ("slackMode: http\nsettings: {STEERSMAN_COMMAND: /old, STEERSMAN_LEASE_SECONDS: 20}", ["COMMAND"]),
        ("slackMode: http\nsettings: {STEERSMAN_COMMAND: /steer, STEERSMAN_LEASE_SECONDS: '20'}", []),
    ],
)
def test_secret_names_the_settings_that_the_pod_would_lack(values: str, named: list[str]) -> None:
    settings = ("COMMAND=steer", "LEASE_SECONDS=20", "SLACK_MODE=http", f"SLACK_SIGNING_SECRET={SIGNING_SECRET}")
    with Path(".env").open("a") as file:
        file.writelines(f"STEERSMAN_{setting}\n" for setting in (*settings, "HEALTH_PORT=9090"))
    Path("values.yaml").write_text(values)

    result = CliRunner().invoke(cli, ["secret"])

    assert json.loads(result.stdout)["kind"] == "Secret"
    assert re.findall(r"does not hold STEERSMAN_(\w+)", result.stderr) == named
