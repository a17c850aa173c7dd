"""However a change is said, it is about the app and the place that were named, or it is a question."""

import itertools
from dataclasses import replace

import pytest

import commands
from bot.core.args import AppRef, TypedPlace
from bot.core.command import Action, CommandRegistry
from bot.core.command_words import Keywords, Synonyms
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.free_text.interpretation import FreeTextInterpreter
from bot.core.parsing.free_text.results import Interpretation, Refuse, Run, Suggest, Unknown
from bot.core.parsing.free_text.word_classifier import KnownNames

PARSER = CommandParser(CommandRegistry.of(commands))
INTERPRETER = FreeTextInterpreter(PARSER)
NAMES = KnownNames(
    clusters={"dev": ("dev",), "prod": ("prod",), "production": ("prod",), "live": ("eu", "us")},
    namespaces=frozenset({"shop", "payments"}),
    apps=frozenset({"myapp", "cart", "cart-web", "payments", "status"}),
)
VERBS = {
    "restart": "rollout restart", "reboot": "rollout restart", "undo": "undo", "revert": "undo", "roll back": "undo",
    "pause": "rollout pause", "resume": "rollout resume",
}  # fmt: skip
BEFORE = ("", "please", "can you", "hey", "in prod", "prod")
BETWEEN = ("", "the", "app")
PLACES = {"": "", "prod": "prod", "in production": "prod", "on the prod cluster": "prod", "in Prod please!": "prod"}


def interpret(line: str, names: KnownNames = NAMES) -> Interpretation:
    return INTERPRETER.interpret(PARSER.split_words(line), names)


def interpret_command(line: str) -> tuple[str, str, str] | None:
    """The command, its app and its cluster; None for a question, a refusal, or where nothing was understood."""
    if not isinstance(result := interpret(line), Run):
        return None
    return result.parsed.command.name, str(getattr(result.parsed.args, "app", "")), result.parsed.where.cluster


@pytest.mark.parametrize("verb", VERBS)
def test_a_change_is_about_what_was_named(verb: str) -> None:
    for before, between, app, place in itertools.product(BEFORE, BETWEEN, ("myapp", "Cart", "cart-web"), PLACES):
        first = "prod" if "prod" in before else ""
        line = " ".join(filter(None, (before, verb, between, app, place)))

        assert interpret_command(line) == (VERBS[verb], app.lower(), PLACES[place] or first), line


@pytest.mark.parametrize(
    "line",
    [
        "don't restart myapp", "restart myapp and cart", "restart myapp cart", "should i restart myapp",
        "restart myapp if down", "never undo cart", "undo myapp except in prod", "restart everything but cart",
        "restart cart payments",
        "restart myapp live", "restart myapp in dev and prod", "undo myapp or cart", "restart mypp prod shoop",
        "restart myapp-7d9f8b6c5d-x2x4z", "frobnicate restart myapp", "restart myapp tomorrow",
        "delete service myapp now or never",
    ],
)  # fmt: skip
def test_unclear_sentence_changes_nothing(line: str) -> None:
    assert interpret_command(line) is None


@pytest.mark.parametrize(
    ("typed", "means"),
    [
        ("please scale myapp 5 --current 3", "scale myapp 5 --current 3"),
        ("please scale myapp --current 3 --replicas=5", "scale myapp 5 --current 3"),
        ("k scale --replicas 5 deploy myapp --current-replicas 3", "scale deploy/myapp 5 --current 3"),
        ('please scale myapp +2 --reason "by 9 more"', 'scale myapp 2 --more --reason "by 9 more"'),
    ],
)
def test_the_numbers_of_options_stay_theirs(typed: str, means: str) -> None:
    parsed = interpret(typed).parsed

    assert parsed.args == PARSER.parse(means).args


def test_an_option_of_kubectl_that_is_not_served_is_named() -> None:
    result = interpret("kubectl delete pod myapp-1 --force")

    assert isinstance(result, Refuse)
    assert "has no option `--force`" in result.error.message


def list_offered_changes(line: str) -> list[str]:
    """The changes on the buttons that answer a line. The line itself must not be one."""
    result = interpret(line)
    if isinstance(result, Suggest):
        return [choice.line for choice in result.error.choices if isinstance(PARSER.parse(choice.line).command, Action)]
    assert isinstance(result, Unknown) or not isinstance(result.parsed.command, Action)
    return []


@pytest.mark.parametrize(
    ("line", "button"),
    [
        ("how do i restart myapp", "rollout restart myapp"),
        ("hey how can we scale cart to 0?", "scale cart 0"),
        ("mute cart for an hour", "silence 1h --app cart"),
        ("recycle cart because it hangs in prod", 'rollout restart cart --reason "it hangs in prod" --cluster prod'),
    ],
)
def test_a_change_that_is_asked_about_or_found_by_keywords_waits_for_a_click(line: str, button: str) -> None:
    assert list_offered_changes(line)[0] == button


@pytest.mark.parametrize(
    "line",
    ["we should never mute cart 1h", "who muted cart for 1h", "mute cart and myapp 1h", "mute cart 1h in staging"],
)
def test_keywords_offer_no_change_that_leaves_a_part_of_the_sentence_out(line: str) -> None:
    assert list_offered_changes(line) == []


def test_unsupported_kubectl_command_is_reported_as_unsupported() -> None:
    result = interpret("kubectl api-versions")

    assert isinstance(result, Refuse)
    assert "this command of kubectl" in result.error.message


def test_no_kind_of_an_object_is_lost() -> None:
    parsed = interpret("please delete the service myapp").parsed

    assert parsed.line == "delete service/myapp"


def test_an_emergency_is_never_about_an_app_that_was_not_named() -> None:
    known = KnownNames(apps=NAMES.apps, default_app="myapp")

    assert interpret("restart --break-glass fire", known) == Unknown()
    assert interpret("restart", known).parsed.assumed


def test_the_place_of_the_last_app_goes_with_it() -> None:
    known = KnownNames(
        apps=NAMES.apps, default_app="cart", default_app_place=("--cluster", "prod", "--namespace", "shop")
    )

    parsed = interpret("restart", known).parsed

    assert (parsed.args.app, parsed.where) == (AppRef("cart"), TypedPlace("prod", "shop"))
    assert isinstance(parsed.command, Action)


def test_a_paste_is_no_sentence() -> None:
    assert interpret("restart foo " * 300) == Unknown()


@pytest.mark.parametrize(
    ("line", "kind", "reader", "rule"),
    [
        ("exec myapp", Refuse, "unsupported", ""),
        ("restart myapp; restart cart", Suggest, "several commands", ""),
        ("how do i restart", Run, "how to", ""),
        ("pls revert myapp prod", Run, "phrases", "revert → undo"),
        ("any exceptions in myapp", Run, "keywords", "logs {app} [--since={span}] [--tail={number}]"),
        ("mute cart for an hour", Suggest, "keywords", "silence [{id}] {span} [--app={app}]"),
        ("revert myapp prdo", Suggest, "lenient phrases", "revert → undo"),
        ("cart 1.4.1", Suggest, "bare version", ""),
        ("restrat myapp prod", Suggest, "mistyped command", "restart"),
        ("restart myapp tomorrow", Refuse, "unclear change", "condition"),
        ("reboot", Suggest, "missing app", ""),
        ("kubectl api-versions", Refuse, "kubectl", ""),
    ],
)
def test_a_result_names_its_reader_and_rule(line: str, kind: type, reader: str, rule: str) -> None:
    result = interpret(line, replace(NAMES, channel_apps=("cart", "myapp")))

    assert (type(result), result.reader, result.rule) == (kind, reader, rule)


def test_a_new_command_is_found_by_the_words_that_it_declares() -> None:
    warm = replace(
        PARSER.registry.find("rollout restart"),
        name="warm",
        aliases=(),
        synonyms=("heat up", Synonyms(("bounce",), rank=1)),
        keywords=(Keywords("{app}", (("cache", "fill prime"),)),),
        fillers=("cold",),
    )
    parser = CommandParser(CommandRegistry([*PARSER.registry, warm]))
    interpreter = FreeTextInterpreter(parser)

    synonym, shared, keywords = (
        interpreter.interpret(parser.split_words(line), NAMES)
        for line in ("heat up cart", "bounce cart", "prime the cold caches of cart")
    )

    assert synonym.parsed.line == "warm cart"
    assert [choice.line for choice in shared.error.choices] == ["rollout restart cart", "warm cart"]
    assert keywords.error.choices[0].line == "warm cart"
