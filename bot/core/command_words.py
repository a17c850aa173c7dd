"""The words by which a sentence leads to a command. Each command declares its own; `parsing/free_text/` reads them."""

from dataclasses import KW_ONLY, dataclass
from typing import Final, TypeAlias

Cue: TypeAlias = str | tuple[str, ...]
"""`"log tail"` needs one of its words in a sentence. `("log", "crash previous")` needs one word of each part."""


@dataclass(frozen=True, slots=True)
class Synonyms:
    """Phrases that stand for a command's name, where a plain string in `synonyms=` is not enough."""

    phrases: tuple[str, ...]
    _: KW_ONLY
    arguments: str = ""
    """What the phrases add to the command: `stop` is `scale` with `0`."""
    rank: int = 0
    """If several commands share a phrase, the requester chooses. The lowest rank is the first button."""
    fallback: bool = False
    """Try this command only if the line fits no other command with the phrase."""


@dataclass(frozen=True, slots=True)
class Keywords:
    """A rule that offers a command for a sentence that has one of its `cues`. Endings of words do not count."""

    arguments: str
    """The command's arguments, filled from the sentence: `{app} [--since={span}]`. Brackets make a word optional.

    `{number2}` is the second number. `parsing/free_text/entities.py` has the kinds of values.
    """
    cues: tuple[Cue, ...]
    _: KW_ONLY
    rank: int = 10_000
    """Of two rules that fit a sentence equally well, the lower rank wins. The default is after all built-in rules."""


CONFIG_WORDS: Final = "config configuration configmap setting"
TROUBLE_CUES: Final[tuple[Cue, ...]] = (
    "why wrong broke broken break crash crashloop crashloopbackoff imagepullbackoff oom oomkill fail down dead die",
    "dying slow latency hang timeout flap unhealthy 5xx 500s 502s 503s 504s problem issue trouble fire wtf",
    ("time", "out"),
)
