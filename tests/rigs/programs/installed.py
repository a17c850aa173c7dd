"""Steersman as a user has it: installed from its wheel outside the checkout, and a shell to type commands into."""

import asyncio
import os
import re
import subprocess
import sys
import sysconfig
import venv
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Final

from rigs.programs.helm import REPOSITORY

_TIMEOUT_SECONDS: Final = 120.0


def install_wheel(folder: Path) -> Path:
    """Build the wheel, install it into a new environment, and return that environment's `bin`.

    The dependencies are those of the running tests, so nothing is downloaded. The checkout is not on its path.
    """
    build = [sys.executable, "-m", "hatchling", "build", "--target", "wheel", "--directory", folder / "dist"]
    subprocess.run(build, cwd=REPOSITORY, check=True, capture_output=True)
    venv.create(folder, symlinks=True, with_pip=True)
    wheel = next((folder / "dist").glob("*.whl"))
    install = [folder / "bin" / "pip", "install", "--no-index", "--no-deps", "--no-compile", wheel]
    subprocess.run(install, cwd=folder, env={"PATH": os.environ["PATH"]}, check=True, capture_output=True)
    (next(folder.glob("lib/*/site-packages")) / "dependencies.pth").write_text(sysconfig.get_path("purelib"))
    return folder / "bin"


def list_guide_blocks(heading: str, language: str = "sh") -> list[str]:
    """The code blocks of one section of docs/install.md, without those of its subsections."""
    guide = (REPOSITORY / "docs" / "install.md").read_text()
    section = re.split(r"^#+ ", re.split(rf"^#+ {heading}\n", guide, flags=re.MULTILINE)[1], flags=re.MULTILINE)[0]
    blocks = re.findall(rf"^```{language}\n(.+?)^```", section, re.MULTILINE | re.DOTALL)
    assert blocks, heading
    return blocks


@dataclass
class Shell:
    """A bash with only these variables. `cd` changes its folder."""

    folder: Path
    variables: Mapping[str, str]

    async def run(self, line: str, answers: str = "") -> str:
        """Run a line to its end, which must be a success, and return what it printed."""
        if line.startswith("cd "):
            self.folder = Path((await self.run(f"builtin {line} && pwd")).strip())
            return ""
        async with self._start("-o", "pipefail", "-c", line) as process, asyncio.timeout(_TIMEOUT_SECONDS):
            printed = (await process.communicate(answers.encode()))[0].decode()
        assert process.returncode == 0, f"{line}\n{printed}"
        return printed

    @asynccontextmanager
    async def serve(self, line: str) -> AsyncIterator[None]:
        """Run a line that starts the bot; the block begins when the bot says that it serves."""
        async with self._start("-c", f"exec {line}") as process:
            printed = b""
            async with asyncio.timeout(_TIMEOUT_SECONDS):
                while b" serves " not in printed:
                    more = await process.stdout.readline()
                    assert more, f"{line}\n{printed.decode()}"
                    printed += more
            yield

    @asynccontextmanager
    async def _start(self, *words: str) -> AsyncIterator[asyncio.subprocess.Process]:
        pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        process = await asyncio.create_subprocess_exec("bash", *words, cwd=self.folder, env=self.variables, **pipes)
        try:
            yield process
        finally:
            if process.returncode is None:
                process.terminate()
                await process.communicate()
