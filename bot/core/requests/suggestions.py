"""Try a suggested line before it is offered as a button, so that no button leads to "There is no …".

A line is resolved, then read or planned, with the person's rights. Nothing is written, recorded or shown.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from typing import Final, assert_never

from bot.core.args import AppRef, TypedPlace
from bot.core.command import Action, Context, Decision, DecisionArgs, Query
from bot.core.errors import Ambiguous, Choice, NotFound, Refused, SteersmanError, UsageError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.free_text.results import Unsure
from bot.core.parsing.free_text.word_classifier import is_change
from bot.core.parsing.place_words import UnknownPlace
from bot.core.plan import ClusterWrite, Json
from bot.core.resolving.corrections import add_hinted_choice, add_name_corrections
from bot.core.resolving.place_resolver import UnknownApp

_TIMEOUT_SECONDS: Final = 3.0
"""Seconds to try a line. If the cluster is slower or down, the line is offered unchecked."""


@dataclass(frozen=True, slots=True)
class SuggestionCheck:
    """Checks buttons for one request. `build_context` resolves a line as if its requester had pressed the button."""

    parser: CommandParser
    build_context: Callable[[Parsed], Awaitable[Context]]

    async def filter_choices(self, error: SteersmanError) -> SteersmanError:
        """Return the error with only the choices that work; or, where the best guess fails, the reason why."""
        working, failures = await self._try_choices(error.choices)
        if not failures:
            if isinstance(error, NotFound):  # it asks nothing, so a bare place would look like a link
                error.choices = tuple(map(self._name_change, working))
            return error
        best = error.choices[0]
        if not working or (isinstance(error, Unsure) and best not in working):
            corrected, _ = await self._try_choices(failures[0].choices)  # `deplyo myap v2` has two mistakes
            working = (*corrected, *(choice for choice in working if not self._is_other_change(choice, best)))
            error = failures[0] if isinstance(error, Ambiguous) else error
        error.choices = tuple(dict.fromkeys(map(self._name_change, working)))
        return Unsure(error.choices) if isinstance(error, Unsure) else error

    def _name_change(self, choice: Choice) -> Choice:
        """Add the change to a label that names only a place or the like: the command may be a guess."""
        if choice.label == choice.line:
            return choice
        parsed = self.parser.parse(choice.line)
        return Choice(f"{choice.label}: {parsed.line}", choice.line) if is_change(parsed) else choice

    def _is_other_change(self, choice: Choice, best: Choice) -> bool:
        command, best_command = (
            self.parser.find_command(self.parser.split_words(choice.line))[0] for choice in (choice, best)
        )
        return command is not best_command and not isinstance(command, Query)

    async def _try_choices(self, choices: Sequence[Choice]) -> tuple[tuple[Choice, ...], list[SteersmanError]]:
        failures = await asyncio.gather(*(self.find_failure(choice.line) for choice in choices))
        working = tuple(choice for choice, failure in zip(choices, failures, strict=True) if failure is None)
        return working, list(filter(None, failures))

    async def find_failure(self, line: str) -> SteersmanError | None:
        """Return why a line would lead nowhere; None if it works, or cannot be tried now."""
        try:
            async with asyncio.timeout(_TIMEOUT_SECONDS):
                await self._try_line(self.parser.parse(line))
        except (NotFound, UsageError) as error:
            return error
        except (SteersmanError, TimeoutError):
            pass  # when it is pressed, a refusal says why and who can help
        return None

    async def _try_line(self, parsed: Parsed) -> None:
        try:
            context = await self.build_context(parsed)
            match parsed.command:
                case Decision():
                    await context.ledger.get_action(DecisionArgs.model_validate(parsed.args).id)
                case Action(plan=plan):
                    await plan(replace(context, dry_run=_refuse_dry_run), parsed.args)
                case Query(run=run):
                    if _has_other_names(parsed, context):
                        await run(context, parsed.args)
                case other:
                    assert_never(other)
        except (UnknownApp, UnknownPlace) as error:
            raise add_name_corrections(self.parser, parsed, error) from None
        except NotFound as error:
            add_hinted_choice(self.parser, parsed, error)
            raise


def keep_dry_run(parser: CommandParser, typed: str, error: SteersmanError) -> None:
    """Add `--dry-run` to each change that the error offers, if the typed line has it. Drop those that take none."""
    if not error.choices or not is_dry_run(parser, typed):
        return
    choices = []
    for choice in error.choices:
        command, _ = parser.find_command(parser.split_words(choice.line))
        if isinstance(command, Action) and not is_dry_run(parser, choice.line):
            line = f"{choice.line} --dry-run"
            choices.append(Choice(line if choice.label == choice.line else choice.label, line))
        elif not isinstance(command, Decision):
            choices.append(choice)
    error.choices = tuple(choices)


def is_dry_run(parser: CommandParser, line: str) -> bool:
    return any(word.text.lower().startswith("--dry") and not word.quoted for word in parser.split_words(line))


def _has_other_names(parsed: Parsed, context: Context) -> bool:
    """Return whether a line has arguments that only its command can look up."""
    resolved = (TypedPlace, bool, AppRef) if context.target else (TypedPlace, bool)
    return not all(isinstance(getattr(parsed.args, name), resolved) for name in parsed.args.model_fields_set)


async def _refuse_dry_run(write: ClusterWrite) -> Json:
    raise Refused(f"A suggestion sends no dry run of {write.target}.")
