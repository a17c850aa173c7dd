"""Parse and format places as people type them: `to prod`, `in shop`, `myapp@prod`, `in prod/shop`.

Nothing is looked up here: the resolver decides whether a word is a cluster or a namespace.
"""

import re
from collections.abc import Collection, Sequence
from typing import Final

from bot.core.args import Args, TypedPlace, cluster_name, label
from bot.core.errors import NotFound, UsageError
from bot.core.schedules.parser import is_day_or_time
from bot.core.text.suggest import join_names
from bot.core.text.tokenizer import Token, quote, shorten

PREPOSITIONS: Final = frozenset({"to", "in", "on", "at", "from", "into"})

_BEFORE_TIMES: Final = frozenset({"at", "on", "to"})  # monday to friday
_MOST_NAMED: Final = 3  # places that an error repeats; a place has two names at most
# The @ of an image digest never marks a place, even if the digest is too short.
_DIGEST: Final = r"(?!sha(?:256|512):|[a-z0-9]+:[0-9A-Fa-f]{32,}$)"
_AT_PLACE: Final = re.compile(rf"(?P<word>[^@]+)@{_DIGEST}(?P<place>[A-Za-z0-9][-A-Za-z0-9_./:@]*)", re.ASCII)


class UnknownPlace(NotFound):
    """`word` was said as a place, and is none; `known_names` are the names that it could be."""

    def __init__(self, word: str, known_names: Sequence[str], message: str, *, hint: str) -> None:
        super().__init__(message, hint=hint)
        self.word = word
        self.known_names = tuple(known_names)


def extract_places(
    words: Sequence[Token], *, takes_number: bool, takes_schedule: bool = False, takes_values: bool = False
) -> tuple[tuple[Token, ...], tuple[str, ...]]:
    """Split the words of a line into arguments and places.

    With `takes_number`, `to 5` says how many, not where; with `takes_schedule`, `on monday at 9:00` says when; with
    `takes_values`, `mail=me@example.com` is a value. Raises UsageError for a preposition with nothing behind it.
    """
    rest: list[Token] = []
    places: list[str] = []
    remaining = iter(words)
    for word in remaining:
        if not word.quoted and word.text.lower() in PREPOSITIONS:
            place = next(remaining, Token(""))
            if not place.text:
                raise UsageError(
                    f"`{word.text}` needs a place.",
                    hint=f"Name a cluster or a namespace after it: `{word.text} prod`.",
                    field="where",
                )
            if takes_number and word.text.lower() == "to" and place.text.lstrip("-").isdecimal():
                rest.append(place)
            elif takes_schedule and word.text.lower() in _BEFORE_TIMES and is_day_or_time(place.text):
                rest += (word, place)
            else:
                places.append(place.text)
        elif not word.quoted and not (takes_values and "=" in word.text) and (match := _AT_PLACE.fullmatch(word.text)):
            rest.append(Token(match["word"]))
            places.append(match["place"])
        else:
            rest.append(word)
    return tuple(rest), tuple(places)


def build_typed_place(
    model: type[Args], cluster: str, namespace: str, words: Sequence[str], everywhere: bool
) -> TypedPlace:
    """The place that options and words say together.

    Raises UsageError where a name is malformed, or where they say more places than the command takes.
    """
    for text, check in ((cluster, cluster_name), (namespace, label), *((word, cluster_name) for word in words)):
        try:
            check(text) if text else None
        except ValueError as error:
            raise UsageError(f"`{shorten(text)}` is not a valid place: it {error}.", field="where") from error
    place_words = tuple(
        dict.fromkeys(word for word in words if not (cluster and namespace and word in (cluster, namespace)))
    )
    _check_single_place(model, cluster, namespace, place_words, everywhere)
    return TypedPlace(cluster, namespace, place_words, everywhere)


def split_place(word: str, clusters: Collection[str]) -> tuple[str, str]:
    """Split `prod/shop` into cluster and namespace; the namespace is "" where the word names a cluster alone.

    Contexts may be called `team/prod` or `arn:aws:eks:eu-west-1:1:cluster/shop`: a namespace holds no slash, so it
    follows the last one. Of an unknown name the part that looks like the known clusters is the cluster.
    """
    cluster, slash, namespace = word.rpartition("/")
    if word in clusters or not slash:
        return word, ""
    if cluster in clusters or word.count("/") not in {name.count("/") for name in clusters}:
        return cluster, namespace
    return word, ""


def format_place_options(place: TypedPlace) -> str:
    """The words for a place, for the end of a line."""
    return "".join(
        (
            f" --cluster {quote(place.cluster)}" if place.cluster else "",
            f" -n {quote(place.namespace)}" if place.namespace else "",
            " -A" if place.everywhere else "",
            *(f" in {quote(word)}" for word in place.words),
        )
    )


def quote_literal(text: str) -> str:
    """Quote the text if needed, so that it is one word and is not read as a place."""
    return f'"{text}"' if text.lower() in PREPOSITIONS or _AT_PLACE.fullmatch(text) else quote(text)


def _check_single_place(
    model: type[Args], cluster: str, namespace: str, words: Sequence[str], everywhere: bool
) -> None:
    """Refuse what cannot be one place, whatever the names turn out to mean."""
    names = [name for name in (cluster, namespace, *words) if name]
    if names and not model.takes_cluster:
        raise UsageError(f"This command takes no place, but you gave {join_names(names[:_MOST_NAMED])}.", field="where")
    if namespace and everywhere:
        raise UsageError(
            f"`-A` means all namespaces, and `{namespace}` is one of them.",
            hint="Leave one of the two out.",
            field="where",
        )
    # A word with a slash can only be split once the clusters are known: see `split_place`.
    plain = {name for name in names if "/" not in name}
    if len(plain) > (1 if everywhere or not model.takes_namespace else 2):
        raise UsageError(
            f"The place is given several times: {join_names(list(dict.fromkeys(names))[:_MOST_NAMED])}.",
            hint="Say one.",
            field="where",
        )
