"""What the bot makes of a typed line, without carrying it out: the command in full, a question, or a sentence."""

from collections.abc import Iterator
from pathlib import Path

from rigs.chat import Bot

from bot.core.command import Decision
from bot.core.errors import HelpWanted, SteersmanError
from bot.core.request import Request
from bot.core.requests.last_apps import LastApps


def rows(name: str) -> Iterator[tuple[str, str]]:
    """The lines of a data file beside this one: what is typed, and what it means."""
    for line in (Path(__file__).parent / name).read_text().splitlines():
        if line and not line.startswith("#"):
            typed, _, means = line.partition("\t")
            yield typed, means


async def understood(bot: Bot, line: str, *, by: str = "alice", button: str = "") -> str:
    """`undo myapp --cluster dev -n shop`; `ASK line | line` for a question with buttons; `SAY …` for a sentence."""
    reader, request = bot.pipeline._understanding, Request("typed", by, bot.channel, line, button)
    reader._last_apps = LastApps()  # each line stands for itself
    try:
        actor = await bot.pipeline._directory.person(by)
        line = line if button else (await reader.said(request)).line
        parsed = await reader.parsed(line, actor, request, None)
        if isinstance(parsed.command, Decision):
            return parsed.line
        parsed, context = await reader.resolve(parsed, actor, request, line, None)
    except HelpWanted as wanted:
        return f"help {wanted.command}"
    except SteersmanError as error:
        if error.choices:
            return f"ASK {' | '.join(choice.line for choice in error.choices)}"
        return f"SAY {error.message} {error.hint}".strip()
    return parsed.line_at(context.place.cluster, context.place.namespace)


async def misunderstood(bot: Bot, name: str) -> list[str]:
    """The lines of a data file that mean something else to the bot than what stands beside them."""
    wrong, in_full = [], {}
    for typed, means in rows(name):
        got = await understood(bot, typed)
        if means.startswith("ASK "):
            right = got.startswith("ASK ") and set(means[4:].split(" | ")) <= set(got[4:].split(" | "))
        elif means.startswith("MISS "):  # a word is not understood, so what was meant is not offered
            right = got.startswith(("ASK ", "SAY ")) and means[5:] not in got
        elif means.startswith("SAY "):
            right = got.startswith("SAY ") and means[4:] in got
        else:
            in_full[means] = in_full.get(means) or await understood(bot, means)
            right = got == (means := in_full[means])
        if not right:
            wrong.append(f"{typed}: {got}, not {means}")
    return wrong
