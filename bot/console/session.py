"""One chat at a terminal: who speaks, what a typed line means, and carrying it to the pipeline and back."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from bot.console.attachments import STANDARD_INPUT, named_file, read_attachment
from bot.console.output import TerminalOutput
from bot.core.actions.replies import error_reply
from bot.core.errors import Refused
from bot.core.reply import SECRET_FORM, Button, Code, Draft, Reply, Text, Tone
from bot.core.request import Conversation, Request
from bot.core.text.slack_text import encode_text

_LEAVING = frozenset({"quit", "exit", "q"})
_CONFIRM = "confirm "
_BLANKS = "\ufeff\u00a0 \t\r\n"  # a script from another system may begin with a byte order mark


class Road(Protocol):
    """The pipeline, as far as a chat needs it."""

    async def handle(self, request: Request, to: Conversation) -> object: ...

    async def settled(self, request_id: str) -> None: ...

    async def complete(self, actor_id: str, channel: str, text: str) -> tuple[str, ...]: ...


@dataclass(frozen=True, slots=True)
class Speaking:
    """Who may speak here. With one speaker `@name` is off: the operator's own console has nobody else."""

    people: tuple[str, ...]
    channel: str
    prefix: str = "/k8s"


@dataclass(frozen=True, slots=True)
class Say:
    """A command line, and who says it."""

    by: str
    text: str
    attachment: str = ""


@dataclass(frozen=True, slots=True)
class Press:
    """A pressed button; `word` is its number or label, `text` what its form is filled with."""

    by: str
    word: str
    text: str = ""


@dataclass(frozen=True, slots=True)
class Become:
    """From now on another person speaks."""

    person: str


@dataclass(frozen=True, slots=True)
class Leave:
    """The chat ends."""


Wish = Say | Press | Become | Leave


class Session:
    """Understands lines and sends them. `speaker` is who the next line is from."""

    def __init__(self, road: Road, board: TerminalOutput, speaking: Speaking, new_id: Callable[[], str]) -> None:
        self.board = board
        self.speaking = speaking
        self.speaker = speaking.people[0]
        self._road = road
        self._new_id = new_id

    def read(self, line: str) -> Wish:
        """What a line means: `@bob`, `@bob /k8s …`, `2`, `click Undo`, `click Deny: why`, `?`, `quit`, or a command.

        A command may have its prefix, or not.
        """
        by, text = self.speaker, line.strip(_BLANKS)
        if text.startswith("@") and len(self.speaking.people) > 1:
            name, _, rest = text[1:].partition(" ")
            if name and name != "steersman":
                by, text = self._person(name), rest.strip(_BLANKS)
                if not text:
                    return Become(by)
        if text.casefold() in _LEAVING:
            return Leave()
        if text.isdecimal():
            return Press(by, text)
        verb, _, word = text.partition(" ")
        if verb.casefold() == "click" and word:
            label, _, filled = word.partition(":")
            return Press(by, label.strip(" []"), filled.strip())
        if verb == self.speaking.prefix:
            text = word.strip(_BLANKS)
        return Say(by, "help" if text == "?" else text)

    async def send(self, wish: Say | Press, key: str) -> Reply | None:
        """Send a request, with its replies under `key`. Return the latest reply."""
        channel = self.speaking.channel
        if isinstance(wish, Say):
            self.board.open(key, wish.text)
            await self._say(wish, key)
        elif (button := self.board.button(wish.word)) is not None and button.draft is not None and not wish.text:
            await self.board.say(key, _text_to_edit(button.label, button.draft))
        elif button is not None and button.form == SECRET_FORM and not wish.text:
            await self.board.say(key, Reply(f"The value is missing: `click {button.label}: value`.", Tone.WARN))
        elif button is not None:
            decides = button.line.startswith(_CONFIRM)
            self.board.open(key, self.board.about_button(button) if decides else button.line)
            text = wish.text.replace("\\n", "\n") if button.draft and "\n" not in wish.text else wish.text
            await self._road.handle(Request(key, wish.by, channel, text, button.id), self.board)
        else:
            await self.board.say(key, self._no_button(wish.word))
        return self.board.last(key)

    async def _say(self, wish: Say, key: str) -> None:
        attachment = wish.attachment
        if (name := named_file(wish.text)) not in ("", STANDARD_INPUT):
            try:
                attachment = await asyncio.to_thread(read_attachment, name)
            except Refused as error:
                await self.board.say(key, error_reply(error))
                return
        request = Request(key, wish.by, self.speaking.channel, encode_text(wish.text), attachment=attachment)
        await self._road.handle(request, self.board)

    async def settled(self, key: str) -> None:
        """Wait until the request's rollout is stuck or has ended."""
        await self._road.settled(key)

    async def complete(self, by: str, text: str) -> tuple[str, ...]:
        return await self._road.complete(by, self.speaking.channel, text)

    def new_key(self) -> str:
        return self._new_id()

    def waits(self, reply: Reply | None) -> Button | None:
        """The Confirm button of an answer that waits for its requester."""
        buttons = reply.buttons() if reply else ()
        return next((button for button in buttons if button.line.startswith(_CONFIRM) and not button.form), None)

    def _person(self, name: str) -> str:
        """Resolve a name to a person. An unknown name is passed on, so that the policy refuses it."""
        name = name.rstrip(",:") or name
        return next((known for known in self.speaking.people if known.casefold() == name.casefold()), name)

    def _no_button(self, word: str) -> Reply:
        there = "  ".join(self.board.choices())
        hint = f"There are: {there}" if there else "The newest message has no buttons."
        return Reply(f"There is no button `{word}` to press.", Tone.WARN, (Text(hint),))


def _text_to_edit(label: str, draft: Draft) -> Reply:
    """Return the text of a form and how to replace it: piped input cannot open an editor."""
    how = Text(f"`click {label}: text` saves another text. Write a line break as \\n.")
    return Reply(f"{draft.name}:", parts=(Code(draft.text), how))
