"""What the bot answers, as values: a `Reply` and its closed set of parts. Renderers (console, Slack) live elsewhere.

All text in here is plain and untrusted: no markup, no mentions. A renderer escapes every string that it shows.
The only marks it may honour are backticks around a word, which mean "code".
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, field, replace
from enum import StrEnum
from typing import Final, Self, TypeAlias

from bot.core.json_values import ADDED, stored_as
from bot.core.people import Actor


class Tone(StrEnum):
    """The tone of a reply. It selects only the mark before the headline (✓, ✗, …)."""

    PLAIN = "plain"
    GOOD = "good"
    BAD = "bad"
    WARN = "warn"
    WAIT = "wait"


@dataclass(frozen=True, slots=True)
class Text:
    """A paragraph; line breaks are kept."""

    text: str


@dataclass(frozen=True, slots=True)
class Note:
    """A side note ("an HPA owns the replicas"). `tone` WARN draws attention."""

    text: str
    tone: Tone = Tone.PLAIN


@dataclass(frozen=True, slots=True)
class Fields:
    """Label and value pairs, in order."""

    items: tuple[tuple[str, str], ...]


@dataclass(frozen=True, slots=True)
class Bullets:
    """Lines of a list under a title."""

    title: str
    lines: tuple[str, ...]


@dataclass(frozen=True, slots=True)
class Table:
    """Rows under headers. `total` is the number of rows that exist where not all are given.

    `newest_last`: the last rows count the most, and stay where not all of them fit.
    """

    columns: tuple[str, ...]
    rows: tuple[tuple[str, ...], ...]
    total: int | None = None
    newest_last: bool = field(default=False, metadata=ADDED)


@dataclass(frozen=True, slots=True)
class Chart:
    """Numbers as bars: each of the `series` has a name, and a value for each label. `table` says the same."""

    title: str
    labels: tuple[str, ...]
    series: tuple[tuple[str, tuple[int, ...]], ...]

    @property
    def table(self) -> Table:
        return Table(("", *self.labels), tuple((name, *map(str, values)) for name, values in self.series))


@dataclass(frozen=True, slots=True)
class Code:
    """Preformatted text (logs, YAML). `cut` says in words what was left out."""

    text: str
    title: str = ""
    cut: str = ""


class DiffSign(StrEnum):
    """What a line of a diff is."""

    GONE = "-"
    NEW = "+"
    SAME = " "
    WHERE = "@"


@dataclass(frozen=True, slots=True)
class Diff:
    """The change of one object: `title` names it, each line has its sign."""

    title: str
    lines: tuple[tuple[DiffSign, str], ...]


@dataclass(frozen=True, slots=True)
class Progress:
    """A rollout under way: `done` of `total` pods, and the sentence beside the bar."""

    done: int
    total: int
    text: str


class Style(StrEnum):
    """How a button looks."""

    PLAIN = "plain"
    PRIMARY = "primary"
    DANGER = "danger"


@dataclass(frozen=True, slots=True)
class Draft:
    """A text that a form lets a person edit. `name` is its file's, which tells the format.

    `original` is the text as it was read, `text` as it is now. Neither holds a secret: each has a placeholder.
    """

    name: str
    original: str = field(metadata=stored_as("shown"))
    text: str


SECRET_FORM: Final = "secret value"  # noqa: S105 - the name of a form  # pragma: allowlist secret
"""The `form` of a button whose answer is never stored, logged or shown."""
MANIFESTS_FORM: Final = "manifests"
"""The `form` of a button that asks for Kubernetes objects as YAML, typed or as a file."""
COMMAND_FORM: Final = "command form"
"""The `form` of a button that asks for all arguments of the command that its line names."""
NO_MANIFESTS: Final = Draft("YAML", "", "")
"""What the form for YAML begins with."""


@dataclass(frozen=True, slots=True)
class Button:
    """A stored command line. `ask` is the sentence of a confirm dialog, empty for none; `only` who may press it.

    `form` names an option of the line ("reason") that the front end asks for in a form, empty for none. With `open`, a
    query's answer is visible to everyone. `id` is empty until the pipeline has stored the line. `shown_to` are the ids
    of the people who see it, () for all: a front end that cannot hide a button shows it to all, and the pipeline checks
    each press.

    With a `draft` the form shows that text, and what becomes of it is stored: the line gets its id as `--draft`.
    `answers` are the names and values that a command's form is filled with.
    """

    label: str
    line: str
    style: Style = Style.PLAIN
    ask: str = ""
    only: str = ""
    form: str = ""
    open: bool = False
    id: str = ""
    shown_to: tuple[str, ...] = field(default=(), metadata=ADDED)
    draft: Draft | None = field(default=None, metadata=ADDED)
    answers: tuple[tuple[str, str], ...] = field(default=(), metadata=ADDED)


@dataclass(frozen=True, slots=True)
class Buttons:
    """A row of buttons."""

    items: tuple[Button, ...]


@dataclass(frozen=True, slots=True)
class Mention:
    """People to notify of this message, each once; `groups` names the groups that they were taken from.

    `text` gives the reason ("please decide"). A front end's own group is named by its id and notified as a whole;
    `members` are its members to notify.
    """

    people: tuple[Actor, ...]
    groups: tuple[str, ...] = ()
    text: str = ""
    members: tuple[Actor, ...] = ()


@dataclass(frozen=True, slots=True)
class Link:
    """A link to another message of the bot, whose `key` this is.

    A front end that can link to messages fills in the `url`. Without one nothing is shown.
    """

    text: str
    key: str
    url: str = ""


Part: TypeAlias = Text | Note | Fields | Bullets | Table | Chart | Code | Diff | Progress | Buttons | Mention | Link


@dataclass(frozen=True, slots=True)
class Reply:
    """One message. `place` is the place it is about ("prod/shop"), shown first; `headline` is a complete sentence.

    `requester` is the name of the person whose change it tells of, shown where other people read along.
    """

    headline: str
    tone: Tone = Tone.PLAIN
    parts: tuple[Part, ...] = ()
    place: str = ""
    requester: str = field(default="", metadata=ADDED)

    def plus(self, *parts: Part) -> Self:
        return replace(self, parts=(*self.parts, *parts))

    def with_buttons(self, change: Callable[[Button], Button]) -> Self:
        """Return a copy with the buttons replaced."""
        return replace(
            self,
            parts=tuple(
                Buttons(tuple(change(button) for button in part.items)) if isinstance(part, Buttons) else part
                for part in self.parts
            ),
        )

    def buttons(self) -> tuple[Button, ...]:
        return tuple(button for part in self.parts if isinstance(part, Buttons) for button in part.items)


def fields(items: Iterable[tuple[str, str | None]]) -> Fields:
    """Fields without the empty ones."""
    return Fields(tuple((label, value) for label, value in items if value))


# Former names, which command files may import.
Sign = DiffSign
