"""Capture a chat's plain-text output in a string."""

import itertools
from collections.abc import AsyncIterator
from dataclasses import dataclass, field
from io import StringIO

from rich.console import Console

from bot.console.output import TerminalOutput
from bot.console.script import run_script
from bot.console.session import ChatBackend, ChatSetup, Session
from bot.core.reply import Reply


@dataclass
class CapturedOutput:
    """A board, as wide as one likes. At a `terminal` it prints only what has come to something."""

    width: int = 100
    terminal: bool = False
    file: StringIO = field(default_factory=StringIO)

    def __post_init__(self) -> None:
        console = Console(file=self.file, width=self.width, no_color=True, force_terminal=False)
        self.output = TerminalOutput(console, eager=not self.terminal)

    @property
    def text(self) -> str:
        return self.file.getvalue()

    def take_text(self) -> str:
        """What was printed since the last time."""
        text = self.text
        self.file.seek(0)
        self.file.truncate()
        return text


async def print_to_text(reply: Reply, width: int = 100) -> str:
    """A reply as a script prints it."""
    captured = CapturedOutput(width)
    await captured.output.show_reply("r1", reply)
    return captured.text


def make_session(handler: ChatBackend, captured: CapturedOutput, *people: str) -> Session:
    ids = itertools.count(1)
    return Session(handler, captured.output, ChatSetup(people or ("alice", "bob"), "shop"), lambda: f"s{next(ids)}")


async def play_script(chat: Session, script: str, *, confirms: bool = False) -> None:
    """Run a script, a line each."""

    async def lines() -> AsyncIterator[str]:
        for line in script.splitlines(keepends=True):
            yield line

    await run_script(chat, lines(), needs_confirmation=confirms)
