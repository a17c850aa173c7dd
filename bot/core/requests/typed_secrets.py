"""Refuse a line that holds a secret, before it is stored, audited or quoted in an error."""

import re
from dataclasses import replace
from typing import Final

from bot.core.errors import Forbidden, HelpWanted, Refused, SteersmanError, UsageError
from bot.core.inbox import Request
from bot.core.masking import MASK, redact_line
from bot.core.parsing.command_parser import CommandParser
from bot.core.people import Actor
from bot.core.requests.interpreter import RequestInterpreter
from bot.core.text.tokenizer import shorten

_ROTATE: Final = "If you typed a real value, rotate it: others may have read it."
_ADVICE: Final = f"Keep it in a Secret. {_ROTATE}"
_SETTING: Final = re.compile(rf"(?<!\S)(\w[\w./:-]*)={re.escape(MASK)}")
_PLACE: Final = re.compile(r"\s(?:in|on|-n|--cluster)\s+[-a-z0-9/]+(?!\S)")
_SECRET_COMMAND: Final = re.compile(
    r"\b(?:secrets?\s+(?:set|unset|add|create|put)|(?:set|add|create|patch)\s+secrets?)\b", re.I
)
_CONFIG: Final = re.compile(r"\bconfig\b", re.IGNORECASE)
_UNNAMED_VALUE: Final = re.compile(r"(?:\]|\.value)=", re.IGNORECASE)


def mask_unnamed_value(line: str) -> str:
    """Return a line up to a value that only its file can judge, such as that of `env[0].value` or `args[1]`."""
    match = _CONFIG.search(line) and _UNNAMED_VALUE.search(line)
    return f"{line[: match.end()]}{MASK}" if match else line


def mask_secret_value(line: str) -> str:
    """Return a line without its secrets. Of one that sets a Secret and has `=`, only the command is left."""
    match = _SECRET_COMMAND.search(line)
    return f"{line[: match.end()]} {MASK}" if match and "=" in line else redact_line(line)


def refuse_secret(line: str) -> None:
    """Raise Refused for a line that holds a secret."""
    if (redacted_line := redact_line(line)) != line:
        setting = _SETTING.search(redacted_line)
        subject = f"{shorten(setting[1])} looks like a secret" if setting else "This line seems to hold a secret"
        raise Refused(f"{subject}, so I did not run the line or store the secret.", hint=_ADVICE)


async def refuse_redacted(interpreter: RequestInterpreter, request: Request, actor: Actor) -> None:
    """Raise for a typed line that holds a secret: Forbidden if the policy refuses it anyway, else Refused.

    The redacted line is interpreted only to find that out. It is never run, and never offered as a button.
    """
    if request.button or (redacted_line := redact_line(request.text)) == request.text:
        return
    redacted = replace(request, text=redacted_line, attachment="")
    try:
        topic = await interpreter.find_topic(redacted)
        await interpreter.resolve(
            await interpreter.parse_line(redacted_line, actor, redacted, topic), actor, redacted, redacted_line, topic
        )
    except Forbidden as error:
        error.hint = f"{error.hint} The line seems to hold a secret. {_ROTATE}".lstrip()
        raise
    except SteersmanError:
        pass
    refuse_secret(request.text)


def refuse_typed_secret(parser: CommandParser, line: str) -> None:
    """Raise Refused for a line that sets a Secret, is no valid command, and has more than a name and a key."""
    match = _SECRET_COMMAND.search(line)
    if match is None:
        return
    try:
        parser.parse(line)
    except HelpWanted:
        return
    except UsageError:
        rest = _PLACE.sub("", line[match.end() :])
        if len(rest.split()) > 2 or "=" in rest or ":" in rest:
            raise Refused(
                "This line may hold the value of a Secret, so I did not run or store it.",
                hint=f"{_ROTATE} `{parser.prefix} secret set NAME KEY` asks for the value in a form.",
            ) from None
