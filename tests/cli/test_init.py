"""`steersman init`: from its questions to a bot that the doctor finds in order, by the steps that it prints."""

import re
from pathlib import Path

import pytest
from click.testing import CliRunner, Result
from rigs.bots.whole_bot import run_small_world
from rigs.fakes.clock import ShiftedClock
from rigs.slack.rig import SlackRig
from rigs.slack.workspace import ALICE, APP_TOKEN, BOB, BOT_TOKEN

from bot.__main__ import cli
from bot.cli.demo_policy import grant_policy_rights
from bot.cli.doctor import CheckStatus, run_checks
from bot.demo.clusters import ADMIN
from bot.demo.seed_people import BOT
from bot.runtime.wiring import load_registry, read_policy

ANSWERS = ["all", "", "", ALICE.id, "alice", BOB.id, "bob", "admin", ""]


def run_init(folder: Path, answers: list[str]) -> Result:
    return CliRunner().invoke(cli, ["init", str(folder)], input="\n".join([*answers, ""]))


async def test_init_files_and_steps_make_a_bot_that_passes_doctor(
    slack: SlackRig, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    async with run_small_world() as world:
        world.write_kubeconfig(tmp_path / "mine", ADMIN)
        monkeypatch.setenv("KUBECONFIG", str(tmp_path / "mine"))
        folder = tmp_path / "bot"
        result = run_init(folder, ANSWERS)
        assert result.exit_code == 0, result.output

        registry, policy = load_registry(), read_policy(folder / "policy.yaml", load_registry())
        grant_policy_rights(world, policy, registry)  # step 1: kubectl apply, and the token of the login
        for name, cluster in world.clusters.items():
            assert f"--context {name} apply -f login.yaml -f rights-{name}.yaml" in result.output
            (folder / f"{name}.token").write_text(cluster.issue_token(BOT))
        settings = (folder / ".env").read_text()  # step 3
        settings = settings.replace("BOT_TOKEN=", f"BOT_TOKEN={BOT_TOKEN}").replace(
            "APP_TOKEN=", f"APP_TOKEN={APP_TOKEN}"
        )
        (folder / ".env").write_text(settings)
        monkeypatch.chdir(folder)
        monkeypatch.setenv("STEERSMAN_SLACK_API_URL", slack.api_url)
        monkeypatch.setenv("STEERSMAN_HEALTH_PORT", "0")
        check_results = [check_result async for check_result in run_checks(Path("policy.yaml"), ShiftedClock())]

    assert [str(result) for result in check_results if result.status is CheckStatus.WRONG] == []
    assert "api.slack.com/apps?new_app=1" in result.output
    for secret in (".env", "dev.token", "checkpoint.pem"):
        assert (folder / secret).stat().st_mode & 0o077 == 0


@pytest.fixture
def kubeconfig(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A person's own, with one context."""
    path = tmp_path / "mine"
    path.write_text(
        """\
clusters: [{name: a, cluster: {server: "https://127.0.0.1:6443", certificate-authority: ca.pem}}]
users: [{name: me, user: {token: mine}}]
contexts: [{name: eks/test-1, context: {cluster: a, user: me}}]
"""
    )
    monkeypatch.setenv("KUBECONFIG", str(path))
    return path


def test_answers_that_cannot_be_right_are_asked_again(kubeconfig: Path, tmp_path: Path) -> None:
    result = run_init(
        tmp_path / "bot", ["tets-1", "eks/test-1", "fun", "", "alice", "U01", "a b", "", "U01ALICE", "alice", ""]
    )

    assert result.exit_code == 0, result.output
    assert "There is no context `tets-1`. Did you mean `eks/test-1`?" in result.output
    assert "It must be `production`, `staging` or `development`." in result.output
    assert "alice is not a member id. They look like U0123ABCD." in result.output
    assert "A name must be lower-case letters" in result.output
    made = read_policy(tmp_path / "bot" / "policy.yaml", load_registry())
    assert [person.name for person in made.people] == ["alice"]
    login = (tmp_path / "bot" / "kubeconfig").read_text()
    assert f"certificate-authority: {tmp_path}/ca.pem" in login
    assert "mine" not in re.sub(str(tmp_path), "", login)


def test_init_overwrites_no_file(kubeconfig: Path, tmp_path: Path) -> None:
    (tmp_path / "policy.yaml").write_text("mine")

    result = run_init(tmp_path, [])

    assert result.exit_code == 2
    assert "has `policy.yaml` already, and nothing is overwritten." in result.output
    assert (tmp_path / "policy.yaml").read_text() == "mine"
