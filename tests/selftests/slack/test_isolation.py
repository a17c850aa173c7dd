"""The local Slack checks no token, so nobody may reach it: it has a network of its own, and leaves nothing behind."""

import asyncio
import subprocess
import sys
from pathlib import Path

import psutil
import pytest
from rigs.slack import program
from rigs.slack.process import LocalSlack
from rigs.slack.rig import SlackRig, run_slack_rig
from rigs.slack.workspace import WORKSPACE


def _list_rig_processes(socket_path: Path) -> list[psutil.Process]:
    folder = str(socket_path.parent)
    return [p for p in psutil.process_iter(["cmdline"]) if any(folder in word for word in p.info["cmdline"] or ())]


def test_the_local_slack_listens_on_none_of_this_machines_interfaces(local_slack_process: LocalSlack) -> None:
    rig_pids = {process.pid for process in _list_rig_processes(local_slack_process.socket_path)}
    assert len(rig_pids) == 2, "the local Slack and the one that watches over it"

    here = Path("/proc/self/ns/net").readlink()

    assert all(Path(f"/proc/{pid}/ns/net").readlink() != here for pid in rig_pids)
    assert rig_pids.isdisjoint(listening.pid for listening in psutil.net_connections("inet"))


def test_only_the_owner_can_connect(local_slack_process: LocalSlack) -> None:
    assert local_slack_process.socket_path.parent.stat().st_mode & 0o077 == 0


async def test_the_rig_listens_on_loopback_alone(slack: SlackRig) -> None:
    assert slack.page_url.startswith("http://127.0.0.1:")


@pytest.mark.local_slack
async def test_rig_cleans_up_when_it_ends() -> None:
    async with run_slack_rig(WORKSPACE) as rig:
        socket_path = rig.socket_path
        processes = _list_rig_processes(socket_path)
        assert (await rig.api("auth.test"))["team"] == "Acme"

    gone, survivors = await asyncio.to_thread(psutil.wait_procs, processes, 5)
    assert (len(gone), survivors) == (2, [])
    assert not socket_path.parent.exists()


_OWNER = """
import sys
from rigs.slack.process import local_slack
from rigs.slack.workspace import WORKSPACE
with local_slack(WORKSPACE) as slack:
    print(slack.socket_path, flush=True)
    sys.stdin.read()
"""


@pytest.mark.local_slack
def test_rig_cleans_up_when_its_owner_is_killed() -> None:
    tests = Path(__file__).parents[2]
    with subprocess.Popen(
        [sys.executable, "-c", _OWNER], cwd=tests, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
    ) as owner:
        assert owner.stdout is not None
        socket_path = Path(owner.stdout.readline().strip())
        processes = _list_rig_processes(socket_path)

        owner.kill()

        _, survivors = psutil.wait_procs(processes, 5)
    assert (len(processes), survivors) == (2, [])
    assert not socket_path.parent.exists()


def test_npm_download_is_checked_before_it_is_kept(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    tools = tmp_path / "bin"
    tools.mkdir()
    npm = tools / "npm"
    npm.write_text('#!/bin/sh\necho other > some.tgz\necho \'[{"filename": "some.tgz"}]\'\n')
    npm.chmod(0o755)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))
    monkeypatch.setenv("PATH", str(tools), prepend=":")

    with pytest.raises(program.NoSlack, match=r"is not the local-slack-linux-x64 0\.1\.8 that was looked into"):
        program.fetch_binary()

    assert not list((tmp_path / "cache").rglob("local-slack"))


def test_missing_npm_is_reported_with_what_to_install(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setenv("PATH", str(tmp_path))

    expected_message = "npm is not installed, which brings the local Slack (Debian: apt install npm)"
    assert program.find_obstacle() == expected_message
