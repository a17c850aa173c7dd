"""A command's form at a terminal: as a text for scripts, and as one prompt for each field."""

from collections.abc import AsyncGenerator, Awaitable, Callable
from typing import Final

from prompt_toolkit import PromptSession
from prompt_toolkit.completion import CompleteEvent, Completer, Completion, WordCompleter
from prompt_toolkit.document import Document
from prompt_toolkit.patch_stdout import patch_stdout

from bot.console.terminal import discard_typeahead
from bot.core.errors import UsageError
from bot.core.parsing.forms import ON, PLACE, Answers, FieldKind, Form, FormField, Suggestions
from bot.core.reply import Reply, Table, Text
from bot.core.text.sanitize import sanitize
from bot.core.text.slack_text import encode_text
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import tokenize

SEND: Final = "run"
"""What a script writes to send a form as it is."""

_YES: Final = ("y", "yes", "true", "on")
_NO: Final = ("", "n", "no", "false", "off")

Suggest = Callable[[str, str, Answers], Awaitable[Suggestions]]
"""Return the suggestions for a field, given what is typed and the other answers."""


def describe_form(form: Form, label: str) -> Reply:
    """Return a form's fields, and how a script fills them."""
    rows = tuple(
        (_get_key(field), field.value or ("(needed)" if field.required else field.default), _format_help(field))
        for field in form.fields
    )
    missing = " ".join(f"{_get_key(field)}=…" for field in form.fields if field.required and not field.value)
    hint = Text(
        f"`click {label.removesuffix('…')}: {missing or SEND}` sends it. `field=value` fills or changes a field."
    )
    return Reply(
        f"{form.command}: {form.summary}", parts=(*([Table(("Field", "Value", ""), rows)] if rows else []), hint)
    )


def parse_answers(form: Form, text: str) -> dict[str, str]:
    """Return the answers after `app=cart reason="a test"`. A list takes its key several times. Raises UsageError."""
    fields = {_get_key(field): field for field in form.fields}
    given: dict[str, list[str]] = {}
    for word in () if text == SEND else tokenize(encode_text(text)):
        key, equals, value = word.text.partition("=")
        if not equals or (field := fields.get(key.lower())) is None:
            hint = f"Its fields are {join_names(list(fields))}." if fields else f"`{SEND}` sends it."
            raise UsageError(f"The form of `{form.command}` takes only `field=value`.", hint=hint)
        if field.name in given and field.kind not in (FieldKind.LINES, FieldKind.WORDS):
            raise UsageError(f"`{key}` is given twice.", hint="Keep one.")
        given.setdefault(field.name, []).append(_read_switch(key, value) if field.kind is FieldKind.SWITCH else value)
    return form.answers | {name: "\n".join(values) for name, values in given.items()}


async def prompt_for_answers(
    form: Form, suggest: Suggest, check: Callable[[Answers], object], note: Callable[[str, str], None]
) -> dict[str, str] | None:
    """Ask for the main fields, then on request for the others, until `check` raises no UsageError.

    Return None if the person leaves the form.
    """
    answers = form.answers
    last_main = max((at for at, field in enumerate(form.fields) if field.required or field.name == PLACE), default=0)
    main = [field for at, field in enumerate(form.fields) if at <= last_main or field.value]
    others = [field for field in form.fields if field not in main]

    async def ask_fields(fields: list[FormField]) -> None:
        for field in fields:
            note(_format_help(field).replace("`", ""), "dim")
            answers[field.name] = await _ask_field(field, answers, suggest)

    note(f"{form.summary} Tab shows suggestions, and Ctrl-C leaves the form.", "dim")
    try:
        await ask_fields(main)
        if others and (await _read_line("More options? [y/N] ")).strip().lower() in _YES:
            await ask_fields(others)
        while True:
            try:
                check(answers)
            except UsageError as error:
                note(f"{error.message} {error.hint}".strip(), "")
                await ask_fields([field for field in form.fields if field.name == error.field] or list(form.fields))
            else:
                return answers
    except (KeyboardInterrupt, EOFError):
        return None


async def _ask_field(field: FormField, answers: Answers, suggest: Suggest) -> str:
    value = answers.get(field.name, "")
    if field.kind is FieldKind.SWITCH:
        answer = (await _read_line(f"{field.label}? {'[Y/n]' if value else '[y/N]'} ")).strip().lower()
        return ON if answer in _YES or (value and not answer) else ""
    if field.kind is FieldKind.LINES:
        lines: list[str] = []
        before = iter(value.splitlines())
        while line := await _read_line(f"{field.label} (an empty line ends them): ", next(before, "")):
            lines.append(line)
        return "\n".join(lines)
    completer = (
        _FieldCompleter(field, answers, suggest) if field.kind.has_suggestions else WordCompleter([*field.choices])
    )
    default = f" [{field.default}]" if field.default else ""
    return await _read_line(f"{field.label}{default}: ", value, completer)


async def _read_line(question: str, value: str = "", completer: Completer | None = None) -> str:
    prompt = PromptSession[str](completer=completer, complete_while_typing=False)
    discard_typeahead(prompt.input)
    with patch_stdout(raw=True):
        return await prompt.prompt_async(question, default=sanitize(value))


def _read_switch(key: str, value: str) -> str:
    if value.lower() not in (*_YES, *_NO):
        raise UsageError(f"`{key}` takes `yes` or `no`.")
    return ON if value.lower() in _YES else ""


def _get_key(field: FormField) -> str:
    return field.label.lower().replace(" ", "-")


def _format_help(field: FormField) -> str:
    return f"yes or no: {field.help}" if field.kind is FieldKind.SWITCH else field.help or " or ".join(field.choices)


class _FieldCompleter(Completer):
    """Completes an app, a place or a version."""

    def __init__(self, field: FormField, answers: Answers, suggest: Suggest) -> None:
        self._field = field
        self._answers = answers
        self._suggest = suggest

    def get_completions(self, document: Document, complete_event: CompleteEvent) -> list[Completion]:
        return []

    async def get_completions_async(
        self, document: Document, complete_event: CompleteEvent
    ) -> AsyncGenerator[Completion, None]:
        typed = document.text_before_cursor
        for suggestion in (await self._suggest(self._field.name, typed, self._answers)).values:
            yield Completion(sanitize(suggestion.value), -len(typed), display_meta=sanitize(suggestion.description))
