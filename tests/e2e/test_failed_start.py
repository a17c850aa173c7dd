"""A start that fails writes its reason as the log is written: in JSON also before the settings are known."""

import json
import os
import subprocess
import sys
from pathlib import Path

import pytest

from bot.core.json_values import Json

JSON_LOG = "STEERSMAN_LOG_FORMAT=json\n"
CRASH = "import bot.cli.run as run; run.asyncio = None; import bot.__main__; bot.__main__.main()"


def run_steersman(folder: Path, *words: str, **settings: str) -> subprocess.CompletedProcess[str]:
    """Run Steersman in a folder with these settings and no others."""
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("STEERSMAN_")}
    given = {f"STEERSMAN_{name}": value for name, value in settings.items()}
    return subprocess.run(
        [sys.executable, *words],
        cwd=folder,
        env={**inherited, "PYTHONPATH": str(Path(__file__).parents[2]), **given},
        capture_output=True,
        text=True,
        timeout=60,
        check=False,
    )


def parse_only_log_line(ended: subprocess.CompletedProcess[str]) -> Json:
    (line,) = ended.stderr.splitlines()
    assert ended.stdout == ""
    return dict(json.loads(line))


@pytest.mark.parametrize(
    ("env_file", "settings", "event", "cure"),
    [
        (JSON_LOG, {}, "STEERSMAN_SLACK_BOT_TOKEN is not set.", "OAuth & Permissions"),
        ("", {"LOG_FORMAT": "JSON", "HTTP_PORT": "many"}, "STEERSMAN_HTTP_PORT is 'many' in the environment", "Slack"),
        (JSON_LOG, {"HTPP_PORT": "1"}, "There is no setting STEERSMAN_HTPP_PORT", "STEERSMAN_HTTP_PORT"),
        (f"{JSON_LOG}STEERSMAN_COMMAND\n", {}, "Line 2 of ", "Write NAME=value"),
        (f"{JSON_LOG}STEERSMAN_COMMAND=\udcff\n", {}, "Line 2 of ", "Save the file as UTF-8"),
    ],
)
def test_a_wrong_setting_is_one_line_of_json(
    env_file: str, settings: dict[str, str], event: str, cure: str, tmp_path: Path
) -> None:
    (tmp_path / "policy.yaml").write_text("version: 1\n")
    (tmp_path / ".env").write_bytes(env_file.encode(errors="surrogateescape"))

    ended = run_steersman(tmp_path, "-m", "bot", "run", **settings)

    line = parse_only_log_line(ended)
    assert ended.returncode == 2
    assert line["event"].startswith(event)
    assert cure in line["cure"]
    assert line["level"] == "critical"


def test_a_wrong_option_is_one_line_of_json(tmp_path: Path) -> None:
    ended = run_steersman(tmp_path, "-m", "bot", "run", "--polcy", "policy.yaml", LOG_FORMAT="json")

    assert ended.returncode == 2
    assert "--polcy" in parse_only_log_line(ended)["event"]


def test_a_crash_is_one_line_of_json_and_shows_where_with_debug(tmp_path: Path) -> None:
    (tmp_path / "policy.yaml").touch()

    short = run_steersman(tmp_path, "-c", CRASH, "run", LOG_FORMAT="json")
    long = run_steersman(tmp_path, "-c", CRASH, "--debug", "run", LOG_FORMAT="json")

    assert short.returncode == long.returncode == 1
    assert parse_only_log_line(short)["event"].startswith("This is a bug in Steersman (AttributeError)")
    assert "exception" not in parse_only_log_line(short)
    assert "run_bot" in parse_only_log_line(long)["exception"]


def test_the_environment_counts_before_the_file(tmp_path: Path) -> None:
    (tmp_path / ".env").write_text(JSON_LOG)

    ended = run_steersman(tmp_path, "-m", "bot", "run", LOG_FORMAT="text", HTTP_PORT="many")

    assert ended.stderr.startswith("STEERSMAN_HTTP_PORT is 'many' in the environment: ")
