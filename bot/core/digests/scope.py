"""What a digest is about: one namespace, cluster or app, or several of them."""

from dataclasses import dataclass

from bot.core.args import AppRef
from bot.core.lock_messages import format_lock_place
from bot.core.plan import Place
from bot.core.text.tokenizer import quote


@dataclass(frozen=True, slots=True)
class DigestScope:
    """One place at least; one without a namespace is a whole cluster. With an `app` it is about that alone."""

    places: tuple[Place, ...]
    app: AppRef | None = None

    def __str__(self) -> str:
        *first, last = map(str, self.places)
        places_text = f"{', '.join(first)} and {last}" if first else last
        return f"{self.app} in {places_text}" if self.app else places_text

    @property
    def line(self) -> str:
        """The line that shows it."""
        return f"digest{f' {self.app}' if self.app else ''}{self._place_options}"

    @property
    def options(self) -> str:
        """The options that select this scope after `digest schedule daily 9:00`."""
        return f"{f' --app {self.app}' if self.app else ''}{self._place_options}"

    @property
    def _place_options(self) -> str:
        return "".join(
            (*(f" --also {quote(str(place))}" for place in self.places[1:]), format_lock_place(self.places[0]))
        )
