"""Handle reads that are forbidden or find nothing: continue without them, or suggest similar names."""

from collections.abc import Awaitable, Callable
from typing import Final, TypeVar

from bot.core.cluster import Reader, ServedKind
from bot.core.errors import Choice, Forbidden, NotFound, SteersmanError
from bot.core.reply import Note, Tone
from bot.core.text.suggest import find_nearest, format_did_you_mean

T = TypeVar("T")

NOT_EVERYTHING: Final = "Not everything is shown."
"""Begins the note of an answer that covers only a part. The pipeline never lets such an answer be green."""


class PermittedReads:
    """Skips forbidden reads, and collects one note that says what is missing and why."""

    def __init__(self) -> None:
        self._refusals: dict[str, Forbidden] = {}

    async def get(self, reading: Awaitable[T], default: T) -> T:
        """Return what was read; `default` where it may not be, or the cluster does not serve it. Outages raise."""
        try:
            return await reading
        except Forbidden as error:
            self.add(error)
        except NotFound:
            pass
        return default

    def add(self, *refusals: Forbidden) -> None:
        """Remember what was refused elsewhere."""
        self._refusals.update((error.message, error) for error in refusals)

    @property
    def notes(self) -> tuple[Note, ...]:
        """The note, () where everything was seen."""
        if not self._refusals:
            return ()
        hint = next(iter(self._refusals.values())).hint if len(self._refusals) == 1 else ""
        return (Note(" ".join(filter(None, (NOT_EVERYTHING, *self._refusals, hint))), Tone.WARN),)


async def suggest_similar_names(
    reader: Reader, kind: ServedKind, namespace: str, name: str, error: NotFound, line: Callable[[str], str]
) -> NotFound:
    """Return a NotFound error with similar names; `line` builds the command for each suggestion."""
    hint = error.hint
    try:
        similar = find_nearest(name, await reader.objects.list_names(kind, namespace if kind.namespaced else ""))
    except Forbidden:
        similar, hint = (), ""  # the hint is to list them
    except SteersmanError:
        return error
    choices = [Choice(other, line(other)) for other in similar]
    place = f"in {reader.cluster}/{namespace}" if kind.namespaced else f"on {reader.cluster}"
    message = f"There is no {kind.singular or kind.kind.lower()} `{name}` {place}."
    return NotFound(message, hint=format_did_you_mean(similar) or hint, choices=choices)
