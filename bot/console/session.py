"""One chat at a terminal: who speaks, what a typed line means, and carrying it to the pipeline and back."""

import asyncio
from collections.abc import Callable
from dataclasses import dataclass
from typing import Protocol

from bot.console.attachments import STANDARD_INPUT, find_file_option, read_attachment
from bot.console.forms import describe_form, parse_answers
from bot.console.output import TerminalOutput
from bot.core.actions.replies import build_error_reply
from bot.core.errors import Refused, UsageError
from bot.core.inbox import Conversation, Request
from bot.core.parsing.forms import Answers
from bot.core.reply import COMMAND_FORM, SECRET_FORM, Button, Code, Draft, Reply, Text, Tone
from bot.core.requests.form_assistant import FormAssistant
from bot.core.text.slack_text import encode_text

_QUIT_WORDS = frozenset({"quit", "exit", "q"})
_CONFIRM_PREFIX = "confirm "
_BLANKS = "\ufeff\u00a0 \t\r\n"  # a script from another system may begin with a byte order mark


class ChatBackend(Protocol):
    """The pipeline, as far as a chat needs it."""

    @property
    def forms(self) -> FormAssistant: ...

    async def handle(self, request: Request, conversation: Conversation) -> object: ...

    async def wait_until_settled(self, request_id: str) -> None: ...

    async def complete(self, actor_id: str, channel: str, text: str) -> tuple[str, ...]: ...


@dataclass(frozen=True, slots=True)
class ChatSetup:
    """Who may speak here. With one speaker `@name` is off: the operator's own console has nobody else."""

    people: tuple[str, ...]
    channel: str
    prefix: str = "/k8s"


@dataclass(frozen=True, slots=True)
class TypedCommand:
    """A command line, and who says it."""

    by: str
    text: str
    attachment: str = ""


@dataclass(frozen=True, slots=True)
class ButtonPress:
    """A pressed button; `word` is its number or label, `text` what its form is filled with.

    A command's form has `field=value` words as its `text`, or the `answers` to its prompts.
    """

    by: str
    word: str
    text: str = ""
    answers: Answers | None = None


@dataclass(frozen=True, slots=True)
class SwitchUser:
    """From now on another person speaks."""

    person: str


@dataclass(frozen=True, slots=True)
class Quit:
    """The chat ends."""


ConsoleInput = TypedCommand | ButtonPress | SwitchUser | Quit


class Session:
    """Understands lines and sends them. `current_person` is who the next line is from."""

    def __init__(
        self, backend: ChatBackend, output: TerminalOutput, setup: ChatSetup, new_id: Callable[[], str]
    ) -> None:
        self.output = output
        self.setup = setup
        self.current_person = setup.people[0]
        self._backend = backend
        self._new_id = new_id

    def parse_line(self, line: str) -> ConsoleInput:
        """What a line means: `@bob`, `@bob /k8s …`, `2`, `click Undo`, `click Deny: why`, `?`, `quit`, or a command.

        A command may have its prefix, or not.
        """
        by, text = self.current_person, line.strip(_BLANKS)
        if text.startswith("@") and len(self.setup.people) > 1:
            name, _, rest = text[1:].partition(" ")
            if name and name != "steersman":
                by, text = self._resolve_person(name), rest.strip(_BLANKS)
                if not text:
                    return SwitchUser(by)
        if text.casefold() in _QUIT_WORDS:
            return Quit()
        if text.isdecimal():
            return ButtonPress(by, text)
        verb, _, word = text.partition(" ")
        if verb.casefold() == "click" and word:
            label, _, form_text = word.partition(":")
            return ButtonPress(by, label.strip(" []"), form_text.strip())
        if verb == self.setup.prefix:
            text = word.strip(_BLANKS)
        return TypedCommand(by, "help" if text == "?" else text)

    async def send(self, console_input: TypedCommand | ButtonPress, key: str) -> Reply | None:
        """Send a request, with its replies under `key`. Return the latest reply."""
        channel = self.setup.channel
        if isinstance(console_input, TypedCommand):
            self.output.open_message(key, console_input.text)
            await self._send_command(console_input, key)
        elif (
            (button := self.output.find_button(console_input.word)) is not None
            and button.draft is not None
            and not console_input.text
        ):
            await self.output.show_reply(key, _build_draft_reply(button.label, button.draft))
        elif button is not None and button.form == COMMAND_FORM:
            await self._send_form(console_input, button, key)
        elif button is not None and button.form == SECRET_FORM and not console_input.text:
            await self.output.show_reply(key, Reply(f"The value is missing: `click {button.label}: value`.", Tone.WARN))
        elif button is not None:
            is_confirmation = button.line.startswith(_CONFIRM_PREFIX)
            self.output.open_message(
                key, self.output.find_button_request_line(button) if is_confirmation else button.line
            )
            text = (
                console_input.text.replace("\\n", "\n")
                if button.draft and "\n" not in console_input.text
                else console_input.text
            )
            await self._backend.handle(Request(key, console_input.by, channel, text, button.id), self.output)
        else:
            await self.output.show_reply(key, self._build_no_button_reply(console_input.word))
        return self.output.get_last_reply(key)

    @property
    def forms(self) -> FormAssistant:
        return self._backend.forms

    async def _send_form(self, press: ButtonPress, button: Button, key: str) -> None:
        """Send the line of a command's form. Without answers, show the form."""
        form = self.forms.build_form(button, self.setup.channel)
        if press.answers is None and not press.text:
            await self.output.show_reply(key, describe_form(form, button.label))
            return
        try:
            line = self.forms.compose_line(
                button, parse_answers(form, press.text) if press.answers is None else press.answers
            )
        except UsageError as error:
            await self.output.show_reply(key, build_error_reply(error))
            return
        self.output.open_message(key, line)
        self.output.note(f"{self.setup.prefix} {line}", "dim")
        await self._backend.handle(Request(key, press.by, self.setup.channel, line), self.output)

    async def _send_command(self, console_input: TypedCommand, key: str) -> None:
        attachment = console_input.attachment
        if (name := find_file_option(console_input.text)) not in ("", STANDARD_INPUT):
            try:
                attachment = await asyncio.to_thread(read_attachment, name)
            except Refused as error:
                await self.output.show_reply(key, build_error_reply(error))
                return
        request = Request(
            key, console_input.by, self.setup.channel, encode_text(console_input.text), attachment=attachment
        )
        await self._backend.handle(request, self.output)

    async def wait_until_settled(self, key: str) -> None:
        """Wait until the request's rollout is stuck or has ended."""
        await self._backend.wait_until_settled(key)

    async def complete(self, by: str, text: str) -> tuple[str, ...]:
        return await self._backend.complete(by, self.setup.channel, text)

    def create_key(self) -> str:
        return self._new_id()

    def find_confirm_button(self, reply: Reply | None) -> Button | None:
        """The Confirm button of an answer that waits for its requester."""
        buttons = reply.buttons() if reply else ()
        return next((button for button in buttons if button.line.startswith(_CONFIRM_PREFIX) and not button.form), None)

    def _resolve_person(self, name: str) -> str:
        """Resolve a name to a person. An unknown name is passed on, so that the policy refuses it."""
        name = name.rstrip(",:") or name
        return next((person for person in self.setup.people if person.casefold() == name.casefold()), name)

    def _build_no_button_reply(self, word: str) -> Reply:
        labels = "  ".join(self.output.list_button_labels())
        hint = f"There are: {labels}" if labels else "The newest message has no buttons."
        return Reply(f"There is no button `{word}` to press.", Tone.WARN, (Text(hint),))


def _build_draft_reply(label: str, draft: Draft) -> Reply:
    """Return the text of a form and how to replace it: piped input cannot open an editor."""
    hint = Text(f"`click {label}: text` saves another text. Write a line break as \\n.")
    return Reply(f"{draft.name}:", parts=(Code(draft.text), hint))
