"""The rigs that keep tests independent of the machine: shifted clocks, and the versions of programs."""

import subprocess
import sysconfig
import venv
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from rigs.programs.versions import require_version

from scripts.shifted_clocks import build_environment, install_hook

PRINT_TIME = "import datetime, time; time.sleep(0.001); print(datetime.datetime.now().astimezone().isoformat())"
START_CHILD = f"import subprocess, sys; subprocess.run([sys.executable, '-I', '-c', {PRINT_TIME!r}], check=True)"


def test_shifted_clock_and_zone_reach_a_child_process(tmp_path: Path) -> None:
    venv.create(tmp_path, symlinks=True)
    [site_packages] = tmp_path.glob("lib/python*/site-packages")
    (site_packages / "libraries.pth").write_text(sysconfig.get_path("purelib"))
    moment = datetime(2031, 12, 31, 23, 57, tzinfo=UTC)

    with install_hook(site_packages):
        printed = subprocess.check_output(
            [tmp_path / "bin" / "python", "-c", START_CHILD], env=build_environment(moment, "NPT-5:45"), text=True
        )

    child_time = datetime.fromisoformat(printed.strip())
    assert timedelta(0) < child_time - moment < timedelta(minutes=2)
    assert child_time.utcoffset() == timedelta(hours=5, minutes=45)
    assert [path.name for path in site_packages.glob("*.pth")] == ["libraries.pth"]


@pytest.mark.parametrize(
    ("printed", "oldest", "left_out"),
    [
        ("Client Version: v1.32.4-dispatcher\nKustomize Version: v5.5.0", "1.34", True),
        ("Client Version: v1.34.0", "1.34", False),
        ('Client Version: version.Info{Major:"1", Minor:"27", GitVersion:"v1.27.16"}', "1.27", False),
        ("systemd 255 (255)", "247", False),
        ("v3.9.4+gdbc6d8e", "3.19", True),
        ("postgres (PostgreSQL) 15.14 (Debian 15.14-0+deb12u1)", "13", False),
        ("unknown option", "1", True),
    ],
)
def test_program_that_is_too_old_leaves_a_test_out(tmp_path: Path, printed: str, oldest: str, left_out: bool) -> None:
    program = tmp_path / "program"
    program.write_text(f"#!/bin/sh\necho '{printed}'\n")
    program.chmod(0o755)

    mark = require_version(program, oldest, "`--new`")

    assert mark.args == (left_out,)
    assert f"`--new` needs version {oldest} or newer" in mark.kwargs["reason"]


def test_program_that_is_missing_leaves_a_test_out(tmp_path: Path) -> None:
    assert require_version(tmp_path / "missing", "1", "It").args == (True,)
