"""How far a typed line is from the command that its writer meant: it runs, or a button or a form leads there."""

from dataclasses import dataclass
from enum import StrEnum

from rigs.bots.chat import Bot
from rigs.bots.interpreted_lines import interpret_line

from bot.core.command import Query
from bot.core.errors import NotFound, SteersmanError
from bot.core.inbox import Request
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.free_text.word_classifier import is_change
from bot.core.reply import COMMAND_FORM
from bot.core.requests.last_apps import LastApps


class Reach(StrEnum):
    RUNS = "runs"
    BUTTON = "one tap: a button"
    FORM = "two taps: a form"
    MISSED = "missed"
    WRONG_CHANGE = "wrong change"


@dataclass(frozen=True, slots=True)
class Outcome:
    """`shown` is the line that would run, or the headline and the buttons of the reply."""

    reach: Reach
    shown: str


async def measure_line(bot: Bot, typed: str, meant: str, *, by: str = "bob") -> Outcome:
    """Type a line, without carrying out a change. `meant` has the right lines or command names, with ` | ` between.

    A query, a button and a form are compared by their command. A change that would run must have the right arguments,
    unless `meant` has none. An answer that a name does not exist is right if the right line gets it too.
    """
    parser = bot.pipeline._interpreter.parser
    right = {find_name(parser, line) for line in meant.split(" | ")} - {""}
    reading = await interpret_line(bot, typed, by=by)
    if not reading.startswith(("ASK ", "SAY ")):
        if is_change(parser.parse(reading)):
            lines = [await interpret_line(bot, line, by=by) for line in meant.split(" | ")]
            is_right = drop_reason(parser, reading) in [drop_reason(parser, line) for line in lines]
            is_right = is_right or find_name(parser, reading) in meant.split(" | ")
            return Outcome(Reach.RUNS if is_right else Reach.WRONG_CHANGE, reading)
        if find_name(parser, reading) in right:
            return Outcome(Reach.RUNS, reading)
    bot.pipeline._interpreter._last_apps = LastApps()
    reply = (await bot.says(typed, by=by)).reply
    shown = " ".join((reply.headline[:70], *(f"[{button.label}]" for button in reply.buttons())))
    forms = [button.form == COMMAND_FORM for button in reply.buttons() if find_name(parser, button.line) in right]
    if not forms and reply.headline in await list_missing_names(bot, meant, by):
        return Outcome(Reach.RUNS, shown)
    return Outcome(Reach.MISSED if not forms else Reach.FORM if all(forms) else Reach.BUTTON, shown)


async def list_missing_names(bot: Bot, meant: str, by: str) -> list[str]:
    """Return the answers of the right lines that name something which the demo does not have."""
    actor = await bot.pipeline._directory.get_person(by)
    check = bot.pipeline._build_suggestion_check(actor, Request("right", by, bot.channel), None)
    failures = [await check.find_failure(line) for line in meant.split(" | ") if "--help" not in line]
    return [failure.message for failure in failures if isinstance(failure, NotFound)]


def find_name(parser: CommandParser, line: str) -> str:
    """Return the name of a line's command; "" for a line without one."""
    try:
        return parser.parse(line).command.name if parser.find_command(parser.split_words(line))[0] else ""
    except SteersmanError:
        command, _ = parser.find_command(parser.split_words(line))
        return command.name if command else ""


def drop_reason(parser: CommandParser, line: str) -> str:
    """Return a change without its reason, which is free text."""
    if line.startswith(("ASK ", "SAY ")) or isinstance((parsed := parser.parse(line)).command, Query):
        return line
    return parser.replace_args(parsed, reason="").full_line
