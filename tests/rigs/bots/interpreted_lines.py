"""What the bot makes of a typed line, without carrying it out: the command in full, a question, or a sentence."""

from collections.abc import Iterator
from pathlib import Path

from rigs.bots.chat import Bot

from bot.core.command import Decision
from bot.core.errors import HelpWanted, SteersmanError
from bot.core.inbox import Request
from bot.core.requests.last_apps import LastApps


def read_rows(name: str) -> Iterator[tuple[str, str]]:
    """The lines of a data file beside this one: what is typed, and what it means."""
    for line in (Path(__file__).parents[1] / "data" / name).read_text().splitlines():
        if line and not line.startswith("#"):
            typed, _, expected = line.partition("\t")
            yield typed, expected


async def interpret_line(bot: Bot, line: str, *, by: str = "alice", button: str = "") -> str:
    """`undo myapp --cluster dev -n shop`; `ASK line | line` for a question with buttons; `SAY …` for a sentence."""
    interpreter, request = bot.pipeline._interpreter, Request("typed", by, bot.channel, line, button)
    interpreter._last_apps = LastApps()  # each line stands for itself
    try:
        actor = await bot.pipeline._directory.get_person(by)
        line = line if button else (await interpreter.resolve_button(request)).line
        parsed = await interpreter.parse_line(line, actor, request, None)
        if isinstance(parsed.command, Decision):
            return parsed.line
        parsed, context = await interpreter.resolve(parsed, actor, request, line, None)
    except HelpWanted as help_request:
        return f"help {help_request.command}"
    except SteersmanError as error:
        if error.choices:
            return f"ASK {' | '.join(choice.line for choice in error.choices)}"
        return f"SAY {error.message} {error.hint}".strip()
    return parsed.format_line_at(context.place.cluster, context.place.namespace)


async def find_misread_lines(bot: Bot, name: str) -> list[str]:
    """The lines of a data file that mean something else to the bot than what stands beside them."""
    wrong, in_full = [], {}
    for typed, expected in read_rows(name):
        actual = await interpret_line(bot, typed)
        if expected.startswith("ASK "):
            is_correct = actual.startswith("ASK ") and set(expected[4:].split(" | ")) <= set(actual[4:].split(" | "))
        elif expected.startswith("MISS "):  # a word is not understood, so what was meant is not offered
            is_correct = actual.startswith(("ASK ", "SAY ")) and expected[5:] not in actual
        elif expected.startswith("SAY "):
            is_correct = actual.startswith("SAY ") and expected[4:] in actual
        else:
            in_full[expected] = in_full.get(expected) or await interpret_line(bot, expected)
            is_correct = actual == (expected := in_full[expected])
        if not is_correct:
            wrong.append(f"{typed}: {actual}, not {expected}")
    return wrong
