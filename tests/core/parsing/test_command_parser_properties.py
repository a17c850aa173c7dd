"""Any input gives a parsed command, a UsageError or a help request, and no invisible character gets through.

1,600 lines here; 100,000 with STEERSMAN_SOAK=1.
"""

import os
from collections.abc import Iterator, Mapping
from datetime import timedelta
from enum import Enum

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from rigs.samples.commands import make_sample_registry
from rigs.samples.phone_lines import PHONE_LINES

import commands
from bot.core.args import AppRef, Args, TypedPlace
from bot.core.command import CommandRegistry
from bot.core.errors import HelpWanted, UsageError
from bot.core.parsing.command_parser import CommandParser, Parsed
from bot.core.parsing.usage import list_parameters, list_place_parameters
from bot.core.text.characters import find_invisible
from bot.core.text.tokenizer import quote, strip_invisible, tokenize

SOAK = bool(os.environ.get("STEERSMAN_SOAK"))
_MANY = settings(
    max_examples=50_000 if SOAK else 800,
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow],
)

_NASTY = (
    *"\"'`<>|&;$(){}[]*?!#@=/\\:.,-_~^%+\0\x01\x1b\x7f\x85",
    "--", "\u2014", "\u2013", "\u2212", "\u2018", "\u2019", "\u201c", "\u201d", "\u00a0", "\u200b", "\u200d", "\u202a",
    "\u202e", "\u2066", "\u2069", "\u061c", "\ufeff", "\ufe0f", "\u034f", "\u2028", "\u3000", "\ud800", "\ue000",
    "&lt;", "&amp;", "&#0;", "<@U1|bob>", "<http://a.io/b:c|a.io/b:c>", "<!here>", "\U000e0001", "\u0663", "é",
)  # fmt: skip

_JUNK = st.lists(st.sampled_from(_NASTY) | st.characters(), max_size=6).map("".join)
_REGISTRIES = {"sample": make_sample_registry(), "real": CommandRegistry.of(commands)}


def _list_words(registry: CommandRegistry) -> Iterator[str]:
    for command in registry:
        yield from command.name.split()
        yield from (word for example in command.examples for word in example.split())
        for parameter in (*list_parameters(command.args), *list_place_parameters(command.args)):
            yield from parameter.spellings
            yield from parameter.choices
    yield from (
        "to",
        "in",
        "on",
        "at",
        "prod",
        "shop",
        "prod/shop",
        "myapp",
        "myapp@prod",
        "5",
        "-3",
        "0",
        "--",
        "-h",
        "1h",
    )
    yield from ('""', "''", '" "', '"a b"', "--reason=", "-n=", "=", "-", "@", "/", "deploy/", "/x", "MyApp", "it's")


def _mutate(word: str, at: int, extra: str) -> str:
    cut = at % (len(word) + 1)
    return word[:cut] + extra + word[cut:]


def _generate_lines(registry: CommandRegistry) -> st.SearchStrategy[str]:
    word = st.sampled_from(sorted(set(_list_words(registry))))
    mutated = st.builds(_mutate, word, st.integers(0, 12), _JUNK)
    name = st.sampled_from(registry.names)
    free = st.lists(word | word | mutated | _JUNK, max_size=9)
    phone = st.sampled_from([typed for typed, _ in PHONE_LINES])
    return (
        st.builds(
            lambda first, rest, gap: gap.join([first, *rest]), name, free, st.sampled_from([" ", " ", "\u00a0", "  "])
        )
        | free.map(" ".join)
        | st.builds(lambda line, extra: f"{line} {extra}", phone, _JUNK | word)
        | st.text(max_size=60)
    )


def _try_parse(command_parser: CommandParser, line: str) -> Parsed | HelpWanted | UsageError:
    try:
        return command_parser.parse(line)
    except (HelpWanted, UsageError) as error:
        return error


def _list_texts(value: object) -> Iterator[str]:
    match value:
        case AppRef():
            yield value.name
        case str():
            yield value
        case tuple():
            for item in value:
                yield from _list_texts(item)
        case TypedPlace():
            yield from (text for text in (value.cluster, value.namespace) if text)
            yield from value.words
        case Enum() | int() | timedelta() | None:
            pass
        case other:
            yield str(other)


def _assert_sound(parsed: Parsed) -> None:
    given: Mapping[str, object] = {field: getattr(parsed.args, field) for field in parsed.args.model_fields_set}
    for field, value in given.items():
        for text in _list_texts(value):
            assert text.strip(), f"{field} is empty"
            assert not find_invisible(text), f"{field} holds what nobody sees"
    assert not find_invisible(parsed.line)


def _with_place(args: Args, typed_place: TypedPlace) -> Args:
    return args.model_copy(update={"where": typed_place}) if args.takes_cluster else args


@pytest.mark.timeout(3600)
@pytest.mark.parametrize("which", _REGISTRIES)
def test_every_line_ends_in_a_command_or_a_sentence(which: str) -> None:
    command_parser = CommandParser(_REGISTRIES[which])

    @_MANY
    @given(_generate_lines(command_parser.registry))
    def check(line: str) -> None:
        match _try_parse(command_parser, line):
            case Parsed() as parsed:
                _assert_sound(parsed)
                _assert_reads_back(command_parser, parsed)
            case HelpWanted() as help_wanted:
                assert help_wanted.command
            case UsageError() as error:
                assert error.message
                assert not find_invisible(error.message)
                for choice in error.choices:
                    command_parser.parse(choice.line)

    check()


def _assert_reads_back(command_parser: CommandParser, parsed: Parsed) -> None:
    model = parsed.command.args
    everywhere = command_parser.parse(parsed.format_line_at("dev", ""))
    there = command_parser.parse(parsed.format_line_at("user@dev.io", "shop"))

    assert (there.command, there.line) == (parsed.command, parsed.line)
    assert there.args == _with_place(parsed.args, TypedPlace("user@dev.io", "shop" if model.takes_namespace else ""))
    assert everywhere.args == _with_place(parsed.args, TypedPlace("dev", everywhere=model.takes_everywhere))


@pytest.mark.parametrize("which", _REGISTRIES)
def test_completion_never_fails(which: str) -> None:
    command_parser = CommandParser(_REGISTRIES[which])

    @settings(max_examples=500 if SOAK else 150, deadline=None)
    @given(_generate_lines(command_parser.registry))
    def check(line: str) -> None:
        assert all(word and word.isprintable() for word in command_parser.complete(line))

    check()


@settings(max_examples=2_000 if SOAK else 500, deadline=None)
@given(st.lists(_JUNK, max_size=5))
def test_quoted_words_are_read_back_as_they_are(typed: list[str]) -> None:
    texts = [strip_invisible(text) for text in typed]

    assert [word.text for word in tokenize(" ".join(map(quote, texts)))] == texts


def test_every_example_of_every_command_parses() -> None:
    command_parser = CommandParser(_REGISTRIES["real"])
    examples = [(command, example) for command in command_parser.registry for example in command.examples]

    assert examples
    for command, example in examples:
        assert command_parser.parse(example).command is command
