"""Options and pipes of kubectl that our commands spell differently, or do not need."""

import re
from collections.abc import Sequence
from typing import Final

from bot.core.errors import UsageError
from bot.core.parsing.free_text.kubectl_words import strip_kubectl, translate_kubectl
from bot.core.text.tokenizer import Token, tokenize

# Only what changes how a terminal shows an answer is dropped. `--force` and filters stay, and are refused.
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
    )
)
_VERB: Final = re.compile(r"(get|rollout|set|auth|create|edit|diff|logs|top|config) |events .*--for")
_AMOUNTS: Final = re.compile(r" --(requests|limits)[= ](\S+)")
_DRY_RUN: Final = re.compile(r"(?<!\S)[-\u2013\u2014]{1,2}dry-run=(?:server|client|true|(none|false))\b", re.IGNORECASE)


def normalize_dry_run(line: str) -> str:
    """Write kubectl's `--dry-run=server` and `=client` as our switch, and drop `=none`. Quoted text stays as it is."""
    for match in reversed(list(_DRY_RUN.finditer(line))[-2:]):
        rewritten = f"{line[: match.start()]}{'' if match[1] else '--dry-run'}{line[match.end() :]}"
        if _count_dry_run_values(rewritten) < _count_dry_run_values(line):
            line = rewritten
    return line


def _count_dry_run_values(line: str) -> int:
    return sum(not word.quoted and _DRY_RUN.match(word.text) is not None for word in tokenize(line))


def translate_kubectl_options(words: Sequence[Token]) -> tuple[Token, ...]:
    """Rewrite a line that begins with `kubectl` or one of its verbs. All from a quoted word on stays as it is."""
    if len(strip_kubectl(words)) == len(words) and not _VERB.match(" ".join(word.text for word in words)):
        return tuple(words)
    end = next((at for at, word in enumerate(words) if word.quoted or " " in word.text), len(words))
    line = " ".join(word.text for word in words[:end])
    for pattern, replacement in _REWRITES:
        line = pattern.sub(replacement, line)
    if "set resources " in line:
        line = _translate_resources(line)
    return (*map(Token, line.split()), *words[end:])


def is_mistyped_option(words: Sequence[Token], error: UsageError) -> bool:
    """Return whether the error corrects an option, and that option is none of kubectl's."""
    corrects = bool(error.choices) and any(name.startswith("--") for name in error.suggestions)
    return corrects and translate_kubectl(translate_kubectl_options(words)) == tuple(words)


def _translate_resources(line: str) -> str:
    """Write `--requests=cpu=1 --limits=cpu=2` as `cpu=1/2`."""
    amounts: dict[str, str] = {}
    repeated = []
    for option, pairs in sorted(_AMOUNTS.findall(line), reverse=True):
        for name, _, amount in (pair.partition("=") for pair in pairs.split(",")):
            amount_text = amount if option == "requests" else f"/{amount}"
            if name in amounts and (option == "requests" or "/" in amounts[name]):
                repeated.append(f"{name}={amount_text}")  # `resources` refuses it
            else:
                amounts[name] = amounts.get(name, "") + amount_text
    return " ".join((_AMOUNTS.sub("", line), *(f"{name}={amount}" for name, amount in amounts.items()), *repeated))
