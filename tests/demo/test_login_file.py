"""`steersman demo --kubeconfig FILE`: an administrator's login beside the chat, for as long as the demo runs."""

import asyncio
import signal
import stat
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest
import yaml
from click.testing import CliRunner
from rigs.oracle.kubectl import Kubectl, needs_kubectl

from bot.__main__ import cli

POLICY = "deploy/policy.yaml"


def is_written(file: Path) -> bool:
    return file.exists() and file.stat().st_size > 0


@asynccontextmanager
async def run_demo(steersman: list[str], file: Path, *more: str) -> AsyncIterator[asyncio.subprocess.Process]:
    """Run the demo with its input held open; inside, the login is there."""
    command = [*steersman, "demo", "--kubeconfig", str(file), *more]
    process = await asyncio.create_subprocess_exec(
        *command, stdin=asyncio.subprocess.PIPE, stdout=asyncio.subprocess.PIPE
    )
    try:
        async with asyncio.timeout(60):
            while not is_written(file):
                assert process.returncode is None
                await asyncio.sleep(0.05)
        yield process
    finally:
        if process.returncode is None:
            process.kill()
            await process.communicate()


async def test_login_file_is_private_and_removed_with_the_demo(steersman, tmp_path: Path) -> None:
    file = tmp_path / "login"

    async with run_demo(steersman, file) as process:
        mode = stat.S_IMODE(file.stat().st_mode)
        contexts = [context["name"] for context in yaml.safe_load(file.read_text())["contexts"]]
        await process.communicate(b"")

    assert mode == 0o600
    assert contexts == ["dev", "prod"]
    assert process.returncode == 0
    assert not file.exists()


@pytest.mark.parametrize("end", [signal.SIGTERM, signal.SIGHUP])
async def test_login_file_is_removed_when_the_demo_is_terminated(
    steersman, tmp_path: Path, end: signal.Signals
) -> None:
    file = tmp_path / "login"

    async with run_demo(steersman, file) as process:
        process.send_signal(end)
        await process.wait()

    assert process.returncode == -end
    assert not file.exists()


@needs_kubectl
@pytest.mark.parametrize("options", [(), ("--policy", POLICY)], ids=["the demo's policy", "a policy of one's own"])
async def test_kubectl_may_do_everything_and_the_chat_sees_it(
    steersman, tmp_path: Path, options: tuple[str, ...]
) -> None:
    file = tmp_path / "login"

    async with run_demo(steersman, file, *options) as process:
        kubectl = Kubectl(file, tmp_path, "prod")
        allowed = await kubectl.run("auth can-i '*' '*' --all-namespaces")
        await kubectl.run("scale deployment/cart-web --replicas=7")
        output, _ = await process.communicate(b"@alice status cart in prod/shop\n")

    assert allowed.out == "yes\n"
    assert "/7" in output.decode()


@pytest.mark.parametrize("options", [(), ("--policy", POLICY)], ids=["the demo's policy", "a policy of one's own"])
def test_a_file_that_exists_is_not_touched(tmp_path: Path, options: tuple[str, ...]) -> None:
    file = tmp_path / "config"
    file.write_text("mine")

    result = CliRunner().invoke(cli, ["demo", "--kubeconfig", str(file), *options], input="apps\n")

    assert result.exit_code == 2
    assert result.stderr.startswith(f"{file} exists already and was not changed.")
    assert file.read_text() == "mine"


def test_a_place_where_nothing_can_be_written_is_named(tmp_path: Path) -> None:
    file = tmp_path / "nowhere" / "config"

    result = CliRunner().invoke(cli, ["demo", "--kubeconfig", str(file)], input="apps\n")

    assert result.exit_code == 2
    assert result.stderr == f"{file} cannot be created: No such file or directory.\nName another file.\n"
