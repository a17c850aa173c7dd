"""PostgreSQL around one pytest run: a folder that all workers know, and a process that cleans up.

`tests/conftest.py` takes these hooks. A test that asks for a server carries the marker `postgres`; the servers
themselves are `rigs.databases.postgres`'s. Where PostgreSQL is not installed, those tests are left out and the
last lines say so.
"""

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Final

import pytest
from rigs.programs.versions import has_version

FOLDER: Final = "POSTGRES_RIG"
"""The variable that names the rig's folder, where there is a rig in this run."""

_NOT_INSTALLED: Final = "PostgreSQL 13 or newer is not installed (Debian: apt install postgresql)"
PGBOUNCER: Final = shutil.which("pgbouncer", path=f"{os.environ.get('PATH', '')}:/usr/sbin")
"""The pooler; Debian keeps it where only root looks."""
NO_PGBOUNCER: Final = "PgBouncer is not installed (Debian: apt install pgbouncer)"
_STOPS_WITHIN: Final = 60.0


def find_programs() -> Path | None:
    """Where initdb and postgres are; Debian keeps them out of PATH. `DROP DATABASE … WITH (FORCE)` came with 13."""
    initdb = shutil.which("initdb")
    folders = [Path(initdb).resolve().parent] if initdb else []
    folders += sorted(Path("/usr/lib/postgresql").glob("*/bin"), key=lambda path: float(path.parent.name), reverse=True)
    return next((path for path in folders if (path / "initdb").exists() and has_version(path / "postgres", "13")), None)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--postgres",
        choices=("auto", "never", "required"),
        default="auto",
        help="tests on PostgreSQL: where it is installed (auto), never, or fail where any of them cannot run",
    )


def pytest_configure(config: pytest.Config) -> None:
    if hasattr(config, "workerinput") or config.option.collectonly:
        return
    os.environ.pop(FOLDER, None)
    mode = config.getoption("--postgres")
    skip_reason = (
        "left out by --postgres=never" if mode == "never" else _NOT_INSTALLED if find_programs() is None else ""
    )
    if skip_reason and mode == "required":
        raise pytest.UsageError(skip_reason)
    if PGBOUNCER is None and mode == "required":
        raise pytest.UsageError(NO_PGBOUNCER)
    config.pluginmanager.register(_PostgresPlugin(skip_reason, required=mode == "required"))


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    if FOLDER in os.environ or config.option.collectonly:
        return
    deselected = [item for item in items if item.get_closest_marker("postgres")]
    if deselected:
        items[:] = [item for item in items if not item.get_closest_marker("postgres")]
        config.hook.pytest_deselected(items=deselected)


class _PostgresPlugin:
    """What the called process does and counts; `skip_reason` tells why there is no PostgreSQL in this run."""

    def __init__(self, skip_reason: str, *, required: bool) -> None:
        self._skip_reason = skip_reason
        self._required = required
        self._passed = 0
        self._cleaner = None if skip_reason else self._begin()

    def _begin(self) -> "subprocess.Popen[bytes]":
        folder = Path(tempfile.mkdtemp(prefix="postgres-rig-"))
        folder.chmod(0o711)  # the server runs as another user, in a folder of its own inside
        os.environ[FOLDER] = str(folder)
        return subprocess.Popen(
            [sys.executable, Path(__file__).with_name("postgres_cleanup.py"), folder],
            stdin=subprocess.PIPE,
            stdout=subprocess.DEVNULL,
            start_new_session=True,  # Ctrl-C is not for it
        )

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.when == "call" and report.passed and "postgres" in report.keywords:
            self._passed += 1

    def pytest_sessionfinish(self, session: pytest.Session) -> None:
        if self._required and not self._passed:
            session.exitstatus = pytest.ExitCode.TESTS_FAILED

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        terminalreporter.write_line(f"PostgreSQL: {self._skip_reason or f'{self._passed} passed'}")

    def pytest_unconfigure(self) -> None:
        if self._cleaner is not None and self._cleaner.stdin is not None:
            self._cleaner.stdin.close()
            self._cleaner.wait(_STOPS_WITHIN)
