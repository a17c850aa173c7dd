"""Classify the words of a line by the known names, and arrange them in a command's order."""

import re
from collections.abc import Container, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Final

from rapidfuzz import process
from rapidfuzz.distance import OSA

from bot.core.args import KIND_WORDS, AppRef
from bot.core.command import Action, Command, Query
from bot.core.parsing.command_parser import Parsed
from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.text.tokenizer import Token

VALUE: Final = re.compile(r"v?[0-9][0-9A-Za-z_.+-]*|[+-][0-9]+|@?sha256:\S+|\S*[=:_]\S*", re.ASCII)
_SHORTEST_TYPO: Final = 3
_POD: Final = re.compile(r"(?P<owner>[a-z0-9.-]+?)-([a-z0-9]{6,10}-[a-z0-9]{5}|[a-z0-9]{5}|[0-9]+)")


@dataclass(frozen=True, slots=True)
class KnownNames:
    """The names that a person may say, in small letters.

    `clusters` also holds the environments, each with its clusters. `channel_apps` are the apps at the channel's place,
    `default_app` is the app last mentioned, and `default_app_place` the options for its place.
    """

    clusters: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    namespaces: frozenset[str] = frozenset()
    apps: frozenset[str] = frozenset()
    channel_apps: tuple[str, ...] = ()
    default_app: str = ""
    default_app_place: tuple[str, ...] = ()

    def is_place(self, word: str) -> bool:
        return word in self.clusters or word in self.namespaces

    def has_unknown_name(self, parsed: Parsed) -> bool:
        """Return whether a command names an app or a place that is not known."""
        app, args = getattr(parsed.args, "app", None), parsed.args
        if isinstance(app, AppRef) and app.name not in self.apps and not (args.names_incident or args.names_config_map):
            return True
        return any("/" not in word and not self.is_place(word.lower()) for word in parsed.where.words)

    def find_nearest(self, word: str) -> str:
        """The name that a word misspells or abbreviates, "" where there is none."""
        names = sorted({*self.clusters, *self.namespaces, *self.apps})
        completions = (name for name in names if len(word) >= _SHORTEST_TYPO and name.startswith(word))
        return correct_typo(word, names) or next(completions, "")

    def find_pod_owner(self, word: str) -> str:
        """The app or workload that a pod of this name belongs to, "" where it is no pod's name."""
        match = _POD.fullmatch(word)
        return match["owner"] if match and match["owner"] in self.apps else ""


@dataclass(frozen=True, slots=True)
class WordMeaning:
    """What one word is taken for. `option` holds words that stay together: `--to v1`."""

    app: str = ""
    value: str = ""
    quoted: bool = False
    cluster: str = ""
    namespace: str = ""
    option: tuple[str, ...] = ()
    sure: bool = True


def correct_typo(word: str, names: Iterable[str]) -> str:
    """Return the name that a word misses by one slip of the finger (two in a long word), or ""."""
    match = process.extractOne(word, sorted(names), scorer=OSA.distance, score_cutoff=1 + len(word) // 8)
    return match[0] if match and len(word) >= _SHORTEST_TYPO else ""


def is_change(parsed: Parsed) -> bool:
    """Return whether a line may change something. `resources myapp` only shows what is set."""
    is_read_only = parsed.command.name == "resources" and not getattr(parsed.args, "values", ())
    return not isinstance(parsed.command, Query) and not is_read_only


def has_app_slot(command: Command) -> bool:
    return "app" in command.args.model_fields


def is_strict(command: Command) -> bool:
    """Tell whether a change has no words besides its name, so that a line with that name is never a sentence."""
    return isinstance(command, Action) and not (command.keywords or command.synonyms)


def is_name(word: Token, names: KnownNames) -> bool:
    text = word.text.lower()
    return text in names.apps or names.is_place(text)


def list_unknown_words(
    words: Sequence[Token], names: KnownNames, ignored_words: Container[str] = PREPOSITIONS
) -> list[Token]:
    """The words that are no name, no value, and none of the `ignored_words` ones."""
    return [
        word
        for word in words
        if not (is_name(word, names) or word.text.lower() in ignored_words or VALUE.fullmatch(word.text))
    ]


def join_app_names(words: Sequence[Token], names: KnownNames) -> list[Token]:
    """Join `cart worker` where there is an app `cart-worker`, and the second word means nothing else."""
    joined = list(words[:1])
    for word in words[1:]:
        name = f"{joined[-1].text}-{word.text}".lower()
        if (
            len(joined) > 1
            and name in names.apps
            and not (word.quoted or is_name(word, names) or VALUE.fullmatch(word.text))
        ):
            joined[-1] = Token(name)
        else:
            joined.append(word)
    return joined


def join_kinds(words: Sequence[Token], filler: frozenset[str]) -> list[Token]:
    """`deployment web` as `deployment/web`; a kind without a name behind it, as in `the web deployment`, is dropped."""
    joined: list[Token] = []
    remaining = iter(zip(words, (*words[1:], Token("")), strict=False))
    for word, following in remaining:
        if word.quoted or word.text.lower() not in KIND_WORDS:
            joined.append(word)
        elif following.text and following.text.lower() not in filler | PREPOSITIONS:
            joined.append(Token(f"{word.text.lower()}/{following.text}"))
            next(remaining)
    return joined


def list_known_meanings(
    text: str, names: KnownNames, command: Command, *, only_place: bool = False
) -> Iterator[WordMeaning]:
    """What a known name may be for this command; nothing for a word that is none."""
    model = command.args
    before, slash, name = text.rpartition("/")
    if slash and before in names.clusters and model.takes_namespace:
        yield from (WordMeaning(cluster=cluster, namespace=name) for cluster in names.clusters[before])
    elif slash and before in KIND_WORDS and has_app_slot(command):
        yield WordMeaning(app=text)
    elif only_place and names.is_place(text):
        pass
    elif text in names.apps:
        yield WordMeaning(app=text) if has_app_slot(command) else WordMeaning(value=text)
    elif owner := names.find_pod_owner(text):
        # Only `logs` takes a single pod. Changing the pod's whole app would do more than was asked.
        takes_pod = command.name == "logs"
        yield WordMeaning(app=f"pod/{text}" if takes_pod else owner, sure=takes_pod or isinstance(command, Query))
    # An app that is a place too: a change asks which of the two is meant.
    sure = only_place or text not in names.apps or isinstance(command, Query)
    if model.takes_cluster:
        yield from (WordMeaning(cluster=cluster, sure=sure) for cluster in names.clusters.get(text, ()))
    is_filter = text in names.apps and not only_place and command.name in ("audit", "changes", "who-can")
    if model.takes_namespace and text in names.namespaces and not is_filter:
        yield WordMeaning(namespace=text, sure=sure)


def arrange_arguments(
    words: Iterable[WordMeaning], extra: Sequence[Token], default_app: Sequence[str], *, has_app: bool
) -> Iterator[tuple[tuple[Token, ...], bool]]:
    """The words in the order of a command, and whether its app was only assumed; none where they do not fit.

    `default_app` is the app last mentioned, with the options for its place.
    """
    meanings = tuple(words)
    apps = [word.app for word in meanings if word.app]
    clusters = {word.cluster for word in meanings if word.cluster}
    namespaces = {word.namespace for word in meanings if word.namespace}
    if max(len(apps), len(clusters), len(namespaces)) > 1:
        return
    values = tuple(Token(word.value, word.quoted) for word in meanings if word.value)
    values = values if has_app else (*extra, *values)
    options = (
        *(extra if has_app else ()),
        *(Token(text) for word in meanings for text in word.option),
        *(word for cluster in clusters for word in (Token("--cluster"), Token(cluster, quoted=True))),
        *(word for namespace in namespaces for word in (Token("--namespace"), Token(namespace, quoted=True))),
    )
    nameless = has_app and not apps and values and not values[0].quoted and VALUE.fullmatch(values[0].text)
    if not nameless:  # `scale 5` is about the app last mentioned, not about one called 5
        yield (*map(Token, apps), *values, *options), False
    if default_app and not apps:
        place_options = () if clusters or namespaces else default_app[1:]
        yield (Token(default_app[0]), *values, *options, *map(Token, place_options)), True
