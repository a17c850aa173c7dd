"""However a change is said, it is about the app and the place that were named, or it is a question."""

import itertools

import pytest

import commands
from bot.core.args import AppRef, Where
from bot.core.command import Action, CommandRegistry
from bot.core.errors import Ambiguous, UsageError
from bot.core.parsing.command_parser import CommandParser
from bot.core.parsing.free_text.interpretation import FreeTextReader
from bot.core.parsing.free_text.word_classifier import KnownNames

GRAMMAR = CommandParser(CommandRegistry.of(commands))
READER = FreeTextReader(GRAMMAR)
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


def meant(line: str) -> tuple[str, str, str] | None:
    """The command, its app and its cluster; None for a question, a refusal, or where nothing was understood."""
    try:
        parsed = READER.meant(GRAMMAR.words(line), NAMES)
    except (Ambiguous, UsageError):
        return None
    return parsed and (parsed.command.name, str(getattr(parsed.args, "app", "")), parsed.where.cluster)


@pytest.mark.parametrize("verb", VERBS)
def test_a_change_is_about_what_was_named(verb: str) -> None:
    for before, between, app, place in itertools.product(BEFORE, BETWEEN, ("myapp", "Cart", "cart-web"), PLACES):
        first = "prod" if "prod" in before else ""
        line = " ".join(filter(None, (before, verb, between, app, place)))

        assert meant(line) == (VERBS[verb], app.lower(), PLACES[place] or first), line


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
def test_what_is_not_clear_changes_nothing(line: str) -> None:
    assert meant(line) is None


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
    found = READER.meant(GRAMMAR.words(typed), NAMES)

    assert found is not None
    assert found.args == GRAMMAR.parse(means).args


def test_an_option_of_kubectl_that_is_not_served_is_named() -> None:
    with pytest.raises(UsageError, match="has no option `--force`"):
        READER.meant(GRAMMAR.words("kubectl delete pod myapp-1 --force"), NAMES)


def offered_changes(line: str) -> list[str]:
    """The changes on the buttons that answer a line. The line itself must not be one."""
    try:
        parsed = READER.meant(GRAMMAR.words(line), NAMES)
    except Ambiguous as question:
        return [one.line for one in question.choices if isinstance(GRAMMAR.parse(one.line).command, Action)]
    assert parsed is None or not isinstance(parsed.command, Action)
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
    assert offered_changes(line)[0] == button


@pytest.mark.parametrize(
    "line",
    ["we should never mute cart 1h", "who muted cart for 1h", "mute cart and myapp 1h", "mute cart 1h in staging"],
)
def test_keywords_offer_no_change_that_leaves_a_part_of_the_sentence_out(line: str) -> None:
    assert offered_changes(line) == []


def test_a_command_of_kubectl_that_is_not_served_is_told_as_that() -> None:
    with pytest.raises(UsageError, match="this command of kubectl"):
        READER.meant(GRAMMAR.words("kubectl api-versions"), NAMES)


def test_no_kind_of_an_object_is_lost() -> None:
    parsed = READER.meant(GRAMMAR.words("please delete the service myapp"), NAMES)

    assert parsed is not None
    assert parsed.line == "delete service/myapp"


def test_an_emergency_is_never_about_an_app_that_was_not_named() -> None:
    known = KnownNames(apps=NAMES.apps, topic="myapp")

    assert READER.meant(GRAMMAR.words("restart --break-glass fire"), known) is None
    assert READER.meant(GRAMMAR.words("restart"), known).assumed


def test_the_place_of_the_last_app_goes_with_it() -> None:
    known = KnownNames(apps=NAMES.apps, topic="cart", topic_at=("--cluster", "prod", "--namespace", "shop"))

    parsed = READER.meant(GRAMMAR.words("restart"), known)

    assert parsed is not None
    assert (parsed.args.app, parsed.where) == (AppRef("cart"), Where("prod", "shop"))
    assert isinstance(parsed.command, Action)


def test_a_paste_is_no_sentence() -> None:
    assert READER.readings(GRAMMAR.words("restart foo " * 300), NAMES) == ()
