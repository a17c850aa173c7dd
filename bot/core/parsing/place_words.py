"""Parse and format places as people type them: `to prod`, `in shop`, `myapp@prod`, `in prod/shop`.

Nothing is looked up here: the resolver decides whether a word is a cluster or a namespace.
"""

import re
from collections.abc import Collection, Sequence
from typing import Final

from bot.core.args import Args, Where, cluster_name, label
from bot.core.errors import NotFound, UsageError
from bot.core.schedules.typed import says_when
from bot.core.text.suggest import listed
from bot.core.text.tokenizer import Token, quote, short

PREPOSITIONS: Final = frozenset({"to", "in", "on", "at", "from", "into"})

_BEFORE_TIMES: Final = frozenset({"at", "on", "to"})  # monday to friday
_MOST_NAMED: Final = 3  # places that an error repeats; a place has two names at most
# The @ of an image digest never marks a place, even if the digest is too short.
_DIGEST: Final = r"(?!sha(?:256|512):|[a-z0-9]+:[0-9A-Fa-f]{32,}$)"
_AT: Final = re.compile(rf"(?P<word>[^@]+)@{_DIGEST}(?P<place>[A-Za-z0-9][-A-Za-z0-9_./:@]*)", re.ASCII)


class UnknownPlace(NotFound):
    """`word` was said as a place, and is none; `known` are the names that it could be."""

    def __init__(self, word: str, known: Sequence[str], message: str, *, hint: str) -> None:
        super().__init__(message, hint=hint)
        self.word = word
        self.known = tuple(known)


def extract_places(
    words: Sequence[Token], *, number_wanted: bool, schedule_wanted: bool = False, values_wanted: bool = False
) -> tuple[tuple[Token, ...], tuple[str, ...]]:
    """Split the words of a line into arguments and places.

    With `number_wanted`, `to 5` says how many, not where; with `schedule_wanted`, `on monday at 9:00` says when; with
    `values_wanted`, `mail=me@example.com` is a value. Raises UsageError for a preposition with nothing behind it.
    """
    rest: list[Token] = []
    places: list[str] = []
    coming = iter(words)
    for word in coming:
        if not word.quoted and word.text.lower() in PREPOSITIONS:
            place = next(coming, Token(""))
            if not place.text:
                raise UsageError(
                    f"`{word.text}` needs a place.",
                    hint=f"Name a cluster or a namespace after it: `{word.text} prod`.",
                    field="where",
                )
            if number_wanted and word.text.lower() == "to" and place.text.lstrip("-").isdecimal():
                rest.append(place)
            elif schedule_wanted and word.text.lower() in _BEFORE_TIMES and says_when(place.text):
                rest += (word, place)
            else:
                places.append(place.text)
        elif not word.quoted and not (values_wanted and "=" in word.text) and (found := _AT.fullmatch(word.text)):
            rest.append(Token(found["word"]))
            places.append(found["place"])
        else:
            rest.append(word)
    return tuple(rest), tuple(places)


def where(model: type[Args], cluster: str, namespace: str, words: Sequence[str], everywhere: bool) -> Where:
    """The place that options and words say together.

    Raises UsageError where a name is malformed, or where they say more places than the command takes.
    """
    for text, check in ((cluster, cluster_name), (namespace, label), *((word, cluster_name) for word in words)):
        try:
            check(text) if text else None
        except ValueError as error:
            raise UsageError(f"`{short(text)}` is not a valid place: it {error}.", field="where") from error
    said = tuple(dict.fromkeys(word for word in words if not (cluster and namespace and word in (cluster, namespace))))
    _agree(model, cluster, namespace, said, everywhere)
    return Where(cluster, namespace, said, everywhere)


def split_place(word: str, clusters: Collection[str]) -> tuple[str, str]:
    """Split `prod/shop` into cluster and namespace; the namespace is "" where the word names a cluster alone.

    Contexts may be called `team/prod` or `arn:aws:eks:eu-west-1:1:cluster/shop`: a namespace holds no slash, so it
    follows the last one. Of an unknown name the part that looks like the known clusters is the cluster.
    """
    cluster, slash, namespace = word.rpartition("/")
    if word in clusters or not slash:
        return word, ""
    if cluster in clusters or word.count("/") not in {known.count("/") for known in clusters}:
        return cluster, namespace
    return word, ""


def place_options(place: Where) -> str:
    """The words for a place, for the end of a line."""
    return "".join(
        (
            f" --cluster {quote(place.cluster)}" if place.cluster else "",
            f" -n {quote(place.namespace)}" if place.namespace else "",
            " -A" if place.everywhere else "",
            *(f" in {quote(word)}" for word in place.words),
        )
    )


def literal(text: str) -> str:
    """Quote the text if needed, so that it is one word and is not read as a place."""
    return f'"{text}"' if text.lower() in PREPOSITIONS or _AT.fullmatch(text) else quote(text)


def _agree(model: type[Args], cluster: str, namespace: str, words: Sequence[str], everywhere: bool) -> None:
    """Refuse what cannot be one place, whatever the names turn out to mean."""
    names = [name for name in (cluster, namespace, *words) if name]
    if names and not model.takes_cluster:
        raise UsageError(f"This command takes no place, but you gave {listed(names[:_MOST_NAMED])}.", field="where")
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
            f"The place is given several times: {listed(list(dict.fromkeys(names))[:_MOST_NAMED])}.",
            hint="Say one.",
            field="where",
        )
