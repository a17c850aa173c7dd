"""Try a suggested line before it is offered as a button, so that no button leads to "There is no …".

A line is resolved, then read or planned, with the person's rights. Nothing is written, recorded or shown.
"""

import asyncio
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from typing import Final, assert_never

from bot.core.args import AppRef, Where
from bot.core.command import Action, Context, Decision, DecisionArgs, Query
from bot.core.errors import Ambiguous, Choice, NotFound, Refused, SteersmanError, UsageError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.free_text.results import Unsure
from bot.core.parsing.place_words import UnknownPlace
from bot.core.plan import ClusterWrite, Json
from bot.core.resolving.corrections import with_corrections, with_hinted
from bot.core.resolving.place_resolver import UnknownApp

_WITHIN: Final = 3.0
"""Seconds to try a line. If the cluster is slower or down, the line is offered unchecked."""


@dataclass(frozen=True, slots=True)
class SuggestionCheck:
    """Checks buttons for one request. `context` resolves a line as if its requester had pressed the button."""

    grammar: CommandParser
    context: Callable[[Parsed], Awaitable[Context]]

    async def checked(self, error: SteersmanError) -> SteersmanError:
        """Return the error with only the choices that work; or, where the best guess fails, the reason why."""
        working, failures = await self._tried(error.choices)
        if not failures:
            return error
        best = error.choices[0]
        if not working or (isinstance(error, Unsure) and best not in working):
            corrected, _ = await self._tried(failures[0].choices)  # `deplyo myap v2` has two mistakes
            working = (*corrected, *(one for one in working if not self._is_other_change(one, best)))
            error = failures[0] if isinstance(error, Ambiguous) else error
        error.choices = tuple(dict.fromkeys(working))
        return Unsure(working) if isinstance(error, Unsure) else error

    def _is_other_change(self, choice: Choice, best: Choice) -> bool:
        command, meant = (self.grammar.find(self.grammar.words(one.line))[0] for one in (choice, best))
        return command is not meant and not isinstance(command, Query)

    async def _tried(self, choices: Sequence[Choice]) -> tuple[tuple[Choice, ...], list[SteersmanError]]:
        failures = await asyncio.gather(*(self._failure(choice.line) for choice in choices))
        working = tuple(choice for choice, failure in zip(choices, failures, strict=True) if failure is None)
        return working, list(filter(None, failures))

    async def _failure(self, line: str) -> SteersmanError | None:
        try:
            async with asyncio.timeout(_WITHIN):
                await self._try(self.grammar.parse(line))
        except (NotFound, UsageError) as error:
            return error
        except (SteersmanError, TimeoutError):
            pass  # when it is pressed, a refusal says why and who can help
        return None

    async def _try(self, parsed: Parsed) -> None:
        try:
            context = await self.context(parsed)
            match parsed.command:
                case Decision():
                    await context.ledger.action(DecisionArgs.model_validate(parsed.args).id)
                case Action(plan=plan):
                    await plan(replace(context, dry_run=_no_dry_run), parsed.args)
                case Query(run=run):
                    if _has_other_names(parsed, context):
                        await run(context, parsed.args)
                case other:
                    assert_never(other)
        except (UnknownApp, UnknownPlace) as error:
            raise with_corrections(self.grammar, parsed, error) from None
        except NotFound as error:
            with_hinted(self.grammar, parsed, error)
            raise


def keep_dry_run(grammar: CommandParser, typed: str, error: SteersmanError) -> None:
    """Add `--dry-run` to each change that the error offers, if the typed line has it. Drop those that take none."""
    if not error.choices or not _is_dry_run(grammar, typed):
        return
    kept = []
    for choice in error.choices:
        command, _ = grammar.find(grammar.words(choice.line))
        if isinstance(command, Action) and not _is_dry_run(grammar, choice.line):
            line = f"{choice.line} --dry-run"
            kept.append(Choice(line if choice.label == choice.line else choice.label, line))
        elif not isinstance(command, Decision):
            kept.append(choice)
    error.choices = tuple(kept)


def _is_dry_run(grammar: CommandParser, line: str) -> bool:
    return any(word.text.lower().startswith("--dry") and not word.quoted for word in grammar.words(line))


def _has_other_names(parsed: Parsed, context: Context) -> bool:
    """Return whether a line has arguments that only its command can look up."""
    resolved = (Where, bool, AppRef) if context.target else (Where, bool)
    return not all(isinstance(getattr(parsed.args, name), resolved) for name in parsed.args.model_fields_set)


async def _no_dry_run(write: ClusterWrite) -> Json:
    raise Refused(f"A suggestion sends no dry run of {write.target}.")
