"""`demo --policy`: the embedded clusters, judged by somebody's own file."""

import time
from pathlib import Path
from typing import TextIO, cast

import pytest
from rigs.bots.cli import EXAMPLE, join_lines, run_cli, write_edited_policy

from bot.cli.demo_policy import run_trial
from bot.settings import Settings


def test_the_demo_is_judged_by_the_policy_that_is_given() -> None:
    script = "@alice can deploy in data\n@carol can deploy\n@carol /k8s deploy cart 1.5.0 in prod/shop\n"

    result = run_cli("demo", "--policy", EXAMPLE, input=script)

    assert result.exit_code == 0
    assert "dev/data  ✓ Yes, you may `deploy` in dev/data." in result.output
    assert "✗ No: the policy does not let you `deploy` in dev/shop." in result.output
    assert "✗ You may not `deploy` in prod/shop." in result.output


def test_the_policys_approvers_are_the_demos() -> None:
    script = "@alice deploy cart 1.5.0 in prod/shop\n@alice click Approve\n@carol click Approve\n@dave click Approve\n"

    output = run_cli("demo", "--policy", EXAMPLE, input=script).output

    assert "Waits for  @bob, @dave or @erin" in output
    assert "You requested this, so another person has to approve it." in output
    assert "You are not among those who may approve this." in output
    assert "approved by @dave" in output
    assert "cart 1.5.0 rolled out" in output


def test_exempt_people_need_no_approval_and_the_chat_explains_the_terms() -> None:
    script = "@alice can deploy to prod\n@dave can undo to prod\n@alice who-can deploy to prod\n@alice whoami\n"

    output = join_lines(
        run_cli("demo", "--policy", EXAMPLE, input=script + "@shipit deploy cart 1.5.0 to prod\n").output
    )

    assert "It runs once another person approves: @bob, @dave or @erin, within 30 min (Changes to" in output
    assert "at once back to the last good revision; at once in an emergency, with `--break-glass`." in output
    assert "prod/shop @shipit deployer at once" in output
    assert "unlock, unsilence; on conditions:" in output
    assert "cart 1.5.0 rolled out" in output
    assert "needs approval" not in output


def test_only_on_call_people_undo_without_approval() -> None:
    script = "@shipit deploy cart 1.5.0 to prod\n@bob undo cart to prod\n@dave undo cart to prod\n"

    output = run_cli("demo", "--policy", EXAMPLE, input=script).output

    asked, undone = output.index("Undo cart to 1.4.0 needs approval"), output.index("cart runs 1.4.0 again")
    assert output.index("bob ▸ /k8s undo") < asked < output.index("dave ▸ /k8s undo") < undone


def test_stricter_rule_of_one_app_is_mentioned_when_no_app_is_named(tmp_path: Path) -> None:
    file = write_edited_policy(
        tmp_path, "gates:", "gates:\n  - {apps: [cart], ask: {groups: [sre]}, reason: The cart is dear.}"
    )

    output = join_lines(run_cli("demo", "--policy", file, input="@alice can deploy to dev\n").output)

    assert "It runs at once; cart: once another person approves: @bob, @dave or @erin, within 30 min." in output


def test_a_policy_of_other_clusters_is_refused_by_the_demo(tmp_path: Path) -> None:
    file = tmp_path / "p.yaml"
    elsewhere = {"dev:": "eu:", "prod:": "us:", "[dev]": "[eu]", "[prod]": "[us]", "cluster: dev": "cluster: eu"}
    text = Path(EXAMPLE).read_text()
    for here, there in elsewhere.items():
        text = text.replace(here, there)
    file.write_text(text)

    result = run_cli("demo", "--policy", str(file), input="apps\n")

    assert result.exit_code == 2
    assert "The demo has the clusters `dev` and `prod`, and the policy only `eu` and `us`." in result.stderr


class ScriptedInput:
    """Carol asks, the policy's owner makes her a developer, and she asks again once that counts."""

    def __init__(self, file: Path, capsys: pytest.CaptureFixture[str]) -> None:
        self.output = ""
        self._file = file
        self._capsys = capsys
        self._lines = 0

    def readline(self) -> str:
        self._lines += 1
        if self._lines == 2:
            self._file.write_text(self._file.read_text().replace("developers: [", "developers: [U0CAROL03, "))
            deadline = time.monotonic() + 60
            while "policy changed" not in self._read_captured() and time.monotonic() < deadline:
                time.sleep(0.05)
        return "@carol can deploy\n" if self._lines < 3 else ""

    def _read_captured(self) -> str:
        heard = self._capsys.readouterr()
        self.output += heard.out
        return heard.err


class InputUntilAlerts:
    """Asks for the alerts until the bot has looked for them."""

    def __init__(self, capsys: pytest.CaptureFixture[str]) -> None:
        self.output = ""
        self._capsys = capsys
        self._deadline = time.monotonic() + 60

    def readline(self) -> str:
        self.output += self._capsys.readouterr().out
        return "" if "open alert" in self.output or time.monotonic() > self._deadline else "@alice alerts in dev/shop\n"


def test_the_demo_with_a_policy_looks_for_alerts(capsys: pytest.CaptureFixture[str]) -> None:
    script = InputUntilAlerts(capsys)

    run_trial(Settings.model_construct(), Path(EXAMPLE), cast("TextIO", script))

    assert "There is no open alert in dev/shop." in script.output


def test_a_change_of_the_file_counts_while_the_demo_runs(tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    file = tmp_path / "p.yaml"
    file.write_text(Path(EXAMPLE).read_text())
    script = ScriptedInput(file, capsys)

    code = run_trial(Settings.model_construct(), file, cast("TextIO", script))

    output = script.output + capsys.readouterr().out
    assert code == 0
    assert output.index("the policy does not let you `deploy`") < output.index("Yes, you may `deploy` in dev/shop.")
