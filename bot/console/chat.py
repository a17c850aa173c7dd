"""The chat at a terminal: a prompt with history and completion, messages edited in place, and the guided tour."""

import asyncio
from collections.abc import AsyncGenerator, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from typing import Final, assert_never

from prompt_toolkit import PromptSession
from prompt_toolkit.application.current import get_app
from prompt_toolkit.completion import CompleteEvent, Completer, Completion
from prompt_toolkit.document import Document
from prompt_toolkit.filters import Condition
from prompt_toolkit.formatted_text import FormattedText
from prompt_toolkit.history import InMemoryHistory
from prompt_toolkit.key_binding import KeyBindings, KeyPressEvent
from prompt_toolkit.keys import Keys
from prompt_toolkit.patch_stdout import patch_stdout
from rich.console import RenderableType
from rich.live import Live
from rich.text import Text as Line

from bot.console.forms import prompt_for_answers
from bot.console.session import ButtonPress, Quit, Session, SwitchUser, TypedCommand
from bot.console.terminal import catch_interrupt, discard_typeahead, suppress_echo
from bot.console.tour import TourStep
from bot.core.errors import Refused
from bot.core.reply import COMMAND_FORM, SECRET_FORM, Button, Draft
from bot.core.requests.form_answers import check_form_answer
from bot.core.text.sanitize import sanitize

_YES: Final = frozenset({"y", "yes"})


@dataclass(slots=True)
class Chat:
    """The prompt loop. With `prompts_to_confirm`, a change that needs confirmation prompts for it at once."""

    session: Session
    header: str
    tour_steps: Sequence[TourStep] = ()
    farewell: str = ""
    prompts_to_confirm: bool = False
    _step_index: int = 0
    _background_tasks: set[asyncio.Task[None]] = field(default_factory=set)
    _prompt: "PromptSession[str]" = field(init=False)

    def __post_init__(self) -> None:
        self._prompt = PromptSession(
            history=InMemoryHistory(),
            completer=_CommandCompleter(self.session),
            complete_while_typing=False,
            key_bindings=self._build_key_bindings(),
        )

    async def run(self) -> None:
        """Until `quit`, Ctrl-D or the end of the input."""
        output = self.session.output
        output.note(self.header, "dim")
        self._go_to_step(0)
        self._explain_next_step()
        with suppress_echo():
            await self._run_prompt_loop()
        for task in self._background_tasks:
            output.note(f"Not followed any further: {task.get_name()}")

    async def _run_prompt_loop(self) -> None:
        keep_running = True
        while keep_running:
            try:
                with patch_stdout(raw=True):
                    typed_text = await self._prompt.prompt_async(
                        self._build_prompt, placeholder=self._build_placeholder
                    )
            except KeyboardInterrupt:
                self.session.output.note("`quit` or Ctrl-D leaves.", "dim")
                continue
            except EOFError:
                return
            # A paste may hold several lines; each is a command.
            for line in filter(str.strip, typed_text.splitlines()):
                keep_running = keep_running and await self._handle_line(line)

    async def _handle_line(self, line: str) -> bool:
        """Do what a line says. Returns False when the chat is to end."""
        console_input = self.session.parse_line(line)
        match console_input:
            case Quit():
                return False
            case SwitchUser(person):
                self.session.current_person = person
            case TypedCommand() | ButtonPress():
                step = self._get_tour_step()
                is_tour_step = step is not None and console_input == self.session.parse_line(f"@{step.by} {step.line}")
                if isinstance(console_input, TypedCommand):
                    await self._send_and_follow(console_input)
                elif (is_tour_step or await self._confirm_press(console_input)) and (
                    filled_press := await self._fill_form(console_input)
                ) is not None:
                    await self._send_and_follow(filled_press)
                if is_tour_step:
                    self._go_to_step(self._step_index + 1)
                self._explain_next_step()
            case _:
                assert_never(console_input)
        return True

    async def _send_and_follow(self, console_input: TypedCommand | ButtonPress) -> None:
        """Send a request and redraw its message until it settles. Ctrl-C moves it to the background."""
        output, key = self.session.output, self.session.create_key()
        task = asyncio.create_task(self._send_and_wait(console_input, key))
        live = Live(Line("…", "dim"), console=output.console, auto_refresh=False, transient=True)
        with live, catch_interrupt() as interrupted:

            def redraw(renderable: RenderableType) -> None:
                live.update(renderable, refresh=True)

            output.redraw, output.live_key = redraw, key
            try:
                await asyncio.wait({task, interrupted}, return_when=asyncio.FIRST_COMPLETED)
            finally:
                output.redraw, output.live_key = None, ""
        output.flush_message(key)
        if not task.done():
            output.note("It continues in the background; the result will appear here.", "dim")
            self._move_to_background(task, key)
            return
        await task
        if (
            self.prompts_to_confirm
            and (button := self.session.find_confirm_button(output.get_last_reply(key))) is not None
        ):
            answer = await self._read_answer("Apply? [y/N] ")
            yes = answer.casefold() in _YES or (bool(answer) and output.find_button(answer) == button)  # `1`, `Confirm`
            await self._send_and_follow(ButtonPress(console_input.by, button.label if yes else "Cancel"))

    async def _send_and_wait(self, console_input: TypedCommand | ButtonPress, key: str) -> None:
        await self.session.send(console_input, key)
        await self.session.wait_until_settled(key)

    def _move_to_background(self, task: asyncio.Task[None], key: str) -> None:
        output = self.session.output
        task.set_name(output.get_request_line(key))
        self._background_tasks.add(task)

        def on_done(done: asyncio.Task[None]) -> None:
            self._background_tasks.discard(done)
            output.flush_message(key)

        task.add_done_callback(on_done)

    async def _confirm_press(self, press: ButtonPress) -> bool:
        button = self.session.output.find_button(press.word)
        if button is None or button.form == SECRET_FORM:
            return True
        return not button.ask or await self._ask_yes_no(f"{button.ask} Sure? [y/N] ")

    async def _fill_form(self, press: ButtonPress) -> ButtonPress | None:
        """Prompt for a button's form input. Return None if a text was left unchanged."""
        button = self.session.output.find_button(press.word)
        if button is None or not button.form or press.text:
            return press
        if button.form == COMMAND_FORM:
            forms, channel = self.session.forms, self.session.setup.channel
            answers = await prompt_for_answers(
                forms.build_form(button, channel),
                partial(forms.suggest_values, button, press.by, channel),
                partial(forms.compose_line, button),
                self.session.output.note,
            )
            return None if answers is None else replace(press, answers=answers)
        if button.form == SECRET_FORM:
            value = await self._read_answer("Value: ", secret=True)
            return replace(press, text=value) if value else None
        if button.draft is not None:
            text = await self._edit_draft(button, button.draft)
            return replace(press, text=text) if text else None
        return replace(press, text=await self._read_answer(f"{button.form.capitalize()}: "))

    async def _edit_draft(self, button: Button, draft: Draft) -> str:
        """Let the person edit a text until it can be saved; "" where they leave it."""
        self.session.output.note(f"{draft.name}: Esc, then Enter saves it. Ctrl-C leaves it as it is.", "dim")
        text = draft.text
        while True:
            prompt = PromptSession[str](multiline=True)
            discard_typeahead(prompt.input)
            try:
                with patch_stdout(raw=True):
                    text = await prompt.prompt_async("", default=text)
                return await asyncio.to_thread(check_form_answer, button, text)
            except (KeyboardInterrupt, EOFError):
                return ""
            except Refused as error:
                self.session.output.note(f"{error.message} {error.hint}")

    async def _ask_yes_no(self, question: str) -> bool:
        return (await self._read_answer(question)).casefold() in _YES

    async def _read_answer(self, question: str, *, secret: bool = False) -> str:
        prompt = PromptSession[str](is_password=secret)
        discard_typeahead(prompt.input)
        try:
            with patch_stdout(raw=True):
                typed_text = await prompt.prompt_async(question)
                return typed_text if secret else typed_text.strip()
        except (KeyboardInterrupt, EOFError):
            return ""

    def _get_tour_step(self) -> TourStep | None:
        return self.tour_steps[self._step_index] if self._step_index < len(self.tour_steps) else None

    def _go_to_step(self, index: int) -> None:
        """Go to a tour step and switch to its speaker; after the last step, end the tour."""
        self._step_index = index
        if (step := self._get_tour_step()) is not None:
            self.session.current_person = step.by
        elif self.tour_steps:
            self.session.output.note(f"\n{self.farewell}", "dim")

    def _explain_next_step(self) -> None:
        """Say what the next step shows."""
        step = self._get_tour_step()
        self.session.output.note(f"\n{step.explanation}" if step is not None else "", "italic")

    def _build_prompt(self) -> FormattedText:
        """Return the prompt: the speaker and, while the input is empty, a hint that Enter runs the tour's next step."""
        if len(self.session.setup.people) == 1:
            return FormattedText([("bold", "▸ ")])
        step, current_person = self._get_tour_step(), f"@{self.session.current_person}"
        if step is not None and step.by == self.session.current_person and not self._prompt.default_buffer.text:
            return FormattedText([("bold", current_person), ("", " · Press Enter to run ▸ ")])
        return FormattedText([("bold", f"{current_person} ▸ ")])

    def _build_placeholder(self) -> FormattedText:
        """What Enter would run."""
        step = self._get_tour_step()
        if step is None:
            return FormattedText([])
        other = "" if step.by == self.session.current_person else f"Enter, as @{step.by}: "
        return FormattedText([("ansibrightblack", f"{other}{step.line}")])

    def _build_key_bindings(self) -> KeyBindings:
        keys = KeyBindings()
        people = self.session.setup.people
        empty = Condition(lambda: not get_app().current_buffer.text)

        @keys.add("tab", filter=empty & Condition(lambda: len(people) > 1))
        def _(event: KeyPressEvent) -> None:
            index = people.index(self.session.current_person) if self.session.current_person in people else -1
            self.session.current_person = people[(index + 1) % len(people)]
            event.app.invalidate()

        @keys.add(Keys.BracketedPaste)
        def _(event: KeyPressEvent) -> None:
            event.current_buffer.insert_text(sanitize(event.data).strip("\n"))

        @keys.add("enter", filter=empty & Condition(lambda: self._get_tour_step() is not None))
        def _(event: KeyPressEvent) -> None:
            if (step := self._get_tour_step()) is not None:
                self.session.current_person = step.by
                event.current_buffer.text = step.line
                event.current_buffer.validate_and_handle()

        return keys


class _CommandCompleter(Completer):
    """Completes the last word: people, commands, options, and the names of apps."""

    def __init__(self, session: Session) -> None:
        self._session = session

    def get_completions(self, document: Document, complete_event: CompleteEvent) -> list[Completion]:
        return []

    async def get_completions_async(
        self, document: Document, complete_event: CompleteEvent
    ) -> AsyncGenerator[Completion, None]:
        typed_text = document.text_before_cursor
        people = self._session.setup.people
        if typed_text.startswith("@") and " " not in typed_text and len(people) > 1:
            for person in people:
                if person.startswith(typed_text[1:]):
                    yield Completion(f"{person} ", start_position=1 - len(typed_text))
            return
        console_input = self._session.parse_line(typed_text)
        if not isinstance(console_input, TypedCommand):
            return
        ends_with_space = typed_text[-1:].isspace()
        last = "" if ends_with_space or not console_input.text else console_input.text.split()[-1]
        for word in await self._session.complete(
            console_input.by, f"{console_input.text} " if ends_with_space and console_input.text else console_input.text
        ):
            yield Completion(word, start_position=-len(last))
