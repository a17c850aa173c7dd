"""Tell the requester which words of a kubectl line had no effect."""

from collections.abc import Sequence
from itertools import pairwise
from typing import Final

from bot.core.parsing.command_parser import Parsed
from bot.core.parsing.usage import list_parameters
from bot.core.reply import Note
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import Token, shorten

_IGNORED: Final = {
    ("-w", "--watch", "-f", "--follow"): "an answer shows the state of now",
    ("--wait", "--timeout", "--request-timeout"): "I use my own time limits",
    ("--record",): "the audit records every change",
    ("--no-headers", "--timestamps", "--prefix"): "the layout of an answer is fixed",
}
"""The options that are dropped when a line of kubectl is translated, and why."""


def describe_ignored_options(words: Sequence[Token], parsed: Parsed) -> tuple[Note, ...]:
    """Return a note for each group of typed options that the command did not take."""
    set_parameters = (
        parameter for parameter in list_parameters(type(parsed.args)) if parameter.field in parsed.args.model_fields_set
    )
    used = {spelling for parameter in set_parameters for spelling in parameter.spellings}
    typed = dict.fromkeys(word.text.partition("=")[0] for word in words if not word.quoted)
    notes = [
        Note(f"I ignored {join_names(ignored)}: {reason}.")
        for options, reason in _IGNORED.items()
        if (ignored := [option for option in typed if option in options and option not in used])
    ]
    if parsed.command.name == "job run" and (name := _find_job_name(words, parsed)):
        notes.append(Note(f"I ignored the name `{shorten(name)}`: the Job is named after its CronJob."))
    return tuple(notes)


def _find_job_name(words: Sequence[Token], parsed: Parsed) -> str:
    """Return the NAME of `kubectl create job NAME --from=cronjob/…`, "" for another line."""
    texts = [word.text for word in words]
    if "create" not in texts or not any(text.startswith("--from") for text in texts):
        return ""
    pairs = list(pairwise(texts))[texts.index("create") + 1 :]
    names = (text for before, text in pairs if before == "job" or "cronjob/" in before or "cj/" in before)
    return next((name for name in names if name[:1].isalpha() and name not in parsed.full_line.split()), "")
