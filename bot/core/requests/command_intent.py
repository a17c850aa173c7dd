"""Let only an order change anything. For any other typed line, offer the change as a button."""

import re
from itertools import takewhile
from typing import Final

from bot.core.args import AppRef
from bot.core.command import Context
from bot.core.errors import Ambiguous, Choice
from bot.core.image import MOVING_TAGS, Image
from bot.core.listing import pluralize
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.free_text.conditions import find_condition, is_time
from bot.core.parsing.free_text.question_marks import is_question, is_quotation
from bot.core.parsing.usage import list_parameters
from bot.core.rollouts.deploy_targets import choose_deploy_targets
from bot.core.rollouts.known_images import is_known_tag
from bot.core.text.tokenizer import Token, quote, shorten

_VERSION: Final = re.compile(r"[0-9/:@]|^v[-._]")
_NUMBER_WITH_UNIT: Final = re.compile(r"(?![0-9a-f]{6,}$)[0-9]+[a-z][a-z0-9.]*")  # `26th`, `1h30m`, but no commit
_DIRECTIONS: Final = {"up": "more", "out": "more", "down": "fewer"}


def require_imperative(parser: CommandParser, parsed: Parsed, typed: str, button: str) -> None:
    """Raise Ambiguous, with the line `button`, if the typed line is a question, a quotation or has a condition."""
    choices = [Choice(button, button)]
    hint = "Press the button if you want it done."
    if is_quotation(parser, typed):
        raise Ambiguous("This is a quotation, so I changed nothing.", hint=hint, choices=choices)
    if is_question(typed):
        unmarked = button
        for word in parser.split_words(typed):  # `A=1?` may ask about `A=1`, or set `A` to `1?`
            if word.is_value and not word.quoted:
                unmarked = unmarked.replace(quote(word.text), quote(word.text.rstrip("?")))
        if unmarked != button:
            hint = "Press the line that you mean. In quotes, a `?` belongs to the value."
            choices.insert(0, Choice(unmarked, unmarked))
        raise Ambiguous("This is a question, so I changed nothing.", hint=hint, choices=choices)
    # Other commands have no room for further words: their line is refused while it is read.
    # A quoted reason is text, but a condition may follow it. `for` is no time in `silence myapp for 2h`.
    words = [word for word in parser.split_words(typed) if word.text != "for" and not word.quoted]
    if _takes_any_words(parsed) and (condition := find_condition(words, (str(getattr(parsed.args, "app", "")),))):
        raise Ambiguous(
            f"`{shorten(condition)}` may be a time or a condition, so I changed nothing.",
            hint=f"`{parsed.command.name}` acts at once. Press the button if you mean exactly its line.",
            choices=choices,
        )


def _takes_any_words(parsed: Parsed) -> bool:
    model = parsed.command.args
    return not model.takes_schedule and any(slot.positional and slot.repeated for slot in list_parameters(model))


def require_direction(parser: CommandParser, parsed: Parsed, typed: str, context: Context) -> None:
    """Raise Ambiguous if `scale up` would remove replicas, or `scale down` add some."""
    if parsed.command.name != "scale" or getattr(parsed.args, "more", False) or getattr(parsed.args, "fewer", False):
        return
    requested: int = getattr(parsed.args, "replicas", 0)
    words = [word.text.lower() for word in takewhile(lambda word: word.text[:2] != "--", parser.split_words(typed))]
    word = next((word for word in words if word in _DIRECTIONS and word != context.app.name), "")
    if not word or len(context.app.workloads) > 1:  # of several workloads, `scale` asks which, with the exact line
        return
    current, direction = context.app.workloads[0].replicas, _DIRECTIONS[word]
    if requested >= current if direction == "more" else requested <= current:
        return
    place = (context.place.cluster, context.place.namespace)
    raise Ambiguous(
        f"{context.app.name} has {pluralize(current, 'replica')}, so {requested} is not `{word}`. I changed nothing.",
        hint="Which one do you mean?",
        choices=[
            Choice(f"{requested} {direction}", parser.replace_args(parsed, **{direction: True}).format_line_at(*place)),
            Choice(f"Scale to {requested}", parsed.format_line_at(*place)),
        ],
    )


async def require_version(parser: CommandParser, parsed: Parsed, typed: str, context: Context) -> None:
    """Raise Ambiguous if the version of a deploy is an unquoted word that the app is not known by."""
    word: str = getattr(parsed.args, "version", "")
    if parsed.command.name != "deploy" or not word or Token(word, quoted=True) in parser.split_words(typed):
        return
    if word in MOVING_TAGS or (_VERSION.search(word) and not is_time(word) and not _NUMBER_WITH_UNIT.fullmatch(word)):
        return

    def format_line(**fields: object) -> str:
        return parser.replace_args(parsed, **fields).format_line_at(context.place.cluster, context.place.namespace)

    def format_line_for(app: str, container: str) -> str:
        return format_line(app=AppRef.parse(app), container=container or None)

    targets = choose_deploy_targets(context.app, getattr(parsed.args, "container", None) or "", format_line_for, word)
    try:
        Image.resolve(word, targets.selected[0].container.image)
    except ValueError:  # `deploy` says what is wrong with it
        return
    if await is_known_tag(context, targets.selected[0], word):
        return
    raise Ambiguous(
        f"Is `{shorten(word)}` an image tag? I know no such version of {context.app.name}, so I changed nothing.",
        hint="`deploy` acts at once: it cannot follow a time or a condition.",
        choices=[
            Choice("Show the known versions", format_line(version="")),
            Choice(f"Deploy the tag {word}", format_line()),
        ],
    )
