"""The messages of a chat as a terminal shows them: posted once, then only what is new in them; and their buttons."""

import os
import re
import shutil
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass, field, replace
from typing import Final, Self

from rich.console import Console, Group, RenderableType
from rich.text import Text as Line

from bot.console.render import render_headline, render_message, render_parts
from bot.core.outbox import Message
from bot.core.reply import Button, Part, Progress, Reply, Tone
from bot.core.text.sanitize import sanitize, to_one_line

_MAX_MESSAGES: Final = 200
"""Messages whose last version is remembered; older ones are not edited any more."""

_PIPE_SIZE: Final = (100, 24)  # the size of a terminal where there is none and COLUMNS does not say
_MAX_REQUEST_LINE_LENGTH: Final = 80
_ELAPSED: Final = re.compile(r" · [^·]*$")


@dataclass(slots=True)
class TerminalMessage:
    """One message: what it answers, its newest version, and the version that is on the screen."""

    request_line: str = ""
    reply: Reply = field(default_factory=lambda: Reply(""))
    printed: Reply | None = None


@dataclass(slots=True)
class TerminalOutput:
    """A `Conversation` on a terminal.

    While a message's key is `live_key`, each version calls `redraw` and prints nothing. Otherwise, with `eager` every
    version is printed, and without it only significant ones. Only the new parts of a message are printed.
    """

    console: Console
    eager: bool = False
    redraw: Callable[[RenderableType], None] | None = None
    live_key: str = ""
    pipe_closed: bool = False
    """Nobody reads any more: the other end of the pipe is closed."""
    _messages: dict[str, TerminalMessage] = field(default_factory=dict)
    _last_key: str = ""  # the message that a reader thinks of

    @classmethod
    def for_terminal(cls) -> Self:
        return cls(Console())

    @classmethod
    def for_pipe(cls) -> Self:
        """Plain text on standard output, 100 columns wide where nothing else is known."""
        width = shutil.get_terminal_size(_PIPE_SIZE).columns
        return cls(Console(width=width, no_color=True, force_terminal=False), eager=True)

    def open_message(self, key: str, request_line: str) -> None:
        """Begin a message; `request_line` is the line that it answers, named where an edit would not be understood."""
        self._messages[key] = TerminalMessage(request_line)
        self._last_key = key
        while len(self._messages) > _MAX_MESSAGES:
            self._messages.pop(next(iter(self._messages)))

    async def post(self, message: Message) -> None:
        if not message.notice:  # every edit is seen here
            await self.show_reply(message.key, message.reply)

    async def show_reply(self, key: str, reply: Reply) -> None:
        if key not in self._messages:
            self.open_message(key, "")
        terminal_message = self._messages[key]
        terminal_message.reply = reply
        if self.redraw is not None and key == self.live_key:
            self.redraw(render_message(reply, self._number_buttons()))
        elif self.eager or (reply.tone is not Tone.WAIT and not _is_headline_printed(terminal_message)):
            self._print_message(key)

    def flush_message(self, key: str) -> None:
        """Print the new parts of a message that was live or in the background."""
        if key in self._messages and self._messages[key].reply.headline:
            self._print_message(key)

    def get_last_reply(self, key: str) -> Reply | None:
        return self._messages[key].reply if key in self._messages else None

    def get_request_line(self, key: str) -> str:
        return self._messages[key].request_line if key in self._messages else ""

    def find_button_request_line(self, button: Button) -> str:
        """The line that the message of a button answers."""
        return next(
            (
                terminal_message.request_line
                for terminal_message in self._messages.values()
                if button in terminal_message.reply.buttons()
            ),
            "",
        )

    def find_button(self, word: str) -> Button | None:
        """By its number in the newest message that has buttons, or by its label in the newest that has it."""
        if word.isdecimal():
            numbers = self._number_buttons()
            return next((button for button in self._iter_buttons() if numbers.get(button.id) == int(word)), None)
        labels = (word.casefold(), f"{word.casefold().rstrip('.')}…")  # the label of a form ends with an ellipsis
        return next((button for button in self._iter_buttons() if button.label.casefold() in labels), None)

    def list_button_labels(self) -> tuple[str, ...]:
        """The buttons that have a number, as they are shown."""
        numbers = self._number_buttons()
        return tuple(
            f"[{numbers[button.id]}] {button.label}" for button in self._iter_buttons() if button.id in numbers
        )

    def note(self, text: str, style: str = "") -> None:
        """Print a line of the chat itself: what was typed, a hint."""
        self._write(Line(sanitize(text), style))

    def _iter_buttons(self) -> Iterator[Button]:
        """All of them, those of the newest message first."""
        for terminal_message in reversed(self._messages.values()):
            yield from terminal_message.reply.buttons()

    def _number_buttons(self) -> Mapping[str, int]:
        """The numbers of buttons by id. One message has them: the newest that has buttons, or still may get some."""
        replies = (terminal_message.reply for terminal_message in reversed(self._messages.values()))
        newest = next((reply for reply in replies if reply.buttons() or _may_get_buttons(reply)), None)
        return {button.id: number for number, button in enumerate(newest.buttons() if newest else (), 1)}

    def _print_message(self, key: str) -> None:
        terminal_message = self._messages[key]
        before, reply = terminal_message.printed, terminal_message.reply
        if before is not None and _strip_elapsed_times(before) == _strip_elapsed_times(reply):
            return
        terminal_message.printed = reply
        renderables: list[RenderableType] = []
        if before is None:
            renderables.append(render_message(reply, self._number_buttons()))
        else:
            if terminal_message.request_line and key != self._last_key:
                renderables.append(
                    Line(f"↑ {to_one_line(terminal_message.request_line, _MAX_REQUEST_LINE_LENGTH)}", "dim")
                )
            if key != self._last_key or (before.headline, before.tone) != (reply.headline, reply.tone):
                renderables.append(render_headline(reply))
            printed_parts = _strip_elapsed_times(before).parts
            new_parts = tuple(part for part in reply.parts if _strip_elapsed_time(part) not in printed_parts)
            renderables.extend(render_parts(new_parts, self._number_buttons()))
        self._last_key = key
        self._write(Group(*renderables))

    def _write(self, renderable: RenderableType) -> None:
        """Print it; into a file or a pipe without the blanks that fill a terminal's lines."""
        if self.console.is_terminal:
            self.console.print(renderable)
            return
        with self.console.capture() as capture:
            self.console.print(renderable)
        text = "".join(f"{line.rstrip()}\n" for line in capture.get().splitlines())
        try:
            self.console.file.write(text)
            self.console.file.flush()
        except BrokenPipeError:
            self.pipe_closed = True
            # What is still buffered would raise again at exit.
            os.dup2(os.open(os.devnull, os.O_WRONLY), self.console.file.fileno())


def _may_get_buttons(reply: Reply) -> bool:
    return reply.tone is Tone.WAIT or not reply.headline


def _is_headline_printed(terminal_message: TerminalMessage) -> bool:
    """Return whether the headline is on the screen already. Changed details alone are not worth printing."""
    return terminal_message.printed is not None and terminal_message.printed.headline == terminal_message.reply.headline


def _strip_elapsed_times(reply: Reply) -> Reply:
    """The reply without what changes by the mere passing of time."""
    return replace(reply, parts=tuple(_strip_elapsed_time(part) for part in reply.parts))


def _strip_elapsed_time(part: Part) -> Part:
    return replace(part, text=_ELAPSED.sub("", part.text)) if isinstance(part, Progress) else part
