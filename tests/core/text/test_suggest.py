import pytest

from bot.core.text.suggest import find_nearest, format_did_you_mean, join_names

_NAMES = ("deploy", "events", "history", "logs", "nodes", "pods", "restart", "scale", "status", "undo", "versions")


@pytest.mark.parametrize(
    ("typed", "meant"),
    [
        ("staus", "status"), ("sacle", "scale"), ("dpeloy", "deploy"), ("lgos", "logs"), ("log", "logs"),
        ("node", "nodes"), ("POD", "pods"), ("restrat", "restart"), ("vers", "versions"),
    ],
)  # fmt: skip
def test_typo_or_fragment_finds_the_name(typed: str, meant: str) -> None:
    assert find_nearest(typed, _NAMES)[0] == meant


def test_a_piece_of_a_longer_name_is_enough() -> None:
    assert find_nearest("pay", ["checkout", "payments", "shop-payments"]) == ("payments", "shop-payments")


@pytest.mark.parametrize("typed", ["", "x", "zzz", "kubernetes"])
def test_dissimilar_word_finds_nothing(typed: str) -> None:
    assert find_nearest(typed, _NAMES) == ()


def test_much_weaker_match_is_left_out() -> None:
    assert find_nearest("stat", _NAMES) == ("status",)


def test_names_are_read_as_a_sentence() -> None:
    assert format_did_you_mean(()) == ""
    assert format_did_you_mean(("a",)) == "Did you mean `a`?"
    assert format_did_you_mean(("a", "b", "c")) == "Did you mean `a`, `b` or `c`?"
    assert join_names(["a", "b"]) == "`a` and `b`"
    assert join_names([]) == ""
