"""Start, reach and stop one isolated local Slack process."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from rigs.slack.isolated import READY, SOCKET_NAME
from rigs.slack.program import NoSlack, fetch_binary, isolate_command
from rigs.slack.workspace import Workspace

_STARTS_WITHIN: Final = 30.0
_STOPS_WITHIN: Final = 10.0


@dataclass(frozen=True, slots=True)
class LocalSlack:
    """A running local Slack with a workspace; `socket_path` is the Unix socket that is the only way to it."""

    socket_path: Path
    workspace: Workspace


@contextmanager
def local_slack(workspace: Workspace) -> Iterator[LocalSlack]:
    """Start one and stop it at the end, however that comes (0.2 s; 60 MB). Raises NoSlack.

    It blocks: call it outside of a loop, or in a thread.
    """
    program = fetch_binary()
    folder = Path(tempfile.mkdtemp(prefix="slack-rig-"))  # for its owner alone, and with it the socket
    try:
        config = folder / "config.json"
        config.write_text(json.dumps(workspace.config()))
        error_log = folder / "said"
        with error_log.open("wb") as errors:
            process = subprocess.Popen(
                isolate_command(
                    sys.executable,
                    "-I",
                    str(Path(__file__).with_name("isolated.py")),
                    str(program),
                    str(config),
                    str(folder),
                ),
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                stderr=errors,
                start_new_session=True,  # Ctrl-C is for the parent process
            )
        try:
            _wait_until_ready(process, error_log)
            yield LocalSlack(folder / SOCKET_NAME, workspace)
        finally:
            _stop(process)
    finally:
        shutil.rmtree(folder, ignore_errors=True)


def _wait_until_ready(process: subprocess.Popen[bytes], error_log: Path) -> None:
    assert process.stdout is not None
    # A pipe has no deadline of its own: at the deadline the process ends, and with it the wait.
    deadline = threading.Timer(_STARTS_WITHIN, process.kill)
    deadline.start()
    try:
        line = process.stdout.readline()
    finally:
        deadline.cancel()
    if line.strip() != READY.encode():
        process.wait(_STOPS_WITHIN)
        output = error_log.read_text(errors="replace").strip()
        raise NoSlack(f"the local Slack did not start: {output or 'no word within the deadline'}")


def _stop(process: subprocess.Popen[bytes]) -> None:
    assert process.stdin is not None
    assert process.stdout is not None
    process.stdin.close()
    try:
        process.wait(_STOPS_WITHIN)
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
    process.stdout.close()
