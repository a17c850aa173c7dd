"""`steersman console` on the embedded cluster, as a program with a kubeconfig: confirmations, the audit, refusals."""

import asyncio
import os
import re
import sys
from pathlib import Path

import pytest
import yaml
from rigs.bots.terminal import open_terminal
from rigs.databases.auditor import read_audit_records

from bot.core.ledger import AuditRecord
from bot.demo.clusters import DemoClusters
from bot.demo.objects import Json

STEERSMAN = [sys.executable, "-m", "bot"]
ENTER, CTRL_D = "\r", "\x04"


@pytest.fixture
def folder(world: DemoClusters, tmp_path: Path) -> Path:
    """Where alice's kubeconfig is, and the audit will be."""
    world.write_kubeconfig(tmp_path / "config", "alice")
    return tmp_path


def make_environ(folder: Path) -> dict[str, str]:
    return {"STEERSMAN_CONSOLE_STATE": str(folder / "state"), "KUBECONFIG": str(folder / "config")}


async def read_audit(folder: Path) -> list[AuditRecord]:
    return await read_audit_records(folder / "state" / "dev.db")


def read_image(world: DemoClusters, cluster: str = "dev") -> str:
    deployment = world.clusters[cluster].store.get("deployments.apps", "shop", "myapp")
    containers: list[Json] = deployment["spec"]["template"]["spec"]["containers"]
    return str(containers[0]["image"])


async def run_console_script(command: list[str], folder: Path, script: str, *options: str) -> tuple[int, str, str]:
    """Exit code, output and errors of a console with a script; the clusters go on meanwhile."""
    process = await asyncio.create_subprocess_exec(
        *command,
        "console",
        *options,
        stdin=asyncio.subprocess.PIPE,
        stdout=asyncio.subprocess.PIPE,
        stderr=asyncio.subprocess.PIPE,
        env={**os.environ, **make_environ(folder)},
    )
    out, err = await asyncio.wait_for(process.communicate(script.encode()), 60)
    return process.returncode or 0, out.decode(), err.decode()


async def test_at_a_terminal_no_changes_nothing_and_yes_writes(steersman, world: DemoClusters, folder: Path) -> None:
    def a_person() -> int:
        with open_terminal([*steersman, "console", "--context", "dev"], make_environ(folder)) as screen:
            screen.sees("dev/shop · as the kubeconfig's own user · every write is confirmed")
            screen.types("deploy myapp v2" + ENTER)
            screen.sees("+ image: myapp:v2")
            screen.sees("Apply? [y/N]")
            screen.types(ENTER)
            screen.sees("Cancelled: Deploy myapp v2. Nothing was changed.")
            assert read_image(world) == "myapp:v1"

            screen.types("deploy myapp v2" + ENTER)
            screen.sees("Apply? [y/N]")
            screen.types("y" + ENTER)
            screen.sees("rolled out")

            screen.types("scale myapp 4" + ENTER)
            screen.sees("[1] Confirm")
            screen.sees("Apply? [y/N]")
            screen.types("1" + ENTER)
            screen.sees("myapp has 4 replicas")
            screen.types(CTRL_D)
            return screen.ends()

    assert await asyncio.to_thread(a_person) == 0
    assert read_image(world) == "myapp:v2"
    assert [record.kind for record in await read_audit(folder)] == ["CANCELLED", *["STARTED", "DONE"] * 2]


async def test_input_typed_before_the_question_does_not_answer_it(steersman, world: DemoClusters, folder: Path) -> None:
    def a_hasty_person() -> None:
        with open_terminal([*steersman, "console", "--context", "dev"], make_environ(folder)) as screen:
            screen.sees("▸")
            screen.types(f"deploy myapp v2{ENTER}y{ENTER}")
            screen.sees("Apply? [y/N]")
            screen.types(CTRL_D)
            screen.sees("Nothing was changed.")

    await asyncio.to_thread(a_hasty_person)

    assert read_image(world) == "myapp:v1"


async def test_a_script_without_yes_changes_nothing_and_says_so(world: DemoClusters, folder: Path) -> None:
    code, out, err = await run_console_script(
        STEERSMAN, folder, "deploy myapp v2\nstatus myapp\n@bob whoami\n", "--context", "dev"
    )

    assert (code, err) == (0, "")
    assert "Not applied: a script confirms nothing by itself. Run it with --yes." in out
    assert "successfully rolled out" in out
    assert "I am not sure what you mean." in out, "alone, nobody else speaks"
    assert read_image(world) == "myapp:v1"
    assert await read_audit(folder) == []


async def test_a_script_with_yes_writes_and_each_write_is_in_the_audit(
    steersman, world: DemoClusters, folder: Path
) -> None:
    code, out, err = await run_console_script(
        steersman, folder, "deploy myapp v2\nscale myapp 5\n", "--context", "dev", "--yes"
    )

    assert (code, err) == (0, "")
    assert "[1] Confirm" not in out
    assert read_image(world) == "myapp:v2"
    audit_records = await read_audit(folder)
    assert [(record.kind, record.line) for record in audit_records] == [
        ("STARTED", "deploy myapp v2 --cluster dev -n shop"),
        ("DONE", "deploy myapp v2 --cluster dev -n shop"),
        ("STARTED", "scale myapp 5 --cluster dev -n shop"),
        ("DONE", "scale myapp 5 --cluster dev -n shop"),
    ]
    location = "@ spec.template.spec.containers[name=myapp]"
    assert audit_records[0].diff == ("deployment/myapp", location, "- image: myapp:v1", "+ image: myapp:v2")

    await run_console_script(steersman, folder, "deploy myapp v3\n", "--context", "dev", "--yes")

    assert (await read_audit(folder))[:4] == audit_records
    assert (await read_audit(folder))[4].detail == "Deploy myapp v3"
    assert (folder / "state" / "dev.db").stat().st_mode & 0o777 == 0o600


async def test_console_writes_nothing_without_an_audit(steersman, world: DemoClusters, folder: Path) -> None:
    (folder / "state").write_text("a file where the folder should be")

    code, out, err = await run_console_script(steersman, folder, "deploy myapp v2\n", "--context", "dev", "--yes")

    assert (code, out) == (2, "")
    assert str(folder / "state") in err
    assert "Traceback" not in err
    assert read_image(world) == "myapp:v1"


async def test_a_follow_that_a_console_left_is_taken_up_by_the_next(
    steersman, world: DemoClusters, folder: Path
) -> None:
    def leaves() -> None:
        with open_terminal([*steersman, "console", "--context", "dev", "--yes"], make_environ(folder)) as screen:
            screen.sees("▸")
            screen.types(f"deploy myapp v-bad{ENTER}")
            screen.sees("cannot be pulled")
            screen.types(CTRL_D)
            screen.ends()

    def comes_back() -> None:
        with open_terminal([*steersman, "console", "--context", "dev", "--yes"], make_environ(folder)) as screen:
            screen.sees("cannot be pulled")
            screen.types(f"undo myapp{ENTER}")
            screen.sees("runs v1 again")
            if "rolled back to" not in screen.text:  # the deploy hears of the undo before its end, or after
                screen.sees("rolled back to")
            screen.types(f"quit{ENTER}")  # the terminal drops a Ctrl-D that comes while a late message is printed
            screen.ends()

    await asyncio.to_thread(leaves)
    assert [record.kind for record in await read_audit(folder)] == ["STARTED"]
    await asyncio.to_thread(comes_back)

    final_kinds = {
        record.line.split()[0]: record.kind for record in await read_audit(folder) if record.kind != "STARTED"
    }
    assert final_kinds == {"deploy": "FAILED", "undo": "DONE"}  # the deploy heard of the undo


async def test_two_consoles_work_side_by_side(steersman, world: DemoClusters, folder: Path) -> None:
    both = await asyncio.gather(
        run_console_script(steersman, folder, "deploy myapp v2\n", "--context", "dev", "--yes"),
        run_console_script(steersman, folder, "scale search 3\n", "--context", "dev", "--yes"),
    )

    assert [(code, err) for code, _, err in both] == [(0, "")] * 2
    assert sorted(record.kind for record in await read_audit(folder)) == ["DONE", "DONE", "STARTED", "STARTED"]


async def test_forbidden_action_is_refused_by_the_cluster(steersman, world: DemoClusters, folder: Path) -> None:
    code, out, _ = await run_console_script(steersman, folder, "deploy myapp v2\n", "--context", "prod", "--yes")

    assert code == 0
    assert "The cluster refused: alice may not patch deployments" in out
    assert read_image(world, "prod") == "myapp:v1"


@pytest.mark.parametrize(
    ("user", "words"),
    [
        ({}, "anonymous"),
        ({"token": "t", "as": "bob"}, "impersonates another user"),
        (
            {"exec": {"apiVersion": "client.authentication.k8s.io/v1", "command": "no-such-plugin-here"}},
            "no-such-plugin",
        ),
    ],
    ids=["anonymous", "as another user", "a plugin that is not there"],
)
async def test_context_without_a_personal_identity_is_refused(steersman, folder: Path, user: Json, words: str) -> None:
    kubeconfig = yaml.safe_load((folder / "config").read_text())
    for entry in kubeconfig["users"]:
        entry["user"] = user
    (folder / "config").write_text(yaml.safe_dump(kubeconfig))

    code, out, err = await run_console_script(steersman, folder, "pods\n", "--context", "dev")

    assert (code, out) == (2, "")
    assert words in err
    assert "Traceback" not in err


async def test_a_context_that_is_not_there_is_answered_with_those_that_are(steersman, folder: Path) -> None:
    code, out, err = await run_console_script(steersman, folder, "pods\n", "--context", "dve")

    assert (code, out) == (2, "")
    assert "dve" in err
    assert "dev" in err


async def test_unreachable_cluster_is_reported_in_one_sentence(steersman, folder: Path) -> None:
    text = (folder / "config").read_text()
    (folder / "config").write_text(re.sub(r"(https://[^:]+):\d+", r"\1:9", text))

    code, out, err = await run_console_script(steersman, folder, "pods\n", "--context", "dev")

    assert "Traceback" not in out + err
    assert (code == 2 and err) or "dev" in out
