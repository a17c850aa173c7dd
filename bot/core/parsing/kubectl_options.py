"""Options and pipes of kubectl that our commands spell differently, or do not need."""

import re
from collections.abc import Sequence
from typing import Final

from bot.core.parsing.kubectl_words import without_tool
from bot.core.text.tokenizer import Token

# Only what changes how a terminal shows an answer is dropped. `--force`, `--dry-run` and filters stay, and are refused.
_REWRITES: Final = tuple(
    (re.compile(pattern), replacement)
    for pattern, replacement in (
        (r" (-w|--watch|--no-headers|--record|--wait|--timestamps|--prefix)(=true|=false)?(?= |$)", ""),
        (r" --(request-)?timeout[= ]\S+", ""),
        (r"\b(get ev\w*\b.*) --sort-by[= ]\S*Timestamp\S*", r"\1"),
        (r"\b(top .*) --sort-by[= ]cpu\b", r"\1"),
        (r"\b(logs .*) tail (?:-n ?|-)([0-9]+)$", r"\1 --tail \2"),
        (r"\bevents(.*) --for[= ](\S+)", r"events \2\1"),
        (r"\b(get ev\w*\b.*) --field-selector[= ]type=Warning(?= |$)", r"\1 --warnings"),
        (r"\bdiff (?=-f)", "apply --dry-run "),
        (r"\bauth can-i --list\b", "can"),
        (r"\b(auth whoami|config (get-contexts|current-context))$", "whoami"),
        (r"\bedit (cm|configmaps?)[ /]", "config edit "),
        (r"\bcreate job(?: [a-z]\S*)? --from[= ](?:cronjob|cj)/(\S+)(?: [a-z]\S*)?", r"job run \1"),
        (r"\bset env (.*) --list\b", r"env get \1"),
        (r"\bset env ([^=]*?) (\w+)-(?= -|$)", r"env unset \1 \2"),
    )
)
_VERB: Final = re.compile(r"(get|rollout|set|auth|create|edit|diff|logs|top|config) |events .*--for")
_AMOUNTS: Final = re.compile(r" --(requests|limits)[= ](\S+)")


def with_our_options(words: Sequence[Token]) -> tuple[Token, ...]:
    """Rewrite a line that begins with `kubectl` or one of its verbs. All from a quoted word on stays as it is."""
    if len(without_tool(words)) == len(words) and not _VERB.match(" ".join(word.text for word in words)):
        return tuple(words)
    end = next((at for at, word in enumerate(words) if word.quoted or " " in word.text), len(words))
    line = " ".join(word.text for word in words[:end])
    for pattern, replacement in _REWRITES:
        line = pattern.sub(replacement, line)
    if "set resources " in line:
        line = _resources(line)
    return (*map(Token, line.split()), *words[end:])


def _resources(line: str) -> str:
    """Write `--requests=cpu=1 --limits=cpu=2` as `cpu=1/2`."""
    amounts: dict[str, str] = {}
    for option, pairs in sorted(_AMOUNTS.findall(line), reverse=True):
        for name, _, amount in (pair.partition("=") for pair in pairs.split(",")):
            amounts[name] = amount if option == "requests" else f"{amounts.get(name, '')}/{amount}"
    return " ".join((_AMOUNTS.sub("", line), *(f"{name}={amount}" for name, amount in amounts.items())))
