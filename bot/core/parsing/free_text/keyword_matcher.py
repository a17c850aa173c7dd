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
from bot.core.parsing.free_text.entities import Sentence, extract_entities
from bot.core.parsing.free_text.lexicon import KeywordRule, Lexicon, stem_word
from bot.core.parsing.free_text.results import ReaderName, Reading
from bot.core.parsing.free_text.vocabulary import (
    CHANGE_FILLERS,
    DEPLOY_WORDS,
    FILLER_WORDS,
    MODAL_WORDS,
    NEGATIONS,
    POLITE_WORDS,
    POSSESSIVES,
    QUERY_FILLERS,
    QUESTION_WORDS,
    SMALL_WORDS,
    VERB_OBJECTS,
)
from bot.core.parsing.free_text.word_classifier import KnownNames, is_change, is_strict, list_unknown_words
from bot.core.parsing.place_words import PREPOSITIONS
from bot.core.schedules.parser import is_schedule_word
from bot.core.text.tokenizer import Token

_PLACEHOLDER: Final = re.compile(r"\{(\w+)\}")
_OPTIONAL_ENTITIES: Final = frozenset({"days", "rest", "source", "job"})  # a command need not use them
_MOST_SUGGESTIONS: Final = 3
_SWITCHES: Final = ("csv", "details", "wide")
_FILLERS: Final = FILLER_WORDS | QUERY_FILLERS | POLITE_WORDS | PREPOSITIONS | QUESTION_WORDS | SMALL_WORDS
_CHANGE_FILLERS: Final = FILLER_WORDS | POLITE_WORDS | PREPOSITIONS | MODAL_WORDS | CHANGE_FILLERS


@dataclass(frozen=True, slots=True)
class KeywordMatch:
    """`score` counts the keywords and facts that it uses. `explains_all`: it leaves no word unexplained."""

    parsed: Parsed
    score: int
    explains_all: bool
    rule: str


def find_keyword_matches(
    lexicon: Lexicon, words: Sequence[Token], names: KnownNames, *, strict: bool = False
) -> list[KeywordMatch]:
    """Return the commands that a line may be about, the best first. A change must explain every word."""
    candidates = _match_keywords(lexicon, words, names, strict=strict)
    return [match for match in candidates if match.explains_all or not is_change(match.parsed)]


def find_nearest_change(lexicon: Lexicon, words: Sequence[Token], names: KnownNames) -> Command | None:
    """Return the command that fits the keywords best, if it is a change. It need not explain every word."""
    best = _match_keywords(lexicon, words, names, strict=False)[:1]
    return next((match.parsed.command for match in best if match.score and is_change(match.parsed)), None)


def _match_keywords(lexicon: Lexicon, words: Sequence[Token], names: KnownNames, *, strict: bool) -> list[KeywordMatch]:
    """Return all commands whose keywords a line has, the best first. Options at its end stay as they are.

    With `strict`, a line that has an unknown word matches nothing.
    """
    end = next((at for at, word in enumerate(words) if re.match("--?[a-zA-Z]", word.text)), len(words))
    words, options = words[:end], words[end:]
    if len(words) <= 1 or any(word.quoted for word in words):
        return []
    sentence = extract_entities(words, names)
    if sentence.words[:1] in (("dont",), ("never",)) or sentence.words[:2] == ("do", "not"):
        return []
    if strict and not all(word in _FILLERS or lexicon.is_keyword(word) for word in sentence.words):
        return []
    entities = {
        f"{kind}{at + 1 if at else ''}": value
        for kind, values in sentence.entities.items()
        for at, value in enumerate(values)
    }
    unknown = (
        "" if entities.keys() & {"app", "name", "pod", "id", "job"} else _find_unknown_object(lexicon, sentence, words)
    )
    candidates = []
    condition = find_condition(list(takewhile(lambda word: word.text.lower() != "because", words)), names.apps)
    for rule, keywords in _find_rules(lexicon, sentence):
        unknown_entity = (
            {VERB_OBJECTS[sentence.words[0]]: unknown} if unknown and stem_word(sentence.words[0]) in keywords else {}
        )
        if not (filled := _fill_rule(lexicon.parser, rule, unknown_entity | entities, sentence.words, options)):
            continue
        parsed, used = filled
        unused = entities.keys() - used - _OPTIONAL_ENTITIES
        if is_change(parsed):
            explained = _explains_words(parsed, sentence, {*rule.stems, *map(stem_word, unknown_entity.values())}, used)
            explained = explained and (not condition or takes_time(parsed.command))
        else:
            explained = bool(keywords) and all(
                stem_word(word) in keywords or word in _FILLERS for word in sentence.words
            )
        score = len(keywords) + len(used - {"rest"}) if keywords else 0
        candidates.append(KeywordMatch(parsed, score, explains_all=explained and not unused, rule=rule.name))
    return sorted(candidates, key=lambda match: -match.score)


def find_clear_query(lexicon: Lexicon, words: Sequence[Token], names: KnownNames) -> KeywordMatch | None:
    """Return the query that explains every word and fits best, unless the line begins as a change."""
    command, _ = lexicon.parser.find_command(words)
    candidates = (
        find_keyword_matches(lexicon, words, names, strict=True)
        if command is None or isinstance(command, Query)
        else []
    )
    if not candidates or not candidates[0].explains_all or not isinstance(candidates[0].parsed.command, Query):
        return None
    return candidates[0] if all(other.score < candidates[0].score for other in candidates[1:]) else None


def suggest_readings(
    lexicon: Lexicon, words: Sequence[Token], names: KnownNames, guessed: Sequence[Reading], *, guess: bool
) -> list[Reading]:
    """Return the buttons for a line that was not fully understood: the best matches, and what was `guessed` so far."""
    command, rest = lexicon.parser.find_command(words)
    best = find_keyword_matches(lexicon, words, names)
    unknown = [
        word for word in list_unknown_words(rest, names) if not is_schedule_word(word.text) and word.text != "for"
    ]
    if command and (len(unknown) <= 1 or is_strict(command)):  # a command with one mistake, not a sentence
        with_reason = [
            candidate
            for candidate in best
            if candidate.parsed.command is command and getattr(candidate.parsed.args, "reason", None)
        ]
        best = [
            candidate
            for candidate in best
            if candidate.explains_all or (guess and not guessed and candidate in with_reason)
        ]
        best = [candidate for candidate in best if type(candidate.parsed.command) is type(command)][:1]
    suggestions = [
        *(_to_unsure_reading(match) for match in best[:_MOST_SUGGESTIONS] if match.score),
        *guessed,
        *(_to_unsure_reading(match) for match in best[:_MOST_SUGGESTIONS] if not command and not best[0].score),
    ]
    return list({reading.parsed.full_line: reading for reading in suggestions}.values())


def _to_unsure_reading(match: KeywordMatch) -> Reading:
    return Reading(match.parsed, sure=False, reader=ReaderName.KEYWORDS, rule=match.rule)


def _find_rules(lexicon: Lexicon, sentence: Sentence) -> Iterator[tuple[KeywordRule, set[str]]]:
    """Yield each rule with its keywords in the sentence, then the rules that need only facts."""
    stems = set(map(stem_word, sentence.words))
    for rule in lexicon.rules:
        if rule.stems.isdisjoint(stems):
            continue
        if matched_stems := [part & stems for cue in rule.cues if not any(map(stems.isdisjoint, cue)) for part in cue]:
            yield rule, set().union(*matched_stems)
    if PREPOSITIONS.issuperset(sentence.words) and (scale_command := lexicon.parser.registry.find("scale")):
        yield KeywordRule(scale_command, "{app} {number}"), set()
    if why_command := lexicon.parser.registry.find("why"):
        yield KeywordRule(why_command, "{app}"), set()


def _find_unknown_object(lexicon: Lexicon, sentence: Sentence, words: Sequence[Token]) -> str:
    """Return the unknown word right after a verb that takes a name: `mute nosuch for 2h` is not about all apps."""
    verb, word = (*sentence.words, "", "")[:2]
    adjacent = (verb, word) in pairwise(token.text.lower() for token in words)
    return word if verb in VERB_OBJECTS and adjacent and not (lexicon.is_keyword(word) or word in _FILLERS) else ""


def _explains_words(parsed: Parsed, sentence: Sentence, keywords: set[str], used: set[str]) -> bool:
    """Return whether each word that is no fact is a keyword, a filler, or a part of a name or of the reason."""
    if (
        parsed.command.name.endswith("undo")
        and POSSESSIVES.intersection(sentence.words)
        and "--mine" not in parsed.line
    ):
        return False
    days = () if "days" in used else sentence.entities.get("days", ())
    values = " ".join(text for kind in used for text in sentence.entities.get(kind, ()) if kind != "rest")
    rest = sentence.entities["rest"][0] if "rest" in used else ""
    rest_words = rest.lower().replace("'", "").split()
    if find_condition(tuple(map(Token, rest.split()))) or NEGATIONS.intersection(rest_words):
        return False
    if rest_words[:1] and rest_words[0] in PREPOSITIONS:  # a place that is not known
        return False
    allowed_words = {*re.split("[- ]", values), *rest_words, *_CHANGE_FILLERS}
    stems = keywords | set(map(stem_word, [*re.findall("[a-z]+", parsed.line), *parsed.command.fillers]))
    return all(word in allowed_words or stem_word(word) in stems for word in chain(sentence.words, days))


def _fill_rule(
    parser: CommandParser,
    rule: KeywordRule,
    entities: Mapping[str, str],
    sentence_words: Sequence[str],
    options: Sequence[Token],
) -> tuple[Parsed, set[str]] | None:
    """Return the command of a rule, and the facts that it uses; None if one that it needs is missing."""
    command, parts = rule.command, rule.arguments.split()
    kinds = ("cluster", "namespace", "reason")
    parts += [
        f"[--{kind}={{{kind}}}]"
        for kind in kinds
        if parser.takes_value(command, f"--{kind}") and f"{{{kind}}}" not in rule.arguments
    ]
    parts = [part for part in parts if not part.startswith("[") or entities.keys() >= set(_PLACEHOLDER.findall(part))]
    parts += ["{everywhere}"] if "everywhere" in entities and command.args.takes_everywhere else []
    parts += [
        f"--{name}"
        for name in _SWITCHES
        if stem_word(name) in map(stem_word, sentence_words) and name in command.args.model_fields
    ]
    parts += ["--mine"] if "mine" in command.args.model_fields and POSSESSIVES.intersection(sentence_words) else []
    parts += (
        ["--deploy"]
        if command.name == "undo" and DEPLOY_WORDS.intersection(sentence_words) and "version" not in entities
        else []
    )
    try:
        filled = [Token(part.strip("[]").format_map(entities)) for part in dict.fromkeys(parts)]
        parsed = parser.parse_as(command, [*filled, *options])
    except (KeyError, UsageError, HelpWanted):
        return None
    return parsed, set(_PLACEHOLDER.findall(" ".join(parts)))
