"""Find the commands that a sentence is about by its keywords: `mute search 30 min` → `silence 30m --app search`.

This is for lines that cannot be read word by word. A change that is found here is only ever offered as a button.
"""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from itertools import chain, pairwise, takewhile
from typing import Final

from bot.core.command import Command, Query
from bot.core.errors import HelpWanted, UsageError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.free_text.conditions import find_condition, takes_time
from bot.core.parsing.free_text.entities import Sentence, read_sentence
from bot.core.parsing.free_text.lexicon import KeywordRule, Lexicon, stem_word
from bot.core.parsing.free_text.results import ReaderName, Reading
from bot.core.parsing.free_text.vocabulary import (
    ASIDE,
    ASKING,
    DEPLOYS,
    NEGATIONS,
    NOISE,
    OWN,
    POLITE,
    QUESTIONS,
    SMALL_WORDS,
    VERB_OBJECTS,
    WISHING,
)
from bot.core.parsing.free_text.word_classifier import KnownNames, is_change, unknown_words
from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.schedules.typed import in_schedule
from bot.core.text.tokenizer import Token

_FACT: Final = re.compile(r"\{(\w+)\}")
_OPTIONAL_FACTS: Final = frozenset({"days", "rest", "source", "job"})  # a command need not use them
_MOST_OFFERS: Final = 3
_SWITCHES: Final = ("csv", "details", "wide")
_FILLERS: Final = NOISE | ASIDE | POLITE | PREPOSITIONS | QUESTIONS | SMALL_WORDS
_CHANGE_FILLERS: Final = NOISE | POLITE | PREPOSITIONS | ASKING | WISHING


@dataclass(frozen=True, slots=True)
class Match:
    """`score` counts the keywords and facts that it uses. `whole`: it leaves no word unexplained."""

    parsed: Parsed
    score: int
    whole: bool
    rule: str


def matches(lexicon: Lexicon, words: Sequence[Token], names: KnownNames, *, strict: bool = False) -> list[Match]:
    """Return the commands that a line may be about, the best first. A change must explain every word."""
    found = _match_keywords(lexicon, words, names, strict=strict)
    return [match for match in found if match.whole or not is_change(match.parsed)]


def find_nearest_change(lexicon: Lexicon, words: Sequence[Token], names: KnownNames) -> Command | None:
    """Return the command that fits the keywords best, if it is a change. It need not explain every word."""
    best = _match_keywords(lexicon, words, names, strict=False)[:1]
    return next((match.parsed.command for match in best if match.score and is_change(match.parsed)), None)


def _match_keywords(lexicon: Lexicon, words: Sequence[Token], names: KnownNames, *, strict: bool) -> list[Match]:
    """Return all commands whose keywords a line has, the best first. Options at its end stay as they are.

    With `strict`, a line that has an unknown word matches nothing.
    """
    end = next((at for at, word in enumerate(words) if re.match("--?[a-zA-Z]", word.text)), len(words))
    words, options = words[:end], words[end:]
    if len(words) <= 1 or any(word.quoted for word in words):
        return []
    sentence = read_sentence(words, names)
    if sentence.words[:1] in (("dont",), ("never",)) or sentence.words[:2] == ("do", "not"):
        return []
    if strict and not all(word in _FILLERS or lexicon.is_keyword(word) for word in sentence.words):
        return []
    facts = {
        f"{kind}{at + 1 if at else ''}": one for kind, some in sentence.facts.items() for at, one in enumerate(some)
    }
    unknown = "" if facts.keys() & {"app", "name", "pod", "id", "job"} else _unknown_object(lexicon, sentence, words)
    found = []
    condition = find_condition(list(takewhile(lambda word: word.text.lower() != "because", words)), names.apps)
    for rule, keywords in _find_rules(lexicon, sentence):
        named = (
            {VERB_OBJECTS[sentence.words[0]]: unknown} if unknown and stem_word(sentence.words[0]) in keywords else {}
        )
        if not (filled := _filled(lexicon.parser, rule, named | facts, sentence.words, options)):
            continue
        parsed, used = filled
        unused = facts.keys() - used - _OPTIONAL_FACTS
        if is_change(parsed):
            explained = _explains_words(parsed, sentence, {*rule.stems, *map(stem_word, named.values())}, used)
            explained = explained and (not condition or takes_time(parsed.command))
        else:
            explained = bool(keywords) and all(
                stem_word(word) in keywords or word in _FILLERS for word in sentence.words
            )
        score = len(keywords) + len(used - {"rest"}) if keywords else 0
        found.append(Match(parsed, score, whole=explained and not unused, rule=rule.name))
    return sorted(found, key=lambda match: -match.score)


def clear_match(lexicon: Lexicon, words: Sequence[Token], names: KnownNames) -> Match | None:
    """Return the query that explains every word and fits best, unless the line begins as a change."""
    command, _ = lexicon.parser.find(words)
    found = matches(lexicon, words, names, strict=True) if command is None or isinstance(command, Query) else []
    if not found or not found[0].whole or not isinstance(found[0].parsed.command, Query):
        return None
    return found[0] if all(other.score < found[0].score for other in found[1:]) else None


def offers(
    lexicon: Lexicon, words: Sequence[Token], names: KnownNames, guessed: Sequence[Reading], *, guess: bool
) -> list[Reading]:
    """Return the buttons for a line that was not fully understood: the best matches, and what was `guessed` so far."""
    command, rest = lexicon.parser.find(words)
    best = matches(lexicon, words, names)
    unknown = [word for word in unknown_words(rest, names) if not in_schedule(word.text)]
    if command and len(unknown) <= 1:  # a command with one mistake, not a sentence
        reasoned = [one for one in best if one.parsed.command is command and getattr(one.parsed.args, "reason", None)]
        best = [one for one in best if one.whole or (guess and not guessed and one in reasoned)]
        best = [one for one in best if type(one.parsed.command) is type(command)][:1]
    offered = [
        *(_offer_match(match) for match in best[:_MOST_OFFERS] if match.score),
        *guessed,
        *(_offer_match(match) for match in best[:_MOST_OFFERS] if not command and not best[0].score),
    ]
    return list({reading.parsed.said: reading for reading in offered}.values())


def _offer_match(match: Match) -> Reading:
    return Reading(match.parsed, sure=False, reader=ReaderName.KEYWORDS, rule=match.rule)


def _find_rules(lexicon: Lexicon, sentence: Sentence) -> Iterator[tuple[KeywordRule, set[str]]]:
    """Yield each rule with its keywords in the sentence, then the rules that need only facts."""
    stems = set(map(stem_word, sentence.words))
    for rule in lexicon.rules:
        if rule.stems.isdisjoint(stems):
            continue
        if met := [part & stems for cue in rule.cues if not any(map(stems.isdisjoint, cue)) for part in cue]:
            yield rule, set().union(*met)
    if PREPOSITIONS.issuperset(sentence.words) and (scale := lexicon.parser.registry.find("scale")):
        yield KeywordRule(scale, "{app} {number}"), set()
    if why := lexicon.parser.registry.find("why"):
        yield KeywordRule(why, "{app}"), set()


def _unknown_object(lexicon: Lexicon, sentence: Sentence, words: Sequence[Token]) -> str:
    """Return the unknown word right after a verb that takes a name: `mute nosuch for 2h` is not about all apps."""
    verb, word = (*sentence.words, "", "")[:2]
    adjacent = (verb, word) in pairwise(one.text.lower() for one in words)
    return word if verb in VERB_OBJECTS and adjacent and not (lexicon.is_keyword(word) or word in _FILLERS) else ""


def _explains_words(parsed: Parsed, sentence: Sentence, keywords: set[str], used: set[str]) -> bool:
    """Return whether each word that is no fact is a keyword, a filler, or a part of a name or of the reason."""
    if parsed.command.name.endswith("undo") and OWN.intersection(sentence.words) and "--mine" not in parsed.line:
        return False
    days = () if "days" in used else sentence.facts.get("days", ())
    values = " ".join(text for kind in used for text in sentence.facts.get(kind, ()) if kind != "rest")
    rest = sentence.facts["rest"][0] if "rest" in used else ""
    rest_words = rest.lower().replace("'", "").split()
    if find_condition(tuple(map(Token, rest.split()))) or NEGATIONS.intersection(rest_words):
        return False
    if rest_words[:1] and rest_words[0] in PREPOSITIONS:  # a place that is not known
        return False
    said = {*re.split("[- ]", values), *rest_words, *_CHANGE_FILLERS}
    stems = keywords | set(map(stem_word, [*re.findall("[a-z]+", parsed.line), *parsed.command.fillers]))
    return all(word in said or stem_word(word) in stems for word in chain(sentence.words, days))


def _filled(
    grammar: CommandParser, rule: KeywordRule, facts: Mapping[str, str], said: Sequence[str], options: Sequence[Token]
) -> tuple[Parsed, set[str]] | None:
    """Return the command of a rule, and the facts that it uses; None if one that it needs is missing."""
    command, parts = rule.command, rule.arguments.split()
    kinds = ("cluster", "namespace", "reason")
    parts += [
        f"[--{kind}={{{kind}}}]"
        for kind in kinds
        if grammar.takes_value(command, f"--{kind}") and f"{{{kind}}}" not in rule.arguments
    ]
    parts = [part for part in parts if not part.startswith("[") or facts.keys() >= set(_FACT.findall(part))]
    parts += ["{everywhere}"] if "everywhere" in facts and command.args.takes_everywhere else []
    parts += [
        f"--{name}"
        for name in _SWITCHES
        if stem_word(name) in map(stem_word, said) and name in command.args.model_fields
    ]
    parts += ["--mine"] if "mine" in command.args.model_fields and OWN.intersection(said) else []
    parts += ["--deploy"] if command.name == "undo" and DEPLOYS.intersection(said) and "version" not in facts else []
    try:
        filled = [Token(part.strip("[]").format_map(facts)) for part in dict.fromkeys(parts)]
        parsed = grammar.parse_as(command, [*filled, *options])
    except (KeyError, UsageError, HelpWanted):
        return None
    return parsed, set(_FACT.findall(" ".join(parts)))
